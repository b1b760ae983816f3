#include "broker/life/retention_notes.h"

#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard.h"
#include "broker/topic/topic_floor.h"
#include "os/clock.h"

enum { NAMED = 3, RECENT_MS = 3600 * 1000 };

/* Names the first few of a list. */
struct retention_note {
    struct buf text;
    size_t count;
};

static bool has_room(struct retention_note *n)
{
    if (n->count && n->count < NAMED)
        buf_printf(&n->text, ", ");
    return n->count++ < NAMED;
}

static void report(const struct broker *b, enum trouble_id trouble, struct retention_note *n)
{
    if (n->count > NAMED)
        buf_printf(&n->text, " and %zu more", n->count - NAMED);
    buf_add_byte(&n->text, '\0');
    own_trouble(b, trouble, n->count && buf_ok(&n->text) ? (const char *)n->text.data : NULL);
    buf_free(&n->text);
}

static void add_hidden(void *arg, const struct discard_record *r)
{
    struct retention_note *n = arg;
    const struct discard *d = &r->what;
    struct buf one = {0};
    if (n->count == NAMED || r->state == DISCARD_RECOVERED || !discard_is_hidden(d) ||
        r->last_ms < clock_wall_ms() - RECENT_MS)
        return;
    buf_printf(&one, "topic %.*s for the group %.*s (%.*s)", STR_ARG(d->topic), STR_ARG(d->group), STR_ARG(d->detail));
    if (buf_ok(&one) && str_find(buf_str(&n->text), buf_str(&one)) < 0 && has_room(n))
        buf_add_str(&n->text, buf_str(&one));
    buf_free(&one);
}

/* Replicas have the same table and journal, so only the master tells. */
void retention_notes_update(struct broker *b, struct retention_notes *last)
{
    struct retention_note unapplied = {0}, hidden = {0};
    const struct retention_notes now = {topic_limits_changes(), broker_is_master(b)};
    const struct topic *first = now.as_master ? topic_next_limited(b->topics, NULL) : NULL;
    if (first)
        discard_scan(b, add_hidden, &hidden);
    report(b, TROUBLE_MESSAGES_HIDDEN, &hidden);
    if (now.changes == last->changes && now.as_master == last->as_master)
        return;
    *last = now;
    for (const struct topic *t = first; t; t = topic_next_limited(b->topics, t))
        if (topic_limits_of(b->topics, t).unapplied && has_room(&unapplied))
            buf_add_str(&unapplied.text, t->name);
    report(b, TROUBLE_RESERVE_TIME_OLD, &unapplied);
}
