"""An application for cluster.js, which runs for five minutes: one producer, a group with a lane, and a group that fails on one order."""

import time

from crocket import Consumer, Message, Producer

FROM_THE_START = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"}

with Producer("shop") as producer, Consumer("mail", "orders", maxReconsumeTimes=1, **FROM_THE_START) as mail:
    with Consumer("billing", "orders", **FROM_THE_START) as billing, Consumer("billing_blue", "orders") as lane:
        billing.consume(lambda message: None)
        lane.consume(lambda message: None)
        producer.send(Message("orders", "unreadable"))
        for n in range(3000):
            producer.send(Message("orders", f'{{"order":{n}}}', properties={"env": "green" if n % 10 else "blue"}))
            for message in mail.poll(timeout=0):
                if message.body == b"unreadable":
                    mail.retry(message, delay_level=1, reason="cannot read it")
            time.sleep(0.1)
