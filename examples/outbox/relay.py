"""Outbox: sends the rows of a table, in order for each key, and deletes them. docs/change-capture.md explains it."""

import sys
import time

import psycopg

from crocket import Producer, SendError


def relay(db: psycopg.Connection, producer: Producer) -> int:
    """Send the oldest events, and return how many of them are stored."""
    # Never "WHERE id > last_id": a transaction with a lower id can still commit.
    events = db.execute("SELECT id, key, body FROM outbox ORDER BY id LIMIT 100").fetchall()
    for number, key, body in events:
        producer.produce("order-events", body, sharding_key=key, properties={"outbox-id": str(number)})
    stored = {number for number, _, _ in events}
    try:
        producer.flush()
    except SendError as error:  # it also has the later events of each failed key, so none has overtaken
        print(f"{len(error.messages)} events will be sent again: {error}", file=sys.stderr)
        stored -= {int(message["outbox-id"]) for message in error.messages}
    db.execute("DELETE FROM outbox WHERE id = ANY(%s)", [list(stored)])
    return len(stored)


with psycopg.connect("dbname=shop", autocommit=True) as db, Producer(stopUntilFlush=True) as producer:
    db.execute("SELECT pg_advisory_lock('outbox'::regclass::int, 0)")  # a second relay waits here until the first one ends
    while True:
        if not relay(db, producer):
            time.sleep(0.2)
