/* How replicas copy the consumer offsets. */
#include "broker/broker_int.h"
#include "broker/ha/progress_copy.h"
#include "broker/ha/tables.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"

static bool write_page(struct broker *b, const struct caller *c, struct change_page *p, struct buf *out,
                       struct refusal *no)
{
    if (c && !caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    offset_write_page(b->offsets, p, out);
    return true;
}

static void begin_copy(struct broker *b)
{
    offset_begin_copy(b->offsets);
}

static bool may_return(const struct caller *c, struct refusal *no)
{
    return caller_may(c, MAY_UPDATE, RESOURCE_GROUP, STR_NULL, no);
}

static bool lacks(struct broker *b, const struct json *item)
{
    struct str group = json_str(item, "name"), topic;
    return msg_split_topic_group(group, &topic, &group) && !str_blank(group) && topic_settings(b->topics, topic) &&
           !offset_exists(b->offsets, group, topic);
}

#define take_page  progress_take_offset_page
#define take_whole progress_take_offset_table
#define end_copy   progress_end_offsets
TABLE_OPS(offsets, NULL, NULL);
