#include "sdk/consumer/subscription.h"

#include "base/javahash.h"
#include "base/log.h"
#include "message/message.h"
#include "os/clock.h"
#include "sdk/consumer/consumer.h"

#include <stdlib.h>

/* Reads tags such as "a || b"; "" and "*" stand for all messages. */
static bool read_tags(struct arena *a, struct subscription_data *d)
{
    size_t most = d->expression.len / 2 + 1;
    struct str rest = d->expression;
    if (str_blank(rest) || str_eqz(str_trim(rest), "*")) {
        d->expression = STR_LIT("*");
        return true;
    }
    d->tags = arena_alloc(a, most * sizeof *d->tags);
    d->codes = arena_alloc(a, most * sizeof *d->codes);
    while (d->tags && d->codes && rest.len) {
        ptrdiff_t end = str_find(rest, STR_LIT("||"));
        struct str tag = str_trim(end < 0 ? rest : str_make(rest.ptr, (size_t)end));
        rest = str_skip(rest, end < 0 ? rest.len : (size_t)end + 2);
        if (tag.len == 0)
            continue;
        d->codes[d->code_count++] = java_hash(tag);
        d->tags[d->tag_count++] = tag;
    }
    return d->tag_count > 0;
}

struct consumer_subscription *subscription_new(struct str topic, const char *expression, bool sql,
                                               const crocket_error **err)
{
    struct consumer_subscription *s = calloc(1, sizeof *s);
    if (s)
        s->data = (struct subscription_data){.topic = arena_str(&s->texts, topic),
                                             .expression = arena_str(&s->texts, str_from(expression ? expression : "")),
                                             .type = sql ? STR_LIT("SQL92") : STR_LIT("TAG"),
                                             .version = clock_wall_ms()};
    if (s == NULL || str_is_null(s->data.expression)) {
        free(s);
        fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a subscription to topic %.*s", STR_ARG(topic));
        return NULL;
    }
    list_init(&s->calls);
    if (topic.len && (sql ? !str_blank(s->data.expression) : read_tags(&s->texts, &s->data)))
        return s;
    subscription_free(s);
    fail(err, CROCKET_INVALID, FOR_GOOD, "a subscription needs a topic and %s",
         sql ? "a condition, such as: price > 100" : "tags, such as: a || b, or * for all messages");
    return NULL;
}

static bool is_all(const struct subscription_data *d)
{
    return str_eqz(d->expression, "*");
}

static bool covers(const struct subscription_data *d, const struct subscription_data *old)
{
    for (size_t i = 0; i < old->tag_count; i++)
        if (!str_among(d->tags, d->tag_count, old->tags[i]))
            return false;
    return old->tag_count || str_eq(d->expression, old->expression);
}

void subscription_warn(const struct consumer_subscription *s, const struct consumer_subscription *old)
{
    const struct subscription_data *d = &s->data;
    if (old && str_eq(d->expression, old->data.expression))
        return;
    for (const struct str *tag = d->tags; tag < d->tags + d->tag_count; tag++)
        if (memchr(tag->ptr, ',', tag->len) || memchr(tag->ptr, '|', tag->len) || memchr(tag->ptr, '*', tag->len))
            LOG(LOG_WARN, "client",
                "\"%.*s\" is one tag, not a list or a pattern, and the group skips other messages of topic %.*s for "
                "good. Write \"a || b\", or \"*\" alone for all",
                STR_ARG(*tag), STR_ARG(d->topic));
    /* Choosing among all messages is the usual use of a second call. */
    if (old && !is_all(&old->data) && !is_all(d) && !covers(d, &old->data))
        LOG(LOG_WARN, "client",
            "the subscription \"%.*s\" to topic %.*s replaces \"%.*s\", and the group skips what it does not match. "
            "To get both, subscribe once: tags as \"a || b\", conditions with OR",
            STR_ARG(d->expression), STR_ARG(d->topic), STR_ARG(old->data.expression));
}

void subscription_free(struct consumer_subscription *s)
{
    route_wait_no_more(&s->wait);
    route_drop(s->route);
    calls_forget(&s->calls);
    arena_free(&s->texts);
    free(s);
}

bool subscription_wants(const struct consumer_subscription *s, struct str properties)
{
    return s->data.tag_count == 0 || msg_tag_wanted(s->data.expression, properties);
}
