"""The applications in Python (harness/applications.py). The first argument chooses the library."""

import os
import sys
import time
from threading import Thread

library, address, plain, ordered, simple = sys.argv[1:]
KEYS = os.environ["ROCKETMQ_ACCESS_KEY"], os.environ["ROCKETMQ_SECRET_KEY"]


def say(*words):
    os.write(1, f"@ {' '.join(map(str, words))[:300]}\n".encode())


def for_ever(work, *arguments):
    def repeat():
        while True:
            try:
                work(*arguments)
            except Exception as failure:
                say("error", failure)
                time.sleep(0.2)

    Thread(target=repeat, daemon=True).start()


def with_sdk():
    import rocketmq as sdk

    class Listener(sdk.MessageListener):
        def consume(self, message):
            say("got", message.body.decode(), message.topic)
            return sdk.ConsumeResult.SUCCESS

    def receive():
        for message in consumer.receive(32, 15) or ():
            say("got", message.body.decode(), simple)
            consumer.ack(message)

    def send(topic, body, key):
        message = sdk.Message()
        message.topic, message.body = topic, body.encode()
        if key:
            message.message_group = key
        producer.send(message)

    server = sdk.ClientConfiguration(address, sdk.Credentials(*KEYS))
    consumer, producer = sdk.SimpleConsumer(server, simple, {plain: sdk.FilterExpression()}), sdk.Producer(server, (plain, ordered))
    for client in consumer, producer, *(sdk.PushConsumer(server, topic, Listener(), {topic: sdk.FilterExpression()}) for topic in (plain, ordered)):
        client.startup()
    for_ever(receive)
    return send


def with_crocket():
    from crocket import Consumer, Message, Producer, Status

    def receive(consumer):
        for message in consumer:
            say("got", message.body.decode(), message.topic)

    def send(topic, body, key):
        status = producer.send(Message(topic, body, sharding_key=key)).status
        assert status == Status.SEND_OK, status

    os.environ["NAMESRV_ADDR"] = address
    for topic in plain, ordered:
        for_ever(receive, Consumer(topic, topic, orderly=topic == ordered))
    producer = Producer()
    return send


def with_http():
    from harness.protocols.http_api import Calls, Connection

    class Client(Calls):
        """Takes the next machine after a failure."""

        servers = address.split(";")

        def call(self, *request):
            connection = Connection(self.servers[0], 5, keys=KEYS)
            try:
                return connection.call(*request)
            except Exception:
                self.servers = self.servers[1:] + self.servers[:1]
                raise
            finally:
                connection.close()

    def receive(client, topic):
        for message in client.take(topic, topic, max=16, wait=3, invisible=15):
            say("got", message["body"], topic)
            client.acknowledge(topic, topic, message["handle"])

    producers = {plain: Client(), ordered: Client()}
    for topic in producers:
        for_ever(receive, Client(), topic)
    return lambda topic, body, key: producers[topic].post(topic, dict(body=body, shardingKey=key) if key else dict(body=body))


def report(body, key=None):
    try:
        sender(ordered if key else plain, body, key)
        say("sent", body)
    except Exception as failure:
        say("failed", body, failure)


sender = dict(sdk=with_sdk, crocket=with_crocket, http=with_http)[library]()
say("ready")
for line in sys.stdin:
    Thread(target=report, args=line.split()).start()
