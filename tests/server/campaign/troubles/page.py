"""The log of what the scenario saw, as a page in the build folder."""

import re
from collections.abc import Iterable

import troubles

from .trial import Kind, Result, Seen

HEAD = """<!-- Written by ./dev search troubles. -->
# Troubles, tried

What was said of [troubles](../docs/findings.md), and after how many seconds. `./dev search troubles` injects each into a cluster of its own, under load, and asks `crocket doctor`, the
[console](../docs/console.md), the [alerts](../docs/monitoring.md#alerts) of a Prometheus that looks every 10 s, and `crocket history`. Each of them has to name the trouble in time and nothing
else that is not so. Then the advice is followed, after which all have to be silent.

| done | `crocket doctor` says | after | console | alert | event |
|---|---|---|---|---|---|
"""

OTHERS = """
## Not tried

| trouble | why |
|---|---|
"""

# The other rows of troubles.def.
NOT_TRIED = {
    "machine-down": "it sums up other findings (`tests/server/program/machine_down.py`)",
    "machine-down-spare": "it sums up other findings (`tests/server/program/machine_down.py`)",
    "machine-down-errors": "it sums up other findings (`tests/server/program/machine_down.py`)",
    "rate-limited": "no fault: an operator has set it (`tests/e2e/rate/proof.py`)",
    "window-full": "no fault: an operator has set it (`tests/unit/client/test_doctor.c`)",
    "consumer-crashes": "takes a consumer that is restarted (`tests/server/program/crash_loop.py`)",
    "queue-blocked": "takes an ordered consumer that fails (`tests/e2e/parts/blocked.sh`)",
    "broker-stopped": "no fault: an operator has stopped it (`tests/unit/client/test_doctor.c`)",
    "shard-down": "takes six machines (`tests/server/program/shard_guards.py`)",
    "shard-majority-away": "takes six machines (`tests/server/program/shard_majority.py`)",
    "shard-no-leader": "takes six machines (`tests/server/program/shard_majority.py`)",
    "retry-policy-old": "takes a group from before an upgrade (`tests/unit/service/test_consume_rate.c`)",
    "hangs-up": "only the one who looks has it: his tool lacks a certificate (`tests/server/program/only_tls.sh`)",
    "not-signed-in": "only the one who looks has it",
    "own-certificate-expired": "only the one who looks has it",
    "messages-refused": "told beside a cause that has a row of its own, or when a server gets more than it can store (`./dev search flood`)",
    "disk-unwritable": "takes a file system that fails under a running server (`tests/unit/client/test_doctor.c`)",
    "tables-unsaved": "takes a folder that the server may not write (`tests/unit/client/test_doctor.c`)",
    "queues-behind": "takes more messages than a disk can index",
    "mirror-behind": "takes a line between two regions that is too slow for the load",
    "mirror-audit": "takes a change of topics or brokers in one of two regions (`tests/server/program/regions_audit.py`)",
    "mirror-closed": "takes a switch between two regions that is killed (`tests/server/program/regions_killed_switch.py`)",
    "retries-unread": "takes a group whose pops are replaced by lite pull consumers (`tests/unit/service/test_retry_move.c`)",
    "lane-closed": "takes a lane whose base group cannot have one (`tests/unit/service/test_lanes.c`)",
    "lane-alone": "takes a lane that reads a topic before its base group (`tests/unit/service/test_lanes.c`)",
    "lane-waits": "takes a closed lane whose base group has no consumer (`tests/unit/service/test_lanes.c`)",
    "tier-off": "takes a log that only tiered storage has",
    "discarded-damaged": "takes a message that is damaged on all replicas (`tests/server/program/discards.py`)",
    "discarded-forced": "takes a full disk, and a consumer without offsets (`tests/server/program/early_deletion.py`)",
    "discarded-given-up": "takes a producer that answers 15 checks without a decision",
    "discarded-late-commit": "takes a producer that commits what it has rolled back (`tests/server/campaign/kinds/transaction.py`)",
    "discarded-refused": "takes a waiting message whose properties cannot be stored again",
    "discards-stuck": "told beside a failing disk or missing replicas, while a consumer is in front of expired messages",
    "offset-ahead": "left by lost messages; brokers refuse to set such an offset",
    "replica-old-master": "lasts only while a machine does not reach any controller",
    "replica-refused": "takes fixed roles: controllers refuse such a broker earlier (`tests/server/program/refused_replica.py`)",
    "brokers-refuse": "takes brokers without replicas, which need no credentials of their own (`tests/server/program/refused_brokers.py`)",
    "legacy-server": "takes a cluster in the middle of an upgrade (`tests/e2e/signing.sh`)",
    "reserve-time-old": "takes a topic of the previous release (`tests/unit/broker/test_floors.c`)",
    "messages-hidden": "follows a purge (`tests/server/program/purge.py`)",
    "users-off": "takes a store that has had users (`tests/server/program/closed_ports.py`)",
    "value-ignored": "takes a configuration file with such a line (`tests/server/program/config_lines.py`)",
    "settings-behind": "told beside machines that are away, or have another cluster id (`tests/server/program/shared_settings.py`)",
    "replica-stuck": "for causes that no other row has",
    "replica-lacks": "passes by itself",
    "replicas-joining": "lasts for seconds after a start (`tests/unit/client/test_doctor.c`)",
    "open-to-any": "no fault: an operator has set it (`tests/server/program/who_connects.py`)",
    "open-to-missing": "takes the previous release (`tests/server/program/open_to_upgrade.py`)",
    "flush-unsafe": "no fault: an operator has set it (`tests/server/program/safe_settings.py`)",
    "failover-unsafe": "no fault: an operator has set it (`tests/server/program/safe_settings.py`)",
    "replica-differs": "passes by itself when the repair is done",
    "replica-contents": "takes a change of a log that no checksum covers (`tests/server/program/damaged_records.py`)",
    "topic-will-be-refused": "takes a flood that a group does not read (`tests/server/program/refusal_forecast.py`)",
    "messages-expired": "takes a group that holds nothing, or an older release",
    "groups-abandoned": "takes many groups that are away for longer than `fileReservedTime` (`tests/server/program/forgotten_groups.py`)",
    "dead-letters-overdue": "takes dead letters that are older than `fileReservedTime` (`tests/server/program/forgotten_groups.py`)",
    "mirror-overdue": "takes a mirror that is away for longer than `fileReservedTime` (`tests/unit/client/test_doctor.c`)",
    "groups-lapsed": "takes a group that an older release has let fall behind expired messages (`tests/unit/client/test_doctor.c`)",
    "disk-will-fill": "takes a flood, and has three remedies (`tests/server/program/disk_warning.py`)",
    "disk-other-files": "told beside a disk that fills (`tests/server/program/disk_causes.py`)",
    "disk-large-topics": "told beside a disk that fills (`tests/server/program/disk_causes.py`)",
    "replica-log-shorter": "takes a replica that deletes log files earlier than its master (`tests/server/program/complete_replicas.py`)",
    "replica-unheard": "lasts for seconds, until the replica says itself that it does not reach the controllers",
    "copies-slow": "told instead of a slow network card, if copies notice it first",
    "controllers-refuse": "a copy of a machine's data beside the machine (`tests/server/program/copied_broker.py`)",
    "machine-foreign": "takes a lost machine that returns after a recovery (`tests/server/program/lost_majority.py`)",
    "machine-twin": "takes two disks with one machine's number (`tests/unit/cli/test_machine_numbers.c`)",
    "release-too-old": "takes a broker of a release before the previous one (`tests/unit/client/test_doctor.c`)",
    "controllers-unchecked": "takes a doctor outside a NAT (`tests/server/program/internal_address.py`)",
    "controller-removed": "a configuration that is left behind when a machine is removed",
    "clock-jumped": "takes a clock that jumps by more than a day (`tests/unit/service/test_trash.c`)",
    "queues-emptied": "takes queues that lack what the commit log has (`tests/unit/service/test_trash.c`)",
    "messages-stranded": "takes an acting slave with due messages that no master accepts (`tests/unit/service/test_acting.c`)",
    "retained-fails": "takes a folder of parts that cannot be written or read (`tests/unit/tier/test_retained.c`)",
    "reads-fail": "takes reads that keep failing on a broker that works otherwise (`tests/unit/broker/test_unreadable.c`)",
    "reads-wait": "takes due messages that stay unflushed or unconfirmed (`tests/unit/broker/test_unreadable.c`)",
    "table-incomplete": "takes a table that is damaged in a part (`tests/unit/broker/test_failing_files.c`)",
    "queue-blocked-by-filters": "takes members that differ for a minute (`tests/server/program/differing_filters.py`)",
    "handover-off": "takes a group with `handover=calm` (`tests/unit/broker/test_handover.c`)",
    "consumer-retired": "an operator has set it so (`tests/unit/broker/test_handover.c`)",
    "transactions-undecided": "takes 15 checks without a decision (`tests/server/program/undecided_transactions.py`)",
    "transactions-unasked": "takes ten minutes without a producer (`tests/unit/broker/test_undelivered.c`)",
}


