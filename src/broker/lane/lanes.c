/*
 * Opens and closes lanes. Each step changes a copy of all ranges (lane_records/lane_ranges.h), and saves it once.
 *
 * The operator gives a lane its mode. For each topic, the mode and the members make a demand, and the demand moves the topic
 * from one state to the next:
 *
 *                DEMAND_CLOSE   DEMAND_KEEP   DEMAND_OPEN
 *   closed       closed         closed        open
 *   open         closing        open          open           another rule or subscription closes the range, too
 *   closing      closing        closing       reopened       closed, once the base group has got what the lane had left
 *   reopened     closing        reopened      reopened       open, likewise
 *
 * A lane only borrows messages. It holds its retries and dead letters while it serves members; otherwise they go to the
 * base group.
 */
#include "broker/lane/lanes_int.h"

#include "base/log.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/pop/pop.h"
#include "broker/saved/confirmed.h"
#include "model/lane.h"
#include "model/mirrored.h"
#include "store/deletion.h"
#include <assert.h>
#include <stdlib.h>

enum {
    RETURN_MS = 30000, /* in which running clients find a new master */
    FINISH_MS = 10000, /* in which members finish and commit what they have got, when their rule is changed */
    STEADY_MS = 3000,  /* members with different subscriptions must not open and close their lane all the time */
    RANGES_MAX = 1024,
    TEXT_MAX = 2048, /* of a rule and a subscription: all ranges have to fit into one record */
};

/* Time until the next step. */
enum {
    BUSY_MS = 100,   /* work is left */
    WATCH_MS = 1000, /* a lane has members, or messages */
    /* Nothing is expected. Reads and administrators wake the thread; tables and messages that other brokers copy here do not. */
    IDLE_MS = 10000,
};

enum lane_mode {
    MODE_SERVING,
    MODE_WITHDRAWN, /* lane.percent=0: members may run, but get no more messages */
    MODE_STOPPED,   /* paused or deleted: its members are refused */
};

enum lane_members {
    MEMBERS_GONE,
    MEMBERS_AWAITED, /* none has read at this master, but one may be on its way */
    MEMBERS_READING,
};

enum lane_demand { DEMAND_CLOSE, DEMAND_KEEP, DEMAND_OPEN };

enum lane_state { STATE_CLOSED, STATE_OPEN, STATE_CLOSING, STATE_REOPENED };

enum lane_holder {
    HELD_BY_LANE,
    HELD_BY_NOBODY, /* members get no more, and have FINISH_MS to commit */
    HELD_BY_BASE,
};

struct lane {
    struct lane_reader *whole;
    struct str name, base;
    enum lane_mode mode;
    struct lane_rule rule;
    int64_t idle_ms;
    int64_t timeout_ms; /* idle_ms; longer until a member has found this master */
};

/* One topic of a lane, during a step. */
struct lane_topic {
    const struct lane *lane;
    struct lane_reader *reader;
    struct lane_habits habits;
    enum lane_members members;
    struct lane_range *open, *closing; /* the last range of each sort that is not finished; may be NULL */
};

/* A step that lacks memory may lack a lane, a topic or a rule. It decides nothing more and saves nothing. */
static bool has_failed(const struct lane_step *s)
{
    return !arena_ok(&s->arena) || atomic_load(&s->l->failures) != s->failures;
}

static void step_within(struct lane_step *s, int64_t ms)
{
    s->rest_ms = ms < s->rest_ms ? ms : s->rest_ms;
}

/* Sets the reason that laneStatus shows. Returns the text for doctor. */
static const char *explain(struct lane_step *s, struct lane_reader *r, struct str topic, const char *why)
{
    atomic_store(&r->why, why);
    return arena_printf(&s->arena, "%.*s, topic %.*s: %s", STR_ARG(r->group), STR_ARG(topic), why);
}

/* ---- mode and members ---- */

