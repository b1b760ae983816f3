"""the master's machine is shut down for 40 s, and gets its master back"""

import time

from harness.cluster import until

from . import Operation, switched_off, wait_for_other_master

RETURNS_S = 30, 150  # the manual says a minute


class Row(Operation):
    is_random = False
    seconds = 45

    def run(self, trial):
        home = trial.master()
        with switched_off(home, 40):
            wait_for_other_master(trial, home)
        trial.wait_until_whole()
        in_sync = time.monotonic()
        until(lambda: trial.master() is home, RETURNS_S[1], "the master moves back", every=1)
        assert (waited := time.monotonic() - in_sync) > RETURNS_S[0], f"the master has moved back after only {waited:.0f} s"
