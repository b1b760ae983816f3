#include "broker/ha/refused_topics.h"

#include "base/log.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/ha/claims.h"
#include "message/topic_names.h"
#include "os/clock.h"
#include "os/thread.h"

#include <stdlib.h>
#include <string.h>

enum {
    LOG_EVERY_MS = 60000, /* a refusal can last for days, and the server's log may be on the full disk */
    EXTRA_RETRY_MS = 900, /* a little less than the pace at which pops are tried again */
};

struct topic_refusal {
    _Atomic int64_t retry_room;
    char text[];
};

struct refused_topics *refused_topics_new(void)
{
    struct refused_topics *r = calloc(1, sizeof *r);
    if (r)
        rwlock_init(&r->lock);
    return r;
}

void refused_topics_free(struct refused_topics *r)
{
    if (r == NULL)
        return;
    map_free(&r->topics, free);
    pthread_rwlock_destroy(&r->lock);
    free(r);
}

/* The code is that of a full disk, after which all clients try another broker. */
bool refused_topics_check(struct refused_topics *r, struct str topic, struct refusal *no)
{
    pthread_rwlock_rdlock(&r->lock);
    const struct topic_refusal *t = map_get(&r->topics, topic);
    bool admits = t == NULL || refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "%s", t->text);
    pthread_rwlock_unlock(&r->lock);
    return admits;
}

static bool takes_extra_retry(struct refused_topics *r)
{
    int64_t now = clock_mono_ms(), next = atomic_load(&r->next_retry_ms);
    return now >= next && atomic_compare_exchange_strong(&r->next_retry_ms, &next, now + EXTRA_RETRY_MS);
}

bool refused_topics_admit_retry(struct refused_topics *r, struct str topic, size_t bytes, struct refusal *no)
{
    if (!atomic_load_explicit(&r->any, memory_order_relaxed))
        return true;
    pthread_rwlock_rdlock(&r->lock);
    struct topic_refusal *t = map_get(&r->topics, topic);
    bool admits = t == NULL || atomic_fetch_sub(&t->retry_room, (int64_t)bytes) > 0 || takes_extra_retry(r) ||
                  refuse(no, REFUSED_SERVICE_NOT_AVAILABLE,
                         "the retries of topic %.*s wait until the disk has room for them: try again", STR_ARG(topic));
    pthread_rwlock_unlock(&r->lock);
    return admits;
}

/* ---- who holds most ---- */

/* The messages that one group holds. */
struct held_messages {
    int64_t unread, retries, dead_letters;
};

struct holder_search {
    struct map topics; /* refused topic -> struct map: group -> struct held_messages */
    struct map failed; /* group -> struct held_messages: its retries and dead letters, of whichever topics */
};

static void free_groups(void *groups)
{
    map_free(groups, free);
    free(groups);
}

/* A group is missing if memory is short, which only makes the text less exact. */
static void add_claim(void *search, const struct claim *c)
{
    struct holder_search *s = search;
    const struct str topic = cq_topic(c->q);
    struct map *groups = topic_is_derived(topic) ? &s->failed : map_get(&s->topics, topic);
    struct held_messages *h =
        groups && c->kind == CLAIM_HOLDS && c->group.len ? map_value(groups, c->group, sizeof *h) : NULL;
    if (h == NULL)
        return;
    int64_t messages = max_i64(cq_max(c->q) - max_i64(c->offset, cq_min(c->q)), 0);
    if (topic_is_dead_letter(topic))
        h->dead_letters += messages;
    else if (topic_is_retry(topic))
        h->retries += messages;
    else
        h->unread += messages;
}

/* Returns the group of a topic that has most unread messages there; the null string if it has no group. Even one without any
 * is named, since its backlog may be on another broker of the disk, and the alternative is the advice to purge. */
static struct str most_unread(const struct map *groups)
{
    struct str name = STR_NULL;
    int64_t most = -1;
    for (struct map_slot *slot = NULL; groups && (slot = map_next(groups, slot));) {
        const struct held_messages *h = slot->value;
        if (h->unread > most) {
            most = h->unread;
            name = slot->key;
        }
    }
    return name;
}

/* Returns the group of a topic that has most retries and dead letters, and those in *out. */
static struct str most_failed(const struct holder_search *s, const struct map *groups, struct held_messages *out)
{
    struct str name = STR_NULL;
    for (struct map_slot *slot = NULL; groups && (slot = map_next(groups, slot));) {
        const struct held_messages *h = map_get(&s->failed, slot->key);
        if (h && h->retries + h->dead_letters > out->retries + out->dead_letters) {
            *out = *h;
            name = slot->key;
        }
    }
    return name;
}

/* ---- texts ---- */

