"""The command send goes on with another broker when one dies while it reads its input."""

import subprocess

from harness.brokers import await_count, start_broker, start_name_server, stored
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
