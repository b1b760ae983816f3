"""Compares this tree with the newest release. README.md says how."""

from pathlib import Path
from typing import NamedTuple


class Build(NamedTuple):
    sources: Path
    folder: Path  # has the executable and the libraries

    @property
    def crocket(self) -> str:
        return str(self.folder / "crocket")


class Check(NamedTuple):
    name: str
    wrong: str = ""  # empty: it has passed
    can_be_intended: bool = True  # not a crash, or a test that broke off
