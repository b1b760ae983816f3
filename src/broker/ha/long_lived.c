#include "broker/ha/long_lived.h"

#include <assert.h>
#include <errno.h>

#include "base/log.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard_consumers.h"
#include "broker/ha/claims.h"
#include "broker/ha/trash_needs.h"
#include "broker/ha/undeletes.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include "tier/retained.h"
#include "tier/tier.h"

enum { HOUR_MS = 3600 * 1000, USUAL_LOG_MS = 72 * HOUR_MS, READ_MEMORY = 64 << 20 };

/* ---- dead letters ---- */

/* The file is empty for NEW_STORE, and missing for OLD_STORE. */
enum { OLD_STORE, NEW_STORE, NEW_GROUP /* another member has been heard that is new, too */ };

static int file_path(const struct broker *b, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/keepDeadLetters", b->config_dir);
}

int64_t long_lived_dead_letter_hours(const struct broker *b)
{
    return atomic_load(&b->dead_letters) == OLD_STORE ? 0 : RETENTION_DEAD_LETTER_MS / HOUR_MS;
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

/* ---- for how long a topic keeps its messages ---- */

static int64_t longer(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

struct retention_defaults long_lived_defaults(const struct broker *b)
{
    return (struct retention_defaults){(int64_t)b->store_conf->fileReservedTime * HOUR_MS, b->conf->tieredStoreEnable,
                                       b->conf->tieredStoreFileReservedTime, long_lived_dead_letter_hours(b) > 0};
}

static struct retention_terms terms_of(const struct topic *t)
{
    return (struct retention_terms){atomic_load(&t->retention_ms), atomic_load(&t->reserve_hours), t->dlq};
}

static int64_t kept_by_origin(const struct broker *b, struct str topic, const struct retention_defaults *d)
{
    const struct topic *t = topic_settings(b->topics, topic);
    return t ? retention_kept_ms(terms_of(t), d) : 0;
}

/* Returns the longest time of the topics whose retries a retry topic can have. Its name does not tell whether it is that
 * of a group's pulls, %RETRY%GROUP, or of its pops, %RETRY%GROUP_TOPIC or %RETRY%GROUP+TOPIC; it can even be both. */
static int64_t kept_by_origins(const struct broker *b, struct str retry, const struct retention_defaults *d)
{
    struct trash_needs *trash = undeletes_needs(b->undeletes);
    struct str joined = retry_topic_rest(retry), *topics = NULL;
    struct arena a = {0};
    size_t n = 0;
    if (trash == NULL) /* the broker is starting, and may not have its offsets yet */
        return RETENTION_FOR_EVER;
    offset_topics_of(b->offsets, joined, &a, &topics, &n);
    int64_t ms = arena_ok(&a) ? trash_needs_of_group(trash, joined) : RETENTION_FOR_EVER;
    for (size_t i = 0; topics && i < n; i++)
        ms = longer(ms, topic_is_retry(topics[i]) ? 0 : kept_by_origin(b, topics[i], d));
    for (struct str group = STR_NULL, popped; retry_topic_next_split(retry, &group, &popped) != POP_NORMAL;)
        ms = longer(ms, kept_by_origin(b, popped, d));
    arena_free(&a);
    return ms;
}

int64_t long_lived_kept_ms(const struct broker *b, struct str topic, const struct retention_defaults *d)
{
    const struct topic *t = topic_settings(b->topics, topic);
    if (t == NULL) /* the table may be lost, or not copied yet; the messages of a deleted topic go anyway */
        return RETENTION_FOR_EVER;
    const struct retention_terms terms = terms_of(t);
    int64_t ms = retention_kept_ms(terms, d);
    return t->retry && terms.own_ms < 0 ? longer(ms, kept_by_origins(b, topic, d)) : ms;
}

static struct retention_defaults without_tier(const struct broker *b)
{
    struct retention_defaults d = long_lived_defaults(b);
    d.is_tiered = false;
    return d;
}

int64_t long_lived_ms_of(const struct broker *b, const struct topic_config *c)
{
    const struct retention_defaults d = without_tier(b);
    int64_t ms = retention_kept_ms(retention_terms_of(c), &d);
    return ms > d.log_ms ? ms : 0;
}

int64_t long_lived_ms(const struct broker *b, struct str topic)
{
    const struct retention_defaults d = without_tier(b);
    if (topic_settings(b->topics, topic) == NULL)
        return long_lived_ms_of(b, &(struct topic_config){.name = topic});
    int64_t ms = long_lived_kept_ms(b, topic, &d);
    return ms > d.log_ms ? ms : 0;
}

void long_lived_refresh(struct broker *b)
{
    if (b->tier)
        (void)tier_refresh(b->tier);
    if (b->retained)
        retained_refresh(b->retained);
}

/* ---- struct retained_host ---- */

static int64_t keep_ms(void *arg, struct str topic)
{
    struct retention_defaults d = without_tier(arg);
    d.keeps_dead_letters = true; /* also in an old store: another replica has promised it for those in parts */
    return long_lived_kept_ms(arg, topic, &d);
}

static bool outlives_log(void *arg, struct str topic)
{
    return long_lived_ms(arg, topic) > 0;
}

/* The default of fileReservedTime is the most that a topic has to ask for, so raising the key takes nothing away. */
static bool is_promised(void *arg, struct str topic)
{
    int64_t own_ms = long_lived_kept_ms(arg, topic, &(struct retention_defaults){.keeps_dead_letters = true});
    return own_ms > 0 && own_ms >= min_i64(long_lived_defaults(arg).log_ms, USUAL_LOG_MS);
}

static void each_deleted(void *arg, retained_deleted_fn *fn, void *fn_arg)
{
    struct broker *b = arg;
    struct trash_needs *trash = undeletes_needs(b->undeletes);
    assert(trash); /* it is loaded before the store is started */
    trash_needs_each(trash, b->store, fn, fn_arg);
}

/* Other replicas may still have the messages, and a master reads them from one that has room. A consumer that misses them
 * after all is recorded then. */
static void forced_out(void *arg, const struct cq *q, int64_t from, int64_t to)
{
    struct broker *b = arg;
    bool promised = is_promised(b, cq_topic(q));
    if (broker_leads(b) && (promised || b->replica_room != A_REPLICA_HAS_ROOM))
        discard_for_room(b, q, from, to, promised);
}

static bool is_internal(void *arg, struct str topic)
{
    return str_starts(topic, STR_LIT(SYSTEM_TOPIC_PREFIX)) || topic_holds_waiting(topic) ||
           str_eqz(topic, TRANSACTION_OP_TOPIC);
}

static void fails(void *arg, const char *why)
{
    own_trouble(arg, TROUBLE_RETAINED_FAILS, why);
}

struct read_listener {
    retained_read_offset_fn *fn;
    void *arg;
};

static void pass_claim(void *arg, const struct claim *c)
{
    const struct read_listener *l = arg;
    if (c->kind == CLAIM_HOLDS)
        l->fn(l->arg, c->q, c->offset);
}

static enum read_offsets each_read(void *broker, retained_read_offset_fn *fn, void *arg)
{
    return claims_each(broker, STR_NULL, pass_claim, &(struct read_listener){fn, arg});
}

int long_lived_open(struct broker *b, struct err *err)
{
    const struct retained_host host = {b,     keep_ms,     outlives_log, each_deleted, forced_out,
                                       fails, is_internal, each_read,    is_promised};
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
