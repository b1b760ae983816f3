"""One file gives the same secret to every reader, other encodings are refused by name, and stored users keep their secrets."""

import json
import os
import re
import shutil
import sys
from pathlib import Path

from harness.machines import run
from harness.servers import CROCKET, crocket, exits, servers

SECRET = "sésame ouvre-toi"
SERVER = "server --data data --set mappedFileSizeCommitLog=1048576"
BUILD, TOP = Path(CROCKET).parent, Path(__file__).parents[3]


def variables(**more):
    return {**os.environ, **more}


def user(name, secret):
    return variables(ROCKETMQ_ACCESS_KEY=name, ROCKETMQ_SECRET_KEY=secret)


def create(name, code, pattern):
    with open("secret", "rb") as file:
        exits(code, pattern, f"create user {name} --topic orders --secret -", stdin=file, env=ADMIN)


def is_accepted(name, secret):
    return crocket("send orders -m lamp", check=False, env=user(name, secret)).returncode == 0


def library_sends(name, secret):
    sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", run("ldd", str(BUILD / "libcrocket.so")).stdout))
    env = user(name, secret) | dict(PYTHONPATH="python", LD_LIBRARY_PATH=str(BUILD), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")
    program = "import crocket\nwith crocket.Producer(sendMsgTimeout=60000) as p: p.send(crocket.Message('orders', 'lamp'))"
    run(sys.executable, "-B", "-c", program, env=env, seconds=120)


def one_secret_everywhere():
    Path("secret").write_bytes(f"{SECRET}\r\n".encode("utf-8-sig"))
    saved = f"\ufeff{SECRET}\r\n"
    create("input", 0, "created")
    Path("users.yml").write_text("users: {file: {topic: orders, secret-file: secret}, variable: {topic: orders, secret-env: SAVED}}")
    crocket("apply -f users.yml", env={**ADMIN, "SAVED": saved})
    assert all(is_accepted(name, SECRET) for name in ("input", "file", "variable"))
    assert is_accepted("\ufeffinput\r\n", saved) and not is_accepted("input", "another\n")
    library_sends("input\n", saved)


def other_encodings():
    Path("users.yml").write_text("users: {new: {topic: orders, secret-file: secret}}")
    for encoding, name in ("utf-16", "UTF-16"), ("utf-16-be", "UTF-16"), ("utf-32", "UTF-32"), ("cp1252", "Windows-1252"):
        Path("secret").write_bytes(f"{SECRET}\r\n".encode(encoding))
        create("new", 1, f"standard input is .*{name}")
        exits(1, f"secret is .*{name}", "apply -f users.yml --dry-run", env=ADMIN)
        exits(1, f"secret is .*{name}", "server --check-config --console-secret-file secret")
        Path("conf/tools.yml").write_bytes(f"accessKey: admin\nsecretKey: {SECRET}\n".encode(encoding))
        exits(1, f"tools.yml is .*{name}", "server --check-config", env=variables(ROCKETMQ_HOME="."))
    Path("config/crocket").mkdir(parents=True)
    Path("config/crocket/contexts.json").write_bytes("{}".encode("utf-16"))
    exits(1, "contexts.json is UTF-16", "context list", env=variables(XDG_CONFIG_HOME="config"))
    through_shell = os.fsdecode(SECRET.encode("utf-16").replace(b"\0", b""))
    exits(1, "CROCKET_ADMIN is UTF-16", "server --check-config", env=variables(CROCKET_ADMIN=f"admin:{through_shell}"))
    exits(1, "ROCKETMQ_SECRET_KEY is UTF-16", "topics", env=user("admin", through_shell))
    Path("secret").write_text("two\nlines\n")
    create("new", 2, "several lines")
    crocket("server --check-config --console-secret-file absent")
    assert not Path("absent").exists()


def stored_secret_stays():
    """The setting stores the line break, as CROCKET_ADMIN did in earlier releases."""
    servers["server"].end()
    servers.start("server", SERVER, authenticationEnabled="true", initAuthenticationUser=json.dumps({"username": "old", "password": "kept\n"})).end()
    servers.start("server", SERVER, env=variables(CROCKET_ADMIN="old:kept\n"))
    assert is_accepted("old", "kept\n") and not is_accepted("old", "kept")
    library_sends("old", "kept\n")
    servers["server"].end()
    servers.start("server", SERVER, env=variables(CROCKET_ADMIN="old:kept"))
    assert is_accepted("old", "kept"), "a corrected variable is a new secret"


ADMIN = user("admin", "first")
Path("conf").mkdir()
shutil.copy(TOP / "include/crocket/crocket.h", shutil.copytree(TOP / "python/crocket", "python/crocket"))
servers.start("server", SERVER, env=variables(CROCKET_ADMIN="\ufeffadmin\n:\ufefffirst\r\n"))
crocket("create topic orders", env=ADMIN)
one_secret_everywhere()
other_encodings()
stored_secret_stays()
