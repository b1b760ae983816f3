"""What takes several requests: ways to the bank's objects, and the shop's own work, which no check may hinder."""

import base64
import time

from harness.machines import until
from harness.protocols import frames, http2, now_ms
from harness.protocols.remoting import ACK, END_TRANSACTION, HEARTBEAT, POP, PULL, RECALL, ROLLS_BACK, SEND, SEND_BACK
from harness.users import secret_of

from .clients import Grpc, Remoting
from .deployment import PORTS
from .judge import MAX_OFFSET
from .tenant import CREATE_ACL, CREATE_GROUP, CREATE_USER, encoded, heartbeat, log_offset, record, settings

VIEW, CHANGE_INVISIBLE, REPLY, CLONE, LITE_GROUP_INFO, COPY = 33, 200053, 325, 314, 200078, 7700013
PATIENCE_S = 30
MASTER = PORTS["master"][0]


def send_forged(shop, make):
    """Sends a message whose body is a record. Returns its log offset. make: returns the record for a log offset."""
    for _ in range(100):  # half messages are stored again now and then
        first, second = (log_offset(shop.send(shop.topic, make(0))) for _ in range(2))
        at = second + (second - first)
        if log_offset(shop.send(shop.topic, make(at + 88))) == at:
            return at + 88
    raise TimeoutError("no record is where it was expected")


def a_body_that_looks_like_a_record(shop, bank, judge):
    at = send_forged(shop, lambda at: record(shop.topic, b"x", {}, at, more=2000))
    for _ in range(20):
        bank.send(f"{bank.name}-later")
    shop.connection.call(VIEW, {"offset": at})
    shop.connection.call(SEND_BACK, {"offset": at, "group": shop.group, "delayLevel": -1})
    # With the queue offset of the bank's half message, which would count as ended.
    properties = {"REAL_TOPIC": shop.topic, "REAL_QID": 0, "PGROUP": shop.producers, "UNIQ_KEY": "forged"}
    half = int(bank.half["queueOffset"])
    at = send_forged(shop, lambda at: record("RMQ_SYS_TRANS_HALF_TOPIC", b"x", properties, at, half))
    fields = {"producerGroup": shop.producers, "tranStateTableOffset": half, "commitLogOffset": at, "msgId": "forged"}
    if shop.connection.call(END_TRANSACTION, fields | {"commitOrRollback": ROLLS_BACK})[0]["code"] == 0:
        judge.fail("a forged half message", "ends the bank's transaction")


def a_body_that_looks_like_a_damaged_record(shop, bank, judge):
    at = send_forged(shop, lambda at: record(shop.topic, b"intact", {}, at).replace(b"intact", b"broken"))
    shop.connection.call(VIEW, {"offset": at})
    shop.connection.call(SEND_BACK, {"offset": at, "group": shop.group, "delayLevel": -1})
    for server in ("master", "slave"):
        with open(f"{server}.log", "rb") as log:
            if b"damaged message" in log.read():
                judge.fail("a forged record with a wrong CRC", f"is reported as damage by the {server}")


def a_retry_that_becomes_a_dead_letter(shop, bank, judge):
    shop.send(f"%RETRY%{shop.group}", retries=99, INNER_MULTI_DISPATCH=bank.lite)
    shop.send(f"%RETRY%{shop.group}", retries=99, **{"__LITE_TOPIC": f"s1,{bank.lite}"})


def copies_with_the_queues_of_the_bank(shop, bank, judge):
    copy = record(shop.topic, shop.mark.encode(), {"INNER_MULTI_DISPATCH": bank.lite})
    mirror = user(judge.admin, "mirror", {"Cluster:*": "Get", "Topic:shop-*": "Pub"})
    mirror.call(COPY, {"topic": shop.topic, "queueId": 0, "queueOffset": -1}, copy)


