"""The application of the workers in proof.py. A task notes each of its steps in the file "steps"."""

import json
import os
import signal
import time

import crocket.celery  # noqa: F401
from celery import Celery
from celery.exceptions import Reject

app = Celery("tasks", broker=os.environ["BROKER"])
app.conf.update(json.loads(os.environ["CONFIGURATION"]))


def step(task, name, what):
    info = task.request.delivery_info
    line = dict(name=name, what=what, time=time.time(), worker=task.request.hostname, queue=info["routing_key"], again=info["redelivered"])
    with open("steps", "a") as steps:
        steps.write(json.dumps(line) + "\n")


@app.task(bind=True)
def note(self, name, what="ran"):
    step(self, name, what if isinstance(what, str) else what.hex())


@app.task(bind=True)
def hold(self, name):
    step(self, name, "began")
    while not os.path.exists(f"{name}.go"):
        time.sleep(0.1)
    step(self, name, "ended")


@app.task(bind=True)
def flaky(self, name):
    step(self, name, f"try {self.request.retries}")
    if self.request.retries < 2:
        raise self.retry(countdown=1.5)


@app.task(bind=True)
def die(self, name):
    step(self, name, "began")
    os.kill(os.getpid(), signal.SIGKILL)


@app.task(bind=True)
def fail(self, name):
    step(self, name, "began")
    raise KeyError(name)


@app.task(bind=True)
def refuse(self, name):
    step(self, name, "began")
    raise Reject(requeue=False)
