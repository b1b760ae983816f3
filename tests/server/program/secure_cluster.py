"""docs/secure-cluster.md works as printed: an ordinary user types each block on the machines that it names, and sees the page's output.

Each machine has its own address, /etc, /usr and /var, and each server a loop device as /dev/sdb. support/stand_ins has apt, scp, sudo and systemctl.
"""

import contextlib
import fcntl
import json
import os
import pty
import re
import shlex
import shutil
import struct
import subprocess
import sys
import termios
import time
from pathlib import Path

from harness.isolation import skip
from harness.machines import Host, make_bridge, run, until
from harness.servers import CROCKET

TOP, BUILD = Path(__file__).resolve().parents[3], Path(CROCKET).parent
PAGE = (TOP / "docs/secure-cluster.md").read_text()
READER = ("--reuid=1000", "--regid=1000", "--clear-groups", "--inh-caps=+setuid,+setgid", "--ambient-caps=+setuid,+setgid")
# The blocks of a machine are typed into one terminal: each finds the folder, the umask and the variables that the last one has left.
SHELL = """cd; [ ! -e .terminal ] || . ./.terminal
trap '{ export -p; umask -p; echo "cd $PWD"; } >~/.terminal' EXIT
"""
REPORTS = {name: value for name, value in os.environ.items() if name == "CROCKET_CRASH_LOG" or name.endswith("SAN_OPTIONS")}
REPORTS["TSAN_OPTIONS"] = REPORTS.get("TSAN_OPTIONS", "") + " suppressions=/tsan.supp"  # the machines do not see the checkout
# Python and the compiler's libraries may be outside of /usr.
PYTHON = os.path.realpath(sys.base_prefix)
SANITIZERS = re.findall(r"/\S*san\.so\S*", run("ldd", str(BUILD / "libcrocket.so"), check=False).stdout)
ENVIRONMENT = REPORTS | dict(HOME="/home/user", TERM="xterm", NO_COLOR="1", PATH=f"/stand_ins:{PYTHON}/bin:/usr/bin:/usr/sbin")
CURL = "curl -fsS --http1.1 --cacert certs/ca.pem"
CLOSED = r"curl: \((35|52|55|56)\)"  # by the server, without a response


