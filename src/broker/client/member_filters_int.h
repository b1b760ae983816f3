/* Internals of member_filters.h. All functions need the lock. */
#ifndef CROCKET_BROKER_CLIENT_MEMBER_FILTERS_INT_H
#define CROCKET_BROKER_CLIENT_MEMBER_FILTERS_INT_H

#include "base/map.h"
#include "broker/client/member_filters.h"
#include <pthread.h>

/* The filters that the members of one group have for one topic. */
struct topic_filters {
    struct str key;
    struct list node; /* in member_filters.differing if `differ`, else in member_filters.agreed */
    struct group *group;
    struct str topic;
    struct list filters;
    size_t count;
    bool differ;                /* several count, or did so and the group's stored subscription may still be wrong */
    struct filter_set *running; /* with `differ`: those that count; NULL if out of memory */
    bool awaits_former;         /* the members from before the start are missing, so `running` accepts all messages */
    int64_t mark, mark_term;    /* its MARK_FILTER, if mark_term is member_filters.former_until_ms */
};

struct member_filter {
    struct list node;
    struct topic_filters *of;
    struct message_filter filter;
    struct list holdings;
    size_t remoting;   /* number of holdings of Remoting clients */
    int64_t until_ms;  /* it counts until then, also without such holdings; 0: it does not */
    bool counts;       /* as last judged */
    char last_by[100]; /* the client that has set until_ms; empty: unknown */
};

/* One subscription in a member's heartbeat. */
struct held_filter {
    struct list node;
    struct member_filter *filter;
    const struct filter_member *member;
    int64_t version;
};

struct filter_member {
    char *client_id;
    bool is_sdk;
    size_t count;
    struct held_filter holdings[];
};

struct member_filters {
    struct broker *b;
    pthread_mutex_t lock;
    struct map topics;  /* group and topic -> struct topic_filters */
    struct map members; /* group and connection -> struct filter_member */
    struct map waits;   /* group and queue -> struct filter_wait */
    struct list differing, agreed;
    uint64_t changes, saved_changes; /* of the filters that differ */
    int64_t saved_ms;                /* when the last record was written or read; 0: that record names no filters */
    int64_t former_until_ms;         /* members from before the last start or failover may come back until then */
};

/* Returns NULL if the filters agree. */
struct topic_filters *differing_filters(const struct member_filters *m, const struct group *g, struct str topic);
const struct filter_member *member_at(const struct member_filters *m, const struct group *g, struct net_ref conn);
/* Returns the entry that selects the same messages as f; NULL: there is none. */
struct member_filter *same_filter_in(const struct topic_filters *t, const struct message_filter *f);
/* Lets a filter count until this time. by: for last_by. */
void filter_counts_until(struct member_filters *m, struct group *g, const struct subscription_data *s, struct str by,
                         int64_t until_ms);
struct topic_filters *filters_of(const struct member_filters *m, struct str group, struct str topic);
/* Lets the marks of the former master count. Takes the lock itself, and may block. */
void member_filters_await_former(struct member_filters *m);
/* Returns whether some filter counts, but not the one that the mark names. */
bool filter_mark_is_missed(const struct member_filters *m, struct topic_filters *t);
void filter_mark_update(struct member_filters *m, struct topic_filters *t); /* t: its members agree */
void filter_mark_delete(struct member_filters *m, struct topic_filters *t);
void filter_waits_expire(struct member_filters *m, int64_t now_ms);

static inline struct str filter_expression(const struct message_filter *f)
{
    return f->subscription ? f->subscription->expression : STR_LIT("*");
}

#endif
