"""A first installation that is open to its clients alone, kubectl scale, and stopping all pods, on a single worker beside the tainted control plane."""

import time

from .. import manual
from ..cluster import (
    IMAGE,
    await_ready,
    check_no_refusals,
    check_stops_early,
    execute,
    first_send,
    get,
    install,
    kubectl,
    node_of,
    pods,
    refusals,
    shell,
    upgrade,
)
from ..load import Client, Load
from ..results import check, fails, works

MARK = "8642135"  # stands for a secret in "config"
STOP_ALL_S = 45


def first_install():
    fails("an installation needs users or openTo", install(open_to="", check=False), "--set openTo=")
    check("and creates nothing without them", not get("all,configmaps -l app.kubernetes.io/name=crocket")["items"])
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


def serve_own_pods():
    manual.follow("create secret generic shop-secrets", "SHOP_SECRET")
    shell("sed s/orders/bills/ shop.yml >bills.yml")  # the notes have created that topic
    upgrade("--set-file apply.file=bills.yml --set apply.secret=shop-secrets")
    works("the Job applies a file with users", kubectl("logs job/rocketmq-apply"), "3 changed")
    kubectl("rollout restart deployment/rocketmq-proxy")
    kubectl("rollout status deployment/rocketmq-proxy")
    works("a proxy with a new address works at once", shell("crocket send first -m hello -n rocketmq-proxy.shop:8080", check=False))
    upgrade("--set apply.file=")
    check_no_refusals()


def refuse_other_pods():
    kubectl(f"run other --image {IMAGE} --command -- sleep 600")
    kubectl("wait --for condition=Ready pod/other --timeout 120s")
    for address in "rocketmq-nameserver:9876", "rocketmq-proxy:8080":
        fails(f"another pod cannot send to {address}", execute(f"crocket send first -m hello -n {address}", "other", check=False), address)
    check("the log names its address", f"from {get('pod other')['status']['podIP']}," in refusals())
    kubectl("delete pod other --now")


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
    serve_own_pods()
    refuse_other_pods()
    check_stops_early("a misspelt setting", "--set config=maxMesageSize=4096", "maxMesageSize", in_job=True)
    load = Load([Client("java5")])
    with load.step("kubectl scale and back"):
        scale_by_hand()
    with load.step("all pods are deleted", may_fail=True):
        stop_all("deleting all pods", "kubectl -n shop delete pods -l app.kubernetes.io/component=machine")
        await_ready()
    load.finish()
    stop_all("an uninstall", "helm uninstall rocketmq -n shop --wait --cascade foreground")
