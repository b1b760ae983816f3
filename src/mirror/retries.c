/*
 * Retry topics stay in their region: a consumer reads those that its name servers name. But it fails where the topic has its
 * home, which may be the other region. So retries that nobody reads are copied over: from a standby always, to it if the group
 * has consumers there. The group's offset passes them once it has consumed them in the other region; until then either region
 * may be lost.
 *
 * A group has one retry topic for all that it pulls. Retries of topics that are not mirrored stay out of this.
 */
#include "mirror/mirror_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/admin/group.h"
#include "client/message/pull.h"
#include "client/message/query.h"
#include "message/topic_names.h"
#include "os/clock.h"
#include <errno.h>
#include <stdlib.h>

enum {
    COMPARE_MS = 9000,
    BATCH_BYTES = 1 << 20,
    BATCH_RECORDS = 1024,
};

/* What is known of a queue. */
struct known_queue {
    int64_t from, since_ms; /* the group's offset, and since when no consumer has moved it */
    int64_t copied;         /* the other region has what it needs below this offset */
    int64_t compare_ms;
};

struct queue_job {
    struct mirror_pair *pair;
    enum mirror_end end;
    enum mirror_retries_job job;
    struct mirror_group_queue listed;
    struct rmq_queue queue;
    bool dead; /* it has dead letters */
    /* a batch */
    struct buf records;
    int64_t offsets[BATCH_RECORDS];
    size_t count;
    int64_t next, other; /* offsets behind it, and of its first message that is left out */
};

static bool has_standby(const struct mirror_pair *p, const struct mirror_topic *t, enum mirror_end end)
{
    return t->standby;
}

/* Returns whether the job also concerns topics without a standby. */
static bool takes_all(enum mirror_retries_job job, enum mirror_end end)
{
    return end == AT_HOME && (job == RETRIES_ALL || job == RETRIES_MARK);
}

static bool is_wanted(const struct queue_job *j, const struct msg *m)
{
    const struct mirror_topic *t = map_get(&j->pair->topics, pending_topic_of(m, j->listed.group));
    if (j->job == RETRIES_READ) /* the other region may have it for a topic that has moved earlier */
        return pending_is_copy(m) || t;
    if (t == NULL || takes_all(j->job, j->end))
        return t;
    if (j->dead || j->job == RETRIES_COUNT)
        return t->epoch > 0 && !pending_is_copy(m);
    return t->standby;
}

static bool add_record(void *arg, const struct rmq_walk *w, const struct msg_view *v)
{
    struct queue_job *j = arg;
    struct msg m = v->m;
    m.topic = j->queue.topic;
    j->next = m.queue_offset + 1;
    if (!is_wanted(j, &m)) {
        j->other = j->other < m.queue_offset ? j->other : m.queue_offset;
        return true;
    }
    pending_add_record(&j->records, &m);
    j->offsets[j->count++] = m.queue_offset;
    return j->count < BATCH_RECORDS && j->records.len < BATCH_BYTES;
}

/* Offers the next messages from an offset on. */
static int offer(struct queue_job *j, int64_t from, bool dry_run, struct str *answers, struct err *err)
{
    const struct mirror_broker here = mirror_broker_at(j->pair, j->end), there = mirror_broker_at(j->pair, !j->end);
    const struct rmq_walk w = {
        .queue = &j->queue, .group = MIRROR_LATE_GROUP, .from = from, .to = j->listed.to, .fn = add_record, .arg = j};
    buf_clear(&j->records);
    j->count = 0;
    j->next = from;
    j->other = INT64_MAX;
    *answers = STR_NULL;
    if (rmq_walk(here.client, &w, err))
        return -1;
    if (j->next == from)
        return err_set(err, EAGAIN, "message %lld of topic %.*s on broker %.*s cannot be read yet", (long long)from,
                       STR_ARG(j->queue.topic), STR_ARG(here.name));
    if (j->count == 0)
        return 0;
    const struct rmq_pending_offer o = {PENDING_QUEUED, j->listed.group, need_text(&j->records), dry_run,
                                        j->job == RETRIES_MARK};
    if (rmq_offer_pending(there.client, there.address, &o, answers, err))
        return -1;
    if (j->job == RETRIES_COUNT)
        mirror_count_lacked(j->pair, j->end, &o, *answers);
    return 0;
}

