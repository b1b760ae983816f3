#!/usr/bin/env python3
"""Tiered storage with buckets as each cloud has them: a broker saves its messages there, loses its disk, and has them again.

usage: buckets.py CROCKET PORT [--long] [CASE...]

PORT is the first of ten. --long: also the cases that take a minute. Prints a line for each case, "pass NAME" or "fail NAME: REASON", and ends with 1
if one failed, with 77 if this user may not give this program a hosts file of its own.
"""

from __future__ import annotations

import argparse
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable

from proxy import LOGIN, Proxy
from server import ACCESS, BUCKET, SECRET, Dialect, Server

HOST = "s3.test"
HOSTS = f"127.0.0.1 localhost {HOST} {BUCKET}.{HOST} other.test {BUCKET}.other.test\n"


# This machine's own list of authorities has nothing to do with the test.
OTHERS = {name: value for name, value in os.environ.items() if not name.startswith("SSL_CERT_")}


class Failure(Exception):
    """What was wrong."""


class Broker:
    """A server whose old messages go to the bucket within half a second."""

    def __init__(self, crocket: str, port: int, folder: pathlib.Path) -> None:
        self.crocket, self.port, self.folder = crocket, port, folder
        self.data, self.log = folder / "data", folder / "log"
        self.settings: list[str] = []
        self.environment: dict[str, str] = {}
        self.etc: pathlib.Path | None = None  # what it sees as /etc
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> bool:
        """Returns whether it is ready."""
        at = self.port
        command = [self.crocket, "server", "--data", str(self.data), "--listen", "127.0.0.1", "--namesrv-port", str(at), "--broker-port", str(at + 5)]
        command += ["--grpc-port", "-1", "--console-port", "-1"]
        metrics = ["metricsExporterType=PROM", "metricsPromExporterHost=127.0.0.1", f"metricsPromExporterPort={at + 8}"]
        # On a busy machine the broker would shed the load of send(), which does not try again.
        for setting in ["tieredStoreEnable=true", "tieredStoreGroupCommitTimeout=500", "waitTimeMillsInSendQueue=5000", *metrics, *self.settings]:
            command += ["--set", setting]
        if self.etc:
            command = ["unshare", "-m", "sh", "-c", 'mount --bind "$1" /etc && shift && exec "$@"', "sh", str(self.etc), *command]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, env={**OTHERS, **self.environment})
        assert self.process.stdout
        return any(line.strip() == b"ready" for line in self.process.stdout)

    def end(self, kill: bool = False) -> None:
        """Stops it, or kills it as a power failure does."""
        if self.process:
            (self.process.kill if kill else self.process.terminate)()
            self.process.communicate()
            self.process = None

    def says(self) -> str:
        """Its log."""
        return self.log.read_text(encoding="utf-8", errors="replace") if self.log.exists() else ""

    def _run(self, *arguments: str) -> str:
        done = subprocess.run([self.crocket, *arguments, "-n", f"127.0.0.1:{self.port}"], capture_output=True, text=True, check=False)
        if done.returncode:
            raise Failure(f"crocket {arguments[0]}: {done.stderr.strip() or done.stdout.strip()}")
        return done.stdout

    def send(self, count: int, size: int) -> None:
        """Sends messages that do not compress."""
        self._run("bench", "produce", "-t", "orders", "--queues", "4", "--size", str(size), "--count", str(count), "--inflight", "16")

    def count(self) -> int:
        """How many messages can be read."""
        return self._run("tail", "orders", "--from-beginning", "--end", "--format", r"%S\n").count("\n")

    def behind(self) -> int:
        """Bytes of the log that the bucket does not have."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port + 8}/metrics") as answer:
            found = re.search(r"^crocket_tier_behind_bytes\S* (\S+)", answer.read().decode(), re.MULTILINE)
        return int(float(found[1])) if found else -1


@dataclasses.dataclass
class Trial:
    """One case under way."""

    broker: Broker
    bucket: Server
    folder: pathlib.Path

    def wait(self, what: str, holds: Callable[[], bool]) -> None:
        """Waits until it holds; gives up after three minutes."""
        until = time.monotonic() + 180
        while not holds():
            if time.monotonic() > until:
                raise Failure(f"{what} did not come about; the log ends with: {self.broker.says()[-300:]}")
            time.sleep(0.1)

    def expect(self, holds: bool, what: str) -> None:
        """Ends the case if it does not hold."""
        if not holds:
            raise Failure(f"{what}; the log ends with: {self.broker.says()[-300:]}")


def keeps_all(t: Trial, count: int = 200, size: int = 4096) -> None:
    """Messages survive the loss of the disk."""
    t.expect(t.broker.start(), "the broker does not start")
    t.broker.send(count, size)
    t.wait("a complete copy", lambda: t.broker.behind() == 0 and bool(t.bucket.state.objects))
    t.broker.end(kill=True)
    shutil.rmtree(t.broker.data)
    t.expect(t.broker.start(), "the broker without its disk does not start")
    read = t.broker.count()
    t.expect(read == count, f"{read} of {count} messages are there")


def keeps_large(t: Trial) -> None:
    """The same with a file that goes up in pieces, once."""
    t.broker.settings.append("mappedFileSizeCommitLog=33554432")
    keeps_all(t, 600, 65536)
    t.expect(0 < t.bucket.state.begun == t.bucket.state.completed, f"{t.bucket.state.begun} uploads were begun, {t.bucket.state.completed} completed")


def outlives_keys(t: Trial) -> None:
    """The keys of the machine's role end again and again."""
    t.broker.settings += ["objectStoreRole=aws", f"objectStoreRoleEndpoint=http://127.0.0.1:{t.bucket.server_port}"]
    t.broker.settings = [s for s in t.broker.settings if "Key=" not in s]
    t.expect(t.broker.start(), "the broker does not start")
    for _ in range(3):
        t.broker.send(10, 1000)
        t.wait("a copy", lambda: t.broker.behind() == 0)
        time.sleep(t.bucket.dialect.keys_last)
    t.expect(len(t.bucket.state.keys) > 2, "the keys were not renewed")
    t.expect(SECRET not in t.broker.says() and "token-" not in t.broker.says(), "the log has keys")


