/*
 * An offset id contains a broker's address and a position in its log. Anybody can write any address there, and a request
 * carries the user's signature, so only addresses from the name servers are asked. A key is looked up on all brokers of the
 * topic, one after the other. Brokers without a match are skipped, but a failing broker ends the search.
 *
 * A message with a delay or a delivery time, a retry, and a half message are stored in a topic of the broker's own
 * first, and again in their real topic when they are due.
 */
#include "client/message/query.h"

#include "base/conf/properties.h"
#include "client/client_int.h"
#include "client/message/pull.h"
#include "message/delay_level.h"
#include "message/pending.h"
#include "message/recall_limit.h"
#include "os/clock.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"

enum { RECALLS_MAX = 64 };

/* Appends copies of the records in an answer's body. */
static int add_found(struct rmq_client *c, struct str body, const struct rmq_broker *b, struct rmq_found **out,
                     size_t *count, struct err *err)
{
    struct str copy = arena_str(&c->arena, body), rest = copy;
    struct msg_view v;
    size_t n = 0;
    if (str_is_null(copy))
        return str_is_null(body) ? 0 : rmq_no_memory(err);
    while (rmq_next_message(&rest, &v))
        n++;
    struct rmq_found *all = arena_alloc(&c->arena, (*count + n + 1) * sizeof *all);
    if (all == NULL)
        return rmq_no_memory(err);
    if (*count)
        memcpy(all, *out, *count * sizeof *all);
    *out = all;
    for (rest = copy; rmq_next_message(&rest, &v);)
        all[(*count)++] = (struct rmq_found){.v = v, .broker_name = b->name, .address = b->address};
    return 0;
}

struct rmq_found rmq_found_copy(struct arena *a, const struct msg_view *v, struct str broker_name)
{
    struct rmq_found f = {.v = *v, .broker_name = broker_name};
    f.v.m.topic = arena_str(a, v->m.topic);
    f.v.m.body = arena_str(a, v->m.body);
    f.v.m.properties = arena_str(a, v->m.properties);
    return f;
}

/* A replay makes a new message with the id of an old one. Copies keep the born time of theirs, except for those that a
 * consumer sends itself, with a clock that may be a little behind. */
static bool is_of_earlier_message(const struct msg *copy, const struct msg *m)
{
    enum { SKEW_MS = 60000 };
    return copy->born_time < m->born_time &&
           (copy->store_time < m->store_time || (uint64_t)m->born_time - (uint64_t)copy->born_time > SKEW_MS);
}

