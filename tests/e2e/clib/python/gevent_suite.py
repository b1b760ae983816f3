"""Under gevent no wait stops other greenlets, and the application's code runs in greenlets. For pytest."""

import subprocess
import sys
from pathlib import Path

import pytest


@pytest.mark.parametrize("order", ["patched first", "imported first"])
def test_programs(crocket_server, order):
    command = [sys.executable, Path(__file__).with_name("gevent_programs.py"), order]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (ended.returncode, ended.stdout) == (0, "the exit has waited: None\n"), ended.stderr
    assert "Exception ignored" not in ended.stderr
