"""all machines are killed, and the master's starts with an old copy of its disk"""

import shutil
import time

from harness.machines import run

from . import Operation, make_master, stop_all


class Row(Operation):
    is_planned = False
    is_random = False
    seconds = 20

    def run(self, trial):
        stale = trial.master()
        snapshot = f"{stale.data}.snapshot"
        stale.end()
        run("cp", "-a", stale.data, snapshot)
        stale.start()
        make_master(trial, stale)
        time.sleep(3)  # messages are acknowledged that the snapshot lacks
        trial.wait_until_whole()
        stop_all(trial, crash=True)
        shutil.rmtree(stale.data)
        shutil.move(snapshot, stale.data)
        for machine in sorted(trial.servers(), key=lambda machine: machine is not stale):
            machine.start()
