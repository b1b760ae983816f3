"""the master is killed just after a new topic, a deleted user and a reset; a command waits out the failover"""

import time

from harness.protocols import patiently
from harness.protocols.remoting import COMMIT, COMMITTED

from . import Operation

TOPIC_CONFIG = 351
COPIED_S = 3  # the manual says that offsets can be a second old


def queue_of(group):
    return dict(consumerGroup=group, topic="changed", queueId=0)


class Row(Operation):
    is_planned = False
    is_random = False
    seconds = 20

    def run(self, trial):
        master, admin, cluster = trial.master(), trial.remoting(), trial.cluster
        address = patiently(admin.masters)[trial.homes[0]]
        cluster.admin("updateTopic", "-b", address, "-t", "changed", "-r", "1", "-w", "1")
        master.admin("createUser", "-b", address, "-u", "leaver", "-p", "a long secret")
        patiently(lambda: admin.send("changed", "consumed"))
        for group in "stays", "reset":
            cluster.admin("updateSubGroup", "-b", address, "-g", group)
            admin.ask(address, COMMIT, dict(queue_of(group), commitOffset=1))
        time.sleep(COPIED_S)
        changes = ("updateTopic", "-b", address, "-t", "new"), ("deleteUser", "-b", address, "-u", "leaver"), ("resetOffsetByTime", "-g", "reset", "-t", "changed", "-s", "0")
        trial.each(lambda change: master.admin(*change), changes)
        master.kill()
        cluster.admin("updateTopic", "-c", "DefaultCluster", "-t", "meanwhile")

        address = patiently(admin.masters)[trial.homes[0]]
        offsets = {group: admin.ask(address, COMMITTED, queue_of(group))[1]["offset"] for group in ("stays", "reset")}
        assert offsets == dict(stays="1", reset="0"), offsets
        assert "leaver" not in trial.master().admin("listUser", "-b", address)
        for topic in "new", "meanwhile":
            admin.ask(address, TOPIC_CONFIG, dict(topic=topic))
        master.start()
