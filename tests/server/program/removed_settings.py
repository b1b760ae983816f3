"""What was removed from a broker does not come back with a copy from another one, which the removal reaches later."""

import json
import os
import socket
import struct
from contextlib import closing, suppress
from pathlib import Path
from threading import Thread

from harness.machines import until
from harness.protocols import frames
from harness.servers import NAMES, crocket, servers
from server.program.support.change_table import GROUPS, MODES, Server

A, B, RELAY = Server("127.0.0.1:10911"), Server("127.0.0.1:10931"), Server("127.0.0.2:10931")
UPDATE_GROUP, DELETE_GROUP, DELETE_TOPIC, FORBID = 200, 207, 215, 353
os.environ["NAMESRV_ADDR"] = NAMES
before_next_read = []


def admin(line):
    return crocket(f"admin {line}").stdout


def start(process, name, address, **keys):
    host, port = address.split(":")
    command = f"broker --data {process} --advertise {host} --broker-port {port} --grpc-port -1 --console-port -1 -n {NAMES}"
    servers.start(process, command, brokerName=name, haListenPort=int(port) + 1, mappedFileSizeCommitLog=1 << 20, **keys)
    until(lambda: address in admin("clusterList"), 60, f"{process} registers")


def pass_responses(broker, client):
    with suppress(OSError):
        while data := broker.recv(1 << 16):
            client.sendall(data)


def pass_requests(client):
    with suppress(OSError), closing(client), socket.create_connection(("127.0.0.1", 10931)) as broker:
        Thread(target=pass_responses, args=(broker, client), daemon=True).start()
        while True:
            size = frames.read_exactly(client, 4)
            frame = frames.read_exactly(client, int.from_bytes(size, "big"))
            head = frame[4 : 4 + int.from_bytes(frame[1:4], "big")]
            code = struct.unpack_from(">h", head)[0] if frame[0] else json.loads(head)["code"]
            if code == GROUPS and before_next_read:
                before_next_read.pop()()
            broker.sendall(size + frame)


def relay(listener):
    while True:
        Thread(target=pass_requests, args=(listener.accept()[0],), daemon=True).start()


def add_settings(broker, prefix):
    for name, options in dict(deleted="-r 3", limited="--attributes +consume.rate=9", disabled="-s false").items():
        admin(f"updateSubGroup -b {broker.address} -g {prefix}-{name} {options}")


def remove_settings(broker, prefix):
    """Starts no tool, since the one at the relay waits only for seconds."""
    broker.ask(DELETE_GROUP, groupName=f"{prefix}-deleted")
    broker.ask(UPDATE_GROUP, json.dumps(dict(groupName=f"{prefix}-limited", attributes={"-consume.rate": ""})).encode())
    broker.ask(UPDATE_GROUP, json.dumps(dict(groupName=f"{prefix}-disabled", consumeEnable=True)).encode())


def check_b(prefix):
    deleted, limited, disabled = (B.consumers(f"{prefix}-{name}") for name in ("deleted", "limited", "disabled"))
    assert not deleted and not limited.get("attributes") and disabled["consumeEnable"], (deleted, limited, disabled)
    assert B.consumers(f"{prefix}-kept")["retryMaxTimes"] == 5


def a_new_broker_takes_nothing_that_was_removed_from_it():
    add_settings(A, "new")
    admin(f"updateSubGroup -b {A.address} -g new-kept -r 5")
    for topic in "orders", "gone":
        admin(f"updateTopic -b {A.address} -t {topic}")
    admin(f"setConsumeMode -b {A.address} -t gone -g new-kept -m POP")
    for group in "new-deleted", "new-limited", "new-kept":
        A.ask(FORBID, group=group, topic="orders", readable=False)
        admin(f"setConsumeMode -b {A.address} -t orders -g {group} -m POP")
    servers["a"].end()  # b asks until a has a master again
    start("b", "b", RELAY.address)
    add_settings(B, "new")
    remove_settings(B, "new")
    B.ask(FORBID, group="new-limited", topic="orders", readable=True)
    admin(f"updateTopic -b {B.address} -t gone")
    B.ask(DELETE_TOPIC, topic="gone")
    start("a", "a", A.address)
    until(lambda: "took the settings" in servers["b"].log() and not is_taking(), 60, "b takes the settings")
    check_b("new")
    assert set(B.json(GROUPS)["forbiddenTable"]) == {"new-kept"}
    modes = B.json(MODES)["messageRequestModeMap"]
    assert set(modes) == {"orders"} and set(modes["orders"]) == {"new-limited", "new-kept"}, modes


def is_taking():
    with suppress(OSError):  # a thread has ended meanwhile
        return any(file.read_text() == "new-broker\n" for file in Path(f"/proc/{servers['b'].pid}/task").glob("*/comm"))
    return True


def a_topic_brings_nothing_that_is_removed_meanwhile():
    for broker in A, B:
        add_settings(broker, "moved")
    admin(f"updateSubGroup -b {A.address} -g moved-kept -r 5")
    before_next_read.append(lambda: [remove_settings(broker, "moved") for broker in (A, B)])
    admin(f"updateTopic -b {RELAY.address} -t orders")
    assert not before_next_read
    check_b("moved")


Thread(target=relay, args=(socket.create_server(("127.0.0.2", 10931)),), daemon=True).start()
servers.start("names", "namesrv --data names --console-port -1")
start("slave", "a", "127.0.0.1:10921", brokerId=1, brokerRole="SLAVE")
start("a", "a", A.address)
a_new_broker_takes_nothing_that_was_removed_from_it()
a_topic_brings_nothing_that_is_removed_meanwhile()
