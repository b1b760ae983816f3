"""Types the commands of the manual as they stand there, page by page, each page on a machine of its own (world.sh).

pages.py WORK [--list quick|long|all] [PAGE...]

A command is what stands in a block for the shell, indented by four, or in text as `crocket ...` with an argument. An example in Python is a
program of its own; if it begins with `# NAME.py`, it is only saved under that name. table.py says what a page needs first, and what cannot run here.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from table import BEFORE, DEFAULT, LEFT_OUT, PAGES_LEFT_OUT, QUICK, WHEN

TOP = Path(__file__).resolve().parents[3]

# A failed command does not end the page. It is named at the end, which is what a failed check shows. LINENO is the line of the page.
BEGIN = """cd
failures=
trap 'failures="${{failures}}{page}:$LINENO: exit code $?: $BASH_COMMAND "' ERR
{before}
. ./commands
trap - ERR
: >/ended
[ -z "$failures" ] || {{ echo "$failures"; exit 1; }}
"""


def commands(page: str, folder: Path) -> list[str]:
    """Return one line for each line of the page: the commands in it, or nothing. Other examples are put into the folder."""
    found, language, block, goes_on = [], None, [], False
    for number, line in enumerate((TOP / page).read_text().splitlines(), 1):
        here = ""
        if line.startswith("```"):
            if language == "python":
                named = re.fullmatch(r"# (\w+\.py)", block[0])
                name = named[1] if named else f"{number}.py"
                (folder / name).write_text("\n" * (number - len(block) - 1) + "\n".join(block))
                here = "" if named else f"example {name}"
            elif language == "properties" and (page, language) in WHEN:
                (folder / f"{number}.properties").write_text("\n".join(block) + "\n")
                here = f"cp {number}.properties properties; {WHEN[page, language]}"
            language, block = (line[3:] or "sh") if language is None else None, []
        elif language == "sh":
            here = line
        elif language:
            block.append(line)
        elif line.startswith("    "):
            here = line.strip()
        else:
            here = "; ".join(c for c in re.findall(r"`(crocket [^`]+)`", line) if is_whole(c) and not reason(page, c))
        left_out = goes_on or reason(page, here)
        goes_on = bool(left_out) and here.endswith("\\")  # the next line belongs to a command that is left out
        if here and not left_out:
            found.append("; ".join([*(code for (p, start), code in WHEN.items() if p == page and here.startswith(start)), here]))
        else:
            found.append("")
    return found


WITH_SUBCOMMANDS = "admin|store|cert|context|create|set|delete|pause|resume|reset|purge|restore"


def is_whole(command: str) -> bool:
    """Tell a command from the mention of one, such as `crocket admin scale`."""
    return len(command.split()) > 2 and not re.fullmatch(rf"crocket ({WITH_SUBCOMMANDS}) \w+( --\w+)?", command)


used = set()


def reason(page: str, command: str) -> str:
    """Say why a command cannot run here; empty: it can."""
    for where, start in LEFT_OUT:
        if where == page and command.startswith(start):
            used.add((where, start))
            return LEFT_OUT[where, start]
    return ""


def run(page: str, work: Path) -> bool:
    """Run all commands of a page."""
    root = work / page.replace("/", "-")
    home = root / "home/user"
    (home / "python/crocket").mkdir(parents=True)
    library = Path(os.environ["CROCKET"]).parent / "libcrocket.so"
    for file in [*(TOP / "python/crocket").glob("*.py"), TOP / "include/crocket/crocket.h", library]:
        (home / "python/crocket" / file.name).write_bytes(file.read_bytes())
    lines = commands(page, home)
    (home / "commands").write_text("\n".join(lines) + "\n")
    (root / "begin").write_text(BEGIN.format(page=page, before=BEFORE.get(page, DEFAULT)))
    unused = [start for where, start in LEFT_OUT if where == page and (where, start) not in used]
    if unused:
        print(f"table.py leaves out of {page} what is not there: {unused}")
        return False
    user = [] if os.getuid() == 0 else ["-r"]
    world = ["unshare", *user, "-n", "-m", "-p", "-f", "--kill-child", "sh", str(Path(__file__).parent / "world.sh")]
    result = subprocess.run([*world, str(root), str(TOP), os.path.realpath(sys.base_prefix), "/begin"], stdin=subprocess.DEVNULL, timeout=900)
    print(f"{sum(map(bool, lines))} lines with commands")
    if result.returncode != 0 or not (root / "ended").exists():
        return False
    shutil.rmtree(root)  # each server reserves 2 GiB for its commit log, so all pages together can fill a disk
    return True


def pages(which: str) -> list[str]:
    """List those of the manual that have something to run."""
    found = [str(p.relative_to(TOP)) for p in [TOP / "README.md", TOP / "CHANGELOG.md", *sorted((TOP / "docs").glob("*.md"))]]
    return [p for p in found if p not in PAGES_LEFT_OUT and which in ("all", "quick" if p in QUICK else "long")]


if __name__ == "__main__":
    if sys.argv[1] == "--list":
        print(shlex.join(pages(sys.argv[2])))
        sys.exit()
    sys.exit(not all([run(page, Path(sys.argv[1])) for page in sys.argv[2:]]))
