"""Sends every request and call as the shop, with each field in turn pointing at the bank."""

import json

from harness.protocols import frames, http2, now_ms

from . import tables
from .clients import Console, Grpc, Remoting
from .tables import Field, Row
from .tenant import GROUPS, MARKS, TOPICS, encoded, record

NOT_SUPPORTED, OK, UNAUTHORIZED = 3, 20000, 40100
SERVED = (0, 19, 20, 21, 22, 210, OK, 40401)  # "nothing found" also tells something
CLIENT_ID = Field("x-mq-client-id", "x-mq-client-id", "STR")
# Values of fields that name no object, by member. Other fields are left out, or 0 and "x" if they are required.
PLAIN = {
    **dict.fromkeys(("read_queue_nums", "write_queue_nums", "max_msg_num", "max_msg_nums", "max_num", "count", "batch_size", "steps"), 1),
    **dict.fromkeys(("resolution", "body_encoding", "message_type", "filter_expression.type", "expression.type", "scheme", "port"), 1),
    **dict.fromkeys(("bname", "broker", "broker.name"), "broker-a"),
    **dict.fromkeys(("subscription", "filter_expression.expression", "expression.expression"), "*"),
    "key": "key",
    "body": MARKS["shop"],
    "perm": 6,
    "queue_id": 0,
    "delay_level": 1,
    "commit_offset": 1,
    "commit_or_rollback": 8,
    "end_timestamp": 2**62,
    "invisible_time": 60000,
    "invisible_duration.seconds": 60,
    "long_polling_timeout.nanos": 1000000,
    "host": "127.0.0.1",
    "lite_topic_set": "s1",
    "readable": "false",
    "offline": True,
    "clean_offset": True,
    "balance": True,
    "properties": "",
}
# The member by which a request finds a message in the log.
LOCATORS = {
    **dict.fromkeys(("VIEW_MESSAGE_BY_ID", "CONSUMER_SEND_MSG_BACK"), "offset"),
    **dict.fromkeys(("RESUME_CHECK_HALF_MESSAGE", "CONSUME_MESSAGE_DIRECTLY"), "msg_id"),
    "END_TRANSACTION": "commit_log_offset",
    "EndTransaction": "transaction_id",
    "ForwardMessageToDeadLetterQueue": "receipt_handle",
}
PLACEHOLDERS = {"T": "topic", "G": "group", "P": "producer_group", "c": "client_id", "x": "username", "User:x": "subject"}


def variants(fields, own, foreign, texts):
    """Yields a description, the values by key, and the members that are foreign. The first variant has none."""
    keys = {field.key: field for field in fields}
    mine, theirs = ({field.key: values[field.member] for field in fields if field.member in values} for values in (own, foreign))
    plain = {field.key: PLAIN[field.member] for field in fields if field.member in PLAIN}
    plain |= {field.key: "x" if field.kind == "STR" else 0 for field in fields if field.required and field.key not in plain}
    objects = [key for key in mine if mine[key] != theirs[key]]
    members = {keys[key].member for key in objects}
    yield "its own objects", plain | mine, set()
    if objects:
        yield "all fields of the bank", plain | theirs, members
    for key in objects if len(objects) > 1 else ():
        member = keys[key].member
        yield f"{member} of the bank", plain | mine | {key: theirs[key]}, {member}
        yield f"all but {member} of the bank", plain | theirs | {key: mine[key]}, {keys[other].member for other in objects if other != key}
    for key, field in keys.items():
        for text in texts(field) if field.kind == "STR" else ():
            yield f"{field.member}={text!r}", plain | mine | {key: text}, {field.member}


def leaves(value, path=()):
    """Yields the fields of a JSON body: its placeholders, and the numbers that identify a pop."""
    for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
        if isinstance(inner, (dict, list)):
            yield from leaves(inner, (*path, key))
        elif inner in PLACEHOLDERS or key in ("pt", "rq"):
            yield Field((*path, key), PLACEHOLDERS.get(inner, key), "STR" if isinstance(inner, str) else "I64")


def nested(values, tree):
    for path, value in values.items():
        if isinstance(path, tuple):
            place = tree
            for key in path[:-1]:
                place = place[key] if isinstance(place, list) else place.setdefault(key, {})
            place[path[-1]] = value
    return tree


