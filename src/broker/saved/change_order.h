/*
 * The items of a table in the order of their last change. A reader that knows the table as of one change gets only what
 * has changed since (change_page.h).
 *
 * Ownership: embedded in the table, with a struct change_mark in each item. An item must not move or be freed while it
 * has a place here. Threads: the functions do not lock; the caller does.
 */
#ifndef CROCKET_BROKER_SAVED_CHANGE_ORDER_H
#define CROCKET_BROKER_SAVED_CHANGE_ORDER_H

#include "base/str.h"

/* Place of an item. All 0: it has none. */
struct change_mark {
    uint64_t number : 48;     /* number of the item's last change; 0: it has no place */
    uint64_t copy : 15;       /* number of the last whole copy of a master's table that contained the item */
    uint64_t is_deletion : 1; /* this is not an item, but stands for a deleted one */
};

/* A place in the order of some table; life: that table's. */
struct change_place {
    uint64_t life, next;
};

/* A moment at which this table was equal to that of a master. */
struct change_twin {
    struct change_place theirs; /* the master's changes before this place were known here */
    uint64_t own;               /* number from which on later changes are found here */
};

struct change_order {
    uint64_t life;                /* differs for each process and table, as numbers start again */
    uint64_t first, next;         /* numbers with a place: first <= number < next */
    uint64_t known;               /* deletions from this number on have a place; older ones are forgotten */
    size_t items;                 /* number of items with a place */
    uint16_t copy;                /* number of the latest whole copy of a master's table */
    struct change_mark ***chunks; /* places of the numbers, CHUNK in each chunk */
    size_t chunk_count, chunk_cap;
    struct change_twin *twins; /* the last moments at which this table was equal to a master's; NULL: none */
    size_t twin_count;         /* number of moments so far; only the last ones are kept */
    uint64_t followed;         /* value of `next` at the last one */
};

void change_order_init(struct change_order *o);
void change_order_free(struct change_order *o); /* frees the places, not the items */

/* Records that an item was created or has changed. Returns false if out of memory: nothing is recorded then. */
bool change_order_add(struct change_order *o, struct change_mark *item);
/* Removes an item that another one replaces. The other one has to be added. */
void change_order_remove(struct change_order *o, struct change_mark *item);
/* Removes a deleted item, if it has a place, and records that there is no item with this name. item may be NULL. */
void change_order_delete(struct change_order *o, struct change_mark *item, struct str name);

/* Returns the next item or deletion from number *at on, and sets *at behind it. *looks: how many places may still be
 * looked at. Returns NULL at the end, where *at is o->next, or if *looks is 0. */
struct change_mark *change_order_next(const struct change_order *o, uint64_t *at, size_t *looks);
/* Returns the name of the item that a deletion stands for; null for an item. */
struct str change_deleted(const struct change_mark *m);

/* ---- following a master's table ---- */

/* Records that the table now has all changes of the master's before this place. own: number from which on changes that
 * come later, or that the master does not have, are found here. */
void change_order_follow(struct change_order *o, const struct change_place *theirs, uint64_t own);
/* Returns whether the table was changed here after the last change_order_follow. */
bool change_order_strayed(const struct change_order *o);
/* Replaces a place in the table of a former master, which this table has followed, by the same one here. Returns false if
 * this table never was at exactly that place: a change that was undone before the next copy has left no trace here. */
bool change_order_translate(const struct change_order *o, struct change_place *at);

/* ---- whole copies of a master's table ---- */

/* Begins a copy. Items that the copy does not contain are found by change_order_lacks when it has ended. */
void change_order_begin_copy(struct change_order *o);
void change_order_copied(const struct change_order *o, struct change_mark *item);
bool change_order_lacks(const struct change_order *o, const struct change_mark *item);

#endif
