"""all disks are lost, and tiered storage restores them"""

import time

from . import PEERS, SINGLE, TIER, expiry_with_tier, start_all, stop_all


class Row(expiry_with_tier.Row):
    topologies = (PEERS, SINGLE)
    settings = TIER
    is_random = False
    findings = ("messages-expired", "discarded-damaged")
    limit = f"{expiry_with_tier.Row.limit}; what has entered its topic in the last seconds is reported as lost, and comes again if it had waited"
    has_traffic = False

    def run(self, trial):
        for name in trial.remoting().masters():  # a broker that has never saved a message restores no groups
            trial.cluster.tool("admin", "sendMsgStatus", "-b", name, "-c", "1")
        time.sleep(4)  # the last seconds are not saved
        stop_all(trial, crash=True)
        for machine in trial.servers():
            machine.erase()
        start_all(trial)

    def excuse(self, kind, case):
        super().excuse(kind, case)
        case.is_excused |= case.waits or kind == "transaction"
