/*
 * The digest by which the members of a replica group verify that they have the same data (docs/adr/0023), and what this
 * broker knows from it. serve/ha/ha_verify.c compares and repairs.
 *
 * Threads: any; digest_make may block.
 */
#ifndef CROCKET_BROKER_HA_DIGEST_H
#define CROCKET_BROKER_HA_DIGEST_H

#include "broker/ha/table_digest.h"
#include "store/digest.h"

enum { DIGEST_ADDRESS = 128 };

/* What a member's retention promises of its log. */
struct log_promise {
    int64_t begin; /* log offset of its oldest record */
    /* It keeps messages that were stored after this time. INT64_MAX: its disk is so full that it deletes earlier. */
    int64_t since_ms;
};

struct digest {
    struct store_digest store;
    int64_t due_after_ms; /* timers count if they are due later, so that none is being delivered */
    bool has_timers;      /* false: they cannot be told now */
    uint64_t timers;
    uint64_t tables[DIGEST_TABLES];
    struct log_promise promise;
    int64_t retained; /* retained_digest */
    bool master;      /* the broker is the master */
    bool follows;     /* the broker is a replica that copies its master's log */
};

/* Fills in the digest for d->store.range and d->due_after_ms. all: as in store_digest. */
int digest_make(struct broker *b, bool all, struct digest *d, struct err *err);
bool digest_knows_topic(struct broker *b, struct str topic);
void digest_repair_timers(struct broker *b); /* builds the wheel again from the timer topic, in the background */

void digest_write(struct jw *w, const struct digest *d);
/* False: this is no digest, or one that another release has computed in another way. */
bool digest_read(const struct json *doc, struct digest *out);
void log_contents_write(struct jw *w, const struct log_contents *c);
bool log_contents_read(const struct json *doc, struct log_contents *out);
void queue_digest_write(struct jw *w, const struct queue_digest *q);
bool queue_digest_read(const struct json *item, struct queue_digest *out);

/* ---- the state of this broker ---- */

struct digest_state *digest_state_new(void);
void digest_state_free(struct digest_state *d);

enum completeness {
    UNVERIFIED, /* not compared since the store was opened */
    COMPLETE,
    FETCHES, /* lacks what outlives the commit log: ends of queues, compaction logs, retained messages */
    DIFFERS, /* lacks something else */
};
void digest_set_completeness(struct broker *b, enum completeness c);
/* Returns whether a replica should not join the in-sync set yet. One whose log begins at 0 has derived everything. */
bool digest_fetches(const struct broker *b);
/* Returns whether elections should prefer another replica. */
bool digest_has_less(const struct broker *b);

/* Asks for a comparison at once. Does not block. */
void digest_is_due(struct broker *b);
/* Records that this replica has caught up with the master at this address, or (NULL) does not copy any more. */
void digest_follow(struct broker *b, const char *master);
/* Gets that address. False: there is none. */
bool digest_master(const struct broker *b, char out[DIGEST_ADDRESS]);

/* Asks for a copy of the master's whole table. digest_wants_table returns true once for each such call. */
void digest_table_differs(struct broker *b, enum copied_table table);
bool digest_wants_table(struct broker *b, enum copied_table table);

#endif
