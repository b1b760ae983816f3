"""planned switch to the other region; the old one is turned off at once"""

import os
import re

from harness.cluster import run, until

from ..ledger import Must
from . import EAST, REGIONS, WEST, Operation, stop_all

STAY = ("lite", "static-topic")  # the audit has to name them
OLD_REGION_IS_OFF = ("mirror-audit", "mirror-silent")


class Row(Operation):
    topologies = (REGIONS,)
    seconds = 25
    is_random = False
    findings = OLD_REGION_IS_OFF
    limit = "lite and static topics are not mirrored, and the switch names them; users and keys are not mirrored"

    def prepare(self, trial):
        self.mirroring = ("mirror", "--from", EAST, "--to", WEST, "--topics", "*-0", "--brokers", "broker-a=west")
        trial.standbys = [trial.machine_at(WEST)]
        if trial.options.long:  # these clients choose any name server, and that of the standby does not know the topics that stay
            trial.late = trial.standbys
        self.start_mirror(trial)

    def start_mirror(self, trial):
        with open(os.path.join(trial.folder, "mirror.log"), "ab") as log:
            self.mirror = trial.cluster.spawn(*self.mirroring, "--standby", stdout=log, stderr=log)

    def has_copies(self, trial, complete=False):
        """Follows the remedy for a topic that was created anew. Returns whether only the topics that stay have findings."""
        audit = trial.cluster.json(*self.mirroring, "--status")
        found = [f for f in audit.get("findings", ()) if f["weight"] != "note" and not f["topic"].startswith(STAY)]
        for topic in {f["topic"] for f in found if f["check"] == "diverged"}:
            trial.cluster.admin("deleteTopic", "-n", WEST, "-c", "DefaultCluster", "-t", topic)
        self.last_audit = found
        return bool(audit) and not found and not (complete and any(topic["messagesBehind"] for topic in audit["topics"]))

    def wait_for_copies(self, trial, complete=False):
        for machine in trial.late:
            machine.start()
            until(lambda: "west" in trial.cluster.tool("admin", "clusterList", "-n", WEST, check=False).stdout, 60, "the other region starts")
        self.mirror.kill()  # the next one looks for new topics at once, while the messages still wait
        self.start_mirror(trial)
        try:
            until(lambda: self.has_copies(trial, complete), 60, "the audit passes")
        except TimeoutError as error:
            raise TimeoutError(f"{error}: {self.last_audit}") from error

    def switch(self, trial, *options):
        done = run(trial.options.crocket, "mirror", "switch", "--to", WEST, *options, check=False, seconds=120)
        with open(os.path.join(trial.folder, "switch.log"), "w", encoding="utf-8") as log:
            log.write(done.stdout + done.stderr)
        assert "is the primary region of" in done.stdout, done.stdout + done.stderr
        return set(re.findall(r"^topic (\S+) stays where it is", done.stdout, re.M))

    def leave_old_region(self, trial, crash=False):
        self.mirror.kill()
        stop_all(trial, crash)
        trial.cluster.environment["NAMESRV_ADDR"] = WEST
        trial.homes = ("west",)
        trial.topology = trial.topology._replace(brokers=(4,), is_whole=lambda _: True)

    def run(self, trial):
        self.wait_for_copies(trial)
        stayed = self.switch(trial, "--topics", "*-0")
        assert stayed == {case.topic for case in trial.cases if case.kind in STAY}, f"the switch has left {sorted(stayed)} behind"
        self.leave_old_region(trial)

    def excuse(self, kind, case):
        if kind == "resent" and case.marked:
            case.moves_to("west")
        if kind in (*STAY, "users", "settings"):
            for body in case.ledger.promises:
                case.ledger.promise(body, Must.NOTHING)
            case.has_messages = False
            case.delivered = tuple
