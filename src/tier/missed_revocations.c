/* A replica that was away for longer than the log lasts has missed records. It learns of revocations from the deletions that
 * another broker has listed. */
#include "tier/tier_int.h"

#include "base/arena.h"
#include "base/array.h"
#include "base/log.h"
#include "store/deletion.h"
#include "tier/deleted_topics.h"

#include <errno.h>
#include <stdlib.h>

struct missed_revocations {
    struct map theirs; /* see deleted_topics.h */
    bool theirs_are_complete;
    int64_t log_begin;
    struct store_deletion *all;
    size_t n, cap;
    struct arena names;
    bool no_memory;
};

/* The list has only a topic's last revocation, and its last two deletions in effect. One before those hides no more than
 * they do, so it may pass for revoked. */
static bool was_revoked(const struct missed_revocations *m, const struct store_deletion *d)
{
    int64_t revoked = deleted_topics_revoked(&m->theirs, d->name);
    if (revoked == d->time)
        return true;
    return m->theirs_are_complete && revoked > d->time && !deleted_topics_has(&m->theirs, d->name, d->time);
}

static void follow(struct tier *t, const struct store_deletion *d)
{
    LOG(LOG_INFO, "tier", "topic %.*s was restored while this broker was away", STR_ARG(d->name));
    catalogue_forget(t->catalogue, d->name, -d->time);
    store_follow_revocation(t->store, d, catalogue_deleted_at(t->catalogue, d->name) > d->time);
}

static void note_if_missed(void *arg, const struct store_deletion *d)
{
    struct missed_revocations *m = arg;
    if (d->offset >= m->log_begin || !was_revoked(m, d)) /* the log has the revocations of the deletions in it */
        return;
    if (ARRAY_ROOM(m->all, &m->cap, m->n + 1))
        m->all[m->n++] = (struct store_deletion){d->kind, arena_str(&m->names, d->name), d->offset, d->time};
    else
        m->no_memory = true;
}

int tier_take_deleted(struct tier *t, struct str deleted, struct err *err)
{
    /* A master hears from replicas, which may not know of an earlier deletion yet. */
    struct missed_revocations m = {.theirs_are_complete = !t->host.is_master(t->host.arg),
                                   .log_begin = store_log_begin(t->store)};
    deleted_topics_read(&m.theirs, deleted);
    store_each_topic_deletion(t->store, false, note_if_missed, &m);
    bool whole = !m.no_memory && arena_ok(&m.names);
    if (whole) {
        catalogue_forget_all(t->catalogue, deleted);
        for (size_t i = 0; i < m.n; i++)
            follow(t, &m.all[i]);
        tier_repeat_revocations(t); /* the other broker may have missed one, too */
    }
    map_free(&m.theirs, free);
    arena_free(&m.names);
    free(m.all);
    return whole ? m.n > 0 : err_set(err, ENOMEM, "out of memory for the deleted topics");
}
