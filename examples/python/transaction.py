"""Transaction: a message counts only if the work that belongs to it succeeds."""

from crocket import Consumer, Message, Producer

database = set()


def save(order: str) -> None:
    if order == "order-1":
        raise ValueError("out of stock")
    database.add(order)


def is_saved(message: Message) -> bool:
    """The broker asks this if it has not heard how a transaction ended."""
    return message.body.decode() in database


with Producer("py-shop", check=is_saved) as producer:
    for order in ("order-1", "order-2"):
        try:
            with producer.transaction(Message("py-transaction", order)):
                save(order)
            print("committed", order)
        except ValueError:
            print("rolled back", order)

with Consumer("py-transaction-readers", "py-transaction") as consumer:
    for message in consumer.poll(timeout=60):
        print("received", message.body.decode())
