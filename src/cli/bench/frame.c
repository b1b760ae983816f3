/*
 * Encoding every request would need most of the generator's CPU time. So one request is encoded as a template, with
 * placeholders for the values that differ: the born time, the digits of each UNIQ_KEY, and the runs of # in the
 * properties. The positions of the placeholders are found once; after that, a request is a copy of the template with
 * new digits. Random bodies consist of lower-case letters, so they never contain a placeholder.
 *
 * In a signed request only the opaque changes, since any other change would invalidate the signature. If a placeholder
 * is missing, the benchmark does not start.
 */
#include "cli/bench/frame.h"

#include "base/need.h"
#include "message/message.h"
#include "model/topic_config.h"
#include "os/host.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/signature.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define TIME_MARK 1111111111111

static const char key_mark[] = "@@@@@@@@@@@@";   /* placeholder with BENCH_KEY_DIGITS characters */
static const char time_mark[] = "1111111111111"; /* placeholder for the born time: TIME_MARK as text */
static const char number_mark[] = "###";         /* placeholder for a message number; "##" could be in a length field */
_Static_assert(sizeof key_mark - 1 == BENCH_KEY_DIGITS && sizeof time_mark - 1 == BENCH_TIME_DIGITS, "");

static void add_properties(struct buf *b, const struct send_frame_spec *s)
{
    char key[40];
    snprintf(key, sizeof key, "%s%s", s->key_prefix, key_mark);
    msg_property_add(b, STR_LIT(MSG_PROP_UNIQ_KEY), str_from(key));
    msg_property_add(b, STR_LIT(MSG_PROP_WAIT), STR_LIT("true"));
    if (s->transaction) {
        msg_property_add(b, STR_LIT(MSG_PROP_TRAN_MSG), STR_LIT("true"));
        msg_property_add(b, STR_LIT(MSG_PROP_PGROUP), str_from(s->group));
    }
    struct str rest = str_from(s->properties), one, name;
    while (str_split(&rest, ';', &one))
        if (str_split(&one, '=', &name))
            msg_property_add(b, name, one);
}

static void add_body(struct buf *b, size_t size)
{
    uint8_t *at = buf_extend(b, size);
    if (at == NULL)
        return;
    host_random(at, size);
    for (size_t i = 0; i < size; i++)
        at[i] = (uint8_t)('a' + at[i] % 26);
}

static ptrdiff_t find_mark(const struct buf *b, size_t from, const char *what)
{
    const uint8_t *hit = memmem(b->data + from, b->len - from, what, strlen(what));
    return hit ? hit - b->data : -1;
}

/* Finds runs of '#' in the properties, which become digits of the message number. Neither bodies nor names contain
 * '#'. */
static void find_numbers(struct send_frame *f, const struct send_frame_spec *s)
{
    const uint8_t *at = f->bytes.data, *end = at + f->bytes.len;
    size_t in_text = 0;
    for (const char *p = s->properties; (p = p ? strstr(p, number_mark) : NULL); p += strspn(p, "#"))
        in_text++;
    f->number_at = need(calloc(in_text * s->batch + 1, sizeof *f->number_at));
    while (f->number_count < in_text * s->batch &&
           (at = memmem(at, (size_t)(end - at), number_mark, sizeof number_mark - 1))) {
        struct send_number *n = &f->number_at[f->number_count++];
        n->at = (size_t)(at - f->bytes.data);
        while (at < end && *at == '#')
            at++;
        n->digits = (size_t)(at - f->bytes.data) - n->at;
        while (s->batch > 1 && n->message + 1 < s->batch && f->entry_at[n->message + 1] < n->at)
            n->message++;
    }
}

static int find_places(struct send_frame *f, const struct send_frame_spec *s, struct err *err)
{
    f->key_at = need(calloc(s->batch, sizeof *f->key_at));
    size_t from = 0;
    for (ptrdiff_t at; f->key_count < s->batch && (at = find_mark(&f->bytes, from, key_mark)) >= 0;) {
        f->key_at[f->key_count++] = (size_t)at;
        from = (size_t)at + BENCH_KEY_DIGITS;
    }
    ptrdiff_t time_at = find_mark(&f->bytes, 0, time_mark);
    ptrdiff_t opaque_at = f->binary ? 8 + 5 : find_mark(&f->bytes, 0, "\"opaque\":") + 9;
    if (time_at < 0 || opaque_at < 9 || f->key_count != s->batch)
        return err_set(err, EINVAL, "the topic or group name cannot be used for a load test");
    f->time_at = (size_t)time_at;
    f->opaque_at = (size_t)opaque_at;
    find_numbers(f, s);
    return 0;
}

