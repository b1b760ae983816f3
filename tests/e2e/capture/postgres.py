"""A PostgreSQL in the directory and the network of a test, with the database "shop"."""

import os
import shutil
from pathlib import Path

import psycopg

from harness.isolation import skip
from harness.machines import run, until
from harness.servers import START_S, servers

# PostgreSQL refuses to run as root. In this namespace the test's user has another id, and still owns its files.
NOT_ROOT = ("unshare", "--user", "--map-user=65534", "--map-group=65534", "--ipc")


def programs():
    """Debian keeps them out of the PATH."""
    found = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    return Path(found or skip("it needs PostgreSQL")).resolve().parent


def connect():
    return psycopg.connect("dbname=shop", autocommit=True)


def start():
    folder = programs()
    for name in [name for name in os.environ if name.startswith("PG")]:  # a developer's own database
        del os.environ[name]
    os.environ.update(PGHOST="127.0.0.1", PGUSER="postgres", PGPASSWORD="secret")
    Path("password").write_text(os.environ["PGPASSWORD"])
    options = "-D postgres -U postgres --pwfile password --auth scram-sha-256 --no-sync --no-locale --encoding UTF8"
    run(*NOT_ROOT, str(folder / "initdb"), *options.split(), seconds=START_S)
    # With mmap, a server that is killed leaves nothing in /dev/shm.
    settings = "wal_level=logical fsync=off dynamic_shared_memory_type=mmap unix_socket_directories= listen_addresses=127.0.0.1"
    servers.spawn("postgres", "-D postgres -c " + " -c ".join(settings.split()), str(folder / "postgres"), NOT_ROOT)
    until(lambda: servers.check() or "ready to accept connections" in servers["postgres"].log(), START_S, "PostgreSQL starts")
    with psycopg.connect("dbname=postgres", autocommit=True) as db:
        db.execute("CREATE DATABASE shop")
