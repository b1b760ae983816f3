/*
 * One search copies the offsets, sorts them by topic, and then visits each queue once. So it costs the same for each queue
 * and group, however many there are. life/claim_upkeep.c sets the marks by which a group holds nothing.
 */
#include "broker/ha/claims.h"

#include "base/javahash.h"
#include "base/map.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/claim_sources.h"
#include "broker/offset/offset_holdings.h"
#include "broker/pop_records/open_checkpoints.h"
#include "broker/pop_records/pop_log.h"
#include "broker/pop_records/pop_record.h"
#include "broker/topic/topic_mirrored.h"
#include "message/pending.h"
#include "os/clock.h"
#include "store/deletion.h"
#include "store/replica.h"

enum { AT_ONCE = 256 };

/* A group that has a claim on a topic. */
struct holder {
    struct holder *next;
    const struct offset_holding *h;
    enum claim_kind kind;
    int64_t since_ms; /* in a queue without its offset it is owed the messages since then; 0: all */
};

struct resent_range {
    struct resent_range *next;
    int32_t queue_id;
    int64_t from, to;
};

/* What the offsets say about one topic. */
struct topic_claims {
    struct offset_holding *holdings;
    bool has_releases; /* some group may have a mark by which it holds nothing */
    bool is_sorted;    /* the members below are set */
    const struct topic *t;
    struct holder *holders;
    const struct offset_holding *fetched, *late;
    struct resent_range *resent;
};

struct claim_search {
    struct broker *b;
    struct str topic;
    claim_fn *fn;
    void *arg;
    struct claim_offsets offsets;
    struct map topics; /* name -> struct topic_claims */
    struct arena arena, scratch;
    struct store_window window;
    struct open_checkpoints *pops;
    int64_t acks_below; /* log offset; 0: acknowledgements are not read */
    bool is_unknown;
};

static void report(struct claim_search *u, const struct cq *q, struct str group, int64_t offset, enum claim_kind kind)
{
    u->fn(u->arg, &(struct claim){q, group, offset, kind});
}

/* ---- which groups hold a topic ---- */

static bool is_deleted(const struct claim_search *u, struct str group)
{
    return offset_group_is_deleted(u->offsets.table, u->b->groups, group);
}

static bool is_of_mirror(struct str group)
{
    return str_starts(group, STR_LIT(MIRROR_GROUP_PREFIX));
}

static bool may_hold(const struct claim_search *u, const struct topic *t, struct str group)
{
    /* After a switch the mirror reads in the other region, and its offsets here stand still. */
    if (is_of_mirror(group))
        return t == NULL || !mirror_gets_copies((enum mirror_role)atomic_load(&t->mirror_role));
    return !group_is_system(group) && !is_deleted(u, group);
}

static bool has_mark(const struct claim_search *u, const struct offset_holding *h, enum offset_mark mark)
{
    return offset_mark(u->offsets.table, mark, h->topic, h->group) == h->sum;
}

bool claims_group_reads(struct broker *b, const struct offset_holding *h)
{
    return h->pulled_ms ||
           (consumer_group_live(b->consumers, h->group, NULL) && consumer_subscribes(b->consumers, h->group, h->topic));
}

static void add_holder(struct claim_search *u, struct topic_claims *c, const struct offset_holding *h)
{
    if (!may_hold(u, c->t, h->group) || (c->has_releases && !h->by_operator && has_mark(u, h, MARK_UNCOMMITTED)))
        return;
    struct holder *holder = arena_alloc(&u->arena, sizeof *holder);
    if (holder == NULL)
        return;
    *holder = (struct holder){c->holders, h, CLAIM_HOLDS, h->start_ms};
    if (c->has_releases && has_mark(u, h, MARK_LAPSED) && !claims_group_reads(u->b, h))
        holder->kind = CLAIM_LAPSED;
    /* These begin elsewhere than at the time of their first offset. */
    if (is_of_mirror(h->group) || group_is_lane(u->b->groups, h->group))
        holder->since_ms = 0;
    c->holders = holder;
}

