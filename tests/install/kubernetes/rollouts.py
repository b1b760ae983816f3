"""Replaces the pods of the cluster one at a time under load, and checks what the clients and the pods see of that."""

import contextlib
import time

from harness.machines import until

from .cluster import MACHINES, await_ready, await_rollout, doctor, execute, kubectl, masters, patch, pod_ids, pods, restarts
from .results import check, note, works

LAST = MACHINES[0]  # to be replaced
ROUTES_S = 30  # how long clients keep their routes


def files():
    return execute("sh -c 'sha256sum /etc/crocket/*'", LAST).stdout


def replace_from(number):
    patch("statefulset rocketmq", {"updateStrategy": {"rollingUpdate": {"partition": number}}})


def restart_container():
    before = restarts(pods()[LAST])
    execute("kill 1", LAST, check=False)  # the container may end before the command does
    until(lambda: restarts(pods()[LAST]) > before, 90, "the container restarts", 2)
    await_ready()
    time.sleep(ROUTES_S)  # this stop was not announced, and its effects must not count for the next step


@contextlib.contextmanager
def rollout(load, name):
    before = pod_ids()
    with load.step(name):
        yield
        await_rollout()
    check(f"{name}: all pods are new, and none has crashed", not before & pod_ids() and not any(map(restarts, pods().values())))
    note(f"{name}: the masters are on {', '.join(masters())}")
    works(f"{name}: crocket doctor finds nothing", doctor())


@contextlib.contextmanager
def rollout_with_restart(load, name):
    """It halts before the last pod, whose container restarts."""
    before = files()
    replace_from(1)
    with load.step(f"{name}, two pods"):
        yield
        await_rollout()
    kubectl(f"annotate pod {LAST} refresh={time.time()}")  # kubelet then updates its volumes without the usual delay
    check(f"{name}: the pod that is not yet replaced has kept its files, and has not crashed", files() == before and not restarts(pods()[LAST]))
    with load.step(f"{name}, its container restarts", may_fail=True):
        restart_container()
    check(f"{name}: it still has its files", files() == before, why_not=before + files())
    # Without them it could not start after a reboot of its node.
    maps = [volume["configMap"]["name"] for volume in pods()[LAST]["spec"]["volumes"] if "configMap" in volume]
    works(f"{name}: its ConfigMap exists", kubectl(f"get configmap {' '.join(maps)}", check=False))
    with load.step(f"{name}, the last pod"):
        replace_from(0)
        await_rollout()
    check(f"{name}: its successor has the new files", files() != before)
    works(f"{name}: crocket doctor finds nothing", doctor())
