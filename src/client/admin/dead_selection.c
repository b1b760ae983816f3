#include "client/admin/dead_selection.h"

#include "base/map.h"
#include "base/minmax.h"
#include "client/admin/group.h"
#include "client/change.h"
#include "client/client_int.h"
#include "client/message/pull.h"
#include "message/failure_reason.h"
#include "os/clock.h"
#include "os/thread.h"

#include <assert.h>
#include <stdlib.h>

enum {
    PART = 64,        /* letters that are read before they are resent: the next request overwrites a pull's response */
    MARKS_MAX = 4096, /* in one request */
    RUNS_PER_MARK =
        100,          /* a request costs the broker time for each run that it has, so many runs make marks share one */
    BY_ID_MAX = 32,   /* a broker returns no more letters for an id, so then there may be others */
    CATCH_UP_MS = 20, /* after a stall, the rate is exceeded by no more than the letters of this time */
};

/* ---- the ranges ---- */

static int note_missed(struct rmq_client *c, struct dead_order *o, const char *why, struct err *err)
{
    if (o->missed && strstr(o->missed, why))
        return 0;
    o->missed = o->missed ? arena_printf(&c->arena, "%s; %s", o->missed, why) : arena_strz(&c->arena, str_from(why));
    return o->missed ? 0 : rmq_no_memory(err);
}

/* Routes lack the brokers that are away, and any of those may have dead letters. */
static int note_away(struct rmq_client *c, struct dead_order *o, struct str topic, struct rmq_members *m,
                     struct err *err)
{
    if (rmq_topic_members(c, topic, m, err))
        return -1;
    for (const struct rmq_member_group *g = m->groups; g < m->groups + m->count; g++) {
        const char *why = arena_printf(&c->arena, "%.*s %s", STR_ARG(g->name), rmq_presence_text(g->presence));
        if (g->master == NULL && (why ? note_missed(c, o, why, err) : rmq_no_memory(err)))
            return -1;
    }
    return 0;
}

/* Decides what the failure of one broker means. */
static int pass_failure(struct rmq_client *c, struct dead_order *o, struct err *err)
{
    assert(err != NULL);
    return o->action == DEAD_COUNT && rmq_is_lost(err) ? note_missed(c, o, err->text, err) : -1;
}

static int find_ranges(struct rmq_client *c, struct dead_order *o, struct str topic, const struct rmq_members *members,
                       struct err *err)
{
    struct rmq_queue *queues;
    size_t n;
    if (rmq_queues(c, topic, TOPIC_PERM_READ, &queues, &n, err)) /* the first dead letter creates the topic */
        return err->code == ERR_RESP(TOPIC_NOT_EXIST) ? 0 : -1;
    if (n == 0) /* RocketMQ before 4.9.2 created dead-letter topics without read permission */
        return err_set(
            err, EACCES,
            "topic %.*s has no queue that can be read; allow it with: crocket admin updateTopicPerm -t '%.*s' "
            "-p 6 -c CLUSTER",
            STR_ARG(topic), STR_ARG(topic));
    if ((o->ranges = arena_calloc(&c->arena, n * sizeof *o->ranges)) == NULL)
        return rmq_no_memory(err);
    for (const struct rmq_queue *q = queues; q < queues + n; q++) {
        const struct rmq_member_group *g = rmq_member_group(members, q->broker_name);
        struct dead_range r = {*q};
        if (g && g->master == NULL)
            continue;
        if (rmq_max_offset(c, q, &r.to, err) == 0 && rmq_offset_at(c, q, o->selection.from_ms, &r.from, err) == 0)
            o->ranges[o->range_count++] = r;
        else if (pass_failure(c, o, err))
            return -1;
    }
    return 0;
}

static bool has_id(const struct msg *m, struct str id)
{
    return str_eq(msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY)), id);
}

static int by_place(const void *x, const void *y)
{
    const struct dead_range *a = x, *b = y;
    const int by_broker = str_cmp(a->queue.broker_name, b->queue.broker_name);
    if (by_broker)
        return by_broker;
    return a->queue.id != b->queue.id ? a->queue.id - b->queue.id : i64_order(&a->from, &b->from);
}