static void add_resent(struct claim_search *u, struct topic_claims *c, const struct offset_holding *h)
{
    struct resent_range *r = arena_alloc(&u->arena, sizeof *r);
    const struct held_queue *q =
        r && offset_run_begin(h->group, &r->queue_id, &r->from) ? holding_queue(h, r->queue_id) : NULL;
    if (q == NULL)
        return;
    r->to = q->committed;
    r->next = c->resent;
    c->resent = r;
}

static void sort_holdings(struct claim_search *u, struct topic_claims *c, struct str topic)
{
    c->is_sorted = true;
    c->t = topic_settings(u->b->topics, topic);
    for (const struct offset_holding *h = c->holdings; h; h = h->next) {
        enum offset_mark mark = offset_mark_of(h->group, &(struct str){0});
        if (mark == MARK_FETCHED)
            c->fetched = h;
        else if (mark == MARK_RESENT)
            add_resent(u, c, h);
        else if (str_eqz(h->group, MIRROR_LATE_GROUP))
            c->late = h;
        else if (mark == MARK_NONE)
            add_holder(u, c, h);
    }
}

static void copy_offsets(struct claim_search *u)
{
    for (struct offset_holding *h = offset_holdings(u->offsets.table, u->topic, &u->arena), *next; h; h = next) {
        struct topic_claims *c = map_get(&u->topics, h->topic);
        if (c == NULL && (!(c = arena_calloc(&u->arena, sizeof *c)) || !map_put(&u->topics, h->topic, c, NULL))) {
            u->is_unknown = true;
            return;
        }
        enum offset_mark mark = offset_mark_of(h->group, &(struct str){0});
        c->has_releases |= mark == MARK_LAPSED || mark == MARK_UNCOMMITTED;
        next = h->next;
        h->next = c->holdings;
        c->holdings = h;
    }
}

/* ---- the claims on a queue ---- */

/* Returns -1 if there is no offset. */
static int64_t offset_in(const struct claim_search *u, const struct offset_holding *h, const struct cq *q)
{
    const struct held_queue *held = h ? holding_queue(h, cq_id(q)) : NULL;
    if (held == NULL)
        return -1;
    if (held->lowest <= cq_next(q))
        return held->lowest;
    /* A preview is ahead of this log. Any other offset beyond the end is not of these messages. */
    return u->offsets.preview ? cq_next(q) : 0;
}

static int64_t first_not_resent(const struct topic_claims *c, const struct cq *q)
{
    int64_t at = cq_min(q);
    for (bool moved = true; moved;) {
        moved = false;
        for (const struct resent_range *r = c->resent; r; r = r->next)
            if (r->queue_id == cq_id(q) && r->from <= at && at < r->to) {
                at = r->to;
                moved = true;
            }
    }
    return min_i64(at, cq_next(q));
}

static bool has_offsets(struct claim_search *u, struct str group)
{
    struct str *topics;
    size_t n;
    arena_reset(&u->scratch);
    offset_topics_of(u->offsets.table, group, &u->scratch, &topics, &n);
    return n > 0 || !arena_ok(&u->scratch);
}

static bool is_owner(struct str group, struct str retry)
{
    return retry_topic_is_of_pulls(retry, group) || !str_eq(pop_normal_topic(retry, group), retry);
}

/* A retry topic whose group has no offset in it yet. Its name can be read in several ways, and each of those groups holds. */
static void add_retry_owners(struct claim_search *u, const struct topic_claims *c, const struct cq *q)
{
    struct str retry = cq_topic(q), group = retry_topic_rest(retry), popped;
    for (const struct offset_holding *h = c->holdings; h; h = h->next)
        if (is_owner(h->group, retry))
            return;
    if (may_hold(u, NULL, group) && (group_known(u->b->groups, group) || has_offsets(u, group)))
        report(u, q, group, 0, CLAIM_HOLDS);
    for (group = STR_NULL; retry_topic_next_split(retry, &group, &popped) != POP_NORMAL;) {
        bool may_pop = offset_exists(u->offsets.table, group, popped) ||
                       (group_known(u->b->groups, group) && topic_settings(u->b->topics, popped));
        if (may_pop && may_hold(u, NULL, group))
            report(u, q, group, 0, CLAIM_HOLDS);
    }
}

