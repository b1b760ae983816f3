/* Requests a broker's history: series of values, and events. */
#include "client/admin/history/history_int.h"

#include "client/client_int.h"
#include "wire/remoting/headers/headers_admin.h"

/* ---- sending requests and reading the answers ---- */

static int read_values(struct rmq_client *c, const struct json *values, size_t steps, int64_t **out, struct err *err)
{
    size_t n = 0;
    *out = arena_alloc(&c->arena, steps * sizeof **out);
    if (*out == NULL)
        return rmq_no_memory(err);
    JSON_EACH(value, values) {
        if (n < steps)
            (*out)[n++] = json_int(value, HISTORY_NOT_KNOWN);
    }
    while (n < steps)
        (*out)[n++] = HISTORY_NOT_KNOWN;
    return 0;
}

static int ask_series(struct rmq_client *c, const char *address, struct history_question *q, struct err *err)
{
    const struct json *json =
        rmq_ask_json(c, address,
                     REQUEST(REQ_GET_HISTORY, history_req, .series = q->asked->series, .subject = q->asked->subject,
                             .from = q->grid.from_ms, .step = q->grid.step_ms, .steps = (int32_t)q->grid.steps),
                     err);
    const struct json *items = json_get(json, "items");
    if (json == NULL || (q->answer.series = rmq_array(c, items, sizeof *q->answer.series, err)) == NULL)
        return -1;
    q->answer.broker = json_str(json, "broker");
    JSON_EACH(item, items) {
        struct rmq_series *s = &q->answer.series[q->answer.series_count];
        *s = (struct rmq_series){.id = series_named(json_str(item, "series")), .subject = json_str(item, "subject")};
        if (read_values(c, json_get(item, "values"), q->grid.steps, &s->values, err))
            return -1;
        q->answer.series_count += s->id != SERIES_ALL;
    }
    return 0;
}

static int ask_events(struct rmq_client *c, const char *address, struct history_question *q, struct err *err)
{
    const struct json *json = rmq_ask_json(
        c, address, REQUEST(REQ_GET_HISTORY_EVENTS, history_events_req, .from = q->from_ms, .to = q->to_ms), err);
    const struct json *items = json_get(json, "items");
    if (json == NULL || (q->answer.events = rmq_array(c, items, sizeof *q->answer.events, err)) == NULL)
        return -1;
    q->answer.broker = json_str(json, "broker");
    JSON_EACH(item, items) {
        struct rmq_event *e = &q->answer.events[q->answer.event_count];
        *e = (struct rmq_event){
            .at_ms = json_i64(item, "at", 0), .id = event_named(json_str(item, "event")), .broker = q->answer.broker};
        JSON_EACH(word, json_get(item, "words")) {
            if (e->word_count < EVENT_WORDS)
                e->words[e->word_count++] = json_text(word);
        }
        q->answer.event_count += e->id != EVENT_ALL;
    }
    return 0;
}

int history_ask(struct rmq_client *c, const char *address, struct history_question *q, struct err *err)
{
    return q->asked ? ask_series(c, address, q, err) : ask_events(c, address, q, err);
}

int history_finish(struct rmq_client *c, const struct history_question *q, const struct history_answer *answers,
                   size_t count, struct rmq_history *past, struct rmq_events *events, struct err *err)
{
    if (past ? !history_join(&c->arena, q->asked, &q->grid, answers, count, past)
             : !history_join_events(&c->arena, answers, count, events))
        return rmq_no_memory(err);
    for (size_t i = 0; past && i < past->count; i++)
        past->items[i].subject = arena_str(&c->arena, past->items[i].subject);
    for (size_t i = 0; events && i < events->count; i++) {
        struct rmq_event *e = &events->items[i];
        e->broker = arena_str(&c->arena, e->broker);
        for (size_t k = 0; k < EVENT_WORDS; k++)
            e->words[k] = arena_str(&c->arena, e->words[k]);
    }
    return 0;
}

/* ---- requests to one broker ---- */

