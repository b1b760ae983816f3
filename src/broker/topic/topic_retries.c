/*
 * An index of the retry topics of pops, %RETRY%GROUP_TOPIC and %RETRY%GROUP+TOPIC, by their topic. A name does not say
 * where the group ends, so the key is what follows the last separator.
 */
#include "broker/topic/topic_manager_int.h"

static size_t bucket_of(struct str name)
{
    size_t at = name.len;
    while (at && name.ptr[at - 1] != '_' && name.ptr[at - 1] != '+')
        at--;
    return str_hash(str_skip(name, at)) % RETRY_BUCKETS;
}

void topic_index_retry(struct topic_manager *m, struct topic_entry *e)
{
    size_t bucket = bucket_of(e->t.name);
    e->next_retry = m->retries[bucket];
    m->retries[bucket] = e;
}

const struct topic *topic_next_retry(struct topic_manager *m, struct str topic, const struct topic *after,
                                     struct str *group)
{
    const struct topic_entry *e =
        after ? ((const struct topic_entry *)after)->next_retry : m->retries[bucket_of(topic)];
    for (; e; e = e->next_retry) {
        *group = retry_topic_group(e->t.name, topic);
        if (group->len && !atomic_load(&e->t.deleted))
            return &e->t;
    }
    return NULL;
}
