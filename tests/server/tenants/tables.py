"""Reads the requests, calls and their fields from the product's own tables, so that the test cannot forget one."""

import re
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[3]


class Row(NamedTuple):
    """A row of tests/harness/data/permissions.tsv. code: a number, or the service of a gRPC call."""

    code: str
    name: str
    needs: str
    body: str = ""
    touches: str = ""

    def is_for_tenants(self):
        return "Cluster:" not in self.needs and ":*=" not in self.needs


class Field(NamedTuple):
    key: object  # its name in a header, or its path of numbers in a gRPC message
    member: str  # its name in the product's struct, which is the same wherever it means the same
    kind: str
    required: bool = True


def kind_of(kind):
    """Whatever is not a number counts as text, so that a new type of field gets the foreign names, too."""
    return kind if re.search(r"I32|I64|BOOL|ENUM|FLOAT|DOUBLE", kind) else "STR"


def text_of(*patterns):
    return "\n".join(path.read_text() for pattern in patterns for path in sorted(ROOT.glob(pattern)))


def rows():
    lines = text_of("tests/harness/data/permissions.tsv").splitlines()
    return [Row(*line.split("\t")) for line in lines if not line.startswith("#")]


def macros(text):
    return dict(re.findall(r"^#define (\w+)(?:\(F, M\))?(.*)", text.replace("\\\n", " "), re.M))


def headers():
    """Returns the fields of each request, by its name."""
    text = text_of("src/wire/remoting/headers/*.def")
    for name, body in macros(text).items():
        text = re.sub(rf"(?<!#define )\b{name}\b", body, text)
    fields = {"none": []}
    for part in re.split(r"^(?=REM_HEADER|#define)", text, flags=re.M):
        if header := re.match(r"REM_HEADER(?:_AS)?\((\w+)", part):
            found = re.findall(r'REM_FIELD\((\w+), (\w+), "(\w+)", (\w+)', part)
            fields[header[1]] = [Field(key, member, kind_of(kind), need == "REQUIRED") for kind, member, key, need in found]
    requests = re.findall(r"^REQUEST\(\d+,\s*(\w+),\s*(\w+),", text_of("src/wire/remoting/requests.def"), re.M)
    return {name: fields[header] for name, header in requests if header in fields}


def served_requests():
    """Returns the names of the requests for which a broker has a handler."""
    others = {"namesrv", "controller", "container", "proxy", "unsupported.c"}
    files = [path for path in ROOT.glob("src/serve/remoting/**/*.c") if not others & set(path.relative_to(ROOT).parts)]
    return {name for path in files for name in re.findall(r"\{REM_CODE\((\w+)\)", path.read_text())}


def calls():
    """Returns the fields of each gRPC call, by service and name."""
    text = text_of("src/wire/grpc/*messages.h")
    lists = macros(text)
    messages = {name: lists[macro] for name, macro in re.findall(r'PB_MESSAGE\((\w+),\s*"\w+",\s*(\w+)\)', text)}

    def leaves(message, path, parent):
        for number, kind, member, inner in re.findall(r"F\(M, (\d+), (\w+), (\w+), (\w+)\)", messages[message]):
            here = (*path, int(number))
            if kind in ("MSG", "MSGS", "MAP"):
                yield from leaves(inner, here, member)
            else:
                shared = message in ("resource", "time", "pair", "broker", "filter_expression", "message_queue", "dead_letter_queue")
                yield Field(here, f"{parent}.{member}" if shared else member, kind_of(kind))

    found = {}
    for service, code in (("grpc", text_of("src/serve/grpc/*.c", "src/serve/grpc/c*/*.c")), ("admin", text_of("src/serve/grpc/admin/*.c"))):
        named = re.findall(r'GRPC_CALL\("(\w+)",\s*(\w+)', code)
        named += [(name, f"{call}_request") for call, name in re.findall(r'ADMIN_CALL\((\w+), "(\w+)"', code)]
        found |= {(service, name): list(leaves(message, (), "")) for name, message in named}
    return found


def routes():
    """Returns the console's calls: path, whether it is a POST, and the parameters that its source file reads."""
    files = [path.read_text() for path in sorted(ROOT.glob("src/serve/console/api/*.c"))]
    for path, function, effect in re.findall(r'X\("([^"]+)", (\w+), API_(\w+)\)', text_of("src/serve/console/api/api.h")):
        (code,) = (text for text in files if f"\nint {function}(" in text)
        names = re.findall(r'(?:api_given|api_needed|api_param|json_str)\(a(?:->given)?, "(\w+)"', code)
        yield path, effect != "READS", sorted(set(names))


def missing_rows():
    have = {(row.code if row.code.isalpha() else "", row.name) for row in rows()}
    wanted = {("", name) for name in served_requests()} | set(calls())
    return sorted(name for _, name in wanted - have)
