#include "broker/admin/broker_admin.h"

#include "broker/broker_int.h"
#include "broker/counts/stats.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/epochs.h"
#include "broker/ha/marker.h"
#include "broker/ha/replicas.h"
#include "broker/offset/consumer_offset.h"
#include "broker/saved/saved_table.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"

bool broker_view_stats(struct broker *b, const struct caller *c, struct str name, struct str key, struct buf *json,
                       struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    struct jw w = jw_to(json);
    return stats_write(b->stats, name, key, &w) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "The stats <%.*s> <%.*s> not exist", STR_ARG(name), STR_ARG(key));
}

bool broker_ha_status(struct broker *b, const struct caller *c, struct buf *json, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    struct store_stats st;
    store_stats(b->store, &st);
    struct jw w = jw_to(json);
    jw_begin_object(&w);
    jw_kobject(&w, "haClientRuntimeInfo");
    jw_members(&w, JW("lastReadTimestamp", 0), JW("lastWriteTimestamp", 0), JW("masterFlushOffset", 0),
               JW("maxOffset", 0), JW("transferredByteInSecond", 0));
    jw_end_object(&w);
    replicas_write_status(b->replicas, &w);
    /* By a 0 removeMachine knows a group that never had a message. */
    int64_t log_end = markers_are_whole_log(b) ? 0 : st.log_max;
    jw_members(&w, JW_BOOL("master", broker_is_master(b)), JW("masterCommitLogMaxOffset", log_end));
    jw_end_object(&w);
    return true;
}

bool broker_epoch_cache(struct broker *b, const struct caller *c, struct buf *json, struct refusal *no)
{
    enum { SHOWN = 1000 };
    struct epoch list[SHOWN];
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    if (b->epochs == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "this request only for controllerMode ");
    size_t n = epochs_copy(b->epochs, list, SHOWN);
    struct jw w = jw_to(json);
    jw_begin_object(&w);
    jw_members(&w, JW("brokerId", b->conf->brokerId), JW("brokerName", b->conf->brokerName),
               JW("clusterName", b->conf->brokerClusterName));
    jw_karray(&w, "epochList");
    for (size_t i = 0; i < n; i++)
        jw_object(&w, JW("endOffset", i + 1 < n ? list[i + 1].start : INT64_MAX), JW("epoch", list[i].number),
                  JW("startOffset", list[i].start));
    jw_end_array(&w);
    jw_ki64(&w, "maxOffset", store_log_end(b->store));
    jw_end_object(&w);
    return true;
}

bool broker_clean_log(struct broker *b, const struct caller *c, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    store_clean_now(b->store);
    return true;
}

static void add_checkpoint(struct timer *t, struct buf *out)
{
    uint8_t bytes[TIMER_CHECKPOINT_SIZE];
    timer_checkpoint(t, bytes);
    buf_add(out, bytes, sizeof bytes);
}

bool table_read(struct broker *b, const struct caller *c, enum table t, struct buf *out, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    const struct data_version ahead = broker_version_ahead();
    struct jw w = jw_to(out);
    if (t == TABLE_CONSUMER_OFFSETS)
        offset_write_json(b->offsets, &w, atomic_load(&b->ahead) ? &ahead : NULL);
    else if (t == TABLE_DELAY_OFFSETS)
        schedule_write_offsets(b->schedule, &w);
    else if (b->timer == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s is null",
                      t == TABLE_TIMER_METRICS ? "The timer message store" : "The checkpoint");
    else if (t == TABLE_TIMER_METRICS)
        timer_write_metrics(b->timer, &w);
    else
        add_checkpoint(b->timer, out);
    return true;
}

bool table_save(struct broker *b, const struct caller *c, enum table t, struct refusal *no)
{
    struct err err;
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    int r = t == TABLE_TOPICS   ? topic_persist(b->topics, &err)
            : t == TABLE_GROUPS ? saved_table_save(group_table(b->groups), &err)
                                : offset_persist(b->offsets, &err);
    return r == 0 || refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
}