bool rmq_is_copy(const struct msg *copy, struct str group, const struct msg *original)
{
    struct str id = msg_property(original->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    struct str topic = pending_topic_of(copy, group), wanted = pending_topic_of(original, group);
    /* One id can be in several topics. Some clients name the topic without its namespace. */
    bool has_namespace = wanted.len > topic.len && wanted.ptr[wanted.len - topic.len - 1] == '%';
    if (topic.len && !(has_namespace ? str_ends(wanted, topic) : str_eq(wanted, topic)))
        return false;
    if (is_of_earlier_message(copy, original))
        return false;
    return id.len ? str_eq(id, msg_property(copy->properties, STR_LIT(MSG_PROP_UNIQ_KEY)))
                  : copy->born_time == original->born_time && str_eq(copy->body, original->body);
}

int rmq_record_at(struct rmq_client *c, const char *address, int64_t offset, struct str *record, struct err *err)
{
    struct rem_command answer;
    if (rmq_ask(c, address,
                REQUEST(REQ_VIEW_MESSAGE_BY_ID, view_message_req, .offset = offset, .with_hidden = STR_LIT("true")),
                &answer, err))
        return -1;
    *record = answer.body;
    return 0;
}

/* ---- by offset id ---- */

enum { COMPRESSED_BATCH = MSG_FLAG_INNER_BATCH | MSG_FLAG_COMPRESSED };

/* Returns whether the broker has a message at this offset of its log. Sets *silent if that stays unknown. */
static bool find_at(struct rmq_client *c, struct str address, struct str broker_name, struct str topic, int64_t offset,
                    struct rmq_found *out, struct err *silent)
{
    const struct rmq_broker b = {address.len ? arena_strz(&c->arena, address) : NULL, broker_name};
    struct rmq_found *all = NULL;
    struct rem_command answer;
    size_t count = 0;
    struct err why;
    if (b.address == NULL)
        return false;
    if (rmq_ask(c, b.address,
                REQUEST(REQ_VIEW_MESSAGE_BY_ID, view_message_req, .topic = topic, .offset = offset,
                        .with_hidden = c->with_hidden),
                &answer, &why) ||
        add_found(c, answer.body, &b, &all, &count, &why)) {
        if (rmq_is_lost(&why))
            *silent = why;
        return false;
    }
    if (count == 0)
        return false;
    if ((all[0].v.m.sys_flag & COMPRESSED_BATCH) == COMPRESSED_BATCH) {
        err_fill(silent, ERR_RESP(ILLEGAL_OPERATION),
                 "the id names a whole batch, which begins at offset %lld of queue %d of topic %.*s on %.*s",
                 (long long)all[0].v.m.queue_offset, all[0].v.m.queue_id, STR_ARG(all[0].v.m.topic),
                 STR_ARG(broker_name));
        return false;
    }
    *out = all[0];
    return true;
}

static bool has_offset_id(const struct msg *m, struct str id)
{
    char text[MSG_ID_MAX];
    return str_ieq(id, str_make(text, msg_id_format(text, &m->store_host, m->physical_offset)));
}

int rmq_find_offset_id(struct rmq_client *c, struct str topic, struct str id, struct rmq_found *out, bool *found,
                       struct err *err)
{
    struct cluster_info info;
    struct msg_host host;
    int64_t offset;
    char text[64];
    struct err silent = {0};
    *found = false;
    if (!msg_id_parse(id, &host, &offset))
        return 0;
    if (rmq_cluster(c, &info, err))
        return -1;
    const struct broker_data *end = info.brokers + info.broker_count;
    struct str named = str_make(text, msg_host_format(&host, text));
    for (const struct broker_data *b = info.brokers; b != end && !*found; b++)
        for (size_t i = 0; i < b->addr_count && !*found; i++)
            *found =
                str_eq(b->addrs[i].addr, named) && find_at(c, named, b->broker_name, topic, offset, out,
                                                           str_eq(broker_data_select(b), named) ? &silent : IGNORED);
    /* The broker that wrote the id may be gone, or have another address now. Its group has the same log. */
    for (const struct broker_data *b = info.brokers; b != end && !(*found && has_offset_id(&out->v.m, id)); b++) {
        struct str address = broker_data_select(b);
        struct rmq_found one;
        if (!str_eq(address, named) && find_at(c, address, b->broker_name, topic, offset, &one, &silent) &&
            has_offset_id(&one.v.m, id)) {
            *out = one;
            *found = true;
        }
    }
    return *found || silent.code == 0
               ? 0
               : err_set(err, silent.code, "it is not known whether message %.*s exists: %s", STR_ARG(id), silent.text);
}

bool rmq_find_unregistered(struct rmq_client *c, struct str topic, struct str id, struct rmq_found *out)
{
    struct msg_host host;
    int64_t offset;
    char text[64];
    return !sync_client_signs(c->connections) && msg_id_parse(id, &host, &offset) &&
           find_at(c, str_make(text, msg_host_format(&host, text)), STR_LIT(""), topic, offset, out, IGNORED);
}

/* ---- by key ---- */

static int ask_key(struct rmq_client *c, const char *address, const struct rmq_key_query *q, struct rem_command *answer,
                   struct err *err)
{
    return rmq_exchange(c, address,
                        REQUEST(REQ_QUERY_MESSAGE, query_message_req, .topic = q->topic, .key = q->key,
                                .max_num = q->max, .begin_timestamp = q->begin_ms, .end_timestamp = q->end_ms,
                                .unique_key = q->unique, .index_type = q->type, .last_key = q->last_key,
                                .with_hidden = c->with_hidden),
                        answer, err);
}

bool rmq_is_stream_search(const struct err *err)
{
    return err->code == ERR_RESP(ILLEGAL_OPERATION);
}

int rmq_find_key_on(struct rmq_client *c, const struct rmq_broker *b, const struct rmq_key_query *q,
                    struct rmq_found **out, size_t *count, struct err *err)
{
    struct rem_command answer;
    if (ask_key(c, b->address, q, &answer, err))
        return -1;
    if (answer.code != RESP_SUCCESS)
        return answer.code == RESP_QUERY_NOT_FOUND ? 0 : sync_refused(b->address, &answer, err);
    return add_found(c, answer.body, b, out, count, err);
}

int rmq_find_key_at(struct rmq_client *c, const char *address, const struct rmq_key_query *q, struct rmq_found **out,
                    size_t *count, struct err *err)
{
    struct err why;
    if (rmq_find_key_on(c, &(struct rmq_broker){address, STR_LIT("")}, q, out, count, &why) == 0 ||
        rmq_is_stream_search(&why))
        return 0;
    return err_set(err, why.code, "%s", why.text);
}

int rmq_find_compacted_on(struct rmq_client *c, const struct rmq_broker *b, const struct rmq_key_query *q,
                          struct rmq_found **out, size_t *count, struct err *err)
{
    const int64_t until = clock_mono_ms() + c->timeout_ms;
    const size_t before = *count;
    for (struct query_compacted_resp next = {0}; next.queue_id >= 0 && *count - before < (size_t)q->max;) {
        struct rem_command response;
        size_t i = *count;
        if (clock_mono_ms() > until)
            return err_set(err, EFBIG, "the compaction log of topic %.*s is too long to be read completely",
                           STR_ARG(q->topic));
        if (rmq_ask(c, b->address,
                    REQUEST(REQ_QUERY_COMPACTED_MESSAGES, query_compacted_req, .topic = q->topic, .key = q->key,
                            .queue_id = next.queue_id, .offset = next.offset),
                    &response, err) ||
            rmq_read(b->address, &response, &query_compacted_resp_schema, &next, err) ||
            add_found(c, response.body, b, out, count, err))
            return -1;
        for (; i < *count; i++)
            (*out)[i].is_compacted = true;
    }
    return 0;
}

/* ---- messages that wait in a system topic ---- */

struct waiting_query {
    struct rmq_client *c;
    const struct rmq_broker *b;
    bool has_levels;
    struct delay_levels levels; /* count 0: the broker does not tell them */
    struct err *err;
    int rc;
};

static int64_t number_in(const struct msg *m, const char *property)
{
    int64_t n;
    return str_to_i64(msg_property(m->properties, str_from(property)), &n) ? n : 0;
}

static void read_levels(struct waiting_query *s)
{
    struct str text;
    struct properties config;
    s->has_levels = true;
    if (rmq_ask_text(s->c, s->b->address, REQ_GET_BROKER_CONFIG, &text, IGNORED) ||
        properties_parse(&s->c->arena, text, &config, IGNORED) ||
        delay_levels_parse(&s->levels, properties_get(&config, STR_LIT("messageDelayLevel")), IGNORED))
        s->levels.count = 0;
}

static void look_at_delayed(struct waiting_query *s, struct rmq_found *f)
{
    const struct msg *m = &f->v.m;
    if (!s->has_levels)
        read_levels(s);
    int level = s->levels.count ? delay_level_of(&s->levels, msg_property(m->properties, STR_LIT(MSG_PROP_DELAY))) : 0;
    f->due_ms = m->store_time + (level ? s->levels.ms[level] : delay_level_default_ms(number_in(m, MSG_PROP_DELAY)));
}

static bool is_recall(const struct msg *m)
{
    return msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_DEL_UNIQKEY)).len > 0;
}

