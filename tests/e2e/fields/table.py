"""The requests whose header fields fields.py changes, each with fields that are right.

Names in braces stand for what differs between servers and runs: see fields.py. Each change of a field is tried with a {group} of its own, and each
request has a {topic} of its own, with ten messages in queue 0.
"""

from __future__ import annotations

import dataclasses


@dataclasses.dataclass
class Request:
    code: int
    name: str
    fields: dict[str, str]
    body: str = ""
    server: str = "broker"
    ends_topic: bool = False  # each change needs a new topic


SEND = {
    "producerGroup": "shop",
    "topic": "{topic}",
    "defaultTopic": "TBW102",
    "defaultTopicQueueNums": "4",
    "queueId": "1",
    "sysFlag": "0",
    "bornTimestamp": "{now}",
    "flag": "0",
    "properties": "KEYS\x01k\x02",
    "reconsumeTimes": "0",
    "unitMode": "false",
    "batch": "false",
    "maxReconsumeTimes": "16",
}
SHORT_NAMES = dict(zip(SEND, "abcdefghijkml", strict=False))

PULL = {
    "consumerGroup": "{group}",
    "topic": "{topic}",
    "queueId": "0",
    "queueOffset": "2",
    "maxMsgNums": "3",
    "sysFlag": "4",
    "commitOffset": "1",
    "suspendTimeoutMillis": "0",
    "subscription": "*",
    "subVersion": "0",
    "expressionType": "TAG",
    "maxMsgBytes": "100000",
}

QUEUE = {"topic": "{topic}", "queueId": "0"}

TOPIC = {
    "topic": "{topic}",
    "defaultTopic": "TBW102",
    "readQueueNums": "2",
    "writeQueueNums": "2",
    "perm": "6",
    "topicFilterType": "SINGLE_TAG",
    "topicSysFlag": "0",
    "order": "false",
    "attributes": "",
}

POP = {
    "consumerGroup": "{group}",
    "topic": "{topic}",
    "queueId": "0",
    "maxMsgNums": "2",
    "invisibleTime": "60000",
    "pollTime": "0",
    "bornTime": "{now}",
    "initMode": "0",
    "expType": "TAG",
    "exp": "*",
    "order": "false",
    "attemptId": "a",
}
# The broker looks at the offset that was popped, not whether it was.
POPPED = {"consumerGroup": "{group}", "topic": "{topic}", "queueId": "0", "extraInfo": "0 {now} 60000 1 0 broker-a 0 0", "offset": "0"}

BROKER = {"brokerName": "other", "brokerAddr": "127.0.0.1:1", "clusterName": "others", "brokerId": "0"}

