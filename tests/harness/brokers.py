"""A name server, a controller and brokers as separate processes on loopback. Keyword arguments are keys of the configuration."""

import os
import re
from typing import Any

from .machines import until
from .servers import NAMES, START_S, Server, crocket, output, servers, will_say

CONTROLLER = "127.0.0.1:9878"
ELECTED = dict(enableControllerMode="true", controllerAddr=CONTROLLER)
SLAVE = dict(brokerRole="SLAVE", brokerId=1)
SMALL = dict(mappedFileSizeCommitLog=1 << 20)
FIRST_LOG = "commitlog/00000000000000000000"


def start_name_server(name: str = "names", **keys: Any) -> Server:
    """Commands and brokers go to it from now on."""
    os.environ["NAMESRV_ADDR"] = NAMES
    return servers.start(name, f"namesrv --data {name}", **keys)


def start_controller() -> Server:
    return servers.start("controller", "controller --data controller")


def spawn_broker(name: str, group: str, port: int = 10911, options: str = "", host: str = "127.0.0.1", **keys: Any) -> Server:
    """Its data is in the folder of its name."""
    command = f"broker --data {name} --listen {host} --advertise {host} --broker-port {port} --grpc-port -1 {options}"
    return servers.spawn(name, command, **{**SMALL, "brokerName": group, "brokerIP2": host, "haListenPort": port + 1, **keys})


def start_broker(name: str, group: str, port: int = 10911, options: str = "", host: str = "127.0.0.1", **keys: Any) -> Server:
    """Also waits until the name server lists it."""
    broker = spawn_broker(name, group, port, options, host, **keys).wait_until_ready()
    will_say(f" {host}:{port} ", "admin clusterList")
    return broker


def await_count(count: int, pattern: str, command: str) -> None:
    until(lambda: len(re.findall(pattern, output(command), re.M)) == count, START_S, f'{command} says "{pattern}" {count} times')


def await_in_sync(replicas: int, group: str) -> None:
    await_count(replicas, "^InSync", f"admin getSyncStateSet -a {CONTROLLER} -b {group}")


def await_master(group: str, port: int) -> None:
    will_say(f"^DefaultCluster +{group} +0 +127.0.0.1:{port}", "admin clusterList")


def await_slave() -> None:
    will_say('"inSyncSlaveNum":1', "admin haStatus -b 127.0.0.1:10911 --json")


def create_topic(topic: str, options: str = "-c DefaultCluster") -> None:
    """With one queue on each broker."""
    assert "success" in crocket(f"admin updateTopic -t {topic} -r 1 -w 1 {options}").stdout


def stored(topic: str, options: str = "--raw") -> list[str]:
    """Returns a line for each message that can be read now."""
    return crocket(f"tail {topic} --from-beginning --end {options}", check=False).stdout.splitlines()
