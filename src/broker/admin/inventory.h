/*
 * Counts what a master still has of a topic, or of all topics (model/remains.h), from its queues, offsets and records. No metric
 * and no cached number takes part. While messages move, one may count twice, but none is missed. Not on an event loop.
 */
#ifndef CROCKET_BROKER_ADMIN_INVENTORY_H
#define CROCKET_BROKER_ADMIN_INVENTORY_H

#include "base/arena.h"
#include "model/refusal.h"
#include "model/remains.h"

struct broker;
struct cq;

/* The messages of a queue, from an offset on, that are read or retained. */
struct kept_range {
    struct kept_range *next;
    struct cq *q;
    int64_t from;
};

/* The caller sets the first three members. The results are in the arena. */
struct inventory {
    struct broker *b;
    struct str topic; /* null: all topics */
    struct arena *arena;

    struct remains remains;
    struct kept_range *kept;
    struct str *broadcasters; /* the groups that broadcast the topic now */
    size_t broadcaster_count;
};

/* Refuses if something cannot be read now. */
bool inventory_take(struct inventory *c, struct refusal *no);

/* ---- for the files of the inventory ---- */

/* inventory_waiting.c. These return false if something cannot be read now. */
bool inventory_half(struct inventory *c);
bool inventory_delayed(struct inventory *c);
bool inventory_popped(struct inventory *c);
/* Counts the messages of a queue, from an offset on, that wait for c->topic. */
bool inventory_queue(struct inventory *c, struct cq *q, int64_t from, struct remains_part *out);

#endif
