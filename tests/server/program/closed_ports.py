"""With users, being on a server's machine opens no port: replication, controller, filter server, a container and its brokers."""

import base64
import hmac
import os
import re
import socket
from pathlib import Path

from harness.brokers import CONTROLLER, ELECTED, SMALL, spawn_broker, start_name_server
from harness.machines import until
from harness.protocols.frames import Connection
from harness.servers import NAMES, crocket, exits, output, says, servers, will_say
from harness.users import USERS, environment, secret_of

UNREGISTER_BROKER = 104
ADMIN = environment("admin")
USERS_CONF = "".join(f"{key}={value}\n" for key, value in USERS.items() if key != "authorizationEnabled")


def start_server(**keys):
    keys = SMALL | dict(authorizationEnabled="true", filterServerNums=1, filterServerPort=20000) | keys
    return servers.spawn("server", "server -c users.conf --data server --console-port -1 --grpc-port -1", **keys).wait_until_ready()


def start_container():
    return servers.spawn("container", "container -c container.conf").wait_until_ready()


def gets_log():
    """Begins as a slave of Java's whose log ends at 0."""
    with socket.create_connection(("127.0.0.1", 10912), 30) as connection:
        try:
            connection.sendall(bytes(8))
            return bool(connection.recv(1))
        except (ConnectionError, TimeoutError):
            return False


def unregister_broker():
    """As cleanGoneBrokers does. Brokers send this request, too."""
    fields = dict(AccessKey="inner", brokerAddr="127.0.0.1:1", brokerId="1", brokerName="gone", clusterName="-")
    signature = hmac.digest(secret_of("inner").encode(), "".join(fields.values()).encode(), "sha1")
    Connection(NAMES, 30, version=475).ask(UNREGISTER_BROKER, dict(fields, Signature=base64.b64encode(signature).decode()))


def replication_and_filter_server():
    server = start_server(trustedAddresses="127.0.0.1")
    exits(0, "", "send orders -m hello", 90, env=ADMIN)
    unregister_broker()
    assert not gets_log(), "the replication port gives the log to its own machine"
    says("username cannot be null", "admin brokerStatus -b 127.0.0.1:20000")
    crocket("admin brokerStatus -b 127.0.0.1:20000", env=ADMIN)
    server.end()

    server = start_server(authenticationEnabled="false", authorizationEnabled="false")
    will_say("has run with users, but now anyone may use it", server.log)
    finding, record = "runs without users.*legacy-servers", Path("server/config/legacy-servers")
    will_say(finding, "doctor")
    says("^strict$", record.read_text)
    record.unlink()  # and the next start is as after an upgrade
    until(lambda: not re.search(finding, output("doctor")), 90, "the finding ends")
    server.end()

    server = start_server()
    assert not gets_log(), "the replication port of an upgraded store gives the log to its own machine"
    server.end()
    server = start_server(legacyServers="127.0.0.1")
    assert gets_log(), "a server in legacyServers gets no log"
    server.end()


def controller():
    log = servers.start("controller", "controller -c users.conf --data controller", controllerDLegerPeers=f"n0-{CONTROLLER}").log
    member = spawn_broker("member", "shop", options="-c users.conf", **ELECTED).wait_until_ready()
    exits(0, "", "send orders -m hello", 90, env=ADMIN)
    clean = f"admin cleanBrokerMetadata -a {CONTROLLER} -c DefaultCluster -bn shop -l"
    says("requests signed by the user", clean)
    says("requests signed by the user", clean, env=ADMIN | dict(ROCKETMQ_SECRET_KEY="wrong"))
    will_say("refused: CLEAN_BROKER_DATA", log)
    crocket(clean, env=ADMIN)
    will_say("admin from 127.0.0.1: CLEAN_BROKER_DATA", log)
    member.end()
    three = "--set controllerDLegerPeers=n0-127.0.0.1:9001;n1-127.0.0.1:9002;n2-127.0.0.1:9003 --set controllerDLegerSelfId=n0"
    says("needs innerClientAuthenticationCredentials", f"controller --data three --set authenticationEnabled=true {three}")


def container():
    for name, port in dict(used=20911, added=30911).items():
        keys = dict(SMALL, brokerName=name, listenPort=port, storePathRootDir=Path(name).absolute())
        Path(f"{name}.conf").write_text("".join(f"{key}={value}\n" for key, value in keys.items()))
    conf = Path("container.conf")
    conf.write_text("bindAddress=127.0.0.1\nbrokerConfigPaths=used.conf\n")
    start_container().end()
    conf.write_text(conf.read_text() + USERS_CONF)
    server = start_container()
    add = "admin addBroker -c 127.0.0.1:10811 -b added.conf"
    says("requests signed by the user", add)
    crocket(add, env=ADMIN)
    will_say("admin from 127.0.0.1: ADD_BROKER configPath=added.conf: done", server.log)
    for _ in "added", "restarted":
        says("username cannot be null", "admin brokerStatus -b 127.0.0.1:30911")
        crocket("admin brokerStatus -b 127.0.0.1:30911", env=ADMIN)
        crocket("admin brokerStatus -b 127.0.0.1:20911")  # it has run without users, and keeps its clients
        will_say("anyone may use the broker of .*used.conf", server.log)
        server.end()
        server = start_container()


os.environ["NAMESRV_ADDR"] = NAMES
Path("users.conf").write_text(USERS_CONF)
replication_and_filter_server()
start_name_server()
controller()
container()
