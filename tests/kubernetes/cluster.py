#!/usr/bin/env python3
"""The containers of the chart, with their exact commands, while Java producers with their defaults send.

usage: cluster.py IMAGE-FOLDER WORK-FOLDER SCENARIO, in namespaces of its own (run.sh)

  update   users are turned on, then TLS: each time all machines restart one after the other, as a StatefulSet does it, and get other addresses
  lose     a machine is lost without a word, and starts again with another address: at once, and after some time
  volume   a machine loses its volume, and starts with an empty one
  secure   users, only TLS, a proxy, and the Job that applies a file
"""

import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import pods

HERE = os.path.dirname(os.path.abspath(__file__))
NAME_SERVER = "rocketmq-nameserver:9876"
results = {True: 0, False: 0}


def check(name: str, good: bool, detail: str = "") -> bool:
    results[good] += 1
    print(("pass  " if good else "FAIL  ") + f"kubernetes, {sys.argv[3]}: {name}" + (f"  ({detail.strip()})" if detail.strip() else ""), flush=True)
    return good


def until(condition: Callable[[], bool], seconds: float) -> float:
    """How many seconds it took."""
    began = time.monotonic()
    while not condition() and time.monotonic() - began < seconds:
        time.sleep(0.1)
    return time.monotonic() - began


class Producers(threading.Thread):
    """Those of tests/e2e/java, FailOver. The first one may send to any queue."""

    def __init__(self, work: str, topic: str, *more: str) -> None:
        super().__init__(daemon=True)
        script = 'E2E_DIR=$1; . "$E2E_DIR/lib.sh"; NAMESRV=$2; shift 2; JAVA_RUN=exec java_run FailOver group=broker-b "$@"'
        command = ["bash", "-c", script, "bash", HERE + "/../e2e", NAME_SERVER, "topic=" + topic, *more]
        with open(f"{work}/{topic}.errors", "w", encoding="utf-8") as errors:
            self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True)
        self.failed = [0, 0, 0]
        self.ending = False
        self.acknowledged: list[list[int]] = [[], [], []]
        self.start()
        until(lambda: len(self.acknowledged[0]) > 50, 60)
        self.failed = [0, 0, 0]  # the first ones may time out while Java warms up

    def run(self) -> None:
        for line in self.process.stdout or []:
            words = line.split()
            if self.ending:  # what is under way then fails
                continue
            if words[0] == "failed":
                self.failed[int(words[1])] += 1
            else:
                self.acknowledged[int(words[0])].append(int(words[2]))

    def end(self) -> str:
        self.ending = True
        self.process.terminate()
        self.process.wait()
        self.join()
        return f"{self.count()} messages, failed {self.failed[0]}, to one queue {self.failed[1]} and {self.failed[2]}; longest pause {self.pause()} ms"

    def count(self) -> int:
        return sum(len(times) for times in self.acknowledged)

    def pause(self) -> int:
        """The longest time in ms in which the first one could not send."""
        times = self.acknowledged[0]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


def stored(machine: pods.Pod, topic: str) -> int:
    """How many messages the topic has."""
    lines = machine.exec("crocket", "admin", "topicStatus", "-t", topic).stdout.splitlines()
    return sum(int(words[3]) - int(words[2]) for words in map(str.split, lines) if words and words[0].startswith("broker-"))


def is_well(machine: pods.Pod) -> bool:
    done = machine.exec("crocket", "doctor")
    machine.said = done.stdout + done.stderr
    return done.returncode == 0


def start_all(cluster: pods.Cluster) -> list[pods.Pod]:
    began = time.monotonic()
    machines = [cluster.start_machine(i) for i in range(cluster.of_kind("StatefulSet")[0]["spec"]["replicas"])]
    for machine in machines:
        machine.wait_until_ready()
    check(f"{len(machines)} machines are a cluster", True, f"{time.monotonic() - began:.0f} s")
    formed = machines[0].exec("crocket", "health", "--wait")  # machines that all start are ready at once
    check("all replica groups accept messages", formed.returncode == 0, formed.stderr)
    until(lambda: is_well(machines[0]), 30)
    check("crocket doctor finds nothing", is_well(machines[0]), machines[0].said)
    return machines


def create_topic(machine: pods.Pod, name: str) -> None:
    done = machine.exec("crocket", "admin", "updateTopic", "-c", "DefaultCluster", "-t", name)
    check(f"topic {name}", done.returncode == 0, done.stderr)