/* Several letters can have one id. Each gets a range, unless they are so many that the whole topic has to be read. */
static int find_named(struct rmq_client *c, struct dead_order *o, struct str topic, const struct rmq_members *members,
                      struct err *err)
{
    const struct rmq_key_query q = {
        .topic = topic, .key = o->selection.id, .unique = true, .end_ms = INT64_MAX, .max = BY_ID_MAX};
    struct rmq_found *found;
    size_t n;
    if (rmq_find_key(c, &q, &found, &n, err))
        return err->code == ERR_RESP(TOPIC_NOT_EXIST) ? 0 : -1;
    if (n >= BY_ID_MAX)
        return find_ranges(c, o, topic, members, err);
    if ((o->ranges = arena_calloc(&c->arena, (n + 1) * sizeof *o->ranges)) == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < n; i++) {
        const struct rmq_found *f = &found[i];
        if (has_id(&f->v.m, q.key))
            o->ranges[o->range_count++] = (struct dead_range){
                {topic, f->broker_name, f->address, f->v.m.queue_id}, f->v.m.queue_offset, f->v.m.queue_offset + 1, f};
    }
    if (o->range_count == 0)
        return err_set(err, ENOENT, "group %.*s has no dead letter %.*s", STR_ARG(o->selection.group), STR_ARG(q.key));
    qsort(o->ranges, o->range_count, sizeof *o->ranges, by_place);
    return 0;
}

int rmq_dead_prepare(struct rmq_client *c, struct dead_order *o, struct err *err)
{
    const struct str topic = rmq_dead_letter_topic(c, o->selection.group);
    struct rmq_members members;
    if (note_away(c, o, topic, &members, err))
        return -1;
    if (str_is_null(o->selection.id) ? find_ranges(c, o, topic, &members, err) : find_named(c, o, topic, &members, err))
        return -1;
    for (size_t i = 0; i < o->range_count; i++)
        rmq_change_found_at(c, o->ranges[i].queue.broker_name);
    return note_away(c, o, topic, &members, err); /* one may have left just before the route was read */
}

/* ---- one letter ---- */

struct dead_run {
    struct rmq_client *c;
    struct dead_order *o;
    struct dead_result *out;
    struct arena *results;
    struct map reasons; /* text -> struct dead_reason */
    int64_t next_ns;    /* monotonic time before which no letter is resent */
    bool is_late;       /* until_ms has come */

    /* of the present range */
    struct dead_range *range;
    struct rmq_resent cleared;
    const char *reader; /* the group as which it pulls; NULL: that of the tools */
    bool is_checked;    /* the preview has tried to resend a letter */
    struct rmq_found part[PART];
    size_t part_count;
    int64_t marks[MARKS_MAX];
    size_t mark_count, marked, fragments; /* fragments: runs that this order has begun */
    int64_t marked_to;
};

static bool has_reason(const struct dead_selection *s, struct str reason)
{
    if (s->is_whole_reason)
        return str_eq(reason, s->reason);
    return s->reason.len == 0 || (reason.len && memmem(reason.ptr, reason.len, s->reason.ptr, s->reason.len));
}

static bool is_selected(const struct dead_selection *s, const struct msg *m)
{
    return m->store_time >= s->from_ms && (s->to_ms == 0 || m->store_time < s->to_ms) &&
           (str_is_null(s->id) || has_id(m, s->id)) && has_reason(s, failure_reason_of(m->properties));
}

static int count_letter(struct dead_run *r, const struct msg *m, struct err *err)
{
    const struct str given = failure_reason_of(m->properties), text = given.len ? given : STR_LIT("");
    struct dead_reason *reason = map_get(&r->reasons, text);
    if (reason == NULL) {
        if ((reason = arena_alloc(r->results, sizeof *reason)) == NULL)
            return rmq_no_memory(err);
        *reason = (struct dead_reason){arena_str(r->results, text), 0, m->store_time, m->store_time};
        if (str_is_null(reason->text) || !map_put(&r->reasons, text, reason, NULL))
            return rmq_no_memory(err);
    }
    reason->count++;
    reason->first_ms = min_i64(reason->first_ms, m->store_time);
    reason->last_ms = max_i64(reason->last_ms, m->store_time);
    if (r->o->each)
        r->o->each(r->o->arg, r->range, m);
    return 0;
}

