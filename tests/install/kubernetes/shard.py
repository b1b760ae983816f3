"""The release "rocketmq-two", which is the shard "two" of the release "rocketmq"."""

from harness.machines import until

from .cluster import CHART, is_ready, kubectl, pods, restarts, shell

SMALL = "--set resources.requests.cpu=50m,resources.requests.memory=128Mi"  # up to nine machines share one node
TWO = "rocketmq-two"


def install_shard(release, options):
    return shell(f"helm install {release} {CHART} -n shop -f values.yaml --set shard.name=two,shard.of=rocketmq {options}", check=False)


def upgrade_shard(options=""):
    return shell(f"helm upgrade {TWO} {CHART} -n shop --reuse-values {options}", check=False)


def uninstall(release=TWO, options=""):
    return shell(f"helm uninstall {release} -n shop {options}", check=False)


def job_log(release=TWO, job="shard"):
    return kubectl(f"logs job/{release}-{job}", check=False)


def machines_of(release):
    return {name: pod for name, pod in pods().items() if name.rpartition("-")[0] == release}


def running(release):
    """Changes when a pod stops or restarts."""
    return {(pod["metadata"]["uid"], restarts(pod)) for pod in machines_of(release).values() if "deletionTimestamp" not in pod["metadata"]}


def await_machines(release, count):
    until(lambda: [is_ready(pod) for pod in machines_of(release).values()] == [True] * count, 240, f"{release} has {count} machines", 2)
