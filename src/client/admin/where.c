#include "client/admin/where.h"

#include "client/admin/topic.h"
#include "client/admin/where_discards.h"
#include "client/client_int.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"

enum { TRACES_MAX = 256, OVERDUE_MS = 5000 };

/* ---- the groups of a message ---- */

static bool has_group(const struct rmq_where *w, struct str group)
{
    for (size_t i = 0; i < w->group_count; i++)
        if (str_eq(w->groups[i].group, group))
            return true;
    return false;
}

/* Adds the groups of one topic. read: as for rmq_state_in_group. Its own broker is asked in any case; the others know groups
 * that have read nothing there yet. */
static int add_groups(struct rmq_client *c, struct rmq_where *w, const struct rmq_found *read, struct err *err)
{
    struct str *groups = NULL;
    size_t n = 0;
    struct err why;
    if (!msg_is_lmq(read->v.m.topic))
        (void)rmq_topic_groups(c, read->v.m.topic, &groups, &n, IGNORED);
    if (rmq_add_topic_groups(c, read->address, read->v.m.topic, &groups, &n, &why) &&
        (w->groups_unknown = arena_strz(&c->arena, str_from(why.text))) == NULL)
        return rmq_no_memory(err);
    if ((w->groups = rmq_grow(c, w->groups, w->group_count, n + 1, sizeof *w->groups, err)) == NULL)
        return -1;
    for (size_t i = 0; i < n; i++)
        if (!has_group(w, groups[i]))
            w->groups[w->group_count++] = rmq_state_in_group(c, &w->found, read, groups[i]);
    return 0;
}

static void add_traces(struct rmq_client *c, struct rmq_where *w)
{
    const struct rmq_key_query q = {.key = msg_property(w->found.v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)),
                                    .end_ms = INT64_MAX,
                                    .max = TRACES_MAX};
    struct rmq_trace_event *events;
    size_t n;
    if (w->group_count && q.key.len && rmq_trace(c, &q, &events, &n, IGNORED) == 0)
        for (size_t i = 0; i < w->group_count; i++)
            rmq_state_add_traces(&w->groups[i], events, n);
}

/* Lite topics are light message queues: the message is in them, too, under other offsets. */
static int look_at_groups(struct rmq_client *c, struct rmq_where *w, struct err *err)
{
    struct rmq_found light = w->found;
    struct msg_multi multi;
    light.v.m.queue_id = MSG_LMQ_QUEUE_ID;
    if (msg_multi_begin(&multi, light.v.m.topic, light.v.m.properties))
        while (msg_multi_queue(&multi, &light.v.m.topic, &light.v.m.queue_offset))
            if (add_groups(c, w, &light, err))
                return -1;
    if (add_groups(c, w, &w->found, err))
        return -1;
    add_traces(c, w);
    if (w->group_count == 0 && (w->discard = rmq_state_in_queue(c, &w->found, STR_LIT("TOOLS_CONSUMER")).discard))
        w->place = PLACE_DISCARDED;
    return 0;
}

/* A group that has no offset, as after a restore, is known only by its dead letter. */
static int add_dead_letter_group(struct rmq_client *c, struct rmq_where *w, const struct rmq_hit *dead, struct err *err)
{
    if (w->place != PLACE_QUEUE || has_group(w, dead->dead_in))
        return 0;
    if ((w->groups = rmq_grow(c, w->groups, w->group_count, 1, sizeof *w->groups, err)) == NULL)
        return -1;
    w->groups[w->group_count++] = rmq_state_of_dead_letter(&dead->found, dead->dead_in);
    return 0;
}

/* ---- messages ---- */

static enum rmq_place place_of(const struct rmq_where *w)
{
    const struct rmq_found *f = &w->found;
    if (f->waits == WAITS_NOT)
        return PLACE_QUEUE;
    if (f->is_recalled || w->discard)
        return w->discard ? PLACE_DISCARDED : PLACE_RECALLED;
    if (f->waits == WAITS_FOR_PRODUCER)
        return PLACE_HALF;
    return f->due_ms < clock_wall_ms() - OVERDUE_MS ? PLACE_OVERDUE : PLACE_WAITS;
}

struct rmq_where rmq_where_of(struct rmq_client *c, const struct rmq_found *f)
{
    struct rmq_where w = {*f, .discard = f->waits ? rmq_discard_of_waiting(c, f) : NULL};
    w.place = place_of(&w);
    w.offset_id[msg_id_format(w.offset_id, &f->v.m.store_host, f->v.m.physical_offset)] = '\0';
    return w;
}

static int refuse_incomplete(const struct rmq_hits *hits, struct str what, struct err *err)
{
    struct buf gaps = {0};
    for (size_t i = 0; i < hits->gap_count; i++)
        buf_printf(&gaps, "%s%.*s", i ? "; " : "", STR_ARG(hits->gaps[i]));
    err_set(err, EAGAIN, "it is unknown whether a message has the key or id %.*s, because %.*s", STR_ARG(what),
            STR_ARG(buf_str(&gaps)));
    buf_free(&gaps);
    return -1;
}

