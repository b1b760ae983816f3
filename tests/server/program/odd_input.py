"""Bytes that are not UTF-8, escape codes and extreme times of clients are refused or shown harmlessly, and secrets are not shown."""

import json
import struct
import subprocess
import time
import urllib.request

from harness.machines import until
from harness.protocols import frames
from harness.servers import CROCKET, NAMES, servers
from harness.users import as_admin, environment
from server.tenants.checks import run_checks, send_fields
from server.tenants.clients import Grpc
from server.tenants.deployment import CONSOLE, CONTROLLER

BROKER, GRPC, ADMIN = "127.0.0.1:10911", 8081, 8082
INVALID_PARAMETER = 29
LATIN = "h\udcf6st"  # the byte F6
ESCAPES = "\x1b[31m\x9b\nFORGED"
MOST = 2**63 - 1


def raw(value):
    return json.dumps(value, ensure_ascii=False).encode(errors="surrogateescape")


class Client(frames.Connection):
    def __init__(self, address=BROKER):
        super().__init__(address, 60)

    def frame(self, code, fields, body=b""):
        self.number += 1
        head = raw(dict(code=code, flag=0, version=self.version, opaque=self.number, extFields={k: frames.field_text(v) for k, v in fields.items()}))
        return struct.pack(">II", 4 + len(head) + len(body), len(head)) + head + body

    def refuses(self, code, fields, body=b""):
        self.ask(code, fields, body, [INVALID_PARAMETER])


