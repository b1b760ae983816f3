"""A shard is installed, upgraded and uninstalled under load, in a cluster that has no users and is open to its clients alone."""

import json

from harness.machines import until

from .. import manual
from ..cluster import check_no_refusals, doctor, execute, install, kubectl, shell, upgrade
from ..load import Client, Load
from ..results import check, fails, works
from ..shard import SMALL, TWO, await_machines, install_shard, job_log, running, uninstall, upgrade_shard


def printed(command):
    return json.loads(execute(f"crocket admin {command} --json").stdout)


def check_state(name, wanted):
    states = {row["shard"]: row["state"] for row in printed("shardList")["shards"]}
    check(name, states.get("two") == wanted, why_not=str(states))


def on_shard(topic, column):
    return sum(row[column] for row in printed(f"scale {topic}")["brokers"] if row["broker"].startswith("two-"))


def send_unread():
    execute("sh -c 'crocket create topic unread && crocket create group late && crocket send unread --broker two-broker-a -m precious'")


def grow():
    before = running("rocketmq")
    said = manual.follow("helm get values")
    check("the Job names the topics that have moved", "java5-plain" in said, why_not=said)
    check_state("the shard is active", "active")
    check("no first machine has restarted", running("rocketmq") == before)
    until(lambda: on_shard("java5-plain", "stored"), 90, "the shard gets messages", 2)
    for line in shell(f"helm get notes {TWO} -n shop").stdout.splitlines():
        if line.startswith("  kubectl"):
            works(f"of the notes: {line.strip()}", shell(line, check=False))
    works("crocket doctor finds nothing, also on the shard", execute("crocket doctor", f"{TWO}-0", check=False))


def check_upgrades():
    way_back = "shard.name=two,shard.of=rocketmq,shard.firstMachines=3"
    for options in "shard.name=three", "shard.of=other", "shard.firstMachines=5", "shard.name=,shard.of=":
        fails(f"an upgrade refuses {options}", upgrade_shard(f"--set {options}"), way_back)
    fails("the first release cannot become a shard", upgrade(f"--set shard.name=one,shard.of={TWO}", check=False), "cannot become a shard")
    fails("a shard of a shard is refused", install_shard("wrong", f"--set shard.of={TWO}"), "is a shard itself")
    fails("and one of a missing release", install_shard("wrong", "--set shard.of=missing"), "has no release missing")


def restart_pod():
    kubectl(f"delete pod {TWO}-1")
    await_machines(TWO, 3)


def take_name_twice():
    fails("a second release of that name fails", install_shard("twin", ""), "twin-shard")
    works("its log says why", job_log("twin"), "other machines run as two")
    works("it can be uninstalled", uninstall("twin"))
    check_state("and that leaves the real shard alone", "active")


def keep_unread():
    manual.follow("shard.discardRead=true")
    before = running(TWO)
    send_unread()
    fails("an uninstall fails while a message is unread", uninstall(options="--timeout 60s"), f"{TWO}-remove")
    works("the log names its topic", job_log(job="remove"), "unread")
    check("the pods keep running", running(TWO) == before and len(before) == 3)
    check_state("the shard is leaving", "leaving")
    manual.follow("helm rollback")
    check_state("a rollback keeps it", "active")
    until(lambda: "does not try again" in job_log(job="remove").stdout, 120, "the removal ends", 2)
    check("and gives it topics again", on_shard("java5-plain", "queues"), why_not=job_log().stdout)
    execute("crocket create topic narrow --shards first")
    works("an upgrade of the shard works", upgrade_shard())
    check("and widens no topic", not on_shard("narrow", "queues"))


def shrink():
    works("the message is still there", execute("crocket consume unread -g late --count 1 --timeout 60s", check=False), "precious")
    manual.follow("shard.discardRead=true")  # the rollback has taken that back
    manual.follow("helm uninstall")
    works("the uninstall of an empty shard works", job_log(job="remove"), "has nothing left")
    check_state("the cluster has forgotten it", None)
    await_machines(TWO, 0)


def test():
    install(f"--wait {SMALL}")
    load = Load([Client("java5")])
    with load.step("a shard is installed"):
        grow()
    check_upgrades()
    with load.step("a pod of the shard restarts"):
        restart_pod()
    check_no_refusals()
    take_name_twice()
    with load.step("an uninstall fails, and is taken back"):
        keep_unread()
    with load.step("the shard is uninstalled"):
        shrink()
    load.finish()
    works("crocket doctor finds nothing", doctor())
