"""What Kubernetes does with the chart's manifests, as far as Crocket notices it: pods with addresses, names, volumes, probes and hooks.

Each pod is a network namespace behind a router, which is the namespace that this runs in, and its container a process in the image's folder. A pod
that starts again has another address. Names come from a DNS server, that of the pod itself from /etc/hosts. A service with an address of
its own leads to a pod that is ready.
"""

import base64
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any

import yaml

from harness.machines import Host, make_bridge, run

NAMESPACE = "shop"
DOMAIN = f"{NAMESPACE}.svc.cluster.local"
ROUTER = "198.51.100.254"
SERVICE_ADDRESS = "203.0.113.{}"
USER = "3000:3000"


class Names(threading.Thread):
    """A DNS server for addresses of version 4."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.addresses: dict[str, str] = {}
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((ROUTER, 53))

    def run(self) -> None:
        while True:
            question, sender = self.socket.recvfrom(512)
            self.socket.sendto(self.answer(question), sender)

    def answer(self, question: bytes) -> bytes:
        at, labels = 12, []
        while question[at]:
            labels.append(question[at + 1 : at + 1 + question[at]].decode())
            at += 1 + question[at]
        kind = struct.unpack(">H", question[at + 1 : at + 3])[0]
        address = self.addresses.get(".".join(labels).lower())
        has_answer = address is not None and kind == 1
        head = question[:2] + struct.pack(">HHHHH", 0x8580 if address else 0x8583, 1, int(has_answer), 0, 0)
        record = struct.pack(">HHHIH", 0xC00C, 1, 1, 5, 4) + socket.inet_aton(address) if address and has_answer else b""
        return head + question[12 : at + 5] + record


class Pod:
    """One start of a pod: its namespace, its container, and what runs in it."""

    def __init__(self, cluster: "Cluster", name: str, template: dict[str, Any], host: Host) -> None:
        self.cluster, self.name, self.host, self.address = cluster, name, host, host.address
        self.spec = template["spec"]
        self.container = self.spec["containers"][0]
        self.labels = template["metadata"]["labels"]
        self.ready = False
        self.said = ""  # by the last probe
        self.folder = os.path.join(cluster.work, name)
        self.root = os.path.join(self.folder, "root")
        self.environment = self.read_environment()
        host.run("ip", "route", "add", "default", "via", ROUTER)
        self.start()

    def read_environment(self) -> dict[str, str]:
        image = {"PATH": "/usr/local/bin:/usr/bin:/bin", "ROCKETMQ_HOME": self.cluster.home, "HOSTNAME": self.name, "HOME": "/home/rocketmq"}
        found: dict[str, str] = {}
        for entry in self.container.get("envFrom", []):
            found |= self.cluster.secrets[entry["secretRef"]["name"]]
        for entry in self.container.get("env", []):
            source = entry.get("valueFrom", {})
            if "fieldRef" in source:
                found[entry["name"]] = {"metadata.namespace": NAMESPACE, "metadata.name": self.name, "status.podIP": self.address}[source["fieldRef"]["fieldPath"]]
            elif "secretKeyRef" in source:
                found[entry["name"]] = self.cluster.secrets[source["secretKeyRef"]["name"]][source["secretKeyRef"]["key"]]
            else:
                found[entry["name"]] = expand(entry["value"], found)
        return image | found

    def volume(self, name: str) -> str:
        """The folder with what a volume holds."""
        folder = os.path.join(self.folder, name)
        volume: dict[str, Any] = next((v for v in self.spec.get("volumes", []) if v["name"] == name), {})
        files = {}
        if "configMap" in volume:
            files = self.cluster.config_files(volume["configMap"]["name"])
        elif "secret" in volume:
            files = self.cluster.secrets[volume["secret"]["secretName"]]
        if volume:
            shutil.rmtree(folder, ignore_errors=True)
        os.makedirs(folder, exist_ok=True)
        self.write(name, files)
        if not files:
            run("chown", USER, folder)
        return folder

    def refresh(self) -> None:
        """Running containers see changes of a ConfigMap, too."""
        for mount in self.container.get("volumeMounts", []):
            volume: dict[str, Any] = next((v for v in self.spec.get("volumes", []) if v["name"] == mount["name"]), {})
            if "configMap" in volume:
                self.write(mount["name"], self.cluster.config_files(volume["configMap"]["name"]))

    def write(self, volume: str, files: dict[str, str]) -> None:
        for file, text in files.items():
            with open(os.path.join(self.folder, volume, file), "w", encoding="utf-8") as out:
                out.write(text)

    def start(self) -> None:
        os.makedirs(self.root, exist_ok=True)
        own = f"{self.name}.{self.spec.get('subdomain', '')}" if self.spec.get("subdomain") else self.name
        hosts = f"127.0.0.1 localhost\n{self.address} {own}.{DOMAIN} {self.name}\n"
        mounts = [("etc/hosts", hosts), ("etc/resolv.conf", self.cluster.resolver)]
        lines = [f"mount --bind {self.cluster.image} {self.root}", f"mount -t proc proc {self.root}/proc", f"mount --bind /dev {self.root}/dev"]
        if self.container.get("securityContext", {}).get("readOnlyRootFilesystem"):
            lines.insert(1, f"mount -o remount,bind,ro {self.root}")
        for path, text in mounts:
            file = os.path.join(self.folder, os.path.basename(path))
            with open(file, "w", encoding="utf-8") as out:
                out.write(text)
            lines.append(f"mount --bind {file} {self.root}/{path}")
        for mount in self.container.get("volumeMounts", []):
            lines.append(f"mount --bind {self.volume(mount['name'])} {self.root}{mount['mountPath']}")
        command = self.container.get("command", ["./docker-entrypoint.sh"]) + self.container.get("args", [])
        script = " && ".join(lines) + ' && exec "$@"'
        with open(self.folder + ".log", "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [*self.host.inside, "unshare", "-m", "-p", "-f", "sh", "-c", script, "sh"]
                + self.inside([expand(c, self.environment) for c in command]),
                stdout=log, stderr=log, stdin=subprocess.DEVNULL)  # fmt: skip

    def inside(self, command: list[str]) -> list[str]:
        environment = [f"{key}={value}" for key, value in self.environment.items()]
        enter = 'cd "$ROCKETMQ_HOME/bin" && exec "$@"'
        return ["chroot", f"--userspec={USER}", self.root, "/usr/bin/env", "-i", *environment, "/bin/sh", "-c", enter, "sh", *command]

    def first_process(self) -> int:
        """Of the container, as it is called outside; 0 if there is none."""
        try:
            with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="ascii") as children:
                return int(children.read().split()[0])
        except (OSError, IndexError):
            return 0

    def send(self, number: signal.Signals) -> None:
        first = self.first_process()
        if first:
            os.kill(first, number)

    def exec(self, *command: str, timeout: float = 300) -> subprocess.CompletedProcess[str]:
        """As "kubectl exec", a probe or a hook does."""
        first = self.first_process()
        if first == 0:
            return subprocess.CompletedProcess(command, 1, "", "the container does not run")
        with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:  # pipes would wait for what a timeout leaves behind
            enter = ["nsenter", "-t", str(first), "-m", "-p", "-n", *self.inside(list(command))]
            try:
                code = subprocess.run(enter, stdout=out, stderr=errors, timeout=timeout).returncode
            except subprocess.TimeoutExpired:
                return subprocess.CompletedProcess(command, 1, "", "no answer in time")
            out.seek(0)
            errors.seek(0)
            return subprocess.CompletedProcess(command, code, out.read(), errors.read())

    def passes(self, probe: str) -> bool:
        what = self.container.get(probe)
        if what is None:
            return True
        if "exec" in what:
            done = self.exec(*what["exec"]["command"], timeout=what.get("timeoutSeconds", 1))
            self.said = (done.stdout + done.stderr)[-400:]
            return done.returncode == 0
        port = what["tcpSocket"]["port"]
        port = next((p["containerPort"] for p in self.container["ports"] if p["name"] == port), port)
        try:
            socket.create_connection((self.address, port), 1).close()
            return True
        except OSError:
            return False

    def wait_until_ready(self, seconds: float = 240) -> None:
        end = time.monotonic() + seconds
        for probe in ("startupProbe", "readinessProbe"):
            while not self.passes(probe):
                if self.process.poll() is not None:
                    sys.exit(f"{self.name} ended with {self.process.returncode}; see {self.folder}.log")
                if time.monotonic() > end:
                    sys.exit(f"{self.name} does not pass its {probe}: {self.said}")
                time.sleep(0.5)
        self.ready = True
        self.cluster.publish()

    def wait_until_done(self) -> tuple[int, str]:
        """Of a Job. Returns its exit code and its log."""
        code = self.process.wait(400)
        self.host.remove()
        self.forget()
        with open(self.folder + ".log", encoding="utf-8") as log:
            return code, log.read()

    def stop(self) -> int:
        """As when a pod is deleted. Returns the exit code of the server."""
        self.ready = False
        self.cluster.publish()
        hook = self.container.get("lifecycle", {}).get("preStop")
        began = time.monotonic()
        if hook:
            self.exec(*hook["exec"]["command"])
        self.send(signal.SIGTERM)
        code = self.process.wait(self.spec.get("terminationGracePeriodSeconds", 30) - (time.monotonic() - began))
        self.host.remove()
        self.forget()
        return code

    def die(self) -> None:
        """As when its machine is lost: nobody says goodbye to the other side of a connection."""
        self.host.remove()
        self.kill()
        self.forget()

    def lose_volume(self) -> None:
        """The next pod of this name gets an empty one. This one must have ended."""
        shutil.rmtree(os.path.join(self.folder, "data"))

    def forget(self) -> None:
        del self.cluster.pods[self.name]
        self.cluster.publish()

    def kill(self) -> None:
        self.send(signal.SIGKILL)
        self.process.wait()


class Cluster:
    """The manifests, and the pods that they ask for."""

    def __init__(self, work: str, image: str, secrets: dict[str, dict[str, str]]) -> None:
        self.work, self.image, self.secrets = work, image, secrets
        self.home = "/home/rocketmq/" + next(d for d in os.listdir(image + "/home/rocketmq") if re.match(r"rocketmq-\d", d))
        self.manifests: list[dict[str, Any]] = []
        self.pods: dict[str, Pod] = {}
        self.last_address = 0
        self.resolver = f"nameserver {ROUTER}\nsearch {DOMAIN} svc.cluster.local cluster.local\noptions ndots:5\n"
        make_bridge(ROUTER)
        run("ip", "link", "set", "br0", "address", "02:00:00:00:00:01")  # else it follows the pods, and DNS fails for half a minute after one has gone
        run("ip", "route", "add", SERVICE_ADDRESS.format("0/24"), "dev", "br0")
        with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as forward:
            forward.write("1")
        self.names = Names()
        self.names.start()

    def apply(self, path: str) -> None:
        with open(path, encoding="utf-8") as file:
            self.manifests = [m for m in yaml.safe_load_all(file) if m]
        for pod in self.pods.values():
            pod.refresh()

    def find(self, kind: str, name: str) -> dict[str, Any]:
        return next(m for m in self.manifests if m["kind"] == kind and m["metadata"]["name"] == name)

    def config_files(self, name: str) -> dict[str, str]:
        found = self.find("ConfigMap", name)
        return {file: base64.b64decode(text).decode() for file, text in found.get("binaryData", {}).items()} | dict(found.get("data", {}))

    def of_kind(self, kind: str) -> list[dict[str, Any]]:
        return [m for m in self.manifests if m["kind"] == kind]

    def start_pod(self, name: str, template: dict[str, Any], service: str = "") -> Pod:
        self.last_address += 1
        template["spec"]["subdomain"] = service
        self.pods[name] = Pod(self, name, template, Host(self.last_address))
        self.publish()
        return self.pods[name]

    def start_machine(self, number: int) -> Pod:
        machines = self.of_kind("StatefulSet")[0]
        name = machines["metadata"]["name"]
        return self.start_pod(f"{name}-{number}", machines["spec"]["template"], machines["spec"]["serviceName"])

    def start_job(self) -> Pod:
        job = self.of_kind("Job")[0]
        return self.start_pod(f"{job['metadata']['name']}-{self.last_address}", job["spec"]["template"])

    def publish(self) -> None:
        """Names and services follow the pods."""
        names, rules = {}, ""
        for number, service in enumerate(self.of_kind("Service"), 1):
            name, spec = service["metadata"]["name"], service["spec"]
            behind = [p for p in self.pods.values() if spec["selector"].items() <= p.labels.items()]
            if spec.get("clusterIP") == "None":
                known = [p for p in behind if p.ready or spec.get("publishNotReadyAddresses")]
                names.update({f"{p.name}.{name}.{DOMAIN}": p.address for p in known} | {f"{name}.{DOMAIN}": p.address for p in known[:1]})
                continue
            names[f"{name}.{DOMAIN}"] = SERVICE_ADDRESS.format(number)
            ready = [p.address for p in behind if p.ready]
            if ready:
                targets = ", ".join(f"{i} : {address}" for i, address in enumerate(ready))
                rules += f"ip daddr {SERVICE_ADDRESS.format(number)} dnat to numgen random mod {len(ready)} map {{ {targets} }}\n"
        self.names.addresses = names
        chains = "".join(f"chain {hook} {{\ntype nat hook {hook} priority -100\n{rules}}}\n" for hook in ("prerouting", "output"))
        chains += "chain back {\ntype nat hook postrouting priority 100\nct status dnat masquerade\n}\n"
        table = f"table ip services\ndelete table ip services\ntable ip services {{\n{chains}}}\n"
        run("nft", "-f", "-", input=table)

    def end(self) -> None:
        for pod in self.pods.values():
            pod.kill()


def expand(text: str, environment: dict[str, str]) -> str:
    return re.sub(r"\$\((\w+)\)", lambda found: environment.get(found[1], found[0]), text)
