"""A row for each command of "crocket admin", for changes_reach.py. The test reads the servers itself, not through the tool.

In command lines {n} is a name that only this row uses, {v} a number that changes with the situation, {a} and {c} the masters of
broker-a and broker-c, and {controllers} the controllers.
"""

from collections.abc import Callable
from contextlib import closing
from typing import NamedTuple

from harness.protocols import frames

TOPICS, CONFIG, MIN_OFFSET, OFFSETS, KV, GROUPS, NAMESRV_CONFIG, MODES, USERS, ACLS = 21, 26, 31, 43, 101, 201, 319, 402, 3005, 3010


class Server(NamedTuple):
    address: str
    group: str = ""  # empty for a name server

    def ask(self, code, body=b"", good=(0,), **fields):
        with closing(frames.Connection(self.address)) as connection:
            return connection.ask(code, fields, body, good=good)

    def json(self, code):
        return frames.loads(self.ask(code)[2] or b"[]")

    def topic(self, name):
        return self.json(TOPICS)["topicConfigTable"].get(name, {})

    def consumers(self, name):
        return self.json(GROUPS)["subscriptionGroupTable"].get(name, {})

    def offset(self, topic, group):
        return self.json(OFFSETS)["offsetTable"].get(f"{topic}@{group}", {}).get("0")

    def user(self, name):
        return next((user for user in self.json(USERS) if user["username"] == name), {})

    def decisions(self, name):
        return [e["decision"] for acl in self.json(ACLS) if acl["subject"] == f"User:{name}" for p in acl["policies"] for e in p["entries"]]

    def kv(self, space, key):
        return self.ask(KV, good=(0, 22), namespace=space, key=key)[1].get("value")

    def has_line(self, code, line):
        return line in self.ask(code)[2].decode().splitlines()


class Row(NamedTuple):
    line: str
    before: tuple[str, ...] = ()
    holds: Callable[[Server, str, int], object] | None = None  # of a server, {n} and {v}; None: it leaves no lasting setting
    needs: str = "masters"  # or replicas, namesrvs, controllers; "named": only the brokers that it names
    finding: str | None = "{n}"  # what doctor names when servers differ in this; None: they may
    converges: bool = True  # with --peers it succeeds while a machine is down
    all_or_none: bool = False  # it changes nothing while a replica group is away
    in_new_group: bool = False  # the replica group of an added machine has it, without any topic


C = "-c DefaultCluster"
ORDER = "ORDER_TOPIC_CONFIG"
SEND = "send {n}"  # the test stores a message on each master
TOPIC = f"updateTopic {C} -t {{n}} -r 1 -w 1"
GROUP = f"updateSubGroup {C} -g {{n}}"
USER = f"createUser {C} -u {{n}} -p secret"
ACL = f"createAcl {C} -s User:{{n}} -r Topic:t -a Pub -d Allow"
RESET = "resetOffsetByTime -g {n} -t {n} -s now"
ON_A = "updateTopic -b {a} -t {n} -r 2 -w 2"


def is_written_on(group):
    return lambda s, n, v: bool(s.topic(n).get("writeQueueNums") and s.topic(n)["perm"] & 2) == (s.group == group)