static struct lane lane_of(struct lane_step *s, struct lane_reader *whole)
{
    struct attributes a = lane_attributes(s->b, whole->group, &s->arena);
    const struct group *g = group_known(s->b->groups, whole->group);
    struct lane lane = {.whole = whole,
                        .name = whole->group,
                        .base = atomic_load(&whole->base)->name,
                        .rule = {attribute_of(a, LANE_PROPERTY), attribute_of(a, LANE_VALUE), 100}};
    int64_t idle_s = LANE_IDLE_DEFAULT;
    str_to_i64(attribute_of(a, LANE_PERCENT), &lane.rule.percent);
    str_to_i64(attribute_of(a, LANE_IDLE), &idle_s);
    if (g == NULL || !atomic_load(&g->consume_enable) || !str_eq(attribute_of(a, LANE_OF), lane.base))
        lane.mode = MODE_STOPPED;
    else
        lane.mode = lane.rule.percent > 0 ? MODE_SERVING : MODE_WITHDRAWN;
    lane.idle_ms = (idle_s < 0 ? 0 : idle_s > LANE_IDLE_MAX ? LANE_IDLE_MAX : idle_s) * 1000;
    lane.timeout_ms = lane.idle_ms > RETURN_MS ? lane.idle_ms : RETURN_MS;
    return lane;
}

/* Returns until when the topic had a member. One that does not read, because its cache is full, counts by its connection. */
static int64_t refresh_members(struct lane_step *s, const struct lane *lane, struct lane_reader *r)
{
    bool connected = consumer_subscribes(s->b->consumers, r->group, r->topic);
    bool is_refused = lane->mode == MODE_STOPPED && group_is_lane(s->b->groups, r->group);
    pthread_mutex_lock(&s->l->readers_lock);
    if (is_refused)
        r->habits = (struct lane_habits){0};
    else if (connected && r->habits.until_ms < s->now)
        r->habits.until_ms = s->now;
    int64_t until = r->habits.until_ms;
    pthread_mutex_unlock(&s->l->readers_lock);
    return until;
}

static enum lane_members members_of(const struct lane_step *s, const struct lane *lane, const struct lane_habits *h)
{
    int64_t since = atomic_load(&s->b->master_since_ms);
    if (lane->mode == MODE_STOPPED)
        return MEMBERS_GONE;
    if (h->has_read && s->now < h->until_ms + lane->idle_ms)
        return MEMBERS_READING;
    return s->now < (h->until_ms > since ? h->until_ms : since) + lane->timeout_ms ? MEMBERS_AWAITED : MEMBERS_GONE;
}

/* ---- the demand ---- */

/* Returns why a lane must not take the messages of this range, whatever its members; NULL: it may. */
static const char *blocker_of(struct lane_step *s, const struct lane_topic *t, const struct lane_range *r)
{
    const struct topic *topic = topic_find(s->b->topics, r->topic);
    const struct group *base = group_known(s->b->groups, r->base);
    if (s->count >= RANGES_MAX && t->open == NULL)
        return "the broker has too many lanes";
    if (r->rule.property.len + r->rule.value.len + r->expression.len > TEXT_MAX)
        return "its rule and subscription are longer than 2,048 bytes";
    if (base == NULL)
        return "its base group does not exist";
    if (atomic_load(&base->is_lane))
        return "its base group is a lane";
    if (topic && (topic->system || atomic_load(&topic->compacted) || atomic_load(&topic->mapping)))
        return "lanes do not work with static, compaction and system topics";
    return t->habits.unfit ? t->habits.unfit : lane_habits(s->l, r->base, r->topic).unfit;
}

static enum lane_demand demand_of(const struct lane_step *s, const struct lane_topic *t, const char *blocker)
{
    const struct topic *topic = topic_find(s->b->topics, t->reader->topic);
    if (blocker || t->lane->mode != MODE_SERVING || t->members == MEMBERS_GONE)
        return DEMAND_CLOSE;
    if (topic == NULL || !mirror_serves_consumers(atomic_load(&topic->mirror_role)))
        return DEMAND_CLOSE;
    bool is_steady = t->habits.changed_ms == 0 || s->now - t->habits.changed_ms >= STEADY_MS;
    return t->members == MEMBERS_READING && is_steady ? DEMAND_OPEN : DEMAND_KEEP;
}

/* Returns the range that the lane would open now. */
static struct lane_range new_range(struct lane_step *s, const struct lane *lane, const struct lane_reader *r)
{
    struct lane_range range = {
        lane->name, lane->base, r->topic, LANE_HERE, LANE_OPEN, lane->rule, .since_ms = clock_wall_ms()};
    pthread_mutex_lock(&s->l->readers_lock);
    if (!message_filter_wants_all(&r->filter)) {
        range.expression = arena_str(&s->arena, r->filter.subscription->expression);
        range.type = arena_str(&s->arena, r->filter.subscription->type);
    }
    pthread_mutex_unlock(&s->l->readers_lock);
    return range;
}

