"""An unread message of a lite topic outlives its log file. A bucket could not serve it, so the broker refuses to start with one."""

import json
import os
from pathlib import Path

from harness.machines import until
from harness.protocols.remoting import Remoting
from harness.servers import NAMES, START_S, crocket, lines, servers

CREATE_GROUP = 200
KEYS = dict(enableLmq="true", enableMultiDispatch="true", fileReservedTime=0, mappedFileSizeCommitLog=1 << 20, deleteCommitLogFilesInterval=0)

server = servers.start("server", "server --data data", **KEYS)
client = Remoting(NAMES)
crocket("admin updateTopic -c DefaultCluster -t chats -r 1 -w 1 -a +message.type=LITE")
client.at(client.writer("chats"), CREATE_GROUP, {}, json.dumps(dict(groupName="readers", attributes={"+lite.bind.topic": "chats"})).encode())
assert not list(client.consume_lite("chats", "readers", "session"))
client.send("chats", "hello", lite="session")
crocket("send filler -q", input=lines(1, 50, 50000))
until(lambda: crocket("admin deleteExpiredCommitLog -c DefaultCluster") and not Path(f"data/commitlog/{0:020}").exists(), 60, "the log expires")
server.end()

os.mkdir("bucket")
refused = servers.spawn("server", "server --data data --listen 127.0.0.1", **KEYS, tieredStoreEnable="true", tieredStoreFilePath=Path("bucket").resolve())
assert refused.wait(START_S) == 1 and "has messages of lite topics" in refused.log(), refused.log()

servers.start("server", "server --data data", **KEYS)
client = Remoting(NAMES)
until(lambda: [message.body for message in client.consume_lite("chats", "readers", "session")] == ["hello"], 60, "the subscriber gets it")
