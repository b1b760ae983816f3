"""The manual's installation, and under load: a drained node, a lost volume, and larger disks."""

from harness.machines import until

from .. import manual
from ..cluster import await_ready, await_rollout, check_in_sync, doctor, get, is_ready, kubectl, node_of, pod_ids, pods, shell
from ..load import Client, Load
from ..results import check, fails, note, works

DRAIN = "drain --ignore-daemonsets --delete-emptydir-data"


def lose_volume():
    before = get("pvc data-rocketmq-1")["spec"]["volumeName"]
    manual.follow("delete pvc data-rocketmq-1")
    check_in_sync("rocketmq-1")
    check("it has another volume", get("pvc data-rocketmq-1")["spec"]["volumeName"] != before)


def drain():
    first, _, second = map(node_of, pods().values())
    shell(f"kubectl {DRAIN} {first} >drain.log 2>&1 &")
    until(lambda: not is_ready(pods()["rocketmq-0"]), 60, "the eviction begins", 1)
    fails("a second node cannot be drained meanwhile", kubectl(f"{DRAIN} {second} --dry-run=server --timeout 4s", check=False), "disruption budget")
    until(lambda: first not in map(node_of, pods().values()), 240, "the node is empty", 2)
    kubectl(f"uncordon {first}")
    await_ready()
    note(f"after the drain the pods are on {', '.join(map(node_of, pods().values()))}")


def grow_disks():
    """Only the claims grow: these volumes have no driver that could follow them."""
    before = pod_ids()
    manual.follow("patch pvc")
    await_rollout()
    check("larger disks restart no pod", pod_ids() == before)


def test():
    manual.follow("helm install")
    check("the manual's installation has a node for each pod", len(set(map(node_of, pods().values()))) == 3)
    load = Load([Client("java5"), Client("go-sdk")])
    with load.step("a lost volume"):
        lose_volume()
    with load.step("drain"):
        drain()
    with load.step("larger disks"):
        grow_disks()
    works("crocket doctor finds nothing", doctor())
    load.finish()