int history_check(const struct rmq_history_asked *asked, struct err *err)
{
    struct str rest = asked->series, name;
    if (str_blank(rest))
        return err_set(err, EINVAL, "no series given; there are broker.in, topic.in, group.lag and others");
    while (str_split(&rest, ',', &name))
        if (series_named(str_trim(name)) == SERIES_ALL)
            return err_set(err, EINVAL, "there is no series '%.*s'", STR_ARG(name));
    return 0;
}

int rmq_history(struct rmq_client *c, const char *address, const struct rmq_history_asked *asked,
                struct rmq_history *out, struct err *err)
{
    struct history_question q = {.asked = asked, .grid = history_grid(asked)};
    *out = (struct rmq_history){0};
    return history_check(asked, err) || history_ask(c, address, &q, err)
               ? -1
               : history_finish(c, &q, &q.answer, 1, out, NULL, err);
}

int rmq_events(struct rmq_client *c, const char *address, int64_t from_ms, int64_t to_ms, struct rmq_events *out,
               struct err *err)
{
    struct history_question q = {.from_ms = from_ms, .to_ms = to_ms};
    *out = (struct rmq_events){0};
    return history_ask(c, address, &q, err) ? -1 : history_finish(c, &q, &q.answer, 1, NULL, out, err);
}

int rmq_history_minutes(struct rmq_client *c, const char *address, int64_t after_ms, struct str *packed,
                        struct err *err)
{
    struct rem_command answer;
    if (rmq_ask(c, address, REQUEST(REQ_GET_HISTORY_MINUTES, history_minutes_req, .after = after_ms), &answer, err))
        return -1;
    *packed = arena_str(&c->arena, str_is_null(answer.body) ? STR_LIT("") : answer.body);
    return str_is_null(*packed) ? rmq_no_memory(err) : 0;
}

/* ---- events as text ---- */

/* Clients get some refusals in the exact words of Apache RocketMQ. Returns the reason in plain English. */
static struct str plain_reason(struct arena *a, struct str reason)
{
    static const struct {
        const char *theirs, *plain; /* `plain` replaces the rest of the reason */
    } endings[] = {
        {"timer message illegal, the delay time should not be bigger",
         "a delivery time is later than timerMaxDelaySec allows, or a recalled message is already due"},
        {"timer message is under flow control", "too many messages are due in one second (timerCongestNumEachSlot)"},
        {" not exist, apply first please!", " does not exist: create it first"},
    };
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        ptrdiff_t at = str_find(reason, str_from(endings[i].theirs));
        const char *text = at < 0 ? NULL : arena_printf(a, "%.*s%s", (int)at, reason.ptr, endings[i].plain);
        if (text)
            return str_from(text);
    }
    return reason;
}

/* If the values of a change begin with a verb, that becomes the verb of the sentence. */
static bool add_with_verb(struct buf *out, const struct str *words)
{
    const struct str verbs[] = {STR_LIT("created"), STR_LIT("changed"), STR_LIT("created or changed"),
                                STR_LIT("deleted"), STR_LIT("purged")};
    struct str rest = words[2], verb;
    if (!str_split(&rest, ',', &verb) || !str_among(verbs, sizeof verbs / sizeof verbs[0], verb))
        return false;
    buf_printf(out, "%.*s %.*s %.*s%s%.*s", STR_ARG(words[0]), STR_ARG(verb), STR_ARG(words[1]), rest.len ? ":" : "",
               STR_ARG(rest));
    return true;
}

struct str rmq_event_text(struct rmq_client *c, const struct rmq_event *e)
{
    struct buf text = {0};
    struct rmq_event shown = *e;
    if (e->id == EVENT_REFUSED)
        shown.words[2] = plain_reason(&c->arena, e->words[2]);
    if (e->id != EVENT_CHANGED || !add_with_verb(&text, e->words))
        buf_add_filled(&text, event_info[e->id].text, shown.words, EVENT_WORDS);
    struct str all = buf_keep(&text, &c->arena);
    return str_is_null(all) ? STR_LIT("") : all;
}
