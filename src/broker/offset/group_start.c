#include "broker/offset/group_start.h"

#include "base/list.h"
#include "base/log.h"
#include "base/map_value.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_unasked.h"
#include "broker/topic/topic_unread.h"
#include "net/loop.h"
#include "store/deletion.h"
#include <stdlib.h>

enum {
    KEY_MAX = 768,
    KEPT_MS = 5000, /* a consumer asks for one queue after the other */
    TIMEOUT_HOURS = 72,
    OLDEST_MS = 1,               /* the start time of a first group */
    OLDEST_WITHIN_MS = 86400000, /* on its way to other brokers, that time changes by the difference of the clocks */
};

/* Where one group begins in the queues of one topic. */
struct first_offsets {
    int64_t *offsets;
    int32_t count;
    bool is_new;      /* no broker knows the group: these are the ends of the queues when it came */
    int64_t deletion; /* store_last_deletion before they were looked up */
};

struct start_lookup {
    struct str key; /* "TOPIC@GROUP" */
    size_t topic_len;
    struct list node; /* in `waiting` or `done` */
    int64_t asked_ms;
    enum first_claim claim;
    int64_t done_ms; /* monotonic; 0: it waits */
    struct first_offsets found;
};

struct group_starts {
    pthread_mutex_t lock;
    struct map lookups;
    struct list waiting, done; /* the oldest first */
};

struct group_starts *group_starts_new(void)
{
    struct group_starts *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    pthread_mutex_init(&s->lock, NULL);
    list_init(&s->waiting);
    list_init(&s->done);
    return s;
}

static void free_lookup(void *lookup)
{
    struct start_lookup *l = lookup;
    free(l->found.offsets);
    free(l);
}