class Sweep:
    def __init__(self, shop, bank, judge):
        self.shop, self.bank, self.judge = shop, bank, judge
        self.headers, self.calls, self.count = tables.headers(), tables.calls(), 0

    def variants(self, row, fields, few=False):
        """few: a request that no tenant may send is not tried with every name."""
        names = [] if few else self.bank.other_names()
        properties = [frames.properties_text(one) for one in self.bank.properties()]

        def texts(field):
            return properties if field.member == "properties" else [] if field is CLIENT_ID else names

        return variants(fields, self.shop.values(row), self.bank.values(row), texts)

    def verdict(self, where, row, foreign, code, is_denied, got):
        """Judges one response."""
        self.count += 1
        named = ("Topic:T" in row.needs and foreign & set(TOPICS)) or ("Group:G" in row.needs and foreign & set(GROUPS))
        located = LOCATORS.get(row.name) in foreign
        if code in SERVED and (named or located or not row.is_for_tenants()):
            self.judge.fail(where, f"is served with code {code}")
        if is_denied and not foreign and row.is_for_tenants():
            self.judge.fail(where, f"is refused: {got[:300]!r}")
        self.judge.look_at(where, got)

    # ---- Remoting ----

    def body(self, row, fields, values):
        properties = next((values[field.key] for field in fields if field.member == "properties"), None)
        if row.name == "SEND_BATCH_MESSAGE":  # the properties are also those of its message
            return frames.entries([(MARKS["shop"], dict(pair.split("\1") for pair in properties.split("\2") if pair))])
        if row.name == "COPY_MESSAGES":
            return record(self.shop.topic, MARKS["shop"].encode(), {})
        if row.body.startswith("{"):
            return encoded(nested(values, json.loads(row.body)))
        return row.body.encode() if properties is None else MARKS["shop"].encode()

    def request(self, place, connection, row):
        fields = self.headers[row.name] + list(leaves(json.loads(row.body)) if row.body.startswith("{") else ())
        changed = {"sysFlag": 5} if "PULL" in row.name else {"m": True} if "BATCH_MESSAGE" in row.name else {}
        cases = list(self.variants(row, fields, few=not row.is_for_tenants()))
        requests = []
        for _, values, _ in cases:
            header = {"bname": "broker-a", "bornTime": now_ms()} | {key: value for key, value in values.items() if isinstance(key, str)}
            requests.append((int(row.code), header | changed, self.body(row, fields, values)))
        responses = connection.call_all(requests)
        for (what, _, foreign), (head, body) in zip(cases, responses, strict=False):
            got = json.dumps(head).encode() + body
            self.verdict(f"{row.name} at the {place}, {what}", row, foreign, head["code"], b"has no permission" in got, got)
        if row.is_for_tenants() and any(head["code"] != NOT_SUPPORTED for head, _ in responses):
            self.judge.after(f"{row.name} at the {place}", connection)

    def remoting(self, place, port):
        connection = Remoting(port, "shop")
        for row in sorted(tables.rows(), key=Row.is_for_tenants, reverse=True):
            if row.code.isdigit():
                self.request(place, connection, row)
        self.judge.after(f"a request for operators at the {place}", connection)
        connection.close()

    # ---- gRPC ----

    def forms(self, row):
        """Yields the lists of fields of a call. Settings are those of a producer or of a consumer."""
        fields = [field._replace(required=False) for field in self.calls[row.code, row.name]]
        if row.name != "Telemetry":
            yield fields, {}
        for part, client_type in ((5, 1), (6, 3)) if row.name == "Telemetry" else ():
            yield [field for field in fields if field.key[:2] == (2, part)], {(2, 1): client_type}

    def call(self, place, channel, row):
        for fields, fixed in self.forms(row):
            for what, values, foreign in self.variants(row, [*fields, CLIENT_ID], few=not row.is_for_tenants()):
                channel.headers[CLIENT_ID.key] = values[CLIENT_ID.key]
                if row.name == "Telemetry":
                    stream, responses = channel.settings(nested(values | fixed, {}))
                    channel.cancel(stream)
                else:
                    responses = channel.call(row.name, nested(values, {}))
                codes = [http2.field(response, 1, 1) for response in responses]
                code = next((code for code in codes if code), None)
                self.verdict(f"{row.name} at the {place}, {what}", row, foreign, code, code == UNAUTHORIZED, b"".join(responses))
        if row.is_for_tenants():
            self.judge.after(f"{row.name} at the {place}", channel)

    def grpc(self, place, port, service):
        channel = Grpc(port, "shop", service)
        for row in tables.rows():
            if row.code == service:
                self.call(place, channel, row)
        self.judge.after(f"a call for operators at the {place}", channel)
        channel.socket.close()

    # ---- the console ----

    def console(self, port):
        console = Console(port, "shop")
        for path, changes, names in tables.routes():
            row = Row("console", path, "")
            for what, values, foreign in self.variants(row, [Field(name, name, "STR", False) for name in names], few=True):
                self.verdict(f"{path} at the console, {what}", row, foreign, None, False, console.call(path, changes, values)[1])
            if changes:
                self.judge.after(f"{path} at the console")
