"""The release "rocketmq" in the namespace "shop", as an operator sees it through kubectl and helm."""

import json
import re
import subprocess
import time
from typing import Any

from harness.machines import run, until

from . import results

CHART = "packaging/kubernetes/crocket"
IMAGE = "crocket:current"
MACHINES = ("rocketmq-0", "rocketmq-1", "rocketmq-2")
CLIENTS = "192.0.2.0/24"  # the test itself, and the nodes that pass its connections on to a Service. No pod is in it
COMMAND_S = 480  # a rolling restart is the longest

Done = subprocess.CompletedProcess[str]


def shell(line: str, check: bool = True) -> Done:
    with open("commands.log", "a") as log:
        print(time.strftime("%X"), line, file=log)
    return run("bash", "-c", line, check=check, seconds=COMMAND_S, stdin=subprocess.DEVNULL)


def kubectl(arguments: str, check: bool = True) -> Done:
    return shell(f"kubectl -n shop {arguments}", check)


def get(what: str) -> Any:
    return json.loads(kubectl(f"get {what} -o json").stdout)


def patch(what: str, spec: dict[str, Any]) -> None:
    kubectl(f"patch {what} -p '{json.dumps({'spec': spec})}'")


def execute(command: str, pod: str = MACHINES[0], check: bool = True) -> Done:
    return kubectl(f"exec {pod} -- {command}", check)


def install(options: str = "", chart: str = CHART, image: str = IMAGE, open_to: str = CLIENTS, check: bool = True) -> Done:
    choice = f"--set openTo={open_to}" if open_to else ""
    return shell(f"helm install rocketmq {chart} -n shop --create-namespace --set image={image} {choice} {options}", check)


def upgrade(options: str = "", check: bool = True) -> Done:
    return shell(f"helm upgrade rocketmq {CHART} -n shop --reuse-values {options}", check)


def pods(component: str = "machine") -> dict[str, Any]:
    return {pod["metadata"]["name"]: pod for pod in get(f"pods -l app.kubernetes.io/component={component}")["items"]}


def pod_ids() -> set[str]:
    return {pod["metadata"]["uid"] for pod in pods().values()}


def revisions() -> set[str]:
    """Changes as soon as an upgrade has touched what the pods are made from."""
    objects = get("statefulsets,deployments")["items"]
    return {f"{one['metadata']['name']} {one['metadata']['generation']}" for one in objects} | {str(get("configmap rocketmq")["data"])} | pod_ids()


def check_stops_early(name: str, options: str, saying: str, in_job: bool = False) -> None:
    before = revisions()
    done = upgrade(options, check=False)
    if in_job:
        results.fails(f"{name} fails the upgrade", done, "rocketmq-check")
        results.works("the Job's log says why", kubectl("logs job/rocketmq-check --all-containers", check=False), saying)
    else:
        results.fails(f"{name} fails the upgrade", done, saying)
    results.check("no pod was touched", revisions() == before)


def refusals() -> str:
    logs = kubectl("logs -l 'app.kubernetes.io/component in (machine,proxy)' --tail=-1 --prefix").stdout
    assert logs
    return "\n".join(line for line in logs.splitlines() if "which is not in openTo" in line)


def check_no_refusals() -> None:
    lines = refusals()
    results.check("no server has refused a pod of the chart or a probe", not lines, why_not=lines)


def node_of(pod: Any) -> str:
    return str(pod["spec"].get("nodeName", ""))


def restarts(pod: Any) -> int:
    return sum(container["restartCount"] for container in pod["status"].get("containerStatuses", ()))


def is_ready(pod: Any) -> bool:
    conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", ())}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


def await_ready() -> None:
    until(lambda: [is_ready(pod) for pod in pods().values()] == [True] * len(MACHINES), 240, "all machines are ready", 2)


def await_rollout() -> None:
    kubectl("rollout status statefulset/rocketmq")
    await_ready()


def doctor() -> Done:
    return execute("crocket doctor", check=False)


def first_send() -> Done:
    return execute("sh -c 'crocket create topic first && crocket send first -m hello'", check=False)


def check_in_sync(machine: str) -> None:
    """In all replica groups, as its own controller knows it."""
    replicas = execute("crocket admin getSyncStateSet -a localhost:9878 -c DefaultCluster", machine).stdout
    groups = re.findall(rf"^InSync.*'{machine}\..*alive=true", replicas, re.M)
    results.check(f"{machine} is in sync as soon as it is ready", len(groups) == len(MACHINES), why_not=replicas)


def masters() -> list[str]:
    """The machine of each replica group's master."""
    return re.findall(r" broker-. +0 +([\w-]+)", execute("crocket admin clusterList", check=False).stdout)