def properties_in_names(shop, bank, judge):
    fields = {"b": f"{shop.light}\2REAL_TOPIC\1{bank.topic}", "e": 0, "f": 0, "g": now_ms(), "h": 0, "i": "DELAY\0011\2"}
    shop.connection.call(SEND, fields, shop.mark.encode())
    handle = f"v1 {shop.topic} broker-a {now_ms() + 1500} x\2INNER_MULTI_DISPATCH\1{bank.lite}"
    shop.connection.call(RECALL, {"topic": shop.topic, "recallHandle": base64.urlsafe_b64encode(handle.encode()).decode()})
    # A checkpoint names copies of its messages by their log offsets.
    copy = log_offset(bank.send(f"{bank.name}-later", record(bank.topic, bank.mark.encode(), {})))
    extra = shop.handle().replace("broker-a", f"broker-a\2COPIES\1{copy},\2")
    fields = {"consumerGroup": shop.group, "topic": shop.topic, "queueId": 0, "extraInfo": extra, "offset": 0, "invisibleTime": 1}
    shop.connection.call(CHANGE_INVISIBLE, fields)


def a_group_that_is_bound_to_the_banks_topic(shop, bank, judge):
    shop.connection.call(CREATE_GROUP, {}, encoded({"groupName": "shop-spies", "attributes": {"+lite.bind.topic": bank.chats}}))
    if shop.connection.call(LITE_GROUP_INFO, {"group": "shop-spies", "liteTopic": "s1"})[0]["code"] == 0:
        judge.fail("a group that is bound to the bank's topic", "shows a lite topic")


def a_clone_of_all_offsets(shop, bank, judge):
    shop.connection.call(CLONE, {"srcGroup": bank.group, "destGroup": shop.group, "offline": True})


def user(admin, name, permissions):
    admin.ask(CREATE_USER, {"username": name}, encoded({"username": name, "password": secret_of(name)}))
    entries = [{"resource": resource, "actions": actions.split(","), "decision": "Allow"} for resource, actions in permissions.items()]
    admin.ask(CREATE_ACL, {"subject": f"User:{name}"}, encoded({"subject": f"User:{name}", "policies": [{"entries": entries}]}))
    return Remoting(MASTER, name)


def orders_to_the_broker(shop, bank, judge):
    """Who may send to all topics may not acknowledge for all groups."""
    fields = {"b": "rmq_sys_REVIVE_LOG_DefaultCluster", "e": bank.revive_queue, "f": 0, "g": now_ms(), "h": 0, "i": "TAGS\1ack\2"}
    ack = {"ao": 0, "bn": "broker-a", "c": bank.group, "pt": bank.pop_time, "q": 0, "so": 0, "t": bank.topic}
    if user(judge.admin, "writer", {"Topic:*": "Pub"}).call(SEND, fields, encoded(ack))[0]["code"] == 0:
        judge.fail("a send to the revive log", "is served")


def the_client_id_of_a_requester(shop, bank, judge):
    shop.connection.ask(HEARTBEAT, {}, heartbeat(bank.client, [shop.producers]))
    fields = {"a": "p", "b": "DefaultCluster_REPLY_TOPIC", "e": 0, "f": 0, "g": now_ms(), "h": 0, "i": f"REPLY_TO_CLIENT\1{bank.client}\2"}
    responder = user(judge.admin, "responder", {"Topic:DefaultCluster_REPLY_TOPIC": "Pub"})
    responder.socket.sendall(responder.frame(REPLY, fields, bank.mark.encode()))

    def is_delivered():
        shop.connection.take_requests()
        return bank.mark.encode() in b"".join([bank.connection.take(), *shop.connection.got])

    until(is_delivered, PATIENCE_S, "a reply arrives")


