"""the topics are scaled to two other groups, and removed from the first where all is consumed"""

import time

from . import scale

QUIET_S = 36  # until all clients know the new route


class Row(scale.Row):
    is_random = True
    keeps_leases = False  # it takes longer than a lock lasts

    def run(self, trial):
        super().run(trial)
        time.sleep(QUIET_S)
        super().run(trial)