def leaves_nothing(t: Trial) -> None:
    """A stop cancels its upload, and the next start that of a death."""
    t.broker.settings.append("mappedFileSizeCommitLog=33554432")
    state = t.bucket.state
    for kill in (False, True):
        t.expect(t.broker.start(), "the broker does not start")
        begun = state.begun
        t.broker.send(600, 65536)
        t.wait("an upload", lambda begun=begun: state.begun > begun and any(state.uploads.values()))  # type: ignore[misc]
        left = set(state.uploads)
        t.broker.end(kill=kill)
        t.expect(kill or not state.uploads, f"the stop left {len(state.uploads)} uploads")
    t.expect(t.broker.start(), "the broker does not start after its death")
    t.wait("the removal of the upload that the death left", lambda: not left & set(state.uploads))


def refuses_stranger(t: Trial) -> None:
    """An unknown certificate is refused, also if those of other brokers are not checked."""
    t.broker.settings.append("tls.client.authServer=false")
    t.expect(not t.broker.start(), "the broker starts")
    t.expect("tls.public.trustCertPath" in t.broker.says(), "the log does not say what to do")


def goes_through_proxy(t: Trial) -> None:
    """Only the proxy reaches the bucket, whose certificate is checked all the same."""
    with Proxy(t.broker.port + 7, t.bucket.server_port) as proxy:
        closed = t.broker.port + 1  # nobody listens there
        t.broker.settings = [s.replace(f":{t.bucket.server_port}", f":{closed}") for s in t.broker.settings]
        t.broker.settings.append(f"objectStoreProxy=http://me:wrong-password@127.0.0.1:{t.broker.port + 7}")
        t.expect(not t.broker.start(), "the broker starts with a wrong password")
        t.expect("407; check its user and password" in t.broker.says(), "the log does not say what to do")
        t.broker.end()
        t.broker.settings[-1] = f"objectStoreProxy=http://{LOGIN}@127.0.0.1:{t.broker.port + 7}"
        keeps_all(t)
        t.expect(proxy.targets == {f"{HOST}:{closed}"}, f"tunnels were requested to {proxy.targets}")
        t.expect("wrong-password" not in t.broker.says() and LOGIN not in t.broker.says(), "the log has a password")


def warns_of_versions(t: Trial) -> None:
    """Old versions cost money."""
    keeps_all(t)
    t.expect("expires noncurrent versions" in t.broker.says(), "the log does not say what to do")


def names_region(t: Trial) -> None:
    """The endpoint is that of another region."""
    t.expect(not t.broker.start(), "the broker starts")
    t.expect("check objectStoreEndpoint (its region is ap-east-1)" in t.broker.says(), "the log does not say what to do")


@dataclasses.dataclass
class Case:
    """A bucket, and what has to work there."""

    dialect: Dialect
    test: Callable[[Trial], None] = keeps_all
    long: bool = False
    tls: str = ""  # how the broker knows the authority: by a list of the system below /etc, by a "setting", or "not"


