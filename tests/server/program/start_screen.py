"""The start screen says each thing once, and the lines that scripts wait for are in the output and in a separate log."""

import re
import subprocess
from pathlib import Path

from harness.machines import run, until
from harness.servers import CROCKET, screen, servers

SERVER = "server --set mappedFileSizeCommitLog=1048576"


def has_each_once(text):
    assert text.count("The Name Server boot success.") == 1 and text.count("] boot success.") == 1, text


shown = screen(SERVER)
has_each_once(shown)
assert "registers at" not in shown, shown
has_each_once(servers.start("one file", SERVER).log())
servers.stop()

with open("out", "w") as out, open("err", "w") as err:
    server = subprocess.Popen([CROCKET, *SERVER.split()], stdout=out, stderr=err)
until(lambda: "\nready\n" in Path("out").read_text(), 120, "the server starts")
server.terminate()
server.wait()
has_each_once(Path("out").read_text())
has_each_once(Path("err").read_text())

secure = servers.start("secure", SERVER + " --set tls.enable=true --set tls.server.mode=enforcing").log()
assert "https://127.0.0.1:8080" in secure, secure
send, read = (re.findall(f"{hint}: +(.*)", secure)[0] for hint in ("send a message", "read it"))
assert "Hello, world" in run("sh", "-ec", f"{send} >/dev/null; {read} --end").stdout
servers.stop()

alone = servers.start("alone", "server --data alone --namesrv-port 9876 --peers 127.0.0.1:9876,127.0.0.1:19876,127.0.0.1:29876").log()
assert "accepts no messages yet" in alone and "only means that it waits for them.\n\nready\n" in alone, alone
