"""For stopped_groups.sh. usage: ADDRESS TOPIC [GROUP...]
Prints the offset at which each group begins to pull queue 0, found as Java's consumers do; without groups, the topic's configuration."""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from harness.protocols.remoting import NOT_FOUND, OFFSET_MOVED, PULL, Remoting

QUERY_OFFSET, MAX_OFFSET, MIN_OFFSET, HEARTBEAT, TOPIC_CONFIG, NO_OFFSET = 14, 30, 31, 34, 351, 22
PUSH_CONSUMERS = dict(push="CONSUME_FROM_LAST_OFFSET", first="CONSUME_FROM_FIRST_OFFSET")

address, topic, *groups = sys.argv[1:]
client = Remoting("127.0.0.1:9876")


def begin(group):
    queue = dict(consumerGroup=group, topic=topic, queueId=0)
    if group in PUSH_CONSUMERS:
        member = dict(groupName=group, consumeType="CONSUME_PASSIVELY", messageModel="CLUSTERING", consumeFromWhere=PUSH_CONSUMERS[group])
        client.ask(address, HEARTBEAT, {}, json.dumps(dict(clientID=group, consumerDataSet=[dict(member, subscriptionDataSet=[])])).encode())
    response = client.ask(address, QUERY_OFFSET, queue, good=(0,) if group == "push" else (NO_OFFSET,))
    if response[0] == NO_OFFSET:
        response = client.ask(address, MIN_OFFSET if group == "first" else MAX_OFFSET, queue)
    offset = response[1]["offset"]
    how = dict(queueOffset=offset, maxMsgNums=32, sysFlag=4, commitOffset=0, suspendTimeoutMillis=0, subVersion=0, subscription="*")
    response = client.ask(address, PULL, dict(queue, **how, expressionType="TAG"), good=(0, NOT_FOUND, OFFSET_MOVED))
    return response[1]["nextBeginOffset"] if response[0] == OFFSET_MOVED else offset


if groups:
    print(*map(begin, groups))
else:
    print(client.ask(address, TOPIC_CONFIG, dict(topic=topic))[2].decode())
