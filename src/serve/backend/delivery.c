#include "serve/backend/delivery.h"

#include "broker/group/subscription_group.h"
#include "message/unpack.h"
#include "serve/backend/backend_int.h"

#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>

enum { GIVEN_BACK_MS = 1000, UNPACKED_MAX = 64 << 20 };

/* ---- messages for a consumer that has left ---- */

struct returning {
    struct pop_ack_op op;
    struct arena arena;
};

static void returned(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *result)
{
    struct returning *g = LIST_ENTRY(op, struct returning, op);
    arena_free(&g->arena);
    free(g);
}

void delivery_give_back(const struct recipient *r, const struct receipt *receipt)
{
    static const struct net_address nobody;
    const struct caller self = {.peer = &nobody};
    /* While the server stops, nothing can be stored: the message comes again when its invisible time ends. */
    struct returning *one = net_loop_current() ? calloc(1, sizeof *one) : NULL;
    struct refusal no;
    if (one == NULL)
        return;
    one->op.done = returned;
    const struct popped_message m = receipt_message(&one->arena, receipt);
    if (!backend_change_invisible(r->backend, r->loop, r->caller ? r->caller : &self, &m, GIVEN_BACK_MS, true, &one->op,
                                  &no))
        returned(NULL, &one->op, NULL);
}

/* ---- the messages of a pop ---- */

int32_t group_attempts(int32_t retry_max_times)
{
    return retry_max_times < 0 || retry_max_times == INT32_MAX ? INT32_MAX : retry_max_times + 1;
}

static bool deliver_one(struct recipient *r, int32_t attempts, const struct pop_result *result,
                        const struct pop_found *q, uint32_t i, const struct msg_view *m)
{
    const struct receipt receipt = {
        .topic = r->topic,
        .group = r->group,
        .pop = {r->lite ? q->offset[i] : q->start_offset, result->pop_time, result->invisible_ms, result->revive_queue,
                r->broker_name, q->kind, q->queue_id, q->offset[i]},
        .physical_offset = m->m.physical_offset,
        .given_time = result->pop_time,
        .lite_topic = r->lite ? msg_property(m->m.properties, STR_LIT(MSG_PROP_LITE_TOPIC)) : STR_NULL,
    };
    int32_t before = q->consumed ? q->consumed[i] : m->m.reconsume_times;
    /* A dead letter brings the attempts of its former group along, which would keep it from each reader. */
    bool is_unread_letter = !q->consumed && q->kind == POP_NORMAL && topic_is_dead_letter(r->topic);
    if (!msg_tag_wanted(r->tags, m->m.properties)) {
        acknowledge_silently(r->backend, r->loop, r->caller, &receipt);
    } else if (!r->waits(r)) {
        delivery_give_back(r, &receipt);
    } else if (before >= attempts && !is_unread_letter) {
        (void)delivery_to_dead_letters(r->backend, r->workers, r->caller, &receipt, true,
                                       &(struct letter_report){.to.loop = r->loop});
    } else {
        r->take(r, &receipt, before + 1, m);
        return true;
    }
    return false;
}

uint32_t delivery_each(struct recipient *r, const struct pop_result *result)
{
    const struct group *g = backend_group_of(r->backend, r->topic, r->group);
    int32_t attempts = g ? group_attempts(atomic_load(&g->retry_max_times)) : INT32_MAX;
    uint32_t taken = 0;
    for (const struct pop_found *q = result->found; q < result->found + result->found_count; q++) {
        struct str rest = q->records;
        struct msg_view m;
        for (uint32_t i = 0; i < q->count && msg_decode((const uint8_t *)rest.ptr, rest.len, &m) == MSG_OK; i++) {
            taken += deliver_one(r, attempts, result, q, i, &m);
            rest = str_skip(rest, m.size);
        }
    }
    return taken;
}

/* ---- bodies ---- */

struct str delivery_body(struct arena *a, const struct msg *m)
{
    struct buf plain = {0};
    if (!(m->sys_flag & MSG_FLAG_COMPRESSED))
        return m->body.len ? m->body : STR_LIT("");
    struct str body = msg_unpack(m, UNPACKED_MAX, &plain) == INFLATE_OK ? arena_str(a, buf_str(&plain)) : STR_NULL;
    buf_free(&plain);
    return body;
}

static EVP_MD *md5;

/* With EVP_md5(), OpenSSL would search its providers for each message. */
static void find_md5(void)
{
    md5 = EVP_MD_fetch(NULL, "MD5", NULL);
}

bool body_md5(struct str body, char out[MD5_TEXT])
{
    static const char hex[] = "0123456789ABCDEF";
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    unsigned char sum[EVP_MAX_MD_SIZE];
    pthread_once(&once, find_md5);
    if (md5 == NULL || !EVP_Digest(body.ptr, body.len, sum, NULL, md5, NULL))
        return false;
    for (size_t i = 0; i < MD5_TEXT / 2; i++) {
        out[2 * i] = hex[sum[i] >> 4];
        out[2 * i + 1] = hex[sum[i] & 15];
    }
    return true;
}
