"""the log expires"""

from . import EXPIRES, PEERS, SINGLE, Operation, expire_log


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 30
    settings = EXPIRES
    has_traffic = False
    drops_consumed = True
    is_random = False
    limit = "read messages and resent dead letters expire, and `crocket where` finds no retry whose original has expired"

    def run(self, trial):
        expire_log(trial)
