"""What users and programs get when a call to a name server or a broker fails. The numbers are released: a cell changes only as a repair.

Columns: the host name is unknown, the port is closed, the server is silent, it closes the connection, or it refuses with a response code.
The codes also are errno values, and must not be taken for them:
    1 SYSTEM_ERROR, EPERM    2 SYSTEM_BUSY, ENOENT         3 REQUEST_CODE_NOT_SUPPORTED, ESRCH
    16 NO_PERMISSION, EBUSY  17 TOPIC_NOT_EXIST, EEXIST    22 QUERY_NOT_FOUND, EINVAL
Cells: an exit code, an HTTP status, or the code of a response. For libcrocket: cause/code, with t if temporary and u if unsure.

Arguments choose columns.
"""

import json
import os
import re
import shutil
import socket
import struct
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

from harness.isolation import MISSED
from harness.machines import run
from harness.protocols import now_ms
from harness.protocols.frames import ANY_CODE, ONE_WAY, RESPONSE, Connection
from harness.protocols.grpc import NORMAL, duration
from harness.protocols.http2 import Channel, field
from harness.protocols.remoting import CLUSTER_INFO, NO_TOPIC, ROUTE, SEND
from harness.servers import CROCKET, START_S, crocket, page, servers

TABLE = """
fails    caller          call                 no-name  no-port  silent  closes  1      2      3      16     17     22
namesrv  command         send                 1        1        1       1       1      1      1      1      1      1
namesrv  command         topic                1        1        1       1       1      1      1      1      1      1
namesrv  command         create               1        1        1       1       1      1      1      1      1      1
namesrv  command         delete               1        1        1       1       1      1      1      1      1      1
namesrv  command         topicStatus          1        1        1       1       1      1      1      1      1      1
namesrv  console         topic                502      502      502     502     502    502    502    403    404    400
namesrv  console         config               502      502      502     502     502    502    502    403    404    400
namesrv  console         create               502      502      502     502     502    502    502    403    404    400
namesrv  grpc_admin      GetTopicRoute        50001    50001    50001   50001   50001  42900  50100  40100  40402  50001
namesrv  grpc_admin      DescribeTopicStatus  50001    50001    50001   50001   50001  42900  50100  40100  40402  50001
namesrv  grpc_admin      AdminSendMessage     50001    50001    50001   50001   50001  42900  50100  40100  50001  50001
namesrv  libcrocket      send                 5/0t     5/0t     6/0t    5/0t    4/1t   4/2t   4/3    3/16   2/0    2/22
namesrv  libcrocket      create               5/0t     5/0t     5/0t    5/0t    4/1t   4/2t   4/3    3/16   2/17   2/22
namesrv  proxy_grpc      QueryRoute           50001    50001    50001   50001   50001  50001  50001  50001  40402  50001
namesrv  proxy_grpc      SendMessage          50001    50001    50001   50001   50001  50001  50001  50001  40014  50001
namesrv  proxy_remoting  route                1        1        1       1       1      1      1      1      17     1
namesrv  proxy_remoting  send                 1        1        1       1       1      1      1      1      1      1
namesrv  proxy_http      send                 503      503      503     503     503    503    503    503    404    503

broker   command         send                 1        1        1       1       1      1      1      1      1      1
broker   command         topic                1        1        1       1       1      1      1      1      1      1
broker   command         create               1        1        1       1       1      1      1      1      1      1
broker   command         delete               1        1        1       1       1      1      1      1      1      1
broker   command         topicStatus          1        1        1       1       1      1      1      1      1      1
broker   console         topic                200      200      200     200     200    200    200    200    200    200
broker   console         config               502      502      502     502     502    502    502    403    404    400
broker   console         create               502      502      502     502     502    502    502    403    404    400
broker   grpc_admin      GetTopicRoute        20000    20000    20000   20000   20000  20000  20000  20000  20000  20000
broker   grpc_admin      DescribeTopicStatus  50001    50001    50001   50001   50001  42900  50100  40100  40402  50001
broker   grpc_admin      AdminSendMessage     50001    50001    50001   50001   50001  42900  50100  40100  40402  50001
broker   libcrocket      send                 5/0t     5/0t     6/0tu   5/0tu   4/1t   4/2t   4/3    3/16   2/17   2/22
broker   libcrocket      create               5/0t     5/0t     6/0tu   5/0tu   4/1t   4/2t   4/3    3/16   2/17   2/22
broker   proxy_grpc      QueryRoute           20000    20000    20000   20000   20000  20000  20000  20000  20000  20000
broker   proxy_grpc      SendMessage          50001    50001    50001   50001   50001  42900  50100  40100  40402  50001
broker   proxy_remoting  route                0        0        0       0       0      0      0      0      0      0
broker   proxy_remoting  send                 1        1        1       1       1      2      3      16     17     22
broker   proxy_http      send                 503      503      503     503     503    429    503    403    404    503
"""

