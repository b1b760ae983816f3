/* The settings of a consumer group: its attributes, its retry policy and its lanes. */
#include "client/admin/group.h"
#include "client/admin/lanes.h"
#include "client/admin/overview.h"
#include "serve/console/api/api.h"

/* Writes the lanes of a group on one broker, or the group itself if it is one. */
static void write_lanes(struct api *a, const struct rmq_broker *b, struct str group)
{
    const struct group_config *lane = NULL; /* NULL: it is deleted, and still hands messages over */
    struct str found = STR_NULL;
    struct lane_row *rows;
    size_t n;
    if (rmq_lanes(a->client, b->address, group, &rows, &n, IGNORED))
        return;
    for (const struct lane_row *r = rows; r < rows + n; r++) {
        if (!str_eq(r->lane, found) && rmq_find_own_group(a->client, b->address, r->lane, &lane, IGNORED))
            continue;
        found = r->lane;
        jw_begin_object(&a->out);
        jw_members(&a->out, JW("name", r->lane), JW("broker", b->name), JW("topic", r->topic), JW("state", r->state),
                   JW("why", r->why), JW("unfinished", r->unfinished));
        api_write_attributes(a, lane ? lane->attributes : NULL, lane ? lane->attribute_count : 0);
        jw_end_object(&a->out);
    }
}

int api_group_settings(struct api *a)
{
    const struct str name = api_needed(a, "name");
    struct rmq_brokers masters;
    if (str_is_null(name) || rmq_masters(a->client, NULL, &masters, &a->err))
        return -1;
    const struct group_config *g = rmq_any_group(a->client, masters, name, &a->err);
    if (g == NULL)
        return -1;
    jw_members(&a->out, JW_BOOL("paused", !g->consume_enable), JW_BOOL("ordered", g->consume_orderly));
    api_write_attributes(a, g->attributes, g->attribute_count);
    if (group_has_retry_policy(g)) {
        jw_key(&a->out, STR_LIT("retryPolicy"));
        jw_raw(&a->out, g->retry_policy);
        int decided = json_truth(group_attribute(g, STR_LIT("retry.policy.applied")));
        jw_kbool(&a->out, "retryPolicyForPulls", decided < 0 ? g->policy_for_pulls : decided);
    }
    api_write_retired(a, g->name, group_attribute(g, STR_LIT("handover")).len);
    jw_karray(&a->out, "lanes");
    for (size_t i = 0; i < masters.count; i++)
        write_lanes(a, &masters.items[i], g->name);
    jw_end_array(&a->out);
    return 0;
}
