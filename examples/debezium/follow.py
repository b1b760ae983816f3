"""Change capture: keeps the table customers_copy in step with customers. docs/change-capture.md explains it."""

import json
import signal
import sys

from psycopg_pool import ConnectionPool

from crocket import Consumer, Message

# Affects no row if a later change has been applied. A deleted row keeps its entry, so that a duplicate cannot bring it back.
ADVANCE = """
    INSERT INTO customers_applied AS applied (id, lsn) VALUES (%(id)s, %(lsn)s)
    ON CONFLICT (id) DO UPDATE SET lsn = %(lsn)s WHERE applied.lsn < %(lsn)s
"""
# A transaction that was open during a snapshot has later changes with lower positions, so a snapshot has its own column.
ADVANCE_SNAPSHOT = """
    INSERT INTO customers_applied AS applied (id, snapshot) VALUES (%(id)s, %(lsn)s)
    ON CONFLICT (id) DO UPDATE SET snapshot = %(lsn)s WHERE greatest(applied.lsn, applied.snapshot) < %(lsn)s
"""
SAVE = """
    INSERT INTO customers_copy VALUES (%(id)s, %(name)s, %(notes)s)
    ON CONFLICT (id) DO UPDATE SET name = excluded.name, notes = excluded.notes
"""
DELETE = "DELETE FROM customers_copy WHERE id = %(id)s"


def apply(message: Message) -> None:
    change = json.loads(message.body)
    row, lsn = change["after"] or change["before"], change["source"]["lsn"]
    advance = ADVANCE_SNAPSHOT if change["op"] == "r" else ADVANCE
    with pool.connection() as db:  # one transaction
        if db.execute(advance, {"id": row["id"], "lsn": lsn}).rowcount:
            db.execute(DELETE if change["op"] == "d" else SAVE, row)


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with (
    ConnectionPool("dbname=shop", min_size=4) as pool,
    Consumer("customers-copy", "shop_public_customers", orderly="key", consumeFromWhere="CONSUME_FROM_FIRST_OFFSET") as consumer,
):
    consumer.consume(apply)  # if it raises an exception, the change is retried before the row's next one
    consumer.wait()
