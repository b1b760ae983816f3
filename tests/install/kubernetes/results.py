"""The lines that a part prints, and run.sh counts."""

import subprocess

part = ""


def note(text: str, mark: str = "") -> None:
    print(f"{mark:6}kubernetes, {part}: {text}", flush=True)


def check(name: str, good: object, detail: str = "", why_not: str = "") -> None:
    explanation = "" if good else "".join(f"\n      | {line}" for line in why_not.splitlines()[-50:])
    note(name + (f"  ({detail})" if detail else "") + explanation, "pass" if good else "FAIL")


def works(name: str, done: subprocess.CompletedProcess[str], saying: str = "") -> None:
    said = done.stdout + done.stderr
    check(name, done.returncode == 0 and saying in said, why_not=said)


def fails(name: str, done: subprocess.CompletedProcess[str], saying: str) -> None:
    said = done.stdout + done.stderr
    check(name, done.returncode != 0 and saying in said, why_not=said)
