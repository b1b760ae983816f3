"""The command send goes on with another broker when one dies while it reads its input, or closes the connection of a send."""

import socket
import subprocess
import threading

from harness.brokers import SMALL, await_count, start_broker, start_name_server, stored
from harness.machines import until
from harness.servers import CROCKET, START_S, crocket, lines, servers

start_name_server()
start_broker("stays", "stays")
start_broker("dies", "dies", 10921)
crocket("admin updateTopic -c DefaultCluster -t T -r 2 -w 2")
await_count(4, '"brokerName"', "admin topicRoute -t T")

sender = subprocess.Popen([CROCKET, "send", "T"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
sender.stdin.write(lines(1, 8))
sender.stdin.flush()
until(lambda: len(stored("T")) == 8, 90, "the first messages are stored")
servers["dies"].crash()
await_count(0, "^DefaultCluster +dies ", "admin clusterList")
sent, _ = sender.communicate(lines(9, 16), START_S)
assert sender.returncode == 0, sent
assert " dies:" in sent, sent
assert sum(" stays:" in line for line in sent.splitlines()[-8:]) == 8, sent


def close_connections(listener):
    """As a server does that stops before it has read them."""
    while True:
        with listener.accept()[0] as connection:
            connection.recv(1)


servers.start("closes", "broker --data closes --listen 127.0.0.1 --advertise 127.0.0.2 --broker-port 10931 --grpc-port -1", brokerName="closes", **SMALL)
threading.Thread(target=close_connections, args=[socket.create_server(("127.0.0.2", 10931))], daemon=True).start()
for port in 10911, 10931:
    crocket(f"admin updateTopic -b 127.0.0.1:{port} -t U -r 1 -w 1")
await_count(4, '"brokerName"', "admin topicRoute -t U")
done = crocket("send U", input=lines(1, 3))
assert "may be stored twice" in done.stderr, done.stderr
assert done.stdout.count(" stays:") == 3, done.stdout
