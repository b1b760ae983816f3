#include "broker/ha/oldest_waiting.h"

#include <stdlib.h>

#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/ha/replicas.h"
#include "os/clock.h"
#include "store/retention.h"

enum {
    FRESH_MS = 3000, /* a message can begin to wait at any offset: when it is popped */
    COPY_MS = 20000,
};

struct oldest_waiting {
    atomic_bool wanted;
    _Atomic int64_t to_clear;
    /* Written in this order and read in the opposite one, so that log_end is never older than offset. */
    _Atomic int64_t log_end, offset, valid_until;
    struct progress_copy {
        int64_t master_since_ms;
        int64_t copied, asked; /* log offsets: what the replicas' progress covers, and will cover next */
        int64_t version,
            until_ms; /* of the tables that have `asked`, and how long they are waited for; 0: none is asked */
    } copy;
};

struct oldest_waiting *oldest_waiting_new(void)
{
    return calloc(1, sizeof(struct oldest_waiting));
}

void oldest_waiting_free(struct oldest_waiting *w)
{
    free(w);
}

bool oldest_waiting_get(struct broker *b, const struct caller *c, int64_t *offset, int64_t *log_end, struct refusal *no)
{
    struct oldest_waiting *w = b->oldest_waiting;
    if (!caller_may(c, MAY_GET, RESOURCE_SERVER, STR_NULL, no))
        return false;
    atomic_store(&w->wanted, true);
    bool known = broker_is_master(b) && clock_mono_ms() < atomic_load(&w->valid_until);
    *offset = known ? atomic_load(&w->offset) : -1;
    *log_end = atomic_load(&w->log_end);
    return true;
}

bool oldest_waiting_clear(struct broker *b, const struct caller *c, int64_t below)
{
    struct oldest_waiting *w = b->oldest_waiting;
    struct refusal no;
    if (below <= 0 || !caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, &no))
        return false;
    if (broker_is_master(b)) {
        store_retention_urge(b->store, FRESH_MS);
        w->to_clear = max_i64(w->to_clear, min_i64(below, store_log_end(b->store))); /* replicas repeat it */
    }
    return true;
}

void oldest_waiting_note_room(struct broker *b, const struct caller *c, int64_t room)
{
    if (room != ROOM_UNLIMITED && broker_is_master(b) && caller_has(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL))
        store_note_replica_room(b->store, room);
}

int64_t oldest_waiting_to_clear(struct broker *b)
{
    return atomic_exchange(&b->oldest_waiting->to_clear, 0);
}

bool oldest_waiting_is_wanted(struct broker *b)
{
    return atomic_exchange(&b->oldest_waiting->wanted, false);
}

void oldest_waiting_set(struct broker *b, int64_t offset)
{
    struct oldest_waiting *w = b->oldest_waiting;
    int64_t end = store_log_end(b->store);
    atomic_store(&w->log_end, end);
    atomic_store(&w->offset, offset < end ? offset : end);
    atomic_store(&w->valid_until, clock_mono_ms() + FRESH_MS);
}

bool oldest_waiting_is_copied(struct broker *b, int64_t *offset)
{
    struct progress_copy *c = &b->oldest_waiting->copy;
    int64_t now = clock_mono_ms(), since = atomic_load(&b->master_since_ms);
    if (c->master_since_ms != since)
        *c = (struct progress_copy){.master_since_ms = since};
    if (*offset <= c->copied)
        return true;
    if (c->version == 0) {
        c->asked = *offset;
        c->version = replicas_tables_changed(b->replicas);
        c->until_ms = now + COPY_MS;
    }
    bool is_copied = c->version == 0 || now >= c->until_ms || replicas_have_tables(b->replicas, c->version);
    if (is_copied) {
        c->version = 0;
        c->copied = c->asked;
    }
    *offset = min_i64(*offset, c->copied);
    return is_copied;
}
