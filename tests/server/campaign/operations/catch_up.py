"""a replica catches up on 15 MB over 10 Mbit/s, and becomes master"""

from harness.cluster import until

from . import Operation, make_master


class Row(Operation):
    is_random = False
    seconds = 30

    def run(self, trial):
        late = next(machine for machine in reversed(trial.servers()) if machine is not trial.master())
        trial.cluster.admin("updateTopic", "-c", "DefaultCluster", "-t", "filler")
        late.end()
        trial.cluster.tool("health", "--wait")
        trial.cluster.tool("bench", "produce", "-t", "filler", "--size", "10000", "--count", "1500")
        late.limit_speed("10mbit")
        late.start()
        until(trial.cluster.is_whole, 180, "the replica catches up")  # the full link makes it count as slow, and then for 30 s more
        late.limit_speed(None)
        make_master(trial, late)
