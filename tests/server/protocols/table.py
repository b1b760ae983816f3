"""For each condition and operation: what happens in every protocol.

An outcome also says what the audit log and rocketmq_rpc_latency_milliseconds have (check.py). A request is counted once at the broker
that it is sent to, and once at the one that serves it, with the response that its client got.
"""

from typing import NamedTuple

from . import codes
from . import conditions as c
from . import operations as o
from .clients import GRPC, HTTP, PROTOCOLS, PROXIED_REMOTING, REMOTING


class Outcome(NamedTuple):
    cause: codes.Cause
    at: str  # the broker that decides
    protocols: list = PROTOCOLS
    audit: str = ""  # the line of the server that refuses; empty: no server writes one
    waits: bool = False  # a server writes one such line per second: the request waits for the next, or its line may be missing


def served(at="first", protocols=PROTOCOLS):
    return Outcome(codes.OK, at, protocols)


def refused(cause, protocols=PROTOCOLS):
    return Outcome(cause, "first", protocols)


def no_login(cause):
    return Outcome(cause, "first", audit="{client} refused: {request}: {text}", waits=True)


def no_permission(at, waits=False):
    return Outcome(codes.NO_PERMISSION, at, audit="refused: {text}", waits=waits)


def rows(*pairs):
    """A later outcome of an operation replaces an earlier one."""
    return {operation: outcome for operations, outcome in pairs for operation in operations}


SENDS = o.Send, o.HalfAndCommit, o.TimedAndRecall
ENDS = o.Commit, o.Recall  # of messages that were sent before
POPS = o.Pop, o.OrderedPop, o.LitePop
ACKS = o.Ack, o.OrderedAck, o.ChangeInvisible, o.DeadLetter
OFFSETS = o.CommitOffset, o.ReadOffset
ALL_BUT_PULL = *SENDS, *ENDS, *POPS, *ACKS, o.LiteSubscribe, *OFFSETS
ALL = *ALL_BUT_PULL, o.Pull
AT_BROKER = [REMOTING, GRPC, HTTP]  # a proxy chooses the master itself

TABLE = {
    # docs/limits.md
    "quota": (c.OverQuota, rows(([*ALL, o.SendOfAnotherUser], served()), ([*SENDS, *POPS, o.Pull], refused(codes.QUOTA)))),
    "overload": (c.Overload, rows(([o.SendBurst], refused(codes.OVERLOAD)), ([o.Commit, o.Pop, o.Ack, o.Pull], served()))),
    # docs/security.md. The operations are divided among three kinds of bad login, so that they wait in parallel.
    "bad login: wrong secret": (c.WrongSecret, rows(([o.Send, o.Commit, o.Ack, o.Pull], no_login(codes.WRONG_SECRET)))),
    "bad login: unknown user": (c.UnknownUser, rows(([o.Recall, o.Pop, o.DeadLetter, o.CommitOffset], no_login(codes.UNKNOWN_USER)))),
    "bad login: no keys": (c.NoKeys, rows(([o.Send, o.ChangeInvisible, o.LiteSubscribe, o.ReadOffset], no_login(codes.NO_KEYS)))),
    "no permission": (c.Guest, rows((ALL, no_permission("first")), ([o.Send, o.Pop, o.Pull], no_permission("first", waits=True)))),
    # docs/cluster.md, docs/replicas.md
    "former master": (c.FormerMaster, rows((ALL_BUT_PULL, served("master")), ([o.Pull], served("first", AT_BROKER)))),
    "former master, no permission": (
        c.GuestAtFormerMaster,
        rows((ALL_BUT_PULL, no_permission("master")), ([o.Send, o.OrderedPop], no_permission("master", waits=True))),
    ),
    "former master, quota": (
        c.QuotaAtFormerMaster,
        rows(([o.Send, o.Pop], refused(codes.QUOTA, AT_BROKER)), ([o.SendOfAnotherUser, o.Ack], served("master", AT_BROKER))),
    ),
    "slave with a fixed role": (
        c.FixedSlave,
        rows(([o.OrderedPop, o.OrderedAck, *OFFSETS], served("master")), ([o.Pull], served("first", AT_BROKER))),
    ),
    "slave with a fixed role, master dead": (
        c.MasterDead,
        rows(([o.OrderedPop], served("first", AT_BROKER)), ([*OFFSETS, o.Pull], served("first", [*AT_BROKER, PROXIED_REMOTING]))),
    ),
    # docs/topics.md. A half message stays, because its producer ends the transaction at this broker.
    "drained topic": (
        c.Drained,
        rows(
            ([o.Send, o.TimedAndRecall], served("other")),
            ([o.HalfAndCommit, *ENDS, o.Pop, o.Ack, o.ChangeInvisible, o.DeadLetter, *OFFSETS, o.Pull], served()),
        ),
    ),
    "drained topic, other broker dead": (c.DrainedToDeadBroker, rows((SENDS, served()))),
    "moved queue": (c.Moved, rows(([o.SendInOrder], served("other")), ([o.OrderedPop, o.OrderedAck], served()))),
    "moved queue, from a former master": (c.MovedFromFormerMaster, rows(([o.SendInOrder], served("other")), ([o.OrderedAck], served("master")))),
    "moved queue, to a former master": (c.MovedToFormerMaster, rows(([o.SendInOrder], served("master")))),
    # docs/mirror.md
    "closed mirror topic": (
        c.ClosedMirror,
        rows(
            ([o.LateCommit, *ACKS, o.LiteSubscribe, *OFFSETS], served()),
            (SENDS, refused(codes.TAKES_NO_MESSAGES)),
            ([o.Recall], refused(codes.RECALLS_NOTHING)),
            ([*POPS, o.Pull], refused(codes.SERVES_NO_CONSUMERS)),
        ),
    ),
    # docs/durability.md
    "rebuild": (c.Rebuild, rows((ALL, refused(codes.REBUILD)), (OFFSETS, served()), ([o.Pull], refused(codes.NO_MESSAGE_YET)))),
    "healthy broker": (c.Condition, rows((ALL, served()))),
}
