"""The matrix as a table in Markdown: a row for each operation, a column for each kind of message."""

import re

from . import kinds
from .expected import EXPECTED, known
from .trial import KINDS

BEGIN, END = "<!-- written by ./dev campaign matrix -->", "<!-- end of the matrix -->"


def cell(kind, result):
    mine = [name for name in result.checked if name.startswith(f"delivery:{kind}:")]
    red = sorted(name for name in mine if name in result.failures)
    if not red:
        return "" if not mine else "limit" if kind in result.excused else "ok"
    text = ", ".join(sorted({how for name in red for how in result.failures[name]}))
    protocols = "" if len(red) == len(mine) else f" ({', '.join(name.split(':')[2] for name in red)})"
    return f"known: {text}{protocols}" if all(known(name, result) for name in red) else f"**{text}**{protocols}"


def tools_cell(result):
    wrong = sorted({name.split(":")[0] for name in result.failures if not known(name, result)} - {"delivery"})
    return f"**{', '.join(wrong)}**" if wrong else "ok" if result.checked else ""


def limits(row):
    crash = "" if row.is_planned else "the offsets of the last seconds may be lost, and those messages come again"
    return "; ".join(filter(None, (crash, row.limit)))


def small_table(title, header, rows):
    return ["", title, "", f"| {' | '.join(header)} |", "|---" * len(header) + "|", *(f"| {' | '.join(row)} |" for row in rows)]


def write(rows, is_long):
    """rows: the module of an operation, the topology, and the result of the trial."""
    modules = KINDS.values()
    header = ("operation", "on", *(module.__doc__ for module in modules), "tools agree", "limit")
    body = [
        (m.__doc__, topology.name, *(cell(kind, result) for kind in KINDS), tools_cell(result), limits(m.Row))
        for m, topology, result in rows
    ]
    lines = small_table("", header, body)[3:]
    fewer = [(m.__doc__, ", ".join(m.Case.protocols), m.Case.others) for m in modules if m.Case.protocols != kinds.ALL]
    lines += small_table(f"Each cell stands for the protocols {', '.join(kinds.ALL)}, except:", ("kind", "only through", "because"), fewer)
    if is_long:
        without = [(m.__doc__, library, why) for m in modules for library, why in m.Case.without.items()]
        lines += small_table(f"It also stands for the unmodified clients {', '.join(kinds.LIBRARIES)}, except:", ("kind", "without", "because"), without)
    if EXPECTED:
        lines += small_table("Known failures:", ("operation", "check", "what is wrong"), [(k.operation or "all", f"`{k.pattern}`", k.text) for k in EXPECTED])
    return "\n".join(lines)


def replace(path, text):
    with open(path, encoding="utf-8") as file:
        page, count = re.subn(f"{BEGIN}.*{END}", lambda _: f"{BEGIN}\n\n{text}\n\n{END}", file.read(), flags=re.S)
    if count != 1:
        raise SystemExit(f"campaign: {path} needs the lines {BEGIN} and {END}")
    with open(path, "w", encoding="utf-8") as file:
        file.write(page)
