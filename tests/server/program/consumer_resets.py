"""A server survives consumers whose connections break while it writes the responses to their pulls."""

import signal

from harness.machines import suspend
from harness.protocols import frames
from harness.protocols.remoting import PULL
from harness.servers import crocket, lines, servers

BROKER, PATIENCE_S = "127.0.0.1:10911", 120
FIELDS = dict(
    consumerGroup="g", topic="t", queueId=0, queueOffset=0, maxMsgNums=4, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0
)

server = servers.start("server", "server --data data", mappedFileSizeCommitLog=1 << 20)
crocket(f"admin updateTopic -b {BROKER} -t t -r 1 -w 1")
crocket("send t", input=lines(1, 4, 3500))
for _ in range(30):
    connection = frames.Connection(BROKER, PATIENCE_S)
    connection.ask(PULL, dict(FIELDS, subscription="*"))
    suspend(server)
    connection.socket.sendall(b"".join(connection.frame(PULL, dict(FIELDS, subscription="*")) for _ in range(100)))
    connection.close()
    server.send_signal(signal.SIGCONT)
assert server.end() == 0
