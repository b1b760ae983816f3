"""The manual's installation, and under load: a drained node, a lost volume, larger disks, and a proxy for clients outside."""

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


def send_from_outside():
    manual.follow("proxy.advertise=mq.example.com")
    kubectl("rollout status deployment/rocketmq-proxy")
    # There is no load balancer, so the name leads to the service. The file is that of confine.sh.
    shell(f"echo {get('service rocketmq-proxy')['spec']['clusterIP']} mq.example.com >>/etc/hosts")
    until(lambda: shell(": </dev/tcp/mq.example.com/8080", check=False).returncode == 0, 20, "kube-proxy knows the proxy")
    works("a client outside sends through the proxy", shell("crocket send orders -m hello -n mq.example.com:8080", check=False))


def test():
    manual.follow("helm install")
    check("the manual's installation has a node for each pod", len(set(map(node_of, pods().values()))) == 3)
    load = Load([Client("java5"), Client("go-sdk")])
    with load.step("a lost volume"):
        lose_volume()
    with load.step("drain"):
        drain()
    with load.step("larger disks, and a proxy"):
        grow_disks()
        send_from_outside()
    works("crocket doctor finds nothing", doctor())
    load.finish()
