"""the topics are deleted and brought back; then a planned failover"""

from ..ledger import Must
from . import Operation


class Row(Operation):
    seconds = 30
    has_traffic = False
    is_random = False
    limit = "what comes due while its topic is deleted is given up, and recorded"

    def run(self, trial):
        master = trial.master()
        for case in sorted(trial.cases, key=lambda case: not case.waits):
            trial.cluster.admin("deleteTopic", "-c", "DefaultCluster", "-t", case.topic)
            master.admin("restoreTrash", "-t", case.topic)
        trial.cluster.admin("switchMaster", "-b", trial.homes[0])

    def excuse(self, kind, case):
        for body, promise in case.ledger.promises.items():
            is_due = kind in ("delay-level", "retry", "popped") or (kind == "lane" and " taken " in body) or "after 0.4" in body or "by a check" in body
            if promise.must is Must.COME and is_due:
                promise.must = Must.NOTHING
