"""Three machines with --peers and users."""
# Machines of --peers that were down, cut off or replaced get the settings that commands have made, and none of another cluster.
# test shared_settings, patient: converge
# Settings from before an upgrade from the previous release, and from during a downgrade, reach a replaced machine.
# test shared_settings_upgrade, patient: upgrade

import json
import os
import shutil
import sys
from pathlib import Path

from harness.machines import Host, make_bridge, until
from harness.protocols import frames
from harness.servers import CROCKET, crocket, release, servers

GET_KV, SHARED_SETTINGS, SETTINGS_STATE, NO_PERMISSION, NOT_FOUND = 101, 7700107, 7700108, 16, 22
ALL, PORTS = (0, 1, 2), (10911, 10921, 10931)
CONFIGURATION = """mappedFileSizeCommitLog=1048576
eventLoops=1
authenticationEnabled=true
initAuthenticationUser={"username":"admin","password":"a long secret"}
innerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"another secret"}
"""


def names(*machines):
    return ";".join(f"{hosts[i].address}:9876" for i in machines)


def options(i):
    return f"server -c broker.conf --peers {names(*ALL).replace(';', ',')} --data {i} --set fileReservedTime=48"


def start(*machines, executable=CROCKET):
    for i in machines:
        servers.spawn(i, options(i), executable, hosts[i].inside).wait_until_ready()


def kill(*machines):
    for i in machines:
        servers[i].crash()


def start_empty(i):
    kill(i)
    shutil.rmtree(str(i))
    start(i)


def replace(i):
    start_empty(i)
    servers[i].wait_until_joined()


def admin(command, *machines):
    """Commands fail while a name server still lists a dead broker, or a broker has not copied its users."""
    until(lambda: crocket(f"admin {command} -n {names(*machines)}", check=False, seconds=90).returncode == 0, 90, command)


def config(command):
    """Returns the first response of a server."""
    found = {}

    def responds():
        done = crocket(f"admin {command} --json", check=False)
        found.update({row["key"]: row["value"] for row in json.loads(done.stdout)["config"]} if done.returncode == 0 else {})
        return found

    until(responds, 90, command)
    return found


def keys(i, key="fileReservedTime"):
    return [config(f"getBrokerConfig -b {hosts[i].address}:{port}")[key] for port in PORTS]


def set_key(key, value, *machines):
    admin(f"updateBrokerConfig -c DefaultCluster -k {key} -v {value}", *machines)


def entry(i, key):
    return frames.Connection(names(i)).ask(GET_KV, dict(namespace="a:b", key=key), good=(0, NOT_FOUND))[1].get("value")


def state(i, **fields):
    return json.loads(frames.Connection(names(i)).ask(SETTINGS_STATE, fields)[2])


def await_whole():
    def is_whole(i):
        in_sync = crocket(f"admin getSyncStateSet -a {hosts[i].address}:9878 -c DefaultCluster -n {names(i)}", check=False).stdout
        return in_sync.count("\nInSync") == 9 == crocket(f"admin clusterList -n {names(i)}", check=False).stdout.count("\nDefaultCluster")

    until(lambda: all(map(is_whole, ALL)), 120, "all replicas are in sync")


def route_to_last(action):
    for other in hosts[:2]:
        hosts[2].run("ip", "route", action, "blackhole", other.address)


def converge():
    start(*ALL)
    await_whole()
    frames.Connection(names(0)).ask(SHARED_SETTINGS, {}, good=(NO_PERMISSION,))
    set_key("objectStoreSecretKey", "never-shown", *ALL)
    assert not any("never-shown" in Path(f"{i}/namesrv/settings.json").read_text() for i in ALL)
    for key, delivers in dict(fileReservedTime=True, listenPort=False, storePathRootDir=False, objectStoreSecretKey=False).items():
        assert state(0, server="broker-a", key=key)["delivers"] == delivers, key
    admin("updateKvConfig -s a:b -k deleted -v 1", *ALL)

    print("a machine is down, and the first to start after all were")
    kill(2)
    set_key("fileReservedTime", 720, *ALL)
    set_key("regionId", "north", *ALL)  # takes effect at a start only
    admin(f"updateBrokerConfig -b {hosts[0].address}:10911 -k fileReservedTime -v 1000", 0)
    for command in ("deleteKvConfig -s a:b -k deleted", "updateKvConfig -s a:b -k kept -v 1", "updateNamesrvConfig -k orderMessageEnable -v true"):
        admin(command, *ALL)
    kill(0, 1)
    start(2)
    assert entry(2, "deleted") == "1"
    until(lambda: "settings-behind" in crocket(f"doctor --json -n {names(2)}", check=False).stdout, 60, "doctor has a finding")
    start(0, 1)
    assert keys(2) == ["720"] * 3 and keys(2, "regionId") == ["north"] * 3
    assert (entry(2, "deleted"), entry(2, "kept"), state(2)["trouble"]) == (None, "1", "")
    assert keys(0) == ["1000", "720", "720"]

    print("a machine is replaced")
    await_whole()
    replace(1)
    assert entry(1, "kept") == "1" and config(f"getNamesrvConfig -n {names(1)}")["orderMessageEnable"] == "true"
    assert keys(1) == ["720"] * 3
    assert Path("1/namesrv/access.json").exists(), "its folder must not pass for one of an older release, which is open to all"

    print("a machine is cut off")
    route_to_last("add")
    admin("updateKvConfig -s a:b -k kept -v 2", 0)
    admin("updateKvConfig -s a:b -k alone -v 3", 2)
    route_to_last("del")
    until(lambda: all((entry(i, "kept"), entry(i, "alone")) == ("2", "3") for i in ALL), 60, "both sides have both changes")

    print("a machine has the data of another cluster")
    until(lambda: any(Path("1/controller").rglob("clusterId")), 60, "the replaced machine has joined")
    kill(2)
    next(Path("2/controller").rglob("clusterId")).write_text("42\n")
    Path("2/namesrv/kvConfig.json").write_text('{"configTable":{"a:b":{"foreign":"1"}}}')
    start(2)
    until(lambda: "cluster id" in state(2)["trouble"], 60, "it is refused")
    until(lambda: not state(0, server=names(2))["delivers"], 60, "commands know that it gets nothing")
    kill(0)
    start_empty(1)
    hosts[0].run(CROCKET, *options(0).split(), "--recover-cluster", "--accept-loss", seconds=90)  # it is the only one left
    start(0)
    servers[1].wait_until_joined()
    until(lambda: entry(1, "kept") == "2", 90, "an empty machine takes the settings of the cluster that it joins")
    assert entry(0, "foreign") is None and entry(1, "foreign") is None


def upgrade(older):
    def restart(i, executable):
        servers[i].end()
        start(i, executable=executable)
        await_whole()

    start(*ALL, executable=older)
    await_whole()
    set_key("fileReservedTime", 720, *ALL)
    admin("updateKvConfig -s a:b -k kept -v 1", *ALL)
    for i in ALL:
        restart(i, CROCKET)
        assert state(i)["trouble"] == ""
    restart(2, older)
    assert entry(2, "kept") == "1" and keys(2) == ["720"] * 3
    admin("updateKvConfig -s a:b -k kept -v 2", 2)
    restart(2, CROCKET)
    replace(0)
    assert entry(0, "kept") == "2" and keys(0) == ["720"] * 3


os.environ.update(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="a long secret")
Path("broker.conf").write_text(CONFIGURATION)
make_bridge()
hosts = [Host(i + 1) for i in ALL]
if sys.argv[1] == "upgrade":
    upgrade(release("CROCKET_OLDER"))
else:
    converge()
