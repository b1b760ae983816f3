"""the master is killed, and starts again"""

import time

from . import ACTING, FIXED, PEERS, SINGLE, Operation


class Row(Operation):
    is_planned = False
    topologies = (PEERS, FIXED, ACTING, SINGLE)
    seconds = 16

    def prepare(self, trial):
        self.keeps_leases = trial.topology is not ACTING  # an acting slave cannot record its grants

    def run(self, trial):
        master = trial.master()
        master.kill()
        time.sleep(12)
        master.start()
