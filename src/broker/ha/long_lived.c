#include "broker/ha/long_lived.h"

#include <assert.h>

#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/ha/claims.h"
#include "broker/ha/trash_needs.h"
#include "broker/ha/undeletes.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "tier/retained.h"

enum { HOUR_MS = 3600 * 1000, READ_MEMORY = 64 << 20 };

/* ---- for how long a topic keeps its messages ---- */

static int64_t longer(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

struct retention_defaults long_lived_defaults(const struct broker *b)
{
    return (struct retention_defaults){(int64_t)b->store_conf->fileReservedTime * HOUR_MS, b->conf->tieredStoreEnable,
                                       b->conf->tieredStoreFileReservedTime};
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

static bool has_own_time(const struct broker *b, struct str topic)
{
    const struct topic *t = topic_settings(b->topics, topic);
    const struct retention_defaults d = long_lived_defaults(b);
    return t && retention_own_ms(terms_of(t), &d) >= 0;
}

int64_t long_lived_ms_in_trash(const struct broker *b, struct str topic)
{
    return has_own_time(b, topic) ? long_lived_ms(b, topic) : RETENTION_FOR_EVER;
}

void long_lived_refresh(struct broker *b)
{
    if (b->tier)
        tier_refresh(b->tier);
    if (b->retained)
        retained_refresh(b->retained);
}

/* ---- struct tier_host and struct retained_host ---- */

static bool is_internal(void *arg, struct str topic)
{
    return str_starts(topic, STR_LIT(SYSTEM_TOPIC_PREFIX)) || topic_holds_waiting(topic) ||
           str_eqz(topic, TRANSACTION_OP_TOPIC);
}

struct claim_listener {
    tier_claim_fn *fn;
    void *arg;
};

static void pass_claim(void *listener, const struct claim *c)
{
    const struct claim_listener *l = listener;
    if (c->kind != CLAIM_LAPSED)
        l->fn(l->arg, c->q, c->offset, c->kind == CLAIM_HOLDS);
}

enum read_offsets long_lived_each_claim(void *broker, tier_claim_fn *fn, void *arg)
{
    return claims_each(broker, STR_NULL, pass_claim, &(struct claim_listener){fn, arg});
}

bool long_lived_is_known(void *broker, struct str topic)
{
    const struct broker *b = broker;
    return topic_settings(b->topics, topic) != NULL || msg_is_lmq(topic);
}

/* What waits in an internal topic is stored anew before its log file goes, so nobody needs the old record. */
bool long_lived_expires_unread(void *broker, struct str topic)
{
    return is_internal(broker, topic) || has_own_time(broker, topic);
}

static int64_t keep_ms(void *arg, struct str topic)
{
    const struct retention_defaults d = without_tier(arg);
    return long_lived_kept_ms(arg, topic, &d);
}

static bool is_promised(void *arg, struct str topic)
{
    return long_lived_is_known(arg, topic) && !msg_is_lmq(topic) &&
           long_lived_kept_ms(arg, topic, &(struct retention_defaults){0}) > 0;
}

static void each_deleted(void *arg, retained_deleted_fn *fn, void *fn_arg)
{
    struct broker *b = arg;
    struct trash_needs *trash = undeletes_needs(b->undeletes);
    assert(trash); /* it is loaded before the store is started */
    trash_needs_each(trash, b->store, fn, fn_arg);
}

static void fails(void *arg, const char *why)
{
    own_trouble(arg, TROUBLE_RETAINED_FAILS, why);
}

int long_lived_open(struct broker *b, struct err *err)
{
    const struct retained_host host = {b,
                                       keep_ms,
                                       long_lived_each_claim,
                                       long_lived_is_known,
                                       long_lived_expires_unread,
                                       is_promised,
                                       is_internal,
                                       each_deleted,
                                       fails};
    if (b->tier)
        return 0;
    b->retained = retained_open(b->store, b->store_conf, fs_real(), &host, READ_MEMORY, err);
    return b->retained ? 0 : -1;
}

struct retained *long_lived_parts(const struct broker *b)
{
    return b->retained;
}
