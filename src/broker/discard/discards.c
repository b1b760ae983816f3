#include "broker/discard/discard_int.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "os/host.h"
#include "store/deletion.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    IDLE_MS = 1000,
    SOON_MS = 1,    /* pause between two looks at the replicas, at first */
    AGAIN_MS = 100, /* pause after a failed save, and between two looks at replicas that take longer than this */
    NOTES_MS = 100,
    STUCK_MS = 10000,
};

/* ---- saving ---- */

/* Appends the JSON of each record that is not in the log file yet, as a line. Call with the lock. */
static void take_unlogged(struct discards *j, struct buf *lines)
{
    for (size_t i = 0; i < j->set.count; i++) {
        struct discard_entry *e = j->set.entries[i];
        if (e->unlogged && !discard_is_routine(&e->record)) { /* the store logs the files that expire */
            buf_add_str(lines, e->json);
            buf_add_byte(lines, '\n');
        }
        e->unlogged = false;
    }
}

static void log_lines(const struct buf *lines)
{
    struct arena a = {0};
    struct buf text = {0};
    struct discard_record r;
    for (struct str rest = buf_str(lines), line; str_split(&rest, '\n', &line); arena_reset(&a)) {
        if (!discard_record_read(json_parse(&a, line, NULL), &r))
            continue;
        buf_clear(&text);
        discard_record_describe(&r, &text);
        LOG(discard_is_open(&r) ? LOG_ERROR : LOG_WARN, "discard", "not delivered: %.*s", STR_ARG(buf_str(&text)));
    }
    buf_free(&text);
    arena_free(&a);
}

static int no_memory(struct err *err)
{
    return err_set(err, ENOMEM, "out of memory for the discard journal");
}

static int save_whole(struct discards *j, struct err *err)
{
    struct buf text = {0};
    pthread_mutex_lock(&j->lock);
    discard_set_write(&j->set, 0, &text);
    pthread_mutex_unlock(&j->lock);
    int r = buf_ok(&text) ? discard_file_replace(&j->file, &text, err) : no_memory(err);
    buf_free(&text);
    return r;
}

static int save_changes(struct discards *j, const struct buf *text, int64_t change, struct err *err)
{
    if (!buf_ok(text))
        return no_memory(err);
    if (!discard_file_append(&j->file, text) && save_whole(j, err))
        return discard_file_reserve(&j->file, text) ? 0 : -1;
    j->filed = change;
    return 0;
}

int discards_save(struct discards *j, struct err *err)
{
    struct buf text = {0}, lines = {0};
    pthread_mutex_lock(&j->saving);
    pthread_mutex_lock(&j->lock);
    bool is_due = j->set.changes > j->saved;
    if (is_due) {
        (void)discard_set_trim(&j->set, DISCARD_SET_BYTES_MAX, clock_wall_ms()); /* only the reserve has a limit */
        discard_set_write(&j->set, j->filed, &text);
        take_unlogged(j, &lines);
    }
    int64_t change = j->set.changes;
    pthread_mutex_unlock(&j->lock);
    log_lines(&lines);
    int r = is_due ? save_changes(j, &text, change, err) : 0;
    pthread_mutex_lock(&j->lock);
    j->saved = r ? j->saved : change;
    pthread_mutex_unlock(&j->lock);
    pthread_mutex_unlock(&j->saving);
    buf_free(&text);
    buf_free(&lines);
    return r;
}

/* ---- confirming ---- */

/* Returns whether a record counts only when replicas have it. Not on a slave, and not while the store refuses messages: on
 * a full disk consumers have to get on, although the disks of the replicas are probably full, too. */
static bool needs_replicas(const struct broker *b)
{
    return broker_is_master(b) && atomic_load(&b->copied) != INT64_MAX && store_not_writable(b->store) == NULL;
}

static bool is_replicated(const struct discards *j)
{
    const struct broker *b = j->b;
    return !needs_replicas(b) ||
           (j->awaited_version && atomic_load(&b->copied) >= 0 && j->replication.have(b->replicas, j->awaited_version));
}

