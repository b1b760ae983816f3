/*
 * The settings of servers in one form, to compare and repair them by the rows of model/state_kinds.def. Errors and threads
 * as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_SETTINGS_SETTINGS_H
#define CROCKET_CLIENT_ADMIN_SETTINGS_SETTINGS_H

#include "base/map.h"
#include "client/client.h"
#include "model/topic_list.h"

enum setting_kind {
#define STATE(id, ...) SETTING_##id,
#include "model/state_kinds.def"
    SETTING_KINDS
};

/* The servers that should agree. */
enum setting_holders { HELD_BY_MASTERS = 1, HELD_BY_BROKERS = 2, HELD_BY_NAMESRVS = 4 };

#define SETTING_UNKNOWN STR_LIT("?") /* a value that equals any other */
#define SETTING_SECRET  "secret"     /* a field whose value is never shown */

struct setting_item {
    struct str name;
    struct str topic, group; /* that it is about, or null. With a topic it counts only on brokers that have the topic */
    struct kv_table fields;  /* those that do not have their default */
    const void *whole;       /* its struct of src/model; valid until the client forgets its results */
    int32_t queues;          /* write queues of a topic; -1: a move or the mirror sets them */
    bool has_moved;          /* an ordered topic with QUEUE_PLACES */
};

/* Of one server. It owns the items: end it with rmq_settings_free. */
struct rmq_settings {
    const char *address;
    struct str name; /* for texts */
    bool known[SETTING_KINDS];
    struct map items[SETTING_KINDS]; /* struct setting_item by name */
    struct arena arena;
    struct str selection; /* lets the server leave out groups, pauses and modes (rmq_some_group_configs); null: none */
};

struct setting_kind_info {
    const char *name, *item; /* "topics", "topic" */
    unsigned holders;        /* 0: it is not compared, and has no functions */
    int (*read)(struct rmq_client *c, struct rmq_settings *s, struct err *err);
    /* Turns the item that a server has now into the wanted one. Either may be NULL. */
    int (*write)(struct rmq_client *c, const char *address, const struct setting_item *wanted,
                 const struct setting_item *now, struct err *err);
};
extern const struct setting_kind_info setting_kinds[SETTING_KINDS];

/* A kind that the server does not support stays unknown, which is no error. */
int rmq_settings_read(struct rmq_client *c, struct rmq_settings *s, enum setting_kind kind, struct err *err);
void rmq_settings_free(struct rmq_settings *s);

struct setting_change {
    struct str field, values[2]; /* null: the default, or the server lacks the item */
};

struct setting_difference {
    enum setting_kind kind;
    const struct rmq_settings *servers[2]; /* in the order in which they were given */
    const struct setting_item *items[2];   /* one may be NULL */
    const struct setting_item *item;       /* one that is not */
    const struct setting_change *changes;  /* at least one */
    size_t count;
};

/* Calls fn for each item that is not the same on all servers, with the first two that differ, in the order of the names.
 * Returns false if out of memory. */
bool rmq_settings_compare(const struct rmq_settings *servers, size_t n, enum setting_kind kind,
                          void (*fn)(void *arg, const struct setting_difference *d), void *arg);
/* Returns a value as people may see it. side: 0 or 1. */
struct str setting_shown(const struct setting_change *change, size_t side);

#endif
