#include "sdk/producer/send.h"

#include "base/javahash.h"
#include "os/clock.h"
#include "sdk/producer/stream.h"

#include <assert.h>

#define ID_NAME   MSG_PROP_UNIQ_KEY "\x01"
#define WAIT_PAIR MSG_PROP_WAIT "\x01true\x02"

enum {
    ID_BYTES = 32,
    ADDED_PROPERTIES = sizeof ID_NAME - 1 + ID_BYTES + 1 + sizeof WAIT_PAIR - 1, /* by pack_write_properties */
    BODY_MAX = 16 * 1024, /* larger ones gain nothing, unless each has to wait for the one before it */
    PROPERTIES_MAX = MSG_PROPERTIES_MAX / 2, /* leaves room for what is added */
};

/* ---- which messages are packed ---- */

uint8_t pack_kind(const struct message_traits *traits)
{
    return (uint8_t)(1 << (traits->has_keys + 2 * (traits->sharding_key != NULL)));
}

static bool suits(const crocket_message *m, const struct message_traits *traits, size_t properties)
{
    return traits->are_harmless && !m->is_batch && properties <= PROPERTIES_MAX && m->topic[0] != '%';
}

bool pack_suits(const struct send *s)
{
    return suits(s->m, &s->traits, s->properties.len) && !s->oneway && !(s->sys_flag & ~MSG_COMPRESSION_BITS) &&
           (s->body.len <= BODY_MAX || s->fixed);
}

bool pack_suits_submission(const crocket_producer *p, struct submission *one, const struct message_traits *traits)
{
    const struct client_conf *conf = &p->part.conf;
    const crocket_message *m = one->m;
    size_t properties = m->properties.len + ADDED_PROPERTIES;
    bool needs_send = p->trace || m->chosen || m->recall_handle || m->size >= (size_t)conf->compressMsgBodyOverHowmuch;
    if (!conf->autoBatch || needs_send || m->size > BODY_MAX || !suits(m, traits, properties))
        return false;
    one->size = (uint32_t)m->size;
    one->bytes = (uint32_t)(m->size + properties);
    one->kind = pack_kind(traits);
    one->has_key = traits->sharding_key != NULL;
    one->key_hash = one->has_key ? java_hash(str_from(traits->sharding_key)) : 0;
    return true;
}

bool pack_admits_kind(const struct route_sending *topic, const struct server *server, uint8_t kind)
{
    return (topic->stored_alone & kind && server->stamp.known) || topic->is_stream;
}

/* The system flag of a request, which says how bodies are compressed, holds for all its messages. */
bool pack_admits(const struct attempt *a, const struct send *s)
{
    return s->packs && s->sys_flag == a->send->sys_flag && pack_admits_kind(a->send->topic, a->server, s->kind);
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

void pack_learn_stamp(struct server *server, const struct rem_command *answer)
{
    struct server_stamp *stamp = &server->stamp;
    stamp->known = copy_text(stamp->region, sizeof stamp->region, rem_ext(answer, MSG_PROP_MSG_REGION)) &&
                   copy_text(stamp->trace_on, sizeof stamp->trace_on, rem_ext(answer, MSG_PROP_TRACE_ON));
}

void pack_learn(const struct send *s, const struct attempt *a, const struct rem_command *answer)
{
    /* Other messages, such as replies and half messages, do not pass the same checks. */
    if (!a->packed && pack_suits(s))
        s->topic->stored_alone |= s->kind;
    pack_learn_stamp(a->server, answer);
}

/* ---- requests ---- */

void pack_write_properties(const crocket_message *m, bool has_wait, struct buf *out)
{
    message_write_properties(m, out);
    if (!m->is_batch) {
        buf_add_lit(out, ID_NAME);
        buf_add(out, m->id, ID_BYTES);
        buf_add_byte(out, '\x02');
    }
    if (!has_wait)
        buf_add_lit(out, WAIT_PAIR);
}

/* Begins a request for n messages with so many bytes. key: their sharding key, if they have the same. Each entry has to
 * end with the stamp: Crocket's brokers recognize their own, and store such entries as they are. A batch of a
 * stream topic needs no stamp, since the broker adds it to the record. */
static void begin_request(struct pack_request *r, struct attempt *a, struct str key, size_t n, size_t bytes)
{
    a->born_ms = clock_wall_ms();
    *r = (struct pack_request){.header = attempt_header(a)};
    buf_add_lit(&r->properties, WAIT_PAIR);
    if (key.len)
        msg_property_add(&r->properties, STR_LIT(MSG_PROP_SHARDING_KEY), key);
    r->header.batch = true;
    r->header.flag = 0;
    r->header.properties = buf_str(&r->properties);
    if (!a->is_one_record)
        msg_stamp_add(&r->stamp, str_from(a->server->stamp.region), str_from(a->server->stamp.trace_on),
                      str_from(a->broker->cluster));
    (void)buf_reserve(&r->body, bytes + n * (MSG_BATCH_ENTRY_FIXED + r->stamp.len));
}

static bool end_request(struct pack_request *r, struct attempt *a, const char *tag, size_t n)
{
    if (tag)
        stream_make_batch(r, tag, n);
    bool ok = buf_ok(&r->properties) && buf_ok(&r->body) && buf_ok(&r->stamp) &&
              r->stamp.len <= MSG_PROPERTIES_MAX - PROPERTIES_MAX;
    buf_free(&r->stamp);
    if (!ok) {
        a->is_one_record = false;
        buf_free(&r->properties);
        buf_free(&r->body);
    }
    return ok;
}

/* Returns the tag of the batch that these messages make; NULL if they make a plain pack. So do retries, which then cannot
 * fail for a reason that only batches have. */
static const char *batch_tag_of(const struct attempt *a, const struct send *const *sends, size_t n)
{
    const struct send *first = a->send;
    const char *tag = stream_first_tag(first->topic, a->server->core, first->m);
    if (first->sys_flag || first->retry.tries > 1)
        return NULL;
    for (size_t i = 1; tag && i < n; i++)
        if (strcmp(tag, stream_tag_of(sends[i]->m)) != 0)
            return NULL;
    return tag;
}

bool pack_request_make(struct pack_request *r, struct attempt *a, const struct send *const *sends, size_t n)
{
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++)
        bytes += pack_bytes(sends[i]);
    /* Java's proxy takes the type of the messages from the request, and brokers give its key to all of them. */
    bool one_key = !a->send->m->chosen && sends[0]->sequence == sends[n - 1]->sequence;
    const char *tag = batch_tag_of(a, sends, n);
    a->is_one_record = tag != NULL;
    begin_request(r, a, one_key && !tag ? str_from(a->send->traits.sharding_key) : STR_NULL, n, bytes);
    r->stall = attempt_stall(a);
    for (size_t i = 0; i < n; i++)
        msg_batch_add_stamped(&r->body, sends[i]->m->flag, sends[i]->body, buf_str(&sends[i]->properties),
                              buf_str(&r->stamp));
    return end_request(r, a, tag, n);
}