/* A recall waits in the same topic, with the id and the delivery time of its message. */
static void look_at_timed(struct waiting_query *s, struct rmq_found *f)
{
    const struct rmq_key_query q = {.topic = STR_LIT(TIMER_TOPIC),
                                    .key = msg_property(f->v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)),
                                    .unique = true,
                                    .end_ms = INT64_MAX,
                                    .max = RECALLS_MAX};
    struct rmq_found *same = NULL;
    size_t n = 0;
    f->due_ms = number_in(&f->v.m, MSG_PROP_TIMER_OUT_MS);
    if (q.key.len && rmq_find_key_on(s->c, s->b, &q, &same, &n, s->err))
        s->rc = -1;
    for (size_t i = 0; i < n; i++) {
        const struct msg *m = &same[i].v.m;
        f->is_recalled |= is_recall(m) && number_in(m, MSG_PROP_TIMER_OUT_MS) == f->due_ms &&
                          f->v.m.born_time <= recall_born_until(m) &&
                          str_eq(msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)), f->v.m.topic);
    }
}

static const struct waiting_place {
    const char *topic;
    enum rmq_wait waits;
    void (*look)(struct waiting_query *s, struct rmq_found *f);
} places[] = {{SCHEDULE_TOPIC, WAITS_FOR_TIME, look_at_delayed},
              {TIMER_TOPIC, WAITS_FOR_TIME, look_at_timed},
              {TRANSACTION_HALF_TOPIC, WAITS_FOR_PRODUCER, NULL}};
