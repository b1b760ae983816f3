"""docs/http.yml is true: the server does all that it describes, and nothing else.

Compares docs/http.yml with a running server.

Every response of these checks has to be as described, without further members, and in the end each described response, code and member has
to have come. What the server takes beyond the document is found by trying every word in the texts of its source files.
"""

import contextlib
import itertools
import re
import sys
import time
from pathlib import Path

from harness.isolation import skip
from harness.machines import until
from harness.protocols import frames, now_ms
from harness.protocols.http_api import PORT, Connection, basic, target
from harness.protocols.remoting import PULL, SEND
from harness.servers import servers
from harness.users import USERS, as_admin, secret_of
from server.tenants.checks import add_user, run_checks, send_fields
from server.tenants.clients import PATIENCE_S, Remoting
from server.tenants.tenant import CREATE_GROUP, CREATE_TOPIC, encoded

ROOT = Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT / "build/python-packages"))
try:
    import yaml
except ImportError:
    skip("it needs PyYAML, which ./dev test installs")

DOCUMENT = yaml.safe_load((ROOT / "docs/http.yml").read_text())
SOURCE = "\n".join(path.read_text() for path in sorted(ROOT.glob("src/serve/http/*.[ch]")))
LITERALS = set(re.findall(r'"((?:[^"\\\n]|\\.)*)"', re.sub(r"#include.*", "", SOURCE)))
WORDS = sorted({word for text in LITERALS if re.fullmatch(r"[\w ]+", text) for word in text.split()})
METHODS = ("get", "head", "post", "put", "patch", "delete", "options")
TYPES = dict(object=dict, array=list, string=str, integer=int, boolean=bool)
COMPRESSED = 1 | 3 << 8  # with zlib
seen = set()  # the parts of the document that a response has shown: the ids of objects, and codes


def resolved(node):
    if "$ref" not in node:
        return node
    _, *path = node["$ref"].split("/")
    return DOCUMENT[path[0]][path[1]][path[2]]


def mismatch(value, schema, where):
    """Returns how a value differs from its schema, or nothing. A member that is not described is a difference."""
    schema = resolved(schema)
    if "oneOf" in schema:
        wrong = [mismatch(value, one, where) for one in schema["oneOf"]]
        return "" if wrong.count("") == 1 else "; ".join(wrong)
    if "type" not in schema:
        return ""
    if type(value) is not TYPES[schema["type"]] or value not in schema.get("enum", [value]):
        return f"{where} is {value!r}"
    seen.add(value if "enum" in schema else None)
    inner = [(one, schema["items"], f"{where}[]") for one in value] if isinstance(value, list) else []
    for name in [*value, *schema.get("required", ())] if isinstance(value, dict) else ():
        member = schema.get("properties", {}).get(name) or schema.get("additionalProperties")
        if name not in value or not member:
            return f"{where}.{name} is {'not described' if name in value else 'missing'}"
        seen.add(id(member))
        inner.append((value[name], member, f"{where}.{name}"))
    return next(filter(None, itertools.starmap(mismatch, inner)), "")


class Operation:
    def __init__(self, path, method):
        described = DOCUMENT["paths"][path]
        self.path, self.method, self.described = path, method.upper(), described[method]
        parameters = map(resolved, described["parameters"] + self.described.get("parameters", []))
        self.parameters = {one["name"]: one for one in parameters if one["in"] == "query"}
        self.content = resolved(self.described.get("requestBody", {})).get("content", {}).get("application/json")

    def call(self, topic, body=None, /, headers=None, user="admin", **query):
        """The group has the name of the topic, and other required parameters are as in their examples. None leaves one out."""
        required = {name: topic if name == "consumer" else one["example"] for name, one in self.parameters.items() if one.get("required")}
        query = {name: value for name, value in (required | query).items() if value is not None}
        path = target(topic, self.path.removeprefix("/topics/{topic}/messages"), **query)
        response = request(self.method, path, body, headers, user)
        where = f"{self.method} {path}: {response.status} {response.data[:300]}"
        assert str(response.status) in self.described["responses"] and response.headers["x-mq-request-id"], where
        described = resolved(self.described["responses"][str(response.status)])
        seen.add(id(described))
        if "content" in described:
            schema = described["content"][response.headers.get_content_type()]["schema"]
            assert not (wrong := mismatch(response.json(), schema, "response")), f"{where}: {wrong}"
        assert bool(response.data) == ("content" in described), where
        return response


