"""Commands and console calls that change users, topics and groups succeed at the first try while masters are switched and a machine dies, and
what they report holds. Without a majority they fail, and name the replica group."""
# label: patient

import re
import time
from concurrent.futures import ThreadPoolExecutor

from harness.peers import await_in_sync, master_of, start_cluster
from harness.servers import crocket, output, page, says, servers

STAYS = "127.0.0.3"  # the machine that does not die
ends = False


def carriers(topic):
    return re.findall(rf"^{topic} +(\S+) +[1-9]", output(f"admin scale {topic}"), re.M)


def change_users(n):
    crocket(f"admin createUser -c DefaultCluster -u kept-{n} -p secret")
    crocket(f"admin createUser -b {STAYS}:10911 -u deleted-{n} -p secret")
    crocket(f"admin createAcl -b {STAYS}:10911 -s User:kept-{n} -r Topic:allowed-{n} -a Pub -d Allow")
    crocket(f"admin deleteUser -b {STAYS}:10911 -u deleted-{n}")


def change_settings(n):
    crocket(f"admin updateTopic -c DefaultCluster -t compacted-{n} -r 1 -w 1 -a +cleanup.policy=COMPACTION")
    crocket("admin updateTopic -c DefaultCluster -t settings -r 1 -w 1 -a +reserve.time=100")
    crocket("admin updateTopic -c DefaultCluster -t settings -a -reserve.time")
    crocket(f"admin updateSubGroup -c DefaultCluster -g group-{n}")
    said = says("^# status 200", page(f"{STAYS}:8080/api/group/create", f'{{"name":"console-{n}"}}'))
    assert '"error"' not in said, said


def move_topics(_):
    for broker in "broker-a", "broker-b":
        for topic in "plain", "ordered":
            crocket(f"admin scale {topic} --brokers {broker} -w 0")


def repeat(work):
    rounds = 0
    while rounds == 0 or not ends:
        work(rounds)
        rounds += 1
        time.sleep(0.05)
    return rounds


start_cluster()
crocket(f"admin updateTopic -b {master_of('broker-a')} -t plain -r 2 -w 2")
crocket(f"admin updateTopic -b {master_of('broker-a')} -t ordered -r 2 -w 2 -a +message.type=FIFO")
crocket("admin updateSubGroup -c DefaultCluster -g stopped")
crocket("admin resetOffsetByTime -g stopped -t plain -s now")
workers = ThreadPoolExecutor().map(repeat, (change_users, change_settings, move_topics))
try:
    for group in ("broker-a", "broker-b") * 2:
        time.sleep(0.5)
        await_in_sync()
        former = master_of(group)
        crocket(f"admin switchMaster -b {group}")
        crocket(f"admin updateSubGroup -b {former} -g at-former")
    await_in_sync()
    dies = 1 if master_of("broker-a") == "127.0.0.1:10911" else 2
    servers[dies].kill()
    crocket(f"admin createUser -b {STAYS}:10911 -u late -p secret")
finally:
    ends = True
user_rounds, setting_rounds, _ = workers

users, policies = (crocket(f"admin {command} -b {master_of('broker-a')}").stdout for command in ("listUser", "listAcl"))
assert users.count("\nkept-") == user_rounds and "\nlate" in users and "\ndeleted-" not in users, users
assert policies.count("allowed-") == user_rounds, policies
for n in range(setting_rounds):
    assert carriers(f"compacted-{n}") == ["broker-a", "broker-b", "broker-c"], n
assert carriers("plain") == carriers("ordered") == ["broker-b"]
says("^plain +broker-b", "admin consumerProgress -g stopped -t plain")

# The last machine cannot elect a master.
servers[3 - dies].crash()
refused = servers.spawn("refused", "admin updateTopic -c DefaultCluster -t refused")
assert refused.wait(60) == 1
says("failed: .*(no master of broker-|broker-. has no master)", refused.log)