def restart_all(cluster: pods.Cluster, machines: list[pods.Pod], producers: Producers) -> None:
    """As a StatefulSet does it after a change."""
    for number in reversed(range(len(machines))):
        began = time.monotonic()
        code = machines[number].stop()
        stopped = time.monotonic()
        machines[number] = cluster.start_machine(number)
        machines[number].wait_until_ready()
        took = f"{stopped - began:.0f} s until it stopped, {time.monotonic() - stopped:.0f} s until it was ready"
        check(f"machine {number} restarts", code == 0, f"{took}; {producers.failed[0]} sends failed so far")


def update(cluster: pods.Cluster) -> None:
    machines = start_all(cluster)
    create_topic(machines[0], "update")
    for command in (
        "createUser -c DefaultCluster -u shop -p secret",
        "createAcl -c DefaultCluster -s User:shop -r Topic:* -a Pub,Sub,Get -d Allow",
        "createAcl -c DefaultCluster -s User:shop -r Group:* -a Sub,Get -d Allow",
    ):
        done = machines[0].exec("crocket", "admin", *command.split())
        check(command.split()[0], done.returncode == 0, done.stderr)
    producers = Producers(cluster.work, "update", "accessKey=shop", "secretKey=secret")
    for step in ("users", "tls"):
        cluster.apply(f"{cluster.work}-{step}.yaml")
        restart_all(cluster, machines, producers)
        check(f"crocket doctor finds nothing with {step}", is_well(machines[0]), machines[0].said)
    said = producers.end()
    check("no send fails", producers.failed[0] == 0, said)
    check("everything acknowledged is there", stored(machines[0], "update") >= producers.count() > 0)
    took = until(lambda: masters_are_home(machines), 120)
    check("each machine is master of its own group again", masters_are_home(machines), f"{took:.0f} s")


def masters_are_home(machines: list[pods.Pod]) -> bool:
    masters = machines[0].exec("crocket", "admin", "clusterList").stdout
    return all(re.search(rf" broker-{'abcde'[i]} +0 +rocketmq-{i}\.", masters) for i in range(len(machines)))


def in_sync(machine: pods.Pod, name: str) -> int:
    """In how many groups, as the machine's own controller knows it."""
    copies = machine.exec("crocket", "admin", "getSyncStateSet", "-a", "localhost:9878", "-c", "DefaultCluster").stdout
    return len(re.findall(rf"^InSync.*'{name}\..*alive=true", copies, re.M))


def masters_known(machine: pods.Pod) -> int:
    """To the machine's own name server."""
    return len(re.findall(r" broker-. +0 ", machine.exec("crocket", "admin", "clusterList", "-n", "localhost:9876").stdout))


def lose_and_return(cluster: pods.Cluster, machines: list[pods.Pod], away: float) -> None:
    machines[1].die()
    time.sleep(away)
    machines[1] = cluster.start_machine(1)
    until(lambda: machines[1].passes("livenessProbe"), 30)
    began = time.monotonic()
    said = f"after {away:.0f} s a machine returns with another address: "
    for what, count in (
        ("it is in sync", lambda: in_sync(machines[0], "rocketmq-1")),
        ("its controller knows that", lambda: in_sync(machines[1], "rocketmq-1")),
        ("its name server knows all masters", lambda: masters_known(machines[1])),
    ):
        until(lambda: count() == len(machines), 150)  # noqa: B023
        took = time.monotonic() - began
        check(f"{said}{what} within 5 s", took < 5, f"{took:.1f} s")
    machines[1].wait_until_ready()
    took = time.monotonic() - began
    check(f"{said}it is ready within 20 s", took < 20, f"{took:.0f} s")


def lose(cluster: pods.Cluster) -> None:
    machines = start_all(cluster)
    create_topic(machines[0], "lose")
    metrics = machines[0].exec("wget", "-q", "-O", "-", "http://rocketmq-1.rocketmq:5567/metrics")
    check("metrics of another machine", "rocketmq_broker_permission" in metrics.stdout, metrics.stderr)
    producers = Producers(cluster.work, "lose")
    for away in (0, 15):
        lose_and_return(cluster, machines, away)
    said = producers.end()
    check("the producer waits for less than 5 s", producers.pause() < 5000, said)
    check("everything acknowledged is there", stored(machines[0], "lose") >= producers.count() > 0)


def volume(cluster: pods.Cluster) -> None:
    machines = start_all(cluster)
    create_topic(machines[0], "volume")
    producers = Producers(cluster.work, "volume")
    machines[1].die()
    machines[1].lose_volume()
    machines[1] = cluster.start_machine(1)
    machines[1].wait_until_ready()
    check("with a new volume it is in sync as soon as it is ready", in_sync(machines[0], "rocketmq-1") == len(machines))
    failed = producers.failed[0]
    restart_all(cluster, machines, producers)
    said = producers.end()
    check("no send fails in a rolling update after that", producers.failed[0] == failed, said)
    check("everything acknowledged is there", stored(machines[0], "volume") >= producers.count() > 0)


