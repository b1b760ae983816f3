/* What a consumer does with its messages. */
#include "day.h"

const char *const day_topics[KINDS] = {"T", "F", "L"}, *const day_groups[KINDS] = {"GT", "GF", "GL"};
const char *const day_lite_topics[2] = {"one", "two"};

struct pb_resource day_topic(const struct day *d)
{
    return (struct pb_resource){.name = str_from(day_topics[d->kind])};
}

struct pb_resource day_group(const struct day *d)
{
    return (struct pb_resource){.name = str_from(day_groups[d->kind])};
}

bool has_last_delivery(const struct day *d, const struct held *h)
{
    return h->attempt == d->messages[h->id].deliveries;
}

/* ---- life of a consumer ---- */

int one_status(struct day *d, struct one *o, struct call *call, const struct pb_type *t)
{
    struct arena a = {0};
    size_t at = 0;
    /* All answers of these calls begin with their status. */
    struct pb_ack_message_response *r = arena_calloc(&a, t->size);
    consumer_wait(&o->c, call);
    CHECK(&d->s.w, call_next(call, &at, t, &a, r), "an answer cannot be read");
    int code = r->status ? r->status->code : 0;
    arena_free(&a);
    consumer_forget(&o->c);
    return code;
}

void one_subscribe_lite(struct day *d, struct one *o)
{
    const struct pb_resource topic = day_topic(d), group = day_group(d);
    const struct str names[] = {str_from(day_lite_topics[0]), str_from(day_lite_topics[1])};
    const struct pb_sync_lite_subscription_request rq = {
        .topic = &topic, .group = &group, .lite_topic_set = {2, names}, .offset_option = NULL};
    int code = one_status(
        d, o, consumer_call(&o->c, "SyncLiteSubscription", &pb_sync_lite_subscription_request_type, &rq, true),
        &pb_status_response_type);
    CHECK(&d->s.w, code == PB_OK, "a lite subscription is refused with %d", code);
}

void one_sign_on(struct day *d, struct one *o, const char *id)
{
    const struct pb_resource topic = day_topic(d), group = day_group(d);
    const struct pb_subscription_entry entry = {.topic = &topic};
    const struct pb_subscription subscription = {.group = &group, .subscriptions = {1, &entry}};
    const struct pb_settings settings = {
        .client_type = {true, d->kind == LITE ? PB_LITE_PUSH_CONSUMER : PB_PUSH_CONSUMER},
        .subscription = &subscription};
    consumer_connect(&o->c, &d->s, id);
    (void)consumer_call(&o->c, "Telemetry", &pb_telemetry_command_type,
                        &(struct pb_telemetry_command){.settings = &settings}, false);
    server_turn(&d->s);
    consumer_read(&o->c);
    if (d->kind == LITE)
        one_subscribe_lite(d, o);
}

void one_begin(struct day *d, struct one *o)
{
    char id[32];
    snprintf(id, sizeof id, "consumer-%d", ++d->names);
    *o = (struct one){.asked_ms = 0};
    one_sign_on(d, o, id);
    SAY(&d->s.w, "%s begins", id);
}

/* ---- its messages ---- */

static void check_given(struct day *d, const struct one *o, int id, int attempt)
{
    struct message *m = &d->messages[id];
    int64_t now = clock_mono_ms();
    SAY(&d->s.w, "%s gets message %d, attempt %d", o->c.id, id, attempt);
    CHECK(&d->s.w, !m->acked, "message %d comes again although it is acknowledged", id);
    CHECK(&d->s.w, !m->buried, "message %d comes again although it is a dead letter", id);
    CHECK(&d->s.w, attempt == m->deliveries + 1, "message %d was delivered %d times, and comes as attempt %d", id,
          m->deliveries, attempt);
    CHECK(&d->s.w, attempt <= d->attempts, "message %d comes as attempt %d of %d", id, attempt, d->attempts);
    CHECK(&d->s.w, now >= m->free_ms, "message %d comes while consumer %d has it for %" PRId64 " ms more", id,
          m->holder, m->free_ms - now);
    m->deliveries++;
}

static void take(struct day *d, struct one *o, const struct pb_message *m, bool renewed)
{
    const struct pb_system_properties *p = m->system_properties;
    struct held *h = &o->held[o->count++];
    int64_t id;
    CHECK(&d->s.w, o->count < HELD_MAX && str_to_i64(m->body, &id) && id >= 0 && id < MESSAGES, "an unknown message");
    check_given(d, o, (int)id, (int)p->delivery_attempt.value);
    *h = (struct held){
        .id = (int)id, .attempt = d->messages[id].deliveries, .renewed = renewed, .got_ms = clock_mono_ms()};
    snprintf(h->handle, sizeof h->handle, "%.*s", STR_ARG(p->receipt_handle));
    snprintf(h->lite_topic, sizeof h->lite_topic, "%.*s", STR_ARG(p->lite_topic));
    d->messages[id].holder = (int)(o - d->consumers);
    d->messages[id].free_ms = !renewed              ? clock_mono_ms() + INVISIBLE_MS
                              : o->has_no_telemetry ? clock_mono_ms() + GRPC_RENEWED_MS
                                                    : INT64_MAX;
}

