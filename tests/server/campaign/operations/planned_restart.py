"""`rollingRestart` moves masters and SDKs away from each machine, and restarts it"""

from . import Operation


class Row(Operation):
    seconds = 25
    restarts = True
    keeps_leases = True

    def run(self, trial):
        trial.cluster.rolling_restart("-w", "1")
