/* Copies the offsets in small parts, so that commits wait only for one part, and those that read them may block. */
#include "broker/offset/consumer_offset_int.h"

#include "base/arena.h"

struct rows_copy {
    struct arena arena;
    struct offset_row rows[OFFSET_STEP];
    size_t n;
    uint16_t walk;
};

static void copy_entry(void *arg, struct shard *s, struct offset_entry *e)
{
    struct rows_copy *c = arg;
    struct offset_row *row = &c->rows[c->n];
    if (str_starts(offset_entry_group(e), STR_LIT(OFFSET_RUN_PREFIX)))
        return;
    if (e->walk == c->walk || !offset_entry_has_committed(e))
        return; /* an entry that has changed since the last part comes again */
    e->walk = c->walk;
    struct str key = arena_str(&c->arena, e->key);
    row->queues = arena_alloc(&c->arena, e->count * sizeof *row->queues);
    if (str_is_null(key) || row->queues == NULL)
        return;
    row->topic = str_make(key.ptr, e->topic_len);
    row->group = str_skip(key, e->topic_len + 1);
    row->count = 0;
    for (size_t i = 0; i < e->count; i++)
        if (e->queues[i].committed != NONE)
            row->queues[row->count++] =
                (struct offset_row_queue){e->queues[i].queue_id, e->queues[i].committed, e->queues[i].pulled};
    c->n++;
}

void offset_each_row(struct offset_manager *m, bool (*fn)(void *arg, const struct offset_row *row), void *arg)
{
    struct rows_copy c = {0};
    bool goes_on = true;
    pthread_mutex_lock(&m->walk_lock);
    m->walk += m->walk == UINT16_MAX ? 2 : 1; /* 0 is that of new entries */
    c.walk = m->walk;
    for (size_t i = 0; i < SHARDS && goes_on; i++) {
        uint64_t from = 0;
        for (bool more = true; more && goes_on;) {
            c.n = 0;
            arena_reset(&c.arena);
            more = offset_some_changed(&m->shards[i], &from, copy_entry, &c);
            for (size_t k = 0; k < c.n && goes_on; k++)
                goes_on = fn(arg, &c.rows[k]);
        }
    }
    pthread_mutex_unlock(&m->walk_lock);
    arena_free(&c.arena);
}