def put(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def bind(source, target):
    target.mkdir(parents=True, exist_ok=True)
    run("mount", "--bind", str(source), str(target))


def make_package():
    tree = Path("package")
    put(CROCKET, tree / "usr/bin/crocket")
    put(TOP / "packaging/debian/postinst", tree / "postinst")
    for name in "broker.conf", "namesrv.conf":
        put(TOP / "packaging" / name, tree / "usr/share/crocket" / name)
    for folder in "etc/crocket", "usr/lib/systemd/system":
        (tree / folder).mkdir(parents=True)
    unit = (TOP / "packaging/systemd/crocket.service.in").read_text()
    (tree / "usr/lib/systemd/system/crocket.service").write_text(unit.replace("@BIN@", "/usr/bin").replace("@CONFIG@", "/etc/crocket"))
    run("tar", "-cf", "crocket.deb", "-C", "package", ".")


class Machine:
    def __init__(self, number):
        self.address, self.host = f"192.0.2.{number}", Host(number)
        self.host.run("sh", "-ec", f"ip address flush dev eth0; ip address add {self.address}/24 dev eth0")
        self.root = Path(f"machines/{number}").resolve()
        for folder in "dev/disk/by-label", "run", "tmp", "var/lib", "var/log":
            (self.root / folder).mkdir(parents=True)
        (self.root / "tmp").chmod(0o1777)
        for folder in map(Path, ["/etc", "/usr", "/bin", "/sbin", *Path("/").glob("lib*")]):
            self.take_over(folder)
        for name in "null", "zero", "urandom":
            run("cp", "-a", f"/dev/{name}", f"{self.root}/dev")
        (self.root / "etc/fstab").write_text("")
        shutil.rmtree(self.root / "etc/crocket", ignore_errors=True)
        shutil.copytree(Path(__file__).parent / "support/stand_ins", self.root / "stand_ins")
        put(TOP / "tests/tsan.supp", self.root / "tsan.supp")
        reports = [os.path.dirname(REPORTS["CROCKET_CRASH_LOG"])] if "CROCKET_CRASH_LOG" in REPORTS else []
        for folder in "/proc", PYTHON, *map(os.path.dirname, SANITIZERS), *reports:
            if not os.path.exists(f"{self.root}{folder}"):
                bind(folder, self.root / folder[1:])
        self.home = Path("machines/homes", self.address)
        put("crocket.deb", self.home / "crocket_1_all.deb")
        os.chown(self.home, 1000, 1000)
        bind(self.home, self.root / "home/user")
        bind(self.home.parent, self.root / "homes")

    def take_over(self, folder):
        """The machine sees this folder of the system, and keeps its changes to itself."""
        own, changes, work = (Path(f"{self.root}{end}", folder.name) for end in ("", ".changes", ".work"))
        if folder.is_symlink():
            own.symlink_to(folder.readlink())
            return
        for new in own, changes, work:
            new.mkdir(parents=True)
        run("mount", "-t", "overlay", "-o", f"lowerdir={folder},upperdir={changes},workdir={work}", "overlay", str(own))

    def add_disk(self):
        """The image has holes, so the servers can have files of the default size."""
        image = f"{self.address}.image"
        run("truncate", "-s", "20G", image)
        device = run("losetup", "--find", "--show", image).stdout.strip()
        os.open(device, os.O_RDONLY)
        run("losetup", "--detach", device)  # takes effect when this process and the mount are gone
        run("cp", "-a", device, f"{self.root}/dev/sdb")
        (self.root / "dev/disk/by-label/crocket").symlink_to("../../sdb")  # udev's job

    def attempt(self, commands):
        """Returns the exit code, and what the terminal shows."""
        user, terminal = pty.openpty()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 24, 100, 0, 0))
        shell = ["timeout", "120", *self.host.inside, "chroot", self.root, "setpriv", *READER, "bash", "-eo", "pipefail", "-c", SHELL + commands]
        process = subprocess.Popen(shell, env=ENVIRONMENT, stdout=terminal, stderr=terminal)
        os.close(terminal)
        shown = b""
        with open(user, "rb", buffering=0) as reader, contextlib.suppress(OSError):  # reading fails when the shell has ended
            while True:
                shown += reader.read(4096)
        text = shown.decode().replace("\r\n", "\n")
        print(f"{time.monotonic() - START:.1f} s, {self.address}:\n{commands.strip()}\n{text}", flush=True)
        return process.wait(), text

    def type(self, commands):
        code, text = self.attempt(commands)
        assert code == 0, f"the exit code is {code}"
        return text

    def is_refused(self, commands, reason):
        code, text = self.attempt(f"({commands})")
        assert code != 0 and re.search(reason, text), f'it should fail with "{reason}"'


def python_command(program):
    """Installs the package of this checkout, and returns the command that runs the program."""
    folder = workstation.root / "python/crocket"
    shutil.copytree(TOP / "python/crocket", folder, dirs_exist_ok=True)
    for file in TOP / "include/crocket/crocket.h", BUILD / "libcrocket.so":
        shutil.copy(file, folder)
    return f"PYTHONPATH=/python LD_PRELOAD='{' '.join(SANITIZERS)}' ASAN_OPTIONS=detect_leaks=0 python3 - <<'END'\n{program}END"


def outline(text):
    """Leaves out what differs between runs: ids, numbers, and the broker that has a message."""
    return re.sub(r"[0-9A-F]{32}|broker-[abc]|\d+", "#", text)


def follow(*steps):
    for step in steps:
        text = STEPS.pop(step)
        blocks = re.findall(r"^\*\*On ([^\n]*):\*\*\n\n```(sh|python)\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", text, re.S | re.M)
        assert len(blocks) == len(re.findall(r"^```(?:sh|python)$", text, re.M)), f"a block of step {step} does not name its machine"
        for where, language, commands, printed in blocks:
            for machine in PLACES[where]:
                if commands == "crocket doctor\n":  # the page says to repeat it
                    until(lambda: workstation.attempt("crocket doctor")[0] == 0, 60, "doctor finds nothing")
                shown = outline(machine.type(commands if language == "sh" else python_command(commands)))
                for line in printed.splitlines():
                    assert outline(line.removesuffix("...")) in shown, f"step {step} does not print: {line}"


