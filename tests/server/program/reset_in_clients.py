"""With useServerSideResetOffset=false each consumer is told its new offsets in the format that its library reads."""

import json
import struct

from harness.protocols import frames
from harness.protocols.remoting import COMMIT, HEARTBEAT
from harness.servers import crocket, servers

RESET = 220


class Consumer(frames.Connection):
    def __init__(self, language):
        super().__init__("127.0.0.1:10911")
        self.language = language
        consumer = dict(groupName="billing", subscriptionDataSet=[dict(topic="orders", subString="*")])
        self.ask(HEARTBEAT, {}, json.dumps(dict(clientID=language, consumerDataSet=[consumer])).encode())
        self.ask(COMMIT, dict(consumerGroup="billing", topic="orders", queueId=0, commitOffset=0))

    def frame(self, code, fields, body=b""):
        whole = super().frame(code, fields, body)
        head = whole[8 : len(whole) - len(body)].replace(b"JAVA", self.language.encode())
        return struct.pack(">II", 4 + len(head) + len(body), len(head)) + head + body

    def told(self):
        while True:
            head, body = self.receive()
            if head["code"] == RESET:
                return "list" if body.startswith(b'{"offsetTable":[') else "map"


servers.start("broker", "server --data data", useServerSideResetOffset="false", mappedFileSizeCommitLog=1 << 20)
crocket("admin updateTopic -c DefaultCluster -t orders -r 1 -w 1")
consumers = [Consumer(language) for language in ("JAVA", "CPP", "PYTHON")]
for option, wanted in ("", ["map", "list", "map"]), ("--cplus", ["map", "list", "list"]):
    crocket(f"admin resetOffsetByTime -g billing -t orders -s now {option}")
    got = [consumer.told() for consumer in consumers]
    assert got == wanted, (option, got)
