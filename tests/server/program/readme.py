"""The README's commands and its first program print what they promise. e2e-long/readme also builds and installs as the README does."""

# label: quick

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from harness.servers import CROCKET, servers

TOP, BUILD = Path(__file__).resolve().parents[3], Path(CROCKET).parent


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```$", (TOP / "README.md").read_text(), re.S | re.M)


def printed_by(*command, **variables):
    return subprocess.run(command, env=os.environ | variables, stdout=subprocess.PIPE, text=True, check=True, timeout=120).stdout


first, *others = blocks("sh")
assert first == "./dev run\n", "./dev run builds, and then becomes crocket server"
servers.spawn("server", "server").wait_until_ready()

os.symlink(BUILD, "build")
commands = "".join(block for block in others if not re.search(r"pip install|^\./dev ", block, re.M))
assert re.search(" Hello, world$", printed_by("bash", "-ec", commands), re.M)

shutil.copytree(TOP / "python/crocket", "package/crocket")
shutil.copy(TOP / "include/crocket/crocket.h", "package/crocket")
sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", printed_by("ldd", BUILD / "libcrocket.so")))
variables = dict(PYTHONPATH="package", LD_LIBRARY_PATH=str(BUILD), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")
assert printed_by(sys.executable, "-c", "".join(blocks("python")), **variables) == "Hello from Python\n"
