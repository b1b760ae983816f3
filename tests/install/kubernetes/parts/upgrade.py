"""Rolling restarts under load: from the last release's chart and image to this one, users, TLS, and a rollback from TLS."""

import contextlib
import os
import time

from harness.machines import until

from .. import manual
from ..cluster import CHART, IMAGE, MACHINES, await_ready, await_rollout, doctor, execute, install, kubectl, masters, patch
from ..cluster import pod_ids, pods, restarts, shell, upgrade
from ..load import SECRET, USER, Client, Load
from ..results import check, fails, note, works

LAST = MACHINES[0]  # to be replaced
ROUTES_S = 30  # how long clients keep their routes


def files():
    """Without those for its successor, which a pod of 0.4.0 sees but does not read."""
    return execute("sh -c 'sha256sum /etc/crocket/* | grep -vF /next.'", LAST).stdout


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


def test():
    install("--wait", f"{os.environ['CROCKET_RELEASE']}/{CHART}", "crocket:released")
    # Pods of 0.4.0 are ready before they have brokers.
    until(lambda: len(masters()) == len(MACHINES) and doctor().returncode == 0, 120, "the released cluster is well", 3)
    load = Load([Client("java5"), Client("go-sdk")])
    execute(f"crocket create user {USER} --secret {SECRET} --topic '*' --group '*'")

    with rollout_with_restart(load, "from the last release"):
        upgrade(f"--set image={IMAGE},config=fileReservedTime=96")
    works("the new pods have the new config", execute("cat /etc/crocket/broker.conf"), "fileReservedTime=96")

    with rollout(load, "users"):
        manual.follow("create secret generic rocketmq-users", "users.secret")
    fails("nobody sends without a key", shell("crocket send java5-ordered -m 0 -n rocketmq-nameserver.shop:9876", check=False), "ROCKETMQ_ACCESS_KEY")

    with rollout(load, "TLS"):
        manual.follow("crocket cert server", "tls.secret")
    with rollout_with_restart(load, "rollback from TLS"):
        shell("helm rollback rocketmq -n shop")
    load.finish()