/* Most of this is small appends, which cost less than the calls would. */
__attribute__((flatten)) static void write_submissions(struct pack_request *r, const struct submission *items, size_t n,
                                                       bool is_one_record)
{
    for (size_t i = 0; i < n; i++) {
        const crocket_message *m = items[i].m;
        if (i + 2 < n)
            message_prefetch(items[i + 2].m, m);
        size_t at = msg_batch_begin(&r->body, m->flag, str_make(m->body, m->size));
        pack_write_properties(m, is_one_record, &r->body); /* the record says for all that they wait */
        buf_add_str(&r->body, buf_str(&r->stamp));
        msg_batch_end(&r->body, at);
    }
}

bool pack_request_of_submissions(struct pack_request *r, struct attempt *a, const struct submission *items, size_t n,
                                 const char *tag)
{
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++)
        bytes += items[i].bytes;
    a->is_one_record = tag != NULL;
    begin_request(r, a, STR_NULL, n, bytes);
    r->stall.ms = a->p->part.conf.sendMsgTimeout;
    write_submissions(r, items, n, a->is_one_record);
    return end_request(r, a, tag, n);
}

void pack_request_send(struct pack_request *r, struct server *server, int64_t until_ms, rem_done_fn done, void *arg)
{
    const struct question q = {r->header.batch ? REQ_SEND_BATCH_MESSAGE : REQ_SEND_MESSAGE_V2, &send_req_v2_schema,
                               &r->header, buf_str(&r->body), .stall = r->stall};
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
    p->first_offset = p->place.queue_offset < INT64_MAX - LINE_MESSAGES_MAX ? p->place.queue_offset : -1;
}

/* The ids of one broker are equally long. */
static struct str id_at(struct str ids, size_t position)
{
    struct str rest = ids, id = STR_NULL;
    str_split(&rest, ',', &id);
    size_t at = position * (id.len + 1);
    return at + id.len <= ids.len && id.len ? str_make(ids.ptr + at, id.len) : STR_NULL;
}

const struct send_resp *pack_place_at(struct pack_places *p, const struct attempt *a, size_t position)
{
    if (!p->known)
        return NULL;
    p->place.msg_id = a->is_one_record ? p->ids : id_at(p->ids, position);
    /* Just after a static topic's queue has moved, its broker does not know the offsets. */
    p->place.queue_offset = p->first_offset < 0 ? -1 : p->first_offset + (int64_t)position;
    return &p->place;
}

bool pack_note_success(struct submissions *all, struct attempt *as_one, const struct pack_success *s)
{
    assert(s->count > 0 && (all->count == 0 || all->count == s->count)); /* each message is reported once */
    if (!s->places->known || s->answer->code != RESP_SUCCESS)
        return false;
    all->place = send_place_of(as_one, as_one->queue->topic, &s->places->place);
    all->place.offset = s->places->first_offset < 0 ? -1 : s->places->first_offset;
    if (all->place.queue == NULL || (all->ids = str_dupz(s->places->ids)) == NULL)
        return false;
    int64_t now = core_now_us(as_one->server->core);
    all->born_ms = as_one->born_ms;
    all->count = s->count;
    all->is_one_record = as_one->is_one_record;
    list_del(&as_one->watched);
    server_heard(as_one->server, now - s->asked_us);
    pack_learn_stamp(as_one->server, s->answer);
    sends_count_stored(all->p, (int64_t)s->count, now - s->mean_us);
    atomic_fetch_add_explicit(&all->p->counts.packed, (int64_t)s->count, memory_order_relaxed);
    return true;
}
