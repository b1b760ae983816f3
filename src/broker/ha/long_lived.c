#include "broker/ha/long_lived.h"

#include <errno.h>
#include <stdlib.h>

#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard.h"
#include "broker/ha/undeletes.h"
#include "broker/topic/topic_manager.h"
#include "model/topic_retention.h"
#include "store/undelete.h"
#include "tier/retained.h"

enum { HOUR_MS = 3600 * 1000, DEAD_LETTER_HOURS = 14 * 24, READ_MEMORY = 64 << 20 };

/* ---- dead letters ---- */

/* The file is empty for NEW_STORE, and missing for OLD_STORE. */
enum { OLD_STORE, NEW_STORE, NEW_GROUP /* another member has been heard that is new, too */ };

static int file_path(const struct broker *b, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/keepDeadLetters", b->config_dir);
}

int64_t long_lived_dead_letter_hours(const struct broker *b)
{
    return atomic_load(&b->dead_letters) == OLD_STORE ? 0 : DEAD_LETTER_HOURS;
}

void long_lived_heard(struct broker *b, bool is_master, int dead_letters)
{
    int own = atomic_load(&b->dead_letters);
    if (dead_letters > 0 && (is_master || own == NEW_STORE))
        atomic_store(&b->dead_letters, NEW_GROUP);
    /* A master of an older release does not make a new group old: that is a downgrade. */
    else if (is_master && (dead_letters == 0 || own == NEW_STORE))
        atomic_store(&b->dead_letters, OLD_STORE);
}

void long_lived_save(struct broker *b)
{
    char path[FS_PATH_SIZE];
    int now = atomic_load(&b->dead_letters);
    if (now == atomic_load(&b->dead_letters_saved))
        return;
    int r = file_path(b, path);
    if (r == 0)
        r = now == OLD_STORE ? fs_remove_tree(fs_real(), path)
                             : fs_replace(fs_real(), path, "group\n", now == NEW_GROUP ? 6 : 0);
    if (r)
        LOG_LIMITED(LOG_WARN, "broker", "cannot write %s: %s; trying again", path, strerror(-r));
    else
        atomic_store(&b->dead_letters_saved, now);
}

/* ---- struct retained_host ---- */

static int64_t log_ms(const struct broker *b)
{
    return (int64_t)b->store_conf->fileReservedTime * HOUR_MS;
}

static int64_t keep_ms(void *arg, struct str topic)
{
    const struct broker *b = arg;
    const struct topic *t = topic_find(b->topics, topic);
    if (t == NULL) /* the table may be lost, or not copied yet; the messages of a deleted topic go anyway */
        return -1;
    /* Dead letters that are in parts get their time in an old store, too: another replica has promised it. */
    int64_t own = atomic_load(&t->retention_ms), least = t->dlq ? (int64_t)DEAD_LETTER_HOURS * HOUR_MS : 0;
    return own >= 0 ? own : least > log_ms(b) ? least : log_ms(b);
}

/* own: the topic's retention, or -1. */
static int64_t time_beyond_log(const struct broker *b, struct str topic, int64_t own)
{
    if (own < 0 && str_starts(topic, STR_LIT("%DLQ%")))
        own = long_lived_dead_letter_hours(b) * HOUR_MS;
    return own > log_ms(b) ? own : 0;
}

int64_t long_lived_ms(const struct broker *b, struct str topic)
{
    const struct topic *t = topic_find(b->topics, topic);
    return time_beyond_log(b, topic, t ? atomic_load(&t->retention_ms) : -1);
}

static bool outlives_log(void *arg, struct str topic)
{
    return long_lived_ms(arg, topic) > 0;
}

/* The queues of a deleted topic are empty, so its records cannot be saved. Their log files wait for the end of the grace
 * period instead, also if the name is in use again, as restoreTrash --as reads them; a full disk ends that. */
static bool may_come_back(void *arg, int64_t log_offset)
{
    struct broker *b = arg;
    const struct trash trash = store_trash(b->store);
    struct trash_item *items = NULL;
    size_t n = 0;
    bool may = false;
    (void)trash_list(&trash, &items, &n);
    for (const struct trash_item *i = items; !may && n && i < items + n; i++) {
        struct arena a = {0};
        struct topic_config c;
        may = i->label.kind == TRASH_TOPIC && i->label.log_offset > log_offset && undeletes_config(b, i, &a, &c) &&
              time_beyond_log(b, str_from(i->label.topic), topic_retention_ms(&c)) > 0;
        if (may)
            LOG_LIMITED(LOG_INFO, "broker", "keeping the expired commit log while the deleted topic %s is in the trash",
                        i->label.topic);
        arena_free(&a);
    }
    free(items);
    return may;
}

static void forced_out(void *arg, int64_t from, int64_t to)
{
    discard_note(arg, &(struct discard){
                          .reason = DISCARD_FORCED,
                          .log_offset = from,
                          .log_size = to - from,
                          .detail = STR_LIT("retained messages deleted on a full disk (cleanFileForciblyEnable)")});
}

static void fails(void *arg, const char *why)
{
    own_trouble(arg, TROUBLE_RETAINED_FAILS, why);
}

int long_lived_open(struct broker *b, struct err *err)
{
    const struct retained_host host = {b, keep_ms, outlives_log, may_come_back, forced_out, fails};
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    int r = file_path(b, path);
    if (r || ((r = fs_real()->stat(fs_real(), path, &st)) && r != -ENOENT))
        return err_sys(err, -r, "cannot read %s/keepDeadLetters", b->config_dir);
    b->dead_letters_saved = r ? OLD_STORE : st.size ? NEW_GROUP : NEW_STORE;
    b->dead_letters = r && store_log_end(b->store) == 0 ? NEW_STORE : atomic_load(&b->dead_letters_saved);
    if (b->tier)
        return 0;
    b->retained = retained_open(b->store, b->store_conf, fs_real(), &host, READ_MEMORY, err);
    return b->retained ? 0 : -1;
}

struct retained *long_lived_parts(const struct broker *b)
{
    return b->retained;
}
