"""One kind of trouble is injected into a cluster, and every face has to name it in time, with the right advice and nothing wrong beside it. Then it
is mended by that advice, and all faces have to be silent again.
"""

import time
from collections import defaultdict
from collections.abc import Callable
from typing import NamedTuple

import troubles
from harness.cluster import Cluster, Setup, until

from .faces import Faces, Told

SETTLES_S = 10  # until the cluster has reacted, such as by a new master; what is said before does not count as wrong
WATCHED_S = 60
LATE_S = 5  # one round of questions
HISTORY_S = 60  # the history waits for so long after a start or a new master, so that clients and replicas can return
QUIET_S = 60  # before the fault
SEEN_S = 10  # until brokers have noted for their history what is there
ENDS_S = 120
PAUSE_S = 2
LATE = "only after"  # in what is wrong with a face that was right, but late
CONSEQUENCES = ("no-redundancy",)  # right beside any trouble that takes a machine out
DEFAULTS = Setup(("slowMasterStepsAside=true",))  # the long jobs turn it off for kinds without this setup


class Kind(NamedTuple):
    name: str
    done: str  # for the page: what is done to the cluster
    finds: tuple[str, ...]  # the rows of troubles.def that have to be named
    begin: Callable[[Cluster], object]
    advice: str  # words of the first advice ...
    mend: Callable[[Cluster], object]  # ... that this follows
    also: tuple[str, ...] = ()  # other troubles and alerts that are right, too
    setup: Setup = Setup()
    of_setup: tuple[str, ...] = ()  # troubles that the setup causes, so they are right before and after the fault too
    has_event: bool = True  # no: the history is lost, too
    lasts_s: float = ENDS_S  # until all faces are silent again; 0: they tell of the past, and are not waited for


class Seen(NamedTuple):
    """When a face has named everything that it has to, and in which words."""

    after_s: float
    told: list[Told]


class Result(NamedTuple):
    wrong: list[str]  # nothing: all is as it should be
    faces: dict[str, Seen]


def expected(kind: Kind) -> dict[str, set[str]]:
    """What each face has to name."""
    rows = {row.name: row for row in troubles.rows()}
    found = [rows[name] for name in kind.finds]
    alerts = {row.alert for row in found if row.has_alert == "ALERT"}
    events = {row.event.lower().replace("_", "-") for row in found if row.event and kind.has_event}
    return {"doctor": set(kind.finds), "console": set(kind.finds), "alerts": alerts, "history": events}


def limit(kind: Kind) -> float:
    return max(int(row.seconds) for row in troubles.rows() if row.name in kind.finds)


class Trial:
    def __init__(self, kind: Kind, cluster: Cluster, faces: Faces, watched_s: float = WATCHED_S) -> None:
        self.kind, self.cluster, self.faces, self.watched_s = kind, cluster, faces, watched_s
        self.wrong: dict[str, None] = {}  # a set in order
        self.seen: dict[str, Seen] = {}
        self.named: dict[str, set[str]] = defaultdict(set)  # by each face, at any time

    def ask(self) -> dict[str, list[Told]]:
        return {"doctor": self.faces.doctor(), "console": self.faces.console(), "alerts": self.faces.alerts()}

    def loud(self) -> list[str]:
        """What is told at this moment."""
        all_told = ((face, told) for face, of_face in self.ask().items() for told in of_face)
        return [f"{face}: {told.name}: {told.text}" for face, told in all_told if told.name not in self.kind.of_setup]

    def wait_for_quiet(self, seconds: float, when: str) -> None:
        said: list[str] = []

        def is_quiet() -> bool:
            said[:] = self.loud()
            return not said

        try:
            until(is_quiet, seconds, when)
        except TimeoutError:
            self.wrong.update(dict.fromkeys(f"{when}, after {seconds:.0f} s: {what}" for what in said))

    def judge(self, face: str, all_told: list[Told], wanted: set[str], after_s: float) -> None:
        """An alert for many troubles has the name of one in its second word."""
        told = {t.name.split()[0]: t for t in all_told}
        self.named[face] |= set(told)
        if face not in self.seen and wanted <= set(told):
            self.seen[face] = Seen(after_s, [told[name] for name in sorted(wanted)])
        if after_s < SETTLES_S or face == "history":
            return
        right = {*wanted, *self.kind.finds, *self.kind.also, *self.kind.of_setup, *CONSEQUENCES} - {"RocketMQTrouble"}
        self.wrong.update(
            dict.fromkeys(f"{face} is wrong: {t.name}: {t.text}. {t.mend}" for t in all_told if t.name.split()[-1] not in right)
        )

    def watch(self) -> None:
        """Asks all faces until each has named the trouble, or its time is over."""
        wanted = expected(self.kind)
        began = time.monotonic()
        end = {face: limit(self.kind) + LATE_S + (HISTORY_S if face == "history" else 0) for face in wanted}
        while len(self.seen) < len(wanted) or time.monotonic() - began < self.watched_s:
            for face, ask in (
                ("doctor", self.faces.doctor),
                ("console", self.faces.console),
                ("alerts", self.faces.alerts),
                ("history", self.faces.history),
            ):
                self.judge(face, ask(), wanted[face], time.monotonic() - began)
            if time.monotonic() - began > max(*end.values(), self.watched_s):
                break
            time.sleep(PAUSE_S)
        for face, names in wanted.items():
            if face not in self.seen or self.seen[face].after_s > end[face]:
                late = f"{LATE} {self.seen[face].after_s:.0f} s" if face in self.seen else "never"
                missing = sorted(names - self.named[face] or names)
                self.wrong[f"{face} names {', '.join(missing)} {late}, not within {end[face] - LATE_S:.0f} s"] = None

    def check_advice(self) -> None:
        """An operator follows what doctor says first. The console begins with the worst effect instead."""
        all_told = self.faces.doctor()
        if "doctor" in self.seen and not (all_told and self.kind.advice in all_told[0].mend):
            said = "; ".join(f"{told.name}: {told.mend}" for told in all_told)
            self.wrong[f"doctor does not advise {self.kind.advice!r} first: {said}"] = None
        if "console" in self.seen and not any(self.kind.advice in told.mend for told in self.seen["console"].told):
            self.wrong[f"console does not advise {self.kind.advice!r}"] = None

    def run(self) -> Result:
        time.sleep(max(0, self.cluster.began + SEEN_S - time.monotonic()))
        self.wait_for_quiet(QUIET_S, "before the fault")
        if not self.wrong:
            self.faces.begin()
            self.kind.begin(self.cluster)
            self.watch()
            self.check_advice()
            self.kind.mend(self.cluster)
            if self.kind.lasts_s:
                self.wait_for_quiet(self.kind.lasts_s, "after the advice was followed")
        return Result(list(self.wrong), self.seen)
