"""The start-up scripts for AWS install their packages although a source of apt is archived, and wait for a source that comes late.

The real apt runs, with folders and sources of its own, and only says what it would install.
"""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness.cluster import ROOT
from harness.isolation import skip

PACKAGES = "Package: curl\nVersion: 1\nArchitecture: all\nFilename: curl.deb\nSize: 1\n"


def install(function, package):
    with tempfile.TemporaryDirectory() as top:
        for folder in ("etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "late"):
            Path(top, folder).mkdir(parents=True)
        Path(top, "status").touch()
        Path(top, "late/Packages").write_text(PACKAGES)
        Path(top, "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{top}/main ./\ndeb file:{top}/archived bookworm-backports main\n")
        Path(top, "apt.conf").write_text(f'Dir "{top}"; Dir::State::status "{top}/status"; APT::Get::Simulate "true"; APT::Sandbox::User "root";\n')
        # The source comes during the first pause, and two tries stand for all.
        script = f"set -eu\nsleep() {{ [ -e main ] || mv late main; }}\nseq() {{ echo 1 2; }}\n{function}\napt_install {package}"
        environment = {**os.environ, "APT_CONFIG": f"{top}/apt.conf", "LC_ALL": "C"}
        return subprocess.run(["sh", "-c", script], cwd=top, env=environment, capture_output=True, text=True)


if not shutil.which("apt-get"):
    skip("no apt")

for name in ("cluster.yaml", "shard.yaml"):
    template = Path(ROOT, "packaging/aws", name).read_text()
    function = re.search(r"apt_install\(\) \{.*?\n *\}\n", template, re.S)[0]
    assert "apt-get" not in template.replace(function, ""), name

    done = install(function, "curl")
    assert done.returncode == 0 and "Inst curl" in done.stdout, done
    assert "bookworm-backports Release' does not have a Release file" in done.stderr, done

    done = install(function, "absent")
    assert done.returncode == 1 and done.stderr.endswith("Unable to locate package absent\n"), done