/* Asks the replicas to copy what is saved, and notes when they have it. Returns whether all changes are confirmed. */
static bool confirm(struct discards *j)
{
    struct broker *b = j->b;
    pthread_mutex_lock(&j->lock);
    int64_t saved = j->saved, confirmed = j->confirmed;
    pthread_mutex_unlock(&j->lock);
    /* Without a version no replica was there when the last change was announced. */
    if (saved > confirmed && (j->awaited == confirmed || j->awaited_version == 0)) {
        j->awaited = saved;
        j->awaited_version = broker_is_slave(b) ? 0 : j->replication.changed(b->replicas);
    }
    if (j->awaited > confirmed && is_replicated(j)) {
        confirmed = j->awaited;
        j->progress_ms = clock_mono_ms();
    }
    pthread_mutex_lock(&j->lock);
    assert(confirmed <= j->saved); /* cursors pass only what a restart finds in the journal */
    j->confirmed = confirmed;
    bool all = confirmed == j->set.changes;
    pthread_mutex_unlock(&j->lock);
    return all;
}

/* The store forgets a deletion with the log in front of it. The journal must not, or the records of a deleted topic would
 * be taken for those of a new one with that name. */
static void remember_deletions(struct discards *j)
{
    struct store *store = j->b->store;
    int64_t last = store_last_deletion(store);
    pthread_mutex_lock(&j->lock);
    struct discard_set *s = &j->set;
    bool ok = true;
    for (size_t i = 0; last >= 0 && j->remembered != last + s->changes && i < s->count; i++) {
        struct str topic = s->entries[i]->record.what.topic;
        if (topic.len == 0 || (i > 0 && str_eq(topic, s->entries[i - 1]->record.what.topic)))
            continue;
        int64_t deleted_at = store_deleted_at(store, topic);
        if (deleted_at > discard_set_incarnation(s, topic))
            ok &= discard_set_incarnate(s, topic, deleted_at, clock_wall_ms());
    }
    j->remembered = ok ? last + s->changes : 0;
    pthread_mutex_unlock(&j->lock);
}

int64_t discards_step(struct discards *j)
{
    struct err err;
    int64_t now = clock_mono_ms();
    /* Records for which nobody waits are saved together: some clients cause one with each message. */
    if (!atomic_exchange(&j->is_awaited, false) && j->progress_ms == 0 && now - j->noted_ms < NOTES_MS)
        return NOTES_MS - (now - j->noted_ms);
    j->noted_ms = now;
    discard_order_end(j, IDLE_MS); /* if its caller has not */
    remember_deletions(j);
    discards_check_cut_end(j);
    bool failed = discards_save(j, &err) != 0, all = confirm(j);
    if (failed)
        LOG_LIMITED(LOG_ERROR, "discard", "%s; trying again", err.text);
    j->progress_ms = all || j->progress_ms == 0 ? now : j->progress_ms;
    if (now - j->progress_ms >= STUCK_MS)
        own_trouble(j->b, TROUBLE_DISCARDS_STUCK, failed ? err.text : "too few replicas have copied it");
    else
        own_trouble_is_over(j->b, TROUBLE_DISCARDS_STUCK);
    discards_report_findings(j);
    int64_t waited = now - j->progress_ms;
    j->progress_ms = all ? 0 : j->progress_ms;
    return all ? IDLE_MS : failed || waited > 10 * AGAIN_MS ? AGAIN_MS : SOON_MS + waited / 10;
}

void discards_hurry(struct discards *j)
{
    atomic_store(&j->is_awaited, true);
    repeater_wake(&j->thread);
}

/* ---- changes by operators and by other replicas ---- */

static int keep(struct discards *j, bool changed, struct err *err)
{
    int r = changed ? discards_save(j, err) : no_memory(err);
    pthread_mutex_lock(&j->lock);
    bool is_news = j->set.changes > j->confirmed;
    pthread_mutex_unlock(&j->lock);
    if (is_news)
        discards_hurry(j);
    return r;
}

int discards_acknowledge(struct discards *j, int64_t version, struct str topic, int64_t *count, struct err *err)
{
    bool changed = true;
    *count = 0;
    for (int64_t before = -1; changed && *count > before;) {
        before = *count;
        pthread_mutex_lock(&j->lock);
        changed = discard_set_acknowledge(&j->set, version, topic, clock_wall_ms(), count);
        pthread_mutex_unlock(&j->lock);
    }
    return keep(j, changed, err);
}

