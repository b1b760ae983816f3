"""The servers that are compared, on loopback. Each has its default settings, but for addresses, folders and what is said here."""

import itertools
import json
import os
import shutil
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import host
import page_cache
from clients import Jvm, Program
from works import Arguments

FULL_BYTES = 3_000_000_000  # with more than this, a system is emptied before the next measurement
LOGBACK = Path(__file__).resolve().parents[2] / "e2e/logback-quiet.xml"


@dataclass(frozen=True)
class Setup:
    crocket: Path
    programs: Path  # what run.sh has built
    rocketmq: Path  # classes and lib of tests/e2e/java
    folder: Path
    replicas: int
    port: int  # the first of 1,000
    settings: tuple[str, ...]  # of Crocket
    client_settings: Arguments  # of the clients of Crocket
    backlog: int  # messages

    def rocketmq_jvm(self, home: Path) -> list[str]:
        return [f"-Duser.home={self.folder}", f"-Drmq.logback.configurationFile={LOGBACK}", "-cp", f"{home}/classes:{home}/lib/*"]


class System:
    """Is started when it is needed, and ended after its turn, unless it is to stay warm."""

    name: str
    first_port: int
    stays = False
    cache_seconds = 0  # for which it keeps messages that were read in its own memory

    def __init__(self, setup: Setup) -> None:
        self.setup, self.replicas = setup, setup.replicas
        self.data, self.log = setup.folder / f"data-{self.name}", setup.folder / f"{self.name}.log"
        self.ports = [setup.port + self.first_port + 100 * i for i in range(setup.replicas)]
        self.processes: list[host.Process] = []
        self.numbers = itertools.count()
        self.synchronous_flush = False
        self.stored_bytes = 0
        self.topic = ""
        self.launched = self.start_ms = self.last_used = 0.0

    def launch(self) -> None:
        """Starts the servers, and returns when a message is acknowledged."""
        raise NotImplementedError

    def create(self, topic: str) -> None:
        raise NotImplementedError

    def address(self) -> Arguments:
        """Returns what a client needs to connect."""
        raise NotImplementedError

    def count(self) -> int:
        """Returns how many messages the current topic has."""
        raise NotImplementedError

    def spawn(self, words: Iterable[object], ports: Iterable[int]) -> None:
        for port in ports:
            if host.listens(port):
                raise SystemExit(f"port {port} is in use: choose others with --port")
        self.launched = time.monotonic()
        self.processes.append(host.spawn(words, self.log, {"ROCKETMQ_HOME": str(self.setup.folder)}))

    def check(self) -> None:
        if any(process.poll() is not None for process in self.processes):
            raise host.Failure(f"a server of {self.name} has ended; see {self.log}")

    def await_port(self, port: int) -> None:
        def is_open() -> bool:
            self.check()
            return host.accepts(port)

        host.wait_until(f"port {port} of {self.name}", is_open)

    def prepare(self, synchronous_flush: bool = False) -> None:
        if self.stored_bytes > FULL_BYTES or synchronous_flush != self.synchronous_flush:
            self.empty()
        self.synchronous_flush = synchronous_flush
        if not self.processes:
            self.data.mkdir()
            self.launch()
            self.start_ms = (time.monotonic() - self.launched) * 1000

    def create_for_events(self, topic: str) -> None:
        """Creates a topic as the system's manual advises for many small events."""
        self.create(topic)

    def new_topic(self, is_for_events: bool = False) -> None:
        self.topic = f"bench{next(self.numbers)}"
        (self.create_for_events if is_for_events else self.create)(self.topic)

    def evict(self) -> None:
        """Leaves its messages only on the disk."""
        time.sleep(max(0, self.last_used + self.cache_seconds - time.monotonic()))
        host.run(["sync", "--file-system", self.data])
        for folder in self.message_folders():
            page_cache.evict(folder, self.processes)

    def message_folders(self) -> list[Path]:
        return [self.data]

    def empty(self) -> None:
        """Frees the disk, and waits until that is done: it would slow the next measurement."""
        if not self.processes:
            return
        if self.stays:
            self.delete_messages()
        else:
            self.stop()
        self.stored_bytes = 0
        host.run(["sync", "--file-system", self.setup.folder])

    def delete_messages(self) -> None:
        raise NotImplementedError

    def stop(self) -> None:
        host.end(self.processes)
        self.processes = []
        shutil.rmtree(self.data, ignore_errors=True)