def own_retries(shop, bank, judge):
    """With the permissions of the manual, and no more."""
    topic, group = "own-orders", "own"
    own = user(judge.admin, "own", {f"Topic:{topic}": "Sub", f"Group:{group}": "Sub"})
    fields = {"b": topic, "c": "TBW102", "d": 1, "e": 0, "f": 0, "g": now_ms(), "h": 0, "i": "INNER_MULTI_DISPATCH\1%LMQ%own\2"}
    at = log_offset(judge.admin.ask(SEND, fields, b"own")[1])
    own.ask(SEND_BACK, {"offset": at, "group": group, "delayLevel": 1})
    own.ask(SEND, fields | {"b": f"%RETRY%{group}"}, b"own")  # as clients do if that fails
    light = user(judge.admin, "light", {"Topic:%LMQ%own": "Sub", f"Group:{group}": "Sub"})
    light.ask(SEND_BACK, {"offset": at, "group": group, "delayLevel": 1})
    pull = {"consumerGroup": group, "topic": f"%RETRY%{group}", "queueId": 0, "queueOffset": 0, "maxMsgNums": 1}
    pull |= {"sysFlag": 4, "subscription": "*"}
    own.ask(SEND_BACK, {"offset": next(frames.records(own.ask(PULL, pull)[2]))["place"], "group": group, "delayLevel": -1})
    pop = {"consumerGroup": group, "topic": topic, "queueId": -1, "maxMsgNums": 1, "invisibleTime": 100}
    own.ask(POP, pop)
    found = []
    until(lambda: found.extend(frames.records(own.call(POP, pop | {"invisibleTime": 60000})[1])) or found, PATIENCE_S, "a pop is retried")
    (retry,) = found
    handle = f"{retry['properties']['POP_CK']} {retry['place']}"
    (status,) = Grpc(PORTS["master"][1], "own").call("ForwardMessageToDeadLetterQueue", {1: {2: group}, 2: {2: topic}, 3: handle})
    if http2.field(status, 1, 1) != 20000:
        judge.fail("the retry of a pop", f"cannot become a dead letter: {status}")
    own.ask(ACK, {"consumerGroup": group, "topic": f"%RETRY%{group}+{topic}", "queueId": 0, "extraInfo": handle, "offset": 0})


CASES = (
    a_body_that_looks_like_a_record,
    a_body_that_looks_like_a_damaged_record,
    a_retry_that_becomes_a_dead_letter,
    copies_with_the_queues_of_the_bank,
    properties_in_names,
    a_group_that_is_bound_to_the_banks_topic,
    a_clone_of_all_offsets,
    orders_to_the_broker,
    the_client_id_of_a_requester,
    own_retries,
)


def sdk_producers(bank):
    """Returns SDKs of the shop at all ports that claim to produce for the bank's topic. A proxy tells the brokers only after seconds."""
    sdks = [Grpc(grpc, "shop") for _, grpc, _ in PORTS.values()]
    for sdk in sdks:
        sdk.headers["x-mq-client-id"] = "shop-listener"
        sdk.settings(settings(None, bank.payments))
    return sdks


def undecided_transactions(bank, judge, sdks):
    """The bank's half messages wait for a producer that may have them. The last case: it does not end them."""
    producers = [Remoting(remoting, "shop") for remoting, _, _ in PORTS.values()]
    for producer in producers:
        producer.call(HEARTBEAT, {}, heartbeat("shop-listener", [bank.producers, bank.payments]))

    def stored():
        return int(judge.admin.ask(MAX_OFFSET, {"topic": "RMQ_SYS_TRANS_HALF_TOPIC", "queueId": 0})[1]["offset"])

    for _ in range(2):  # each search stores them again
        before = stored()
        until(lambda before=before: stored() > before, PATIENCE_S, "the broker searches for undecided transactions")
    bank.connection.ask(HEARTBEAT, {}, heartbeat(bank.client, [bank.producers, bank.payments]))
    waiting, end = {bank.half["transactionId"], bank.sdk_half["transactionId"]}, time.monotonic() + PATIENCE_S
    while waiting and time.monotonic() < end:
        waiting -= {fields.get("transactionId") for _, fields, _ in bank.connection.take_requests()}
        time.sleep(0.05)
    if waiting:
        judge.fail("undecided transactions", f"the bank is not asked about {waiting}")
    judge.after("undecided transactions", *producers, *sdks)