static bool is_outdated(const struct lane_topic *t, const struct lane_range *wanted)
{
    const struct lane_range *r = t->open;
    if (t->habits.changed_ms > t->reader->opened_ms)
        return true;
    if (t->habits.has_read && !str_eq(r->expression, wanted->expression))
        return true;
    return !str_eq(r->base, wanted->base) || !str_eq(r->rule.property, wanted->rule.property) ||
           !str_eq(r->rule.value, wanted->rule.value) || r->rule.percent != wanted->rule.percent;
}

/* ---- from one state to the next ---- */

/* A lane without messages is at the end of the queues: it has no lag, holds up no move, and begins there when it opens.
 * Otherwise only queues that are new get an offset. */
static void set_offsets(struct lane_step *s, const struct lane_reader *r, bool to_end)
{
    const struct topic *t = topic_find(s->b->topics, r->topic);
    pthread_mutex_lock(&s->l->offsets_lock);
    for (int32_t id = 0; t && (id < atomic_load(&t->read_queues) || id < atomic_load(&t->write_queues)); id++) {
        const struct cq *q = store_queue(s->b->store, r->topic, id, false);
        int64_t offset = q == NULL ? 0 : to_end ? cq_max(q) : cq_min(q);
        /* During a long step another master may have taken over, and opened the lane. */
        if (!lane_ranges_are_current(s->l, store_queue(s->b->store, STR_LIT(LANE_TOPIC), 0, false)))
            break;
        if (to_end || offset_query(s->b->offsets, r->group, r->topic, id) < 0)
            offset_commit(s->b->offsets, r->group, r->topic, id, offset);
    }
    pthread_mutex_unlock(&s->l->offsets_lock);
}

/* A deleted topic may be restored, with the offsets that its groups had: its empty queues prove nothing. */
static bool is_deleted(struct broker *b, struct str topic)
{
    const struct topic *t = topic_find(b->topics, topic);
    return t == NULL || atomic_load(&t->closed);
}

/* Gives the base group what the closed ranges have left, and finishes them when nothing is left. */
static void drain(struct lane_step *s, const struct lane_topic *t)
{
    struct lane_reader *r = t->reader;
    const struct lane_range *last = t->closing;
    bool done;
    assert(last->to != LANE_OPEN); /* the lane's members still take the messages of an open range */
    if (store_group_deleted_at(s->b->store, last->base) > last->to) {
        done = true;
    } else if (is_deleted(s->b, r->topic)) {
        done = last->to < store_log_begin(s->b->store);
    } else {
        bool may_copy = t->members == MEMBERS_GONE || s->now - r->closed_ms >= FINISH_MS;
        done = lane_hand_over(s->l, r, last->base, last->to, may_copy) && !is_deleted(s->b, r->topic);
        step_within(s, atomic_load(&r->why) ? WATCH_MS : BUSY_MS);
    }
    if (atomic_load(&r->why))
        s->waiting = explain(s, r, r->topic, atomic_load(&r->why));
    for (struct lane_range *range = s->ranges; done && range <= last; range++)
        range->finished |= lane_range_is_of(range, r->group, r->topic);
    s->changed |= done;
}

static void log_change(struct lane_step *s, const struct lane_reader *r, const char *what)
{
    LOG(LOG_INFO, "broker", "lane %.*s %s for topic %.*s", STR_ARG(r->group), what, STR_ARG(r->topic));
    s->changed = true;
}

static void open_range(struct lane_step *s, const struct lane_topic *t, const struct lane_range *wanted)
{
    assert(t->open == NULL || t->open->to != LANE_OPEN); /* a close would leave the other range open */
    s->ranges[s->count++] = *wanted;
    t->reader->opened_ms = s->now;
    log_change(s, t->reader, "opens");
}

static void close_range(struct lane_step *s, const struct lane_topic *t)
{
    t->open->to = LANE_HERE;
    t->reader->closed_ms = s->now;
    log_change(s, t->reader, "closes");
}

static void keep_open(struct lane_step *s, const struct lane_topic *t)
{
    struct lane_reader *r = t->reader;
    set_offsets(s, r, false);
    if (lane_leaves_rest(t->open) && atomic_load(&r->why) == NULL &&
        !offset_exists(s->b->offsets, t->lane->base, r->topic))
        s->alone = explain(s, r, r->topic, "its base group has never read the topic");
}

