"""How a cluster gets into each condition. start() starts its brokers, and begin() runs when all operations are prepared.

end() runs before the test looks where the operations have had an effect.
"""

import contextlib
import shutil
from concurrent.futures import ThreadPoolExecutor

from harness.protocols import frames
from harness.users import USERS

from .clients import BALLAST, GUEST, SERVED_BY_PROXY, SHOP, Keys, Refused
from .deployment import ALL_GROUPS, ALL_OFFSETS, ALL_TOPICS, until
from .operations import ReadOffset, SendBurst


class Condition:
    """One healthy broker."""

    home = "first"  # the broker on which topics are created
    refused_by_proxy = False  # a proxy checks the logins of gRPC and HTTP itself, and some permissions

    def __init__(self, cluster):
        self.cluster, self.servers = cluster, cluster.servers

    def start(self):
        self.cluster.start_broker("first").put_users()

    def begin(self, operations):
        pass

    def end(self):
        pass

    def start_other(self):
        self.cluster.start_broker("other", "broker-b").put_users()
        self.cluster.stores.append("other")

    def scale(self, operations, to):
        for one in operations:
            self.cluster.admin(f"scale {one.topic} -b {to} -w 0")


# ---- replicas ----


class FormerMaster(Condition):
    keys, first_keys = {}, {}

    def start(self):
        keys = dict(enableControllerMode="true", controllerAddr=self.cluster.controller, allAckInSyncStateSet="true", slaveTimeout=60000)
        keys |= self.keys
        self.cluster.start("controller", "controller", USERS | dict(slowMasterStepsAside="false"))
        self.cluster.start_broker("first", **keys, **self.first_keys)
        self.wait_for("first", 1)
        self.servers["first"].put_users()
        self.cluster.start_broker("master", **keys)
        self.wait_for("first", 2)

    def wait_for(self, master, replicas):
        def is_so():
            text = self.cluster.admin(f"getSyncStateSet -a {self.cluster.controller} -b broker-a", check=False)
            return text.count("\nInSync") == replicas and f"MasterAddr\t{self.servers[master].remoting}" in text

        until(is_so, f"{replicas} replicas are in sync")
        until(lambda: self.cluster.masters().get("broker-a") == self.servers[master].remoting, "the master is registered")

    def begin(self, operations):
        self.cluster.admin("switchMaster -b broker-a")
        self.wait_for("master", 2)
        self.cluster.stores[0] = "master"


class GuestAtFormerMaster(FormerMaster):
    """Only the master checks permissions, so a refusal shows whose request it has got."""

    first_keys = dict(authorizationEnabled="false")
    refused_by_proxy = True

    def begin(self, operations):
        super().begin(operations)
        for operation in operations:
            operation.client.keys = GUEST


class FixedSlave(Condition):
    home = "master"

    def start(self):
        self.cluster.start_broker("master", brokerRole="SYNC_MASTER", slaveTimeout=60000).put_users()
        self.cluster.start_broker("first", brokerRole="SLAVE", brokerId=1)
        self.cluster.stores = ["master"]
        master = self.servers["master"]
        master.put_topic(BALLAST)
        until(lambda: is_served(lambda: master.send(BALLAST, "x")), "the slave copies")

    def copied(self, operations):
        """Reads the slave's own tables, since it would forward other questions."""
        slave, master = self.servers["first"], self.servers["master"]
        topics, groups = slave.ask(ALL_TOPICS, {})[2], slave.ask(ALL_GROUPS, {})[2]
        offsets = [frames.loads(broker.ask(ALL_OFFSETS, {})[2])["offsetTable"] for broker in (slave, master)]
        has_all = all(f'"{one.topic}"'.encode() in table for one in operations for table in (topics, groups))
        return has_all and offsets[0] == offsets[1]

    def begin(self, operations):
        until(lambda: self.copied(operations), "the slave has copied the tables")


class MasterDead(FixedSlave):
    def begin(self, operations):
        super().begin(operations)
        self.servers["master"].process.crash()
        self.cluster.stores = ["first"]
        for one in operations:
            if isinstance(one, ReadOffset):
                until(lambda one=one: is_served(one.client.find_route) and is_served(one.act), f"{one.protocol} misses the master")


# ---- topics that move ----


