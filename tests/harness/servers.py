"""Servers and commands for tests that harness/run starts. Command lines are split at spaces; keyword arguments are keys of the configuration."""

import contextlib
import fcntl
import json
import os
import pty
import re
import signal
import struct
import subprocess
import termios
import time
from collections.abc import Callable, Hashable, Mapping, Sequence
from pathlib import Path
from typing import Any

from .isolation import skip
from .machines import run, until

CROCKET, NAMES, START_S = os.environ.get("CROCKET", ""), "127.0.0.1:9876", 120
Text = str | Callable[[], object]  # a command of crocket, or a function that returns the text


def release(variable: str) -> str:
    """Returns an executable of tests/releases/README.md, or skips the test."""
    return os.environ.get(variable) or skip(f"no released executable in {variable}")


class Server(subprocess.Popen[bytes]):
    """A process of crocket. NAME.log has the output of all that had its name."""

    def __init__(self, name: Hashable, command: Sequence[str], environment: Mapping[str, str] | None) -> None:
        self.name = name
        with open(f"{name}.log", "ab") as log:
            self.log_start = log.tell()
            super().__init__(command, stdout=log, stderr=log, env=environment)

    def log(self) -> str:
        return Path(f"{self.name}.log").read_bytes()[self.log_start :].decode(errors="replace")

    def check(self) -> None:
        assert self.poll() is None, f"{self.name} has ended with {self.returncode}: {self.log()[-2000:]}"

    def wait_until_ready(self) -> Server:
        until(lambda: self.poll() is not None or "\nready" in "\n" + self.log(), START_S, f"{self.name} starts")
        self.check()
        return self

    def wait_until_joined(self) -> None:
        """A new machine of --peers says "ready" after 2 s without its cluster, too. Its ports close and open again when it joins."""
        until(lambda: self.poll() is not None or "\nready" in self.log().partition("boot success")[2], START_S, f"{self.name} joins its cluster")
        self.check()

    def end(self, how: int = signal.SIGTERM) -> int:
        self.send_signal(how)
        return self.wait()

    def crash(self) -> None:
        self.end(signal.SIGKILL)


class Servers(dict[Hashable, Server]):
    def spawn(
        self, name: Hashable, command: str, program: str = CROCKET, inside: Sequence[str] = (), env: Mapping[str, str] | None = None, **keys: object
    ) -> Server:
        """Starts a server or a client, and does not wait for it. inside: that of a Host."""
        settings = [word for key, value in keys.items() for word in ("--set", f"{key}={value}")]
        self[name] = Server(name, [*inside, program, *command.split(), *settings], env)
        return self[name]

    def start(self, name: Hashable, command: str, **more: Any) -> Server:
        return self.spawn(name, command if "--listen" in command else f"{command} --listen 127.0.0.1", **more).wait_until_ready()

    def check(self) -> None:
        for server in self.values():
            server.check()

    def stop(self) -> None:
        for server in self.values():
            server.kill()
        while self:
            self.popitem()[1].wait()


servers = Servers()


def crocket(command: str, *words: str, program: str = CROCKET, **more: Any) -> subprocess.CompletedProcess[str]:
    return run(program, *command.split(), *words, **{"seconds": START_S, **more})


def printed(command: str) -> Any:
    return json.loads(crocket(f"{command} --json").stdout)


def output(source: Text, **more: Any) -> str:
    """Returns all that a command prints, also if it fails."""
    if callable(source):
        return str(source())
    done = crocket(source, check=False, **more)
    return done.stdout + done.stderr


def says(pattern: str, source: Text, seconds: float = 0, **more: Any) -> str:
    """Asserts that a line matches, at the first try or within that time. Returns the whole text."""
    text = ""

    def matches() -> bool:
        nonlocal text
        text = output(source, **more)
        return any(re.search(pattern, line) for line in text.splitlines())

    try:
        until(matches, seconds, pattern)
    except TimeoutError:
        raise AssertionError(f'{source} does not say "{pattern}":\n{text}') from None
    return text


def will_say(pattern: str, source: Text) -> str:
    return says(pattern, source, 90)


def exits(code: int, pattern: str, command: str, seconds: float = 0, **more: Any) -> str:
    """Like says(), and the same run of the command has that exit code."""
    end = time.monotonic() + seconds
    while True:
        done = crocket(command, check=False, **more)
        text = done.stdout + done.stderr
        if done.returncode == code and re.search(pattern, text, re.M):
            return text
        assert time.monotonic() < end, f'{command} does not end with {code} and say "{pattern}", but with {done.returncode}:\n{text}'
        time.sleep(0.3)


def in_terminal(command: str, question: bytes, reply: Callable[[], bytes]) -> int:
    """Returns the exit code of a command that asks its user. reply is called while the command waits."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(CROCKET, [CROCKET, *command.split()])
    with open(terminal, "r+b", buffering=0) as user:
        said = b""
        while question not in said:
            said += user.read(4096)
        user.write(reply() + b"\n")
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def screen(command: str, *words: str, columns: int = 100, **variables: str) -> str:
    """Returns what a command shows in a terminal, until it ends or a server is ready."""
    user, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
    environment = os.environ | {"TERM": "xterm", "NO_COLOR": "1"} | variables
    process = subprocess.Popen([CROCKET, *command.split(), *words], stdout=terminal, stderr=terminal, env=environment)
    os.close(terminal)
    shown = b""
    with open(user, "rb", buffering=0) as reader, contextlib.suppress(OSError):  # reading fails when the command has ended
        while b"\nready\r\n" not in shown:
            shown += reader.read(4096)
        process.terminate()
    process.wait()
    return shown.decode().replace("\r\n", "\n")


def page(url: str, body: str = "") -> Callable[[], str]:
    """A Text from the console. With a body it is a POST."""
    post = ("-H", "Content-Type: application/json", "-d", body) if body else ()
    return lambda: run("curl", "-sS", "--noproxy", "*", "-w", "\n# status %{http_code}", *post, url, seconds=START_S).stdout


def lines(first: int, last: int, width: int = 0) -> str:
    """Returns input for "crocket send": a number in each line."""
    return "".join(f"{number:0{width}}\n" for number in range(first, last + 1))
