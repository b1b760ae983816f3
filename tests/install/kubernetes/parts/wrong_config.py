"""helm upgrade fixes a first installation with a wrong config, though a rolling update waits for each pod to be ready."""

import time

from harness.machines import until

from ..cluster import MACHINES, execute, first_send, install, kubectl, pods, restarts, shell, upgrade
from ..results import note, works


def all_crash():
    return sum(restarts(pod) > 0 for pod in pods().values()) == len(MACHINES)


def refuses_sends():
    has_brokers = "broker-c" in execute("crocket admin clusterList", check=False).stdout
    return has_brokers and first_send().returncode != 0


def fix(name, config, shows):
    install(f"--set config={config}")
    until(shows, 120, name, 3)
    began = time.monotonic()
    upgrade("--set config=")  # with --wait, Helm 4 gives up as soon as it sees the old pods crash
    works(f"{name}: helm upgrade fixes that", kubectl("rollout status statefulset/rocketmq --timeout 420s", check=False))
    note(f"{name}: the upgrade took {time.monotonic() - began:.0f} s")
    works(f"{name}: a send works after it", first_send())


def test():
    fix("the servers do not start", "storeType=unknown", all_crash)
    shell("helm uninstall rocketmq -n shop")
    until(lambda: not pods(), 240, "the pods are gone", 3)
    kubectl("delete pvc --all")
    fix("the brokers refuse sends", "minInSyncReplicas=4", refuses_sends)
