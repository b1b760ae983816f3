/*
 * The replicas of this broker, as seen by the master: how much of the log each has, and therefore which messages are
 * safe.
 *
 * Plain master and slaves: a synchronous master waits for as many connected replicas as inSyncReplicas requires. Under
 * a controller only members of the in-sync set count, since one of them becomes the next master; consumers see a
 * message only when all members have it.
 *
 * Ownership: a struct replica belongs to the code that serves the replica's connection, from join to leave. Any thread.
 */
#ifndef CROCKET_BROKER_HA_REPLICAS_H
#define CROCKET_BROKER_HA_REPLICAS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct broker;
struct jw;
struct refusal;
struct replicas;

enum { REPLICA_ADDRESS = 64, REPLICA_NO_ID = -1, REPLICAS_MAX = 64 };

/* How a replica gets the log. Clients may still use the machine of a slow replica, because they have not asked for new
 * routes yet. They would have to wait behind the log on its network card. */
enum replica_mode {
    REPLICA_COPIES, /* as fast as possible */
    REPLICA_YIELDS, /* in single packets. For the former master, since clients read new messages there, too */
    REPLICA_RESTS,  /* not at present; no send waits for this replica */
};

struct replica {
    /* The members below are set before replica_join. */
    int64_t id; /* broker id, or REPLICA_NO_ID: classic slaves do not send theirs */
    char address[REPLICA_ADDRESS];
    int64_t since_ns;  /* time of the connection; if several connections have the same id, only the newest counts */
    bool learner;      /* copies the log, but sends never wait for it */
    bool tells_tables; /* the replica reports which version of the master's tables it has (replicas_tables_changed) */
    /* The replica may lack what outlives the commit log (digest_fetches). Later protected by the lock of struct replicas. */
    bool fetches;
    /* Called when the log has grown, on any thread and with the lock of struct replicas held. Must neither block nor
     * call functions of this header. */
    void (*grown)(struct replica *r);
    atomic_int mode; /* enum replica_mode; read on any thread */
    /* The members below are protected by the lock of struct replicas. */
    struct replica *next;
    int64_t has; /* end of the replica's log; -1: not reported yet */
    /* Monotonic time of the last report in which the replica had everything that was in the log at its previous report;
     * 0: never. */
    int64_t caught_up_ms;
    int64_t steady_ms; /* monotonic time since which the replica has kept up without a pause */
    /* Monotonic time of its last report, and of the first one after a pause that was longer than the master's lease. */
    int64_t heard_ms, regular_ms;
    int64_t tables;   /* version of the master's topics, groups and users that the replica has; 0 or 1: none */
    int64_t end_then; /* end of the master's log at the replica's last report */
    int64_t measured_ms, measured_has, bytes_per_second;
    /* Measurement of the time that the replica takes to copy a message: end of the log and time when it began;
     * timed_end 0: none is running. */
    int64_t timed_end, timed_ns;
    /* least_us: shortest copy time measured; took_us: how much longer copying takes now, smoothed. */
    int64_t took_us, least_us;
    /* Monotonic time since which another member has had the log up to timed_end; 0: no other member has it. */
    int64_t timed_alone_ms;
    int64_t took_ns;    /* time of the last measurement of took_us */
    bool has_reported;  /* replica_fetches was called */
    int64_t ready_ms;   /* monotonic time when it could have joined the in-sync set at first; 0: not yet */
    int64_t joined_ms;  /* monotonic time of replica_join */
    int64_t in_sync_ms; /* monotonic time when the replica was last a member of the in-sync set, or joined */
};

struct replicas *replicas_new(struct broker *b);
void replicas_end(struct replicas *rs);

void replica_join(struct replicas *rs, struct replica *r);
void replica_leave(struct replicas *rs, struct replica *r);
/* Records that the replica has the log up to this offset. Releases sends that waited for that. */
void replica_has(struct replicas *rs, struct replica *r, int64_t offset);
/* Calls `grown` of all replicas after the log has grown. Cheap if there are none. */
void replicas_grown(struct replicas *rs);
/* Finds out again which messages are safe, after a change of keys such as inSyncReplicas. */
void replicas_recount(struct replicas *rs);

/* Returns the offset up to which enough replicas have the log. INT64_MAX: no replica has to have it; -1: there are too
 * few replicas. Cheap. */
int64_t replicas_have(const struct replicas *rs);
/* Waits until the log up to this offset is as safe as a send has to be. False: that took longer than slaveTimeout. Not on
 * an event loop. */
bool replicas_await(struct replicas *rs, int64_t offset);
/* Records that this slave has copied everything that its master had when it connected. After a power failure the slave
 * may have lacked messages until then. */
void replicas_whole_again(struct replicas *rs);
bool replicas_may_have_more(const struct replicas *rs);
/* Returns the offset below which messages count as safe: this master or the previous one may have confirmed them to
 * senders. */
