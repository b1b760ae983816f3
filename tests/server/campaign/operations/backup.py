"""backup, and restore on all machines"""

import glob
import os
import shutil
import time

from harness.cluster import run

from . import PEERS, SINGLE, TIER, Operation, start_all, stop_all


class Row(Operation):
    is_planned = False
    topologies = (PEERS, SINGLE)
    seconds = 14
    has_traffic = False

    def run(self, trial):
        if any(TIER[0] in operation.settings for operation in trial.operations):
            self.findings = ("tier-fails",)  # the bucket has what was stored after the backup, and the operator has to choose
        copy = os.path.join(trial.folder, "backup")
        time.sleep(1)
        run(trial.options.crocket, "store", "backup", trial.servers()[-1].data, copy, seconds=120)
        stop_all(trial, crash=True)
        for machine in trial.servers():
            machine.erase()
            run("cp", "-a", "--sparse=always", f"{copy}/.", machine.data, seconds=120)
        shutil.rmtree(copy)
        for owner in glob.glob(os.path.join(trial.folder, "*", "*", "owner")):  # hands the bucket over
            os.remove(owner)
        start_all(trial)
