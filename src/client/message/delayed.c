#include "client/message/delayed.h"

#include "client/change.h"
#include "client/client_int.h"
#include "wire/remoting/headers/headers_admin.h"

#include <assert.h>
#include <stdlib.h>

static const struct json *ask_with(struct rmq_client *c, const char *address, int32_t code, struct str topic,
                                   struct buf *body, struct err *err)
{
    struct request rq = *REQUEST(code, topic_req, .topic = topic);
    rq.body = buf_str(body);
    const struct json *json = buf_ok(body) ? rmq_ask_json(c, address, &rq, err) : NULL;
    if (!buf_ok(body))
        (void)rmq_no_memory(err);
    else if (json == NULL && rmq_is_unsupported(err))
        err_fill(err, err->code, "it runs Apache RocketMQ, or an older release of Crocket");
    buf_free(body);
    return json;
}

/* ---- listing ---- */

static int note_missed(struct rmq_client *c, struct rmq_delayed *out, struct str broker, const char *why,
                       struct err *err)
{
    const char *before = out->missed;
    out->missed =
        arena_printf(&c->arena, "%s%s%.*s %s", before ? before : "", before ? "; " : "", STR_ARG(broker), why);
    return out->missed ? 0 : rmq_no_memory(err);
}

static int list_on(struct rmq_client *c, const struct rmq_member_group *g, const struct delayed_query *q,
                   struct rmq_delayed *out, struct err *err)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    char plain[PLAIN_ERROR];
    if (g->master == NULL)
        return note_missed(c, out, g->name, rmq_presence_text(g->presence), err);
    jw_object(&w, JW("key", q->key), JW("id", q->id), JW("max", q->max));
    const struct json *json = ask_with(c, g->master, REQ_LIST_DELAYED_MESSAGES, q->topic, &body, err);
    if (json == NULL && err->code == ERR_RESP(NO_PERMISSION))
        return -1;
    if (json == NULL) {
        const char *why = arena_printf(&c->arena, "cannot tell: %s", rmq_plain_error(err->text, plain));
        return why ? note_missed(c, out, g->name, why, err) : rmq_no_memory(err);
    }
    const struct json *messages = json_get(json, "messages");
    out->messages = rmq_grow(c, out->messages, out->count, messages ? messages->count : 0, sizeof *out->messages, err);
    if (out->messages == NULL)
        return -1;
    JSON_EACH(one, messages) {
        out->messages[out->count] = delayed_read(one);
        out->messages[out->count++].broker = g->name;
    }
    out->total += json_i64(json, "total", 0);
    out->cancelled += json_i64(json, "cancelled", 0);
    return json_bool(json, "cut", false) ? note_missed(c, out, g->name, "has too many to read them all", err) : 0;
}

static int waiting_first(const void *x, const void *y)
{
    const struct delayed_message *a = x, *b = y;
    if (a->state != b->state)
        return delayed_state_order(a->state, b->state);
    if (a->due_ms != b->due_ms)
        return i64_order(&a->due_ms, &b->due_ms);
    const int by_broker = str_cmp(a->broker, b->broker);
    return by_broker ? by_broker : i64_order(&a->offset, &b->offset);
}

int rmq_list_delayed(struct rmq_client *c, const struct delayed_query *query, struct rmq_delayed *out, struct err *err)
{
    struct rmq_members members;
    struct topic_route route;
    bool is_any_away = false;
    *out = (struct rmq_delayed){0};
    if (rmq_topic_members(c, query->topic, &members, err))
        return -1;
    for (size_t i = 0; i < members.count; i++)
        is_any_away |= members.groups[i].master == NULL;
    if (!is_any_away && rmq_route(c, query->topic, &route, err)) /* a mistyped name must not look like an empty topic */
        return -1;
    for (size_t i = 0; i < members.count; i++)
        if (list_on(c, &members.groups[i], query, out, err))
            return -1;
    if (out->count)
        qsort(out->messages, out->count, sizeof *out->messages, waiting_first);
    if (out->count > (size_t)query->max)
        out->count = (size_t)query->max;
    return 0;
}

/* ---- cancelling ---- */

/* Returns the results for the messages, in their order; NULL with err. */
static const struct json *ask_to_cancel(struct rmq_client *c, struct str topic, struct delayed_message *const *some,
                                        size_t count, struct err *err)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    const char *address = rmq_broker_address(c, some[0]->broker, err);
    if (address == NULL)
        return NULL;
    jw_begin_object(&w);
    jw_karray(&w, "messages");
    for (size_t i = 0; i < count; i++)
        jw_object(&w, JW("offset", some[i]->offset), JW("id", some[i]->id));
    jw_end_array(&w);
    jw_end_object(&w);
    const struct json *json = ask_with(c, address, REQ_CANCEL_DELAYED_MESSAGES, topic, &body, err);
    const struct json *results = json_get(json, "messages");
    if (json && (results == NULL || results->count != count)) {
        (void)rmq_unreadable(err, address, "messages");
        return NULL;
    }
    return results;
}

static bool waits_with(const struct delayed_message *m, const struct delayed_message *other)
{
    return m->state == DELAYED_WAITS && str_eq(m->broker, other->broker);
}

/* Chooses the messages of one request, beginning with the first. A broker cancels those with one id and one delivery time only
 * together, so they are not split. Returns their number. */
static size_t choose_some(struct delayed_message *all, size_t count, struct delayed_message *some[DELAYED_CANCEL_MAX])
{
    size_t n = 0;
    for (size_t first = 0; first < count && n < DELAYED_CANCEL_MAX; first++) {
        const size_t before = n;
        bool is_new = waits_with(&all[first], all);
        for (size_t i = 0; is_new && i < n; i++)
            is_new = some[i] != &all[first];
        for (size_t i = first; is_new && i < count; i++) {
            if (all[i].due_ms != all[first].due_ms || !str_eq(all[i].id, all[first].id) || !waits_with(&all[i], all))
                continue;
            if (n == DELAYED_CANCEL_MAX)
                return before ? before : n;
            some[n++] = &all[i];
        }
    }
    return n;
}

/* Cancels some waiting messages of the broker that has the first one. After a failure its others are not tried. */
static int cancel_some(struct rmq_client *c, struct str topic, struct delayed_message *all, size_t count,
                       struct err *err)
{
    struct delayed_message *some[DELAYED_CANCEL_MAX] = {all};
    char plain[PLAIN_ERROR];
    size_t n = choose_some(all, count, some);
    const struct json *results = ask_to_cancel(c, topic, some, n, err);
    if (results == NULL && err->code == ERR_RESP(NO_PERMISSION))
        return -1;
    size_t at = 0;
    JSON_EACH(one, results) {
        const struct delayed_message result = delayed_read(one);
        assert(at < n && some[at] != NULL); /* ask_to_cancel has counted the results */
        some[at]->state = result.state;
        some[at++]->why = result.why;
    }
    if (results)
        return 0;
    const struct str why = arena_str(&c->arena, str_from(rmq_plain_error(err->text, plain)));
    for (size_t i = 0; i < count; i++)
        if (waits_with(&all[i], all)) {
            all[i].state = DELAYED_UNKNOWN;
            all[i].why = why;
        }
    return 0;
}

int rmq_cancel_delayed(struct rmq_client *c, struct str topic, struct delayed_message *all, size_t count,
                       struct err *err)
{
    for (size_t i = 0; i < count; i++)
        if (all[i].state == DELAYED_WAITS && cancel_some(c, topic, &all[i], count - i, err))
            return -1;
    return 0;
}
