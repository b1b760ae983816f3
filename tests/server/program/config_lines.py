"""Units and comments in a configuration file: they apply to a new store, do no harm to a used one, and doctor names what is not in effect."""

import os
import shutil
from pathlib import Path

from harness.brokers import ELECTED, start_broker, start_controller, start_name_server
from harness.machines import until
from harness.peers import await_replicas, disk_command
from harness.servers import NAMES, crocket, exits, output, says, servers, will_say

RISKY = "fileReservedTime=1d\nmaxMessageSize=1024 # small\n"


def start(data, lines):
    servers.stop()
    Path("b.conf").write_text(f"mappedFileSizeCommitLog=1048576\n{lines}")
    servers.start("one", f"server -c b.conf --data {data}")


def expect(broker="127.0.0.1:10911", **keys):
    for key, value in keys.items():
        will_say(rf"^{key} += +{value}$", f"admin getBrokerConfig -b {broker}")


def new_store():
    for _ in range(2):
        start("new", RISKY)
        expect(fileReservedTime=24, maxMessageSize=1024)


def used_store():
    start("used", "")
    for _ in range(2):
        start("used", RISKY + "listenPort=10921 # other\nflushDiskType=SYNC_FLUSH # safe\ndeleteGraceHours=2d\nsyncFlushTimeout=long\n")
        expect(fileReservedTime=72, maxMessageSize=4194304, flushDiskType="SYNC_FLUSH", deleteGraceHours=48)
    will_say(r'fileReservedTime=72 is in effect, not "1d" \(.*b.conf, line 2\).* write fileReservedTime=24', "doctor")
    says(r'syncFlushTimeout=5000 is in effect, not "long".* a whole number', "doctor")
    crocket("admin updateBrokerConfig -b 127.0.0.1:10911 -k fileReservedTime -v 1d")
    expect(fileReservedTime=24)
    until(lambda: "fileReservedTime" not in output("doctor"), 60, "the finding ends with the plain form")
    start("used", "fileReservedTime=24\n")
    start("used", "fileReservedTime=24 # a day\n")
    expect(fileReservedTime=24)


def misspelt_keys():
    start("used", 'authenticationEnable=true\ninitAuthenticationUsers={"password":"hidden"}\nkeyOfAnotherProgram=1\n')
    will_say(r'"authenticationEnable"; did you mean authenticationEnabled\? \(.*b.conf, line 2\)', "doctor")
    said = exits(1, "initAuthenticationUsers", "doctor")
    assert "hidden" not in said and "keyOfAnotherProgram" not in said, said


def name_server_alone():
    servers.stop()
    Path("n.conf").write_text("orderMessageEnable=yes\nlistenPrt=1\n")
    servers.start("names", "namesrv -c n.conf --data names")
    says('orderMessageEnable=false is in effect, not "yes"', "doctor")
    says('"listenPrt"; did you mean listenPort', "doctor")
    crocket("admin updateNamesrvConfig -k scanNotActiveBrokerInterval -v 7s")
    says("^scanNotActiveBrokerInterval += +7000$", "admin getNamesrvConfig")


def broker_under_controllers():
    servers.stop()
    Path("e.conf").write_text("allAckInSyncStateSets=true\n")
    start_name_server()
    start_controller()
    start_broker("elected", "pair", options="-c e.conf", **ELECTED)
    will_say('"allAckInSyncStateSets"; did you mean', "doctor")


def start_machines(*numbers):
    for machine in [servers.spawn(n, disk_command(n, n, (1, 2, 3)) + " -c c.conf", slowMasterStepsAside=False) for n in numbers]:
        machine.wait_until_ready()


def cluster():
    """The last machine of a new cluster, and a replaced one, do as the others."""
    servers.stop()
    Path("c.conf").write_text("mappedFileSizeCommitLog=1048576\nfileReservedTime=1d\nflushDiskTyp=SYNC_FLUSH\n")
    start_machines(1, 2)
    will_say("broker-a +0 ", "admin clusterList")
    start_machines(3)
    await_replicas((1, 2, 3))
    for number in (1, 2, 3):
        expect(f"127.0.0.{number}:10911", fileReservedTime=24)
    until(lambda: output("doctor").count('"flushDiskTyp"') == 3, 60, "each machine reports its misspelt key once")
    Path("c.conf").write_text("mappedFileSizeCommitLog=1048576\n" + RISKY)
    servers[1].end()
    start_machines(1)
    servers[3].crash()
    shutil.rmtree("data3")
    start_machines(3)
    for number in (1, 3):
        expect(f"127.0.0.{number}:10911", fileReservedTime=24, maxMessageSize=4194304)


os.environ["NAMESRV_ADDR"] = NAMES
new_store()
used_store()
misspelt_keys()
name_server_alone()
broker_under_controllers()
cluster()
