"""The data directory is the root of a file system: the server's user makes a backup, and the commands of the manual restore it."""

import os
import re
from pathlib import Path

from harness.brokers import SMALL
from harness.machines import run
from harness.servers import CROCKET, crocket, lines, output, servers

AS_USER = ("setpriv", "--bounding-set", "-dac_override,-dac_read_search")  # root without these is bound by permissions

os.mkdir("data")
run("mount", "-t", "tmpfs", "-o", "size=300m", "tmpfs", "data")
os.mkdir("data/lost+found", 0)
server = servers.start("server", "server --data data", inside=AS_USER, **SMALL)
crocket("send orders -q", input=lines(1, 5))
run(*AS_USER, CROCKET, "store", "backup", "data", "monday")
crocket("store check monday")
crocket("send orders -q", input=lines(6, 7))
server.end()

Path("data/.newer").touch()
manual = (Path(__file__).resolve().parents[3] / "docs/backup.md").read_text()
restore = re.findall(r"```sh\n(.*?)```", manual, re.S)[1]
run("sh", "-ec", restore.replace("/var/lib/crocket", "data").replace("/backup/", "").replace("crocket:", "0:0"))
assert os.path.isdir("data/lost+found") and not os.path.exists("data/.newer")

# A data directory that is a symbolic link: the owner of the files changes, not that of the link.
os.symlink("data", "link")
commands = restore.replace("/var/lib/crocket", "link").replace("/backup/", "").replace("crocket:", "-v 0:0")
run("sh", "-ec", f"exec >changed\n{commands}")
assert os.path.islink("link") and "link/commitlog/00000000000000000000" in Path("changed").read_text()
servers.start("server", "server --data data", inside=AS_USER, **SMALL)
assert len(output("tail orders --from-beginning --end").splitlines()) == 5
