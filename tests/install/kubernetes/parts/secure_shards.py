"""A shard beside five machines, with users and only TLS, and the uninstalls that have to fail although the cluster lists no shard."""

from harness.machines import until

from .. import manual
from ..cluster import doctor, execute, install, kubectl
from ..results import check, fails, works
from ..shard import SMALL, TWO, await_machines, install_shard, job_log, running, uninstall


def grow():
    kubectl("create namespace shop")
    kubectl("label namespace shop pod-security.kubernetes.io/enforce=restricted")
    manual.follow("create secret generic rocketmq-users", "innerKey")
    manual.follow("crocket cert server", "create secret")
    manual.follow("--name two")
    install(f"--wait {SMALL} --set machines=5,users.secret=rocketmq-users,tls.secret=rocketmq-tls,tls.only=true")
    execute("sh -c 'crocket create topic orders && crocket create user shop --secret a-third-secret --topic orders'")
    manual.follow("helm get values", "values.yaml")
    options = "--set machines=3,tls.secret=rocketmq-two-tls"
    fails("a wrong number of first machines is refused", install_shard(TWO, options), "shard.firstMachines=5")
    # Without --wait, so that the Job starts together with the machines.
    works("three machines join five, with users and TLS", install_shard(TWO, f"{options},shard.firstMachines=5"))
    user = "env ROCKETMQ_ACCESS_KEY=shop ROCKETMQ_SECRET_KEY=a-third-secret"
    works("a user of the cluster sends to the shard", execute(f"{user} crocket send orders --broker two-broker-b -m hello", check=False))
    works("crocket doctor finds nothing", doctor())


def restore_first_machines():
    """They come back without the shard's entry, as from an older backup."""
    before = running(TWO)
    execute("crocket admin deleteKvConfig -s CROCKET_SHARDS -k two")
    kubectl("scale statefulset rocketmq --replicas 0")
    await_machines("rocketmq", 0)
    fails("an uninstall fails while the first machines are down", uninstall(), f"{TWO}-remove")
    works("the log says so", job_log(job="remove"), "it is unknown whether")

    kubectl("scale statefulset rocketmq --replicas 5")
    await_machines("rocketmq", 5)
    until(lambda: execute("crocket health --namesrv", f"{TWO}-0", check=False).returncode == 0, 90, "DNS has all machines", 2)
    fails("and if they have forgotten a shard that has messages", uninstall(), f"{TWO}-remove")
    works("the log says what to do", job_log(job="remove"), "addShard --replace")
    check("the shard's pods have run throughout", running(TWO) == before and len(before) == 3)
    execute(f"crocket admin addShard --replace -m {TWO}-0.{TWO}.shop.svc.cluster.local:9876")


def remove_by_hand():
    works("the message is still there", execute("crocket consume orders -g late --count 1 --timeout 60s", check=False), "hello")
    execute("crocket admin removeShard two -w 0 --discard-read")
    works("an uninstall works when the shard has left already", uninstall())
    await_machines(TWO, 0)


def test():
    grow()
    restore_first_machines()
    remove_by_hand()