class Remoting(System):
    """Servers that Crocket's tools can talk to."""

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self.hosts = [f"127.0.0.{i + 1}" for i in range(setup.replicas)]
        self.namesrv = ";".join(f"{ip}:{port}" for ip, port in zip(self.hosts, self.ports, strict=False))
        self.broker_port = self.ports[0] + 20
        self.masters: list[str] = []

    def tool(self, *words: object) -> str:
        return host.run([self.setup.crocket, *words], {"NAMESRV_ADDR": self.namesrv})

    def await_send(self) -> None:
        """Sends to the broker itself: RocketMQ's is in the routes up to ten seconds later."""
        self.await_port(self.broker_port)
        send = ("send", "-q", "--address", f"127.0.0.1:{self.broker_port}", "first", "-m", "hello")
        host.wait_until(f"a send to {self.name}", lambda: host.succeeds(lambda: self.tool(*send)))

    def is_routed(self, topic: str) -> bool:
        """Returns whether each name server has the topic in all replica groups, with all their replicas."""
        self.check()
        try:
            self.tool("admin", "updateTopic", "-c", "DefaultCluster", "-t", topic)
            routes = [json.loads(self.tool("admin", "topicRoute", "-n", one, "-t", topic))["brokerDatas"] for one in self.namesrv.split(";")]
        except host.Failure:
            return False
        self.masters = [group["brokerAddrs"].get("0") for group in routes[0]]
        return all(self.masters) and all([len(group["brokerAddrs"]) for group in route] == [self.replicas] * self.replicas for route in routes)

    def create(self, topic: str) -> None:
        host.wait_until(f"the route of a topic of {self.name}", lambda: self.is_routed(topic))

    def address(self) -> Arguments:
        return {"namesrvAddr": self.namesrv}

    def count(self) -> int:
        status = json.loads(self.tool("admin", "topicStatus", "-t", self.topic, "--json"))
        return sum(queue["maxOffset"] for queue in status["queues"])

    def configure(self, name: str, value: object) -> None:
        self.tool("admin", "updateBrokerConfig", "-c", "DefaultCluster", "-k", name, "-v", value)

    def evict(self) -> None:
        """A backlog is on the disk because it is large. This one is smaller than the memory, so the brokers are told that nothing is recent."""
        self.configure("accessMessageInMemoryMaxRatio", 0)
        super().evict()

    def message_folders(self) -> list[Path]:
        """Not the timer wheel, for example, which RocketMQ would read again at once."""
        return [*self.data.rglob("commitlog"), *self.data.rglob("consumequeue"), *self.data.rglob("earlycopies")]


class Crocket(Remoting):
    name, first_port = "crocket", 0
    GRPC_ABOVE_BROKER = 40

    def settings(self) -> list[str]:
        """Unless a work is about syncs, the other brokers do not sync before they acknowledge. So neither does this one."""
        return [*([] if self.synchronous_flush else ["flushDiskType=ASYNC_FLUSH"]), *self.setup.settings]

    def launch(self) -> None:
        settings = [word for setting in self.settings() for word in ("--set", setting)]
        peers = ["--peers", self.namesrv.replace(";", ",")] if self.replicas > 1 else []
        for i, port in enumerate(self.ports):
            ports = {"--namesrv-port": port, "--console-port": port + 5, "--broker-port": port + 20, "--grpc-port": port + 20 + self.GRPC_ABOVE_BROKER}
            words = [self.setup.crocket, "server", "--data", self.data / str(i), *peers, *itertools.chain(*ports.items()), *settings]
            self.spawn(words, ports.values())
        if peers:
            self.create("first")
            host.wait_until("all replicas to be in sync", self.is_in_sync)
        else:
            self.await_send()

    def create_for_events(self, topic: str) -> None:
        self.tool("create", "topic", topic, "--stream")
        self.create(topic)

    def is_in_sync(self) -> bool:
        """A master does not wait for a replica that is not, and would be measured with less work."""
        states = (json.loads(self.tool("admin", "haStatus", "-b", master, "--json")) for master in self.masters)
        return all(f'"inSyncSlaveNum": {self.replicas - 1}' in json.dumps(state) for state in states)

    def restart(self) -> None:
        for process in self.processes:
            process.terminate()
        host.wait_until("Crocket to stop", lambda: all(process.poll() is not None for process in self.processes))
        host.end(self.processes)
        self.processes = []
        self.launch()
        self.create("first")

    def grpc_address(self) -> Arguments:
        masters = (master.split(":") for master in self.masters)
        return {"address": ",".join(f"{ip}:{int(port) + self.GRPC_ABOVE_BROKER}" for ip, port in masters)}


class DefaultCrocket(Crocket):
    """Has the default flush: each message is on the disk before it is acknowledged."""

    name = "crocket-default"

    def settings(self) -> list[str]:
        return [*self.setup.settings]


