"""the syncs of the master's disk hang until another one is elected"""

import time

from . import Operation, wait_for_other_master

HANG_S = 20


class Row(Operation):
    is_planned = False
    seconds = HANG_S

    def run(self, trial):
        master, end = trial.master(), time.monotonic() + HANG_S
        master.shift(flush_ms=HANG_S * 1000)
        wait_for_other_master(trial, master)
        master.shift()
        time.sleep(max(0, end - time.monotonic()))