CASES = {
    "in the path": Case(Dialect()),
    "Alibaba Cloud": Case(Dialect(path_refused="SecondLevelDomainForbidden")),
    "Tencent Cloud": Case(Dialect(path_refused="PathStyleDomainForbidden")),
    "another region": Case(Dialect(region="eu-central-1")),
    "another host": Case(Dialect(moved_to="other.test", region="eu-central-1")),
    "a wrong endpoint": Case(Dialect(elsewhere="ap-east-1"), names_region),
    "versioning": Case(Dialect(versions=True), warns_of_versions),
    "a proxy": Case(Dialect(), goes_through_proxy),
    "TLS through a proxy": Case(Dialect(), goes_through_proxy, tls="setting"),
    "Object Lock": Case(Dialect(checksums=True), keeps_large),
    "answers in chunks": Case(Dialect(chunked=True)),
    "keys of a role": Case(Dialect(keys_last=1.5), outlives_keys),
    "unfinished uploads": Case(Dialect(part_after=1.5), leaves_nothing),
    "authorities of Debian": Case(Dialect(), tls="ssl/certs/ca-certificates.crt"),
    "authorities of Red Hat": Case(Dialect(), tls="pki/ca-trust/extracted/pem/tls-ca-bundle.pem"),
    "authorities of SUSE": Case(Dialect(), tls="ssl/ca-bundle.pem"),
    "an authority of one's own": Case(Dialect(), tls="setting"),
    "an unknown authority": Case(Dialect(), refuses_stranger, tls="not"),
    "60 s to complete an upload": Case(Dialect(complete_after=60), keeps_large, long=True),
    "busy for a minute": Case(Dialect(refuses_for=60), long=True),
}


def certify(crocket: str, folder: pathlib.Path) -> tuple[str, str]:
    """Makes an authority, ca.pem, and a certificate for the bucket."""
    subprocess.run([crocket, "cert", "server", "--dir", str(folder), "--name", "bucket", HOST], check=True, stdout=subprocess.DEVNULL)
    return str(folder / "bucket.pem"), str(folder / "bucket-key.pem")


def other_system(folder: pathlib.Path, authorities: str) -> pathlib.Path:
    """Makes an /etc whose list of authorities is at this place, and has only that of the bucket."""
    etc = folder / "etc"
    place = etc / authorities
    place.parent.mkdir(parents=True)
    shutil.copy(folder / "ca.pem", place)
    for name in ("hosts", "passwd", "group", "nsswitch.conf", "ld.so.cache"):
        if pathlib.Path("/etc", name).exists():
            shutil.copy(f"/etc/{name}", etc)
    return etc


def run(case: Case, crocket: str, port: int) -> str:
    """Returns what is wrong, or an empty text."""
    with tempfile.TemporaryDirectory(prefix="buckets-") as path:
        folder = pathlib.Path(path)
        dialect = dataclasses.replace(case.dialect)
        broker = Broker(crocket, port, folder)
        if dialect.moved_to:
            dialect.moved_to += f":{port + 9}"
        if case.tls:
            dialect.certificate = certify(crocket, folder)
            broker.environment = {"SSL_CERT_FILE": "/dev/null"}
        if "/" in case.tls:
            broker.environment = {}
            broker.etc = other_system(folder, case.tls)
        if case.tls == "setting":
            broker.settings.append(f"tls.public.trustCertPath={folder}/ca.pem")
        broker.settings += [f"objectStoreEndpoint={'https' if case.tls else 'http'}://{HOST}:{port + 9}", f"objectStoreBucket={BUCKET}"]
        broker.settings += [f"objectStoreAccessKey={ACCESS}", f"objectStoreSecretKey={SECRET}"]
        bucket = Server(port + 9, dialect)
        try:
            case.test(Trial(broker, bucket, folder))
            return ""
        except Failure as failure:
            return str(failure)
        finally:
            broker.end(kill=True)
            bucket.close()


def own_hosts() -> None:
    """Starts this program again where the names of the buckets lead to this machine."""
    if os.environ.get("BUCKETS_INSIDE"):
        return
    unshare = ["unshare", "-m", *(["-r"] if os.getuid() else [])]
    if subprocess.run([*unshare, "true"], check=False).returncode:
        sys.exit(77)
    with tempfile.NamedTemporaryFile("w", prefix="hosts-", delete=False) as hosts:
        hosts.write(HOSTS)
    os.chmod(hosts.name, 0o644)
    script = 'mount --bind "$1" /etc/hosts || exit 77; rm "$1"; shift; exec "$@"'
    command = [*unshare, "sh", "-c", script, "sh", hosts.name, sys.executable, *sys.argv]
    done = subprocess.run(command, env={**os.environ, "BUCKETS_INSIDE": "yes"}, check=False)
    pathlib.Path(hosts.name).unlink(missing_ok=True)
    sys.exit(done.returncode if done.returncode in (0, 1, 2) else 77)


def main() -> int:
    """Runs the cases."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("crocket")
    parser.add_argument("port", type=int)
    parser.add_argument("--long", action="store_true")
    parser.add_argument("case", nargs="*")
    given = parser.parse_args()
    unknown = set(given.case) - set(CASES)
    if unknown:
        parser.error(f"no case {', '.join(unknown)}; there are: {', '.join(CASES)}")
    own_hosts()
    failed = 0
    for name, case in CASES.items():
        if name in given.case or (not given.case and (given.long or not case.long)):
            begin = time.monotonic()
            wrong = run(case, os.path.abspath(given.crocket), given.port)
            failed += bool(wrong)
            print(f"{'fail' if wrong else 'pass'} {name}{': ' + wrong if wrong else f'  ({time.monotonic() - begin:.0f} s)'}", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