enum { PLACES = sizeof places / sizeof places[0] };

struct str rmq_waits_for_topic(const struct msg *m)
{
    for (size_t i = 0; i < PLACES; i++)
        if (str_eqz(m->topic, places[i].topic))
            return msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    return STR_NULL;
}

/* Returns whether a waiting message has been delivered, or was found already: its topic has it, with the same number of
 * attempts. */
static bool is_among(const struct msg *w, const struct rmq_found *found, size_t n)
{
    struct str id = msg_property(w->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    for (size_t i = 0; i < n; i++) {
        const struct msg *m = &found[i].v.m;
        if (m->born_time == w->born_time && m->reconsume_times == w->reconsume_times && str_eq(m->topic, w->topic) &&
            str_eq(msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY)), id))
            return true;
    }
    return false;
}

/* The waiting message has the same keys. */
int rmq_find_waiting_on(struct rmq_client *c, const struct rmq_broker *b, const struct rmq_key_query *q,
                        struct rmq_found **out, size_t *count, struct err *err)
{
    struct waiting_query s = {c, b, .err = err};
    struct rmq_key_query there = *q;
    for (const struct waiting_place *p = places; p < places + PLACES && !(s.rc && rmq_is_lost(err)); p++) {
        size_t before = *count, kept = before;
        there.topic = str_from(p->topic);
        if (rmq_find_key_on(c, b, &there, out, count, err))
            s.rc = -1;
        for (size_t k = before; k < *count; k++) {
            struct rmq_found *f = &(*out)[k];
            struct msg *m = &f->v.m;
            m->queue_id = pending_queue_of(m);
            m->topic = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
            m->queue_offset = -1;
            bool is_wanted =
                str_blank(q->topic) ? m->topic.len && !topic_is_derived(m->topic) : str_eq(m->topic, q->topic);
            if (!is_wanted || m->queue_id < 0 || is_recall(m) || is_among(m, *out, kept))
                continue;
            f->waits = p->waits;
            if (p->look)
                p->look(&s, f);
            (*out)[kept++] = *f;
        }
        *count = kept;
    }
    return s.rc;
}

int rmq_find_key(struct rmq_client *c, const struct rmq_key_query *q, struct rmq_found **out, size_t *count,
                 struct err *err)
{
    struct rmq_brokers brokers;
    struct err unknown = {0}; /* does not matter if another broker has the id */
    bool may_wait = !topic_is_dead_letter(q->topic) && !str_starts(q->topic, STR_LIT("RMQ_SYS_"));
    *out = NULL;
    *count = 0;
    if (rmq_topic_brokers(c, q->topic, &brokers, err))
        return -1;
    for (size_t i = 0; i < brokers.count; i++) {
        const struct rmq_broker *b = &brokers.items[i];
        struct err why;
        if (rmq_find_key_on(c, b, q, out, count, &why)) {
            if (!q->unique || !rmq_is_stream_search(&why))
                return err_set(err, why.code, "%s", why.text);
            unknown = why;
        }
        if (may_wait) /* a user who may read the message's topic may lack the permission for a system topic */
            (void)rmq_find_waiting_on(c, b, q, out, count, IGNORED);
    }
    return *count == 0 && unknown.code ? err_set(err, unknown.code, "%s", unknown.text) : 0;
}