/* A resent letter whose mark is lost only goes on waiting. A drop consists of its marks. */
static int send_marks(struct dead_run *r, struct err *err)
{
    const struct rmq_letters letters = {r->o->selection.group, &r->range->queue, r->marks, r->mark_count};
    r->mark_count = 0;
    if (letters.count == 0)
        return 0;
    r->marked += letters.count;
    if (r->o->action == DEAD_RESEND) {
        r->out->lacks_marks |= rmq_mark_resent(r->c, &letters, IGNORED) != 0;
        return 0;
    }
    if (rmq_drop_letters(r->c, &letters, err))
        return -1;
    r->out->count += (int64_t)letters.count;
    return 0;
}

static int add_mark(struct dead_run *r, int64_t offset, struct err *err)
{
    const size_t runs = r->cleared.run_count + r->fragments;
    r->fragments += offset != r->marked_to;
    r->marked_to = offset + 1;
    r->marks[r->mark_count++] = offset;
    const bool is_due = r->o->action == DEAD_RESEND && r->mark_count > runs / RUNS_PER_MARK;
    return is_due || r->mark_count == MARKS_MAX ? send_marks(r, err) : 0;
}

static void await_turn(struct dead_run *r)
{
    const int64_t ms = 1'000'000, now_ns = clock_mono_ns();
    if (r->o->per_second <= 0)
        return;
    if (r->next_ns > now_ns) {
        (void)send_marks(r, IGNORED); /* there is time for it */
        thread_sleep_ms(max_i64(r->next_ns - clock_mono_ns() + ms - 1, 0) / ms);
    }
    r->next_ns =
        (r->next_ns ? max_i64(r->next_ns, now_ns - CATCH_UP_MS * ms) : now_ns) + (int64_t)(1e9 / r->o->per_second);
}

/* Lets the first letter of a queue take all steps but the send, so that a preview fails where the order would. */
static int check_resend(struct dead_run *r, const struct rmq_found *f, struct err *err)
{
    const struct rmq_gate gate = r->c->gate;
    if (r->is_checked)
        return 0;
    r->is_checked = true;
    r->c->gate = (struct rmq_gate){rmq_hold};
    const int rc = rmq_resend_unmarked(r->c, r->o->selection.group, f, err);
    r->c->gate = gate;
    return rc;
}

static bool is_late(struct dead_run *r)
{
    r->is_late = r->o->until_ms && clock_mono_ms() >= r->o->until_ms;
    return r->is_late;
}

static int take_letter(struct dead_run *r, const struct rmq_found *f, struct err *err)
{
    const struct dead_order *o = r->o;
    const struct msg *m = &f->v.m;
    if (!is_selected(&o->selection, m))
        return 0;
    if (!o->selection.with_cleared && rmq_is_resent(&r->cleared, m)) {
        r->out->cleared++;
        if (o->each_cleared)
            o->each_cleared(o->arg, r->range, m);
        return 0;
    }
    if (o->action == DEAD_COUNT || o->is_preview) {
        r->out->count++;
        return (o->action == DEAD_RESEND && check_resend(r, f, err)) || count_letter(r, m, err) ? -1 : 0;
    }
    if (o->action == DEAD_RESEND) {
        await_turn(r);
        if (is_late(r)) /* after the wait, so that an order which continues this one keeps the rate */
            return 0;
        if (rmq_resend_unmarked(r->c, o->selection.group, f, err))
            return -1;
        r->out->count++;
    }
    return add_mark(r, m->queue_offset, err) || count_letter(r, m, err) ? -1 : 0;
}

/* ---- one range ---- */

static bool keep_letter(void *arg, const struct rmq_walk *w, const struct msg_view *v)
{
    struct dead_run *r = arg;
    r->part[r->part_count++] = rmq_found_copy(&r->c->arena, v, w->queue->broker_name);
    return r->part_count < PART;
}

static int read_part(struct dead_run *r, struct err *err)
{
    struct rmq_walk w = {.queue = &r->range->queue,
                         .group = r->reader,
                         .peeks = r->reader != NULL,
                         .from = r->range->from,
                         .to = r->range->to,
                         .fn = keep_letter,
                         .arg = r};
    r->part_count = 0;
    if (r->range->letter) {
        r->part[r->part_count++] = *r->range->letter;
        return 0;
    }
    if (rmq_walk(r->c, &w, err) == 0)
        return arena_ok(&r->c->arena) ? 0 : rmq_no_memory(err);
    if (r->reader || err->code != ERR_RESP(NO_PERMISSION))
        return -1;
    /* A team's user may not read as the tools, but as its own group. That read would bring a deleted group back. */
    const struct group_config *own = NULL;
    if (rmq_find_own_group(r->c, w.queue->address, r->o->selection.group, &own, IGNORED) || own == NULL)
        return -1;
    r->reader = arena_strz(r->results, r->o->selection.group);
    return r->reader ? read_part(r, err) : rmq_no_memory(err);
}

