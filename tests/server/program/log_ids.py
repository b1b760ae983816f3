"""A clone made from a backup leaves the bucket to its original, and a slave keeps its messages from a master with another log."""

from pathlib import Path

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, crocket, servers

MASTER, SLAVE = 10911, 10921
BUCKET = Path("bucket").absolute()
PLACE = BUCKET / "DefaultCluster/pair"
TIER = dict(tieredStoreEnable="true", tieredStoreFilePath=BUCKET, tieredStoreGroupCommitTimeout=200)


def start(name, port=MASTER, **keys):
    options = f"broker -n {NAMES} --data {name} --advertise 127.0.0.1 --broker-port {port} --grpc-port {port + 5}"
    servers.start(name, options, brokerName="pair", haListenPort=port + 1, mappedFileSizeCommitLog=1 << 20, **TIER, **keys)


def start_slave(name):
    start(name, SLAVE, brokerRole="SLAVE", brokerId=1)


def stop(*names):
    for name in names:
        servers[name].end()


def log_id(name):
    file = Path(name, "logid")
    until(lambda: file.exists() and int(file.read_text().split()[0]) > 0, 30, f"{name} has a log id")
    return int(file.read_text().split()[0])


def until_logged(name, text):
    until(lambda: text in servers[name].log(), 30, f"{name} logs: {text}")


def contents(folder):
    try:
        return b"".join(file.read_bytes() for file in sorted(folder.rglob("*")) if file.is_file())
    except FileNotFoundError:  # it was replaced meanwhile
        return contents(folder)


def send(body):
    until(lambda: Remoting(NAMES).brokers("orders"), 30, "orders has a route")
    Remoting(NAMES).send("orders", body)


def until_has(folder, body):
    until(lambda: body.encode() in contents(folder), 60, f"{folder} has {body}")


def save(body):
    send(body)
    until_has(PLACE, body)


BUCKET.mkdir()
servers.start("names", "namesrv --data names")
start("original")
crocket(f"admin updateTopic -b 127.0.0.1:{MASTER} -t orders -r 1 -w 1")
save("before the backup")
stop("original")
crocket("store backup original clone")

# Neither the clone changes the bucket, nor a slave of it that becomes master.
before = contents(PLACE)
start("clone")
start_slave("slave")
send("staging")
until_has(Path("slave/commitlog"), "staging")
assert log_id("slave") == log_id("clone") != log_id("original")
stop("clone", "slave")
start("slave")
for name in ("clone", "slave"):
    until_logged(name, f"belongs to log id {log_id('original')} (cluster id 0), and this broker has log id {log_id('clone')}")
stop("slave")
assert contents(PLACE) == before

# An id that cannot be read now is not replaced.
Path("original/logid").unlink()
Path("original/logid").symlink_to("logid")
refused = crocket("broker --data original --listen 127.0.0.1 --set mappedFileSizeCommitLog=1048576", check=False)
assert refused.returncode and "original/logid" in refused.stderr, refused
Path("original/logid").unlink()

Path("original/logid").write_text("damaged")
start("original")
save("after the clone")
stop("original")

# The manual's way to replace the original.
crocket("store backup original restored")
(PLACE / "owner").unlink()
start("restored")
save("after the restore")
stop("restored")

# A log that continues the bucket has no record in common with any other.
start("empty")
save("after the lost disk")
start_slave("slave")
until_logged("slave", f"(log id {log_id('clone')}, the master's {log_id('empty')})")
assert b"staging" in contents(Path("slave/commitlog"))