ROWS = [
    Row(f"{TOPIC} -a +cleanup.policy=COMPACTION", (), lambda s, n, v: s.topic(n), finding=None),
    Row(f"updateTopic {C} -t {{n}} -a -reserve.time", (f"{TOPIC} -a +reserve.time=720",), lambda s, n, v: "reserve.time" not in s.topic(n)["attributes"]),
    Row(f"updateTopicList {C} -f {{n}}.topics", (), lambda s, n, v: s.topic(n), finding=None),
    Row(f"updateTopicPerm {C} -t {{n}} -p 4", (TOPIC,), lambda s, n, v: s.topic(n)["perm"] == 4),
    Row(f"deleteTopic {C} -t {{n}}", (TOPIC,), lambda s, n, v: not s.topic(n), finding=None),
    Row("purgeTopic -t {n}", (TOPIC, SEND), lambda s, n, v: s.ask(MIN_OFFSET, topic=n, queueId=0)[1]["offset"] == "1", finding=None),
    Row("restoreTrash -t {n}", (TOPIC, SEND, f"deleteTopic {C} -t {{n}}"), lambda s, n, v: s.topic(n), finding=None, all_or_none=True),
    Row(f"updateStaticTopic {C} -t {{n}} -qn 3", (), lambda s, n, v: s.topic(n), finding=None, all_or_none=True),
    Row("remappingStaticTopic -b broker-c -t {n}", ("updateStaticTopic -b broker-a -t {n} -qn 1",), lambda s, n, v: s.group != "broker-c" or s.topic(n).get("writeQueueNums"), finding=None, all_or_none=True),
    Row("scale {n} --brokers broker-a -w 0", (TOPIC,), is_written_on("broker-a"), finding=None),
    Row("drain broker-c -t {n} -w 0", (TOPIC,), lambda s, n, v: s.group != "broker-c" or is_written_on("")(s, n, v), "named"),
    Row("share broker-c -t {n} -w 0", (ON_A,), lambda s, n, v: s.group != "broker-c" or s.topic(n), "named"),
    Row(ON_A, (), is_written_on("broker-a"), "named"),
    Row(f"{GROUP} -s false", (GROUP,), lambda s, n, v: s.consumers(n).get("consumeEnable") is False, in_new_group=True),
    Row(f"{GROUP} --attributes -consume.rate", (f"{GROUP} --attributes +consume.rate=9",), lambda s, n, v: not s.consumers(n).get("attributes")),
    Row(f"updateSubGroupList {C} -f {{n}}.groups", (GROUP,), lambda s, n, v: s.consumers(n).get("retryMaxTimes") == 3, in_new_group=True),
    Row(f"deleteSubGroup {C} -g {{n}}", (f"{GROUP} -r 3",), lambda s, n, v: not s.consumers(n), in_new_group=True),
    Row(f"setConsumeMode {C} -t {{n}} -g {{n}} -m POP", (TOPIC, GROUP), lambda s, n, v: n in s.json(MODES)["messageRequestModeMap"]),
    Row(RESET, (TOPIC, GROUP, SEND), lambda s, n, v: s.offset(n, n) == 1, finding=None),
    Row("skipAccumulatedMessage -g {n} -t {n}", (TOPIC, GROUP, SEND), lambda s, n, v: s.offset(n, n) == 1, finding=None),
    Row("cloneGroupOffset -s {n} -d clone -t {n} -o true", (TOPIC, GROUP, SEND, RESET, f"updateSubGroup {C} -g clone"), lambda s, n, v: s.offset(n, "clone") == 1, finding=None),
    Row(USER, (), lambda s, n, v: s.user(n), in_new_group=True),
    Row(f"updateUser {C} -u {{n}} -s disable", (USER,), lambda s, n, v: s.user(n).get("userStatus") == "disable", in_new_group=True),
    Row(f"deleteUser {C} -u {{n}}", (USER,), lambda s, n, v: not s.user(n), in_new_group=True),
    Row(ACL, (USER,), lambda s, n, v: s.decisions(n) == ["Allow"], in_new_group=True),
    Row(f"updateAcl {C} -s User:{{n}} -r Topic:t -a Pub -d Deny", (USER, ACL), lambda s, n, v: s.decisions(n) == ["Deny"], in_new_group=True),
    Row(f"deleteAcl {C} -s User:{{n}}", (USER, ACL), lambda s, n, v: not s.decisions(n), in_new_group=True),
    Row("copyUser -f {a} -t {c} -u {n}", (USER.replace(C, "-b {a}"),), lambda s, n, v: s.group != "broker-c" or s.user(n), "named"),
    Row("copyAcl -f {a} -t {c} -s User:{n}", (USER, ACL.replace(C, "-b {a}")), lambda s, n, v: s.group != "broker-c" or s.decisions(n), "named"),
    Row(
        f"updateBrokerConfig {C} -k fileReservedTime -v {{v}}",
        holds=lambda s, n, v: s.has_line(CONFIG, f"fileReservedTime={v}"),
        finding="fileReservedTime",
        in_new_group=True,
    ),
    Row(
        "updateNamesrvConfig -k scanNotActiveBrokerInterval -v {v}",
        holds=lambda s, n, v: s.has_line(NAMESRV_CONFIG, f"scanNotActiveBrokerInterval={v}"),
        needs="namesrvs",
        finding=None,
    ),
    Row("syncSettings --from broker-a --only {n}", (USER.replace(C, "-b {a}"),), lambda s, n, v: s.user(n), "replicas", converges=False),
    Row("updateOrderConf -t {n} -m put -v broker-a:1", (TOPIC,), lambda s, n, v: s.kv(ORDER, n) == "broker-a:1", "namesrvs"),
    Row("updateKvConfig -s own -k {n} -v 1", (), lambda s, n, v: s.kv("own", n) == "1", "namesrvs", finding=None),
    Row("deleteKvConfig -s own -k {n}", ("updateKvConfig -s own -k {n} -v 1",), lambda s, n, v: not s.kv("own", n), "namesrvs", finding=None),
    # What these change ends with the server's process, or is no setting.
    Row("wipeWritePerm -b {n}", needs="namesrvs", converges=False),
    Row("addWritePerm -b {n}", needs="namesrvs", converges=False),
    Row("updateControllerConfig -a {controllers} -k enableElectUncleanMaster -v false", needs="controllers", converges=False),
    Row("emptyTrash -t {n}", needs="replicas", converges=False),
    Row("rebuildQueues -t {n}", needs="replicas", converges=False),
    Row("resumeRetention", needs="replicas", converges=False),
    Row("resendDeadLetters -g {n}", (GROUP, f"updateTopic {C} -t %DLQ%{{n}} -r 1 -w 1")),
    *map(Row, "acknowledgeDiscards redeliverDamaged recheckTransactions cleanExpiredCQ cleanUnusedTopic deleteExpiredCommitLog".split()),
]

