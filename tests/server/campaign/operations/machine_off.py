"""a machine is off for 90 s, while topics, users and keys change; then it is master again"""

from harness.cluster import until
from harness.protocols.remoting import Remoting

from . import Operation, make_master, switched_off, wait_for_other_master

TOPICS, GET_CONFIG, GET_KV, GROUPS = 21, 26, 101, 201
ALL = "-c DefaultCluster"
BEFORE = f"updateTopic {ALL} -t old-topic", f"updateSubGroup {ALL} -g old-group", f"createUser {ALL} -u old-user -p a-long-secret"
MEANWHILE = (
    *(command.replace("old-", "new-") for command in BEFORE),
    f"deleteTopic {ALL} -t old-topic",
    f"deleteSubGroup {ALL} -g old-group",
    f"deleteUser {ALL} -u old-user",
    f"updateBrokerConfig {ALL} -k fileReservedTime -v 720",
    "updateKvConfig -s own -k key -v new-value",
)


class Row(Operation):
    is_random = False
    seconds = 95

    def run(self, trial):
        away = trial.master()
        other = next(machine for machine in trial.servers() if machine is not away)
        for command in BEFORE:
            other.admin(*command.split())
        with switched_off(away, 90):
            wait_for_other_master(trial, away)
            for command in MEANWHILE:
                other.admin(*command.split())
        make_master(trial, away)

        names = Remoting(f"{away.address}:9876")
        until(lambda: len(names.brokers("new-topic")) == 3 and not names.brokers("old-topic"), 60, "its name server has the present topics")
        assert names.ask_names(GET_KV, dict(namespace="own", key="key"))[1]["value"] == "new-value"
        broker = names.masters()[trial.homes[0]]
        assert b"fileReservedTime=720" in names.ask(broker, GET_CONFIG, {})[2]
        tables = b"".join(names.ask(broker, code, {})[2] for code in (TOPICS, GROUPS)).decode() + away.admin("listUser", "-b", broker)
        for kind in "topic", "group", "user":
            assert f"new-{kind}" in tables and f"old-{kind}" not in tables, f"its broker has missed a change of a {kind}"
