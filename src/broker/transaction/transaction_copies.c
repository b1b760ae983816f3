/* Stores half messages again, and remembers where the newest copies are. */
#include "base/map_value.h"
#include "broker/loop/put.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"
#include <stdlib.h>

static enum put_status put_in(struct broker *b, struct topic *t, struct msg *m, struct buf *props, const char *name,
                              int64_t value, bool begins_pause, struct put_result *r)
{
    const struct str own = m->properties;
    const struct str replaced[] = {str_from(name), STR_LIT(TRANSACTION_FIRST_STORED), STR_LIT(TRANSACTION_LAST_CHECK)};
    buf_clear(props);
    msg_properties_without(props, own, replaced, begins_pause ? 3 : 2);
    msg_property_add_i64(props, replaced[0], value);
    msg_property_add_i64(props, replaced[1], transaction_first_stored(m));
    if (begins_pause)
        msg_property_add_i64(props, replaced[2], clock_wall_ms());
    if (t == NULL || !buf_ok(props))
        return PUT_UNKNOWN_ERROR;
    m->properties = buf_str(props);
    m->queue_id = 0;
    m->topic = t->name;
    enum put_status status = broker_put_again_unsynced(b, t, m, r);
    if (status != PUT_PROPERTIES_SIZE_EXCEEDED)
        return status;
    m->properties = own;
    return broker_put_again_unsynced(b, t, m, r);
}

enum put_status transaction_put_back(struct broker *b, struct msg *m, struct buf *props, const char *name,
                                     int64_t value, struct put_result *r)
{
    return put_in(b, topic_find(b->topics, STR_LIT(TRANSACTION_HALF_TOPIC)), m, props, name, value, false, r);
}

enum put_status transaction_put_checked(struct broker *b, const struct transaction_rules *rules, struct msg *m,
                                        struct buf *props, struct put_result *r)
{
    int64_t checks = (int64_t)transaction_check_times(m) + 1;
    return put_in(b, topic_find(b->topics, STR_LIT(TRANSACTION_HALF_TOPIC)), m, props, MSG_PROP_CHECK_TIMES, checks,
                  transaction_stalls(rules, checks), r);
}

enum put_status transaction_put_given_up(struct broker *b, const struct msg *half, struct buf *props)
{
    struct err err;
    struct put_result r;
    struct msg m = *half;
    struct topic *t = topic_ensure(b->topics, STR_LIT(TRANSACTION_DISCARD_TOPIC), 1, PERM_READ | PERM_WRITE, 0, &err);
    return put_in(b, t, &m, props, MSG_PROP_PREPARED_OFFSET, half->queue_offset, false, &r);
}

void transaction_recovered(struct broker *b, const struct msg *given_up)
{
    int64_t was = transaction_original_offset(given_up);
    if (msg_property(given_up->properties, STR_LIT(MSG_PROP_PREPARED_OFFSET)).len == 0)
        return;
    discard_recovered(
        b, &(struct discard){.reason = DISCARD_GIVEN_UP,
                             .kind = DISCARD_HALF,
                             .topic = STR_LIT(TRANSACTION_HALF_TOPIC),
                             .from = was,
                             .to = was + 1,
                             .real_topic = msg_property(given_up->properties, STR_LIT(MSG_PROP_REAL_TOPIC))});
}

static struct str key_of(const int64_t *offset)
{
    return str_make(offset, sizeof *offset);
}

/* Without memory the decision about the first copy is missed, and the producer is asked. */
void transaction_carry(struct transactions *t, int64_t original, int64_t offset, int64_t log_offset)
{
    pthread_mutex_lock(&t->carried_lock);
    struct carried_half *c = map_value(&t->carried, key_of(&original), sizeof *c);
    if (c)
        *c = (struct carried_half){c->op, offset, log_offset};
    pthread_mutex_unlock(&t->carried_lock);
}

void transaction_carry_end(struct transactions *t, int64_t original)
{
    pthread_mutex_lock(&t->carried_lock);
    free(map_del(&t->carried, key_of(&original)));
    pthread_mutex_unlock(&t->carried_lock);
}

struct carried_half *transaction_carried(struct transactions *t, int64_t original)
{
    return map_get(&t->carried, key_of(&original));
}

int64_t transaction_newest_copy(struct transactions *t, int64_t original)
{
    pthread_mutex_lock(&t->carried_lock);
    const struct carried_half *c = transaction_carried(t, original);
    int64_t log_offset = c ? c->log_offset : -1;
    pthread_mutex_unlock(&t->carried_lock);
    return log_offset;
}
