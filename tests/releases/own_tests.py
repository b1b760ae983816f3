"""The release's own tests, run by its own scripts against the new build.

They take the package for Python and the C header from the tree that they lie in. So they run in two copies of the release's tree: in one,
what users install is replaced by that of the new tree; the other keeps the old package and header. Both get the new executable and libraries.
"""

import contextlib
import filecmp
import os
import re
import shlex
import shutil
import subprocess
import sys
import threading
from pathlib import Path

from harness.cluster import ROOT
from harness.machines import run

from . import Build, Check

INSTALLED = ("python", "include", "bin", "packaging", "CMakeLists.txt")  # the last has the package's version
# For races in the release's tests, and for undocumented names that they use: files that check nothing are taken from this tree, and in others one text replaces another.
FIXED: tuple[str, ...] = ()
EDITED: dict[str, tuple[str, str]] = {
    "tests/e2e/clib/python/suite.py": ("crocket.client.Setting", "Any"),
    # The changelog's step for a server without users that listens beyond loopback. The release ignores the variable.
    "tests/e2e/manual/world.sh": ("env -i HOME=", "env -i CROCKET_OPEN_TO=any HOME="),
    # The page's machine cannot follow a link to this Python, and would use the system's, which may be too old for the new package.
    "tests/e2e/manual/pages.py": ("sys.base_prefix", "os.path.realpath(sys.base_prefix)"),
}
PASSED_ON = ("CROCKET_E2E_PORT_BASE", "CROCKET_CRASH_LOG")
RESULT = re.compile(r"^(pass|FAIL)  (.*?)(?:  \((.*)\))?$((?:\n      \| .*)*)", re.M)
FAILED_TEST = re.compile(r"^(?:FAILED|ERROR) \S+?::(.+?)(?: - .*)?$|^(?:FAIL|ERROR): (\w+) ", re.M)  # of pytest, of unittest
CRASH = re.compile(r"Fatal Python error|Segmentation fault|Aborted|(?:status|with|code) 13[459]\b|: it comes to its end")


def copy_tree(old: Build, installed: Path, tree: Path) -> None:
    shutil.copytree(old.sources, tree, symlinks=True, ignore=lambda folder, _: ("build", *INSTALLED) if Path(folder) == old.sources else ())
    run("cp", "-a", *(str(installed / name) for name in INSTALLED), str(tree))
    for name in FIXED:
        shutil.copy(f"{ROOT}/{name}", tree / name)
    for name, (racy, fixed) in EDITED.items():
        text = (tree / name).read_text()
        assert racy in text, f"the release's {name} has changed: remove its row of EDITED"
        (tree / name).write_text(text.replace(racy, fixed))
    git = ("git", "-C", str(tree), "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false")
    for command in ("init",), ("add", *INSTALLED, "LICENSE", "NOTICE"), ("commit", "-m", "For the test that installs from a git URL"):
        run(*git, *command, seconds=300)


def output_of(command: list[str], log: Path, **variables: str) -> tuple[int, str]:
    """Most settings of this tree's tests must not reach those of the release."""
    inherited = {name: value for name, value in os.environ.items() if name in PASSED_ON or not name.startswith(("CROCKET", "PYTHONPATH"))}
    with log.open("w") as out:
        code = subprocess.run(command, env=inherited | variables, stdin=subprocess.DEVNULL, stdout=out, stderr=out).returncode
    return code, log.read_text(errors="replace")


def failed_tests(work: Path, check: str) -> list[str]:
    """Names those of a suite for Python, so that one intended difference does not excuse the whole suite."""
    logs = [name.with_suffix("") for name in work.glob("clib-python-*.name") if name.read_text().strip() == check]
    return [one or other for log in logs for one, other in FAILED_TEST.findall(log.read_text(errors="replace"))]


