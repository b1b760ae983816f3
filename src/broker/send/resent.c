#include "broker/send/resent.h"

#include "broker/broker_int.h"
#include "broker/ha/kept.h"
#include "broker/offset/offset_holdings.h"
#include "broker/offset/queue_offset.h"
#include "message/topic_names.h"
#include <stdio.h>

static pthread_mutex_t marking = PTHREAD_MUTEX_INITIALIZER; /* keeps runs from overlapping */

struct resent_run *resent_runs_of(struct broker *b, struct str topic, struct arena *a, size_t *n)
{
    struct str *names;
    offset_runs_of(b->offsets, topic, a, &names, n);
    struct resent_run *runs = names ? arena_calloc(a, (*n + 1) * sizeof *runs) : NULL;
    for (size_t i = 0; runs && i < *n; i++) {
        struct resent_run *r = &runs[i];
        r->name = names[i];
        if (!offset_run_begin(r->name, &r->queue_id, &r->from))
            continue;
        int64_t min = queue_min_offset(b, topic, r->queue_id);
        r->from = r->from > min ? r->from : min;
        r->to = offset_query(b->offsets, r->name, topic, r->queue_id);
    }
    return runs;
}

bool resent_runs(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct resent_run **runs,
                 size_t *n, struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE];
    return caller_may(c, MAY_SUB | MAY_GET, RESOURCE_GROUP, group, no) &&
           ((*runs = resent_runs_of(b, dead_letter_topic_name(name, group), a, n)) ||
            refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the dead letters of group %.*s", STR_ARG(group)));
}

bool resent_mark(struct broker *b, const struct caller *c, struct str group, int32_t queue_id, int64_t offset,
                 struct arena *a, struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE], own[sizeof OFFSET_RUN_PREFIX + 32];
    struct str topic = dead_letter_topic_name(name, group);
    size_t n;
    bool is_marked = false;
    if (!caller_may(c, MAY_SUB | MAY_UPDATE, RESOURCE_GROUP, group, no))
        return false;
    if (!broker_is_master(b) || offset < 0 || offset >= queue_max_offset(b, topic, queue_id))
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "this broker is no master with a dead letter of group %.*s at offset %lld", STR_ARG(group),
                      (long long)offset);
    struct str run =
        str_make(own, (size_t)snprintf(own, sizeof own, OFFSET_RUN_PREFIX "%d_%lld", queue_id, (long long)offset));
    pthread_mutex_lock(&marking);
    const struct resent_run *runs = resent_runs_of(b, topic, a, &n);
    for (const struct resent_run *r = runs; r && r < runs + n; r++) {
        if (r->from >= r->to) {
            offset_delete(b->offsets, r->name, topic);
        } else if (r->queue_id == queue_id) {
            is_marked |= r->from <= offset && offset < r->to;
            run = r->to == offset ? r->name : run;
        }
    }
    if (runs && !is_marked)
        offset_commit(b->offsets, run, topic, queue_id, offset + 1);
    pthread_mutex_unlock(&marking);
    return runs || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the dead letters of group %.*s", STR_ARG(group));
}

bool resent_keep(struct broker *b, const struct caller *c, struct str group, struct refusal *no)
{
    return caller_may(c, MAY_SUB | MAY_UPDATE, RESOURCE_GROUP, group, no) && positions_are_kept(b, no);
}