static bool counts_as_read(const struct broker *b, const struct topic *t, struct str topic)
{
    return (t ? t->system : topic_is_system(b->topics, topic)) || str_eqz(topic, b->conf->msgTraceTopicName);
}

bool claims_count_as_read(const struct broker *b, struct str topic)
{
    return counts_as_read(b, topic_settings(b->topics, topic), topic);
}

/* Until the other brokers have named the groups of a topic that this one has got, any of them may be owed all of it. */
static bool awaits_groups(const struct claim_search *u, const struct topic *t)
{
    return t && atomic_load(&t->unsure_ms) && atomic_load(&t->arrival) != TOPIC_WAS_HERE && broker_is_master(u->b);
}

static void add_queue(void *arg, struct cq *q)
{
    struct claim_search *u = arg;
    const struct str topic = cq_topic(q);
    struct topic_claims none = {0}, *c = map_get(&u->topics, topic);
    if (c == NULL)
        c = &none;
    if (!c->is_sorted)
        sort_holdings(u, c, topic);
    if (counts_as_read(u->b, c->t, topic)) {
        report(u, q, STR_NULL, cq_next(q), CLAIM_FETCHED);
        return;
    }
    if (c->t && topic_is_due_queue(c->t, cq_id(q))) {
        report(u, q, STR_LIT(MIRROR_LATE_GROUP), max_i64(offset_in(u, c->late, q), 0), CLAIM_HOLDS);
        return;
    }
    for (const struct holder *g = c->holders; g; g = g->next) {
        int64_t offset = offset_in(u, g->h, q);
        report(u, q, g->h->group, offset >= 0 ? offset : claim_offset_since(u->b, q, g->since_ms), g->kind);
    }
    if (offset_in(u, c->fetched, q) > 0)
        report(u, q, STR_NULL, offset_in(u, c->fetched, q), CLAIM_FETCHED);
    if (topic_is_dead_letter(topic))
        report(u, q, dead_letter_group(topic), first_not_resent(c, q), CLAIM_HOLDS);
    if (topic_is_retry(topic) && cq_next(q) > cq_min(q))
        add_retry_owners(u, c, q);
    if (awaits_groups(u, c->t))
        report(u, q, STR_NULL, 0, CLAIM_HOLDS);
}

/* ---- pops in flight ---- */

static bool pop_holds(const struct claim_search *u, const struct pop_key *k, int64_t log_offset)
{
    struct store *s = u->b->store;
    const struct str popped = pop_normal_topic(k->topic, k->group);
    const struct topic *t = topic_settings(u->b->topics, k->topic);
    return may_hold(u, t, k->group) && !counts_as_read(u->b, t, k->topic) &&
           store_deleted_at(s, k->topic) <= log_offset &&
           store_subscription_deleted_at(s, k->group, popped) <= log_offset;
}

static void report_pop(struct claim_search *u, const struct pop_key *k, int64_t log_offset)
{
    const struct cq *q = store_queue(u->b->store, k->topic, k->queue_id, false);
    if (q && (str_is_null(u->topic) || str_eq(u->topic, k->topic)) && pop_holds(u, k, log_offset))
        report(u, q, k->group, k->start_offset, CLAIM_HOLDS);
}

static void add_pop(struct claim_search *u, enum read_verdict found, const struct msg_view *v)
{
    struct pop_record r;
    arena_reset(&u->scratch);
    enum pop_record_type type = found == READ_FOUND
                                    ? pop_record_read(&v->m, &u->scratch, str_from(u->b->conf->brokerName), &r)
                                    : POP_RECORD_NONE;
    u->is_unknown |= read_must_wait(found) || type == POP_RECORD_NO_MEMORY;
    if (type == POP_RECORD_ACKS && v->m.physical_offset < u->acks_below)
        (void)open_checkpoints_ack(u->pops, &r.acks);
    if (type != POP_RECORD_CHECKPOINT || r.checkpoint.count == 0 || r.checkpoint.key.elsewhere)
        return;
    if (u->acks_below)
        u->is_unknown |= !open_checkpoints_add(u->pops, &r.checkpoint, 0, &v->m);
    else
        report_pop(u, &r.checkpoint.key, v->m.physical_offset);
}

