"""Two of three machines are lost. An empty one waits, doctor advises --recover-cluster, and that says what may be missing before it changes
anything. A lost machine that comes back is refused."""

import json
import re
from pathlib import Path

from harness.machines import until
from harness.peers import await_replicas, disk_command, start_cluster, start_disk
from harness.servers import crocket, lines, says, servers, will_say

NEW = (3, 4, 5)
ADVICE = "on 127.0.0.3 with --recover-cluster"


def first_advice():
    return json.loads(crocket("doctor --json", check=False).stdout or "{}").get("findings", [])[:1]


def has_one_problem():
    said = crocket("doctor", check=False).stdout
    return said.count("PROBLEM") == 1 and "has been gone" in said and "cleanGoneBrokers" not in said


start_cluster(slowMasterStepsAside=False)
crocket("create topic orders")
crocket("send orders", input=lines(1, 30))
recover = f"{disk_command(3, 3, (1, 2, 3))} --recover-cluster"
will_say("the cluster has a majority", recover)
former_id = Path("data3/controller/n2/clusterId").read_text()

servers[1].crash()
servers[2].crash()
will_say(ADVICE, first_advice)
until(has_one_problem, 60, "doctor reports one problem, and does not advise forgetting brokers")
servers[3].end()
for number in 3, 5:
    start_disk(number, number, NEW).wait_until_ready()
will_say("too few of the machines that have its data", servers[5].log)
will_say(ADVICE, first_advice)

report = says("nothing was changed", recover)
assert len(re.findall(r"broker-[abc]: has the messages up to \d{4}-", report)) == 3, report
assert not Path("data3/controller/recover").exists()
crocket(f"{recover} --accept-loss")
servers[3].end()
ahead = {"offsetTable": {"orders@shop": {"0": 1000}}}  # of a group that has read more from the others
Path("data3/broker-a/config/consumerOffset.json").write_text(json.dumps(ahead))
will_say("No response from 127.0.0.3", servers[5].log)
start_disk(3, 3, NEW).wait_until_ready()
assert Path("data3/controller/n2/clusterId").read_text() != former_id
assert Path("data3/broker-a/abort").read_text().startswith("copied")  # so running consumers are set back, as after a restore
servers[3].end()
Path("data3/controller/n2").rename("data3/controller/n2.recovered")  # as if that start had been interrupted
Path("data3/controller/recover").write_text("1\n")
start_disk(3, 3, NEW).wait_until_ready()
start_disk(4, 4, NEW)
await_replicas(NEW)
will_say("group shop had consumed topic orders queue 0 up to 1000", servers[3].log)
will_say("^Nothing found", "doctor")
crocket("send orders -m 31")
assert set(crocket("tail orders --from-beginning --end --raw").stdout.split()) == set(lines(1, 31).split())

servers[4].end()
start_disk(1, 4, NEW)
will_say("the machine 127.0.0.4 has the data of another cluster", "doctor")
