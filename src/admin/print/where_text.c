#include "admin/print/where_text.h"

#include "admin/print/amount.h"
#include "admin/print/time_text.h"

#include <stdarg.h>
#include <stdio.h>

__attribute__((format(printf, 2, 3))) static const char *say(char out[WHERE_TEXT], const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    vsnprintf(out, WHERE_TEXT, format, ap);
    va_end(ap);
    return out;
}

/* A cancellation and a group without retries are recorded as skips, too: only the detail tells them from a reset. */
static struct str reason_of(const struct discard *d)
{
    bool has_own = (d->reason == DISCARD_SKIPPED && d->detail.len) || discard_is_hidden(d);
    return has_own ? d->detail : str_from(discard_reason_text(d->reason));
}

const char *where_place_text(const struct rmq_where *w, char out[WHERE_TEXT])
{
    char time[TIME_TEXT];
    time_text(w->discard ? w->discard->last_ms : w->found.due_ms, time);
    switch (w->place) {
    case PLACE_QUEUE:
        break;
    case PLACE_REMOVED:
        return "is no longer in its queue: its topic was deleted on this broker, or compaction has replaced it, "
               "or it went to make room after all groups had read it";
    case PLACE_WAITS:
        return say(out, "waits for its delivery, at about %s", time);
    case PLACE_OVERDUE:
        return say(out, "was due at about %s; why it was not found in its topic is unknown", time);
    case PLACE_HALF:
        return "waits for its producer to commit it, or was rolled back";
    case PLACE_RECALLED:
        return say(out, "was recalled, so it is not delivered; its time was %s", time);
    case PLACE_DISCARDED:
        if (w->discard && discard_is_hidden(&w->discard->what))
            return say(out, "is not delivered any more: %.*s", STR_ARG(w->discard->what.detail));
        return say(out, "was not delivered: %.*s, at %s", STR_ARG(w->discard ? reason_of(&w->discard->what) : STR_NULL),
                   time);
    }
    return "is in its queue";
}

static const char *unread_text(const struct rmq_where_group *g, char out[WHERE_TEXT])
{
    char soon[96] = "";
    if (g->tps >= 0.1)
        snprintf(soon, sizeof soon, ", about %.0f s", (double)g->before / g->tps);
    if (g->held_by == HOLD_FILTERS)
        snprintf(soon + strlen(soon), sizeof soon - strlen(soon), "; held back while the members' filters differ");
    else if (g->held_by)
        snprintf(soon + strlen(soon), sizeof soon - strlen(soon), "; held back by the group's %s",
                 hold_name(g->held_by).ptr);
    const char *are = g->before == 1 ? "message is" : "messages are";
    if (g->attempts > 1)
        return say(out, "failed; attempt %d is ready: %lld %s in front of it%s", g->attempts, (long long)g->before, are,
                   soon);
    return say(out, "not consumed yet: %lld %s in front of it%s", (long long)g->before, are, soon);
}

static const char *discarded_text(const struct rmq_where_group *g, const char *when, char out[WHERE_TEXT])
{
    const struct str reason = reason_of(&g->discard->what);
    return say(out, "%s: %.*s%s", g->was_fetched ? "fetched, but not acknowledged" : "not delivered", STR_ARG(reason),
               when);
}

static const char *blocked_text(const struct rmq_where_group *g, char out[WHERE_TEXT])
{
    char span[AMOUNT_TEXT];
    const int64_t seconds = g->blocker.ms / 1000;
    amount_text((double)seconds, AMOUNT_SECONDS, span);
    if (g->is_blocker)
        return say(out, "has held up its queue for %s: the consumer %.*s does not get past it%s (deliveries: %d)", span,
                   STR_ARG(g->blocker.consumer), g->may_be_more ? ", and does not report its attempts" : "",
                   g->attempts);
    return say(out, "%s: it is behind the message %.*s, which has held up the queue for %s",
               g->state == STATE_UNREAD ? "not consumed yet" : "in flight", STR_ARG(g->blocker.id), span);
}

const char *where_state_text(const struct rmq_where_group *g, char out[WHERE_TEXT])
{
    char time[TIME_TEXT], when[TIME_TEXT + 8] = "";
    if (g->blocker.ms)
        return blocked_text(g, out);
    if (g->time_ms)
        snprintf(when, sizeof when, " at %s", time_text(g->time_ms, time));
    switch (g->state) {
    case STATE_UNREAD:
        return unread_text(g, out);
    case STATE_NOT_READ:
        return "in a queue that consumers do not read: crocket set topic --queues";
    case STATE_IN_WORK:
        if (g->may_be_more)
            return say(out, "in flight at an ordered consumer, which does not report its attempts (deliveries: %d)",
                       g->attempts);
        if (g->time_ms)
            return say(out, "in flight (attempt %d): not acknowledged, invisible until %s", g->attempts, time);
        return say(out, "in flight (attempt %d): fetched, and the offset is not committed yet", g->attempts);
    case STATE_CONSUMED:
        if (g->doubt)
            return say(out, "probably consumed: the group's offset is past it. It is unknown %s", g->doubt);
        return say(out, "consumed%s%s%.*s%s", when, g->client.len ? " by " : "", STR_ARG(g->client),
                   g->attempts > 1 ? ", after more than one attempt" : "");
    case STATE_SKIPPED:
        if (g->doubt)
            return say(out, "probably skipped: the group's filter excludes it. It is unknown %s", g->doubt);
        return "skipped: the group's filter excludes it";
    case STATE_BEFORE_START:
        return "not delivered: the group began to read its queue at a later message";
    case STATE_DISCARDED:
        return discarded_text(g, when, out);
    case STATE_WAITS:
        return say(out, "failed; attempt %d is due%s", g->attempts, when);
    case STATE_DEAD:
        return say(out, "a dead letter%s; attempts: %d", when, g->attempts);
    case STATE_OTHER_LANE:
        return say(out, "in another lane: it goes to the group %.*s", STR_ARG(g->lane));
    case STATE_BROADCAST:
        return "unknown: each consumer gets all messages, and keeps its own offset";
    case STATE_UNKNOWN:
        break;
    }
    return say(out, "unknown: %s", g->doubt);
}
