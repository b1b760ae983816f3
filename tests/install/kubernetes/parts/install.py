"""A first installation, kubectl scale, and stopping all pods, on a single worker beside the tainted control plane."""

import time

from ..cluster import await_ready, execute, first_send, get, install, kubectl, node_of, pods, shell, upgrade
from ..load import Client, Load
from ..results import check, fails, works

MARK = "8642135"  # stands for a secret in "config"
STOP_ALL_S = 45


def first_install():
    began = time.monotonic()
    install(f"--wait --set proxy.pods=1,config=maxMessageSize={MARK}")
    took = time.monotonic() - began
    works("a send works right after helm install --wait", first_send())
    notes = shell("helm get notes rocketmq -n shop").stdout.splitlines()
    commands = [line.strip() for line in notes if line.startswith("  kubectl") and "port-forward" not in line]
    assert commands, notes
    for command in commands:
        works(f"of the notes: {command}", shell(command, check=False))
    check("all pods run beside a tainted node", [node_of(pod) for pod in pods().values()] == ["node-1"] * 3, f"installed in {took:.0f} s")


def look_around():
    works("config reaches the brokers", execute("crocket admin getBrokerConfig -b localhost:10911", check=False), MARK)
    check("but no pod's description", MARK not in str(get("pods,statefulsets,deployments,controllerrevisions")))
    works("metrics of another pod", execute("wget -q -O - http://rocketmq-1.rocketmq:5567/metrics", check=False), "rocketmq_broker_permission")
    works("the proxy works from another namespace", shell("crocket send first -m hello -n rocketmq-proxy.shop:8080", check=False))


def scale_by_hand():
    fails("helm refuses another number of machines", upgrade("--set machines=5", check=False), "has 3 machines")
    kubectl("scale statefulset rocketmq --replicas 5")
    fails("also after kubectl scale", upgrade("--set machines=5", check=False), "has 3 machines")
    way_back = "kubectl -n shop scale statefulset rocketmq --replicas 3"
    fails("it names the way back", upgrade("--set machines=3", check=False), way_back)
    shell(way_back)
    works("and accepts three machines after that", upgrade("--set machines=3", check=False))
    await_ready()


def stop_all(name, command):
    began = time.monotonic()
    shell(command)
    took = time.monotonic() - began
    check(f"{name} takes less than {STOP_ALL_S} s", took < STOP_ALL_S, f"{took:.0f} s")


def test():
    first_install()
    look_around()
    load = Load([Client("java5")])
    with load.step("kubectl scale and back"):
        scale_by_hand()
    with load.step("all pods are deleted", may_fail=True):
        stop_all("deleting all pods", "kubectl -n shop delete pods -l app.kubernetes.io/component=machine")
        await_ready()
    load.finish()
    stop_all("an uninstall", "helm uninstall rocketmq -n shop --wait --cascade foreground")
