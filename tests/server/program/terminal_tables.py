"""In a terminal, tables fit their content and its width, and have plain headings and units. A pipe gets the released columns."""

import re
from pathlib import Path

from harness.servers import NAMES, crocket, lines, says, screen, servers, will_say

LONG = "a-topic-with-a-long-name-" * 5


def shows(command, *patterns, **more):
    """The patterns match in this order."""
    text = rest = screen(command, **more)
    assert not re.search(r"#|\x1b| $", text, re.M), text
    for pattern in patterns:
        found = re.search(pattern, rest, re.M)
        assert found, f"{command} does not show {pattern}:\n{text}"
        rest = rest[found.end() :]
    assert max(map(len, text.splitlines())) <= more.get("columns", 100), text
    return text


servers.start("server", "server", mappedFileSizeCommitLog=1 << 22)
crocket("create topic orders --retention 30d --queues 2")
crocket("send orders -q", input=lines(1, 1233))
crocket("send orders -m lamp --key order-17")
crocket("create group shop --retries 3")
crocket("consume orders -g shop --count 4")
will_say("^shop .* orders", "groups")

AGE = r"(just now|\d+ (s|min) ago)"
shows("topics", r"\ATOPIC   QUEUES  MESSAGES  RETENTION +SIZE  LAST MESSAGE$", rf"^orders       2     1,234  30d +[\d.]+ KiB  {AGE}$")
shows("groups", r"\AGROUP  MEMBERS +LAG  TOPICS$", r"^shop +0  1,2\d\d  orders$")
topic = shows(
    "topic orders",
    r"\ATopic orders\n  messages +1,234$",
    r"^Settings\n  queues +2\n  retention +30d\n  ordered +no\n\n",
    r"^GROUP  MEMBERS +LAG +OUT/S  READ UP TO$",
    r"^BROKER +QUEUE  FIRST OFFSET  NEXT OFFSET  LAST MESSAGE$",
)
assert "reserve" not in topic, topic
shows("group shop", r"\AGroup shop\n  members +0\n  lag +1,2\d\d\n  dead letters +0$", r"^  retries +3$", r"^orders  1,2\d\d$")
shows("where order-17", "^  body: lamp$", r"^GROUP  STATE$", r"^shop   \w")
crocket("send steps --key step --tag paid -m", "\x1b[2J" + "密" * 5000)  # large enough to be compressed
shows("where step", r"^  tag paid, body: \\x1B\[2J密{26}\.\.\.$")
crocket("delete topic steps")
shows("top --once", r"\ABROKER +ID  ADDRESS ", r"^orders .* 1,2\d\d$")

# Rare columns appear when they have something to say.
crocket("pause topic orders")
crocket("set group shop --rate 5/s")
shows("topics", "  PAUSED ", "^orders .* yes ")
shows("groups", "RATE LIMIT$", " 5/s$")

# Only headings and what needs attention have colours.
coloured = screen("topics", NO_COLOR="")
assert "\x1b[1mTOPIC\x1b[0m" in coloured and re.findall(r"\x1b\[33m(\w+)", coloured) == ["yes"], coloured
assert "\x1b" not in screen("topics", NO_COLOR="", TERM="dumb")

# Nothing is cut off.
crocket(f"create topic {LONG}")
for columns in 100, 80:
    rows = shows("topics", columns=columns).splitlines()
    assert "".join(row.split()[0] for row in rows[1:-1]) == LONG, rows
assert LONG in screen("topics", columns=40)

# Users' text stays text, and wide characters keep the columns straight.
for name, keys in ("one", "\x1b[31m"), ("two", "密钥"):
    Path(keys).write_text("accessKey: a\nsecretKey: b\n")
    crocket(f"context add {name} -n {NAMES} --credentials", keys)
shows("context list", r"/\\x1B\[31m  no$", "/密钥 {6}no$", columns=200)
crocket("context remove one")
crocket("context remove two")

says("^#Topic {36}#Queues {7}#Messages {4}#Last 24 h  #Retention  #Ordered  #Paused {10}#Bytes  #Bytes Last Hour$", "topics")
says(r"^orders +2 +1234 +\d+  30d +no +yes +\d+ +\d+$", "topics")
says("^#Broker Name +#QID +#Min Offset +#Max Offset  #Last Stored$", "topic orders")
assert screen("topics --json").startswith('{"topics":[{"topic":')
STATUS = "admin topicStatus -t orders"
in_terminal, piped = (re.sub(r"(?<=Put TPS: ).*", "", text) for text in (screen(STATUS), crocket(STATUS).stdout))  # the rate changes
assert in_terminal == piped, (in_terminal, piped)