class Drained(Condition):
    def start(self):
        super().start()
        self.start_other()

    def begin(self, operations):
        first, other = self.servers["first"], self.servers["other"]
        self.cluster.admin("drain broker-a -w 0 --accept-risks")
        # A broker stores a topic's messages itself until it has fetched the route.
        port = f"{int(other.remoting.split(':')[1]):08X}"
        for one in operations:
            until(lambda one=one: first.send(one.topic, "x")["msgId"][8:16] == port, f"{one.topic} is forwarded")
        self.servers["names"].process.crash()  # so the proxy keeps its old routes, however long the test takes


class DrainedToDeadBroker(Drained):
    def begin(self, operations):
        super().begin(operations)
        self.servers["other"].process.crash()
        self.cluster.stores.remove("other")


class Moved(Drained):
    def begin(self, operations):
        self.scale(operations, "broker-b")


class MovedFromFormerMaster(FormerMaster):
    def start(self):
        super().start()
        self.start_other()

    def begin(self, operations):
        self.scale(operations, "broker-b")
        super().begin(operations)


class MovedToFormerMaster(MovedFromFormerMaster):
    home = "other"

    def begin(self, operations):
        self.scale(operations, "broker-a")
        FormerMaster.begin(self, operations)


class ClosedMirror(Condition):
    def begin(self, operations):
        self.operations = operations
        self.set_role("closed")

    def end(self):
        self.set_role("home")

    def set_role(self, role):
        for one in self.operations:
            self.servers["first"].put_topic(one.topic, f"+mirror.role={role}", one.queues)


# ---- load ----


class OverQuota(Condition):
    """The shop has sent what it may in some days."""

    def begin(self, operations):
        self.set_quota(1)
        # A connection is paused after its first request, and refused from then on. SDKs share those of the proxy.
        of_shop = [one for one in operations if one.client.keys == SHOP]
        clients = [one.client for one in of_shop if one.protocol not in SERVED_BY_PROXY]
        clients += [one.client for one in of_shop if one.protocol in SERVED_BY_PROXY][:1]
        with ThreadPoolExecutor(len(clients)) as threads:
            list(threads.map(lambda client: is_served(lambda: client.send("x" * 10000, BALLAST)), clients))

    def end(self):
        self.set_quota(0)

    def set_quota(self, bytes_per_second):
        for broker in self.cluster.brokers().values():
            broker.set("userBytesPerSecond", bytes_per_second)


class QuotaAtFormerMaster(FormerMaster, OverQuota):
    keys = dict(trustedAddresses="127.0.0.1")  # as docs/limits.md says, so the master leaves quotas to the broker that forwards

    def begin(self, operations):
        FormerMaster.begin(self, operations)
        OverQuota.begin(self, operations)


class Overload(Condition):
    """Each request comes behind more sends than the broker stores in the millisecond that they may wait."""

    def begin(self, operations):
        self.servers["first"].set("waitTimeMillsInSendQueue", 1)
        for one in operations:
            one.client.send("x", BALLAST)  # so that a proxy knows the topic
            one.client.close()  # on a busy machine its turn comes after the servers have closed idle connections
            one.client.burst = 0 if isinstance(one, SendBurst) else 500


class Rebuild(Condition):
    """The rebuild reads a byte per second, and the log begins with other messages."""

    def start(self):
        super().start()
        self.servers["first"].put_topic(BALLAST)
        for _ in range(4):
            self.servers["first"].send(BALLAST, "x" * 100000)

    def begin(self, operations):
        broker = self.servers["first"]
        broker.process.end()
        shutil.rmtree(next(broker.folder.glob("**/consumequeue")))
        broker.start(rebuildInBackgroundFrom=1, rebuildMaxBytesPerSecond=1)
        for one in operations:
            one.client.close()
            self.cluster.wait_for_route(one.topic)

    def end(self):
        broker = self.servers["first"]
        broker.set("rebuildMaxBytesPerSecond", 0)
        until(lambda: is_served(broker.ballast), "the rebuild ends")


# ---- users ----


class Guest(Condition):
    keys, refused_by_proxy = GUEST, True

    def begin(self, operations):
        for operation in operations:
            operation.client.keys = self.keys


class WrongSecret(Guest):
    keys = Keys("shop", "guest")


class UnknownUser(Guest):
    keys = Keys("stranger", "stranger")


class NoKeys(Guest):
    keys = Keys("", "")


def is_served(request):
    with contextlib.suppress(Refused, frames.Refused):
        request()
        return True
    return False