void one_receive(struct day *d, struct one *o, bool renew)
{
    const struct pb_resource topic = day_topic(d), group = day_group(d);
    const struct pb_message_queue queue = {.topic = &topic, .id = -1};
    const struct pb_filter_expression all = {PB_FILTER_TAG, STR_LIT("*")};
    const struct pb_time poll = pb_time_of_ms(POLL_MS), invisible = pb_time_of_ms(INVISIBLE_MS);
    const struct pb_receive_message_request rq = {.group = &group,
                                                  .message_queue = &queue,
                                                  .filter_expression = &all,
                                                  .batch_size = 32,
                                                  .invisible_duration = &invisible,
                                                  .auto_renew = renew,
                                                  .long_polling_timeout = &poll};
    struct pb_receive_message_response r;
    struct arena a = {0};
    size_t at = 0;
    o->asked_ms = clock_mono_ms();
    struct call *call = consumer_call(&o->c, "ReceiveMessage", &pb_receive_message_request_type, &rq, true);
    for (int i = 0; !call->done; i++) {
        CHECK(&d->s.w, i < 100, "a receive does not end");
        server_turn(&d->s);
        consumer_read(&o->c);
        if (!call->done)
            server_pass(&d->s, 200);
    }
    while (call_next(call, &at, &pb_receive_message_response_type, &a, &r))
        if (r.message)
            take(d, o, r.message, renew);
    arena_free(&a);
    consumer_forget(&o->c);
}

static void drop(struct one *o, int i)
{
    o->held[i] = o->held[--o->count];
}

/* Messages that have to be consumed one after the other. */
static bool same_row(const struct day *d, int a, int b)
{
    return d->kind == ORDERED || (d->kind == LITE && a % 2 == b % 2);
}

int one_pick(struct day *d, const struct one *o)
{
    int at = o->count ? (int)dice(&d->s.w, (uint64_t)o->count) : -1;
    for (int i = 0; at >= 0 && i < o->count; i++)
        if (same_row(d, o->held[i].id, o->held[at].id) && o->held[i].id < o->held[at].id)
            at = i;
    return at;
}

void one_acknowledge(struct day *d, struct one *o, int i)
{
    const struct pb_resource topic = day_topic(d), group = day_group(d);
    const struct held h = o->held[i];
    struct message *m = &d->messages[h.id];
    const struct pb_ack_message_entry entry = {.receipt_handle = str_from(h.handle),
                                               .lite_topic = h.lite_topic[0] ? str_from(h.lite_topic) : STR_NULL};
    const struct pb_ack_message_request rq = {.topic = &topic, .group = &group, .entries = {1, &entry}};
    int code = one_status(d, o, consumer_call(&o->c, "AckMessage", &pb_ack_message_request_type, &rq, true),
                          &pb_ack_message_response_type);
    SAY(&d->s.w, "%s acknowledges message %d: %d", o->c.id, h.id, code);
    bool has_it = has_last_delivery(d, &h) && clock_mono_ms() < m->free_ms;
    CHECK(&d->s.w, code == PB_OK || !has_it, "the acknowledgement of message %d is refused with %d", h.id, code);
    CHECK(&d->s.w, code != PB_OK || has_last_delivery(d, &h),
          "message %d is acknowledged by a consumer that has lost it", h.id);
    if (code == PB_OK)
        m->acked = true;
    drop(o, i);
}

/* Like the Java SDK, without the name of the lite topic. */
static void put_one_off(struct day *d, struct one *o, int i, int64_t ms)
{
    const struct pb_resource topic = day_topic(d), group = day_group(d);
    const struct held h = o->held[i];
    struct message *m = &d->messages[h.id];
    const struct pb_time time = pb_time_of_ms(ms);
    const struct pb_change_invisible_duration_request rq = {
        .topic = &topic, .group = &group, .receipt_handle = str_from(h.handle), .invisible_duration = &time};
    int64_t begun = clock_mono_ms();
    int code = one_status(
        d, o, consumer_call(&o->c, "ChangeInvisibleDuration", &pb_change_invisible_duration_request_type, &rq, true),
        &pb_change_invisible_duration_response_type);
    SAY(&d->s.w, "%s puts message %d off by %" PRId64 " ms: %d", o->c.id, h.id, ms, code);
    if (code == PB_OK && has_last_delivery(d, &h))
        m->free_ms = begun + ms;
    drop(o, i);
}

void one_put_off(struct day *d, struct one *o, int i)
{
    int id = o->held[i].id;
    int64_t ms = 1000 + (int64_t)dice(&d->s.w, 20000);
    put_one_off(d, o, i, ms);
    for (int j = 0; j < o->count;)
        if (same_row(d, o->held[j].id, id))
            put_one_off(d, o, j, ms);
        else
            j++;
}

void one_bury(struct day *d, struct one *o, int i)
{
    const struct pb_resource topic = day_topic(d), group = day_group(d);
    const struct held h = o->held[i];
    const struct pb_forward_to_dead_letters_request rq = {.topic = &topic,
                                                          .group = &group,
                                                          .receipt_handle = str_from(h.handle),
                                                          .lite_topic =
                                                              h.lite_topic[0] ? str_from(h.lite_topic) : STR_NULL};
    if (!has_last_delivery(d, &h) || h.attempt < d->attempts || d->messages[h.id].free_ms <= clock_mono_ms())
        return;
    int code = one_status(
        d, o,
        consumer_call(&o->c, "ForwardMessageToDeadLetterQueue", &pb_forward_to_dead_letters_request_type, &rq, true),
        &pb_status_response_type);
    SAY(&d->s.w, "%s makes message %d a dead letter: %d", o->c.id, h.id, code);
    CHECK(&d->s.w, code == PB_OK, "a message cannot be made a dead letter: %d", code);
    d->messages[h.id].buried = true;
    drop(o, i);
}
