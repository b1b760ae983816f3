"""Reads the names of changed files, and prints the tests that belong to them, for "./dev test --changed".

A line is the name of a test, or the file of a page of the manual. A file of src chooses the short end-to-end tests of its subsystem,
and a file of a long test chooses that test. The harness belongs to all tests, and so chooses none: "./dev test --long" covers it.
"""

import re
import sys
from fnmatch import fnmatch
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]

# Files that their part does not name by their path.
OWNERS = {
    "README.md": "readme",
    "dev": "readme",
    "tests/install/systems/steps.sh": "readme",
    "CMakeLists.txt": "install",
    "cmake/*": "install",
    "packaging/release": "install",
    "packaging/debian/*": "install",
    "packaging/upgrade/*": "install",
    "packaging/image/*": "image",
    "packaging/gateway/*": "gateway",
    "compose.yaml": "image",
    "examples/*": "examples",
    "examples/debezium/*": "capture",
    "examples/outbox/*": "capture",
    "examples/keda/*": "keda",
    "tests/e2e/spring/*": "examples",
    "python/*": "clib_python",
    "python/crocket/celery/*": "celery",
    "docs/celery.md": "celery",
    "web/*": "console",
    "tests/e2e/java/src/test/*": "java",
    "tests/e2e/sdk/*": "sdk",
    "tests/e2e/go/*": "go",
}

# The short end-to-end tests of each subsystem. Those that "./dev test --ci" always runs are left out.
SUBSYSTEMS = {
    "src/admin/*": "tools scale backup machines",
    "src/broker/access/*": "refusals",
    "src/broker/admin/*": "refusals tables",
    "src/broker/grant/*": "handover blocked",
    "src/broker/ha/*": "replicas tables",
    "src/broker/loop/*": "busy",
    "src/broker/metrics/*": "metrics",
    "src/broker/mirror/*": "mirror",
    "src/broker/pop/*": "handover blocked",
    "src/broker/schedule/*": "timer",
    "src/broker/send/*": "refusals busy",
    "src/broker/timer/*": "timer",
    "src/broker/topic/*": "statictopic scale",
    "src/cli/*": "tools manual",
    "src/cli/server/*": "image",
    "src/client/*": "tools examples",
    "src/controller/*": "controller takeover machines",
    "src/filtersrv/*": "filterserver",
    "src/mirror/*": "mirror",
    "src/namesrv/*": "address scale",
    "src/net/*": "tls gateway",
    "src/raft/*": "controller machines",
    "src/sdk/*": "examples wheel",
    "src/sdk/consumer/*": "celery",
    "src/serve/console/*": "console",
    "src/serve/grpc/*": "gateway dashboard handover",
    "src/serve/ha/*": "replicas tables",
    "src/serve/metrics/*": "metrics",
    "src/serve/remoting/*": "refusals fields",
    "src/store/*": "rebuild backup",
    "src/tier/*": "tier",
    "src/wheel/*": "timer",
    "src/wire/*": "fields gateway",
}


def naming(pattern: str, files: str) -> list[Path]:
    return [file for file in TOP.glob(files) if re.search(rf"(?<!\w){pattern}\b", file.read_text())]


def parts_of(file: Path) -> set[str]:
    parts = {part for pattern, part in OWNERS.items() if fnmatch(str(file), pattern)}
    if file.parts[:2] != ("tests", "e2e"):
        return parts
    folder = file.parts[2]
    if folder == "parts":
        return {file.stem}
    if (TOP / f"tests/e2e/parts/{folder}.sh").exists() and folder != "java":
        parts.add(folder)
    # Most parts use the folders of the clients, but each only some programs there.
    name = re.escape(file.stem if file.suffix == ".java" else file.name)
    pattern = name if folder in ("java", "sdk", "go") else f'E2E_DIR"?/{re.escape(folder)}'
    return parts | {part.stem for part in naming(pattern, "tests/e2e/parts/*.sh")}


def tests_of(file: Path) -> set[str]:
    found = {f"e2e-long/{part}" for part in parts_of(file)}
    found |= {f"e2e/{part}" for pattern, parts in SUBSYSTEMS.items() if fnmatch(str(file), pattern) for part in parts.split()}
    if file.suffix == ".md" and str(file.parent) in (".", "docs"):
        found.add(str(file))
    if str(file.parent) in ("tests/server/program", "tests/unit/tools"):
        names = re.findall(r"^# test (\w+)", (TOP / file).read_text(), re.MULTILINE) or [file.stem]
        found |= {f"{file.parent.name}/{name}" for name in names}
    if str(file.parent) == "tests/server/program/support":
        found |= {test for user in naming(file.stem, "tests/server/program/*.*") for test in tests_of(user.relative_to(TOP))}
    return found


def tests_through_users(file: Path) -> set[str]:
    """A helper that no test names itself belongs to the tests of the files beside it that use it."""
    if file.parts[:2] != ("tests", "e2e") or file.suffix not in (".sh", ".py", ".java"):
        return set()
    users = naming(re.escape(file.name if file.suffix == ".sh" else file.stem), f"{file.parent}/*{file.suffix}")
    if TOP / "tests/e2e/run.sh" in users:  # the harness of all parts
        return set()
    return {test for user in users for test in tests_of(user.relative_to(TOP))}


if __name__ == "__main__":
    changed = map(Path, sys.stdin.read().splitlines())
    for line in sorted({test for file in changed for test in tests_of(file) or tests_through_users(file)}):
        print(line)
