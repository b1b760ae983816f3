#include "sdk/producer/send.h"

#include "os/clock.h"

enum {
    BODY_MAX = 16 * 1024, /* larger ones gain nothing, unless each has to wait for the one before it */
    PROPERTIES_MAX = MSG_PROPERTIES_MAX / 2, /* leaves room for what is added */
};

/* ---- which messages are packed ---- */

uint8_t pack_kind(const crocket_message *m)
{
    bool keys = !str_blank(str_from(crocket_message_get(m, CROCKET_KEYS)));
    bool ordered = crocket_message_get(m, CROCKET_SHARDING_KEY) != NULL;
    return (uint8_t)(1 << (keys + 2 * ordered));
}

bool pack_suits(const struct send *s)
{
    const char *name, *value;
    if (s->code != REQ_SEND_MESSAGE_V2 || s->oneway || s->sys_flag & ~MSG_COMPRESSION_BITS ||
        (s->body.len > BODY_MAX && !s->fixed) || s->properties.len > PROPERTIES_MAX || s->m->topic[0] == '%')
        return false;
    /* What RocketMQ has added to a received message is not sent again. */
    for (size_t at = 0; crocket_message_next(s->m, &at, &name, &value);)
        if (!msg_property_may_be_packed(str_from(name)) &&
            !(message_is_received(s->m) && msg_property_is_reserved(str_from(name))))
            return false;
    return true;
}

/* The system flag of a request, which says how bodies are compressed, holds for all its messages. */
bool pack_admits(const struct attempt *a, const struct send *s)
{
    return s->packs && s->sys_flag == a->send->sys_flag && a->send->topic->stored_alone & s->kind &&
           a->server->stamp.known;
}

size_t pack_bytes(const struct send *s)
{
    return s->body.len + s->properties.len;
}

bool pack_room_take(struct pack_room *room, const struct send *s)
{
    if (room->messages == 0 || room->bytes < pack_bytes(s))
        return false;
    room->messages--;
    room->bytes -= pack_bytes(s);
    return true;
}

static bool copy_text(char *to, size_t size, struct str text)
{
    if (text.len >= size || (text.len && (memchr(text.ptr, 1, text.len) || memchr(text.ptr, 2, text.len))))
        return false;
    if (text.len)
        memcpy(to, text.ptr, text.len);
    to[text.len] = '\0';
    return true;
}

void pack_learn(const struct send *s, const struct attempt *a, const struct rem_command *answer)
{
    struct server_stamp *stamp = &a->server->stamp;
    /* Other messages, such as replies and half messages, do not pass the same checks. */
    if (!a->packed && s->code == REQ_SEND_MESSAGE_V2 && !(s->sys_flag & ~MSG_COMPRESSION_BITS) &&
        !(s->topic->stored_alone & s->kind) && pack_suits(s))
        s->topic->stored_alone |= s->kind;
    stamp->known = copy_text(stamp->region, sizeof stamp->region, rem_ext(answer, MSG_PROP_MSG_REGION)) &&
                   copy_text(stamp->trace_on, sizeof stamp->trace_on, rem_ext(answer, MSG_PROP_TRACE_ON));
}

/* ---- requests ---- */

/* Writes the entries. Crocket's brokers recognize their own stamp at the end, and store such entries as they are. */
static bool write_entries(struct buf *body, const struct attempt *a, const struct send *const *sends, size_t n)
{
    struct buf stamp = {0};
    size_t bytes = 0;
    msg_stamp_add(&stamp, str_from(a->server->stamp.region), str_from(a->server->stamp.trace_on),
                  str_from(a->broker->cluster));
    for (size_t i = 0; i < n; i++)
        bytes += MSG_BATCH_ENTRY_FIXED + pack_bytes(sends[i]) + stamp.len;
    bool ok = buf_ok(&stamp) && stamp.len <= MSG_PROPERTIES_MAX - PROPERTIES_MAX && buf_reserve(body, bytes);
    for (size_t i = 0; ok && i < n; i++)
        msg_batch_add_stamped(body, sends[i]->m->flag, sends[i]->body, buf_str(&sends[i]->properties), buf_str(&stamp));
    buf_free(&stamp);
    return ok && buf_ok(body);
}

bool pack_request_make(struct pack_request *r, struct attempt *a, const struct send *const *sends, size_t n)
{
    const crocket_message *m = a->send->m;
    a->born_ms = clock_wall_ms();
    *r = (struct pack_request){.header = attempt_header(a)};
    msg_property_add(&r->properties, STR_LIT(MSG_PROP_WAIT), STR_LIT("true"));
    /* Java's proxy takes the type of the messages from the request, and brokers give its key to all of them. */
    bool one_key = !m->chosen && sends[0]->sequence == sends[n - 1]->sequence;
    struct str key = one_key ? str_from(crocket_message_get(m, CROCKET_SHARDING_KEY)) : STR_NULL;
    if (key.len)
        msg_property_add(&r->properties, STR_LIT(MSG_PROP_SHARDING_KEY), key);
    r->header.batch = true;
    r->header.flag = 0;
    r->header.properties = buf_str(&r->properties);
    if (buf_ok(&r->properties) && write_entries(&r->body, a, sends, n))
        return true;
    buf_free(&r->properties);
    buf_free(&r->body);
    return false;
}

void pack_request_send(struct pack_request *r, struct server *server, int64_t until_ms, rem_done_fn done, void *arg)
{
    const struct question q = {REQ_SEND_BATCH_MESSAGE, &send_req_v2_schema, &r->header, buf_str(&r->body)};
    int64_t left = until_ms - clock_mono_ms();
    server_ask(server, &q, left > 0 ? left : 0, done, arg);
    buf_free(&r->properties);
    buf_free(&r->body);
}

/* ---- responses ---- */

void pack_places_read(struct pack_places *p, const struct rem_command *answer)
{
    const char *bad;
    p->known = answer && rem_is_stored(answer->code) && rem_schema_decode(&send_resp_schema, answer, &p->place, &bad);
    if (!p->known)
        return;
    p->ids = p->place.msg_id;
    p->first_offset = p->place.queue_offset < INT64_MAX - PACK_MESSAGES_MAX ? p->place.queue_offset : -1;
    p->count = 0;
}

const struct send_resp *pack_places_next(struct pack_places *p)
{
    if (!p->known)
        return NULL;
    if (!str_split(&p->ids, ',', &p->place.msg_id))
        p->place.msg_id = STR_NULL;
    /* Just after a static topic's queue has moved, its broker does not know the offsets. */
    p->place.queue_offset = p->first_offset < 0 ? -1 : p->first_offset + p->count;
    p->count++;
    return &p->place;
}