/* Offers all from *from on, which follows. */
static int offer_rest(struct queue_job *j, int64_t *from, struct err *err)
{
    struct str answers;
    for (*from = *from > j->listed.from ? *from : j->listed.from; *from < j->listed.to; *from = j->next)
        if (offer(j, *from, j->job == RETRIES_COUNT || j->job == RETRIES_MARK, &answers, err))
            return -1;
    return 0;
}

/* Moves the group's offset past the retries that it has consumed in the other region. */
static int pass_consumed(struct queue_job *j, struct known_queue *k, struct err *err)
{
    struct str answers;
    int64_t at = k->from;
    do {
        size_t n = 0;
        if (offer(j, at, true, &answers, err))
            return -1;
        while (n < answers.len && answers.ptr[n] == PENDING_CONSUMED)
            n++;
        at = n < j->count ? j->offsets[n] : j->next;
        at = at < j->other ? at : j->other;
    } while (at == j->next && at < j->listed.to);
    if (at > k->from && rmq_commit(mirror_broker_at(j->pair, j->end).client, j->listed.group, &j->queue, at, err))
        return -1;
    k->from = at;
    return 0;
}

static struct known_queue *known_queue(struct queue_job *j)
{
    struct map *all = &j->pair->pending.queues;
    struct str key = str_from(
        need(arena_printf(&j->pair->source.arena, "%d %d %.*s", j->end, j->queue.id, STR_ARG(j->queue.topic))));
    struct known_queue *k = map_get(all, key);
    if (k == NULL) {
        k = need(calloc(1, sizeof *k));
        k->from = -1;
        need_ok(map_put(all, key, k, NULL));
    }
    if (k->copied > j->listed.to || k->from > j->listed.from) /* the topic is a new one, or the group was set back */
        k->copied = 0;
    if (k->from != j->listed.from)
        k->since_ms = clock_mono_ms();
    k->from = j->listed.from;
    return k;
}

static bool has_consumers(const struct mirror_groups *all, struct str group)
{
    for (size_t i = 0; i < all->row_count; i++)
        if (all->rows[i].subscribed && str_eq(all->rows[i].group, group))
            return true;
    return false;
}

static bool is_popped(const struct mirror_group_queue *q)
{
    return pop_normal_topic(q->topic, q->group).len < q->topic.len;
}

/* both: the groups of this broker, and those of the standby. */
static int follow(struct queue_job *j, const struct mirror_groups both[2], struct err *err)
{
    struct known_queue *k = known_queue(j);
    int64_t now = clock_mono_ms();
    bool is_read = !j->dead && !is_popped(&j->listed) && has_consumers(&both[0], j->listed.group);
    if (is_read && now - k->since_ms < MIRROR_UNREAD_MS)
        return 0;
    if ((j->end == AT_COPY || has_consumers(&both[1], j->listed.group)) && offer_rest(j, &k->copied, err))
        return -1;
    return !j->dead && clock_due(now, &k->compare_ms, COMPARE_MS) ? pass_consumed(j, k, err) : 0;
}

static int offer_resent(struct queue_job *j, struct err *err)
{
    const struct mirror_broker here = mirror_broker_at(j->pair, AT_HOME), there = mirror_broker_at(j->pair, AT_COPY);
    struct rmq_resent resent;
    if (rmq_resent(here.client, here.name, j->listed.group, &resent, err))
        return -1;
    for (size_t i = 0; i < resent.run_count; i++) {
        j->listed.from = resent.runs[i].from;
        j->listed.to = resent.runs[i].to;
        if (resent.runs[i].queue_id == j->queue.id && offer_rest(j, &(int64_t){0}, err))
            return -1;
    }
    return resent.count ? rmq_keep_resent(there.client, there.name, j->listed.group, err) : 0;
}

/* Marks the copies of the dead letters that have been resent. */
static int mark_copies(struct queue_job *j, struct err *err)
{
    int rc = offer_resent(j, err);
    if (rc == 0 || rmq_is_lost(err))
        return rc;
    /* A letter without its mark can only be resent once more, which is no reason to stop a switch. */
    LOG(LOG_WARN, "mirror", "dead letters of group %.*s that were resent may count as waiting again: %s",
        STR_ARG(j->listed.group), err->text);
    return 0;
}

