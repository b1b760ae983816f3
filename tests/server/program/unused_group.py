"""The group of a machine that leaves has had changes, but no message. It ends, and begins again when that machine or a new one joins."""
# label: patient

import os
import re
import shutil
import subprocess
from pathlib import Path

from harness.machines import until
from harness.peers import await_in_sync, name_servers, start_cluster, start_machine
from harness.servers import CROCKET, crocket, output, servers, will_say


def other_peers():
    """The machines serve these hosts, whatever their openTo."""
    return Path("data1/namesrv/kvConfig.json").read_text()


def change_machines(command, count):
    """Does what the command asks of an operator."""
    arguments = f"admin {command} -m {name_servers(4)[3]} -w 0 -t 120 -n {name_servers(1)[0]}"
    process = subprocess.Popen([CROCKET, *arguments.split()], stdout=subprocess.PIPE, text=True)
    for line in process.stdout:
        if asked := re.match(r"127.0.0.(\d): (\w+) its server now", line):
            if asked[2] == "start":
                assert "127.0.0.4" in other_peers()
            else:
                servers[int(asked[1])].end()
            if asked[2] != "stop":
                start_machine(int(asked[1]), count, slowMasterStepsAside=False)
    assert process.wait() == 0, command
    until(lambda: "127.0.0.4" not in other_peers(), 90, "the new machine needs no row any more")
    os.environ["NAMESRV_ADDR"] = ";".join(name_servers(count))
    will_say("Nothing found", "doctor")


start_cluster(slowMasterStepsAside=False)
change_machines("addMachine", 4)
for is_new in False, True:
    crocket(f"create group readers{is_new}")
    change_machines("removeMachine", 3)
    assert "broker-d" not in output("admin clusterList")
    if is_new:
        shutil.rmtree("data4")
    change_machines("addMachine", 4)
    await_in_sync(16)