OF_TOPICS = {path: one for path, one in DOCUMENT["paths"].items() if path not in ("/health", "/ready")}
OPERATIONS = {one[method]["operationId"]: Operation(path, method) for path, one in OF_TOPICS.items() for method in METHODS if method in one}
send, plain, receive, change = (OPERATIONS[name] for name in ("send", "sendPlain", "receive", "changeInvisibleTime"))
acknowledge, acknowledge_by_post = OPERATIONS["acknowledge"], OPERATIONS["acknowledgeByPost"]
MESSAGE = DOCUMENT["components"]["schemas"]["Message"]
topics = (f"topic-{number}" for number in itertools.count())


def request(method, path, body=None, headers=None, user="admin"):
    with contextlib.closing(Connection(f"127.0.0.1:{PORT}", PATIENCE_S)) as connection:
        return connection.call(method, path, body, basic(user, secret_of(user)) | (headers or {}))


def expect(response, status, text=""):
    assert response.status == status and text.encode() in response.data, f"{response.status} {response.data[:300]} instead of {status} {text}"
    return response


def ask(*request):
    with contextlib.closing(Remoting(10911, "admin")) as admin:
        return admin.ask(*request)


def create(ns=None):
    topic = next(topics)
    name = f"{ns}%{topic}" if ns else topic
    ask(CREATE_TOPIC, dict(topic=name, readQueueNums=1, writeQueueNums=1, perm=6))
    ask(CREATE_GROUP, {}, encoded(dict(groupName=name)))
    expect(receive.call(topic, ns=ns), 200)
    return topic


def take(topic, count, **query):
    messages = []
    while len(messages) < count:
        messages += (got := receive.call(topic, max=min(16, count - len(messages)), wait=30, **query).json()["messages"])
        assert got, f"only {len(messages)} of {count} messages come"
    return messages


def handles(topic, count=1, **query):
    for first in range(0, count, 100):
        expect(send.call(topic, [dict(body="x")] * min(100, count - first)), 201)
    return dict(handles=[message["handle"] for message in take(topic, count, **query)])


def good_body(operation, topic):
    """Returns that of a request that is served at once."""
    if operation is receive:
        expect(send.call(topic, dict(body="x")), 201)
    if operation is plain:
        return b"x"
    return dict(body="x") if operation is send else None if operation is receive else handles(topic)


def starts():
    keys = dict(mappedFileSizeCommitLog=16 << 20, autoCreateTopicEnable="false", autoCreateSubscriptionGroup="false")
    servers.spawn("server", f"server --data data --console-port -1 --http-port {PORT}", **USERS | keys)
    servers["server"].wait_until_ready()


def examples_and_members_of_a_message_are_taken():
    topic = create(ns="red")
    examples = [one["value"] for one in send.content["examples"].values()] + [dict(body="x", deliverAt=now_ms() + 600000)]
    for example in examples:
        assert not (wrong := mismatch(example, send.content["schema"], "example")), wrong
        expect(send.call(topic, example, ns="red"), 201)
    sent = [message for example in examples for message in (example if isinstance(example, list) else [example])]
    assert {name for message in sent for name in message} == set(MESSAGE["properties"])
    sent = [message for message in sent if not {"delay", "deliverAt"} & set(message)]
    got = take(topic, len(sent), ns="red")
    assert all(one.items() <= other.items() for one, other in zip(sent, got, strict=False)), got
    results = expect(change.call(topic, dict(handles=[message["handle"] for message in got]), ns="red"), 200).json()["results"]
    expect(acknowledge.call(topic, dict(handles=[result["handle"] for result in results]), ns="red"), 204)


def a_warning_and_a_reason_are_passed_on():
    topic = create()
    expect(send.call(topic, dict(body=dict(order=17), properties=dict(empty=""))), 201, "warning")
    expect(change.call(topic, dict(handles=[take(topic, 1)[0]["handle"]], reason="no card"), invisible=0), 200)
    (again,) = take(topic, 1)
    assert (again["body"], again["failureReason"]) == ('{"order": 17}', "no card"), again


def health_is_as_described():
    described = DOCUMENT["paths"]["/health"]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
    assert not (wrong := mismatch(expect(request("GET", "/health", user="stranger"), 200).json(), described, "health")), wrong
    expect(request("HEAD", "/health", user="stranger"), 200)
    described = DOCUMENT["paths"]["/ready"]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
    assert not (wrong := mismatch(expect(request("GET", "/ready", user="stranger"), 200).json(), described, "ready")), wrong
    expect(request("HEAD", "/ready", user="stranger"), 200)


