"""the log expires, and the way back to Apache RocketMQ is prepared"""

from harness.cluster import run
from harness.protocols import frames, patiently

from . import SINGLE, expiry, long_lived_cases

ALL_GROUPS = 201


class Row(expiry.Row):
    topologies = (SINGLE,)
    seconds = 40
    limit = f"{expiry.Row.limit}; with `--discard-retained` the discard journal has the retained messages that the log lacks"

    def migrate(self, trial, *options):
        return trial.cluster.tool("migrate", "--back", "--retry-topic-v2", "--servers", "2", *options, check=False)

    def unshare(self, trial):
        server = trial.servers()[0]
        server.end()
        done = run(trial.options.crocket, "store", "unshare", server.data, check=False)
        server.start()
        trial.wait_until_whole()
        return done

    def delete_lanes(self, trial):
        admin = trial.remoting()
        master = patiently(admin.masters)[trial.homes[0]]
        groups = frames.loads(admin.ask(master, ALL_GROUPS, {})[2])["subscriptionGroupTable"]
        lanes = [name for name, group in groups.items() if "lane.of" in group.get("attributes", {})]
        assert not lanes or "Close and delete the lanes" in self.migrate(trial, "--discard-retained").stdout
        for lane in lanes:
            trial.cluster.admin("deleteSubGroup", "-b", master, "-g", lane)

    def run(self, trial):
        super().run(trial)
        cases = long_lived_cases(trial)
        for done in (self.migrate(trial), self.unshare(trial)) if cases else ():
            trial.each(lambda case, done=done: case.check_refusal(done), cases)
        self.delete_lanes(trial)
        done = self.migrate(trial, "--discard-retained")
        assert done.returncode == 0, done.stdout + done.stderr
        for case in cases:  # no server is replaced, so the messages stay readable
            assert case.recorded() >= len(case.promised()), f"the journal has only {case.recorded()} messages of {case.topic}"
            case.has_messages = False
