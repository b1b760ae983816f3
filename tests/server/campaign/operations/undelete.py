"""the topics are deleted and brought back; then a planned failover"""

from . import Operation


class Row(Operation):
    seconds = 30
    has_traffic = False
    is_random = False

    def run(self, trial):
        master = trial.master()
        for case in sorted(trial.cases, key=lambda case: not case.waits):
            trial.cluster.admin("deleteTopic", "-c", "DefaultCluster", "-t", case.topic)
            master.admin("restoreTrash", "-t", case.topic)
        trial.cluster.admin("switchMaster", "-b", trial.homes[0])
