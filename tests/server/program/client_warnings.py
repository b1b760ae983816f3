"""A protected context whose servers are named another way, and input files that would be misread in silence."""

import json
import os
from pathlib import Path

from harness.servers import NAMES, crocket, output, says, servers, will_say

READ = "tail orders --from-beginning --end"


def script(command, **variables):
    return crocket(command, check=False, start_new_session=True, env={**os.environ, **variables})


def edited_export():
    export = crocket(f"{READ} --json").stdout
    for text, warns in ((export, False), ('{"order": 1}\n', False), ("\n" + export, True), (export.replace('"msgId"', '"id"'), True)):
        assert ("becomes a body" in output("send copies --json", input=text)) == warns, text
    assert "warning" not in output("send copies --json --raw", input="\n" + export)


def lists():
    for command, entry, member in (("updateTopicList", {"topicName": "t"}, "readQueueNums"), ("updateSubGroupList", {"groupName": "g"}, "retryMaxTimes")):
        for value, is_refused in (("n/a", True), (float("nan"), True), (None, True), (4, False), ("4", False)):
            Path("list.json").write_text(json.dumps([{**entry, member: value}]))
            done = crocket(f"admin {command} -c DefaultCluster -f list.json", check=False)
            assert (done.returncode != 0) == (f"{member} of" in done.stderr) == is_refused, done


def protected_context():
    crocket(f"context add prod -n 127.0.0.1:1;{NAMES} --protected")
    crocket("context use prod")
    for command in ("purge topic orders", "delete topic orders", "admin deleteTopic -c DefaultCluster -t orders", "mqadmin purgetopic -t orders"):
        for done in (script(command), script(command, NAMESRV_ADDR="localhost:9876"), script(f"{command} -n {NAMES};127.0.0.1:2", NAMESRV_ADDR="")):
            assert done.returncode == 1 and "prod is protected" in done.stderr, done
    says("lamp", READ)
    assert script("purge topic orders --dry-run").returncode == 0
    assert script("topics").stderr == ""
    for command in ("create group billing", "send orders -m delete"):
        done = script(command)
        assert done.returncode == 0 and done.stderr.count("changes the protected context prod") == 1, done
    assert script("purge topic orders --yes").returncode == 0
    assert "lamp" not in output(READ)
    crocket("context add prod -n 127.0.0.1:1 --protected")
    done = script("delete topic orders")
    assert done.returncode == 0 and "protected" not in done.stderr, done


os.environ.update(NAMESRV_ADDR=NAMES, XDG_CONFIG_HOME=str(Path("config").resolve()))
servers.start("one", "server --data data", mappedFileSizeCommitLog=1 << 20)
crocket("send orders -m lamp")
will_say("lamp", READ)
edited_export()
lists()
protected_context()
