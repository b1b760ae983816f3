"""A dry run quotes exactly what the real command then prints, or says that only the servers can tell."""

import re
import textwrap

from harness.servers import crocket, printed, servers

C = "-c DefaultCluster"
FORESEEN = f"""
    admin updateTopic {C} -t other -r 2 -w 2 -o true
    admin updateTopicPerm {C} -t other -p 4
    admin updateOrderConf -t other -m put -v broker-a:1
    admin deleteTopic {C} -t other
    admin updateSubGroup {C} -g shop -r 3
    admin setConsumeMode {C} -t orders -g shop -m POP
    admin resetOffsetByTime -g shop -t orders -s 0
    admin resetOffsetByTime -g shop -t orders -s 0 -b 127.0.0.1:10911 -q 0 -o 1
    admin skipAccumulatedMessage -g shop -t orders -f false
    admin skipAccumulatedMessage -g shop -t orders
    admin cloneGroupOffset -s shop -d clone -t orders -o true
    admin deleteSubGroup {C} -g shop -r true
    admin purgeTopic -t orders
    admin updateBrokerConfig {C} -k defaultQueryMaxNum -v 7
    admin updateNamesrvConfig -k orderMessageEnable -v true
    admin updateKvConfig -s own -k colour -v blue
    admin deleteKvConfig -s own -k colour
    admin cleanExpiredCQ {C}
    admin createUser {C} -u ann -p secret
    admin createAcl {C} -s User:ann -r Topic:orders -a Pub -d Allow
    admin deleteAcl {C} -s User:ann
    admin deleteUser {C} -u ann
"""
UNFORESEEN = """
    admin sendMessage -t orders -p hello
    admin wipeWritePerm -b broker-a
    admin emptyTrash
    admin recheckTransactions
"""


def lines_of(text):
    return [line.strip() for line in text.strip().splitlines()]


servers.start("server", "server")
for line in ("create topic orders --queues 2", "create group clone", *["send orders -m paid"] * 6):
    crocket(line)

for line in lines_of(FORESEEN):
    dry, as_json = crocket(f"{line} --dry-run").stdout, printed(f"{line} --dry-run")
    quoted = dry.partition("The real command would print:\n")[2].rpartition("Dry run: nothing")[0]
    real = re.sub(r"(?m)^\w+: in effect now.*\n", "", crocket(line).stdout)  # a server's remark on a setting
    assert quoted == textwrap.indent(real, "    ") != "", (line, dry, real)
    assert as_json["summary"], (line, as_json)

for line in lines_of(UNFORESEEN):
    assert "results that only the servers can tell.\nDry run: nothing" in crocket(f"{line} --dry-run").stdout, line
    assert "summary" not in printed(f"{line} --dry-run"), line
