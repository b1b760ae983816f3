/*
 * Copies the tables of a master to this broker: topics, groups, users, consumer offsets, progress of deliveries.
 * ha_tables.c decides when.
 *
 * Masters of this kind are asked for what has changed since the last copy, others (Java's, older releases) for whole
 * tables.
 *
 * Ownership: embedded in struct ha_tables. Threads: one copy at a time; table_copy_stop is called on any thread.
 */
#ifndef CROCKET_SERVE_HA_TABLE_COPY_H
#define CROCKET_SERVE_HA_TABLE_COPY_H

#include "base/list.h"
#include "broker/broker.h"
#include "broker/ha/copying.h"
#include "broker/timer/timer.h"
#include "client/client.h"
#include <pthread.h>
#include <stdatomic.h>

/* Identifies a copy until the log has reached its offsets. */
struct copy_id {
    uint64_t connection;     /* table_copy.connection when the master's address was read */
    uint64_t request;        /* the last one of ha_tables_copy_soon before the copy began */
    bool has_settings;       /* table_copy_settings has succeeded */
    uint64_t serial, topics; /* set by table_copy_progress: table_copy.copies and .topics */
};

/* Whether the master's log continues this one. */
enum master_log {
    MASTER_LOG_UNCHECKED, /* not compared since the master may last have started */
    MASTER_LOG_CONTINUES,
    MASTER_LOG_FOREIGN, /* nothing is copied until a comparison succeeds */
};

/* How the master serves its tables. Only table_copy_begin leads back to SERVES_UNKNOWN. */
enum master_serves {
    SERVES_UNKNOWN,         /* pages are tried first */
    SERVES_PAGES,           /* and reports versions of its tables */
    SERVES_WHOLE,           /* as Java's broker */
    SERVES_WHOLE_VERSIONED, /* whole tables, and reports their versions */
};

struct table_copy {
    struct broker *broker;
    /* Held while a table is changed. table_copy_stop takes it, so that no table is changed after it. */
    pthread_mutex_t taking;
    bool stopped; /* protected by `taking` */
    /* How far each table has been copied; protected by `taking`. next: the page to ask for, empty for the first one.
     * whole: a copy of the whole table has begun and not ended yet. */
    struct {
        char next[CHANGE_PLACES_TEXT];
        bool whole;
        int64_t begun_ms, took_ms; /* time when the last copy of the whole table began, and how long it took */
        int64_t return_ms;         /* earliest time to try again to return the table to the master */
    } at[COPIED_TABLES];
    /* Pages of consumer offsets that wait for the log, oldest first, and their size; protected by `taking`. */
    struct list held;
    size_t held_bytes;
    _Atomic int64_t awaited;     /* log offset that the oldest one waits for; INT64_MAX: none */
    _Atomic uint64_t connection; /* counts the connections for the log */
    _Atomic uint64_t topics;     /* changes when a copy brings news of topics */
    _Atomic enum master_log master_log;
    _Atomic enum master_serves serves;
    /* These belong to the thread that calls table_copy_progress and table_copy_apply. */
    uint64_t copies;           /* number of calls of table_copy_progress */
    struct copy_id applied;    /* the last copy that was applied to its end */
    bool has_more;             /* there are pages to ask for at once */
    bool has_given;            /* the master was sent this broker's own offsets since the last complete copy */
    bool keeps_up;             /* the log reaches the pages within seconds */
    atomic_bool without_users; /* the master does not send its users to this replica, so they are not requested again */
    atomic_bool has_origins;   /* it tells the origins of its tables, and takes them back if it has lost them */
    atomic_bool hurried;       /* ends a copy after the request in flight */
    _Atomic int64_t ahead;     /* by how many bytes this log is longer than the master's */
    atomic_bool has_ends;      /* table_copy_ends has succeeded */
    int32_t ends_bucket;       /* the bucket of queues with which it continues, at any master */
    /* The deletion of expired log files, which waits for the master's word and then for the timer wheel. */
    struct table_copy_expiry {
        int64_t file_end;       /* of the files that retention keeps; 0: none */
        int64_t unneeded_below; /* the master's word; 0: not given yet */
        int64_t log_end;        /* that holds once the log has come so far */
        uint64_t copies;        /* table_copy.copies at that time */
        int64_t until_ms;       /* how long the wheel is waited for */
        struct timer_goal timer;
    } expiry;
};

void table_copy_init(struct table_copy *c, struct broker *b);
void table_copy_end(struct table_copy *c);
/* Applies the held pages that the log has reached, and changes no table after that. Needs no master. */
void table_copy_stop(struct table_copy *c);
/* Prepares for another master, or for the same one, which may have been started again. */
void table_copy_begin(struct table_copy *c);
bool table_copy_by_pages(const struct table_copy *c);

/* Copies topics, groups, users and policies. Returns -1 if the master does not answer or a table cannot be taken
 * over. */
int table_copy_settings(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* Checks that the master's log continues this one. Returns -1 with err if not, or if it does not answer; `master_log` tells
 * which. */
int table_copy_check(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* Decides about topics that have messages here and are missing in the master's table. Call when the log has caught up
 * with the copy of the topics. */
int table_copy_deletions(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* Reads consumer offsets and the progress of timers and delays, and holds them for table_copy_apply. Asks for no further
 * page after until_ms. Sets *whole if it has read all. */
int table_copy_progress(struct table_copy *c, struct rmq_client *client, const char *master, struct copy_id id,
                        int64_t until_ms, bool *whole, struct err *err);
/* Applies the held pages that the log has reached. First gives the master the offsets that consumers have committed only
 * to this broker. */
int table_copy_apply(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* While pages wait for the log, gets a preview of the master's offsets if claims need one (broker/ha/claim_sources.h). Call
 * after a copy that has succeeded. */
int table_copy_preview(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* Returns whether this log begins behind older messages, and must stay empty until table_copy_ends has succeeded. */
bool table_copy_lacks_ends(const struct table_copy *c);
/* Lets the queues of those messages continue where they do at the master, durably. Call after table_copy_settings, as
 * the type of a queue depends on its topic. master_end: where the master's log has ended lately. */
int table_copy_ends(struct table_copy *c, struct rmq_client *client, const char *master, int64_t master_end,
                    struct err *err);
/* Lets retention delete the expired log files that the master no longer needs. */
int table_copy_retention(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* Copies everything, after table_copy_stop, from a master that has stepped down and whose whole log is here. */
int table_copy_last(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err);
/* Copies the leases of that master (broker/life/leases.h), for timeout_ms at most. */
int table_copy_leases(struct table_copy *c, struct rmq_client *client, const char *master, int64_t timeout_ms,
                      struct err *err);

#endif
