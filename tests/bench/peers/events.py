"""The JSON events that all brokers get. Ids, times and amounts differ in each, so they compress like a real service's and no better."""

import json
import random
import string
import uuid
from collections.abc import Callable, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

# A client begins again at the end of the file. That is many batches later, so no compressor sees an event twice.
FILE_BYTES = 16 << 20

Event = dict[str, object]


class Shop:
    """An imaginary web shop. Every instance has the same events."""

    def __init__(self) -> None:
        self.random = random.Random(0)
        self.now = datetime(2026, 1, 1, tzinfo=UTC)
        self.words = ["".join(self.random.choices(string.ascii_lowercase, k=self.random.randint(4, 9))) for _ in range(2000)]
        self.products = [{"sku": f"P{self.digits(7)}", "title": self.name(3), "cents": self.random.randrange(99, 30_000)} for _ in range(5000)]

    def popular[T](self, values: Sequence[T]) -> T:
        """Returns the first values far more often than the last."""
        return values[int(len(values) * self.random.random() ** 3)]

    def digits(self, count: int) -> str:
        return f"{self.random.randrange(10**count):0{count}}"

    def name(self, words: int) -> str:
        return " ".join(self.popular(self.words) for _ in range(words)).title()

    def identifier(self) -> str:
        return str(uuid.UUID(bytes=self.random.randbytes(16), version=4))

    def envelope(self, kinds: Sequence[str]) -> Event:
        self.now += timedelta(microseconds=self.random.randrange(2000))
        return {"eventId": self.identifier(), "event": self.popular(kinds), "at": self.now.isoformat(timespec="milliseconds"), "userId": self.digits(7)}

    def click(self) -> Event:
        return {
            **self.envelope(("product_viewed", "cart_added", "cart_removed", "product_saved")),
            "sku": self.popular(self.products)["sku"],
            "device": self.popular(("phone", "desktop", "tablet")),
            "country": self.popular(("US", "DE", "JP", "BR", "IN", "FR")),
            "durationMs": self.random.randrange(20_000),
        }

    def address(self) -> Event:
        return {"recipient": self.name(2), "street": f"{self.digits(2)} {self.name(1)} Road", "city": self.name(1), "postcode": self.digits(5)}

    def order(self) -> Event:
        lines = [{**self.popular(self.products), "quantity": self.popular((1, 2, 3, 4))} for _ in range(self.random.randint(3, 7))]
        return {
            **self.envelope(("order_placed", "order_paid", "order_shipped", "order_returned")),
            "orderId": self.identifier(),
            "traceparent": f"00-{self.random.randbytes(16).hex()}-{self.random.randbytes(8).hex()}-01",
            "producer": {"service": "orders", "version": self.popular(("4.12.1", "4.12.0")), "zone": self.random.choice(("zone-a", "zone-b", "zone-c"))},
            "email": f"{self.random.choice(self.words)}.{self.random.choice(self.words)}@example.org",
            "lines": lines,
            "shipTo": self.address(),
            "delivery": {"speed": self.popular(("standard", "express", "pickup")), "giftWrapped": self.popular((False, True)), "cents": 495},
            "payment": {
                "method": self.popular(("credit_card", "wallet", "bank_transfer")),
                "status": self.popular(("authorized", "captured", "refunded")),
                "currency": self.popular(("USD", "EUR", "JPY")),
                "cents": self.random.randrange(500, 100_000),
            },
        }


KINDS: dict[str, Callable[[Shop], Event]] = {"clicks": Shop.click, "orders": Shop.order}


def file_of(kind: str, folder: Path, size: int = FILE_BYTES) -> Path:
    """Returns a file with one event in each line, and writes it if the folder does not have it yet."""
    path = folder / f"{kind}.jsonl"
    if not path.exists():
        shop = Shop()
        with path.open("w") as file:
            while size > 0:
                size -= file.write(json.dumps(KINDS[kind](shop), separators=(",", ":")) + "\n")
    return path
