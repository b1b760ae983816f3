"""Command lines as scripts write them, which is more than the manual shows. comparisons.py adds the options of the release's --help to each."""

from typing import NamedTuple


class Line(NamedTuple):
    text: str
    without: str = ""  # options with which it does not end soon, or its exit code depends on time
    pairs: bool = False  # also every two options together


CLUSTER, BROKER = "-c DefaultCluster", "-b 127.0.0.1:10911"
BEFORE = (
    f"admin updateTopic {CLUSTER} -t orders -r 1 -w 1",
    f"admin updateTopic {CLUSTER} -t sent -r 2 -w 2",
    f"admin updateSubGroup {CLUSTER} -g shop",
    "send orders --key order-17 --tag paid -m first -m second",
    "consume orders -g shop --count 2",
    "create group failing --retries 0",
    "consume orders -g failing --count 2 --fail",
    "create user reader",
)

# The release exits with 0 for each of them as it stands here.
LINES = (
    Line("send sent -m text", pairs=True),
    Line("send sent bodies.txt"),
    Line("send sent --json messages.json"),
    Line("tail orders --end", pairs=True),
    Line("tail orders --from-beginning --end"),
    Line("consume orders -g shop --timeout 100ms", without="--count --timeout --fail --pop -g"),
    Line("health", without="--wait", pairs=True),
    Line("topics"),
    Line("groups"),
    Line("topic orders"),
    Line("group shop"),
    Line("users"),
    Line("user reader"),
    Line("export"),
    Line("apply -f exported.yml --dry-run"),
    Line("resend group failing --dry-run"),
    Line("where order-17"),
    Line("bench consume -t orders --count 1", without="--pop --orderly --duration --warmup --sql --topic -t"),
    Line("bench produce -t sent --count 1", without="--duration --warmup"),
    Line("server --check-config"),
    Line("history"),
    Line("replay orders --from-beginning --to sent --dry-run"),
    Line("create topic created --dry-run"),
    Line("create group created --dry-run"),
    Line("set topic sent --retention 12h --dry-run"),
    Line("set group shop --retries 3 --dry-run"),
    *(Line(f"{verb} {what} --dry-run") for verb in ("pause", "resume", "delete") for what in ("topic sent", "group shop")),
    Line("reset group shop -t orders --to start --dry-run"),
    Line("purge topic sent --dry-run"),
    Line("admin clusterList", without="-i"),
    Line("admin shardList"),
    Line("admin topicList"),
    Line("admin topicRoute -t orders"),
    Line("admin topicStatus -t orders"),
    Line("admin topicClusterList -t orders"),
    Line("admin statsAll"),
    Line("admin consumerProgress", pairs=True),
    Line("admin getConsumerConfig -g shop"),
    Line(f"admin brokerStatus {BROKER}"),
    Line(f"admin brokerConsumeStats {BROKER}"),
    Line(f"admin getBrokerConfig {CLUSTER}"),
    Line("admin getNamesrvConfig"),
    Line("admin queryMsgByKey -t orders -k order-17"),
    Line("admin queryMsgByOffset -t orders -b broker-a -i 0 -o 0"),
    Line("admin printMsg -t orders"),
    Line("admin sendMessage -t sent -p text"),
    Line(f"admin updateTopic {CLUSTER} -t changed"),
    Line(f"admin updateSubGroup {CLUSTER} -g changed"),
    Line(f"admin updateTopicPerm {CLUSTER} -t sent -p 4 --dry-run"),
    Line(f"admin deleteTopic {CLUSTER} -t sent --dry-run"),
    Line(f"admin deleteSubGroup {CLUSTER} -g shop --dry-run"),
    Line("admin resetOffsetByTime -g shop -t orders -s 0 --dry-run"),
    Line(f"admin updateBrokerConfig {BROKER} -k defaultQueryMaxNum -v 7 --dry-run"),
)

# These run when the server has stopped.
STORE_LINES = tuple(Line(f"store {tool} data") for tool in ("check", "dump", "export", "stats"))

# These run as they stand, whatever their exit code is.
ATTRIBUTES = ("cleanup.policy=COMPACTION", "reserve.time=100", "reserve.time=1", "expire.after=60", "message.type=FIFO", "queue.type=BatchCQ")
OTHERS = (
    *(
        f"admin updateTopic {CLUSTER} -t attributes-{i}-{k} -a +{one},+{other}"
        for i, one in enumerate(ATTRIBUTES)
        for k, other in enumerate(ATTRIBUTES[:i])
    ),
    *(f"{verb} topic plain" for verb in ("create", "pause", "resume", "purge", "delete", "restore")),
    *(f"{verb} {kind} plain" for kind in ("group", "user") for verb in ("create", "pause", "resume", "delete")),
    "skip group shop",
    "skip group shop --dry-run",
    "skip group missing",
    "resend group missing",
    "apply -f missing.yml",
    "group missing",
    "user missing",
    "version",
    "nonsense",
    "admin nonsense",
    "send",
    "send sent --nonsense",
    "send sent missing.txt",
    "send sent -m text --delay 7d",
    "send sent -m text --delay 400d",
    "tail missing --end",
    "topic missing",
    "where missing -t orders",
    "admin addShard -m 127.0.0.1:1",
    "admin removeShard",
    "admin topicStatus",
    "admin topicStatus -t missing",
    "admin topicList -n 127.0.0.1:1",
    "health -n 127.0.0.1:1",
    "server --check-config --set listenPort=text",
    "store check missing",
)

WITH_SUBCOMMANDS = ("admin", "create", "set", "delete", "pause", "resume", "reset", "purge", "restore", "resend")
NEVER = "--help --watch --context --tls --tls-config"

# Two values for an option, by its name or else by the word that --help has for its value.
VALUES = {
    "--delay": ("5s", "10s"),
    "--at": ("2020-01-31T12:00:00", "2020-02-01T12:00:00"),
    "--transaction": ("commit", "rollback"),
    "--header": ("json", "binary"),
    "--set": ("brokerName=one", "brokerName=other"),
    "--sql": ("a=1", "a=2"),
    "--perm": ("6", "6"),
    "--attributes": ("+message.type=NORMAL", "+message.type=NORMAL"),
    "--log-level": ("info", "warn"),
    "ADDR": ("127.0.0.1:10911", "127.0.0.1:10911"),
    "ADDRS": ("127.0.0.1:9876", "127.0.0.1:9876"),
    "BOOL": ("false", "true"),
    "CLUSTER": ("DefaultCluster", "DefaultCluster"),
    "EXPRESSION": ("default", "paid"),
    "FORMAT": ("%s", "%k"),
    "GROUP": ("shop", "shop"),
    "ID": ("0", "0"),
    "LIST": ("a=1", "b=2"),
    "NAME": ("broker-a", "broker-a"),
    "NAME=VALUE": ("a=1", "a=2"),
    "OFFSET": ("0", "0"),
    "TIME": ("2h", "1h"),
    "TOPIC": ("orders", "orders"),
}
OTHER_VALUES = ("1", "2")
