/*
 * Each message has one queue of the target: that of its sharding key or lite topic, as producers choose it, or else that of
 * its lane. To keep the order, a queue has one request in flight, and a message waits for its broker instead of going to
 * another one. A request without a response is repeated, since a duplicate is better than a gap.
 */
#include "cli/messages/resender.h"

#include "base/javahash.h"
#include "base/need.h"
#include "cli/messages/progress.h"
#include "message/resend.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"

#include <unistd.h>

enum { PAUSE_US = 200000, QUIET_MS = 1000 };

struct outgoing {
    struct msg_batch_entry entry;
    int32_t sys_flag;
    size_t queue;
    bool may_share, is_stored, is_perhaps_stored;
};

/* ---- queues ---- */

/* Takes the sender's list of queues. If their number has changed, keys would change their queue: then it takes only the
 * addresses. */
static void take_queues(struct resender *r)
{
    const struct sender *s = r->sender;
    if (r->queues == NULL) {
        r->queue_count = s->queue_count;
        r->queues = need(arena_calloc(&r->kept, r->queue_count * sizeof *r->queues));
    }
    for (size_t i = 0; i < r->queue_count; i++) {
        struct rmq_queue *q = &r->queues[i];
        bool same_number = r->queue_count == s->queue_count;
        size_t k = same_number ? i : 0;
        while (!same_number && k < s->queue_count && !str_eq(s->queues[k].broker_name, q->broker_name))
            k++;
        if (k == s->queue_count)
            continue;
        const struct rmq_queue *now = &s->queues[k];
        q->topic = str_from(s->topic);
        q->id = same_number ? now->id : q->id;
        if (!str_eq(q->broker_name, now->broker_name)) {
            q->broker_name = need_str(arena_str(&r->kept, now->broker_name));
            q->cluster = arena_str(&r->kept, now->cluster);
        }
        if (!str_eq(str_from(q->address), str_from(now->address)))
            q->address = now->address ? need(arena_strz(&r->kept, str_from(now->address))) : NULL;
    }
}

static size_t queue_for(const struct resender *r, const struct resent *one)
{
    struct str lite = msg_property(one->m.properties, STR_LIT(MSG_PROP_LITE_TOPIC));
    const struct rmq_draft keyed = {.set[RMQ_ORDER] = msg_property(one->m.properties, STR_LIT(MSG_PROP_SHARDING_KEY))};
    if (r->ignores_keys)
        return one->lane % r->queue_count;
    if (lite.len)
        return (size_t)java_consistent_hash(java_hash(lite), (int32_t)r->queue_count);
    return (size_t)(rmq_draft_queue(&keyed, r->queues, r->queue_count, one->lane) - r->queues);
}

/* ---- messages ---- */

/* The messages of a batch share their flags, and brokers act on system properties only in single messages. */
static bool may_share(const struct outgoing *o)
{
    const struct str plain[] = {STR_LIT(MSG_PROP_UNIQ_KEY), STR_LIT(MSG_PROP_BORN_HOST),
                                STR_LIT(MSG_PROP_BORN_TIMESTAMP), STR_LIT(MSG_PROP_TRACE_CONTEXT)};
    struct str rest = o->entry.properties, name, value;
    while (msg_property_next(&rest, &name, &value))
        if (!msg_property_may_be_packed(name) && !str_among(plain, sizeof plain / sizeof plain[0], name))
            return false;
    return !(o->sys_flag & MSG_FLAG_COMPRESSED);
}

static struct outgoing prepare(struct resender *r, const struct resent *one, struct buf *properties)
{
    char id[32];
    buf_clear(properties);
    msg_resend_properties(properties, &one->m, str_from(r->sender->topic));
    if (str_is_null(msg_property(one->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)))) /* so that a duplicate has it too */
        msg_property_add(properties, STR_LIT(MSG_PROP_UNIQ_KEY), str_make(id, msg_unique_id(id)));
    struct outgoing o = {.entry = {one->m.flag, one->m.body, need_str(arena_str(&r->scratch, need_text(properties)))},
                         .sys_flag = one->m.sys_flag & MSG_RESEND_FLAGS,
                         .queue = queue_for(r, one)};
    o.may_share = may_share(&o);
    return o;
}

