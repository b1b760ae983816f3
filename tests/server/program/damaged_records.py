"""A master and a slave have ten messages, and records are damaged. The argument names the function to run."""
# test damaged_compaction: compaction
# test damaged_master: at_master
# test damaged_properties: outside_body
# test damaged_replica_away: replica_away
# test damaged_retained: retained
# test damaged_slave_alone: slave_alone
# test damaged_trash: trash

import base64
import os
import re
import sys
from pathlib import Path

from harness.brokers import FIRST_LOG, await_master, create_topic, spawn_broker, start_name_server
from harness.machines import run, until
from harness.servers import crocket, exits, output, says, servers, will_say

KEYS = dict(enabledAppendPropCRC="false") if sys.argv[1] == "at_master" else {}  # it needs damage that no checksum covers


def start(number, **more):
    role = dict(brokerId=number, brokerRole="SLAVE" if number else "ASYNC_MASTER")
    return spawn_broker(f"data{number}", "trio", 10901 + 10 * number, haSendHeartbeatInterval=500, **KEYS, **role, **more)


def bodies(names):
    return [f"order-{name}-body" for name in names]


def damage(number, message, distance=0, file=None):
    """Changes the byte at this distance from the start of the body."""
    with open(file or f"data{number}/{FIRST_LOG}", "r+b") as log:
        log.seek(log.read().index(f"order-{message}-body".encode()) + distance)
        log.write(b"\1")


def await_same(one, other, file=FIRST_LOG):
    command = "cmp", f"data{one}/{file}", f"data{other}/{file}"
    until(lambda: run(*command, check=False).returncode == 0, 90, " ".join(command))


def await_text(text, file):
    until(lambda: run("grep", "-qa", text, file, check=False).returncode == 0, 90, f"{file} has {text}")


def await_topic(topic):
    will_say("maxOffset", f"admin topicStatus -t {topic} --json")


def fill_log_file():
    crocket("send orders -q", input="\n".join(base64.b64encode(os.urandom(75000)).decode() for _ in range(14)))
    await_same(0, 1, "commitlog/00000000000001048576")


def expire(number):
    broker, file = f"-b 127.0.0.1:109{number}1", Path(f"data{number}", FIRST_LOG)
    exits(0, "success", f"admin updateBrokerConfig {broker} -k fileReservedTime -v 0", 90)
    until(lambda: crocket(f"admin deleteExpiredCommitLog {broker}") and not file.exists(), 90, f"{file} expires")


def follow(topic):
    servers.spawn("tail", f"tail {topic} --from-beginning --raw")


def gets(*names):
    got = will_say(bodies(names)[-1], servers["tail"].log)
    assert re.findall(r"^.*-body$", got, re.M) == bodies(names), got


def compaction():
    """A damaged message of a compaction log is not skipped while the replica that has it is away."""
    create_topic("table", "-c DefaultCluster -a +cleanup.policy=COMPACTION")
    await_topic("table")
    for key in range(6):
        crocket(f"send table --key key{key} -m order-{key}-body")
    compacted = "compaction/compactionLog/table/0/00000000000000000000"
    await_text("order-5-body", f"data1/{compacted}")
    fill_log_file()
    slave.end()
    expire(0)
    damage(0, 3, file=f"data0/{compacted}")

    follow("table")
    will_say("gives message 3 of topic table|damaged message", master.log)
    start(1)
    gets(*range(6))


def at_master():
    """A new replica gets records that are damaged on its master, if another replica has them. Damage outside checksums is a finding."""
    damage(0, 3)  # the replica refuses the record
    start(2)
    await_same(1, 2)
    damage(0, 6, -87)  # its size grows by 64 KiB: the replica waits for the rest
    last = start(3)
    await_same(1, 3)
    await_same(0, 1)

    # A replica compares its log when it has connected.
    last.end()
    damage(3, 2)
    damage(3, 4, -48)  # the time at which it was sent
    start(3)
    will_say("10931 has other messages than its master", "doctor")
    assert output("doctor").count("has other messages") == 1, "an intact replica is reported, too"
    differences = run("cmp", "-l", f"data0/{FIRST_LOG}", f"data3/{FIRST_LOG}", check=False).stdout
    assert differences.count("\n") == 1, "the comparison must restore the damaged body, and nothing else"


