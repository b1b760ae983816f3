#include "model/remains.h"

#include <stdio.h>
#include <time.h>

enum { SOON_MS = 10 * 60 * 1000 };

static const struct {
    const char *name, *what, *end;
} kinds[REMAINS_KINDS] = {
    [REMAINS_GIVEN_UP] = {"givenUp", "transactions that it has given up",
                          "Start their producers and run recheckTransactions, or add --" DISCARD_RETAINED},
    [REMAINS_RETAINED] =
        {"retained", "dead letters or messages within their topic's own retention",
         "Resend dead letters with resendDeadLetters and let the others expire, or add --" DISCARD_RETAINED},
    [REMAINS_BROADCAST] = {"broadcast", "messages that a broadcasting consumer may not have read",
                           "Add --accept-risks once the consumers keep up"},
    [REMAINS_READ] = {"read", "read messages within their retention",
                      "Repeat this then, or give them up with --" DISCARD_READ},
    [REMAINS_UNREAD] = {"unread", "unread messages", "The group's consumers have to run, or delete the group"},
    [REMAINS_UNCLAIMED] = {"unclaimed", "messages that no group reads",
                           "If nobody needs them, purge or delete the topic"},
    [REMAINS_RETRIES] = {"retries", "retries", "The group's consumers have to run, or delete the group"},
    [REMAINS_POPPED] = {"popped", "messages in flight", "They have to be acknowledged"},
    [REMAINS_DELAYED] = {"delayed", "delayed messages", "They have to be delivered and consumed"},
    [REMAINS_UNDECIDED] = {"undecided", "open transactions",
                           "Their producers have to decide them; see listTransactions"},
};

void remains_add(struct remains *r, enum remains_kind kind, struct remains_part more)
{
    struct remains_part *p = &r->of[kind];
    if (more.messages <= 0)
        return;
    const int64_t sum = p->messages + more.messages;
    /* The example is the one that lasts longest. */
    if (p->messages == 0 || (p->until_ms && (more.until_ms == 0 || more.until_ms > p->until_ms)))
        *p = more;
    p->messages = sum;
}

static bool is_given_up(enum remains_kind kind, struct remains_consent c)
{
    if (kind == REMAINS_GIVEN_UP || kind == REMAINS_RETAINED)
        return c.retained;
    if (kind == REMAINS_READ)
        return c.read || c.retained;
    return kind == REMAINS_BROADCAST && c.risks;
}

bool remains_hold(const struct remains *r, enum remains_kind kind, struct remains_consent c)
{
    return r->of[kind].messages > 0 && !is_given_up(kind, c);
}

enum remains_kind remains_obstacle(const struct remains *r, struct remains_consent c)
{
    enum remains_kind kind = 0;
    while (kind < REMAINS_KINDS && !remains_hold(r, kind, c))
        kind++;
    return kind;
}

enum remains_kind remains_question(const struct remains *r, struct remains_consent c, int64_t now_ms)
{
    for (enum remains_kind kind = 0; kind < REMAINS_UNREAD; kind++)
        if (remains_hold(r, kind, c) && (r->of[kind].until_ms == 0 || r->of[kind].until_ms > now_ms + SOON_MS))
            return kind;
    return REMAINS_KINDS;
}

int64_t remains_to_come(const struct remains *r)
{
    int64_t n = 0;
    for (enum remains_kind kind = REMAINS_RETRIES; kind < REMAINS_KINDS; kind++)
        n += r->of[kind].messages;
    return n;
}

const char *remains_name(enum remains_kind kind)
{
    return kinds[kind].what;
}

const char *remains_text(const struct remains *r, enum remains_kind kind, char out[REMAINS_TEXT])
{
    const struct remains_part *p = &r->of[kind];
    const time_t end = (time_t)(p->until_ms / 1000 + 59); /* the minute in which they are gone for sure */
    char until[40] = "";
    struct tm tm;
    if (p->until_ms > 0 && localtime_r(&end, &tm))
        strftime(until, sizeof until, ", until %Y-%m-%d %H:%M", &tm);
    snprintf(out, REMAINS_TEXT, "%lld %s, such as of topic %.*s%s%.*s%s. %s", (long long)p->messages, kinds[kind].what,
             STR_ARG(p->topic), p->group.len ? " for group " : "", STR_ARG(p->group), until, kinds[kind].end);
    return out;
}

void remains_write(struct jw *w, const struct remains *r)
{
    for (enum remains_kind kind = 0; kind < REMAINS_KINDS; kind++) {
        const struct remains_part *p = &r->of[kind];
        jw_kobject(w, kinds[kind].name);
        jw_members(w, JW("messages", p->messages), JW("until", p->until_ms), JW("topic", p->topic),
                   JW("group", p->group));
        jw_end_object(w);
    }
}

bool remains_read(const struct json *json, struct remains *out)
{
    for (enum remains_kind kind = 0; kind < REMAINS_KINDS; kind++) {
        const struct json *p = json_get(json, kinds[kind].name);
        out->of[kind] = (struct remains_part){json_i64(p, "messages", -1), json_i64(p, "until", 0),
                                              json_str(p, "topic"), json_str(p, "group")};
        if (out->of[kind].messages < 0)
            return false;
    }
    return true;
}