/* ---- requests ---- */

/* Sends messages of one queue by one request. Brokers take an empty body only in a batch. */
static int attempt(struct resender *r, struct outgoing *const *some, size_t n, struct err *err)
{
    const struct rmq_queue *q = &r->queues[some[0]->queue];
    struct msg_batch_entry entries[SENDER_TOGETHER_MAX];
    for (size_t i = 0; i < n; i++)
        entries[i] = some[i]->entry;
    if (n > 1 || entries[0].body.len == 0)
        return sender_send_batch(r->sender, q, entries, n, err);
    return sender_send_to(r->sender, q, entries, some[0]->sys_flag, err);
}

static int send_patiently(struct resender *r, struct outgoing *const *some, size_t n, struct err *err)
{
    int64_t began = clock_mono_ms();
    bool told = false;
    while (attempt(r, some, n, err)) {
        unsigned remedy = rmq_remedy(err);
        int64_t waited = clock_mono_ms() - began;
        for (size_t i = 0; i < n && (remedy & REM_PERHAPS_STORED); i++) {
            r->duplicates += !some[i]->is_perhaps_stored;
            some[i]->is_perhaps_stored = true;
        }
        if (!(remedy & REM_AGAIN) || waited >= r->patience_ms || (r->stop && *r->stop))
            return -1;
        if (!told && waited >= QUIET_MS)
            progress_note("%s; trying again", err->text);
        told = waited >= QUIET_MS;
        usleep(PAUSE_US);
        rmq_forget(&r->sender->client);
        if (sender_find_queues(r->sender, IGNORED) == 0)
            take_queues(r);
    }
    for (size_t i = 0; i < n; i++)
        some[i]->is_stored = true;
    return 0;
}

/* Sends the first message, and with it the next ones of its queue as far as they can share a request. */
static int send_first(struct resender *r, struct outgoing *all, size_t n, struct err *err)
{
    struct outgoing *some[SENDER_TOGETHER_MAX] = {all};
    size_t count = 1, bytes = all->entry.body.len + all->entry.properties.len;
    bool shares = all->may_share && sender_may_batch(r->sender, &r->queues[all->queue]);
    for (size_t i = 1; shares && i < n && count < SENDER_TOGETHER_MAX; i++) {
        if (all[i].queue != all->queue)
            continue;
        bytes += all[i].entry.body.len + all[i].entry.properties.len;
        shares = all[i].may_share && bytes <= SENDER_TOGETHER_BYTES;
        if (shares)
            some[count++] = &all[i];
    }
    if (send_patiently(r, some, count, err) == 0)
        return 0;
    if (count == 1 || (rmq_remedy(err) & REM_AGAIN))
        return -1;
    /* One of the messages may be the reason for the refusal, or their number. */
    for (size_t i = 0; i < count; i++)
        some[i]->may_share = false;
    return send_patiently(r, some, 1, err);
}

int resender_send(struct resender *r, const struct resent *all, size_t n, size_t *stored, struct err *err)
{
    struct buf properties = {0};
    int rc = 0;
    if (r->queues == NULL)
        take_queues(r);
    arena_reset(&r->scratch);
    struct outgoing *out = need(arena_alloc(&r->scratch, (n + 1) * sizeof *out));
    for (size_t i = 0; i < n; i++)
        out[i] = prepare(r, &all[i], &properties);
    buf_free(&properties);
    for (*stored = 0; *stored < n; ++*stored)
        if (!out[*stored].is_stored && (rc = send_first(r, out + *stored, n - *stored, err)) != 0)
            break;
    /* Messages of other queues may be stored after the one that failed. Whoever continues sends them again. */
    for (size_t i = *stored; i < n; i++)
        r->duplicates += out[i].is_stored && !out[i].is_perhaps_stored;
    return rc;
}

void resender_free(struct resender *r)
{
    arena_free(&r->kept);
    arena_free(&r->scratch);
}
