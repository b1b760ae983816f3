"""The application that measure.py runs on each broker. As a program it is a sender: tasks.py count|lone TASKS"""

import os
import sys
import time

import crocket.celery  # noqa: F401
from celery import Celery

PAUSE_S = 0.025  # between lone tasks

app = Celery("tasks", broker=os.environ["BROKER"])
app.conf.update(task_acks_late=True, task_ignore_result=True, worker_enable_remote_control=False)
if os.environ["BROKER"].startswith("amqp:"):
    app.conf.update(task_default_queue_type="quorum", broker_transport_options={"confirm_publish": True})
results = os.open(os.environ["RESULTS"], os.O_WRONLY | os.O_APPEND | os.O_CREAT)


@app.task(name="count")
def count(order: int, customer: str) -> None:
    os.write(results, b"\n")


@app.task(name="lone")
def lone(sent: float) -> None:
    os.write(results, b"%f\n" % (time.monotonic() - sent))


if __name__ == "__main__":
    kind, tasks = sys.argv[1], int(sys.argv[2])
    count.delay(0, "connects")
    sys.stdin.read()  # all senders begin together
    for number in range(tasks):
        if kind == "count":
            count.delay(number, "customer@example.com")
        else:
            time.sleep(PAUSE_S)
            lone.delay(time.monotonic())
    os._exit(0)  # Python's end would count as the cost of sending