def parameters_have_their_limits():
    for operation in OPERATIONS.values():
        for name, parameter in operation.parameters.items():
            schema, good, bad = parameter["schema"], [], [None] * parameter.get("required", False)
            if schema["type"] == "integer":
                good, bad = [schema["minimum"]], [*bad, schema["minimum"] - 1, "x", ""]
                if "maximum" in schema:
                    good, bad = [*good, schema["maximum"]], [*bad, schema["maximum"] + 1]
            elif schema["type"] == "boolean":
                good, bad = [True, False], [*bad, "x"]
            for value in good + bad + ([schema["default"]] if "default" in schema else []):
                topic = create()
                response = operation.call(topic, good_body(operation, topic), **{name: value})
                assert response.status == 400 if value in bad else response.status < 300, f"{name}={value}: {response}"


def a_receive_has_its_defaults():
    defaults, topic = {name: one["schema"].get("default") for name, one in receive.parameters.items()}, create()
    expect(send.call(topic, [dict(body="x", tag="a")] * 20), 201)
    take(topic, 1)
    for _ in range(2):  # not in order
        before, messages = now_ms(), receive.call(topic, wait=30).json()["messages"]
        assert len(messages) == defaults["max"] and before <= messages[0]["visibleAt"] - defaults["invisible"] * 1000 <= now_ms(), messages


def lists_have_their_limits():
    topic, messages = create(), send.content["schema"]["oneOf"][1]
    for operation in acknowledge, acknowledge_by_post, change:
        limits = operation.content["schema"]["properties"]["handles"]
        many = handles(topic, limits["maxItems"] + 1)["handles"]
        for count, status in (limits["minItems"] - 1, 400), (limits["maxItems"] + 1, 400):
            expect(operation.call(topic, dict(handles=many[:count])), status)
        operation.call(topic, dict(handles=many[1:])).good()
    for count, status in (messages["minItems"] - 1, 400), (messages["maxItems"], 201), (messages["maxItems"] + 1, 400):
        expect(send.call(topic, [dict(body="x")] * count), status)


def no_other_parameter_or_member_is_taken():
    """The refusal has to be the one for a word that the server has never heard of, not one for the value."""
    topic, own = create(), "neverHeardOf"
    assert set(MESSAGE["properties"]) | set(receive.parameters) <= set(WORDS), "the words of the source files are not found"
    for operation in OPERATIONS.values():
        body = good_body(operation, topic)
        ways = [(operation.parameters, lambda word, o=operation, b=body: o.call(topic, b, **{word: 1}))]
        if operation.content:
            described = MESSAGE if operation is send else operation.content["schema"]
            ways.append((described["properties"], lambda word, o=operation, b=body: o.call(topic, b | {word: "1"})))
        for known, call in ways:
            refusal = expect(call(own), 400).json()["error"]
            for word in (word for word in WORDS if word not in known):
                assert expect(call(word), 400).json()["error"] == refusal.replace(own, word), f"{operation.method} {operation.path} knows {word}"


def no_other_path_or_method_is_served():
    topic = create()
    paths = {text.replace("*", "{topic}") for text in LITERALS if text.startswith("/") and re.fullmatch(r"[/\w*]+", text)}
    paths |= {"/", "/topics", *(f"{path}/more" for path in paths)}
    assert set(DOCUMENT["paths"]) <= paths, "the paths of the source files are not found"
    for path in sorted(paths):
        for method in (method for method in METHODS if method not in DOCUMENT["paths"].get(path, ())):
            response = request(method.upper(), path.format(topic=topic), headers={"Date": "today"})
            expect(response, 405 if path in DOCUMENT["paths"] else 404)
            if method != "head":
                assert not (wrong := mismatch(response.json(), DOCUMENT["components"]["schemas"]["Error"], path)), wrong


def odd_messages_are_marked():
    topic = create()
    ask(SEND, send_fields(topic, "UNIQ_KEY\1a\2") | dict(f=COMPRESSED), b"not compressed")
    with contextlib.closing(Remoting(10911, "admin")) as admin:  # the properties of a batch are in its body, so they can be any bytes
        admin.ask(320, send_fields(topic) | dict(m=True), frames.entries([("x", dict(UNIQ_KEY="b", TAGS="?"))]).replace(b"\1?", b"\1\xff"))
    first, second = take(topic, 2)
    assert first["compressed"] and second["percentEncoded"] and second["tag"] == "%FF", (first, second)