class SecureCrocket(Crocket):
    """TLS between all servers and clients, and a user with permissions, who signs each request."""

    name = "crocket-secure"
    USER, SECRET = "shop", "secret-of-shop"

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self.certificates = setup.folder / "certificates"

    def settings(self) -> list[str]:
        return [
            *super().settings(),
            f"tls.config.file={self.certificates}/server.properties",
            "authenticationEnabled=true",
            "authorizationEnabled=true",
            'initAuthenticationUser={"username":"admin","password":"secret-of-admin"}',
            'innerClientAuthenticationCredentials={"accessKey":"inner","secretKey":"secret-of-inner"}',
        ]

    def tool(self, *words: object) -> str:
        user = {"NAMESRV_ADDR": self.namesrv, "ROCKETMQ_ACCESS_KEY": "admin", "ROCKETMQ_SECRET_KEY": "secret-of-admin"}
        return host.run([self.setup.crocket, *words, "--tls-config", self.certificates / "client.properties"], user)

    def launch(self) -> None:
        if not self.certificates.exists():
            host.run([self.setup.crocket, "cert", "server", "--dir", self.certificates, "--name", "server", *self.hosts])
            host.run([self.setup.crocket, "cert", "client", "--dir", self.certificates, "client"])
        super().launch()
        self.tool("admin", "createUser", "-c", "DefaultCluster", "-u", self.USER, "-p", self.SECRET)
        self.tool("admin", "createAcl", "-c", "DefaultCluster", "-s", f"User:{self.USER}", "-r", "Topic:bench*", "-a", "Pub", "-d", "Allow")

    def address(self) -> Arguments:
        return {**super().address(), "tls.config.file": self.certificates / "client.properties", "accessKey": self.USER, "secretKey": self.SECRET}


class RocketMQ(Remoting):
    """The options of the JVMs are those of its start scripts, with smaller heaps."""

    name, first_port, stays = "rocketmq", 300, True
    BROKER_JVM = (
        "-Xms4g -Xmx4g -XX:+UseG1GC -XX:G1HeapRegionSize=16m -XX:G1ReservePercent=25 -XX:InitiatingHeapOccupancyPercent=30 "
        "-XX:SoftRefLRUPolicyMSPerMB=0 -XX:-OmitStackTraceInFastThrow -XX:MaxDirectMemorySize=15g -XX:-UseLargePages"
    )

    def launch_one(self, options: str, main: str, port: int, settings: str) -> None:
        file = self.data / f"{main}.conf"
        file.write_text(f"bindAddress=127.0.0.1\nlistenPort={port}\n{settings}")
        self.spawn(["java", *options.split(), *self.setup.rocketmq_jvm(self.setup.rocketmq), f"org.apache.rocketmq.{main}Startup", "-c", file], [port])

    def launch(self) -> None:
        # A broker that misses its name server waits long until it asks again. So its start is counted from its own launch.
        self.launch_one("-Xms256m -Xmx256m", "namesrv.Namesrv", self.ports[0], "")
        self.await_port(self.ports[0])
        settings = f"brokerName=broker-a\nbrokerIP1=127.0.0.1\nnamesrvAddr={self.namesrv}\nhaListenPort={self.broker_port + 1}\n"
        self.launch_one(self.BROKER_JVM, "broker.Broker", self.broker_port, f"{settings}storePathRootDir={self.data}/store\n")
        self.await_send()

    def delete_messages(self) -> None:
        """Takes the blocks of its full log files, which nobody reads again. It would delete them itself only during somebody's turn."""
        time.sleep(0.5)  # until it has indexed and flushed them
        files = sorted((self.data / "store/commitlog").iterdir())
        for file in files[:-2]:  # the last one is prepared, and still empty
            host.run(["fallocate", "--punch-hole", "--length", os.path.getsize(file), file])


class JetStream(System):
    name, first_port, cache_seconds = "jetstream", 300, 11

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self.client = Program(setup.programs / "nats-rate")

    def launch(self) -> None:
        routes = ", ".join(f"nats://127.0.0.1:{port + 1}" for port in self.ports)
        flush = ", sync_interval: always" if self.synchronous_flush else ""
        for i, port in enumerate(self.ports):
            lines = [f"server_name: s{i}", f'listen: "127.0.0.1:{port}"', f'jetstream {{ store_dir: "{self.data}/{i}"{flush} }}']
            if self.replicas > 1:
                lines.append(f'cluster {{ name: bench, listen: "127.0.0.1:{port + 1}", routes: [{routes}] }}')
            (self.data / f"{i}.conf").write_text("\n".join(lines) + "\n")
            self.spawn([self.setup.programs / "nats-server", "-c", self.data / f"{i}.conf"], [port, port + 1])
        for port in self.ports:
            self.await_port(port)
        self.create("first", streams=1)

    def create(self, topic: str, streams: int = 8) -> None:
        self.client.call({**self.address(), "kind": "create", "topic": topic, "streams": streams, "replicas": self.replicas})

    def address(self) -> Arguments:
        return {"address": ",".join(f"nats://127.0.0.1:{port}" for port in self.ports)}


