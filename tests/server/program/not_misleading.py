"""Commands that probably do something else than their user expects say so, and still do it."""

import re
from pathlib import Path

from harness.servers import crocket, exits, screen, servers


def warns(pattern, command, **more):
    done = crocket(command, **more)
    assert re.search(f"^crocket: warning: .*{pattern}", done.stderr, re.M), done
    return done.stdout


def is_silent(command, **more):
    assert crocket(command, **more).stderr == "", command


Path("home.conf").write_text("storePathRootDir=~/store\n")
assert "is valid" in warns("storePathRootDir=~/store is taken literally", "server --check-config -c home.conf")
warns("is taken literally", "server --check-config --set storePathCommitLog=/data/${NAME}/log")
warns("--data=~/store is taken literally", "server --check-config --data=~/store")
is_silent("server --check-config --data /data/a~b")
assert "is a pipe" in crocket("server --check-config -c /dev/stdin", input="fileReservedTime=1\n", check=False).stderr

servers.start("server", "server", mappedFileSizeCommitLog=1 << 20)
crocket("create topic orders")

DOCUMENT = '{\n  "order": 17\n}\n'
assert warns("--whole", "send orders", input=DOCUMENT).count("SEND_OK") == 3
for shape in "[\n1\n]\n", '[{\n"a": 1\n}]\n', '{ "a": 1,\n"b": 2 }\n', "\n" + DOCUMENT, "\ufeff" + DOCUMENT:
    warns("--whole", "send orders", input=shape)
is_silent("send orders --whole", input=DOCUMENT)
is_silent("send orders", input='{"order": 17}\n{"order": 18}\n')

warns("--order KEY keeps them in order", "send orders --key a -m 1 -m 2 -m 3")
is_silent("send orders --key a -m 1")
is_silent("send orders --key a --order a -m 1 -m 2")
is_silent("send orders --key a --queue 0 -m 1 -m 2")

crocket("send orders --order order-17 -m paid")
exits(1, "not those of --order", "where order-17")

# Scripts keep the line that they read.
for options, result in {
    "--delay 1h": "delayed",
    "--delay-level 18": "delayed",
    "--transaction": "committed",
    "--transaction rollback": "rolled back: nobody will receive it",
    "--transaction unknown": "its transaction is open",
}.items():
    assert re.fullmatch(rf"\w+  SEND_OK  {result}\n", screen(f"send orders -m x {options}")), options
    assert re.fullmatch(r"\w+  SEND_OK  \S+:\d+:\d+\n", crocket(f"send orders -m x {options}").stdout), options
assert re.fullmatch(r"\w+  SEND_OK  \S+:\d+:\d+\n", screen("send orders -m x"))

Path("quotes.yml").write_text("users:\n  a: {consume: [%DLQ%g]}\n")
exits(1, "line 2: .*put it in quotes", "apply -f quotes.yml")
exits(1, "there is no file hi. To send a text: crocket send orders -m TEXT", "send orders hi")