/* Members that read move the offsets themselves. */
static void keep_closed(struct lane_step *s, const struct lane_topic *t, enum lane_demand demand)
{
    const struct lane_reader *r = t->reader;
    bool is_behind = t->members != MEMBERS_READING && offset_exists(s->b->offsets, r->group, r->topic);
    if ((demand == DEMAND_OPEN || is_behind) && group_is_lane(s->b->groups, r->group))
        set_offsets(s, r, true);
}

/* Also sets t->open and t->closing. */
static enum lane_state find_state(struct lane_step *s, struct lane_topic *t)
{
    for (struct lane_range *range = s->ranges; range < s->ranges + s->count; range++)
        if (!range->finished && lane_range_is_of(range, t->reader->group, t->reader->topic))
            *(range->to == LANE_OPEN ? &t->open : &t->closing) = range;
    if (t->open)
        return t->closing ? STATE_REOPENED : STATE_OPEN;
    return t->closing ? STATE_CLOSING : STATE_CLOSED;
}

static void advance(struct lane_step *s, struct lane_topic *t)
{
    const struct lane_range wanted = new_range(s, t->lane, t->reader);
    if (has_failed(s))
        return;
    enum lane_state state = find_state(s, t);
    const char *blocker = blocker_of(s, t, &wanted);
    enum lane_demand demand = demand_of(s, t, blocker);
    if (state == STATE_CLOSING || state == STATE_REOPENED)
        drain(s, t);
    if (blocker && t->members == MEMBERS_READING && atomic_load(&t->reader->why) == NULL)
        s->closed = explain(s, t->reader, t->reader->topic, blocker);
    switch (state) {
    case STATE_OPEN:
    case STATE_REOPENED:
        if (demand != DEMAND_CLOSE && !is_outdated(t, &wanted)) {
            keep_open(s, t);
            return;
        }
        close_range(s, t);
        break;
    case STATE_CLOSED:
        keep_closed(s, t, demand);
        break;
    case STATE_CLOSING:
        break;
    }
    if (demand == DEMAND_OPEN)
        open_range(s, t, &wanted);
}

/* ---- when the record is lost ---- */

/* Without the record nobody knows what the lane had. The base group gets all from its own offset on, and all that the lane's
 * rule selects from the lane's offset on. */
static void assume_range(struct lane_step *s, const struct lane *lane, const struct lane_reader *r)
{
    if (s->count >= RANGES_MAX)
        return;
    s->changed = true;
    s->ranges[s->count++] =
        (struct lane_range){lane->name, lane->base, r->topic, 0, LANE_HERE, lane->rule, .passed = true};
    if (lane->rule.percent == 0)
        s->ranges[s->count - 1].rule.percent = 100;
}

/* The offsets of a lane in a mirrored topic may be those of the other region. */
static bool was_open_without_record(struct lane_step *s, const struct lane_reader *r)
{
    const struct topic *t = topic_find(s->b->topics, r->topic);
    return s->l->ranges.lost || (s->may_lack_record && t && atomic_load(&t->mirror_role) == MIRROR_NONE &&
                                 offset_exists(s->b->offsets, r->group, r->topic));
}

/* ---- retries and dead letters ---- */

/* Reads of retries pause from now on if the lane is withdrawn (lane_records/lane_read.c). */
static void note_mode(const struct lane_step *s, const struct lane *lane)
{
    bool withdrawn = lane->mode == MODE_WITHDRAWN;
    if (!atomic_exchange(&lane->whole->is_withdrawn, withdrawn))
        lane->whole->closed_ms = s->now;
}

static enum lane_holder holder_of_retries(const struct lane_step *s, const struct lane_topic *t)
{
    bool refuses = atomic_exchange(&t->reader->refuses_retries, false);
    bool has_stopped_popping = lane_divides(t->reader->topic) && t->habits.has_read && !t->habits.pops;
    if (t->members == MEMBERS_GONE || refuses || has_stopped_popping)
        return HELD_BY_BASE;
    if (t->lane->mode == MODE_SERVING)
        return HELD_BY_LANE;
    return s->now - t->lane->whole->closed_ms < FINISH_MS ? HELD_BY_NOBODY : HELD_BY_BASE;
}

static void give_back(struct lane_step *s, const struct lane *lane, struct lane_reader *r, struct str from)
{
    if (!group_is_lane(s->b->groups, lane->name) || lane_hand_over_retries(s->l, r, lane->base, from))
        return;
    step_within(s, WATCH_MS);
    if (atomic_load(&r->why))
        s->waiting = explain(s, r, from, atomic_load(&r->why));
}

