/*
 * After a failed attempt, a message is stored again in the group's retry topic, and finally in its dead-letter topic;
 * all copies have the message's id. The latest copy shows the message's state in the group. Without copies, the group's
 * offset in the queue shows whether the message was consumed.
 *
 * When and by whom a message was consumed is known only from traces, if its clients send them.
 */
#include "client/admin/where.h"

#include "client/admin/group.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "client/admin/where_discards.h"
#include "client/client_int.h"
#include "client/message/pull.h"
#include "message/pop_handle.h"

enum { COPIES_MAX = 64, TRACES_MAX = 256 };

struct search {
    struct rmq_client *c;
    struct rmq_found *found;
    size_t n;
};

/* ---- finding the message ---- */

static int find_key(struct search *s, struct str topic, struct str key, struct err *err)
{
    struct rmq_key_query q = {.topic = topic, .key = key, .end_ms = INT64_MAX, .max = RMQ_WHERE_MAX};
    /* First as a key: a search for an id finds keys, too, but brokers return fewer of them. */
    for (int unique = 0; unique <= 1 && s->n == 0; unique++) {
        q.unique = unique;
        if (rmq_find_key(s->c, &q, &s->found, &s->n, err))
            return -1;
    }
    return 0;
}

static int find_offset(struct search *s, struct str id, struct err *err)
{
    bool there;
    s->found = arena_alloc(&s->c->arena, sizeof *s->found);
    if (s->found == NULL)
        return rmq_no_memory(err);
    if (rmq_find_offset_id(s->c, STR_NULL, id, s->found, &there, err))
        return -1;
    s->n = there;
    return 0;
}

static int find(struct search *s, struct str topic, struct str what, struct err *err)
{
    struct str *topics = &topic;
    size_t n = 1;
    if (str_blank(topic) && rmq_user_topics(s->c, &topics, &n, err))
        return -1;
    for (size_t i = 0; i < n && s->n == 0; i++)
        if (find_key(s, topics[i], what, err) && (!str_blank(topic) || err->code != RESP_TOPIC_NOT_EXIST))
            return -1;
    return s->n ? 0 : find_offset(s, what, err);
}

/* ---- what a group has done with the message ---- */

bool rmq_is_filtered(const struct rmq_consumers *c, const struct msg *m)
{
    for (size_t i = 0; i < c->subscription_count; i++) {
        const struct subscription_data *s = &c->subscriptions[i];
        if (str_eq(s->topic, m->topic) && !s->class_filter && (str_blank(s->type) || str_eqz(s->type, "TAG")))
            return !msg_tag_wanted(s->expression, m->properties);
    }
    return false;
}

/* Returns the copy with the most attempts in a topic of the group; NULL: there is none. */
static const struct rmq_found *latest_copy(struct rmq_client *c, struct str topic, struct str id)
{
    const struct rmq_key_query q = {.topic = topic, .key = id, .unique = true, .end_ms = INT64_MAX, .max = COPIES_MAX};
    struct rmq_found *found;
    const struct rmq_found *latest = NULL;
    size_t n;
    if (id.len == 0 || rmq_find_key(c, &q, &found, &n, IGNORED))
        return NULL;
    for (size_t i = 0; i < n; i++)
        if (latest == NULL || found[i].v.m.reconsume_times > latest->v.m.reconsume_times ||
            (found[i].v.m.reconsume_times == latest->v.m.reconsume_times &&
             found[i].v.m.store_time > latest->v.m.store_time))
            latest = &found[i];
    return latest;
}

/* Returns the latest copy in the group's retry topics. That for pops has one of two names. */
static const struct rmq_found *latest_retry(struct rmq_client *c, struct str group, struct str topic, struct str id)
{
    const struct rmq_found *latest = latest_copy(c, rmq_retry_topic(c, group), id);
    for (enum pop_kind kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++) {
        struct buf name = {0};
        pop_retry_topic(&name, topic, group, kind);
        const struct rmq_found *copy = latest_copy(c, arena_str(&c->arena, buf_str(&name)), id);
        if (copy && (latest == NULL || copy->v.m.reconsume_times > latest->v.m.reconsume_times))
            latest = copy;
        buf_free(&name);
    }
    return latest;
}