def missing(kinds: Iterable[Kind]) -> set[str]:
    """Rows of troubles.def that no kind finds, and that have no reason for it; and reasons for rows that are not there or are found."""
    found = {name for kind in kinds for name in kind.finds}
    rows = {row.name for row in troubles.rows()}
    return (rows - found) ^ set(NOT_TRIED)


def after(seen: Seen | None) -> str:
    return "" if seen is None or not seen.told else f"{seen.after_s:.0f} s"


def names(seen: Seen | None) -> str:
    return "" if seen is None or not seen.told else f"{', '.join(f'`{told.name.split()[0]}`' for told in seen.told)} {after(seen)}"


def sentence(text: str) -> str:
    """Text for a cell of a table, with the usual folder instead of that of the campaign."""
    return re.sub(r"/\S+/[1-9]/data/", "/var/lib/crocket/", re.sub(r"\s+", " ", text).replace("|", "/"))


def row(kind: Kind, result: Result) -> str:
    faces = result.faces
    said = " ".join(f"`{told.name}`: {sentence(told.text)}. *{sentence(told.mend)}*" for told in faces["doctor"].told)
    return f"| {kind.done} | {said} | {after(faces['doctor'])} | {after(faces['console'])} | {names(faces.get('alerts'))} | {names(faces.get('history'))} |\n"


def write(path: str, kinds: Iterable[Kind], results: list[tuple[Kind, Result]]) -> None:
    """results: the good ones."""
    tried = {name for kind, _ in results for name in kind.finds}
    others = {name: f"`./dev search troubles {kind.name}` does it" for kind in kinds for name in kind.finds if name not in tried}
    with open(path, "w", encoding="utf-8") as page:
        page.write(HEAD + "".join(row(kind, result) for kind, result in results))
        page.write(OTHERS + "".join(f"| `{name}` | {why} |\n" for name, why in {**others, **NOT_TRIED}.items()))
