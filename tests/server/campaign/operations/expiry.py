"""the log expires"""

from harness.protocols import now_ms

from ..ledger import Must
from . import EXPIRES, PEERS, SINGLE, Operation, expire_log


class Row(Operation):
    topologies = (PEERS, SINGLE)
    seconds = 30
    settings = EXPIRES
    has_traffic = False
    findings = ("messages-expired",)
    is_random = False
    limit = "a message that is in its topic expires after `fileReservedTime`, read or not, unless the topic has a longer `reserve.time`"

    def run(self, trial):
        expire_log(trial)
        self.expired_ms = now_ms()

    def excuse(self, kind, case):
        for body, promise in () if case.outlives_log else case.ledger.promises.items():
            waits = case.waits and not 0 < promise.not_before_ms < self.expired_ms and kind not in ("delay-level", "retry", "popped")
            if promise.must is Must.COME and not waits and "by a check" not in body:
                promise.must = Must.NOTHING
