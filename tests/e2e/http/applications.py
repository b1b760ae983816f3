"""The unmodified clients. Each runs in a small application (sdks/) that gets a line of JSON and responds with one.

A command has "verb", "url", "user", "secret", "ns" and "topic", and:
    send         body, tag, key, shardingKey, at, properties; checkAfter and group for a transaction    -> id, md5
    receive      group, max, wait, tag, ordered                                                         -> a list of messages
    acknowledge  group, handles                                                                         -> the code of each handle that has failed
The response has "result"; or "error", and "code" and "request" if the library has understood the server's error.
"""

import json
import os
import subprocess
from pathlib import Path

from harness.protocols.libraries import BUILT

SOURCES = Path(__file__).parent / "sdks"
SDKS = ("python", "node", "java")
STORE_PASSWORD = "public certificates"


class Failed(Exception):
    def __init__(self, response):
        super().__init__(response)
        self.code, self.text, self.request = response.get("code"), response["error"], response.get("request")


class Application:
    """name: one of SDKS, or "remoting". It trusts the folder's certs/ca.pem, which Java gets in certs/trusted.p12."""

    def __init__(self, name, folder, name_servers):
        java = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={folder}"]
        java += ["-cp", f"{BUILT}/http-java/classes:{BUILT}/http-java/lib/*"]
        environment = dict(os.environ, NODE_PATH=f"{BUILT}/http-node/node_modules")
        if os.path.exists(f"{folder}/certs"):
            java += [f"-Djavax.net.ssl.trustStore={folder}/certs/trusted.p12", f"-Djavax.net.ssl.trustStorePassword={STORE_PASSWORD}"]
            environment["NODE_EXTRA_CA_CERTS"] = f"{folder}/certs/ca.pem"
        command = {
            "python": [f"{BUILT}/http-python/bin/python", "-B", SOURCES / "python/application.py"],
            "node": ["node", SOURCES / "node/application.js"],
            "java": [*java, "crocket.http.SdkApplication"],
            "remoting": [*java, "crocket.http.RemotingApplication", name_servers],
        }[name]
        self.name = name
        with open(f"{folder}/{name}.log", "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=environment)

    def ask(self, verb, **command):
        self.process.stdin.write(json.dumps(dict(command, verb=verb)).encode() + b"\n")
        self.process.stdin.flush()
        response = json.loads(self.process.stdout.readline() or '{"error": "the application has ended"}')
        if "error" in response:
            raise Failed(response)
        return response["result"]


class Sdk:
    """A producer of a topic, and a consumer in the group of the same name."""

    def __init__(self, application, url, topic, user="anyone", secret="anything", ns=""):
        self.application, self.name, self.topic = application, application.name, topic
        self.given = dict(url=url, user=user, secret=secret, ns=ns, topic=topic, group=topic)

    def send(self, body, **more):
        return self.application.ask("send", **self.given | more, body=body)

    def receive(self, wait=1, max=16, **more):
        return self.application.ask("receive", **self.given | more, wait=wait, max=max)

    def acknowledge(self, *handles):
        return self.application.ask("acknowledge", **self.given, handles=handles)


def failure_of(call, *arguments, **more):
    try:
        result = call(*arguments, **more)
    except Failed as failure:
        return failure
    raise AssertionError(f"served instead of refused: {result}")
