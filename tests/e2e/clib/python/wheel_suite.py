"""What depends on the version of Python: reference counts and thread states. For pytest, with a package that has the extension.

Each function of wheel_programs.py runs in a process of its own with -X dev, which must end without a word.
"""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from crocket.testing import Server
from wheel_programs import PROGRAMS


@pytest.fixture(scope="module")
def server():
    with Server(transactionCheckInterval=200, transactionTimeOut=200, transactionCheckMax=1000) as started:
        yield started


@pytest.mark.parametrize("form", ["extension", "plain"])
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_program(server, name, form):
    command = [sys.executable, "-B", "-X", "dev", Path(__file__).with_name("wheel_programs.py"), name, form]
    ended = subprocess.run(command, env={**os.environ, "NAMESRV_ADDR": server.namesrv}, capture_output=True, text=True)
    assert ended.returncode == 0 and not ended.stderr, ended.stderr