class OwnTests:
    def __init__(self, old: Build, new: Build, java: Path, work: Path) -> None:
        self.old, self.new, self.java, self.work, self.turn = old, new, java, work, threading.Lock()
        self.sources = {"new package": new.sources, "old package": old.sources}
        self.trees = {package: work / package.replace(" ", "-") for package in self.sources}

    def make_trees(self) -> None:
        for package, build in ("new package", self.new), ("old package", self.old):
            tree = self.trees[package]
            copy_tree(self.old, build.sources, tree)
            # For the pages of the manual: each runs on a machine of its own, which sees nothing outside of its tree.
            shutil.copytree(self.java, tree / "build/java", copy_function=os.link)
            for name in "crocket", "libcrocket.so":
                shutil.copy(build.folder / name, tree / "build")

    def parts(self, package: str, *parts: str, quick: bool = False) -> list[Check]:
        return [check for part in parts for check in self.part(package, part, quick)]

    def part(self, package: str, part: str, quick: bool) -> list[Check]:
        tree = self.trees[package]
        label, downloads = f"{tree.name}-{part}", self.old.sources / "build/e2e"
        log, work = self.work / f"{label}.log", downloads / f"work-crocket-{label}" / part
        # Whole parts share their ports, and each fills two cores: beside another one, Java's examples would miss their timeout of 3 s.
        with contextlib.nullcontext() if quick else self.turn:
            code, text = output_of(
                [str(tree / "tests/e2e/run.sh"), "crocket", part],
                log,
                CROCKET=self.new.crocket,
                CROCKET_E2E_BUILD=str(downloads),
                CROCKET_E2E_RUN=label,
                CROCKET_E2E_QUICK="yes" if quick else "no",
                CROCKET_E2E_KEEP="yes",
            )
        checks = []
        for result, name, detail, tail in RESULT.findall(text):
            wrong = f"{detail or 'it fails'}; see {log}{tail}" if result == "FAIL" else ""
            can_be_intended = not CRASH.search(f"{name} {wrong}")
            for number, whole in enumerate([f"{name}: {test}" for test in failed_tests(work, name)] or [name]):
                checks.append(Check(f"{package}: {whole}", f"see {log}" if number else wrong, can_be_intended))
        if not checks or (code != 0) != any(check.wrong for check in checks) or not re.search(r"^\d+ passed, \d+ failed", text, re.M):
            checks.append(Check(f"{package}: {part}", f"it broke off with exit code {code}\n{text[-2000:]}", can_be_intended=False))
        if part != "tools":
            checks.append(self.check_installed(package, part, work))
        if not any(check.wrong for check in checks):
            shutil.rmtree(work.parent)
        return checks

    def check_installed(self, package: str, part: str, work: Path) -> Check:
        """The release's scripts choose what they install. If that were the release's own files, everything would pass."""
        sources = self.sources[package]
        wanted = [*(sources / "python/crocket").glob("*.py"), sources / "include/crocket/crocket.h", self.new.folder / "libcrocket.so"]
        folder = work / ("python/crocket" if part == "clib_python" else "examples/package/crocket")
        others = [str(file) for file in wanted if not (folder / file.name).exists() or not filecmp.cmp(file, folder / file.name, shallow=False)]
        wrong = f"{folder} lacks {', '.join(others)}" if others else ""
        return Check(f"{package}: {part} has run with this package and the new library", wrong, can_be_intended=False)

    def pages(self) -> list[str]:
        return shlex.split(run(sys.executable, "-B", str(self.old.sources / "tests/e2e/manual/pages.py"), "--list", "all").stdout)

    def exit_codes(self, package: str, page: str) -> tuple[dict[str, str], str]:
        """Returns the exit codes other than 0 of the page's commands, and the end of its output."""
        tree = self.trees[package]
        work, log = tree / "build/manual", self.work / f"{tree.name}-manual-{Path(page).stem}.log"
        command = [sys.executable, "-B", str(tree / "tests/e2e/manual/pages.py"), str(work), page]
        code, text = output_of(command, log, CROCKET=str(tree / "build/crocket"), JAVA_CLASSES=str(tree / "build/java"))
        codes = dict(re.findall(rf"({re.escape(page)}:\d+): exit code (\d+): ", text))
        root = work / page.replace("/", "-")
        if not (root / "ended").exists() or (code != 0) != bool(codes):
            raise RuntimeError(f"{page} broke off with exit code {code}; see {log}\n{text[-2000:]}")
        if not codes:
            shutil.rmtree(root, ignore_errors=True)
        return codes, f"see {log}\n{text[-1000:]}"

    def page(self, page: str) -> list[Check]:
        """With the release every command of its manual exits with 0, so it runs only to confirm a difference."""
        new, output = self.exit_codes("new package", page)
        if not new:
            return [Check(f"manual: {page}")]
        old, _ = self.exit_codes("old package", page)
        return [
            Check(f"manual: {line}", f"exit code {old.get(line, 0)} with the release, now {code}; {output}", line not in old and int(code) < 128)
            for line, code in new.items()
        ]