class Kafka(System):
    """Each server is broker and controller, with the JVM options of Kafka's start script."""

    name, first_port, stays = "kafka", 600, True
    JVM = "-Xms1g -Xmx1g -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15"

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self.class_path = ["-cp", f"{setup.programs}/kafka/classes:{setup.programs}/kafka/lib/*"]
        self.client = Jvm([*self.class_path, "crocket.e2e.KafkaRate"], setup.folder / "kafka-client.log")

    def settings(self, i: int) -> Arguments:
        return {
            "process.roles": "broker,controller",
            "node.id": i,
            "controller.quorum.voters": ",".join(f"{node}@127.0.0.1:{port + 1}" for node, port in enumerate(self.ports)),
            "listeners": f"PLAINTEXT://127.0.0.1:{self.ports[i]},CONTROLLER://127.0.0.1:{self.ports[i] + 1}",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": self.data / str(i),
            "offsets.topic.replication.factor": self.replicas,
            "offsets.topic.num.partitions": self.replicas,  # not 50: each partition, even an idle one, slows the fetches of replicas
            "share.coordinator.state.topic.replication.factor": self.replicas,
            "share.coordinator.state.topic.min.isr": min(2, self.replicas),
            "share.coordinator.state.topic.num.partitions": 8,
            # The kernel sizes the buffers. The defaults of 64 and 100 KiB would limit what a round trip can carry.
            "socket.send.buffer.bytes": -1,
            "socket.receive.buffer.bytes": -1,
            "replica.socket.receive.buffer.bytes": -1,
            # A consumer starts at once, and a deleted topic leaves the disk at once.
            "group.initial.rebalance.delay.ms": 0,
            "group.share.heartbeat.interval.ms": 500,
            "group.share.min.heartbeat.interval.ms": 500,
            "log.initial.task.delay.ms": 0,
            "log.segment.delete.delay.ms": 50,
        }

    def launch(self) -> None:
        files = [self.data / f"{i}.properties" for i in range(self.replicas)]
        for i, file in enumerate(files):
            file.write_text("".join(f"{name}={value}\n" for name, value in self.settings(i).items()))
            host.run(["java", "-XX:TieredStopAtLevel=1", *self.class_path, "kafka.tools.StorageTool", "format", "-t", "Y3JvY2tldC1iZW5jaG1hcg", "-c", file])
        self.client.call({"kind": "load"})
        for port, file in zip(self.ports, files, strict=False):
            self.spawn(["java", *self.JVM.split(), *self.class_path, "kafka.Kafka", file], [port, port + 1])
        for port in self.ports:
            self.await_port(port)
        self.create("first", streams=1)

    def new_topic(self, is_for_events: bool = False) -> None:
        self.empty()  # of the partitions of earlier measurements, for the same reason
        super().new_topic(is_for_events)

    def create(self, topic: str, streams: int = 8) -> None:
        flush = "sync" if self.synchronous_flush else "async"
        self.client.call({**self.address(), "kind": "create", "topic": topic, "streams": streams, "replicas": self.replicas, "flush": flush})

    def address(self) -> Arguments:
        return {"address": ",".join(f"127.0.0.1:{port}" for port in self.ports)}

    def count(self) -> int:
        return int(json.loads(self.client.call({**self.address(), "kind": "count", "topic": self.topic}))["messages"])

    def delete_messages(self) -> None:
        self.client.call({**self.address(), "kind": "delete"})
        host.wait_until("Kafka to delete its topics", lambda: not any(self.data.glob("*/bench*")))


class Floor(System):
    """Serves one connection, so each topic is a new set of processes."""

    name, first_port = "floor", 300

    def launch(self) -> None:
        replicas = ",".join(map(str, self.ports[1:]))
        for i, port in reversed(list(enumerate(self.ports))):
            self.spawn([self.setup.programs / "floor", f"port={port}", f"file={self.data}/{i}", *([] if i else [f"replicas={replicas}"])], [port])
            host.wait_until(f"port {port} of the floor", lambda port=port: host.listens(port), 10)  # type: ignore[misc]

    def create(self, topic: str) -> None:
        self.empty()
        self.prepare()

    def address(self) -> Arguments:
        return {"port": self.ports[0]}
