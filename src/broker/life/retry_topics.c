#include "broker/life/retry_topics.h"

#include <errno.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"

struct retry_queues {
    struct cq **at;
    size_t n, cap;
    bool failed;
};

static void collect(void *arg, struct cq *q)
{
    struct retry_queues *found = arg;
    if (!topic_is_derived(cq_topic(q)) || cq_next(q) <= cq_min(q))
        return;
    if (ARRAY_ROOM(found->at, &found->cap, found->n + 1))
        found->at[found->n++] = q;
    else
        found->failed = true;
}

static int by_falling_id(const void *a, const void *b)
{
    int32_t x = cq_id(*(struct cq *const *)a), y = cq_id(*(struct cq *const *)b);
    return (x < y) - (x > y);
}

int retry_topics_restore(struct broker *b, struct err *err)
{
    struct retry_queues found = {0};
    store_each_queue(b->store, collect, &found);
    int r = found.failed ? err_set(err, ENOMEM, "out of memory for the retry topics") : 0;
    if (found.n) /* the queue with the highest id decides how many a topic gets */
        qsort(found.at, found.n, sizeof(struct cq *), by_falling_id);
    for (size_t i = 0; i < found.n && r == 0; i++) {
        struct str name = cq_topic(found.at[i]);
        if (topic_find(b->topics, name))
            continue;
        LOG(LOG_INFO, "broker", "topic %.*s has messages but no configuration: creating it", STR_ARG(name));
        r = topic_ensure(b->topics, name, cq_id(found.at[i]) + 1, PERM_READ | PERM_WRITE, 0, err) ? 0 : -1;
    }
    free(found.at);
    return r;
}