def heartbeat(client, group="G", producers="P", expression="*"):
    subscription = dict(topic="T", subString=expression, subVersion=1)
    consumer = dict(groupName=group, consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", consumeFromWhere=expression, subscriptionDataSet=[subscription])
    return raw(dict(clientID=client, producerDataSet=[dict(groupName=producers)], consumerDataSet=[consumer]))


def start():
    keys = dict(brokerName="broker-a", mappedFileSizeCommitLog=16 << 20, enableLmq="true", enableMultiDispatch="true", grpcAdminServerEnable="true", grpcAdminServerPort=ADMIN, metricsExporterNames="BOTH")
    secrets = dict(metricsGrpcExporterHeader="Authorization:TOKEN", ossSecretKey="TOKEN", objectStoreSecretKey="TOKEN")
    servers.spawn("server", f"server --data data --advertise 127.0.0.1 --console-port {CONSOLE}", **keys | secrets)
    servers.spawn("controller", "controller --data controller --listen 127.0.0.1")
    servers["server"].wait_until_ready()
    servers["controller"].wait_until_ready()
    as_admin("updateTopic", "-b", BROKER, "-t", "T", "-r", "1", "-w", "1")
    as_admin("updateTopic", "-b", BROKER, "-t", "L", "-a", "+message.type=LITE")
    as_admin("updateSubGroup", "-b", BROKER, "-g", "G")
    as_admin("updateSubGroup", "-b", BROKER, "-g", "GL", "--attributes", "+lite.bind.topic=L")


def names_have_to_be_utf8():
    client = Client()
    for name in (LATIN, "\udced\udca0\udc80", "\udce0\udc80\udc80"):  # also a surrogate, and an overlong form
        client.refuses(34, {}, heartbeat(name))
        client.refuses(34, {}, heartbeat("c", producers=name))
        client.refuses(310, send_fields("T") | {"a": name}, b"x")
        client.refuses(3001, dict(username=name), raw(dict(password="p")))
        client.refuses(200071, {}, raw(dict(subscriptionSet=[dict(action="PARTIAL_ADD", clientId="c", group="GL", topic="L", liteTopicSet=[name])])))
        client.refuses(401, {}, raw(dict(topic="T", consumerGroup=name, mode="POP")))
        Client(NAMES).refuses(100, dict(namespace="n", key=name, value="v"))
    client.ask(310, send_fields("L", f"__LITE_TOPIC\x01{LATIN}\x02"), b"x", [13, INVALID_PARAMETER])
    client.ask(25, {}, b"regionId=h\xf6st", [1, INVALID_PARAMETER])


def a_controller_goes_on_after_an_odd_address():
    client, who = Client(CONTROLLER), dict(clusterName="DefaultCluster", brokerName="broker-b")
    until(lambda: client.ask(1013, who | dict(appliedBrokerId=1, registerCheckCode="x"), good=frames.ANY_CODE)[0] == 0, 60, "the controller leads")
    client.refuses(1003, who | dict(brokerId=1, brokerAddress=f"{LATIN}:10911"))
    client.refuses(904, who | dict(brokerId=1, brokerAddr="a:1", heartbeatTimeoutMills=MOST))
    client.ask(1004, who)


def properties_are_accepted_and_leave_the_metrics_valid():
    client = Client()
    sent = client.ask(310, send_fields("T", f"RETRY_TOPIC\x01{LATIN}\x02"), b"x")[1]
    client.ask(36, dict(group="G", offset=int(sent["msgId"][16:], 16), delayLevel=-1, maxReconsumeTimes=0))
    client.ask(34, {}, heartbeat("c", expression=LATIN))
    page = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{CONSOLE}/metrics").read().decode()
    assert any("dlq" in line and 'topic="T"' in line for line in page.splitlines())
    assert "\ufffd" in as_admin("queryMsgById", "-i", sent["msgId"], "-t", "T", "--json")


def times_are_checked():
    client, now = Client(), int(time.time() * 1000)
    for topic, group, code in (("T", "G", 200050), ("L", "GL", 200070)):
        pop = dict(consumerGroup=group, topic=topic, queueId=-1, maxMsgNums=1, maxMsgNum=1, clientId="c", invisibleTime=1000, pollTime=0, bornTime=now)
        for name in ("bornTime", "pollTime", "invisibleTime"):
            for value in (MOST, -MOST - 1):
                client.refuses(code, pop | {name: value})
    about = dict(consumerGroup="G", topic="T", queueId=0, offset=0)
    client.refuses(200051, about | dict(extraInfo=f"0 {MOST} 1000 0 0 broker-a 0 0"))
    client.refuses(200053, about | dict(extraInfo=f"0 {now} 1000 0 0 broker-a 0 0", invisibleTime=MOST))
    client.refuses(200151, {}, raw(dict(brokerName="broker-a", acks=[dict(c="G", t="T", r="0", so=0, q=0, rq=0, pt=MOST, it=1000, b="AQ==")])))


def a_subscription_needs_a_topic():
    consumer = Grpc(GRPC, "anyone")
    assert consumer.settings({2: {1: 3, 6: {1: {2: "G"}, 2: {2: {1: 1, 2: "*"}}}}})[1] == []
    assert Grpc(ADMIN, "anyone", "admin").call("ListConsumerConnection", {2: {2: "G"}, 3: {2: "T"}})


def secrets_are_not_shown():
    assert b"TOKEN" not in Client().ask(26, {})[2]


def clients_cannot_write_to_a_terminal():
    clients = [Client() for _ in range(3)]
    for client, name, expression in zip(clients, "aab", ("x", "y", "z"), strict=False):
        client.ask(34, {}, heartbeat(name + ESCAPES, expression=expression + ESCAPES))
    clients[0].ask(310, send_fields("T", frames.properties_text({"UNIQ_KEY": "id" + ESCAPES, "name" + ESCAPES: ESCAPES})), b"x")
    as_admin("updateTopic", "-b", BROKER, "-t", "copy", "-a", "+mirror.role=copy")
    clients[0].ask(7700014, dict(source="x"), raw(dict(lags=[dict(topic="copy", ms=99000, reason=ESCAPES)])))
    until(lambda: b"FORGED" in clients[0].ask(28, {})[2], 60, "the broker reports the reason")
    shown = ["admin consumerConnection -g G", "admin printMsg -t T", "admin printMsgByQueue -t T -a broker-a -i 0 -p true", "admin consumeMessage -t T",
             f"admin brokerStatus -b {BROKER}", "store dump data", "doctor"]
    for command in [*shown, "admin printMsg -t T --json", "admin consumerConnection -g G --json"]:
        done = subprocess.run([CROCKET, *command.split()], capture_output=True, timeout=120, env=environment("anyone"))
        text = (done.stdout + done.stderr).decode()
        assert "FORGED" in text or command == "doctor", (command, text)
        assert "\x1b" not in text and "\x9b" not in text and not any(line.startswith("FORGED") for line in text.split("\n")), (command, text)


run_checks(
    [
        start,
        names_have_to_be_utf8,
        a_controller_goes_on_after_an_odd_address,
        properties_are_accepted_and_leave_the_metrics_valid,
        times_are_checked,
        a_subscription_needs_a_topic,
        secrets_are_not_shown,
        clients_cannot_write_to_a_terminal,
    ],
)
