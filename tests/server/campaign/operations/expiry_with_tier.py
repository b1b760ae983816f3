"""the log expires, with tiered storage; then a machine is replaced and becomes master"""

from ..ledger import Must
from . import EXPIRES, TIER, Operation, expire_log, replace


class Row(Operation):
    is_planned = False
    seconds = 20
    settings = TIER + EXPIRES
    limit = "lite topics are not copied to tiered storage"

    def run(self, trial):
        expire_log(trial)
        replace(trial, trial.servers()[-1])

    def excuse(self, kind, case):
        for promise in case.ledger.promises.values() if kind == "lite" else ():
            promise.must = Must.NOTHING
