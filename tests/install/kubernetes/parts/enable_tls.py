"""Rolling restarts under load: TLS is turned on in a cluster that has users, and is then rolled back."""

from .. import manual
from ..cluster import await_rollout, execute, install, shell
from ..load import SECRET, USER, Client, Load
from ..rollouts import rollout, rollout_with_restart


def test():
    install("--wait")
    execute(f"crocket create user {USER} --secret {SECRET} --topic '*' --group '*'")
    manual.follow("create secret generic rocketmq-users", "users.secret")
    await_rollout()
    load = Load([Client("java5"), Client("go-sdk")])

    with rollout(load, "TLS"):
        manual.follow("crocket cert server", "tls.secret")
    with rollout_with_restart(load, "rollback from TLS"):
        shell("helm rollback rocketmq -n shop")
    load.finish()
