#!/usr/bin/env python3
"""What a server makes of header fields that are missing, sent twice, empty or of another type.

fields.py write BROKER_PORT NAMESRV_PORT    writes the answers to the record, tests/harness/data/header-fields/answers.tsv
fields.py compare BROKER_PORT NAMESRV_PORT  compares them with it; differences.tsv beside it has those that are meant

The record has the answers of Java's servers: the code, the header fields and what the body is. The text that explains an error is left out, since
nothing but people reads it. "=" is the answer to the request as it should be.
"""

from __future__ import annotations

import re
import struct
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from harness.protocols.frames import ANY_CODE, Connection
from table import REQUESTS, SEND, TOPIC, Request

DATA = Path(__file__).resolve().parents[2] / "harness" / "data" / "header-fields"
CREATE_TOPIC, SEND_MESSAGE = 17, 10
FOUND_MESSAGES = {11, 361, 12, 33, 200050, 200052}  # requests whose answer's body is messages
MESSAGES = 10
# The other codes are refusals, whose header fields say nothing: SUCCESS, PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED, POLLING_FULL,
# POLLING_TIMEOUT.
ANSWERS = {0, 19, 20, 21, 209, 210}
# Header fields whose values differ between runs.
CHANGING = {
    "msgId",
    "transactionId",
    "queueOffset",
    "popTime",
    "reviveQid",
    "indexLastUpdateTimestamp",
    "indexLastUpdatePhyoffset",
    "timestamp",
}
CHANGING |= {"totalTopicNum", "totalGroupNum"}
TIMEOUT_S = 10


def connect(port: int) -> Connection:
    return Connection(f"127.0.0.1:{port}", TIMEOUT_S, version=513)


def changes(fields: dict[str, str]) -> Iterator[tuple[str, str, list[tuple[str, str]]]]:
    """Yields the name of each field, what is done to it, and all fields with that change."""
    yield "-", "-", list(fields.items())
    for name, value in fields.items():
        other = "word" if re.fullmatch(r"-?\d+|true|false|{now}|{offset}", value) else "7"
        for way, values in {"missing": [], "twice": [other, value], "empty": [""], "other type": [other]}.items():
            changed = [(one, v) for one, right in fields.items() for v in (values if one == name else [right])]
            yield name, way, changed


def body_kind(request: Request, body: bytes) -> str:
    """Describes what a body is, but not what it says: that has tests of its own."""
    if not body:
        return ""
    if request.code in FOUND_MESSAGES:
        count = 0
        while body:
            body = body[struct.unpack(">I", body[:4])[0] :]
            count += 1
        return f" ({count} messages)"
    return " {}" if body.strip() in (b"{}", b"[]") else " {...}"


class Server:
    def __init__(self, ports: dict[str, int]) -> None:
        self.ports = ports
        self.connections = {name: connect(port) for name, port in ports.items()}
        self.groups = 0

    def new_topic(self, name: str) -> dict[str, str]:
        """Creates the topic with its messages, and returns the values for requests about it."""
        broker = self.connections["broker"]
        values = {"topic": name, "now": now(), "offset": "", "message": ""}
        broker.ask(CREATE_TOPIC, filled({**TOPIC, "queueId": "0"}, values), good=ANY_CODE)
        for i in range(MESSAGES):
            _, answer, _ = broker.ask(SEND_MESSAGE, filled({**SEND, "queueId": "0", "properties": f"KEYS\x01k{i}\x02"}, values), b"hello")
            values["message"] = values["message"] or answer["msgId"]
        values["offset"] = str(int(values["message"][16:], 16))
        return values

    def answer(self, request: Request, fields: list[tuple[str, str]]) -> str:
        try:
            code, names, body = self.connections[request.server].ask(request.code, fields, request.body.encode(), ANY_CODE)
        except OSError as error:
            self.connections[request.server] = connect(self.ports[request.server])
            return "no answer" if isinstance(error, TimeoutError) else "connection closed"
        shown = [f"{name}={'*' if name in CHANGING else value}" for name, value in sorted(names.items()) if code in ANSWERS]
        return " ".join([str(code), *shown]) + body_kind(request, body)

    def answers(self, request: Request) -> Iterator[tuple[str, str, str]]:
        """Yields name of the field, its change and the answer."""
        right = ""
        values: dict[str, str] = {}
        for name, way, fields in changes(request.fields):
            self.groups += 1
            if not values or request.ends_topic:
                values = self.new_topic(f"{request.name}-{self.groups}")
            values |= {"group": f"group-{self.groups}", "now": now()}
            answer = self.answer(request, [(field, value.format(**values)) for field, value in fields])
            yield name, way, "=" if answer == right else answer
            right = right or answer


def now() -> str:
    return str(int(time.time() * 1000))


def filled(fields: dict[str, str], values: dict[str, str]) -> list[tuple[str, str]]:
    return [(name, value.format(**values)) for name, value in fields.items()]


def rows(server: Server) -> list[str]:
    return ["\t".join([request.name, *row]) for request in REQUESTS for row in server.answers(request)]


def lines(name: str) -> list[str]:
    return [line for line in (DATA / name).read_text().splitlines() if line and not line.startswith("#")]


def compare(found: list[str]) -> int:
    """Prints each difference that has no reason, and each reason that nothing needs. Returns their number."""
    expected = dict(line.rsplit("\t", 1) for line in lines("answers.tsv"))
    reasons = [line.split("\t") for line in lines("differences.tsv")]
    used = set()
    bad = 0
    for line in found:
        what, answer = line.rsplit("\t", 1)
        if expected.get(what) == answer:
            continue
        fits = [i for i, (pattern, _) in enumerate(reasons) if re.fullmatch(pattern, f"{what} {answer}".replace("\t", " "))]
        used.update(fits)
        if not fits:
            bad += 1
            print(f"{what}: {answer}; Java: {expected.get(what, 'not in the record')}")
    for i, (pattern, _) in enumerate(reasons):
        if i not in used:
            bad += 1
            print(f"nothing needs the difference {pattern}")
    return bad


def main() -> None:
    what, broker, namesrv = sys.argv[1:]
    found = rows(Server({"broker": int(broker), "namesrv": int(namesrv)}))
    if what == "write":
        (DATA / "answers.tsv").write_text(
            "# request, field, change, answer of Java's servers: tests/e2e/fields/fields.py\n" + "\n".join(found) + "\n"
        )
    elif compare(found):
        sys.exit(1)
    print(f"{len(found)} requests")


if __name__ == "__main__":
    main()