/* Takes the lock for each record, so that event loops do not wait for all of them. */
static bool merge(struct discards *j, const struct json *journal)
{
    int64_t now = clock_wall_ms();
    struct discard_record r;
    pthread_mutex_lock(&j->lock);
    bool ok = discard_set_merge_folded(&j->set, journal, now);
    pthread_mutex_unlock(&j->lock);
    JSON_EACH(one, json_get(journal, "records")) {
        if (!ok || !discard_record_read(one, &r))
            continue;
        pthread_mutex_lock(&j->lock);
        ok = discard_set_merge(&j->set, &r) && discard_set_trim(&j->set, 2 * (size_t)DISCARD_SET_BYTES_MAX, now);
        pthread_mutex_unlock(&j->lock);
    }
    return ok;
}

int discards_merge(struct discards *j, struct str text, struct err *err)
{
    struct arena a = {0};
    const struct json *journal = json_parse(&a, text, err);
    int r = journal ? keep(j, merge(j, journal), err) : -1;
    arena_free(&a);
    return r;
}

bool discards_write_changes(struct discards *j, struct str since, struct buf *out, char next[DISCARD_PLACE_TEXT],
                            bool *whole)
{
    char run[24];
    struct str prefix = str_make(run, (size_t)snprintf(run, sizeof run, "%" PRIx64 ":", j->run));
    int64_t after = 0;
    *whole = !str_starts(since, prefix) || !str_to_i64(str_skip(since, prefix.len), &after);
    after = *whole ? 0 : after;
    pthread_mutex_lock(&j->lock);
    int64_t changes = j->set.changes;
    discard_set_write(&j->set, after, out);
    pthread_mutex_unlock(&j->lock);
    snprintf(next, DISCARD_PLACE_TEXT, "%s%" PRId64, run, changes);
    return changes > after;
}

struct discard_exchange discards_exchange(struct discards *j)
{
    pthread_mutex_lock(&j->lock);
    struct discard_exchange x = j->exchange;
    pthread_mutex_unlock(&j->lock);
    return x;
}

void discards_exchanged(struct discards *j, const struct discard_exchange *x)
{
    pthread_mutex_lock(&j->lock);
    j->exchange = *x;
    j->exchanged_ms = x->has_given ? clock_mono_ms() : 0;
    pthread_mutex_unlock(&j->lock);
}

/* ---- start and end ---- */

struct discards *discards_new(struct broker *b)
{
    struct discards *j = calloc(1, sizeof *j);
    if (j == NULL)
        return NULL;
    j->b = b;
    host_random(&j->run, sizeof j->run);
    repeater_init(&j->thread);
    pthread_mutex_init(&j->lock, NULL);
    pthread_mutex_init(&j->saving, NULL);
    pthread_mutex_init(&j->ordering, NULL);
    if (discard_file_init(&j->file, b->store_conf->storePathRootDir, b->config_dir))
        return j;
    discards_free(j);
    return NULL;
}

struct discards *broker_discards(const struct broker *b)
{
    return b->discards;
}

static int load_copy(void *arg, const struct json *journal, struct err *err)
{
    return merge(arg, journal) ? 0 : no_memory(err);
}

/* What is loaded counts as not saved: the last process may have ended before its sync, or have had only the reserve. */
int discards_load(struct discards *j, struct err *err)
{
    return discard_file_load(&j->file, load_copy, j, err);
}

static int64_t step(void *arg)
{
    return discards_step(arg);
}

int discards_start(struct discards *j, struct discard_replication replication, struct err *err)
{
    j->replication = replication;
    discards_check_cut_end(j);
    discards_report_findings(j);
    return repeater_start(&j->thread, "discards", step, j, err);
}

void discards_stop(struct discards *j)
{
    struct err err;
    if (j == NULL)
        return;
    repeater_stop(&j->thread);
    discard_order_end(j, 0);
    /* Without a start the load may have failed, and a save would overwrite what was not loaded. */
    if (j->replication.changed && discards_save(j, &err))
        LOG(LOG_ERROR, "discard", "%s", err.text);
}

void discards_free(struct discards *j)
{
    if (j == NULL)
        return;
    discards_stop(j); /* again, for files that the store has deleted while it was closed */
    repeater_free(&j->thread);
    discard_file_end(&j->file);
    discard_order_free(&j->order);
    discard_set_free(&j->set);
    pthread_mutex_destroy(&j->ordering);
    pthread_mutex_destroy(&j->saving);
    pthread_mutex_destroy(&j->lock);
    free(j);
}
