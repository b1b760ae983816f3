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

    from typing_extensions import Self

_WAIT_S = 60  # for a start or a stop, which take a fraction of a second on an idle machine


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
        command = [_executable(), "server", "--ephemeral"]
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


def pytest_configure(config: pytest.Config) -> None:
    """Declare the marker."""
    config.addinivalue_line("markers", "crocket(**keys): configuration keys for the fixture crocket_server")


@pytest.fixture
def crocket_server(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[Server]:
    """Run an empty server for this test, and set NAMESRV_ADDR to it."""
    keys: dict[str, str | int | bool] = {}
    for marker in request.node.iter_markers("crocket"):  # those of the function come first, and win
        keys = {**marker.kwargs, **keys}
    with Server(**keys) as server:
        monkeypatch.setenv("NAMESRV_ADDR", server.namesrv)
        yield server
        print(server.log(), end="")  # noqa: T201 - pytest shows it if the test has failed
