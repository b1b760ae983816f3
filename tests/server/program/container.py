"""A container of brokers: who starts, who is refused, and that a confirmed change holds after kill -9."""

from pathlib import Path

from harness.brokers import SMALL
from harness.servers import NAMES, START_S, crocket, exits, servers, will_say

ADD, REMOVE = "admin addBroker -c 127.0.0.1:10811 -b", "admin removeBroker -c 127.0.0.1:10811 -b"
HERE, CONF = Path.cwd(), Path("container.conf")
CONF_HEAD = f"# mine\nbindAddress=127.0.0.1\nnamesrvAddr={NAMES}\nflushDiskType=SYNC_FLUSH\n"


def configure(name, port, **keys):
    keys = dict(SMALL, brokerClusterName="C", brokerName=name, listenPort=port, storePathRootDir=HERE / name) | keys
    Path(f"{name}.conf").write_text("".join(f"{key}={value}\n" for key, value in keys.items()))


def start(options="-c container.conf"):
    return servers.spawn("container", f"container {options}").wait_until_ready()


def running():
    return sorted(line.split()[1] for line in crocket(f"admin clusterList -n {NAMES}").stdout.splitlines()[1:])


servers.start("names", "namesrv --data names")
configure("a", 10911)
configure("b", 20911, brokerRole="SLAVE", brokerId=3, haListenPort=10912, namesrvAddr="127.0.0.1:1")
configure("c", 30911)
configure("same-port", 20912)
configure("same-store", 40911, storePathRootDir=f"{HERE}/a/")
configure("one-tls", 40911, **{"tls.server.mode": "enforcing"})
configure("same-log", 40911, storePathCommitLog=f"{HERE}/a/commitlog")
configure("bad-folder", 40911, storePathRootDir="/proc/none")
CONF.write_text(f"{CONF_HEAD}brokerConfigPaths=a.conf:none.conf:same-port.conf:b.conf:same-store.conf\n")

exits(1, "none.conf: cannot read", "container -c container.conf --check-config")
container = start()
for text in (
    "none.conf does not start: cannot read",
    "NOT RUNNING +none.conf: cannot read",
    "b.conf does not start: same-port of this container already uses port 20912: set another listenPort. A broker also uses the port above",
    "same-store.conf does not start: a of this container already uses the store",
    "flushDiskType has no effect in the file of a container",
):
    will_say(text, container.log)
assert running() == ["a", "same-port"]

crocket(f"{REMOVE} C:same-port:0")
CONF.write_text(CONF.read_text().replace(":none.conf", "").replace(":same-store.conf", ""))  # by hand, while it runs
crocket(f"{ADD} b.conf")  # one that did not start is tried again
crocket(f"{ADD} c.conf")
exits(1, "already uses the store", f"{ADD} same-store.conf")
exits(1, "already uses port 20912", f"{ADD} same-port.conf")
exits(1, "already has its messages in", f"{ADD} same-log.conf")
exits(1, "share its TLS settings", f"{ADD} one-tls.conf")
exits(1, "cannot create the store folder /proc/none", f"{ADD} bad-folder.conf")
exits(1, "has already been added", f"{ADD} {HERE}/c.conf")
exits(1, "Broker not exist", f"{REMOVE} C:c:1")
exits(1, "in black list", "admin updateBrokerConfig -b 127.0.0.1:30911 -k namesrvAddr -v 127.0.0.1:1")
assert running() == ["a", "b", "c"]

container.crash()
container = start()
assert running() == ["a", "b", "c"]
exits(0, "^isInBrokerContainer *= *true", "admin getBrokerConfig -b 127.0.0.1:20911")
exits(0, "^haListenPort *= *20912", "admin getBrokerConfig -b 127.0.0.1:20911")
crocket(f"{REMOVE} C:a:0")
container.crash()
container = start()
assert running() == ["b", "c"]
assert CONF.read_text() == f"{CONF_HEAD}brokerConfigPaths=b.conf:{HERE}/c.conf\n", CONF.read_text()

shutdown = servers.spawn("shutdown", "mqshutdown brokerContainer")
assert container.wait(START_S) == 0
assert shutdown.wait(START_S) == 0
start(f"-b a.conf:c.conf --listen 127.0.0.1 -n {NAMES}")
assert running() == ["a", "c"]
exits(1, "would be lost", f"{ADD} b.conf")