static bool is_ack(const struct store_entry *e)
{
    return e->tags_code == java_hash(STR_LIT("ack")) || e->tags_code == java_hash(STR_LIT("bAck"));
}

static void add_pops(void *arg, struct cq *q)
{
    struct claim_search *u = arg;
    struct store *s = u->b->store;
    struct store_entry e[AT_ONCE];
    struct msg_view v;
    int64_t at = max_i64(offset_query(u->offsets.table, STR_LIT(REVIVE_GROUP), cq_topic(q), cq_id(q)) + 1, cq_min(q));
    for (int64_t end = cq_next(q); at < end && !u->is_unknown;) {
        size_t n = 0;
        if (at >= cq_max(q))
            add_pop(u, store_read_unconfirmed(s, q, at, &u->window, &v), &v);
        else
            u->is_unknown = read_must_wait(store_entries(s, q, at, e, AT_ONCE, &n));
        for (size_t i = 0; i < n; i++)
            if (e[i].physical_offset < u->acks_below || !is_ack(&e[i]))
                add_pop(u, store_read_next(s, e[i].physical_offset, &u->window, &v), &v);
        at += max_i64((int64_t)n, 1);
    }
}

/* The revive log is finished only up to its oldest open pop, and reading its acknowledgements costs far more than the rest of a
 * search. So finished pops behind that one hold their messages too, unless a refusal is near. An acknowledgement counts
 * if it was confirmed before the search: a pop that replaces its own is then found in any queue. */
static void add_all_pops(struct claim_search *u, struct str revive_topic)
{
    struct store *s = u->b->store;
    u->pops = store_room(s) != ROOM_UNLIMITED ? arena_calloc(&u->arena, sizeof *u->pops) : NULL;
    if (u->pops) {
        open_checkpoints_init(u->pops, clock_wall_ms());
        u->acks_below = min_i64(store_confirmed(s), store_flushed(s));
    }
    store_each_queue_of(s, revive_topic, add_pops, u);
    if (u->pops == NULL)
        return;
    for (struct map_slot *slot = NULL; (slot = map_next(&u->pops->by_key, slot));) {
        const struct open_checkpoint *o = slot->value;
        report_pop(u, &o->c.key, o->log_offset);
    }
    open_checkpoints_free(u->pops);
}

static enum read_offsets find_claims(struct broker *b, struct str topic, bool with_pops, claim_fn *fn, void *arg)
{
    const struct topic *revive = b->pop ? b->pop->revive_topic : NULL;
    if (revive == NULL || broker_waits(b))
        return OFFSETS_UNKNOWN;
    struct claim_search u = {b, topic, fn, arg, claim_offsets_get(b)};
    if (u.offsets.table == NULL)
        return OFFSETS_ASSUMED;
    /* In this order: a pop that has moved an offset has its record by now. */
    copy_offsets(&u);
    if (topic.ptr)
        store_each_queue_of(b->store, topic, add_queue, &u);
    else
        store_each_queue(b->store, add_queue, &u);
    if (with_pops)
        add_all_pops(&u, revive->name);
    u.is_unknown |= !arena_ok(&u.arena);
    claim_offsets_release(u.offsets);
    store_window_free(&u.window);
    map_free(&u.topics, NULL);
    arena_free(&u.scratch);
    arena_free(&u.arena);
    return u.is_unknown ? OFFSETS_UNKNOWN : OFFSETS_KNOWN;
}

enum read_offsets claims_each(struct broker *b, struct str topic, claim_fn *fn, void *arg)
{
    return find_claims(b, topic, true, fn, arg);
}

enum read_offsets claims_of_offsets(struct broker *b, struct str topic, claim_fn *fn, void *arg)
{
    return find_claims(b, topic, false, fn, arg);
}
