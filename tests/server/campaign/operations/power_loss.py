"""all machines lose power"""

import time

from . import PEERS, SINGLE, Operation, start_all, stop_all


class Row(Operation):
    is_planned = False
    topologies = (PEERS, SINGLE)
    needs_disks = True
    findings = ("discarded-damaged",)  # unsynced records can be intact behind a torn one

    def run(self, trial):
        time.sleep(5)  # some messages are being delivered
        for machine in trial.servers():
            machine.disk.cut()
        stop_all(trial, crash=True)
        for machine in trial.servers():
            machine.disk.power_on()
        start_all(trial)
