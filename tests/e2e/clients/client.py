"""The applications in Python (harness/applications.py). The first argument chooses the library."""

import os
import sys
import time
from threading import Thread

library, address, plain, ordered, simple = sys.argv[1:]
KEYS = os.environ["ROCKETMQ_ACCESS_KEY"], os.environ["ROCKETMQ_SECRET_KEY"]
JOB_S = int(os.environ["JOB_S"])
TAGS = {plain: os.environ.get("TAG", "*"), ordered: "*"}
failures = {(os.environ.get("FAILS"), plain): True}


def say(*words):
    os.write(1, f"@ {' '.join(map(str, words))[:300]}\n".encode())


def handle(body, group):
    """Returns whether it has succeeded."""
    say("got", body, group)
    time.sleep(JOB_S)
    return not failures.pop((body, group), False)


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
            return sdk.ConsumeResult.SUCCESS if handle(message.body.decode(), message.topic) else sdk.ConsumeResult.FAILURE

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
    for client in consumer, producer, *(sdk.PushConsumer(server, topic, Listener(), {topic: sdk.FilterExpression(TAGS[topic])}) for topic in (plain, ordered)):
        client.startup()
    for_ever(receive)
    return send


def with_crocket():
    from crocket import Consumer, Message, Producer

    def receive(consumer):
        if JOB_S or "FAILS" in os.environ:  # a loop would run one job at a time, and has no result
            consumer.consume(lambda message: handle(message.body.decode(), message.topic))
            consumer.wait()
        else:
            for message in consumer:
                handle(message.body.decode(), message.topic)

    os.environ["NAMESRV_ADDR"] = address
    for topic in plain, ordered:
        member = Consumer(topic, orderly=topic == ordered)
        member.subscribe(topic, TAGS[topic])
        for_ever(receive, member)
    producer = Producer()
    return lambda topic, body, key: producer.send(Message(topic, body, sharding_key=key))


def with_http():
    from harness.protocols.http_api import Calls, Connection

    class Client(Calls):
        """Takes the next machine after a failure. After a refused connection it does so in the same call, as with a host name that has several addresses."""

        servers = address.split(";")

        def call(self, *request):
            servers = self.servers
            for tried, server in enumerate(servers, 1):
                connection = Connection(server, 5, keys=KEYS)
                try:
                    response = connection.call(*request)
                    return response.good() if response.status == 503 else response
                except Exception as failure:
                    self.servers = servers[tried:] + servers[:tried]
                    if tried == len(servers) or not isinstance(failure, ConnectionRefusedError):
                        raise
                finally:
                    connection.close()

    def work(client, topic, message):
        if handle(message["body"], topic):
            client.acknowledge(topic, topic, message["handle"])
        else:
            client.hide(topic, topic, message["handle"], 0)

    def receive(client, topic):
        tag = {} if TAGS[topic] == "*" else dict(tag=TAGS[topic])
        for message in client.take(topic, topic, max=1 if JOB_S else 16, wait=3, invisible=15 + JOB_S, **tag):
            if JOB_S:
                Thread(target=work, args=(client, topic, message)).start()
            else:
                work(client, topic, message)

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
