"""Delay: a message that consumers get 3 seconds after it was sent."""

import math
import time
from queue import Queue

from rocketmq import ClientConfiguration, ConsumeResult, Credentials, FilterExpression, Message, MessageListener, Producer, PushConsumer

server = ClientConfiguration("127.0.0.1:8081", Credentials())
handled = Queue()


class Reader(MessageListener):
    def consume(self, message):
        print(f"received after {time.monotonic() - sent:.1f} s: {message.body.decode()}")
        handled.put(message)
        return ConsumeResult.SUCCESS


producer = Producer(server, ["python-delay"])
producer.startup()
message = Message()
message.topic = "python-delay"
message.body = b"remind me"
message.delivery_timestamp = math.ceil(time.time()) + 3  # this client takes whole seconds
producer.send(message)
sent = time.monotonic()
print("sent with a delay of 3 s")
producer.shutdown()

consumer = PushConsumer(server, "python-delay-readers", Reader(), {"python-delay": FilterExpression()})
consumer.startup()
handled.get(timeout=60)
consumer.shutdown()