/* Compares the group's offset in a queue with that of the message. */
static void compare(struct rmq_client *c, const struct rmq_found *f, struct rmq_where_group *g)
{
    struct rmq_progress p;
    const struct msg *m = &f->v.m;
    g->state = STATE_UNKNOWN;
    if (rmq_group_progress(c, g->group, m->topic, &p, IGNORED))
        return;
    for (size_t i = 0; i < p.count; i++) {
        const struct rmq_queue_progress *q = &p.queues[i];
        if (q->queue.id != m->queue_id || (f->broker_name.len && !str_eq(q->queue.broker_name, f->broker_name)))
            continue;
        g->tps = p.tps;
        g->before = m->queue_offset - q->consumer_offset;
        g->state = g->before < 0 ? STATE_CONSUMED : m->queue_offset < q->pull_offset ? STATE_IN_WORK : STATE_UNREAD;
        return;
    }
    g->state = p.count ? STATE_NOT_READ : STATE_UNKNOWN;
}

/* Adds when and by whom the message was consumed, as the consumers' traces report it. */
static void add_trace(const struct rmq_trace_event *events, size_t n, struct rmq_where_group *g)
{
    int32_t attempts = 0;
    for (size_t i = 0; i < n; i++)
        if (strcmp(events[i].what, "consumed") == 0 && str_eq(events[i].group, g->group)) {
            attempts++;
            g->time_ms = events[i].time_ms;
            g->client = events[i].client;
        }
    g->attempts = attempts > g->attempts ? attempts : g->attempts;
}

static void look(struct rmq_client *c, const struct rmq_found *f, const struct rmq_trace_event *events, size_t n,
                 struct rmq_where_group *g)
{
    const struct msg *m = &f->v.m;
    struct str id = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    struct rmq_consumers online = {0};
    bool live = rmq_consumers(c, NULL, g->group, &online, IGNORED) == 0;
    if (live && str_eqz(online.message_model, "BROADCASTING")) {
        g->state = STATE_BROADCAST;
        return;
    }
    const struct rmq_found *dead = latest_copy(c, rmq_dead_letter_topic(c, g->group), id);
    const struct rmq_found *retry = latest_retry(c, g->group, m->topic, id);
    if (dead && (retry == NULL || dead->v.m.store_time >= retry->v.m.store_time)) {
        g->state = STATE_DEAD;
        g->attempts = dead->v.m.reconsume_times;
        g->time_ms = dead->v.m.store_time;
        return;
    }
    g->attempts = retry ? msg_retries_plus(retry->v.m.reconsume_times, 1) : 1;
    if (retry && retry->waits) {
        g->state = STATE_WAITS;
        g->time_ms = retry->due_ms;
        return;
    }
    compare(c, retry ? retry : f, g);
    if (g->state == STATE_CONSUMED && live && retry == NULL && rmq_is_filtered(&online, m))
        g->state = STATE_SKIPPED;
    else if (g->state == STATE_CONSUMED)
        add_trace(events, n, g);
    /* A trace proves that it was consumed, although the group was set forward while a consumer had it. */
    if ((g->state == STATE_CONSUMED || g->state == STATE_IN_WORK) && g->time_ms == 0 &&
        (g->discard = rmq_discard_for(c, retry ? retry : f, g->group))) {
        g->state = g->discard->scope == DISCARD_OF_RANGE ? STATE_DISCARDED : STATE_UNKNOWN;
        g->time_ms = g->state == STATE_DISCARDED ? g->discard->last_ms : 0;
    }
}

