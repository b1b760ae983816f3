"""planned failover"""

from . import Operation


class Row(Operation):
    seconds = 8
    keeps_leases = True

    def run(self, trial):
        trial.cluster.admin("switchMaster", "-b", trial.homes[0])
