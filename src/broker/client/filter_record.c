/*
 * After a restart or failover, the first member to come back would pass the messages of the others, whose filters are not
 * known yet. So the master keeps all filters that differ in one record of the log, and appends a new one when they change:
 *
 *   {"filters":[{"group":"billing","topic":"orders","type":"TAG","expression":"paid"}, ...]}
 *
 * Only the last record counts. A broker whose groups have always agreed writes none.
 */
#include "broker/client/member_filters_int.h"

#include "base/json/json.h"
#include "base/log.h"
#include "broker/broker_int.h"

#define FILTER_TOPIC "rmq_sys_consumer.filters"

enum { REPEAT_MS = 60000 /* the record is repeated, so that it does not expire with its log file */ };

/* Returns the number of filters. */
static size_t write_filters(const struct member_filters *m, struct buf *out)
{
    struct jw w = jw_to(out);
    size_t n = 0;
    jw_begin_object(&w);
    jw_karray(&w, "filters");
    LIST_EACH(t, &m->differing, struct topic_filters, node) {
        for (size_t i = 0; t->running && t->running->count > 1 && i < t->running->count; i++, n++) {
            const struct message_filter *f = &t->running->items[i];
            jw_object(&w, JW("group", t->group->name), JW("topic", t->topic),
                      JW("type", f->subscription ? f->subscription->type : STR_LIT("TAG")),
                      JW("expression", filter_expression(f)));
        }
    }
    jw_end_array(&w);
    jw_end_object(&w);
    return n;
}

static bool append(struct broker *b, const struct buf *text)
{
    const struct store_msg put = {.m = {.topic = STR_LIT(FILTER_TOPIC),
                                        .body = buf_str(text),
                                        .born_time = clock_wall_ms(),
                                        .born_host = b->store_host,
                                        .store_host = b->store_host},
                                  .queue = store_queue(b->store, STR_LIT(FILTER_TOPIC), 0, true),
                                  .accepted = true};
    if (buf_ok(text) && put.queue && store_put(b->store, &put, NULL) == PUT_OK)
        return true;
    LOG_LIMITED(LOG_WARN, "broker", "cannot record the different filters of consumer groups, since %s; trying again",
                "the log takes no messages");
    return false;
}

void filter_record_save(struct member_filters *m)
{
    struct buf text = {0};
    int64_t now = clock_mono_ms();
    if (!broker_is_master(m->b) || broker_waits(m->b) || atomic_load(&m->b->is_stopping))
        return;
    pthread_mutex_lock(&m->lock);
    uint64_t changes = m->changes;
    bool had_some = m->saved_ms != 0,
         is_due = changes != m->saved_changes || (had_some && now - m->saved_ms >= REPEAT_MS);
    bool has_some = is_due && write_filters(m, &text) > 0;
    pthread_mutex_unlock(&m->lock);
    if (is_due && (!(had_some || has_some) || append(m->b, &text))) {
        pthread_mutex_lock(&m->lock);
        m->saved_changes = changes;
        m->saved_ms = has_some ? now : 0;
        pthread_mutex_unlock(&m->lock);
    }
    buf_free(&text);
}

static void take(struct member_filters *m, const struct json *filters)
{
    int64_t now = clock_mono_ms();
    JSON_EACH(one, filters) {
        struct group *g = group_known(m->b->groups, json_str(one, "group"));
        const struct subscription_data s = {
            .topic = json_str(one, "topic"), .type = json_str(one, "type"), .expression = json_str(one, "expression")};
        pthread_mutex_lock(&m->lock);
        if (g && s.topic.len)
            filter_counts_until(m, g, &s, STR_LIT(""), now + FILTER_MISSING_MS);
        m->saved_ms = now;
        pthread_mutex_unlock(&m->lock);
    }
}

static void read_last(struct member_filters *m)
{
    struct cq *q = store_queue(m->b->store, STR_LIT(FILTER_TOPIC), 0, false);
    struct buf record = {0};
    struct arena a = {0};
    struct msg_view v;
    struct err err;
    if (q == NULL)
        return;
    enum read_verdict found = READ_NOT_YET;
    for (int64_t offset = cq_next(q) - 1; found == READ_NOT_YET && offset >= cq_min(q); offset--) {
        buf_clear(&record);
        found = store_read_message(m->b->store, q, offset, &record, &v);
    }
    const struct json *json = found == READ_FOUND ? json_parse(&a, v.m.body, &err) : NULL;
    if (json)
        take(m, json_get(json, "filters"));
    pthread_mutex_lock(&m->lock);
    m->changes++; /* another master may have written the last record */
    pthread_mutex_unlock(&m->lock);
    arena_free(&a);
    buf_free(&record);
}

/* In this order, because a mark is needless if the record has its filter. */
void filter_record_load(struct member_filters *m)
{
    read_last(m);
    member_filters_await_former(m);
}
