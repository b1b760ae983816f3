"""A node dies without a word, and boots again. Measures the pauses of each client, through the plain service and through the proxy's.

It is the worst case: the node has a master, and any connection that a client keeps to a service.
"""

import contextlib
import time

from harness.cluster import ROOT

from ..cluster import MACHINES, await_ready, check_in_sync, install, kubectl, masters, node_of, patch, pods, shell
from ..load import Client, Load
from ..results import check, note

PROXY = ["rocketmq-proxy.shop"]
PODS = [f"{machine}.rocketmq.shop" for machine in MACHINES]
# These keep a silent connection until TCP gives up, and through a proxy they have no other.
PATIENT_SDKS = ("go-sdk", "python-sdk", "node")
DEAD_S = 150  # Kubernetes needs about 50 s of them to take the node's pods out of the services


@contextlib.contextmanager
def services_lead_to(node):
    def select(value):
        for service in "rocketmq-nameserver", "rocketmq-proxy":
            patch(f"service {service}", {"selector": {"node": value}})
        time.sleep(3)  # kube-proxy writes its rules once a second

    kubectl(f"label pods --field-selector spec.nodeName={node} node={node}")
    select(node)
    yield
    select(None)


def control(action, node):
    shell(f"'{ROOT}/tests/install/containers/kube.sh' --{action}-node {node.removeprefix('node-')}")


def test():
    install("--wait --set proxy.pods=2")
    node, other = map(node_of, pods("proxy").values())
    assert node != other, "both proxies are on one node"
    (machine,) = (name for name, pod in pods().items() if node_of(pod) == node)
    with services_lead_to(node):
        # Go's push consumers ask only the configured address for their queues. Through the service, only its producer recovers.
        go = Client("go-sdk")
        recovering = [go, Client("go-sdk", "-pods", PODS), *map(Client, ("java5", "java-sdk", "python-sdk", "node"))]
        recovering += Client("java5", "-proxy", PROXY, 8080), Client("java-sdk", "-proxy", PROXY)
        stuck = [Client(row, "-proxy", PROXY) for row in PATIENT_SDKS]
        load = Load(recovering + stuck)
    assert machine in masters(), f"{machine} has no master"

    died = time.monotonic()
    control("kill", node)
    kubectl(f"wait --for condition=Ready=false pod/{machine} --timeout {DEAD_S}s")
    note(f"Kubernetes has noticed the death of {machine} after {time.monotonic() - died:.0f} s")
    time.sleep(died + DEAD_S - time.monotonic())
    load.report(f"dead for {DEAD_S} s", died)
    for client in recovering:
        check(f"{client.name} has recovered while the node is dead", client.is_steady(time.monotonic() - 15))
    for client in *stuck, go:
        client.kill()
    for client in *stuck, go:
        client.start()
        client.start_sending()
    load.await_steady()
    check("the others recover after their own restart", True)

    with load.step("the node returns", may_fail=True):
        control("start", node)
        kubectl(f"wait --for jsonpath='{{.status.containerStatuses[0].restartCount}}'=1 pod/{machine} --timeout 120s")
        await_ready()
        check_in_sync(machine)
    load.finish()