static int take_part(struct dead_run *r, struct err *err)
{
    if (read_part(r, err))
        return -1;
    for (const struct rmq_found *f = r->part; f < r->part + r->part_count; f++) {
        if (take_letter(r, f, err))
            return -1;
        if (r->is_late)
            return 0;
        r->range->from = f->v.m.queue_offset + 1;
    }
    if (r->part_count < PART)
        r->range->from = r->range->to;
    return 0;
}

/* The client gets an arena for each part, so that memory does not grow with the number of letters. */
static int take_parts(struct dead_run *r, struct err *err)
{
    struct arena results = r->c->arena;
    int rc = 0;
    r->results = &results;
    r->c->arena = (struct arena){0};
    while (rc == 0 && r->range->from < r->range->to && !is_late(r)) {
        rc = take_part(r, err);
        arena_reset(&r->c->arena);
    }
    arena_free(&r->c->arena);
    r->c->arena = results;
    r->results = NULL;
    return rc;
}

static int take_range(struct dead_run *r, struct dead_range *range, struct err *err)
{
    const struct dead_order *o = r->o;
    r->range = range;
    r->is_checked = false;
    r->marked = r->fragments = 0;
    r->marked_to = -1;
    if (range->from >= range->to)
        return 0;
    err->code = 0;
    if (!o->selection.with_cleared && rmq_resent(r->c, range->queue.broker_name, o->selection.group, &r->cleared, err))
        return -1;
    /* Without the marks, letters that are cleared would count as waiting. */
    if (o->action != DEAD_RESEND && r->cleared.runs == NULL && rmq_failure_of(err) == RMQ_FORBIDDEN)
        return -1;
    const int rc = take_parts(r, err);
    if (o->action == DEAD_DROP)
        return rc ? rc : send_marks(r, err);
    (void)send_marks(r, IGNORED);
    if (r->marked)
        r->out->lacks_marks |= rmq_keep_resent(r->c, range->queue.broker_name, o->selection.group, IGNORED) != 0;
    return rc;
}

/* ---- the result ---- */

static int most_first(const void *x, const void *y)
{
    const struct dead_reason *a = x, *b = y;
    return a->count != b->count ? i64_order(&b->count, &a->count) : str_cmp(a->text, b->text);
}

static int list_reasons(struct dead_run *r, struct err *err)
{
    struct dead_result *out = r->out;
    if ((out->reasons = arena_calloc(&r->c->arena, (r->reasons.count + 1) * sizeof *out->reasons)) == NULL)
        return rmq_no_memory(err);
    for (struct map_slot *s = NULL; (s = map_next(&r->reasons, s));)
        out->reasons[out->reason_count++] = *(const struct dead_reason *)s->value;
    qsort(out->reasons, out->reason_count, sizeof *out->reasons, most_first);
    return 0;
}

int rmq_dead_run(struct rmq_client *c, struct dead_order *o, struct dead_result *out, struct err *err)
{
    struct dead_run *r = calloc(1, sizeof *r);
    int rc = 0;
    *out = (struct dead_result){0};
    if (r == NULL)
        return rmq_no_memory(err);
    r->c = c;
    r->o = o;
    r->out = out;
    for (size_t i = 0; rc == 0 && i < o->range_count && !r->is_late; i++)
        if (take_range(r, &o->ranges[i], err))
            rc = pass_failure(c, o, err);
    if (rc == 0)
        rc = list_reasons(r, err);
    map_free(&r->reasons, NULL);
    free(r);
    return rc;
}

void rmq_dead_write_reasons(struct jw *w, const struct dead_result *r, size_t most)
{
    int64_t others = 0;
    jw_karray(w, "reasons");
    for (size_t i = 0; i < r->reason_count; i++) {
        const struct dead_reason *one = &r->reasons[i];
        if (i < most)
            jw_object(w, JW("reason", one->text), JW("count", one->count), JW("first", one->first_ms),
                      JW("last", one->last_ms));
        else
            others += one->count;
    }
    jw_end_array(w);
    jw_ki64(w, "otherReasons", others);
}