static bool has_pops_in_flight(const struct lane_step *s, const struct lane *lane, struct str topic)
{
    const struct topic *t = topic_find(s->b->topics, topic);
    for (int32_t id = 0; t && id < atomic_load(&t->read_queues); id++)
        if (pop_inflight(s->b, topic, lane->name, id) > 0)
            return true;
    return false;
}

/* Retries come long after a close: when their delay or the invisible time of their pop has ended. */
static void give_back_retries(struct lane_step *s, const struct lane_topic *t, enum pop_kind kind)
{
    char name[RETRY_TOPIC_SIZE];
    const struct lane *lane = t->lane;
    struct str retries = retry_topic_name(name, lane->name, t->reader->topic, kind);
    if (kind == POP_NORMAL ? lane_count_delayed(s->b, retries) > 0
                           : has_pops_in_flight(s, lane, t->reader->topic) || has_pops_in_flight(s, lane, retries))
        step_within(s, WATCH_MS);
    /* %RETRY%billing_blue is also where the base group "billing" has its retries of pops of a topic "blue". */
    if (!offset_exists(s->b->offsets, lane->base, retries))
        give_back(s, lane, t->reader, retries);
}

static void give_back_dead_letters(struct lane_step *s, const struct lane *lane)
{
    char name[RETRY_TOPIC_SIZE];
    struct lane_reader *r = lane_reader(s->l, lane->name, dead_letter_topic_name(name, lane->name));
    /* Waits for lane_alter_group, which sets aside the dead letters that a group had before it became a lane. */
    pthread_mutex_lock(&s->l->offsets_lock);
    pthread_mutex_unlock(&s->l->offsets_lock);
    if (r && group_known(s->b->groups, lane->base))
        give_back(s, lane, r, r->topic);
}

/* ---- one step ---- */

/* Returns whether the lane serves members that read the topic here. */
static bool step_topic(struct lane_step *s, const struct lane *lane, struct lane_reader *r)
{
    char name[RETRY_TOPIC_SIZE];
    struct lane_topic t = {lane, r, lane_habits(s->l, lane->name, r->topic)};
    t.members = members_of(s, lane, &t.habits);
    atomic_store(&r->handing_over, false);
    atomic_store(&r->why, NULL);
    atomic_store(&r->awaits_member, lane->mode != MODE_STOPPED && t.members != MEMBERS_READING);
    if (t.members != MEMBERS_GONE)
        step_within(s, WATCH_MS);
    bool returns_retries = holder_of_retries(s, &t) == HELD_BY_BASE;
    if (!lane_divides(r->topic)) {
        if (returns_retries && str_eq(r->topic, retry_topic_name(name, lane->name, STR_NULL, POP_NORMAL)))
            give_back_retries(s, &t, POP_NORMAL);
        return false;
    }
    if (was_open_without_record(s, r))
        assume_range(s, lane, r);
    else
        advance(s, &t);
    for (enum pop_kind kind = POP_RETRY_V1; returns_retries && kind <= POP_RETRY_V2; kind++)
        give_back_retries(s, &t, kind);
    return lane->mode == MODE_SERVING && t.members != MEMBERS_GONE && !is_deleted(s->b, r->topic);
}

static void step_lane(struct lane_step *s, struct lane_reader *whole)
{
    struct lane lane = lane_of(s, whole);
    struct str *topics;
    size_t n = 0;
    offset_topics_of(s->b->offsets, lane.name, &s->arena, &topics, &n);
    for (size_t i = 0; i < n && !has_failed(s); i++)
        lane_add_reader(s->l, lane.name, pop_normal_topic(topics[i], lane.name));
    if (has_failed(s))
        return;
    note_mode(s, &lane);
    for (struct lane_reader *r = NULL; (r = lane_next_reader(s->l, lane.name, r));)
        if (refresh_members(s, &lane, r) > atomic_load(&s->b->master_since_ms))
            lane.timeout_ms = lane.idle_ms;
    bool serves = false;
    for (struct lane_reader *r = NULL; !has_failed(s) && (r = lane_next_reader(s->l, lane.name, r));)
        serves |= step_topic(s, &lane, r);
    if (!serves && !has_failed(s))
        give_back_dead_letters(s, &lane);
}

