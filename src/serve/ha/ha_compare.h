/*
 * One comparison of this broker's data with that of another member of its group, and the repair of what this broker lacks.
 * The other member repairs itself.
 *
 * Threads: the thread of ha_verify.c.
 */
#ifndef CROCKET_SERVE_HA_HA_COMPARE_H
#define CROCKET_SERVE_HA_HA_COMPARE_H

#include "broker/ha/digest.h"
#include "client/client.h"

enum { SUSPECTS = 32, LACK_TEXT = 320 };

/* A difference of two sums, which may be a change that only one side has seen yet. */
struct sums_differ {
    uint64_t own, theirs;
    int times; /* number of comparisons in a row that have found it */
};

/* How far the records of the log are compared. */
struct compared_contents {
    bool begun;
    int64_t next, differs_to; /* log offsets of the next piece; its end is known only if it differs */
    int times;                /* number of comparisons in a row in which it has differed */
};

/* What the last comparisons with a member have found. All 0: nothing. */
struct compared_member {
    char address[DIGEST_ADDRESS];
    uint64_t suspects[SUSPECTS]; /* names of the first queues in which this broker had less, as hashes */
    size_t n_suspects;
    struct sums_differ tables[DIGEST_TABLES];
    struct compared_contents contents;
    int timers_differ;       /* number of comparisons in a row */
    bool unexplained;        /* the sums of queues differed, though this broker lacked nothing */
    int64_t refill_again_ms; /* monotonic time before which the log is not searched again */
};

struct comparison {
    struct broker *broker;
    struct rmq_client *client;
    struct compared_member *member;
    /* Called before and during a repair that may take long, with `lack` set. False: give it up. */
    bool (*repairs)(void *arg, const struct comparison *c);
    void *arg;
    /* Results. */
    bool has_promise; /* also possible if the comparison has failed */
    struct log_promise promise;
    struct log_range range; /* the part of the log that both have */
    enum completeness completeness;
    bool differs;         /* something differs, on either side, perhaps only for a moment */
    bool queues_differ;   /* that concerns queues or timers, of which the other member may have less */
    char lack[LACK_TEXT]; /* what this broker certainly lacks; empty: nothing */
};

enum compared {
    COMPARED,
    COMPARED_NOTHING, /* the other member sends no digest that this one can use */
    COMPARED_LATER,   /* with err */
};

enum compared ha_compare(struct comparison *c, struct err *err);
/* Compares the next piece of a replica's log, after ha_compare. Returns whether the logs differ; about: where. */
bool ha_compare_contents(struct comparison *c, char about[LACK_TEXT]);
/* Gets the other member's compaction log of a queue, and merges it with the own one. */
int ha_fetch_compacted(struct comparison *c, struct cq *q, struct err *err);
/* Gets the parts with retained messages that the other member has and this one lacks. */
int ha_fetch_retained(struct comparison *c, struct err *err);

#endif
