"""the group is drained of the topics with `--finish`, while consumers run and messages are not due yet"""

from . import scale_and_finish


class Row(scale_and_finish.Row):
    def command(self, trial, case):
        return "admin", "drain", trial.homes[0], "--topic", case.topic, "-w", "0", "--finish", "--discard-read", "--accept-risks"
