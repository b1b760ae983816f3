/*
 * Counts, resends or drops the dead letters of a group that a selection names. The commands and the console only show the result.
 *
 * An order is limited to the offsets that its queues had when it was made, so it never touches a letter that arrives later.
 * Each letter is marked by its own offset, and after it was resent. So an order that is interrupted hides nothing, and can be
 * repeated. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_DEAD_SELECTION_H
#define CROCKET_CLIENT_ADMIN_DEAD_SELECTION_H

#include "base/json/json.h"
#include "client/message/query.h"

/* A letter has to fit all members that are set. */
struct dead_selection {
    struct str group;
    struct str id;          /* null: any */
    struct str reason;      /* a part of the failure's reason; null: any */
    bool is_whole_reason;   /* `reason` is all of it; an empty one names the letters without a reason */
    int64_t from_ms, to_ms; /* it became a dead letter at from_ms or later, and before to_ms; 0: no limit */
    bool with_cleared;      /* also those that were resent or dropped before */
};

struct dead_range {
    struct rmq_queue queue;
    int64_t from, to;               /* the offsets that are still to be looked at */
    const struct rmq_found *letter; /* its only one, which the index has found; NULL: they have to be read */
};

enum dead_action { DEAD_COUNT, DEAD_RESEND, DEAD_DROP };

struct dead_order {
    struct dead_selection selection;
    enum dead_action action;
    bool is_preview;   /* it changes nothing, but has the result of the real order */
    double per_second; /* limit for resending; 0: none */
    int64_t until_ms;  /* monotonic time at which it stops, and leaves the rest in its ranges; 0: never */
    /* Called for each letter that the result counts; may be NULL. */
    void (*each)(void *arg, const struct dead_range *in, const struct msg *letter);
    /* Called for each letter that is left out as it was resent or dropped before; may be NULL. */
    void (*each_cleared)(void *arg, const struct dead_range *in, const struct msg *letter);
    void *arg;

    /* Set by rmq_dead_prepare, or from an earlier preview. */
    struct dead_range *ranges;
    size_t range_count;
    const char *missed; /* why the ranges may lack letters; NULL: they are complete */
};

struct dead_reason {
    struct str text; /* empty: the consumer gave none */
    int64_t count, first_ms, last_ms;
};

struct dead_result {
    int64_t count;               /* letters that were counted, resent or dropped */
    int64_t cleared;             /* that fit the selection, but were resent or dropped before, and are left out */
    struct dead_reason *reasons; /* of `count`, the most frequent first */
    size_t reason_count;
    bool lacks_marks; /* a broker may not remember which letters were resent */
};

/* Finds the queues and their present ends. A group that has never had a dead letter has no ranges. */
int rmq_dead_prepare(struct rmq_client *c, struct dead_order *o, struct err *err);
/* Carries the order out, and advances its ranges. After a failure, *out has what was done before. A count passes a broker that
 * fails, and says so in o->missed. */
int rmq_dead_run(struct rmq_client *c, struct dead_order *o, struct dead_result *out, struct err *err);
/* Writes the members "reasons", with at most `most` items, and "otherReasons". */
void rmq_dead_write_reasons(struct jw *w, const struct dead_result *r, size_t most);

#endif