static void explain_unread(struct buf *out, struct str topic, struct str group)
{
    if (group.len)
        buf_printf(out,
                   "its unread messages fill the disk, and group %.*s holds most of them. Run that group's consumers "
                   "or, if it no longer needs the topic: crocket delete group %.*s --topic %.*s",
                   STR_ARG(group), STR_ARG(group), STR_ARG(topic));
    else
        buf_printf(
            out,
            "its unread messages fill the disk. Start a consumer or, if nobody needs them: crocket purge topic %.*s",
            STR_ARG(topic));
}

static void explain_failed(struct buf *out, struct str group, const struct held_messages *h)
{
    if (group.len == 0)
        buf_printf(out, "its retries and dead letters fill the disk. To find their group: crocket groups");
    else if (h->dead_letters >= h->retries)
        buf_printf(out,
                   "the dead letters of group %.*s fill the disk. Resend them or, if nobody needs them: crocket purge "
                   "topic "
                   "%s%.*s",
                   STR_ARG(group), DEAD_LETTER_PREFIX, STR_ARG(group));
    else
        buf_printf(out, "the retries of group %.*s fill the disk. Find out why its consumers fail: crocket group %.*s",
                   STR_ARG(group), STR_ARG(group));
}

/* Names the largest part of what the topic has. */
static void explain(struct buf *out, const struct refused_topic *t, const struct holder_search *s)
{
    const struct holding *has = t->has;
    const struct map *groups = map_get(&s->topics, t->name);
    struct held_messages failed = {0};
    int64_t largest = max_i64(max_i64(has->unread, has->waiting), max_i64(has->failed, has->promised));
    buf_printf(out, "topic %.*s is refused: ", STR_ARG(t->name));
    if (has->unread == largest) {
        explain_unread(out, t->name, most_unread(groups));
    } else if (has->failed == largest) {
        const struct str group = most_failed(s, groups, &failed);
        explain_failed(out, group, &failed);
    } else if (has->waiting == largest) {
        buf_printf(out, "its messages that wait for a delay, a commit or an acknowledgement fill the disk. Wait until "
                        "they are delivered, or enlarge the disk");
    } else {
        buf_printf(
            out,
            "the messages within its retention fill the disk. Enlarge the disk, or shorten that time: crocket set "
            "topic %.*s --retention TIME",
            STR_ARG(t->name));
    }
}

/* Sends to the topics of a group are the way in which its consumers make progress. */
static bool may_be_refused(struct str topic)
{
    return !topic_is_derived(topic) && !str_starts(topic, STR_LIT(SYSTEM_TOPIC_PREFIX));
}

/* Returns NULL when out of memory. */
static struct topic_refusal *new_refusal(const struct buf *text, int64_t retry_room)
{
    struct topic_refusal *t = buf_ok(text) ? calloc(1, sizeof *t + text->len + 1) : NULL;
    if (t == NULL)
        return NULL;
    t->retry_room = retry_room;
    memcpy(t->text, text->data, text->len);
    return t;
}

/* Makes the texts of all topics. Returns that of the largest one; NULL: there is none. */
static const char *explain_all(struct broker *b, const struct refused_topic *topics, size_t n, struct map *texts)
{
    struct holder_search s = {0};
    struct buf text = {0};
    const char *of_largest = NULL;
    int64_t largest = 0;
    for (size_t i = 0; i < n; i++)
        if (may_be_refused(topics[i].name))
            (void)map_value(&s.topics, topics[i].name, sizeof(struct map));
    if (s.topics.count)
        (void)claims_each(b, STR_NULL, add_claim, &s);
    for (const struct refused_topic *t = topics; n && t < topics + n; t++) {
        if (!may_be_refused(t->name))
            continue;
        buf_clear(&text);
        explain(&text, t, &s);
        struct topic_refusal *own = new_refusal(&text, t->has->retry_room);
        if (own == NULL || !map_put(texts, t->name, own, NULL)) {
            free(own);
        } else if (holding_protected(t->has) > largest) {
            largest = holding_protected(t->has);
            of_largest = own->text;
        }
    }
    buf_free(&text);
    map_free(&s.topics, free_groups);
    map_free(&s.failed, free);
    return of_largest;
}

/* Replicas keep the list too, so that a new master refuses at once. Only the master reports it. */
void refused_topics_set(void *broker, const struct refused_topic *topics, size_t n)
{
    struct broker *b = broker;
    struct refused_topics *r = b->refused;
    struct map texts = {0};
    if (n == 0 && !r->any)
        return;
    const char *of_largest = explain_all(b, topics, n, &texts);
    bool reports = of_largest && broker_is_master(b);
    own_trouble(b, TROUBLE_TOPIC_REFUSED, reports ? of_largest : NULL);
    if (reports && clock_mono_ms() >= r->next_log_ms) {
        LOG(LOG_ERROR, "broker", "%s", of_largest);
        r->next_log_ms = clock_mono_ms() + LOG_EVERY_MS;
    }
    pthread_rwlock_wrlock(&r->lock);
    struct map before = r->topics;
    r->topics = texts;
    r->any = texts.count > 0;
    pthread_rwlock_unlock(&r->lock);
    map_free(&before, free);
}
