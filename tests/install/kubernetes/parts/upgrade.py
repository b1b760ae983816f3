"""A rolling upgrade under load, from the last release's chart and image to this one. Then users are turned on."""

import os

from harness.machines import until

from .. import manual
from ..cluster import CHART, IMAGE, MACHINES, doctor, execute, install, masters, shell, upgrade
from ..load import SECRET, USER, Client, Load
from ..results import fails, works
from ..rollouts import rollout, rollout_with_restart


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
    load.finish()