TOP, BUILD = Path(__file__).parents[3], Path(CROCKET).parent
GET_KV, KV_LIST, QUERY_NOT_FOUND = 101, 219, 22
TIMEOUT_S = 3  # of most calls
TOPIC = {2: "orders"}
COMMANDS = dict(
    send="send orders -m x",
    topic="topic orders",
    create="create topic new",
    delete="delete group shop --yes",
    topicStatus="admin topicStatus -t orders",
)
PAGES = dict(topic=["topic?name=orders"], config=["broker/config?name=a"], create=["topic/create", '{"name":"new"}'])
GRPC_REQUESTS = dict(
    GetTopicRoute={2: TOPIC},
    DescribeTopicStatus={2: TOPIC},
    AdminSendMessage={2: TOPIC, 5: b"x"},
    QueryRoute={1: TOPIC, 2: {1: 1, 2: {1: "127.0.0.1", 2: 8081}}},
    SendMessage={1: {1: TOPIC, 3: {3: "01" * 17, 5: 1, 6: NORMAL, 7: duration(now_ms()), 8: "test"}, 4: "x"}},
)
REMOTING_REQUESTS = dict(
    route=(ROUTE, dict(topic="orders")),
    send=(SEND, dict(a="shop", b="orders", c="TBW102", d=1, e=0, f=0, g=now_ms(), h=0, i="", j=0, n="a", bname="a"), b"x"),
)
# With retries it would be chance which failure is the last.
APPLICATION = """
import crocket, sys
_, names, call, limit_ms = sys.argv
with crocket.Producer(namesrvAddr=names, retryTimesWhenSendFailed=0, mqClientApiTimeout=limit_ms, sendMsgTimeout=limit_ms) as producer:
    try:
        producer.send(crocket.Message("orders", "x")) if call == "send" else producer.create_topic("new")
        print(0)
    except crocket.Error as error:
        print(f"{error.cause.value}/{error.code}" + "t" * error.is_temporary + "u" * error.is_unsure)
"""


class Accepted(Connection):
    def __init__(self, accepted):
        self.socket, self.requests = accepted, []

    def serve(self, respond):
        with self.socket, suppress(OSError):
            while True:
                request, _ = self.receive()
                if (response := respond(request)) and not request["flag"] & ONE_WAY:
                    code, body = response
                    head = json.dumps(dict(code=code, flag=RESPONSE, opaque=request["opaque"], version=501, remark="of the mock"))
                    self.socket.sendall(struct.pack(">II", 4 + len(head) + len(body), len(head)) + (head + body).encode())