void group_starts_free(struct group_starts *s)
{
    if (s == NULL)
        return;
    map_free(&s->lookups, free_lookup);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* ---- other brokers ---- */

bool group_starts_may_ask(struct broker *b)
{
    return !str_blank(str_from(b->conf->namesrvAddr));
}

void group_starts_ask(struct broker *b, struct arena *a, struct start_inquiry *q)
{
    if (!group_starts_may_ask(b))
        return;
    bool has_asked = b->cluster.ask_starts && b->cluster.ask_starts(b->cluster.arg, a, q);
    if (has_asked && arena_ok(a))
        return;
    err_fill(&q->gap, 0, "this broker %s", has_asked ? "is out of memory" : "is starting or stopping");
    q->gap_ms = q->gap_ms ? q->gap_ms : clock_wall_ms();
    q->has_failed = true;
}

void group_starts_doubt_refusal(struct start_inquiry *q)
{
    if (q->refusal.code == 0 || q->gap_ms)
        return;
    q->gap_ms = clock_wall_ms();
    q->gap = q->refusal;
    q->has_failed = true;
}

int64_t group_starts_timeout_ms(const struct broker *b)
{
    int64_t hours = b->store_conf->fileReservedTime;
    return (hours > TIMEOUT_HOURS ? hours : TIMEOUT_HOURS) * 3600000;
}

/* ---- the first group of a topic ---- */

/* Tools, lanes and consumers that broadcast neither get the old messages nor take them from the first group. */
static bool may_be_first(struct broker *b, struct str group)
{
    struct consumer_group_info info;
    if (group_is_system(group) || group_is_lane(b->groups, group))
        return false;
    return !consumer_group_live(b->consumers, group, &info) || info.model == MODEL_CLUSTERING;
}

/* The start time comes first: whoever sees that the topic is read must also see its first group. */
void group_start_settle(struct broker *b, struct str group, const struct topic *t, enum first_claim claim)
{
    if (claim == CLAIM_NONE || !topic_is_unread(t) || !broker_is_master(b))
        return;
    pthread_mutex_lock(&b->starts->lock);
    if (claim == CLAIM_FIRST && topic_is_unread(t) && !offset_is_by_operator(b->offsets, group, t->name))
        offset_note_start(b->offsets, group, t->name, OLDEST_MS);
    topic_note_read(b->topics, t);
    pthread_mutex_unlock(&b->starts->lock);
    broker_wake(b, CLUSTER_TOPICS);
}

/* Settles the claim on all brokers. q has their responses, and gets new ones if the topic was unread on any. */
static void settle_everywhere(struct broker *b, struct arena *a, const struct topic *t, struct start_inquiry *q,
                              enum first_claim claim)
{
    if (q->topics->is_read || !topic_is_unread(t) || offset_is_by_operator(b->offsets, q->group, t->name))
        claim = CLAIM_LATER;
    group_start_settle(b, q->group, t, claim);
    if (!q->topics->is_unread || !broker_is_master(b) || !may_be_first(b, q->group))
        return;
    q->claim = claim;
    q->topics->broker_count = 0;
    group_starts_ask(b, a, q);
}

bool group_start_is_oldest(struct broker *b, struct str group, struct str topic)
{
    int64_t ms = offset_start_time(b->offsets, group, topic);
    return ms > 0 && ms < OLDEST_WITHIN_MS;
}

/* Java's lite pull consumer reports CONSUME_FROM_LAST_OFFSET, whatever it is set to. One that has no subscription is
 * assigned its queues, and may seek at any time. */
bool group_start_is_unsaid(struct broker *b, struct str group, struct str topic)
{
    struct consumer_group_info info;
    return b->conf->useServerSideResetOffset && consumer_group_live(b->consumers, group, &info) &&
           info.type == CONSUME_ACTIVELY && consumer_subscribes(b->consumers, group, topic);
}

/* ---- finding first offsets ---- */

int64_t queue_offset_since(struct broker *b, struct str topic, int32_t queue_id, int64_t ms)
{
    struct refusal no;
    int64_t offset = queue_max_offset(b, topic, queue_id);
    int64_t last_ms = offset ? queue_message_time(b, topic, queue_id, offset - 1) : 0;
    if (last_ms >= 0 && last_ms < ms)
        return offset;
    return queue_offset_by_time(b, topic, queue_id, ms, false, &offset, &no) ? offset
                                                                             : queue_min_offset(b, topic, queue_id);
}

/* Returns the earliest time at which the group may have begun; 0: it is new. */
static int64_t earliest_start(struct broker *b, struct str group, const struct topic *t, enum first_claim claim)
{
    struct arena a = {0};
    int64_t unsure_ms = atomic_load(&t->unsure_ms);
    struct topic_starts one = {t->name, unsure_ms};
    struct start_inquiry q = {&one, 1, group, .away_ms = unsure_ms ? group_starts_timeout_ms(b) : START_DOUBT_MS};
    group_starts_ask(b, &a, &q);
    if (claim != CLAIM_NONE || !topic_is_unread(t))
        settle_everywhere(b, &a, t, &q, claim);
    int64_t ms = offset_start_time(b->offsets, group, t->name);
    for (const struct group_start *s = one.starts; s; s = s->next)
        ms = earlier_start(ms, s->ms);
    arena_free(&a);
    offset_note_start(b->offsets, group, t->name, ms);
    group_starts_doubt_refusal(&q);
    if (q.gap_ms == 0 || group_start_is_oldest(b, group, t->name))
        return ms;
    ms = earlier_start(ms, earlier_start(unsure_ms, q.gap_ms - START_DOUBT_MS));
    LOG_LIMITED(LOG_WARN, "broker",
                "group %.*s begins topic %.*s with the messages of the last %lld s, as it may have begun elsewhere: %s",
                STR_ARG(group), STR_ARG(t->name), (long long)(clock_wall_ms() - ms) / 1000, q.gap.text);
    return ms;
}

/* Without memory there are no offsets, so that the group begins with the oldest messages. */
static struct first_offsets find(struct broker *b, struct str group, struct str topic, int64_t asked_ms,
                                 enum first_claim claim)
{
    struct first_offsets f = {.deletion = store_last_deletion(b->store)};
    const struct topic *t = topic_find(b->topics, topic);
    if (t == NULL)
        return f;
    int64_t ms = earliest_start(b, group, t, claim);
    int32_t queues = atomic_load(&t->read_queues);
    f.is_new = ms == 0 || ms >= asked_ms;
    f.offsets = calloc((size_t)queues + 1, sizeof *f.offsets);
    for (; f.offsets && f.count < queues; f.count++)
        f.offsets[f.count] = queue_offset_since(b, topic, f.count, f.is_new ? asked_ms + 1 : ms);
    return f;
}

static int64_t offset_in(const struct first_offsets *f, const struct cq *q)
{
    int64_t offset = cq_id(q) < f->count ? f->offsets[cq_id(q)] : 0;
    return f->is_new && offset >= cq_max(q) ? START_ANYWHERE : cq_within(q, offset);
}

/* ---- recent results; call with the lock held ---- */

static void forget(struct group_starts *s, struct start_lookup *l)
{
    list_del(&l->node);
    free_lookup(map_del(&s->lookups, l->key));
}

static struct start_lookup *lookup_of(struct broker *b, struct str group, struct str topic, bool add)
{
    struct group_starts *s = b->starts;
    char text[KEY_MAX];
    struct str key = str_pair(text, sizeof text, topic, '@', group);
    LIST_EACH_SAFE(old, &s->done, struct start_lookup, node) {
        if (clock_mono_ms() - old->done_ms < KEPT_MS)
            break;
        forget(s, old);
    }
    if (str_is_null(key))
        return NULL;
    struct start_lookup *l = map_get(&s->lookups, key);
    if (l && (l->done_ms == 0 || (store_deleted_at(b->store, topic) <= l->found.deletion &&
                                  store_subscription_deleted_at(b->store, group, topic) <= l->found.deletion)))
        return l;
    if (l)
        forget(s, l);
    l = add ? map_named_value(&s->lookups, key, sizeof *l) : NULL;
    if (l) {
        l->topic_len = topic.len;
        list_add_tail(&s->waiting, &l->node);
    }
    return l;
}

/* ---- requests ---- */

static void keep(struct broker *b, struct str group, struct str topic, struct first_offsets f)
{
    pthread_mutex_lock(&b->starts->lock);
    struct start_lookup *l = lookup_of(b, group, topic, true);
    if (l && l->done_ms == 0) {
        l->found = f;
        l->done_ms = clock_mono_ms();
        list_del(&l->node);
        list_add_tail(&b->starts->done, &l->node);
    } else {
        free(f.offsets);
    }
    pthread_mutex_unlock(&b->starts->lock);
}

/* Returns the offset if that needs neither the disk nor other brokers. */
static int64_t known_offset(struct broker *b, struct str group, const struct cq *q, int64_t now)
{
    const struct topic *t = topic_settings(b->topics, cq_topic(q));
    if (t == NULL || t->system || !offset_has_start_time(cq_topic(q)))
        return START_ANYWHERE;
    if (topic_unasked_since(b->topics, t->name) || group_start_is_oldest(b, group, t->name))
        return cq_min(q);
    /* Only a master can settle which group is the first, so in doubt this one is. */
    if (topic_is_unread(t) && !broker_is_master(b) && may_be_first(b, group))
        return cq_min(q);
    if (!group_starts_may_ask(b) && earlier_start(offset_start_time(b->offsets, group, t->name), now) == now)
        return START_ANYWHERE;
    pthread_mutex_lock(&b->starts->lock);
    const struct start_lookup *l = lookup_of(b, group, t->name, false);
    int64_t offset = l && l->done_ms ? offset_in(&l->found, q) : START_PENDING;
    pthread_mutex_unlock(&b->starts->lock);
    return offset;
}

void group_start_claim(struct broker *b, struct str group, const struct topic *t, enum first_claim claim)
{
    if (t == NULL || !topic_is_unread(t) || !broker_is_master(b) || !may_be_first(b, group))
        return;
    if (!group_starts_may_ask(b)) {
        group_start_settle(b, group, t, claim);
        return;
    }
    pthread_mutex_lock(&b->starts->lock);
    struct start_lookup *l = lookup_of(b, group, t->name, true);
    if (l && l->done_ms) {
        forget(b->starts, l);
        l = lookup_of(b, group, t->name, true);
    }
    if (l && l->claim == CLAIM_NONE) {
        l->claim = claim;
        l->asked_ms = earlier_start(l->asked_ms, clock_wall_ms());
    }
    pthread_mutex_unlock(&b->starts->lock);
    broker_wake(b, CLUSTER_POPS);
}

static enum first_claim claim_of(struct broker *b, struct str group, struct str topic)
{
    pthread_mutex_lock(&b->starts->lock);
    const struct start_lookup *l = lookup_of(b, group, topic, false);
    enum first_claim claim = l ? l->claim : CLAIM_NONE;
    pthread_mutex_unlock(&b->starts->lock);
    return claim;
}

int64_t group_start_offset(struct broker *b, struct str group, const struct cq *q)
{
    int64_t now = clock_wall_ms();
    int64_t offset = known_offset(b, group, q, now);
    if (offset != START_PENDING || net_loop_current())
        return offset;
    struct first_offsets f = find(b, group, cq_topic(q), now, claim_of(b, group, cq_topic(q)));
    offset = offset_in(&f, q);
    keep(b, group, cq_topic(q), f);
    return offset;
}

static void find_later(struct broker *b, struct str group, struct str topic, int64_t asked_ms)
{
    pthread_mutex_lock(&b->starts->lock);
    struct start_lookup *l = lookup_of(b, group, topic, true);
    if (l)
        l->asked_ms = earlier_start(l->asked_ms, asked_ms);
    pthread_mutex_unlock(&b->starts->lock);
    broker_wake(b, CLUSTER_POPS);
}

int64_t group_start_of_pop(struct broker *b, struct str group, const struct cq *q, int64_t pop_ms)
{
    int64_t offset = known_offset(b, group, q, pop_ms);
    if (offset != START_PENDING)
        return offset;
    offset_note_start(b->offsets, group, cq_topic(q), pop_ms); /* also if this pop does not wait for the result */
    find_later(b, group, cq_topic(q), pop_ms);
    return START_PENDING;
}

static bool began_before_master(struct broker *b, struct str group, struct str topic)
{
    int64_t ms = offset_start_time(b->offsets, group, topic);
    return ms && clock_wall_ms() - ms > clock_mono_ms() - atomic_load(&b->master_since_ms);
}

int64_t group_start_of_pull(struct broker *b, struct str group, const struct cq *q)
{
    const struct topic *t = topic_find(b->topics, cq_topic(q));
    /* The former master has told such a consumer the oldest offset, so it has sought this one. */
    if (group_start_is_oldest(b, group, cq_topic(q)) && !group_start_is_unsaid(b, group, cq_topic(q)))
        return START_ANYWHERE;
    /* While the topic is unsure, the start time may be only on another broker. */
    if (t == NULL || !(atomic_load(&t->unsure_ms) || began_before_master(b, group, t->name)))
        return START_ANYWHERE;
    int64_t now = clock_wall_ms();
    int64_t offset = known_offset(b, group, q, now);
    if (offset == START_PENDING)
        find_later(b, group, t->name, now);
    return offset == START_PENDING || began_before_master(b, group, t->name) ? offset : START_ANYWHERE;
}

bool group_starts_step(struct broker *b)
{
    char text[KEY_MAX];
    struct start_lookup l = {0};
    pthread_mutex_lock(&b->starts->lock);
    if (!list_empty(&b->starts->waiting)) {
        l = *LIST_ENTRY(b->starts->waiting.next, struct start_lookup, node);
        l.key = str_put(&(char *){text}, l.key);
    }
    pthread_mutex_unlock(&b->starts->lock);
    if (l.key.len == 0)
        return false;
    struct str topic = str_make(text, l.topic_len), group = str_skip(l.key, l.topic_len + 1);
    keep(b, group, topic, find(b, group, topic, l.asked_ms, l.claim));
    return true;
}
