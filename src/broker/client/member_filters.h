/*
 * The filters of a group's running members. A group is never moved past a message that one of them accepts: while the
 * filters for a topic differ, each member reads with its own, and stops at a message that only others want. Groups whose
 * members agree do not have the bit HOLD_FILTERS, so their reads never come here.
 *
 * A filter counts as that of a running member
 *
 *   while a Remoting client that has named it in a heartbeat is connected;
 *   for FILTER_MISSING_MS after a pop with it, since clients that use HTTP or a proxy send no heartbeats to the broker;
 *   for FILTER_MISSING_MS after its member's connection has broken, or after a restart or failover, if the filters differed.
 *
 * For that long after a restart or failover, members that agreed may be missing too. Until one with their filter is back,
 * they count as a member that wants all messages.
 *
 * Broadcasters, lanes and system groups have none. Threads: any (one lock, taken after the consumer manager's).
 */
#ifndef CROCKET_BROKER_CLIENT_MEMBER_FILTERS_H
#define CROCKET_BROKER_CLIENT_MEMBER_FILTERS_H

#include "broker/filter/message_filter.h"
#include "broker/group/subscription_group.h"
#include "model/blocker.h"

enum { FILTER_MISSING_MS = 40000 /* clients send a heartbeat every 30 s */ };

struct caller;
struct consumer_client;
struct member_filters;

struct member_filters *member_filters_new(struct broker *b);
void member_filters_free(struct member_filters *m);

/* Returns whether reads of the group may have to wait for another member. */
static inline bool group_guards_filters(const struct group *g)
{
    return (atomic_load_explicit(&g->holds, memory_order_relaxed) >> HOLD_FILTERS & 1) &&
           !atomic_load(&g->skips_conflicts) && !atomic_load(&g->is_lane);
}

/* ---- who is running ---- */

/* Replaces the member's filters by those of its heartbeat. */
void member_filters_put(struct member_filters *m, struct group *g, const struct consumer_client *client,
                        const struct consumer_data *data);
bool member_filters_knows(struct member_filters *m, const struct group *g, struct net_ref conn);
/* has_signed_off false: the connection has ended, but the member may be running. */
void member_filters_leave(struct member_filters *m, struct str group, struct net_ref conn, bool has_signed_off);
/* Notes the filter of a pop, which counts until this monotonic time. */
void member_filters_note_pop(struct member_filters *m, struct group *g, struct str topic, struct str expression,
                             struct str type, const struct caller *c, int64_t until_ms);
/* Tells that the subscription which the group has stored is that of a running member. Until then it may be that of one
 * which has left, so the members go on reading with their own. */
void member_filters_settle(struct member_filters *m, const struct group *g, struct str topic);
/* Forgets filters whose time is up. Call once a second. */
void member_filters_expire(struct member_filters *m);

/* ---- reading ---- */

enum own_filter {
    OWN_FILTER_NOT_NEEDED, /* the members agree, so the group's subscription applies */
    OWN_FILTER_FOUND,
    OWN_FILTER_UNKNOWN,  /* the member has sent no heartbeat with the topic on this connection */
    OWN_FILTER_OUTDATED, /* it has sent none with this version of its subscription */
};
/* Finds the filter of the member that pulls. With OWN_FILTER_FOUND the caller ends *out with message_filter_done. */
enum own_filter member_filter_of(struct member_filters *m, const struct group *g, struct str topic, struct net_ref conn,
                                 int64_t version, struct message_filter *out);
bool member_filters_differ(struct member_filters *m, const struct group *g, struct str topic);
/* Sets f->others to the filters of all running members, or to NULL if they agree. */
void member_filters_guard(struct member_filters *m, const struct group *g, struct str topic, struct message_filter *f);

/* ---- filter_waits.c: the queues that wait ---- */

/* A read with message_filter.others, and where it has ended. */
struct guarded_read {
    const struct group *group;
    struct str topic; /* to which the group subscribes; the queue may be one of its retries */
    const struct cq *queue;
    struct net_ref conn;
    const struct message_filter *filter;
    int64_t next_offset;
};
void filter_waits_note(struct member_filters *m, const struct guarded_read *r);
/* Returns the message at which the queue waits, without its id. The texts are in the arena. May block. */
struct blocker filter_waits_blocker(struct member_filters *m, const struct group *g, struct cq *q, struct arena *a);

/* ---- filter_record.c: differing filters outlive a restart or failover. Both functions may block ---- */

void filter_record_save(struct member_filters *m); /* call once a second */
void filter_record_load(struct member_filters *m); /* call when the broker opens, or becomes master */

/* ---- filter_marks.c: so does the filter on which the members agree ---- */

/* Returns whether no running member is left for the MARK_FILTER with this name. */
bool filter_mark_is_outdated(struct member_filters *m, struct str name);

#endif
