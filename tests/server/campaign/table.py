"""The matrix as a table in Markdown: a row for each operation, a column for each kind of message."""

import fcntl

from . import kinds
from .expected import EXPECTED, known
from .trial import KINDS

BEGIN, END = "<!-- written by ./dev search matrix -->", "<!-- end of the matrix -->"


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


HEADER = ("operation", "on", *(module.__doc__ for module in KINDS.values()), "tools agree", "limit", "run with")


def row_of(operation, topology, result, run_with):
    """Returns the cells by the names of their columns. operation: its module."""
    cells = (operation.__doc__, topology.name, *(cell(kind, result) for kind in KINDS), tools_cell(result), limits(operation.Row), run_with)
    return dict(zip(HEADER, cells, strict=True))


def rows_text(rows):
    """A row from the page lacks the kinds that were added after its run."""
    return "\n".join(small_table("", HEADER, [[row.get(column, "not run") for column in HEADER] for row in rows])[3:])


def notes_text():
    modules = KINDS.values()
    fewer = [(m.__doc__, ", ".join(m.Case.protocols), m.Case.others) for m in modules if m.Case.protocols != kinds.ALL]
    lines = small_table(f"Each cell stands for the protocols {', '.join(kinds.ALL)}, except:", ("kind", "only through", "because"), fewer)
    without = [(m.__doc__, library, why) for m in modules for library, why in m.Case.without.items()]
    title = f"In a run with RocketMQ's clients, a cell also stands for {', '.join(kinds.LIBRARIES)}, except:"
    lines += small_table(title, ("kind", "without", "because"), without)
    if EXPECTED:
        lines += small_table("Known failures:", ("operation", "check", "what is wrong"), [(k.operation or "all", f"`{k.pattern}`", k.text) for k in EXPECTED])
    return "\n".join(lines)


def read_rows(text):
    header, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in text.strip().split("\n\n")[0].splitlines())
    return [dict(zip(header, row, strict=True)) for row in rows]


def renew(path, new_rows, all_keys):
    """Replaces these rows of the page, and keeps the others. all_keys: the first two cells of every row that exists today, in order."""
    with open(path, "r+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)  # the jobs of several operations run side by side
        before, begin, rest = file.read().partition(BEGIN)
        old, end, after = rest.partition(END)
        if not end:
            raise SystemExit(f"campaign: {path} needs the lines {BEGIN} and {END}")
        known_rows = {(row["operation"], row["on"]): row for row in read_rows(old) + new_rows}
        rows = [known_rows.get(key, dict(zip(HEADER, key, strict=False))) for key in all_keys]
        file.seek(0)
        file.write(f"{before}{begin}\n\n{rows_text(rows)}\n{notes_text()}\n\n{end}{after}")
        file.truncate()