static int look_at_groups(struct rmq_client *c, struct rmq_where *w, struct err *err)
{
    const struct rmq_found *f = &w->found;
    const struct rmq_key_query traces = {
        .key = msg_property(f->v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)), .end_ms = INT64_MAX, .max = TRACES_MAX};
    struct rmq_trace_event *events = NULL;
    struct str *groups;
    size_t n, event_count = 0;
    if (f->waits) {
        w->discard = rmq_discard_of_waiting(c, f);
        return 0;
    }
    if (rmq_topic_groups(c, f->v.m.topic, &groups, &n, err))
        return err->code == RESP_TOPIC_NOT_EXIST ? 0 : -1;
    if (traces.key.len == 0 || rmq_trace(c, &traces, &events, &event_count, IGNORED))
        event_count = 0;
    w->groups = arena_calloc(&c->arena, (n + 1) * sizeof *w->groups);
    if (w->groups == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < n; i++) {
        w->groups[w->group_count].group = groups[i];
        look(c, f, events, event_count, &w->groups[w->group_count++]);
    }
    return 0;
}

int rmq_where(struct rmq_client *c, struct str topic, struct str id_or_key, struct rmq_where **out, size_t *count,
              struct err *err)
{
    struct search s = {.c = c};
    *count = 0;
    if (find(&s, topic, id_or_key, err))
        return -1;
    *out = arena_calloc(&c->arena, (s.n + 1) * sizeof **out);
    if (*out == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < s.n; i++) {
        struct rmq_where *w = &(*out)[(*count)++];
        const struct msg *m = &s.found[i].v.m;
        w->found = s.found[i];
        w->offset_id[msg_id_format(w->offset_id, &m->store_host, m->physical_offset)] = '\0';
        if (look_at_groups(c, w, err))
            return -1;
    }
    return 0;
}

/* ---- as JSON ---- */

struct str rmq_where_id(const struct rmq_where *w)
{
    struct str unique = msg_property(w->found.v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    return unique.len ? unique : str_from(w->offset_id);
}

static void write_group(struct jw *out, const struct rmq_where_group *g)
{
    static const char *const names[] = {
        [STATE_UNREAD] = "unread",       [STATE_NOT_READ] = "inQueueNotRead", [STATE_IN_WORK] = "inWork",
        [STATE_CONSUMED] = "consumed",   [STATE_SKIPPED] = "skipped",         [STATE_WAITS] = "waitsForRetry",
        [STATE_DEAD] = "deadLetter",     [STATE_BROADCAST] = "broadcast",     [STATE_UNKNOWN] = "unknown",
        [STATE_DISCARDED] = "discarded",
    };
    jw_begin_object(out);
    jw_members(out, JW("group", g->group), JW("state", names[g->state]), JW("attempts", g->attempts));
    if (g->time_ms)
        jw_ki64(out, "time", g->time_ms);
    if (g->client.len)
        jw_kstr(out, "client", g->client);
    if (g->state == STATE_UNREAD)
        jw_ki64(out, "before", g->before);
    if (g->state == STATE_DISCARDED)
        jw_kstr(out, "reason", str_from(discard_reason_name(g->discard->what.reason)));
    jw_end_object(out);
}

void rmq_where_write(struct jw *out, const struct rmq_where *all, size_t n)
{
    static const char *const waits[] = {[WAITS_FOR_TIME] = "time", [WAITS_FOR_PRODUCER] = "commit"};
    char host[64];
    jw_begin_array(out);
    for (size_t i = 0; i < n; i++) {
        const struct rmq_found *f = &all[i].found;
        const struct msg *m = &f->v.m;
        jw_begin_object(out);
        jw_members(out, JW("id", rmq_where_id(&all[i])), JW("offsetId", all[i].offset_id), JW("topic", m->topic),
                   JW("broker", f->broker_name), JW("queue", m->queue_id), JW("offset", m->queue_offset),
                   JW("stored", m->store_time), JW("from", str_make(host, msg_host_format(&m->born_host, host))));
        if (all[i].discard)
            jw_kstr(out, "discarded", str_from(discard_reason_name(all[i].discard->what.reason)));
        if (f->waits)
            jw_kstr(out, "waitsFor", str_from(waits[f->waits]));
        if (f->due_ms)
            jw_ki64(out, "due", f->due_ms);
        jw_karray(out, "groups");
        for (size_t k = 0; k < all[i].group_count; k++)
            write_group(out, &all[i].groups[k]);
        jw_end_array(out);
        jw_end_object(out);
    }
    jw_end_array(out);
}
