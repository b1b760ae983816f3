"""the topics leave their group with `--finish`, while consumers run and messages are not due yet"""

import time

from harness.protocols import patiently

from . import Operation, long_lived_cases

STAYING = ("compaction", "popped", "lite", "key", "started", "first-group")  # kept for good, or never acknowledged by a group of the topic


class Row(Operation):
    seconds = 50  # after the time for which a drained topic stays in any case
    is_random = False
    has_traffic = False  # the consumers use the connections
    limit = "the topics of compaction, lite, look-up, pop in flight, a stopped group and a first group are not moved here; the tools say nothing of consumed messages once their topic has left the broker; a long-lived topic leaves only with `--discard-retained`, and the discard journal has its messages then"

    def command(self, trial, case):
        return "admin", "scale", case.topic, "--brokers", "broker-b,broker-c", "-w", "0", "--finish", "--discard-read"

    def run(self, trial):
        refused = long_lived_cases(trial)
        trial.each(lambda case: case.check_refusal(trial.cluster.tool(*self.command(trial, case), check=False)), refused)
        staying, given_up = refused[1::2], refused[::2]
        for case in given_up:
            case.is_given_up = True
        self.finish(trial, [case for case in trial.cases if case.kind not in STAYING and case not in staying])
        for case in given_up:
            assert patiently(case.unreadable), f"{case.topic} has left, but none of its messages is gone"

    def start(self, trial, case):
        is_retained = case.is_long_lived or case.kind == "short-lived"  # expire.after is a promise, too
        return trial.cluster.spawn(*self.command(trial, case), *["--discard-retained"] * is_retained, stderr=None)

    def finish(self, trial, cases):
        tools = {case.topic: self.start(trial, case) for case in cases}
        end = time.monotonic() + 240
        while waiting := [topic for topic, tool in tools.items() if tool.poll() is None]:
            assert time.monotonic() < end, f"--finish does not end for {waiting}"
            trial.each(lambda case: case.is_settled(), cases)
            time.sleep(1)
        assert not (failed := [topic for topic, tool in tools.items() if tool.returncode]), f"--finish fails for {failed}"

    def excuse(self, kind, case):
        case.has_messages &= kind in STAYING or (case.is_long_lived and not case.is_given_up)
