"""the log expires; then tiered storage is turned on, machine by machine, and a machine is replaced and becomes master"""

import glob

from harness.cluster import until

from . import PEERS, TIER, expiry, replace


class Row(expiry.Row):
    topologies = (PEERS,)
    is_planned = False
    left_out = ("lite",)
    limit = f"{expiry.Row.limit}; a broker with retained messages of lite topics refuses to start with tiered storage"

    def run(self, trial):
        super().run(trial)
        for machine in trial.servers():
            machine.settings += [setting.format(trial.folder) for setting in TIER]
            machine.restart()
            trial.wait_until_whole()
        folders = [f"{machine.data}/**/retained" for machine in trial.servers()]
        until(lambda: not any(glob.glob(folder, recursive=True) for folder in folders), 90, "the bucket has the retained messages")
        replace(trial, trial.servers()[-1])
