"""Runs compose.yaml as Docker Desktop does, with the file's own command, variables, host name, ports, volumes and health check.

usage: compose.py COMPOSE_FILE BUNDLE WORK CROCKET JAVA_LIBRARIES SDK_PYTHON

It must be root in network, mount and process namespaces of its own. This process is Docker's virtual machine: it is at the containers' bridge, and relays the
published ports. The laptop has only loopback, so it reaches no container's address or name. BUNDLE is the unpacked image. Prints "ok NAME" for each step.
"""

import contextlib
import ctypes
import json
import os
import re
import select
import shutil
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import yaml
from harness.machines import Host, make_bridge, run, until

FILE, BUNDLE, WORK, CROCKET, JAVA_LIBRARIES = (Path(path).resolve() for path in sys.argv[1:6])
SDK_PYTHON = sys.argv[6]
HERE = Path(__file__).parent
COMPOSE = yaml.safe_load(FILE.read_text())
((NAME, SERVICE),) = COMPOSE["services"].items()
PROCESS = json.loads((BUNDLE / "config.json").read_text())["process"]
VARIABLES = [f"{name}={value}" for name, value in SERVICE["environment"].items()]
SECRET_FILE = re.findall(r"docker compose exec \w+ cat (\S+)", FILE.read_text())[0]
CONSOLE = "http://localhost:8080"


def listen_on_laptop(host, port):
    def listen():
        with open("/run/netns/laptop") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
        return socket.create_server((host, port))

    with ThreadPoolExecutor(1) as thread:  # only that thread changes its namespace
        return thread.submit(listen).result()


def relay(near, to):
    with contextlib.suppress(OSError), near, socket.create_connection(to) as far:
        other = {near: far, far: near}
        while True:
            for ready in select.select(list(other), [], [])[0]:
                if not (data := ready.recv(65536)):
                    return
                other[ready].sendall(data)


def publish(listener, to):
    with contextlib.suppress(OSError):
        while True:
            threading.Thread(target=relay, args=(listener.accept()[0], to), daemon=True).start()


class Container:
    """From "up" to "down". Each has a new root folder and a new address; only volumes stay."""

    def __init__(self, number, project="project"):
        self.host, self.root, self.log = Host(number), WORK / f"root-{number}", WORK / f"log-{number}"
        run("cp", "-a", str(BUNDLE / "rootfs"), str(self.root))
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{self.host.address} {SERVICE['hostname']} {NAME}\n")
        for entry in SERVICE["volumes"]:
            name, place = entry.split(":")
            assert name in COMPOSE["volumes"]
            volume = WORK / f"{project}-{name}"
            if not volume.exists():
                run("cp", "-a", f"{self.root}{place}", str(volume))
            run("mount", "--bind", str(volume), f"{self.root}{place}")
        run("mount", "-t", "proc", "proc", f"{self.root}/proc")
        run("mount", "--bind", "/dev", f"{self.root}/dev")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(self.command(*PROCESS["args"], *SERVICE["command"]), stdout=log, stderr=log)
        self.listeners = []
        for entry in SERVICE["ports"]:
            address, outside, inside = entry.split(":")
            assert address == "127.0.0.1", f"{entry} is open to other machines"
            self.listeners.append(listen_on_laptop(address, int(outside)))
            threading.Thread(target=publish, args=(self.listeners[-1], (self.host.address, int(inside))), daemon=True).start()
        until(self.is_healthy, 60, "the health check passes")

    def command(self, *words):
        user = "--userspec={uid}:{gid}".format(**PROCESS["user"])
        enter = ("env", "-i", *PROCESS["env"], *VARIABLES, shutil.which("chroot"), user, str(self.root))
        named = ("unshare", "-u", "sh", "-c", 'hostname "$0" && exec "$@"', SERVICE["hostname"])  # the broker's name comes from it
        return (*self.host.inside, *named, *enter, "/bin/sh", "-c", 'cd "$0" && exec "$@"', PROCESS["cwd"], *words)

    def is_healthy(self):
        assert self.process.poll() is None, self.log.read_text()
        return run(*self.command(*SERVICE["healthcheck"]["test"][1:]), check=False).returncode == 0

    def exec(self, *words):
        return run(*self.command(*words)).stdout.strip()

    def down(self):
        self.process.terminate()
        assert self.process.wait(60) == 0, self.log.read_text()
        for listener in self.listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()
        self.host.remove()


