"""The long run takes the oldest jobs first, and records a pass only for a job that has passed whole, at a commit."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
for name in "harness/runner/jobs.py", "harness/runner/expected_skips.txt", "releases/commits.txt":
    Path("tests", name).parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(TESTS / name, Path("tests", name))
TABLE = Path("tests/jobs.txt")
TABLE.write_text("recent 100 1 bbb 2030-01-02T00:00\nold 100 1 aaa 2020-01-01T00:00\nhuge 500 1 - -\ndeleted 1 1 - -\n")
SECONDS = dict(recent=100, old=100, huge=500, new=100)
CTEST = {"tests": [dict(name=name, properties=[dict(name="COST", value=s), dict(name="RUN_SERIAL", value=True)]) for name, s in SECONDS.items()]}


def jobs(*words):
    command = [sys.executable, "tests/harness/runner/jobs.py", *map(str, words)]
    return subprocess.run(command, input=json.dumps(CTEST), stdout=subprocess.PIPE, text=True, check=True).stdout


def record(commit, ended, notes="", failed=()):
    Path("ended").write_text(ended)
    Path("notes").write_text(notes)
    jobs("record", commit, "ended", "notes", *(line.split()[0] for line in ended.splitlines()), *failed)
    return {name: rest for name, *rest in (line.split() for line in TABLE.read_text().splitlines() if line[0] != "#")}


assert jobs("choose", 900, 900, *SECONDS).split() == ["huge", "new", "old", "recent"]
assert jobs("choose", 900, 250, *SECONDS).split() == ["new", "old"], "what does not fit into the time waits"
assert jobs("choose", 300, 900, *SECONDS).split() == ["huge"], "a job that is longer than a round gets its turn too"
assert jobs("choose", 300, 400, *SECONDS).split() == ["huge"], "so does a job that once took longer than the whole run"
assert jobs("choose", 900, 50, *SECONDS).split() == []

rows = record("-", "old 1 7 3\n")
assert rows["old"][:3] == ["7", "3", "aaa"] and "deleted" not in rows, "uncommitted files give only durations"
rows = record("ccc", "old 0 1 0\nhuge 5 9 9\n", "skipped: old: it needs root\nskipped: huge: a check: it needs cargo\n")
assert rows["old"][:3] == ["7", "3", "aaa"] and rows["huge"] == ["9", "9", "-", "-"], "a skip is not a pass"
expected = (TESTS / "harness/runner/expected_skips.txt").read_text().splitlines()[-1]
rows = record("ccc", "new 1 0 0\n", f"skipped: new: {expected}\n")
assert rows["new"][:3] == ["1", "0", "ccc"] and rows["recent"][2] == "bbb"

# The release is a commit of 2025, so the pass of 2020 is overdue.
git = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false"]
subprocess.run([*git, "init", "-q"], check=True)
subprocess.run([*git, "commit", "-q", "--allow-empty", "-m", "release"], check=True, env=os.environ | dict(GIT_COMMITTER_DATE="2025-01-01T00:00:00Z"))
Path("tests/releases/commits.txt").write_text(f"# a comment\n{subprocess.check_output(['git', 'rev-parse', 'HEAD'], text=True).strip()} 0.1.0\n")
*late, summary = jobs("overdue", *SECONDS).splitlines()
assert [line.split()[0] for line in late] == ["huge", "old"] and summary.startswith("2 of 4 jobs are overdue"), (late, summary)

record("ddd", "", failed=["recent"])
assert "has failed; it last passed at bbb" in jobs("overdue", "recent"), "a failure makes a job overdue"
assert jobs("choose", 900, 200, *SECONDS).split() == ["recent", "old"]

TABLE.write_text("old 1 1 - -\n<<<<<<< HEAD\n")
refused = subprocess.run([sys.executable, "tests/harness/runner/jobs.py", "overdue", "old"], input=json.dumps(CTEST), capture_output=True, text=True)
assert refused.returncode == 1 and refused.stderr.startswith("line 2 of tests/jobs.txt is not a job"), refused.stderr