static int take_queue(struct queue_job *j, struct mirror_groups both[2], struct str topics, struct err *err)
{
    const struct mirror_broker standby = mirror_broker_at(j->pair, AT_COPY);
    if (j->job == RETRIES_PASS)
        return j->dead ? 0 : pass_consumed(j, known_queue(j), err);
    if (j->job == RETRIES_MARK)
        return j->dead ? mark_copies(j, err) : 0;
    if (j->job != RETRIES_FOLLOW)
        return offer_rest(j, j->job == RETRIES_ALL ? &known_queue(j)->copied : &(int64_t){0}, err);
    /* Pops get their retries from the broker of their topic, and dead letters belong into the home. */
    if (j->end == AT_HOME && (j->dead || is_popped(&j->listed)))
        return 0;
    if (j->end == AT_HOME && both[1].rows == NULL &&
        rmq_mirror_offsets(standby.client, standby.address, topics, OFFSETS_COMMITTED, &both[1], err))
        return -1;
    return follow(j, both, err);
}

/* ---- groups that read dead letters ---- */

/* Moves a group's offset in the new home past the dead letters that it has consumed in the old one. */
static int pass_read_letters(struct queue_job *j, struct str topic, struct str group, struct err *err)
{
    const struct mirror_broker there = mirror_broker_at(j->pair, AT_COPY);
    struct known_queue k = {0};
    int64_t committed;
    *j = (struct queue_job){j->pair, AT_COPY,   RETRIES_READ, {topic, group}, {topic, there.name, there.address},
                            true,    j->records};
    if (rmq_max_offset(there.client, &j->queue, &j->listed.to, err))
        return -1;
    if (j->listed.to == 0)
        return 0;
    if (mirror_add_group(j->pair, group, err) || rmq_min_offset(there.client, &j->queue, &k.from, err) ||
        rmq_committed(there.client, group, &j->queue, &committed, err))
        return -1;
    k.from = committed > k.from ? committed : k.from;
    return k.from < j->listed.to ? pass_consumed(j, &k, err) : 0;
}

/* A group that is refused only gets its dead letters again, which is no reason to stop a switch. */
static int pass_readers(struct queue_job *j, const struct mirror_groups *all, struct err *err)
{
    struct map letters = {0};
    int rc = 0;
    for (size_t i = 0; i < all->queue_count; i++)
        if (topic_is_dead_letter(all->queues[i].topic))
            need_ok(map_put(&letters, all->queues[i].topic, j, NULL));
    const struct json *offsets = letters.count ? rmq_all_committed(&j->pair->source, j->pair->from, err) : NULL;
    JSON_EACH(one, offsets) {
        struct str group = one->key->text, topic;
        if (rc || !str_split(&group, '@', &topic) || map_get(&letters, topic) == NULL || rmq_is_system_group(group) ||
            pass_read_letters(j, topic, group, err) == 0)
            continue;
        rc = rmq_is_lost(err) ? -1 : 0;
        LOG(LOG_WARN, "mirror", "group %.*s may get the messages of %.*s again: %s", STR_ARG(group), STR_ARG(topic),
            err->text);
    }
    rc = letters.count && offsets == NULL ? -1 : rc;
    map_free(&letters, NULL);
    return rc;
}

/* ---- all queues ---- */

int mirror_retries(struct mirror_pair *p, enum mirror_end end, enum mirror_retries_job job, struct err *err)
{
    const struct mirror_broker here = mirror_broker_at(p, end);
    struct str topics = mirror_topic_list(p, end, takes_all(job, end) ? NULL : has_standby);
    struct mirror_groups both[2] = {0};
    int rc = topics.len ? rmq_mirror_offsets(here.client, here.address, topics, OFFSETS_COMMITTED, &both[0], err) : 0;
    if (rc)
        return -1;
    struct queue_job *j = need(calloc(1, sizeof *j));
    for (size_t i = 0; i < both[0].queue_count && (rc == 0 || !rmq_is_lost(err)); i++) {
        const struct mirror_group_queue *q = &both[0].queues[i];
        *j = (struct queue_job){
            p,         end, job, *q, {q->topic, here.name, here.address, q->queue_id}, topic_is_dead_letter(q->topic),
            j->records};
        if (take_queue(j, both, topics, err)) /* one group does not hold up the others */
            rc = -1;
    }
    if (rc == 0 && job == RETRIES_ALL && end == AT_HOME)
        rc = pass_readers(j, &both[0], err);
    buf_free(&j->records);
    free(j);
    return rc;
}
