"""Retry: a message that cannot be handled comes again, and after the last attempt it is a dead letter."""

from queue import Queue

from rocketmq import ClientConfiguration, ConsumeResult, Credentials, FilterExpression, Message, MessageListener, Producer, PushConsumer

server = ClientConfiguration("127.0.0.1:8081", Credentials())


class Reader(MessageListener):
    def __init__(self, result):
        self.result = result
        self.received = Queue()

    def consume(self, message):
        self.received.put(message)
        return self.result


producer = Producer(server, ["python-retry"])
producer.startup()
message = Message()
message.topic = "python-retry"
message.body = b"unreadable"
producer.send(message)
producer.shutdown()

failing = Reader(ConsumeResult.FAILURE)
consumer = PushConsumer(server, "python-retry-readers", failing, {"python-retry": FilterExpression()})
consumer.startup()
for _ in range(2):  # the group has one retry
    print("attempt", failing.received.get(timeout=60).delivery_attempt, "failed")

letters = Reader(ConsumeResult.SUCCESS)
letter_reader = PushConsumer(server, "python-dead-letter-readers", letters, {"%DLQ%python-retry-readers": FilterExpression()})
letter_reader.startup()
print("dead letter:", letters.received.get(timeout=60).body.decode())
letter_reader.shutdown()
consumer.shutdown()
