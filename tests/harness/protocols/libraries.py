"""Unmodified Java and Go clients. Each library runs in one small application: tests/e2e/sdk/java (*Application.java), tests/e2e/go/campaign.

An application reads commands as lines of JSON, {"id", "verb", ...}, and responds in any order with {"id", "result" or "error"}.
Push consumers run across the operations. They are paused while messages are sent, so that those stay pending at the brokers.
"""

import itertools
import json
import os
import subprocess
import threading
import time
from concurrent.futures import Future

from ..cluster import ROOT
from . import Message, Refused

LIBRARIES = ("java", "java-sdk", "go")  # rocketmq-client (Remoting), rocketmq-client-java (gRPC), rocketmq-client-go (Remoting)
BUILT = os.environ.get("CROCKET_E2E_BUILD", f"{ROOT}/build/e2e")
# JVMs in different namespaces can have the same process id. With performance data, the second one warns on its standard output.
JAVA = ("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", f"{BUILT}/sdk-java/classes:{BUILT}/sdk-java/lib/*")
RESPONSE_S = 60
SET_REQUEST_MODE = 401


def build():
    """Needs the network, so it comes before the namespaces."""
    script = """. "$E2E_DIR/lib.sh" && . "$E2E_DIR/parts/sdk.sh" && sdk_build_java
        cd "$E2E_DIR/go" && go build -buildvcs=false -o "$E2E_BUILD/go-campaign" ./campaign"""
    subprocess.run(["bash", "-c", script], env={**os.environ, "E2E_DIR": f"{ROOT}/tests/e2e"}, check=True)


class Application:
    """The process of a library. Its log is in the folder."""

    def __init__(self, library, folder, name_servers, endpoints):
        java = (*JAVA, f"-Duser.home={folder}")
        command = {
            "java": (*java, "crocket.sdk.RemotingApplication", name_servers),
            "java-sdk": (*java, "crocket.sdk.SdkApplication", endpoints),
            "go": (f"{BUILT}/go-campaign", name_servers),
        }[library]
        with open(f"{folder}/{library}.log", "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, cwd=folder)
        self.library, self.ids, self.waiting = library, itertools.count(), {}
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for response in map(json.loads, self.process.stdout):
            self.waiting.pop(response["id"]).set_result(response)

    def ask(self, verb, **fields):
        if self.process.poll() is not None:
            raise RuntimeError(f"the application has ended: see {self.library}.log")
        number = next(self.ids)
        answered = self.waiting[number] = Future()
        os.write(self.process.stdin.fileno(), json.dumps(dict(fields, id=number, verb=verb)).encode() + b"\n")  # atomic below 4 KB
        response = answered.result(RESPONSE_S)
        if "error" in response:
            raise Refused(response["error"])
        return response["result"]


class Library:
    """One topic and one group in an application."""

    def __init__(self, application, admin, orderly):
        self.application, self.ask, self.admin, self.orderly = application, application.ask, admin, orderly
        self.group = None  # once its consumer runs
        self.has_sent, self.undecided = False, set()

    def close(self):
        if self.group:
            self.ask("close", group=self.group)
        self.group = None

    def put(self, verb, **fields):
        if self.group:
            self.ask("pause", group=self.group)
        self.has_sent = True
        return self.ask(verb, **fields)

    def send(self, topic, body, half=False, **options):
        if half:
            self.undecided.add(body)
        return Message(topic, body, handle=self.put("half" if half else "send", topic=topic, body=body, **options))

    def send_batch(self, topic, bodies):
        self.put("batch", topic=topic, bodies=bodies)

    def recall(self, message):
        self.ask("recall", topic=message.topic, handle=message.handle)

    def end_transaction(self, message, commit):
        self.ask("end", body=message.body, commit=commit)

    def answer_checks(self, topic, commits):
        while self.undecided:
            body = self.undecided.pop()
            self.ask("know", body=body, commit=commits(body))

    def consume(self, topic, group, most=32, how="accept", **more):
        """Returns what has come since the last call. how: what becomes of messages from now on: accept, retry, dead or hold."""
        got = self.ask("consume", topic=topic, group=group, most=most, how=how, orderly=self.orderly, paused=not self.has_sent, **more)
        self.group = group
        if not got:
            time.sleep(0.05)  # callers ask again at once
        return [Message(topic, body, stored_ms) for body, stored_ms in got or ()]

    retries = consume

    def fail(self, topic, group, dead):
        return self.consume(topic, group, how="dead" if dead else "retry")

    def receive(self, topic, group, invisible_s, most=32):
        if self.application.library == "java" and not self.group:  # its push consumers pop if the operator says so
            mode = json.dumps(dict(topic=topic, consumerGroup=group, mode="POP", popShareQueueNum=0)).encode()
            for broker in self.admin.brokers(topic):
                self.admin.ask(broker.address, SET_REQUEST_MODE, {}, mode)
        return self.consume(topic, group, most, "hold", invisible_s=invisible_s)