int64_t replicas_promised(struct replicas *rs);
/* Checks before a message is stored whether at least minInSyncReplicas copies of the log are in sync. Cheap. */
bool replicas_enough(const struct replicas *rs, struct refusal *no);
/* Checks before a message is stored whose sender waits for copies, whether inSyncReplicas are there to make them. A send
 * that would fail anyway is refused, so that its retries store no duplicates. With enableSlaveActingMaster that is so even
 * without failUnconfirmedSends, as in Java's broker. Cheap. */
bool replicas_can_copy(const struct replicas *rs, struct refusal *no);

/* ---- tables: topics, groups, users, offsets and whatever else replicas copy in addition to the log ---- */

/* Informs the replicas that an administrator has changed a table. Returns the version that replicas need to have the
 * change; 0: there are no replicas. */
int64_t replicas_tables_changed(struct replicas *rs);
/* Returns the current version of the topics, groups and users that slaves copy. Cheap. */
int64_t replicas_tables(const struct replicas *rs);
void replica_has_tables(struct replicas *rs, struct replica *r, int64_t version);
/* Returns whether every replica in sync has at least this version of the master's topics, groups and users. Replicas
 * that do not report a version (older releases, Java) are ignored. */
bool replicas_have_tables(struct replicas *rs, int64_t version);
/* Returns whether the members with these ids, which may include this broker, have at least this version of the master's
 * topics, groups and users. */
bool replicas_these_have_tables(struct replicas *rs, const int64_t *ids, size_t n, int64_t version);

/* ---- under a controller ---- */

/* Returns whether the in-sync set has replicas, but fewer than inSyncReplicas. Sends then wait for all of them. Cheap. */
bool replicas_are_fewer_than_wanted(const struct replicas *rs);
/* Sets the in-sync set. ids include this broker, whose id is `self`. */
void replicas_set_members(struct replicas *rs, int64_t self, const int64_t *ids, size_t n);
/* Sets the in-sync set while the controller changes it. Sends wait for all members in ids. sure: number of those that
 * are certain to be in the controller's set; only these count for minInSyncReplicas. */
void replicas_await_members(struct replicas *rs, int64_t self, const int64_t *ids, size_t n, size_t sure);
/* Records whether the replica with this id still fetches what outlives the commit log. */
void replica_fetches(struct replicas *rs, int64_t id, bool fetches);
/* Returns whether all connected replicas that keep up have the whole log. */
bool replicas_have_all(struct replicas *rs);
/* Returns whether the replicas with these ids, which may include this broker, have the log up to the offset. */
bool replicas_these_have(struct replicas *rs, const int64_t *ids, size_t n, int64_t offset);
/* Returns whether all members of the in-sync set have kept up for a while without a pause, which means that no other
 * broker is master. True without a controller. */
bool replicas_are_near(struct replicas *rs);
/* Prepares for the reconnection of replicas after this broker became master: for a moment sends wait for them instead
 * of being refused, and missing members stay in the in-sync set. Call before replicas_set_members. former: id of the
 * last master, or REPLICA_NO_ID. */
void replicas_expect(struct replicas *rs, int64_t former);
/* Stops waiting for replicas. Call on a former master once the next master has its whole log. */
void replicas_follow(struct replicas *rs);
/* Removes slow replicas from the in-sync set, as long as another replica and minInSyncReplicas copies remain. */
void replicas_spare(struct replicas *rs, const int64_t *ids, size_t n);
/* Removes replicas that cannot write (model/health.h) from the in-sync set, as long as minInSyncReplicas copies remain. */
void replicas_shed(struct replicas *rs, const int64_t *ids, size_t n);
/* Returns how long the fastest replica takes to copy a new message, without the network round trip; 0: unknown, or
 * nothing is being stored. */
int64_t replicas_copy_ms(struct replicas *rs);
/* Computes which replicas the in-sync set should have now: those that keep up. Returns their number; *changed: the
 * result differs from the present set. */
size_t replicas_wish(struct replicas *rs, int64_t ids[REPLICAS_MAX], bool *changed);

struct replica_progress {
    char address[REPLICA_ADDRESS];
    int64_t behind; /* bytes of the log that the replica lacks */
    bool in_sync, slow;
};
/* Describes each replica in `out`; returns their number. */
size_t replicas_progress(struct replicas *rs, struct replica_progress out[REPLICAS_MAX]);
/* Returns the number of copies of the log that are in sync, this broker's included. */
int64_t replicas_in_sync(struct replicas *rs);
/* Sets the number of the group's brokers according to the controllers. */
void replicas_set_known(struct replicas *rs, int64_t count);
int64_t replicas_known(const struct replicas *rs); /* returns 0 if that is not known yet */
/* Sets the most that have been in sync. That is a guess for alerts, and no evidence that a replica is gone. */
void replicas_set_usual(struct replicas *rs, int64_t count);
int64_t replicas_known_or_usual(const struct replicas *rs);
int64_t replicas_learners(struct replicas *rs); /* the connected replicas that never join the in-sync set */
/* Writes the members "haConnectionInfo", "inSyncSlaveNums" and "tablesVersion" of HARuntimeInfo. */
void replicas_write_status(struct replicas *rs, struct jw *w);

#endif