def program(net, names, *command, **more):
    """Runs a program in a network namespace in which only these names resolve."""
    hosts = WORK / f"hosts-{net}"
    hosts.write_text(f"127.0.0.1 localhost {socket.gethostname()}\n{names}\n")
    own_hosts = ("unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts))
    environment = {"PATH": os.environ["PATH"], "HOME": str(WORK)}
    return run("nsenter", f"--net=/run/netns/{net}", *own_hosts, *map(str, command), seconds=120, env=environment, **more)


def laptop(*command, **more):
    return program("laptop", "", *command, **more)


def console(path, body=None):
    """Returns status and text of a request of the laptop's browser, which keeps cookies."""
    post = ("-H", "Content-Type: application/json", "-d", json.dumps(body)) if body else ()
    text = laptop("curl", "-s", "-w", "%{http_code}", "-b", WORK / "cookies", "-c", WORK / "cookies", *post, CONSOLE + path).stdout
    return int(text[-3:]), text[:-3]


def ok(name, holds=True):
    assert holds, name
    print("ok", name, flush=True)


def try_clients(where, at, host):
    java = ("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Duser.home={WORK}", "-cp", f"{JAVA_LIBRARIES}/*:{WORK}")
    at(*java, "Remoting", f"{host}:9876", f"remoting-{where}")
    ok(f"{where}: Java's client sends and consumes")
    at(SDK_PYTHON, "-B", HERE / "sdk.py", f"{host}:8081", f"grpc-{where}")
    ok(f"{where}: the SDK for gRPC sends and consumes")
    at(CROCKET, "send", "orders", "-n", f"{host}:9876", "-m", f"tool-{where}")
    at(CROCKET, "admin", "clusterList", "-n", f"{host}:9876")
    at(CROCKET, "doctor", "-n", f"{host}:9876")
    at(CROCKET, "health", "-n", f"{host}:9876")
    ok(f"{where}: the tools work")


def try_console(secret):
    ok("the console's page opens on the laptop", console("/")[0] == 200)
    ok("its data need a login", console("/api/topics")[0] == console("/metrics")[0] == 401)
    wrong = ({"name": "admin", "secret": secret[:-1]}, {"name": "other", "secret": secret})
    ok("a wrong name or secret is refused", all(console("/api/login", login)[0] == 401 for login in wrong))
    ok("the secret in the volume logs in", console("/api/login", {"name": "admin", "secret": secret})[0] == 200)
    ok("the console shows topics and metrics", '"orders"' in console("/api/topics")[1] and "rocketmq_" in console("/metrics")[1])
    ok("and creates a topic", console("/api/topic/create", {"name": "payments", "queues": 2})[0] == 200)


def messages():
    return sorted(laptop(CROCKET, "tail", "orders", "-n", "localhost:9876", "--from-beginning", "--end", "--raw").stdout.split())


def main():
    WORK.mkdir()
    make_bridge()
    run("ip", "netns", "add", "laptop")
    run("ip", "-n", "laptop", "link", "set", "lo", "up")
    run("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", f"{JAVA_LIBRARIES}/*", "-d", str(WORK), str(HERE / "Remoting.java"), seconds=120)
    server, application = Container(1), Host(2)
    server.exec("crocket", "admin", "updateTopic", "-c", "DefaultCluster", "-t", "orders")
    try_clients("laptop", laptop, "localhost")
    try_clients("container", lambda *command: program(application.net, f"{server.host.address} {NAME}", *command), NAME)
    secret = server.exec("cat", SECRET_FILE)
    try_console(secret)
    ok("the secret is private", server.exec("stat", "-c", "%a", SECRET_FILE) == "600" and secret not in server.log.read_text())
    before = messages()
    server.down()

    server = Container(3)
    ok("messages and secret survive down and up", len(before) == 8 and messages() == before and server.exec("cat", SECRET_FILE) == secret)
    server.exec("crocket", "doctor")
    ok("doctor finds no failure after the change of address")
    server.down()

    server = Container(4, "another")
    ok("another volume has another secret", server.exec("cat", SECRET_FILE) != secret)
    server.down()


if __name__ == "__main__":
    main()
