"""What the words of the table are in each protocol."""

from typing import NamedTuple


class Cause(NamedTuple):
    text: str  # part of the response's text, which is the same in all protocols
    remoting: int
    grpc: int
    http: int  # 200 stands for each success


OK = Cause("", 0, 20000, 200)
NO_MESSAGE_YET = Cause("", 19, 40401, 200)
QUOTA = Cause("the user shop has used up its", 2, 42900, 429)
OVERLOAD = Cause("[OVERLOAD]system busy, too many messages", 2, 42900, 429)
REBUILD = Cause("the consume queues are being rebuilt", 14, 50001, 503)
TAKES_NO_MESSAGES = Cause("takes no messages in this region", 14, 50001, 503)
RECALLS_NOTHING = Cause("recall failed, the primary region of topic", 14, 50001, 503)
SERVES_NO_CONSUMERS = Cause("serves no consumers in this region", 16, 40100, 503)
WRONG_SECRET = Cause("check signature failed", 16, 40100, 401)
UNKNOWN_USER = Cause("User:stranger is not found", 16, 40100, 401)
NO_KEYS = Cause("username cannot be null", 16, 40100, 401)
NO_PERMISSION = Cause("User:guest has no permission to access", 16, 40100, 403)

# The label response_code of the metrics.
RESPONSES = {
    0: "success",
    2: "system_busy",
    14: "service_not_available",
    16: "no_permission",
    19: "pull_not_found",
    200: "success",
    401: "no_permission",
    403: "no_permission",
    429: "system_busy",
    503: "service_not_available",
    20000: "success",
    40100: "no_permission",
    40401: "pull_not_found",
    42900: "system_busy",
    50001: "internal_server_error",
}


class Request(NamedTuple):
    code: int
    remoting: str  # as in the audit log
    grpc: str

    @property
    def http(self):
        return self.grpc


SEND = Request(310, "SEND_MESSAGE_V2", "SendMessage")
END_TRANSACTION = Request(37, "END_TRANSACTION", "EndTransaction")
RECALL = Request(370, "RECALL_MESSAGE", "RecallMessage")
POP = Request(200050, "POP_MESSAGE", "ReceiveMessage")
POP_LITE = Request(200070, "POP_LITE_MESSAGE", "ReceiveMessage")
ACK = Request(200051, "ACK_MESSAGE", "AckMessage")
CHANGE_INVISIBLE = Request(200053, "CHANGE_MESSAGE_INVISIBLETIME", "ChangeInvisibleDuration")
SEND_BACK = Request(36, "CONSUMER_SEND_MSG_BACK", "ForwardMessageToDeadLetterQueue")
SUBSCRIBE_LITE = Request(200071, "LITE_SUBSCRIPTION_CTL", "SyncLiteSubscription")
COMMIT_OFFSET = Request(15, "UPDATE_CONSUMER_OFFSET", "UpdateOffset")
READ_OFFSET = Request(14, "QUERY_CONSUMER_OFFSET", "GetOffset")
PULL = Request(11, "PULL_MESSAGE", "PullMessage")
