"""usage: python3 -m install.kubernetes PART FOLDER, inside of kube.sh (run.sh). Runs one part in that folder, and leaves the logs there."""

import importlib
import os
import shutil
import sys
import time
from pathlib import Path

from harness.cluster import ROOT

from . import results
from .cluster import CHART, shell


def enter(folder: str) -> None:
    """Gives the manual's commands what they name."""
    os.chdir(folder)
    shutil.copytree(f"{ROOT}/{CHART}", CHART)
    shutil.copy(f"{ROOT}/tests/install/kubernetes/shop.yml", ".")
    os.mkdir("bin")
    os.symlink(os.environ["CROCKET"], "bin/crocket")
    os.environ["PATH"] = f"{folder}/bin:{os.environ['PATH']}"


def save_logs() -> None:
    shell("kubectl get pods,events -A -o wide >events.log; mkdir logs; cp -r $KUBE/*.log $KUBE/node-*/var/log/pods/* logs", check=False)


if "KUBE" not in os.environ:  # or kubectl would find the user's own cluster
    sys.exit(__doc__)
# On a busy machine, all nodes and clients together would get the processor time of one process. The group is that of confine.sh.
Path("/sys/fs/cgroup/cpu/cpu.shares").write_text("4096")
results.part = sys.argv[1]
enter(sys.argv[2])
began = time.monotonic()
try:
    importlib.import_module(f".parts.{results.part}", __package__).test()
finally:
    save_logs()
    results.note(f"took {time.monotonic() - began:.0f} s")