def servers_are_unprivileged():
    for server in servers:
        server.type("""[ "$(stat -c %U /proc/"$(sudo cat /run/crocket.pid)")" = crocket ] && mountpoint -q /var/lib/crocket""")


def strangers_are_refused():
    send = "crocket send orders -m stranger"
    over_tls = f"HOME=/tmp {send} -n 192.0.2.10:9876 --tls-config client.properties"  # without the context's user
    workstation.is_refused(f"unset ROCKETMQ_ACCESS_KEY ROCKETMQ_SECRET_KEY; {over_tls}", "requires a login")
    workstation.is_refused(f"ROCKETMQ_SECRET_KEY=wrong {over_tls}", "secret is wrong")
    workstation.is_refused("crocket send payments -m stranger --context shop", "shop has no permission")
    for target in "-n 192.0.2.10:9876", "--address 192.0.2.10:10911":
        workstation.is_refused(f"HOME=/tmp {send} {target}", "TLS")  # without the context
    workstation.is_refused(f"{CURL} https://192.0.2.10:8080/api/groups", "401")
    workstation.is_refused(f"{CURL} http://192.0.2.10:8080/", CLOSED)


def maintenance_works_in_a_new_terminal():
    """The commands of docs/maintenance.md need nothing but the context."""
    until(lambda: workstation.attempt("crocket doctor")[0] == 0, 60, "doctor finds nothing")
    workstation.type("""(cd; unset ROCKETMQ_ACCESS_KEY ROCKETMQ_SECRET_KEY
crocket admin rollingRestart --dry-run
crocket admin addMachine -m 192.0.2.13:9876 --dry-run
crocket admin syncSettings --from broker-a --dry-run
crocket admin updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 168)""")


def log_in(options=""):
    body = shlex.quote(json.dumps(dict(name="admin", secret=(workstation.home / "prod/admin.secret").read_text().strip())))
    return f"{CURL} {options} -H 'Content-Type: application/json' -d {body} https://192.0.2.10:8080/api/login"


def spring_has_these_properties():
    """e2e:examples runs that example."""
    example = (TOP / "examples/spring/src/main/resources/application.properties").read_text()
    for name in re.findall(r"^rocketmq\.[^=]+=", PAGE, re.M):
        assert name in example, name


HAS_ONE_USER = Path("/proc/self/uid_map").read_text().split()[2] == "1"  # as for someone who is root only in a user namespace
if HAS_ONE_USER or not os.access("/dev/loop-control", os.W_OK):
    skip("it needs root and the loop driver")
START = time.monotonic()
STEPS = {int(text.partition(".")[0]): text for text in PAGE.split("\n## ")[1:]}
os.umask(0o022)
make_bridge()
os.mkdir("machines")
run("mount", "-t", "tmpfs", "tmpfs", "machines")
make_package()
*servers, workstation = map(Machine, (10, 11, 12, 50))
for server in servers:
    server.add_disk()
    Path(f"{server.address}.log").symlink_to(server.root / "var/log/crocket.log")  # shown after a failure
PLACES = {
    "each server and on the workstation": [*servers, workstation],
    "each server": servers,
    "the server 192.0.2.10": servers[:1],
    "the workstation": [workstation],
}

follow(1, 2, 3, 4, 5, 6, 7, 8)
servers_are_unprivileged()
strangers_are_refused()
workstation.type(log_in())
spring_has_these_properties()
maintenance_works_in_a_new_terminal()

follow(9)
workstation.type("crocket send orders -m later; crocket create user later")
follow(10)
restored = workstation.type("crocket tail orders --from-beginning --end --format '%s\\n'; crocket users")
assert "a book" in restored and "a lamp" in restored and "later" not in restored and "stranger" not in restored
workstation.type("crocket send orders -m again --context shop")
for server in servers:
    server.type("sudo test -d /var/lib/crocket/lost+found")

workstation.type("cp client.properties no-certificate.properties")
follow(11)
workstation.is_refused("crocket send orders -m stranger --tls-config no-certificate.properties", "certificate")
workstation.is_refused(log_in(), CLOSED)
workstation.is_refused("openssl s_client -quiet -alpn h2 -connect 192.0.2.10:8081 </dev/null", "certificate required")  # gRPC
workstation.type(log_in("--cert certs/workstation.pem --key certs/workstation-key.pem"))
assert not STEPS, f"the steps {list(STEPS)} are not tested"
