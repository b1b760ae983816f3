/*
 * Tells the application how its asynchronous sends have ended, on the callback thread. A crocket_stored_fn gets the
 * successes whose callbacks would follow each other in one call, so results keep their order.
 */
#include "sdk/producer/send.h"

#include "sdk/producer/order.h"

#include <assert.h>
#include <stdlib.h>

enum { STORED_MAX = LINE_MESSAGES_MAX }; /* most sends in one call of a crocket_stored_fn */

/* Successes for one call of a crocket_stored_fn. */
struct successes {
    crocket_stored_fn *fn;
    size_t count;
    void *args[STORED_MAX];
    crocket_message *messages[STORED_MAX]; /* an argument may be the message, which its sender has freed */
};

static void tell_successes(struct successes *all)
{
    if (all->count)
        all->fn(all->args, all->count);
    for (size_t i = 0; i < all->count; i++)
        crocket_message_free(all->messages[i]);
    all->count = 0;
}

/* Takes over the reference to the message. */
static void tell(struct successes *all, const struct submission *one, const crocket_error *why)
{
    if (why || one->stored != all->fn)
        tell_successes(all);
    if (one->stored && why == NULL) {
        all->fn = one->stored;
        all->args[all->count] = one->arg;
        all->messages[all->count++] = one->m;
        return;
    }
    if (one->tell)
        one->tell(one->arg, one->m, why);
    crocket_message_free(one->m);
}

void message_note_place(crocket_message *m, const struct stored_place *place, struct str id)
{
    size_t n = id.len < sizeof m->offset_id ? id.len : 0;
    m->queue = place->queue;
    m->stored_in = place->stored_in;
    m->queue_offset = place->offset;
    if (n)
        memcpy(m->offset_id, id.ptr, n);
    m->offset_id[n] = '\0';
}

static void tell_pack(struct successes *successes, struct submissions *all)
{
    struct stored_place place = all->place;
    struct str ids = str_from(all->ids), id = ids;
    for (size_t i = 0; i < all->count; i++) {
        crocket_message *m = all->items[i].m;
        if (i + 2 < all->count)
            message_prefetch_head(all->items[i + 2].m);
        if (place.queue) {
            message_note_place(m, &place, all->is_one_record || str_split(&ids, ',', &id) ? id : STR_NULL);
            m->born_ms = all->born_ms;
            m->status = CROCKET_SEND_OK;
            m->stored = true;
            place.offset += place.offset >= 0;
        }
        tell(successes, &all->items[i], place.queue ? NULL : &send_no_memory);
    }
    free(all->ids);
    free(all);
}

static void tell_send(struct successes *successes, struct send *s)
{
    assert(s->is_stored || s->why || s->oneway);
    order_reported(s);
    tell(successes, &(struct submission){crocket_message_keep(s->m), s->tell, s->stored, s->arg}, s->why);
    send_free(s);
}

/* ---- callbacks of packs and of single sends ---- */

static void report(struct core_callback *cb);

static struct submissions *pack_of(struct core_callback *cb)
{
    return cb->fn == report ? LIST_ENTRY(cb, struct submissions, callback) : NULL;
}

/*
 * What is reported together. Its callbacks may send as many again, and cannot wait for room, so the messages leave the
 * gate before them. Only one of the oldest generation stays, which keeps crocket_flush waiting for the callbacks.
 */
struct reported {
    crocket_producer *p;
    int64_t messages, bytes;
    uint32_t oldest;
    uint32_t generation; /* of the messages that are about to leave */
    int64_t leaving;
};

static void count_message(struct reported *r, uint32_t generation, int64_t bytes)
{
    r->bytes += bytes;
    if (r->messages++ == 0) {
        r->oldest = r->generation = generation;
        return;
    }
    if (generation_is_before(generation, r->oldest)) {
        uint32_t younger = r->oldest;
        r->oldest = generation;
        generation = younger;
    }
    if (r->leaving && generation != r->generation) {
        gate_leave_some(&r->p->gate, r->generation, r->leaving, 0);
        r->leaving = 0;
    }
    r->generation = generation;
    r->leaving++;
}

static void count_in(struct reported *r, struct core_callback *cb)
{
    const struct submissions *all = pack_of(cb);
    if (all == NULL) {
        const struct send *s = send_of_callback(cb);
        count_message(r, s->generation, (int64_t)s->m->size);
        return;
    }
    for (size_t i = 0; i < all->count; i++)
        count_message(r, all->items[i].generation, all->items[i].size);
}

/* Returns whether the callback has successes for a crocket_stored_fn of the same producer, and there is room for them. */
static bool joins(struct core_callback *cb, void *reported)
{
    const struct reported *r = reported;
    const struct submissions *all = pack_of(cb);
    const struct send *s = send_of_callback(cb);
    if ((size_t)r->messages + (all ? all->count : 1) > STORED_MAX)
        return false;
    if (all)
        return all->p == r->p && all->items[0].stored && all->place.queue;
    return s && s->p == r->p && s->stored && s->why == NULL;
}

static void report_from(crocket_producer *p, struct core_callback *first)
{
    struct reported r = {.p = p};
    struct successes successes;
    successes.fn = NULL;
    successes.count = 0;
    bool gathers = joins(first, &r);
    for (struct core_callback *cb = first; cb; cb = cb->next) {
        count_in(&r, cb);
        cb->next = gathers ? core_next_callback(p->part.core, joins, &r) : NULL;
    }
    int64_t last_bytes = r.messages == 1 ? r.bytes : 0;
    if (r.messages > 1)
        gate_leave_some(&p->gate, r.generation, r.leaving, r.bytes);
    for (struct core_callback *cb = first, *next; cb; cb = next) {
        next = cb->next;
        if (pack_of(cb))
            tell_pack(&successes, pack_of(cb));
        else
            tell_send(&successes, send_of_callback(cb));
    }
    tell_successes(&successes);
    producer_let_go(p, r.oldest, last_bytes); /* only now: a callback may have freed the producer */
}

static void report(struct core_callback *cb)
{
    report_from(pack_of(cb)->p, cb);
}

void send_report(struct send *s)
{
    report_from(s->p, &s->callback);
}

void submissions_report(struct submissions *all)
{
    assert(all->count > 0);
    all->callback.fn = report;
    core_call_back(all->p->part.core, &all->callback);
}

void submissions_give_up(struct submissions *all)
{
    if (all->count == 0) {
        free(all);
        return;
    }
    atomic_fetch_add(&all->p->counts.failed, (int64_t)all->count);
    all->place.queue = NULL;
    all->ids = NULL;
    submissions_report(all);
}
