"""the log expires, with tiered storage; then a machine is replaced and becomes master"""

from . import EXPIRES, TIER, Operation, expire_log, replace


class Row(Operation):
    is_planned = False
    seconds = 20
    settings = TIER + EXPIRES
    left_out = ("lite",)
    limit = "lite topics are not copied to tiered storage, so their unread messages keep the log from expiring"

    def run(self, trial):
        expire_log(trial)
        replace(trial, trial.servers()[-1])
