"""Whether the message accounting and `crocket where` agree with the ledger of a case. Each check returns what is wrong, or nothing."""

import json
import re
from collections import Counter

from harness.protocols import now_ms

from .kinds import ALL
from .ledger import Must

CONSUME_STATS = 208
DUE_MS = 3000  # a message is in its topic so long after its time
OPEN = ("unread", "inWork", "retries")  # numbers of the accounting
COMING = {"unread", "inWork", "waitsForRetry", "otherLane", "time", "commit", "no group"}  # states of crocket where


def accounting(case, is_final):
    numbers, group = Counter(), Counter()
    for address in case.admin.masters().values():  # retries and dead letters stay on a broker that the topic has left
        fields = dict(consumerGroup=case.group, topic=case.accounted_topic(), balance=True)
        stats = case.admin.ask(address, CONSUME_STATS, fields)[2]  # not JSON as a whole: it has objects as keys
        for name, sums in {b"balance": numbers, b"groupBalance": group}.items():
            sums.update({key: value for key, value in json.loads(re.search(rb'"%s":({.*?})' % name, stats)[1]).items() if key != "heldBy"})
    numbers.update(retries=max(0, group["retries"] - numbers["retries"]), deadLetters=group["deadLetters"])  # of consumers that pull
    promises, still_open = case.ledger.promises, sum(numbers[name] for name in OPEN)
    owed = [body for body in case.ledger.missing() if promises[body].not_before_ms < now_ms() - DUE_MS and not promises[body].undecided]
    wrong = {
        "messages are lost": not case.is_excused and max(numbers["expired"] - case.hidden, 0) + numbers["discarded"] + numbers["ahead"],
        f"fewer than the {len(owed)} messages that have to come": case.protocol in ALL and still_open + numbers["deadLetters"] < len(owed),
        "messages are left, but all were consumed": is_final and case.ends_as == "consumed" and still_open,
        "too few dead letters": is_final and case.ends_as == "deadLetter" and numbers["deadLetters"] < len(case.ledger.deliveries),
    }
    return next((f"{text}: {dict(+numbers)}" for text, is_so in wrong.items() if is_so), "")


def states_of(case, key):
    """Returns what crocket where says of each message with this key."""
    states = Counter()
    for found in case.trial.cluster.json("where", key, "-t", case.topic).get("messages", ()):
        mine = [group["state"] for group in found["groups"] if group["group"] == case.group]
        ended = next((name for name in ("discarded", "recalled", "removed") if name in found), None)
        states[ended or found.get("waitsFor") or (mine[0] if mine else "no group")] += 1
    return states


def where(case, is_final):
    ledger, keys = case.ledger, {}
    for body, promise in ledger.promises.items():
        keys.setdefault(promise.key, []).append((body, promise))
    keys.pop("", None)
    for key, messages in keys.items():
        if all(promise.must is Must.NOTHING for _, promise in messages):
            continue
        states = states_of(case, key)
        promised = sum(promise.must is Must.COME for _, promise in messages)
        if not promised:  # "waits for its producer, or was rolled back" is true of both
            agrees = not states.keys() & COMING - {"commit"}
        elif is_final and case.ends_as == "consumed" and case.trial.operation.drops_consumed and not case.outlives_log:
            agrees = states.keys() <= {"consumed", "removed"} or states["consumed"] >= promised
        elif case.lives_as_retry and case.trial.operation.drops_consumed:  # it finds a retry only by way of its original
            agrees = states.keys() <= COMING | {"deadLetter"}
        elif is_final and case.ends_as != "open":
            agrees = states[case.ends_as] >= promised
        else:
            agrees = sum(states[state] for state in COMING | {case.ends_as} - {"consumed"}) >= promised
        if not agrees:
            return f"of {len(messages)} messages with the key {key}, of which {promised} have to come, it says {dict(states)}"
    return ""


# Each check, and the protocols for which it runs. What crocket where says depends only on whether a group pulls or pops.
CHECKS = {"accounting": (accounting, None), "where": (where, ("remoting", "grpc"))}