/* Adds the bodies of a batch, each with properties, or the single body. */
static void add_bodies(struct send_frame *f, const struct send_frame_spec *s, struct buf *out)
{
    struct buf properties = {0}, body = {0};
    for (size_t i = 0; i < s->batch; i++) {
        f->entry_at[i] = out->len + (s->batch > 1 ? 20 : 0); /* skips the length fields of a batch entry */
        if (s->batch == 1) {
            add_body(out, s->size);
            continue;
        }
        buf_clear(&properties);
        buf_clear(&body);
        add_properties(&properties, s);
        add_body(&body, s->size);
        msg_batch_add(out, 0, buf_str(&body), buf_str(&properties));
        out->failed |= !buf_ok(&properties) || !buf_ok(&body);
    }
    buf_free(&properties);
    buf_free(&body);
}

int send_frame_make(struct send_frame *f, const struct send_frame_spec *s, struct err *err)
{
    struct buf properties = {0}, body = {0};
    memset(f, 0, sizeof *f);
    f->binary = s->binary;
    f->is_signed = rem_own_signer() != NULL;
    f->size = s->size;
    f->entry_at = need(calloc(s->batch, sizeof *f->entry_at));
    if (s->batch == 1)
        add_properties(&properties, s);
    else
        msg_property_add(&properties, STR_LIT(MSG_PROP_WAIT), STR_LIT("true"));
    add_bodies(f, s, &body);
    const struct send_req h = {
        .producer_group = str_from(s->group),
        .topic = str_from(s->topic),
        .default_topic = STR_LIT(TOPIC_DEFAULT),
        .default_topic_queue_nums = 4,
        .queue_id = s->queue,
        .sys_flag = s->transaction ? MSG_FLAG_TRANSACTION_PREPARED : 0,
        .born_timestamp = TIME_MARK,
        .properties = buf_str(&properties),
        .batch = s->batch > 1,
        .max_reconsume_times = -1,
        .bname = str_from(s->broker_name),
        .logical = true,
    };
    bench_request_write(&f->bytes,
                        &(struct bench_request){.code = s->batch > 1 ? REQ_SEND_BATCH_MESSAGE : REQ_SEND_MESSAGE_V2,
                                                .schema = &send_req_v2_schema,
                                                .header = &h,
                                                .body = buf_str(&body),
                                                .binary = s->binary});
    for (size_t i = 0; i < s->batch; i++)
        f->entry_at[i] += f->bytes.len - body.len;
    need_ok(buf_ok(&f->bytes) && buf_ok(&properties) && buf_ok(&body));
    buf_free(&properties);
    buf_free(&body);
    return find_places(f, s, err);
}

void send_frame_free(struct send_frame *f)
{
    buf_free(&f->bytes);
    free(f->key_at);
    free(f->number_at);
    free(f->entry_at);
    memset(f, 0, sizeof *f);
}

static void put_key(uint8_t *at, uint64_t number)
{
    static const char hex[] = "0123456789ABCDEF";
    for (int i = BENCH_KEY_DIGITS; i-- > 0; number >>= 4)
        at[i] = (uint8_t)hex[number & 15];
}

static void put_number(uint8_t *at, size_t digits, uint64_t number)
{
    for (; digits-- > 0; number /= 10)
        at[digits] = (uint8_t)('0' + number % 10);
}

static void put_opaque(uint8_t *at, uint32_t slot)
{
    for (int i = BENCH_OPAQUE_DIGITS; i-- > 1; slot /= 10)
        at[i] = (uint8_t)('0' + slot % 10);
}

uint8_t *send_frame_stamp(const struct send_frame *f, struct buf *out, uint32_t slot,
                          const char time[BENCH_TIME_DIGITS], uint64_t *key)
{
    uint8_t *at = buf_extend(out, f->bytes.len);
    if (at == NULL)
        return NULL;
    memcpy(at, f->bytes.data, f->bytes.len);
    if (f->binary)
        put_be32(at + f->opaque_at, BENCH_OPAQUE_BASE + slot);
    else
        put_opaque(at + f->opaque_at, slot);
    if (f->is_signed) {
        *key += f->key_count;
        return at;
    }
    memcpy(at + f->time_at, time, BENCH_TIME_DIGITS);
    for (size_t i = 0; i < f->number_count; i++)
        put_number(at + f->number_at[i].at, f->number_at[i].digits, *key + f->number_at[i].message);
    for (size_t i = 0; i < f->key_count; i++)
        put_key(at + f->key_at[i], (*key)++);
    return at;
}

bool commit_frame_write(struct buf *out, const struct send_frame_spec *s, const struct rem_command *answer)
{
    struct msg_host host;
    struct end_transaction_req h = {
        .producer_group = str_from(s->group),
        .tran_state_table_offset = bench_answer_i64(answer, "queueOffset"),
        .commit_or_rollback = MSG_FLAG_TRANSACTION_COMMIT,
        .msg_id = rem_ext(answer, "msgId"),
    };
    if (!msg_id_parse(h.msg_id, &host, &h.commit_log_offset))
        return false;
    bench_request_write(out, &(struct bench_request){.code = REQ_END_TRANSACTION,
                                                     .schema = &end_transaction_req_schema,
                                                     .header = &h,
                                                     .oneway = true,
                                                     .binary = s->binary});
    return true;
}
