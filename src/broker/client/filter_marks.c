/*
 * After a restart or failover, a member with a new filter can come before the running members are back, which takes up to a
 * heartbeat. The broker has to know that its filter is new. So the master keeps a hash of the filter on which the members agree
 * as a mark among the offsets (offset/offset_holdings.h), under the name GROUP+TOPIC. An outdated mark only lets a queue wait.
 */
#include "broker/client/member_filters_int.h"

#include "base/codec/crc.h"
#include "broker/broker_int.h"
#include "broker/offset/offset_holdings.h"

enum { NAME_SIZE = 512 };

static struct str name_of(char out[NAME_SIZE], const struct topic_filters *t)
{
    return str_pair(out, NAME_SIZE, t->group->name, '+', t->topic);
}

/* It is above 0, the same in every release, and independent of the order of tags. */
static int64_t hash_of(const struct message_filter *f)
{
    const struct subscription *s = f->subscription;
    int64_t hash = 1;
    if (message_filter_wants_all(f))
        return hash;
    if (!message_filter_is_tag(f))
        return hash + crc32_ieee(s->expression.ptr, s->expression.len);
    for (uint32_t i = 0; i < s->tag_count; i++)
        hash += crc32_ieee(s->tags[i].ptr, s->tags[i].len);
    return hash;
}

/* Returns -1 if there is none. It is looked up once in each term, because every pop asks. */
static int64_t mark_of(const struct member_filters *m, struct topic_filters *t)
{
    char text[NAME_SIZE];
    if (t->mark_term == m->former_until_ms)
        return t->mark;
    const struct str name = name_of(text, t);
    t->mark_term = m->former_until_ms;
    t->mark = name.len ? offset_mark(m->b->offsets, MARK_FILTER, STR_NULL, name) : -1;
    return t->mark;
}

bool filter_mark_is_missed(const struct member_filters *m, struct topic_filters *t)
{
    bool any = false;
    if (mark_of(m, t) <= 0)
        return false;
    LIST_EACH(f, &t->filters, struct member_filter, node) {
        if (f->counts && hash_of(&f->filter) == t->mark)
            return false;
        any |= f->counts;
    }
    return any;
}

/* The marks stay as they are until the former members have had their time to come back. */
static bool may_change(const struct member_filters *m)
{
    return m->former_until_ms && clock_mono_ms() >= m->former_until_ms && broker_is_master(m->b);
}

void filter_mark_update(struct member_filters *m, struct topic_filters *t)
{
    char text[NAME_SIZE];
    int64_t hash = 0;
    LIST_EACH(f, &t->filters, struct member_filter, node) {
        if (f->counts)
            hash = hash_of(&f->filter);
    }
    if (hash == 0 || !may_change(m) || hash == mark_of(m, t))
        return;
    const struct str name = name_of(text, t);
    /* A client can subscribe to ever new names, which must not grow the table. */
    if (name.len == 0 || !offset_exists(m->b->offsets, t->group->name, t->topic))
        return;
    offset_set_mark(m->b->offsets, MARK_FILTER, STR_NULL, name, hash);
    t->mark = hash;
}

void filter_mark_delete(struct member_filters *m, struct topic_filters *t)
{
    char text[NAME_SIZE];
    if (!may_change(m) || mark_of(m, t) < 0)
        return;
    offset_delete_mark(m->b->offsets, MARK_FILTER, STR_NULL, name_of(text, t));
    t->mark = -1;
}

bool filter_mark_is_outdated(struct member_filters *m, struct str name)
{
    struct str group, topic = name;
    if (!str_split(&topic, '+', &group))
        return true;
    pthread_mutex_lock(&m->lock);
    bool is_outdated = may_change(m) && filters_of(m, group, topic) == NULL;
    pthread_mutex_unlock(&m->lock);
    return is_outdated;
}
