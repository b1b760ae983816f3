#include "broker/admin/topic_starts.h"

#include "broker/access/caller.h"
#include "broker/broker_int.h"
#include "broker/group/request_mode.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/kept.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "broker/offset/offset_holdings.h"
#include "broker/topic/topic_manager.h"
#include "broker/topic/topic_unread.h"
#include "os/clock.h"

enum { IN_FLIGHT_MS = 60000 }; /* by so much an age may be outdated when it arrives, as after a failover */

static void write_modes(struct broker *b, struct arena *a, struct str topic, struct jw *w)
{
    struct group_request_mode *all;
    jw_karray(w, "modes");
    for (size_t n = request_modes_of(b->request_modes, topic, STR_NULL, a, &all); n-- > 0;)
        request_mode_write(w, &all[n]);
    jw_end_array(w);
}

void topic_starts_settle(struct broker *b, const struct caller *c, struct str topic, const struct json *request)
{
    const struct json *is_first = json_get(request, "first");
    const struct str group = json_str(request, "group");
    const struct topic *t = is_first ? topic_find(b->topics, topic) : NULL;
    if (t && !name_illegal(group, GROUP_NAME_MAX) && caller_has(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL))
        group_start_settle(b, group, t, json_bool(request, "first", false) ? CLAIM_FIRST : CLAIM_LATER);
}

void topic_starts_write(struct broker *b, struct arena *a, struct str topic, const struct json *request, struct jw *w)
{
    const struct topic *t = topic_find(b->topics, topic);
    struct topic_config config;
    struct str group = json_str(request, "group"), *groups = &group;
    size_t n = 1;
    jw_begin_object(w);
    if (t && topic_config_of(b->topics, topic, a, &config)) {
        jw_key(w, STR_LIT("config"));
        topic_config_write(w, &config);
        jw_kbool(w, "unsure", atomic_load(&t->unsure_ms) != 0);
        jw_kbool(w, "unread", topic_is_unread(t)); /* before the start times: group_start_settle */
        if (json_bool(request, "modes", false))
            write_modes(b, a, topic, w);
        if (str_is_null(group))
            offset_groups_of(b->offsets, topic, a, &groups, &n);
        /* On a broker that has not seen its deletion, a deleted group would hold messages again. One that is asked for
         * by name is reading there. */
        size_t kept = 0;
        for (size_t i = 0; i < n; i++)
            if (!str_is_null(group) || !offset_group_is_deleted(b->offsets, b->groups, groups[i]))
                groups[kept++] = groups[i];
        offset_write_starts(b->offsets, topic, groups, kept, w);
    }
    jw_end_object(w);
}

bool topic_starts_add(struct broker *b, const struct caller *c, struct str topic, const struct json *ages,
                      struct refusal *no)
{
    int64_t now = clock_wall_ms();
    if (!caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "Can not set offset in slave broker: ask its master");
    if (topic_find(b->topics, topic) == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "Topic %.*s does not exist", STR_ARG(topic));
    JSON_EACH(one, ages) {
        struct str group = json_text(one->key);
        int64_t age = json_int(one, -1);
        if (name_illegal(group, GROUP_NAME_MAX)) /* from a file of offsets; such a group cannot consume */
            continue;
        if (age < 0)
            return refuse(no, REFUSED_INVALID_PARAMETER, "the age of group %.*s is no number of ms", STR_ARG(group));
        int64_t ms = age < now - IN_FLIGHT_MS ? now - age : IN_FLIGHT_MS + 1;
        int64_t known = offset_start_time(b->offsets, group, topic);
        if (known == 0 || known > ms)
            offset_note_start(b->offsets, group, topic, ms - IN_FLIGHT_MS);
    }
    return positions_are_kept(b, no);
}