static int find_all(struct rmq_client *c, struct str topic, struct str id_or_key, struct rmq_wheres *out,
                    struct err *err)
{
    struct rmq_hits hits;
    *out = (struct rmq_wheres){0};
    if (rmq_where_search(c, topic, id_or_key, &hits, err))
        return -1;
    if (hits.count == 0 && hits.gap_count)
        return refuse_incomplete(&hits, id_or_key, err);
    *out = (struct rmq_wheres){arena_calloc(&c->arena, (hits.count + 1) * sizeof *out->items), 0, hits.gaps,
                               hits.gap_count};
    if (out->items == NULL)
        return rmq_no_memory(err);
    for (const struct rmq_hit *h = hits.items; h < hits.items + hits.count; h++) {
        if (h->original) {
            if (add_dead_letter_group(c, &out->items[h->original - hits.items], h, err))
                return -1;
            continue;
        }
        struct rmq_where *w = &out->items[out->count++];
        *w = rmq_where_of(c, &h->found);
        w->copy_of = h->copy_of;
        w->place = h->is_removed ? PLACE_REMOVED : w->place;
        if (w->place == PLACE_QUEUE &&
            (h->dead_in.len ? add_dead_letter_group(c, w, h, err) : look_at_groups(c, w, err)))
            return -1;
    }
    return 0;
}

int rmq_where(struct rmq_client *c, struct str topic, struct str id_or_key, struct rmq_wheres *out, struct err *err)
{
    c->with_hidden = STR_LIT("true");
    int rc = find_all(c, topic, id_or_key, out, err);
    c->with_hidden = STR_NULL;
    return rc;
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
        [STATE_UNREAD] = "unread",       [STATE_NOT_READ] = "inQueueNotRead",  [STATE_IN_WORK] = "inWork",
        [STATE_CONSUMED] = "consumed",   [STATE_SKIPPED] = "skipped",          [STATE_WAITS] = "waitsForRetry",
        [STATE_DEAD] = "deadLetter",     [STATE_BROADCAST] = "broadcast",      [STATE_UNKNOWN] = "unknown",
        [STATE_DISCARDED] = "discarded", [STATE_BEFORE_START] = "beforeStart", [STATE_OTHER_LANE] = "otherLane",
    };
    jw_begin_object(out);
    jw_members(out, JW("group", g->group), JW("state", names[g->state]), JW("attempts", g->attempts));
    if (g->may_be_more)
        jw_members(out, JW_BOOL("mayBeMore", true));
    if (g->doubt)
        jw_kstr(out, "unknown", str_from(g->doubt));
    if (g->time_ms)
        jw_ki64(out, "time", g->time_ms);
    if (g->client.len)
        jw_kstr(out, "client", g->client);
    if (g->failure.len)
        jw_kstr(out, "failure", g->failure);
    if (g->state == STATE_UNREAD)
        jw_members(out, JW("before", g->before), JW("heldBy", hold_name(g->held_by)));
    if (g->blocker.ms)
        jw_members(out, JW("blockedBy", g->blocker.id), JW_BOOL("blocks", g->is_blocker));
    if (g->state == STATE_OTHER_LANE)
        jw_kstr(out, "lane", g->lane);
    if (g->state == STATE_DISCARDED)
        jw_kstr(out, "reason", str_from(discard_reason_name(g->discard->what.reason)));
    if (g->state == STATE_DISCARDED && discard_is_hidden(&g->discard->what))
        jw_kstr(out, "detail", g->discard->what.detail);
    jw_end_object(out);
}

static void write_place(struct jw *out, const struct rmq_where *w)
{
    static const char *const waits[] = {[WAITS_FOR_TIME] = "time", [WAITS_FOR_PRODUCER] = "commit"};
    static const char *const flags[PLACE_DISCARDED + 1] = {
        [PLACE_REMOVED] = "removed", [PLACE_OVERDUE] = "overdue", [PLACE_RECALLED] = "recalled"};
    const struct rmq_found *f = &w->found;
    if (flags[w->place])
        jw_kbool(out, flags[w->place], true);
    if (w->discard)
        jw_kstr(out, "discarded", str_from(discard_reason_name(w->discard->what.reason)));
    if (f->waits && w->place != PLACE_RECALLED)
        jw_kstr(out, "waitsFor", str_from(waits[f->waits]));
    if (f->due_ms)
        jw_ki64(out, "due", f->due_ms);
    if (w->copy_of.len)
        jw_kstr(out, "copyOf", w->copy_of);
}

void rmq_where_write(struct jw *out, const struct rmq_wheres *all)
{
    char host[64];
    jw_begin_array(out);
    for (size_t i = 0; i < all->count; i++) {
        const struct rmq_where *w = &all->items[i];
        const struct msg *m = &w->found.v.m;
        jw_begin_object(out);
        jw_members(out, JW("id", rmq_where_id(w)), JW("offsetId", w->offset_id), JW("topic", m->topic),
                   JW("broker", w->found.broker_name), JW("queue", m->queue_id), JW("offset", m->queue_offset),
                   JW("stored", m->store_time), JW("from", str_make(host, msg_host_format(&m->born_host, host))));
        write_place(out, w);
        if (w->groups_unknown)
            jw_kstr(out, "groupsUnknown", str_from(w->groups_unknown));
        jw_karray(out, "groups");
        for (size_t k = 0; k < w->group_count; k++)
            write_group(out, &w->groups[k]);
        jw_end_array(out);
        jw_end_object(out);
    }
    jw_end_array(out);
}

void rmq_where_write_gaps(struct jw *out, const struct rmq_wheres *all)
{
    jw_begin_array(out);
    for (size_t i = 0; i < all->gap_count; i++)
        jw_str(out, all->gaps[i]);
    jw_end_array(out);
}