def outside_body():
    """With the default settings, damage to a property or to the header is mended from a replica, and never delivered."""
    crocket("send orders --property price=seventeen -m order-priced-body")
    crocket("send orders -m order-last-body")
    intact = will_say("order-last-body", "tail orders --from-beginning --end --json")
    assert "seventeen" in intact and "CRC32" not in intact, intact
    await_same(0, 1)
    master.end()
    log = Path("data0", FIRST_LOG)
    log.write_bytes(log.read_bytes().replace(b"seventeen", b"sevenueen"))
    damage(0, 4, -48)  # the time at which it was sent
    assert len(re.findall("the record of message .* does not match its CRC", output("store check data0"))) == 2
    start(0)
    will_say("127.0.0.1:10901", "admin topicRoute -t orders")  # until then the slave would be read
    got = will_say("order-last-body", "tail orders --from-beginning --end --json")
    assert re.findall("^{.*", got, re.M) == re.findall("^{.*", intact, re.M), got
    await_same(0, 1)


def replica_away():
    """A damaged message is not skipped while a replica that may have it is away, but when all have the same damage."""
    slave.end()  # after a crash it would cut off its damaged message, and not have it at all
    master.end()
    damage(0, 3)
    damage(0, 6)
    damage(1, 6)
    relay = servers.spawn("relay", "-Bm server.program.support.late_response 9877 9876 clusterAddrTable", program=sys.executable)
    will_say("listening", relay.log)
    restarted = start(0, env=os.environ | dict(NAMESRV_ADDR="127.0.0.1:9877"))
    await_topic("orders")
    follow("orders")
    will_say("one that may have it does not run", restarted.log)
    exits(1, "cannot read message 3", "admin printMsg -t orders")
    exits(1, "cannot read message 3", "admin queryMsgByOffset -t orders -b trio -i 0 -o 3")

    # The replica returns while the master is finding out which replicas there are.
    Path("hold").touch()
    will_say("holding", relay.log)
    start(1)
    will_say("127.0.0.1:10911", "admin topicRoute -t orders")
    Path("hold").unlink()
    gets(0, 1, 2, 3, 4, 5, 7, 8, 9)


def retained():
    """A damaged message that has outlived its log file comes from the other replica, and is not skipped while that is away."""
    will_say("created", "create topic kept --queues 1 --retention 30d")
    crocket("send kept -q", input="\n".join(bodies(range(6))))
    fill_log_file()
    await_text("reserve.time", "data1/config/topics.json")
    expire(0)
    expire(1)
    slave.end()
    master.end()
    damage(0, 3, file=run("grep", "-rla", "order-3-body", "data0/retained").stdout.strip())
    restarted = start(0)
    await_topic("kept")

    follow("kept")
    will_say("gives the retained messages|are damaged", restarted.log)
    start(1)
    gets(*range(6))


def slave_alone():
    """A slave waits at a damaged message for its master, also if the name server has never heard of one."""
    for server in servers.values():
        server.end()
    damage(1, 3)
    start_name_server("new_names")
    restarted = start(1)
    will_say("127.0.0.1:10911", "admin clusterList")
    will_say("cannot read message 3", "admin queryMsgByOffset -t orders -b trio -i 0 -o 3")
    will_say("no master runs", restarted.log)


def trash():
    """A restore that waits for a replica ends by itself, also after the grace period, with the messages that came due meanwhile."""
    crocket("send orders -m order-due-body --delay 2s")  # on a slow machine it is due before the deletion, with the same result
    will_say("deleted", "delete topic orders --yes")
    will_say("not delivered: (1 timed|11 messages)", master.log)
    await_same(0, 1)
    slave.end()
    damage(0, 3, -84)  # its magic code
    says("keeps trying", "restore topic orders")
    will_say("success", "admin updateBrokerConfig -b 127.0.0.1:10901 -k deleteGraceHours -v 0")
    crocket("admin deleteExpiredCommitLog -b 127.0.0.1:10901")
    start(1)
    will_say("is back", master.log)
    await_topic("orders")
    follow("orders")
    gets(*range(10), "due")


start_name_server()
master = start(0)
await_master("trio", 10901)
create_topic("orders")
await_topic("orders")
crocket("send orders -q", input="\n".join(bodies(range(10))))
slave = start(1)
await_same(0, 1)
will_say("127.0.0.1:10911", "admin topicRoute -t orders")
globals()[sys.argv[1]]()
