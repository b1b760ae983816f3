"""Celery's workers and senders, for proof.py."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import crocket.celery  # noqa: F401
from celery import Celery
from harness.machines import until
from harness.servers import printed

PATIENCE_S = 90
LATE = {"task_acks_late": True, "task_reject_on_worker_lost": True, "worker_prefetch_multiplier": 1}
INVISIBLE_S = 5
SOON_BACK = {"broker_transport_options": {"popInvisibleTime": INVISIBLE_S * 1000}}


class Application:
    """A sender, which also starts workers with its configuration."""

    def __init__(self, broker, **configuration):
        self.celery = Celery(broker=broker, set_as_current=False)
        self.celery.conf.update(configuration)
        self.environment = os.environ | {"BROKER": broker, "CONFIGURATION": json.dumps(configuration)}

    def send(self, task, *arguments, **options):
        return self.celery.send_task(f"tasks.{task}", arguments, **options)

    def command(self, line):
        return subprocess.run([sys.executable, "-m", "celery", "-A", "tasks", *line.split()], env=self.environment, text=True, capture_output=True)

    def worker(self, name, options="-c 1"):
        return Worker(name, f"-A tasks worker {options}", self.environment)


class Worker(subprocess.Popen):
    def __init__(self, name, command, environment):
        self.name = name
        words = [sys.executable, "-m", "celery", *command.split(), "-l", "INFO", "-n", f"{name}@test"]
        with open(f"{name}.log", "w") as log:
            super().__init__(words, env=environment | {"C_FORCE_ROOT": "1"}, stdout=log, stderr=log, start_new_session=True)
        self.will_log(" ready.")

    def log(self):
        return Path(f"{self.name}.log").read_text()

    def will_log(self, text, times=1):
        until(lambda: self.log().count(text) >= times or self.poll() is not None, PATIENCE_S, f'{self.name} logs "{text}"', 0.1)
        assert self.log().count(text) >= times, self.log()

    def crash(self):
        os.killpg(self.pid, signal.SIGKILL)
        self.wait()

    def stop(self):
        self.terminate()
        self.ends_well()

    def ends_well(self):
        assert self.wait(PATIENCE_S) == 0 and "CRITICAL" not in self.log(), self.log()


def steps(prefix):
    """Returns the steps of the tasks whose names begin so."""
    lines = Path("steps").read_text().split("\n")[:-1]
    return [step for step in map(json.loads, lines) if step["name"].startswith(prefix)]


def await_steps(prefix, count=1):
    until(lambda: len(steps(prefix)) >= count, PATIENCE_S, f"{count} steps of the tasks {prefix}", 0.1)
    return steps(prefix)


def let_end(name):
    Path(f"{name}.go").touch()


def raises(kind, text, function, *arguments, **options):
    try:
        function(*arguments, **options)
    except kind as error:
        assert text in str(error), error
    else:
        raise AssertionError(f'no error says "{text}"')


def await_all_acknowledged(group):
    until(lambda: printed(f"group {group}")["lag"] == 0, PATIENCE_S, f"group {group} has acknowledged all")
