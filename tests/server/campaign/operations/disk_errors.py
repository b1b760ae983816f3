"""the master's disk fails all reads and syncs for a while"""

import time

from . import power_loss


class Row(power_loss.Row):
    def run(self, trial):
        master = trial.master()
        master.disk.cut()
        time.sleep(11)
        master.kill()
        master.disk.power_on()
        master.start()
