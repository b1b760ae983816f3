"""the topics leave their group with `--finish`, while consumers run and messages are not due yet"""

import time

from . import Operation

STAYING = ("compaction", "popped", "lite", "key", "unasked")  # kept for good, or never acknowledged by a group of the topic


class Row(Operation):
    seconds = 50  # after the time for which a drained topic stays in any case
    is_random = False
    has_traffic = False  # the consumers use the connections
    limit = "the topics of compaction, lite, look-up, pop in flight and a missing broker are not moved here; the tools say nothing of consumed messages once their topic has left the broker"

    def run(self, trial):
        scale = ("admin", "scale", "--brokers", "broker-b,broker-c", "-w", "0", "--finish")
        cases = [case for case in trial.cases if case.kind not in STAYING]
        tools, end = dict.fromkeys(case.topic for case in cases), time.monotonic() + 240
        while tools := {topic: tool for topic, tool in tools.items() if tool is None or tool.poll() != 0}:
            assert time.monotonic() < end, f"--finish does not end for {list(tools)}"
            for topic, tool in tools.items():
                if tool is None or tool.returncode:  # so many at once can time out; the same command continues
                    tools[topic] = trial.cluster.spawn(*scale, topic, stderr=None)
            trial.each(lambda case: case.is_settled(), cases)
            time.sleep(1)

    def excuse(self, kind, case):
        case.has_messages &= kind in STAYING
