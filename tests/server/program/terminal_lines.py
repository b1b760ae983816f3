"""In a terminal, long lines are wrapped at its width, and lose no word. A pipe gets each in one piece."""

import re

from harness.servers import crocket, output, screen, servers, will_say

LONG = "a-rather-long-name-" * 2


def fits(command, columns=80):
    shown, piped = screen(command, columns=columns), output(command)
    assert max(map(len, piped.splitlines())) > columns >= max(map(len, shown.splitlines())), shown
    assert shown.split() == piped.split(), (shown, piped)
    return shown


for command in "--help", "doctor --help", "server --help", "admin --help", "admin help addShard", "set group --help", "bench --help":
    fits(command)
assert re.search(r"^  -n, --namesrvAddr ADDRS +name servers.*\n {33}\S", fits("doctor --help"), re.M)
assert re.match(r"PROBLEM  .*\n( {9}\S.*\n)+\Z", fits("doctor", 60))

# A command for only one kind explains itself at once, and still completes that kind.
for verb in "resend", "reset":
    assert "--dry-run" in output(f"{verb} --help") == output(f"{verb} group --help")
    assert output(f"completion words crocket {verb} gr").startswith("group")

servers.start("server", "server --data data", brokerName="broker-a", mappedFileSizeCommitLog=1 << 22)
crocket(f"create topic {LONG} --retention 30d")
crocket(f"send {LONG} -m x")
crocket("consume", LONG, "-g", "shop", "--fail", "--max-attempts", "1", "--count", "1")
will_say("became dead letters", "doctor")
shown = fits("doctor")
assert "crocket tail %DLQ%shop --from-beginning --end" in shown and "crocket resend group shop" in shown, shown
will_say(LONG, "history --events")
shown = screen("history --events", columns=80)
assert max(map(len, shown.splitlines())) <= 80 and re.search(r"^ {27}\S", shown, re.M), shown
assert re.match(rf"TOPIC +BROKER .*\n{LONG}  broker-a ", screen(f"admin scale {LONG}"))
assert output(f"admin scale {LONG}").startswith("#Topic")