# Changes that only Java's brokers make; those of this test refuse them.
ONLY_JAVA = {"updateColdDataFlowCtrGroupConfig", "removeColdDataFlowCtrGroupConfig", "setCommitLogReadAheadMode", "switchTimerEngine"}

# Changes that need an open transaction; undecided_transactions.py tries them.
WITH_TRANSACTIONS = {"commitTransaction", "rollbackTransaction"}

# Changes that need the machines of a shard; shards.py and shard_guards.py try them.
WITH_SHARDS = {"addShard", "removeShard"}

# Commands that change nothing on which servers have to agree.
OTHERS = {
    "they only read": """
        allocateMQ brokerConsumeStats brokerStatus checkRocksdbCqWriteProgress clusterList consumeMessage consumerConnection consumerProgress
        consumerStatus dumpCompactionLog exportConfigs exportMetadata exportMetrics exportPopRecord getAcl getBrokerConfig getBrokerEpoch
        getBrokerLiteInfo getColdDataFlowCtrInfo getConsumerConfig getControllerConfig getControllerMetaData getLiteClientInfo getLiteGroupInfo
        getLiteTopicInfo getNamesrvConfig getParentTopicInfo getSyncStateSet getUser haStatus laneStatus listAcl listDiscards listTrash listUser
        listTransactions printMsg printMsgByQueue producer producerConnection queryCq queryMsgById queryMsgByKey queryMsgByOffset queryMsgByUniqueKey
        queryMsgTraceById rocksDBConfigToJson shardList startMonitoring statsAll topicClusterList topicList topicRoute topicStatus""",
    "they send messages": "checkMsgSendRT clusterRT sendMessage sendMsgStatus",
    "they concern connected clients": "retireConsumer triggerLiteDispatch",
    "they are for one process": "addBroker removeBroker resetMasterFlushOffset",
    "they change roles or members": "addMachine cleanBrokerMetadata cleanGoneBrokers electMaster removeMachine rollingRestart switchMaster",
}