static void lead(struct lane_step *s)
{
    const struct lane_ranges *all = &s->l->ranges;
    int64_t file = s->b->store_conf->mappedFileSizeCommitLog;
    s->ranges = arena_alloc(&s->arena, (all->count + RANGES_MAX) * sizeof *s->ranges);
    if (s->ranges == NULL)
        return;
    for (; s->count < all->count; s->count++)
        s->ranges[s->count] = all->items[s->count];
    for (struct lane_reader *whole = NULL; (whole = lane_next_reader(s->l, STR_NULL, whole));)
        step_lane(s, whole);
    if (has_failed(s))
        return;
    lane_drop_old_ranges(s);
    /* The newest log file has the record: that one does not expire, and every replica has it. */
    bool is_in_older_file = all->records && all->log_end / file != store_log_end(s->b->store) / file;
    if (s->changed || all->lost || is_in_older_file)
        step_within(s, lane_ranges_save(s->l, s->ranges, s->count) ? BUSY_MS : WATCH_MS);
}

static void step_as_master(struct lane_step *s)
{
    struct lanes *l = s->l;
    int64_t since = atomic_load(&s->b->master_since_ms);
    s->may_lack_record = since != l->led_since_ms && l->ranges.records == 0 && store_log_begin(s->b->store) > 0;
    if (atomic_load(&l->newest_reader)) {
        /* Nothing builds on a record or a copy that the next master may lack. */
        int64_t written = l->ranges.log_end > l->copied_end ? l->ranges.log_end : l->copied_end;
        if (progress_await(s->b, written, LANE_CONFIRM_MS))
            lead(s);
        else
            step_within(s, WATCH_MS);
    }
    lane_note_base_starts(l);
    bool assumed_in_vain = s->may_lack_record && s->changed && l->ranges.records == 0;
    if (!has_failed(s) && !assumed_in_vain)
        l->led_since_ms = since;
}

int64_t lanes_step(void *lanes)
{
    struct lanes *l = lanes;
    pthread_mutex_lock(&l->step_lock);
    struct lane_step s = {l, l->b, .now = clock_mono_ms(), .failures = atomic_load(&l->failures), .rest_ms = IDLE_MS};
    if (!lanes_find(l) || has_failed(&s))
        step_within(&s, BUSY_MS);
    else if (broker_role(l->b) == BROKER_MASTER)
        step_as_master(&s);
    else if (atomic_load(&l->newest_reader)) /* it follows the records, and may become master */
        step_within(&s, WATCH_MS);
    if (!arena_ok(&s.arena))
        lanes_note_failure(l);
    if (has_failed(&s))
        step_within(&s, BUSY_MS);
    atomic_store(&l->retried, s.failures);
    own_trouble(l->b, TROUBLE_LANE_CLOSED, s.closed);
    own_trouble(l->b, TROUBLE_LANE_WAITS, s.waiting);
    own_trouble(l->b, TROUBLE_LANE_ALONE, s.alone);
    arena_free(&s.arena);
    atomic_fetch_add(&l->steps, 1);
    pthread_mutex_unlock(&l->step_lock);
    return s.rest_ms;
}

/* ---- the thread ---- */

struct lanes *lanes_new(struct broker *b)
{
    struct lanes *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->b = b;
    l->groups_version = l->led_since_ms = -1;
    repeater_init(&l->repeater);
    rwlock_init(&l->ranges_lock);
    pthread_mutex_init(&l->readers_lock, NULL);
    pthread_mutex_init(&l->offsets_lock, NULL);
    pthread_mutex_init(&l->step_lock, NULL);
    return l;
}

int lanes_load(struct lanes *l)
{
    lanes_find(l);
    lane_note_base_starts(l);
    return 0;
}

int lanes_start(struct lanes *l, struct err *err)
{
    return repeater_start(&l->repeater, "lanes", lanes_step, l, err);
}

void lanes_stop(struct lanes *l)
{
    if (l)
        repeater_stop(&l->repeater);
}

void lanes_free(struct lanes *l)
{
    if (l == NULL)
        return;
    repeater_free(&l->repeater);
    lane_ranges_free(&l->ranges);
    map_free(&l->readers, lane_reader_free);
    pthread_rwlock_destroy(&l->ranges_lock);
    pthread_mutex_destroy(&l->readers_lock);
    pthread_mutex_destroy(&l->offsets_lock);
    pthread_mutex_destroy(&l->step_lock);
    free(l);
}
