"""A temporary server for tests, and the pytest fixture `crocket_server`. This module needs pytest, which loads it.

def test_order(crocket_server):
    crocket.Producer().send(crocket.Message("orders", "a book"))
"""

from __future__ import annotations

import json
import os
import select
import shutil
import subprocess
import tempfile
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Self

_WAIT_S = 60  # for a start or a stop, which take a fraction of a second on an idle machine
# They name the developer's own servers, with their keys and TLS.
_OF_OTHER_SERVERS = (
    "CROCKET_CONTEXT",
    "JAVA_OPT",
    "JAVA_OPT_EXT",
    "ROCKETMQ_ACCESS_KEY",
    "ROCKETMQ_SECRET_KEY",
    "ROCKETMQ_HOME",
)


def _executable() -> str:
    name = os.environ.get("CROCKET") or "crocket"
    path = shutil.which(name)
    if path is None:
        raise FileNotFoundError(f"the server {name} was not found: install it, or set the variable CROCKET to its path")
    return path


class Server:
    """A running `crocket server --ephemeral`. It ends with close(), or with this process."""

    def __init__(self, **keys: str | int | bool) -> None:
        """Start it, and wait until it is ready. keys: those of docs/configuration.md."""
        self._executable, self._first_user = _executable(), keys.get("initAuthenticationUser")
        command = [self._executable, "server", "--ephemeral"]
        for key, value in keys.items():
            command += ["--set", f"{key}={str(value).lower() if isinstance(value, bool) else value}"]
        self._log = tempfile.TemporaryFile()  # noqa: SIM115
        self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._log)
        try:
            addresses = self._read_addresses()
        except BaseException:
            self.close()
            raise
        self.namesrv: str = addresses["namesrv"]
        """The name server, as host:port."""
        self.broker: str = addresses["broker"]
        self.grpc: str | None = addresses.get("grpc")
        """The endpoint for the SDKs of RocketMQ 5."""
        self.console: str = addresses["console"]
        """The URL of the console."""
        self.data: str = addresses["data"]
        """The data directory."""

    def _read_addresses(self) -> dict[str, str]:
        output, waiting = self._process.stdout, select.poll()
        if output:
            waiting.register(output)
        line = output.readline() if output and waiting.poll(_WAIT_S * 1000) else b""
        if not line:
            raise RuntimeError(f"the server did not start: {self.log().strip() or f'no output in {_WAIT_S} s'}")
        return dict(json.loads(line))

    def apply(self, path: str | os.PathLike[str], *more: str | os.PathLike[str]) -> None:
        """Make topics, groups and users as these files describe them. A new user without a secret gets a random one."""
        command = [self._executable, "apply", "-n", self.namesrv, "--accept-risks", "--optional-secrets"]
        for file in (path, *more):
            command += ["-f", os.fspath(file)]
        environment = {name: value for name, value in os.environ.items() if name not in _OF_OTHER_SERVERS}
        environment["XDG_CONFIG_HOME"] = os.devnull  # no contexts
        if self._first_user:
            user = json.loads(str(self._first_user))
            environment.update(ROCKETMQ_ACCESS_KEY=user["username"], ROCKETMQ_SECRET_KEY=user["password"])
        done = subprocess.run(command, env=environment, capture_output=True, text=True, errors="replace", check=False)
        if done.returncode:
            raise RuntimeError(done.stderr.strip() or f"crocket apply ended with {done.returncode}")

    def log(self) -> str:
        """Return its warnings and errors so far."""
        file = self._log.fileno()
        return os.pread(file, os.fstat(file).st_size, 0).decode(errors="replace")

    def stop(self) -> None:
        """Stop it and remove its data. The log can still be read."""
        if self._process.returncode is not None:
            return
        self._process.terminate()
        try:
            self._process.wait(_WAIT_S)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def close(self) -> None:
        """Stop it, and discard its log."""
        self.stop()
        self._log.close()
        if self._process.stdout:
            self._process.stdout.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the ini option."""
    parser.addini("crocket_apply", "files to apply to each crocket_server, relative to the rootdir", type="args")


def pytest_configure(config: pytest.Config) -> None:
    """Declare the markers."""
    config.addinivalue_line("markers", "crocket_apply(*paths): files for crocket_server, relative to the rootdir")
    config.addinivalue_line("markers", "crocket(**keys): configuration keys for the fixture crocket_server")


@pytest.fixture
def crocket_server(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[Server]:
    """Run a new server for this test, apply the files of crocket_apply, and set NAMESRV_ADDR to it."""
    keys: dict[str, str | int | bool] = {}
    for marker in request.node.iter_markers("crocket"):  # those of the function come first, and win
        keys = {**marker.kwargs, **keys}
    marked = [marker.args for marker in request.node.iter_markers("crocket_apply")]
    with Server(**keys) as server:
        for paths in filter(None, [request.config.getini("crocket_apply"), *reversed(marked)]):  # the last one wins
            server.apply(*(request.config.rootpath / path for path in paths))
        monkeypatch.setenv("NAMESRV_ADDR", server.namesrv)
        yield server
        print(server.log(), end="")  # noqa: T201 - pytest shows it if the test has failed
