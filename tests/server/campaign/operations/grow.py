"""one server grows into a cluster, and another machine becomes master"""

from harness.cluster import Machine

from . import PEERS, SINGLE, Operation, make_master, start_all


class Row(Operation):
    topologies = (SINGLE,)
    seconds = 16

    def run(self, trial):
        cluster = trial.cluster
        cluster[1].end()
        cluster.setup = cluster.setup._replace(roles={})
        cluster.machines |= {number: Machine(cluster, number) for number in (2, 3)}
        trial.topology = PEERS
        start_all(trial)
        make_master(trial, cluster[2])
