"""the log expires; then all machines are replaced in turn, the master dies, and a backup is restored"""

from . import PEERS, backup, expiry, replace, wait_for_other_master


class Row(expiry.Row):
    topologies = (PEERS,)
    is_planned = False

    def run(self, trial):
        super().run(trial)
        for machine in trial.servers():
            replace(trial, machine)
        master = trial.master()
        master.kill()
        wait_for_other_master(trial, master)
        master.start()
        trial.wait_until_whole()
        backup.Row().run(trial)
