"""crocket server --ephemeral keeps to loopback and to its own directory, and leaves nothing behind, however it ends."""

import json
import os
import re
import signal
import subprocess
from pathlib import Path

from harness.machines import run, until
from harness.servers import CROCKET, START_S, crocket, exits
from harness.users import environment

TOP, TMP, KEPT = Path(__file__).parents[3], Path("tmp").absolute(), Path("kept").absolute()
EPHEMERAL = CROCKET, "server", "--ephemeral"
REFUSED = (
    "--data kept",
    "-c kept/file",
    "--peers 127.0.0.1,127.0.0.2,127.0.0.3",
    "--listen 0.0.0.0",
    "-n 127.0.0.1:1",
    "--roles broker",
    "--set storePathRootDir=kept",
    "--set storePathCommitLog=kept",
    "--set kvConfigPath=kept/file",
    "--set bindAddress=0.0.0.0",
    "--set tieredStoreFilePath=kept",
    "--set objectStoreEndpoint=http://127.0.0.1:1",
    "--set controllerStorePath=kept",
)


def start(*command, **more):
    """Returns the process, and the addresses that it prints."""
    process = subprocess.Popen(command, stdout=subprocess.PIPE, **more)
    return process, json.loads(process.stdout.readline())


def await_clean(after):
    until(lambda: not os.listdir(TMP), 90, f"the directory goes after {after}")


TMP.mkdir()
KEPT.mkdir()
(KEPT / "file").write_text("precious\n")
os.environ["TMPDIR"] = str(TMP)

# Two at a time, in the environment of a machine with real servers.
real = dict(CROCKET_ADMIN="admin:secret", JAVA_OPT="-Dtls.server.mode=enforcing", ROCKETMQ_HOME=str(KEPT))
first, one = start(*EPHEMERAL, env=environment("key", "127.0.0.1:1") | real)
second, two = start(CROCKET, *"--ephemeral --namesrv-port 7000 --set metricsExporterType=PROM --set brokerName=second".split())
assert two["namesrv"] == "127.0.0.1:7000"
crocket(f"send -n {one['namesrv']} T -m hello")  # it is ready when it prints its addresses
exits(0, "second", f"send -n {two['namesrv']} T -m hello --json")
ports = [line.split()[3] for line in run("ss", "-Hltn").stdout.splitlines()]
assert all(port.startswith("127.0.0.1:") for port in ports), ports
for name in "broker", "grpc", "console":
    assert one[name].removeprefix("http://") in ports, name
assert int(run("du", "-sk", "tmp", check=False).stdout.split()[0]) < 50000, "the stores are not small"

os.symlink(KEPT, f"{one['data']}/link")
first.terminate()
assert first.wait(START_S) == 0
assert not os.path.exists(one["data"]), "the directory is still there when the server has ended"
assert os.path.isdir(two["data"]), "the directory of the other server is gone"
assert not first.stdout.read(), "the output has more than the addresses"
second.kill()
await_clean("kill -9")

leader, _ = start(*EPHEMERAL, start_new_session=True)
os.killpg(leader.pid, signal.SIGKILL)
await_clean("kill -9 of the process group")

parent, _ = start("sh", "-c", '"$@" & wait', "sh", *EPHEMERAL)
parent.kill()
await_clean("the end of the parent")

with open("/dev/full", "w") as full:
    assert subprocess.run(EPHEMERAL, stdout=full, timeout=START_S).returncode, "the server runs although nobody knows its addresses"
exits(2, "noSuchKey", "server --ephemeral --set noSuchKey=1")
exits(1, "missing", "server --ephemeral", env=os.environ | dict(TMPDIR=os.path.abspath("missing")))
for options in REFUSED:
    exits(2, "with --ephemeral", f"server --ephemeral {options}")
exits(2, "", "broker --ephemeral")
assert not os.listdir(TMP), "a failed start leaves its directory"
assert os.listdir(KEPT) == ["file"] and (KEPT / "file").read_text() == "precious\n", "a directory of the user has changed"

# The example of the manual. jq is not among the tools that tests install.
os.mkdir("bin")
os.symlink(CROCKET, "bin/crocket")
os.symlink(TOP / "tests/e2e/manual/bin/jq", "bin/jq")
example = "".join(re.findall(r"^```sh\n(.*?)^```$", (TOP / "docs/testing.md").read_text(), re.M | re.S))
assert "ephemeral" in example
Path("example").write_text(example)
run("bash", "-e", "example", env=os.environ | dict(PATH=f"{os.getcwd()}/bin:{os.environ['PATH']}"), seconds=START_S)
await_clean("the example of the manual")