def upgrade_file(cluster: pods.Cluster, step: str) -> tuple[int, str]:
    cluster.apply(f"{cluster.work}-{step}.yaml")
    return cluster.start_job().wait_until_done()


def check_jobs(cluster: pods.Cluster, first: pods.Pod, machine: pods.Pod) -> None:
    code, log = first.wait_until_done()
    check("the Job waits for the cluster, and applies the file", code == 0 and "3 changed" in log, log if code else "")
    for number in range(3):
        pins = machine.exec("crocket", "admin", "updateOrderConf", "-m", "get", "-t", "orders", "-n", f"rocketmq-{number}.rocketmq.{pods.DOMAIN}:9876").stdout
        check(f"name server {number} has the ordered topic on all brokers", all(f"broker-{group}:2" in pins for group in "abc"), pins)
    sent = machine.exec("env", "ROCKETMQ_ACCESS_KEY=shop", "ROCKETMQ_SECRET_KEY=of the shop", "crocket", "send", "orders", "-m", "a book")
    check("its user has the secret", sent.returncode == 0, sent.stderr)
    code, log = cluster.start_job().wait_until_done()
    check("the same file changes nothing", code == 0 and "0 changed" in log, log)
    code, log = upgrade_file(cluster, "wrong")
    check("a wrong file fails the Job", code != 0 and "line 5" in log, log)
    code, log = upgrade_file(cluster, "prune")
    check("so does a risk", code != 0 and "nothing was changed" in log and stored(machine, "orders") == 1, log.strip().rpartition("\n")[2])
    code, log = upgrade_file(cluster, "risks")
    check("unless it is accepted", code == 0 and "delete topic orders" in log, log if code else "")


def secure(cluster: pods.Cluster) -> None:
    job = cluster.start_job()  # helm does not wait for the machines
    machines = start_all(cluster)
    check_jobs(cluster, job, machines[0])
    create_topic(machines[0], "secure")
    keyless = ["env", "-u", "ROCKETMQ_ACCESS_KEY", "-u", "ROCKETMQ_SECRET_KEY", "crocket", "health", "--ready"]
    check("the readiness check needs no key", machines[0].exec(*keyless).returncode == 0)
    proxy = cluster.start_pod("rocketmq-proxy-1", cluster.of_kind("Deployment")[0]["spec"]["template"])
    proxy.wait_until_ready()
    for name, through in (("a machine", "localhost:9876"), ("the proxy", "rocketmq-proxy:8080")):
        sent = machines[0].exec("crocket", "send", "secure", "-m", "through " + name, "-n", through)
        read = machines[2].exec("crocket", "tail", "secure", "--from-beginning", "--end", "--raw")
        check(f"a message goes through {name}", f"through {name}" in read.stdout, sent.stderr + read.stderr)
    signed = ["env", "-u", "JAVA_OPT", "crocket", "admin", "clusterList", "-n", "rocketmq-2.rocketmq:9876"]
    check("nobody connects without TLS", machines[0].exec(*signed).returncode != 0)
    unsigned = ["env", "-u", "ROCKETMQ_ACCESS_KEY", "-u", "ROCKETMQ_SECRET_KEY", "crocket", "send", "secure", "-m", "from a stranger"]
    check("nobody sends without a key", machines[0].exec(*unsigned).returncode != 0)


def main() -> int:
    image, work, scenario = sys.argv[1:]
    secrets: dict[str, dict[str, str]] = {"users": {"accessKey": "admin", "secretKey": 'a "long" secret', "innerKey": "another: secret"}}
    secrets["shop"] = {"SHOP_SECRET": "of the shop"}
    secrets["certificates"] = {}
    for name, path in (("tls.crt", "machine.pem"), ("tls.key", "machine-key.pem"), ("ca.crt", "ca.pem")):
        with open(f"{work}/../certs/{path}", encoding="utf-8") as text:
            secrets["certificates"][name] = text.read()
    cluster = pods.Cluster(work, image, secrets)
    cluster.apply(f"{work}.yaml")
    with open(work + "/resolv.conf", "w", encoding="ascii") as file:
        file.write(cluster.resolver)
    pods.run("mount", "--bind", work + "/resolv.conf", "/etc/resolv.conf")
    try:
        {"update": update, "lose": lose, "volume": volume, "secure": secure}[scenario](cluster)
    finally:
        cluster.end()
    return int(results[False] > 0)


if __name__ == "__main__":
    sys.exit(main())
