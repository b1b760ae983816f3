"""By default no transaction is given up. Its rare checks, its finding and an operator's decisions outlast the death of the master."""

import os
import time
from functools import partial

from harness.machines import until
from harness.peers import await_in_sync, master_of, start_cluster, start_machine
from harness.protocols import patiently
from harness.protocols.remoting import CHECK, HEARTBEAT, Remoting
from harness.servers import START_S, crocket, exits, output, printed, servers, will_say

SLOW = "admin updateBrokerConfig -c DefaultCluster -k transactionCheckInterval -v 2000"  # so that a pause lasts four minutes
KEYS = "committed", "rolled-back", "answered"


def listed():
    return {row["keys"]: row for row in printed("admin listTransactions -t orders")["transactions"]}


def checks():
    return {key: row["checks"] for key, row in listed().items()}


def stay_silent():
    """Is a producer whose check does not know the outcome. Returns how many checks have come."""
    broker = client.writer("orders")
    client.at(broker, HEARTBEAT, {}, b'{"clientID":"silent","producerDataSet":[{"groupName":"orders"}],"consumerDataSet":[]}')
    return sum(code == CHECK for code, _, _ in client.connections[broker.address].take_requests())


def delivered():
    return sorted(output("tail orders --from-beginning --end --format %k\\n").split())


def kill_master():
    number = int(master_of("broker-a").partition(":")[0][-1])
    servers[number].crash()
    will_say(f"broker-a +0 +127.0.0.[^{number}]:", "admin clusterList")
    start_machine(number, transactionTimeOut=0)
    await_in_sync()


start_cluster(transactionTimeOut=0)
crocket("admin updateBrokerConfig -c DefaultCluster -k transactionCheckInterval -v 100")
crocket(f"admin updateTopic -b {master_of('broker-a')} -t orders -r 1 -w 1")
client = Remoting(os.environ["NAMESRV_ADDR"])
for key in KEYS:
    patiently(partial(client.send, "orders", key, half=True, key=key))
until(lambda: stay_silent() >= 0 and min(checks().values()) >= 15, START_S, "each transaction is checked 15 times")
crocket(SLOW)
before = checks()
exits(1, "still open after 15 checks, the oldest of the producer group orders", "doctor", 30)

exits(2, "needs the id", "admin rollbackTransaction --msgId=")
exits(1, "no open transaction has the id", "admin commitTransaction -i unknown")
ids = {key: row["id"] for key, row in listed().items()}
exits(0, "decide transaction", f"admin commitTransaction -i {ids['committed']} --dry-run")
assert set(listed()) == set(KEYS) and delivered() == []
exits(0, "committed the transaction", f"admin commitTransaction -i {ids['committed']}")
exits(0, "rolled back the transaction", f"admin rollbackTransaction -i {ids['rolled-back']}")
kill_master()

# The finding proves that the new master has searched while a producer was there to be asked.
client.close()
patiently(stay_silent)
time.sleep(3)
exits(1, "still open after 15 checks", "doctor", 30)
assert patiently(stay_silent) == 0 and checks() == {"answered": before["answered"]}, checks()
assert delivered() == ["committed"]
exits(1, "no open transaction has the id", f"admin commitTransaction -i {ids['rolled-back']}")


def is_answered():
    crocket("admin recheckTransactions")
    patiently(lambda: client.answer_checks("orders", lambda body: True))
    return not listed()


until(is_answered, 30, "the producer is asked at the operator's request")
assert delivered() == ["answered", "committed"]
until(lambda: "15 checks" not in output("doctor"), 30, "the finding ends")
assert "given up" not in output("admin listDiscards")
