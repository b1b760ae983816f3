"""`crocket replay`, `tail --until` and `send --json` miss no message and keep the order, or say what is missing.

Replays between topics on two brokers, with faults in between. Bodies are numbers that grow within each queue or key.
"""

import base64
import json
import os
import pty
import shlex
import signal
import subprocess
import time
import zlib
from collections import defaultdict
from pathlib import Path

from harness.machines import run, suspend, until
from harness.protocols import frames
from harness.protocols.remoting import Remoting
from harness.servers import CROCKET, NAMES, servers

KEYS = {"mappedFileSizeCommitLog": 1 << 20, "messageDelayLevel": "1s 1s 1s", "maxHashSlotNum": 1000, "maxIndexNum": 100000}
A, B = "127.0.0.1:10911", "127.0.0.1:10921"
SEND = 310


def crocket(line, code=0, **more):
    done = run(CROCKET, *shlex.split(line), check=False, seconds=90, **more)
    assert done.returncode == code, f"{line}: {done.returncode} {done.stdout[-2000:]} {done.stderr}"
    return done


def begin(line):
    return subprocess.Popen([CROCKET, *shlex.split(line)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def replay(line, code=0):
    return json.loads(crocket(f"replay {line} --json", code).stdout)


def read(topic, options="--from-beginning --end"):
    return [json.loads(line) for line in crocket(f"tail {topic} {options} --json").stdout.splitlines()]


def numbers(topic, *options):
    return [int(m["body"]) for m in read(topic, *options)]


def send(topic, values, options=""):
    crocket(f"send {topic} -q {options}", input="".join(f"{value}\n" for value in values))


def create(*topics, at="-c DefaultCluster", options="-r 2 -w 2"):
    for topic in topics:
        crocket(f"admin updateTopic {at} -t {topic} {options}")
        until(lambda topic=topic: len(Remoting(NAMES).brokers(topic)) == (2 if "-c" in at else 1), 30, f"{topic} has its route")


def queues(topic):
    found = defaultdict(list)
    for m in read(topic):
        found[m["brokerName"], m["queueId"]].append(int(m["body"]))
    return found


def now():
    time.sleep(0.005)
    moment = int(time.time() * 1000)
    time.sleep(0.005)
    return moment


def start_b():
    servers.start("b", f"broker -n {NAMES} --data b --advertise 127.0.0.1 --broker-port 10921 --grpc-port -1", brokerName="broker-b", **KEYS)
    until(lambda: len(Remoting(NAMES).masters()) == 2, 30, "broker-b is registered")


def kill_b():
    servers["b"].crash()
    until(lambda: len(Remoting(NAMES).masters()) == 1, 30, "broker-b is gone")


def put(topic, body, flags=0, flag=0, **properties):
    fields = dict(a="g", b=topic, c="TBW102", d=1, e=0, f=flags, g=1, h=flag, j=0, i=frames.properties_text(properties))
    Remoting(NAMES).ask(A, SEND, fields, body)


def a_range_of_time_keeps_each_queue_in_order():
    create("day", "day2")
    send("day", range(100))
    start = now()
    send("day", range(100, 700))
    end = now()
    send("day", range(700, 800))
    assert sorted(numbers("day", f"--from {start} --until {end}")) == list(range(100, 700))
    assert sorted(numbers("day", f"--until {start}")) == list(range(100))
    tried = replay(f"day --from {start} --until {end} --to day2 --dry-run")
    assert (tried["selected"], tried["sent"], read("day2")) == (600, 0, [])
    assert replay(f"day --from {start} --until {end} --to day2")["complete"]
    assert queues("day2") == {queue: [n for n in all if 100 <= n < 700] for queue, all in queues("day").items()}
    assert "must be later" in crocket("replay day --from 2h --until 1d --to day2", 2).stderr


def filters_are_combined():
    create("mixed")
    send("mixed", [1, 2], "--tag Aa --key 'k1 k2' --property weight=5")
    send("mixed", [3], "--tag BB --key k1 --property weight=1")  # the tags have the same hash code
    send("mixed", [4], "--key k3")
    cases = {"--tag Aa": [1, 2], "--key k2 --key k3": [1, 2, 4], "--sql 'weight < 3'": [3], "--key k1 --tag 'Aa || BB' --sql 'weight > 3'": [1, 2]}
    for i, (options, wanted) in enumerate(cases.items()):
        assert replay(f"mixed --from 1h --to mixed{i} {options}")["filteredOut"] == 4 - len(wanted)
        assert sorted(numbers(f"mixed{i}")) == wanted
    crocket("replay mixed --from 1h --to x --sql 'weight <'", 2)


def every_kind_of_message_arrives_at_once_and_unchanged():
    create("kinds", "by_replay", "by_send", "by_export", at=f"-b {A}", options="-r 1 -w 1")
    put("kinds", b"\xff\x00binary", flag=7, TAGS="t", KEYS="a b", colour="red", UNIQ_KEY="ID1")
    put("kinds", zlib.compress(b"packed" * 1000), flags=0x301, UNIQ_KEY="ID2")
    for options in "--delay 1s", "--delay-level 1", "--transaction":
        crocket(f"send kinds -m waited {options}")
    until(lambda: len(read("kinds")) == 5, 30, "all are delivered")

    def content(topic):
        own = "TAGS", "KEYS", "colour", "UNIQ_KEY"
        return [(m.get("body"), m.get("bodyBase64"), m.get("packed"), m["flag"], [m["properties"].get(name) for name in own]) for m in read(topic)]

    wanted = content("kinds")
    assert base64.b64decode(wanted[0][1]) == b"\xff\x00binary" and wanted[0][3] == 7 and wanted[1][0] == "packed" * 1000
    lines = crocket("tail kinds --from-beginning --end --json").stdout
    replay("kinds --from-beginning --to by_replay")
    crocket("send by_send --json", input=lines)
    crocket("send by_export --json", input=crocket("store export -t kinds a").stdout)
    crocket(f"store import --namesrvAddr {NAMES} -t by_import", input=lines)
    crocket("store import imported --log-size 1048576 --slots 100 --entries 100 -t other", input=lines)
    assert [json.loads(line)["topic"] for line in crocket("store export imported").stdout.splitlines()] == ["other"] * 5
    for wrong in "", "a/b", "SCHEDULE_TOPIC_XXXX":
        assert run(CROCKET, "store", "import", "imported", "-t", wrong, input=lines, check=False).returncode, wrong
    until(lambda: Remoting(NAMES).brokers("by_import"), 30, "the import has created its topic")
    assert content("kinds") == wanted
    for topic in "by_replay", "by_send", "by_export", "by_import":
        assert content(topic) == wanted, topic
        assert not [name for m in read(topic) for name in m["properties"] if name.startswith(("TIMER", "DELAY", "TRAN", "REAL"))]


def an_import_keeps_the_order_of_each_queue_and_names_where_it_ended():
    create("odd", "even", "sample")
    crocket("send sample -m 0")
    [sample] = read("sample")

    def line(number, topic=None):
        place = dict(topic=topic or ("odd" if number % 2 else "even"), queueId=number % 3)
        return json.dumps(sample | place | dict(body=str(number), properties={"__SHARDINGKEY": f"key{number}"}))

    def do_import(lines, code):
        return crocket(f"store import --namesrvAddr {NAMES}", code, input="\n".join(lines))

    assert "3000 messages imported" in do_import(map(line, range(3000)), 0).stdout
    for topic, first in ("even", 0), ("odd", 1):
        assert sorted(queues(topic).values()) == [list(range(start, 3000, 6)) for start in range(first, 6, 2)]

    assert "line 3" in do_import([line(3000), line(3001), "{", line(3002)], 1).stderr
    refused = do_import([line(3004), line(0, "a" * 200), line(3006)], 1)
    assert "line 2" in refused.stderr
    assert {3000, 3004} <= set(numbers("even")) and 3002 not in numbers("even")


def other_lines_stay_bodies_with_json():
    create("texts", "copies", at=f"-b {A}", options="-r 1 -w 1")
    own = '{"topic":"x","body":"y","properties":{}}'
    assert json.loads(crocket("send texts --json", input=own).stdout)["status"] == "SEND_OK"
    line = crocket("tail texts --from-beginning --end --json").stdout
    assert "add --json" in crocket("send copies", input=line).stderr
    crocket("send copies --json --raw", input=line)
    assert "--tag" in crocket("send tagged --json --tag t", input=line).stderr
    as_body = json.loads(crocket("tail tagged --from-beginning --end --json --tag t").stdout)
    assert as_body["body"] == line.rstrip("\n"), as_body
    assert "line 2" in crocket("send copies --json", 1, input=line + line[:50]).stderr
    assert [m["body"] for m in read("copies")] == [line.strip(), line.strip(), own]


def a_batch_topic_gives_single_messages():
    create("batches", at=f"-b {A}", options="-r 1 -w 1 -a +queue.type=BatchCQ")
    Remoting(NAMES).send_batch("batches", ["1", "2", "3"])
    middle = now()
    Remoting(NAMES).send_batch("batches", ["4", "5"])
    assert replay(f"batches --from-beginning --until {now()} --to singles")["sent"] == 5
    assert numbers("singles") == [1, 2, 3, 4, 5]
    assert numbers("batches", f"--from {middle} --end") == [4, 5] and numbers("batches", f"--from {now()} --end") == []


def assert_keys_in_order(topic, count):
    by_key = defaultdict(list)
    for m in read(topic):
        by_key[m["properties"]["__SHARDINGKEY"]].append((m["brokerName"], m["queueId"], int(m["body"])))
    assert len(by_key) == 3
    for found in by_key.values():
        assert [n for _, _, n in found] == list(range(count)) and len({place[:2] for place in found}) == 1, found


def queues_that_moved_keep_their_order():
    create("fifo", at=f"-b {A}", options="-r 2 -w 2 -a +message.type=FIFO")
    create("fifo2", "static2", options="-r 3 -w 3 -a +message.type=FIFO")
    crocket("admin updateStaticTopic -b broker-a -t static -qn 2")
    for step, broker in enumerate(["broker-b", "broker-a", None]):
        for topic in "fifo", "static":
            for key in "xyz":
                send(topic, range(step * 100, step * 100 + 100), f"--order {key}")
            if broker:
                crocket(f"admin scale {topic} --brokers {broker} -w 0")
    for topic in "fifo", "static":
        assert len({broker for broker, _ in queues(topic)}) == 2
        assert replay(f"{topic} --from 1h --to {topic}2")["sent"] == 900
        assert_keys_in_order(f"{topic}2", 300)


def dead_letters_become_ordinary_messages():
    create("failing", "repaired", at=f"-b {A}")
    send("failing", [1], "--key k")
    crocket("consume failing -g shop --fail --max-attempts 1 --count 1")
    until(lambda: Remoting(NAMES).brokers("%DLQ%shop") and read("%DLQ%shop"), 30, "there is a dead letter")
    replay("%DLQ%shop --from-beginning --to repaired --sql \"RETRY_TOPIC = 'failing'\"")
    (m,) = read("repaired")
    assert (m["body"], m["reconsumeTimes"], m["properties"]["KEYS"]) == ("1", 0, "k") and "RETRY_TOPIC" not in m["properties"]
    crocket("replay %DLQ%shop --from-beginning --to %RETRY%shop", 2)
    replay("%DLQ%shop --from-beginning --to failing")
    said = crocket("where k -t failing").stdout  # the copy has the id of the dead letter, but has not failed
    assert said.count("a dead letter at") == 1 and "not consumed yet" in said, said


def the_group_of_a_replay_loses_nothing():
    create("watched", "unread", at=f"-b {A}", options="-r 1 -w 1")
    send("unread", range(10))
    member = begin("consume watched -g borrowed")
    until(lambda: "watched" in run(CROCKET, "admin", "consumerConnection", "-g", "borrowed", check=False).stdout, 30, "the group runs")
    assert replay("unread -g borrowed --from 1h --to nowhere --dry-run")["selected"] == 10
    assert numbers("unread", "-g borrowed --from-beginning --end") == list(range(10))
    member.terminate()
    member.communicate()
    assert len(crocket("consume unread -g borrowed --count 10 --timeout 20s --json").stdout.splitlines()) == 10


def the_source_as_target_does_not_feed_itself():
    create("same")
    send("same", range(2000))
    assert "--same-topic" in crocket("replay same --from 1h --to same", 2).stderr
    assert replay("same --from 1h --to same --same-topic")["sent"] == 2000
    assert len(read("same")) == 4000


def an_export_ends_where_the_log_ended():
    create("exported", at=f"-b {A}")
    send("exported", range(5000))
    export = begin("store export -t exported a")
    export.stdout.readline()  # the rest does not fit into the pipe
    send("exported", range(100))
    assert len(export.stdout.readlines()) == 4999 and export.wait() == 0


def ctrl_c_tells_how_to_continue():
    create("long", "long2")
    send("long", range(1000))
    before = queues("long")
    terminal, line = pty.openpty()
    began = time.monotonic()
    process = subprocess.Popen([CROCKET, *"replay long --from 1h --to long2 --rate 100 --json".split()], stdout=subprocess.PIPE, stderr=line)
    shown = b""
    while b"%" not in shown:
        shown += os.read(terminal, 1000)
    process.send_signal(signal.SIGINT)
    first = json.loads(process.communicate()[0])
    assert process.returncode == 1 and 0 < first["sent"] <= 100 * (time.monotonic() - began) + 12, first
    assert first["sent"] == len(read("long2")) == 1000 - first["remaining"]
    send("long", range(1000, 1100))
    assert json.loads(crocket(first["resume"].removeprefix("crocket").replace("--rate 100", "")).stdout)["complete"]
    assert queues("long2") == before


def a_broker_that_restarts_is_waited_for():
    create("steady", "steady2")
    send("steady", range(3000))
    process = begin("replay steady --from 1h --to steady2 --rate 250 --json")
    until(lambda: read("steady2"), 30, "the replay runs")
    kill_b()
    assert process.poll() is None
    start_b()
    summary = json.loads(process.communicate()[0])
    assert summary["complete"] and len(read("steady2")) <= 3000 + summary["possibleDuplicates"]
    assert {queue: list(dict.fromkeys(all)) for queue, all in queues("steady2").items()} == queues("steady")


def a_broker_that_stays_down_is_reported():
    create("halves")
    create("halves2", "halves3", at=f"-b {A}")
    send("halves", range(3000))
    process = begin("replay halves --from 1h --to halves2 --rate 250 --timeout 5s --json")
    until(lambda: read("halves2"), 30, "the replay runs")
    kill_b()
    first = json.loads(process.communicate()[0])
    assert process.returncode == 1 and "broker-b" in first["error"] and not first["complete"], first
    assert "broker-b" in crocket("replay halves --from 1h --to halves3", 1).stderr and read("halves3") == []
    assert "incomplete: broker broker-b" in crocket("tail halves --from 1h --complete --json", 1).stderr
    assert "broker-b" in crocket("tail halves --from 1h --end --json").stderr
    partial = replay("halves --from 1h --to halves3 --partial", 1)
    assert 0 < partial["sent"] < 3000 and "broker-b" in partial["gaps"][0]
    start_b()
    words = shlex.split(first["resume"].replace("--rate 250", ""))[1:]
    at = words.index("--resume") + 1
    Path("ranges").write_text(words[at] + "\r\n", "utf-8-sig")  # as Notepad saves it
    crocket(" ".join([*words[:at], "@ranges", *words[at + 1 :]]))
    assert sorted(numbers("halves2")) == list(range(3000))
    assert sorted(numbers("halves", "--from 1h --complete")) == list(range(3000))


def queues_that_cannot_be_read_are_reported():
    create("hidden", at=f"-b {A}", options="-r 1 -w 2")
    send("hidden", range(10))
    assert "5 messages on broker broker-a" in crocket("replay hidden --from 1h --to nowhere", 1).stderr


def damaged_messages_are_reported():
    create("damaged", at=f"-b {B}", options="-r 1 -w 1")
    send("damaged", [1, 22222222, 3])
    at = read("damaged")[1]["commitLogOffset"]
    with Path(f"b/commitlog/{at >> 20 << 20:020}").open("r+b") as log:
        log.seek(at % (1 << 20) + 88)
        log.write(b"9")
    summary = replay("damaged --from 1h --to intact", 1)
    assert "broker-b:0:1" in summary["gaps"][0] and numbers("intact") == [1, 3]


def a_failover_in_the_middle_loses_nothing():
    names = [f"127.0.0.{i + 1}:{9976 + i * 100}" for i in range(3)]
    cluster = f"-n '{';'.join(names)}'"
    for i in range(3):
        options = f"--peers {','.join(names)} --namesrv-port {9976 + i * 100} --broker-port {11011 + i * 100} --grpc-port -1 --console-port -1"
        servers.spawn(i, f"server {options} --data peer{i}", **KEYS)
    crocket(f"health --wait {cluster}")
    sync_state = f"admin getSyncStateSet -a 127.0.0.1:9978 -c DefaultCluster {cluster}"
    until(lambda: len(Remoting(names[0]).masters()) == 3 and run(CROCKET, *shlex.split(sync_state), check=False).stdout.count("\nInSync") == 9, 90, "all replicas are in sync")
    for topic in "before", "after":
        crocket(f"admin updateTopic -c DefaultCluster -t {topic} -r 2 -w 2 {cluster}")
        until(lambda topic=topic: all(len(Remoting(name).brokers(topic)) == 3 for name in names), 30, f"{topic} has its route")
    send("before", range(3000), cluster)
    process = begin(f"replay before --from 1h --to after --rate 1000 --json {cluster}")
    until(lambda: read("after", f"--from-beginning --end {cluster}"), 30, "the replay runs")
    servers[0].kill()
    assert process.poll() is None
    output = process.communicate()
    assert json.loads(output[0])["complete"], output
    assert set(numbers("after", f"--from-beginning --end {cluster}")) == set(range(3000))
    for i in 1, 2:
        servers[i].kill()


def a_user_needs_only_to_consume_and_to_send():
    admin, user = ({**os.environ, "ROCKETMQ_ACCESS_KEY": name, "ROCKETMQ_SECRET_KEY": "a long secret"} for name in ("admin", "shop"))
    crocket("cert server 127.0.0.1 --name one")
    crocket("cert client tool")
    ports = "--namesrv-port 9000 --broker-port 9011 --grpc-port -1 --console-port -1"
    os.environ["CROCKET_ADMIN"] = "admin:a long secret"
    servers.start("secure", f"server --data secure -c crocket-certs/one.properties --set tls.server.mode=enforcing {ports}", **KEYS)
    del os.environ["CROCKET_ADMIN"]
    there = "-n 127.0.0.1:9000 --tls-config crocket-certs/tool.properties"
    crocket(f"send private -m 1 {there}", env=admin)
    for command in "updateTopic -t shared", "createUser -u shop -p 'a long secret'", "createAcl -s User:shop -r Topic:private,Group:shop -a Sub -d Allow":
        crocket(f"admin {command} -c DefaultCluster {there}", env=admin)
    line = f"replay private --from 1h --to shared -g shop {there}"
    assert "To continue" in crocket(line, 1, env=user).stderr
    crocket(f"admin updateAcl -c DefaultCluster -s User:shop -r Topic:shared -a Pub -d Allow {there}", env=admin)
    assert "replayed 1 message" in crocket(line, env=user).stdout


def expired_messages_are_reported():
    create("old", at=f"-b {B}", options="-r 1 -w 1")
    create("old2", "old3", at=f"-b {A}")
    send("old", (f"{n:01000}" for n in range(4000)))
    crocket("consume old -g first --count 4000 --timeout 60s")  # only read messages expire
    process = begin("replay old --from-beginning --to old2 --rate 200 --json")
    until(lambda: read("old2"), 30, "the replay runs")
    suspend(process)
    crocket(f"admin updateBrokerConfig -b {B} -k fileReservedTime -v 0")
    crocket(f"admin deleteExpiredCommitLog -b {B}")
    until(lambda: len(read("old")) < 1000, 60, "messages expire")
    process.send_signal(signal.SIGCONT)
    summary = json.loads(process.communicate()[0])
    assert process.returncode == 1 and "expired before they were read" in summary["gaps"][0]
    assert summary["sent"] + sum(int(gap.split()[0]) for gap in summary["gaps"]) == 4000
    assert "may have expired on broker broker-b" in crocket("replay old --from 1d --to old3", 1).stderr
    assert replay("old --from-beginning --to old3")["sent"] == len(read("old"))


servers.start("a", "server --data a --advertise 127.0.0.1 --grpc-port -1 --console-port -1", brokerName="broker-a", **KEYS)
start_b()
for case in (
    a_range_of_time_keeps_each_queue_in_order,
    filters_are_combined,
    every_kind_of_message_arrives_at_once_and_unchanged,
    an_import_keeps_the_order_of_each_queue_and_names_where_it_ended,
    other_lines_stay_bodies_with_json,
    a_batch_topic_gives_single_messages,
    queues_that_moved_keep_their_order,
    dead_letters_become_ordinary_messages,
    the_group_of_a_replay_loses_nothing,
    the_source_as_target_does_not_feed_itself,
    an_export_ends_where_the_log_ended,
    ctrl_c_tells_how_to_continue,
    a_broker_that_restarts_is_waited_for,
    a_broker_that_stays_down_is_reported,
    queues_that_cannot_be_read_are_reported,
    damaged_messages_are_reported,
    expired_messages_are_reported,
    a_failover_in_the_middle_loses_nothing,
    a_user_needs_only_to_consume_and_to_send,
):
    if os.environ.get("ONLY", "") in case.__name__:
        print(case.__name__, flush=True)
        case()