REQUESTS = [
    Request(10, "SEND_MESSAGE", SEND, "hello"),
    Request(310, "SEND_MESSAGE_V2", {SHORT_NAMES[name]: value for name, value in SEND.items()}, "hello"),
    Request(11, "PULL_MESSAGE", PULL),
    Request(361, "LITE_PULL_MESSAGE", PULL),
    Request(12, "QUERY_MESSAGE", {"topic": "{topic}", "key": "k0", "maxNum": "9", "beginTimestamp": "0", "endTimestamp": "9999999999999"}),
    Request(14, "QUERY_CONSUMER_OFFSET", {"consumerGroup": "{group}", **QUEUE, "setZeroIfNotFound": "true"}),
    Request(15, "UPDATE_CONSUMER_OFFSET", {"consumerGroup": "{group}", **QUEUE, "commitOffset": "1"}),
    Request(17, "UPDATE_AND_CREATE_TOPIC", TOPIC),
    Request(21, "GET_ALL_TOPIC_CONFIG", {"topicSeq": "0", "dataVersion": "", "maxTopicNum": "1"}),
    Request(29, "SEARCH_OFFSET_BY_TIMESTAMP", {**QUEUE, "timestamp": "1", "boundaryType": "LOWER"}),
    Request(30, "GET_MAX_OFFSET", QUEUE),
    Request(31, "GET_MIN_OFFSET", QUEUE),
    Request(32, "GET_EARLIEST_MSG_STORETIME", QUEUE),
    Request(33, "VIEW_MESSAGE_BY_ID", {"topic": "{topic}", "offset": "{offset}"}),
    Request(35, "UNREGISTER_CLIENT", {"clientID": "c", "producerGroup": "shop", "consumerGroup": "{group}"}),
    Request(
        36,
        "CONSUMER_SEND_MSG_BACK",
        {
            "offset": "{offset}",
            "group": "{group}",
            "delayLevel": "1",
            "originMsgId": "{message}",
            "originTopic": "{topic}",
            "unitMode": "false",
            "maxReconsumeTimes": "16",
        },
    ),
    Request(
        37,
        "END_TRANSACTION",
        {
            "topic": "{topic}",
            "producerGroup": "shop",
            "tranStateTableOffset": "0",
            "commitLogOffset": "{offset}",
            "commitOrRollback": "8",
            "fromTransactionCheck": "false",
            "msgId": "m",
            "transactionId": "m",
        },
    ),
    Request(38, "GET_CONSUMER_LIST_BY_GROUP", {"consumerGroup": "{group}"}),
    Request(201, "GET_ALL_SUBSCRIPTIONGROUP_CONFIG", {"groupSeq": "0", "dataVersion": "", "maxGroupNum": "1"}),
    Request(202, "GET_TOPIC_STATS_INFO", {"topic": "{topic}"}),
    Request(203, "GET_CONSUMER_CONNECTION_LIST", {"consumerGroup": "{group}"}),
    Request(204, "GET_PRODUCER_CONNECTION_LIST", {"producerGroup": "shop"}),
    Request(207, "DELETE_SUBSCRIPTIONGROUP", {"groupName": "{group}", "cleanOffset": "true"}),
    Request(208, "GET_CONSUME_STATS", {"consumerGroup": "{group}", "topic": "{topic}"}),
    Request(215, "DELETE_TOPIC_IN_BROKER", {"topic": "{topic}"}, ends_topic=True),
    Request(
        222,
        "INVOKE_BROKER_TO_RESET_OFFSET",
        {"topic": "{topic}", "group": "{group}", "queueId": "0", "offset": "1", "timestamp": "0", "isForce": "true"},
    ),
    Request(223, "INVOKE_BROKER_TO_GET_CONSUMER_STATUS", {"topic": "{topic}", "group": "{group}", "clientAddr": "c"}),
    Request(300, "QUERY_TOPIC_CONSUME_BY_WHO", {"topic": "{topic}"}),
    Request(303, "QUERY_CONSUME_TIME_SPAN", {"topic": "{topic}", "group": "{group}"}),
    Request(307, "GET_CONSUMER_RUNNING_INFO", {"consumerGroup": "{group}", "clientId": "c", "jstackEnable": "false"}),
    Request(308, "QUERY_CORRECTION_OFFSET", {"filterGroups": "", "compareGroup": "{group}", "topic": "{topic}"}),
    Request(309, "CONSUME_MESSAGE_DIRECTLY", {"consumerGroup": "{group}", "clientId": "c", "msgId": "{message}", "topic": "{topic}"}),
    Request(314, "CLONE_GROUP_OFFSET", {"srcGroup": "{group}", "destGroup": "{group}-2", "topic": "{topic}", "offline": "false"}),
    Request(315, "VIEW_BROKER_STATS_DATA", {"statsName": "TOPIC_PUT_NUMS", "statsKey": "{topic}"}),
    Request(317, "GET_BROKER_CONSUME_STATS", {"isOrder": "false"}),
    Request(321, "QUERY_CONSUME_QUEUE", {**QUEUE, "index": "0", "count": "2", "consumerGroup": "{group}"}),
    Request(323, "RESUME_CHECK_HALF_MESSAGE", {"topic": "{topic}", "msgId": "{message}"}),
    Request(343, "QUERY_TOPICS_BY_CONSUMER", {"group": "{group}"}),
    Request(345, "QUERY_SUBSCRIPTION_BY_CONSUMER", {"group": "{group}", "topic": "{topic}"}),
    Request(351, "GET_TOPIC_CONFIG", {"topic": "{topic}", "lo": "true"}),
    Request(352, "GET_SUBSCRIPTIONGROUP_CONFIG", {"group": "{group}"}),
    Request(353, "UPDATE_AND_GET_GROUP_FORBIDDEN", {"group": "{group}", "topic": "{topic}", "readable": "true"}),
    Request(370, "RECALL_MESSAGE", {"producerGroup": "shop", "topic": "{topic}", "recallHandle": "x"}),
    Request(200050, "POP_MESSAGE", POP),
    Request(200051, "ACK_MESSAGE", POPPED),
    Request(200053, "CHANGE_MESSAGE_INVISIBLETIME", {**POPPED, "invisibleTime": "60000", "suspend": "false"}),
    Request(200052, "PEEK_MESSAGE", {"consumerGroup": "{group}", **QUEUE, "maxMsgNums": "2"}),
    Request(
        200054,
        "NOTIFICATION",
        {
            "consumerGroup": "{group}",
            **QUEUE,
            "pollTime": "0",
            "bornTime": "{now}",
            "order": "false",
            "attemptId": "a",
            "expType": "TAG",
            "exp": "*",
        },
    ),
    Request(200055, "POLLING_INFO", {"consumerGroup": "{group}", **QUEUE}),
    Request(200075, "GET_PARENT_TOPIC_INFO", {"topic": "{topic}"}),
    Request(200076, "GET_LITE_TOPIC_INFO", {"parentTopic": "{topic}", "liteTopic": "x"}),
    Request(200077, "GET_LITE_CLIENT_INFO", {"parentTopic": "{topic}", "group": "{group}", "clientId": "c", "maxCount": "1"}),
    Request(200078, "GET_LITE_GROUP_INFO", {"group": "{group}", "liteTopic": "x", "topK": "1"}),
    Request(200079, "TRIGGER_LITE_DISPATCH", {"group": "{group}", "clientId": "c"}),
    Request(100, "PUT_KV_CONFIG", {"namespace": "own", "key": "k", "value": "v"}, server="namesrv"),
    Request(101, "GET_KV_CONFIG", {"namespace": "own", "key": "k"}, server="namesrv"),
    Request(102, "DELETE_KV_CONFIG", {"namespace": "own", "key": "none"}, server="namesrv"),
    Request(219, "GET_KVLIST_BY_NAMESPACE", {"namespace": "own"}, server="namesrv"),
    Request(322, "QUERY_DATA_VERSION", BROKER, '{"counter":1,"stateVersion":0,"timestamp":1}', server="namesrv"),
    Request(104, "UNREGISTER_BROKER", BROKER, server="namesrv"),
    Request(105, "GET_ROUTEINFO_BY_TOPIC", {"topic": "TBW102", "acceptStandardJsonOnly": "true"}, server="namesrv"),
    Request(205, "WIPE_WRITE_PERM_OF_BROKER", {"brokerName": "other"}, server="namesrv"),
    Request(327, "ADD_WRITE_PERM_OF_BROKER", {"brokerName": "other"}, server="namesrv"),
    Request(216, "DELETE_TOPIC_IN_NAMESRV", {"topic": "none", "clusterName": "others"}, server="namesrv"),
    Request(224, "GET_TOPICS_BY_CLUSTER", {"cluster": "DefaultCluster"}, server="namesrv"),
    Request(901, "GET_BROKER_MEMBER_GROUP", {"clusterName": "DefaultCluster", "brokerName": "broker-a"}, server="namesrv"),
]
