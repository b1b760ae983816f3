"""The disk of one machine is full, then those of all. Doctor, console, metrics, readiness and the commands that move masters agree."""
# label: patient

import json
import os

from harness.disks import Disk
from harness.machines import Host, make_bridge, until
from harness.servers import crocket, output, page, says, servers, will_say


def findings():
    return json.loads(crocket("doctor --json", check=False).stdout)["findings"]


def named():
    return [finding["name"] for finding in findings()]


def asked(host):
    return f"health --ready -n {host.address}:9876"


def at_console(host, path):
    return lambda: host.run("curl", "-s", "--noproxy", "*", f"http://127.0.0.1:8080{path}").stdout


crocket("--version")
make_bridge()
hosts = first, second, third = [Host(number) for number in (1, 2, 3)]
os.environ["NAMESRV_ADDR"] = ";".join(f"{host.address}:9876" for host in hosts)
disks = [Disk(os.path.abspath(str(host.number)), "") for host in hosts]
for host, disk in zip(hosts, disks, strict=False):
    disk.make_in_memory("200m")
    command = f"server --peers {os.environ['NAMESRV_ADDR'].replace(';', ',')} --data {disk.folder}"
    servers.spawn(host.number, command, inside=host.inside, mappedFileSizeCommitLog=1048576, slowMasterStepsAside=False)
for host in hosts:
    will_say("^ready .*: it is healthy", asked(host))
crocket("create topic orders")  # the logs stay empty

disks[0].fill(93)
will_say("is not ready: its disk is full, and another machine is healthier", asked(first))
will_say(r'^crocket_health\{.*verdict="disk-full".* 1$', at_console(first, "/metrics"))
will_say(rf'"address":"{first.address}:10911"[^}}]*"health":"disk-full"', at_console(second, "/api/broker?name=broker-a"))
will_say("^health +: disk-full", f"admin brokerStatus -b {first.address}:10911")
will_say("# status 503", page(f"http://{first.address}:8080/ready"))
until(lambda: named() == ["disk-full", "disk-other-files"], 90, "one problem for the machine, whose master has moved, and its cause")
says(f"machine {first.address} is full: its brokers cannot write to {disks[0].folder}$", "doctor", 30)
says(f"{first.address}:109.1 of broker-. is not healthy: its disk is full", "admin rollingRestart --restart false -t 1", 30)
assert first.address not in output("admin switchMaster -b broker-c")  # the next one by its priority

for disk in disks[1:]:
    disk.fill(93)
for host in hosts:
    will_say("^ready .*: its disk is full, but no other machine is healthier", asked(host))
until(lambda: "disk-refuses" in named(), 90, "the masters refuse messages")

for disk in disks:
    disk.free()
until(lambda: not findings(), 90, "the advice ends the trouble")
servers.check()