def errors_are_as_described():
    add_user("guest", secret_of("guest"))
    for operation in OPERATIONS.values():
        body = good_body(operation, topic := create())
        expect(operation.call(topic, body, user="stranger"), 401)
        expect(operation.call(topic, body, user="guest"), 403)
        expect(operation.call(topic, body, {"Origin": "http://example.com"}), 403)
        if operation.content:
            expect(operation.call(topic, body, {"Content-Type": "text/plain"}), 415)
    expect(plain.call(topic, b"x", {"Content-Encoding": "gzip"}), 415)
    expect(receive.call("nowhere", consumer=topic), 404, "TopicNotExist")
    expect(receive.call(topic, consumer="nobody"), 404, "GroupNotExist")
    expect(send.call(topic, dict(body="x" * (4 * 2**20 + 1))), 413)
    expect(change.call(topic, dict(handles=[*handles(topic)["handles"], "nonsense"])), 400, "ReceiptHandleError")
    late = handles(topic, invisible=1)
    time.sleep(1.1)
    expect(acknowledge.call(topic, late), 410)


def a_group_that_pulls_is_a_conflict():
    topic = create()
    expect(send.call(topic, dict(body="x")), 201)
    ask(CREATE_GROUP, {}, encoded(dict(groupName="pulling")))
    ask(PULL, dict(consumerGroup="pulling", topic=topic, queueId=0, queueOffset=0, maxMsgNums=1, sysFlag=4, subscription="*"))
    expect(receive.call(topic, consumer="pulling"), 409)


def a_closed_topic_is_unavailable():
    topic = create()
    ask(CREATE_TOPIC, dict(topic=topic, readQueueNums=1, writeQueueNums=1, perm=6, attributes="+mirror.role=closed"))
    expect(send.call(topic, dict(body="x")), 503)


def one_of_many_messages_can_fail():
    topic = create()
    as_admin("updateBrokerConfig", "-b", "127.0.0.1:10911", "-k", "timerCongestNumEachSlot", "-v", "1")
    messages = [dict(body="x", properties=dict(empty="")), dict(body="x", deliverAt=now_ms() + 600000)]
    got = []
    until(lambda: got.append(send.call(topic, messages)) or got[-1].status != 201, PATIENCE_S, "too many messages are due at once")
    results = expect(got[-1], 503).json()["results"]
    assert "id" in results[0] and "error" in results[1], results


def a_quota_holds_with_a_connection_for_each_request():
    topic = create()
    add_user("greedy", secret_of("greedy"), "Topic:* Pub Allow")
    as_admin("updateBrokerConfig", "-b", "127.0.0.1:10911", "-k", "userBytesPerSecond", "-v", "100000")
    expect(send.call(topic, dict(body="x" * 4000000), user="greedy"), 201)  # most of it is read before the login
    expect(send.call(topic, dict(body="x"), user="greedy"), 429, "user greedy")
    expect(send.call(topic, dict(body="x")), 201)
    as_admin("updateBrokerConfig", "-b", "127.0.0.1:10911", "-k", "addressRequestsPerSecond", "-v", "2")
    assert any(send.call(topic, dict(body="x")).status == 429 for _ in range(50))


def unseen(node, where):
    """Yields the members of a schema that no response has had."""
    node = resolved(node)
    yield from (f"{where}: {code}" for code in node.get("enum", ()) if code not in seen)
    yield from (f"{where}.{name}" for name, member in node.get("properties", {}).items() if id(member) not in seen)
    for name, inner in [*node.get("properties", {}).items(), *(("", one) for one in [*node.get("oneOf", ()), node.get("items")] if one)]:
        yield from unseen(inner, f"{where}.{name}" if name else where)


def all_that_is_described_has_come():
    responses = {id(one): (status, one) for o in OPERATIONS.values() for status, r in o.described["responses"].items() for one in [resolved(r)]}
    missing = {status for key, (status, _) in responses.items() if key not in seen}
    for _, response in responses.values():
        for content in response.get("content", {}).values():
            missing |= set(unseen(content["schema"], "response"))
    assert not missing, sorted(missing)


run_checks(
    (
        starts,
        examples_and_members_of_a_message_are_taken,
        a_warning_and_a_reason_are_passed_on,
        health_is_as_described,
        parameters_have_their_limits,
        a_receive_has_its_defaults,
        lists_have_their_limits,
        no_other_parameter_or_member_is_taken,
        no_other_path_or_method_is_served,
        odd_messages_are_marked,
        errors_are_as_described,
        a_group_that_pulls_is_a_conflict,
        a_closed_topic_is_unavailable,
        one_of_many_messages_can_fail,
        a_quota_holds_with_a_connection_for_each_request,
        all_that_is_described_has_come,
    ),
)