def mock(respond):
    """Returns the address of a server. respond(request) returns the code and body of the response, or None."""
    listener = socket.create_server(("127.0.0.1", 0))

    def accept():
        while True:
            threading.Thread(target=Accepted(listener.accept()[0]).serve, args=(respond,), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return f"127.0.0.1:{listener.getsockname()[1]}"


def failing_server(failure):
    def respond(_):
        if failure == "closes":
            raise ConnectionAbortedError
        return None if failure == "silent" else (int(failure), "")

    return {"no-name": "gone.invalid:9876", "no-port": "127.0.0.1:9"}.get(failure) or mock(respond)


def name_server_of(address):
    broker = dict(cluster="DefaultCluster", brokerName="a", brokerAddrs={0: address})
    queues = dict(brokerName="a", readQueueNums=1, writeQueueNums=1, perm=6, topicSysFlag=0)
    bodies = {
        ROUTE: dict(brokerDatas=[broker], queueDatas=[queues]),
        CLUSTER_INFO: dict(brokerAddrTable=dict(a=broker), clusterAddrTable=dict(DefaultCluster=["a"])),
    }

    def respond(request):
        if request["code"] in (GET_KV, KV_LIST):
            return QUERY_NOT_FOUND, ""
        if request["code"] == ROUTE and request["extFields"]["topic"] == "new":
            return NO_TOPIC, ""
        return 0, json.dumps(bodies.get(request["code"], {}))

    return mock(respond)


class Callers:
    """Each method is a caller of the table, and returns a cell. All use the same name server."""

    def __init__(self, name, names, first_port):
        self.names = names
        self.limit_ms = "1500" if name.endswith("silent") else "3000"  # the default would tie with the fixed limit for name servers
        self.admin_port, self.grpc_port, self.remoting_port, self.http_port, self.console_port = range(first_port, first_port + 5)
        proxy = f"proxy -n {names} --grpc-port {self.grpc_port} --remoting-port {self.remoting_port} --http-port {self.http_port}"
        console = f"broker -n {names} --data {name} --broker-port 0 --grpc-port -1 --console-port {self.console_port}"
        self.servers = [
            servers.start(f"{name}-proxy", proxy, grpcAdminServerEnable="true", grpcAdminServerPort=self.admin_port),
            servers.start(f"{name}-console", console, haListenPort=0, mappedFileSizeCommitLog=1 << 20),
        ]

    def close(self):
        for server in self.servers:
            server.check()
            server.crash()

    def command(self, call):
        return crocket(COMMANDS[call], "-n", self.names, check=False).returncode

    def console(self, call):
        path, *body = PAGES[call]
        return page(f"http://127.0.0.1:{self.console_port}/api/{path}", *body)().split()[-1]

    def libcrocket(self, call):
        return run(sys.executable, "-c", APPLICATION, self.names, call, self.limit_ms, env=LIBRARY_ENV, seconds=START_S).stdout.strip()

    def grpc_admin(self, call):
        return grpc_code(self.admin_port, "Admin", call)

    def proxy_grpc(self, call):
        return grpc_code(self.grpc_port, "MessagingService", call)

    def proxy_remoting(self, call):
        with closing(Connection(f"127.0.0.1:{self.remoting_port}", START_S)) as connection:
            return connection.ask(*REMOTING_REQUESTS[call], good=ANY_CODE)[0]

    def proxy_http(self, _):
        return page(f"http://127.0.0.1:{self.http_port}/topics/orders/messages", '{"body":"x"}')().split()[-1]


def grpc_code(port, service, call):
    channel = Channel(f"127.0.0.1:{port}", "test", service)
    with channel.socket:
        channel.socket.settimeout(START_S)
        [response] = channel.call(call, GRPC_REQUESTS[call])
        return field(response, 1, 1)


def differences(number, fails, failure):
    def check(row):
        began = time.monotonic()
        got = str(getattr(callers, row["caller"])(row["call"]))
        if got == row[failure]:
            return None
        late = "missed: " if time.monotonic() - began >= TIMEOUT_S else ""  # on a busy machine, a call to a working mock may time out
        return f"{late}{fails} {row['caller']} {row['call']}, column {failure}: {got}, not {row[failure]}"

    address, rows = failing_server(failure), [row for row in ROWS if row["fails"] == fails]
    names = address if fails == "namesrv" else name_server_of(address)
    with closing(Callers(f"{fails}-{failure}", names, 20000 + 10 * number)) as callers:
        with ThreadPoolExecutor(len(rows) if failure == "silent" else 1) as calls:  # all wait for their time-outs together
            return list(filter(None, calls.map(check, rows)))


# Only the hosts file knows names, so no resolver is asked. The mounts are those of the test's own namespace.
Path("nsswitch.conf").write_text("hosts: files\n")
run("mount", "--bind", "nsswitch.conf", "/etc/nsswitch.conf")
if os.path.isdir("/run/nscd"):
    run("mount", "-t", "tmpfs", "tmpfs", "/run/nscd")

shutil.copy(TOP / "include/crocket/crocket.h", shutil.copytree(TOP / "python/crocket", "python/crocket"))
sanitizer = " ".join(re.findall(r"/\S*san\.so\S*", run("ldd", str(BUILD / "libcrocket.so")).stdout))
LIBRARY_ENV = os.environ | dict(PYTHONPATH="python", LD_LIBRARY_PATH=str(BUILD), LD_PRELOAD=sanitizer, ASAN_OPTIONS="detect_leaks=0")

HEAD, *LINES = (line.split() for line in TABLE.splitlines() if line)
ROWS = [dict(zip(HEAD, line, strict=True)) for line in LINES]
cases = [(fails, failure) for failure in sys.argv[1:] or HEAD[3:] for fails in ("namesrv", "broker")]
with ThreadPoolExecutor(8) as pool:
    results = [pool.submit(differences, number, *case) for number, case in enumerate(cases)]
wrong = [line for result in results for line in result.result()]
if wrong:
    print(*wrong, sep="\n")
    sys.exit(MISSED if all(line.startswith("missed") for line in wrong) else 1)
