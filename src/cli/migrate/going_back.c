/*
 * What Apache RocketMQ would not honour of the attributes of topics and groups. It deletes messages with their log file,
 * gives a lane every message of its base group, and by default reads other retry topics: these prevent the way back.
 */
#include "cli/migrate/migrate.h"

#include "client/admin/group.h"
#include "client/admin/offset.h"
#include "client/admin/retained.h"
#include "client/admin/shards.h"
#include "client/admin/topic.h"
#include "message/topic_names.h"
#include "model/lane.h"

enum { HOUR_MS = 3600 * 1000 };

static const struct group_feature {
    const char *attribute;
    bool stops;
    const char *text, *mend;
} group_features[] = {
    {LANE_OF, true, "Java's broker gives a lane all messages of its base group, and never returns unfinished ones",
     "Close and delete the lanes first: crocket help consumer-groups"},
    {"consume.rate", false, "Java's broker ignores consume.rate", "Limit the rate in the consumers if they need it"},
    {"consume.window", false, "Java's broker ignores consume.window", "Limit the consumers themselves if they need it"},
    {"handover", false, "Java's broker has no calm hand-over of queues",
     "Expect duplicates when consumers are replaced"},
};

static bool is_own_master(const struct fleet_server *s)
{
    return s->is_master && !s->changed;
}

static int64_t log_ms(const struct look *master)
{
    int32_t hours;
    return str_to_i32(rmq_config_value(master->config, "fileReservedTime"), &hours) ? (int64_t)hours * HOUR_MS : 0;
}

static bool hides_messages(const struct topic_config *t, const struct look *master)
{
    int64_t own_ms = topic_retention_ms(t);
    return topic_purge_of(t).time_ms > 0 || (own_ms >= 0 && own_ms < log_ms(master));
}

static int check_topics(struct migrate_findings *f, struct rmq_client *c, const struct look *master, bool discards,
                        struct err *err)
{
    struct topic_config_wrapper topics;
    struct shown_names promised = {0}, hidden = {0};
    struct rmq_retained *retained;
    size_t count;
    int64_t messages = 0;
    if (rmq_retained_at(c, master->address, log_ms(master), &topics, &retained, &count, err))
        return -1;
    for (size_t i = 0; i < count; i++) {
        shown_names_add(&promised, retained[i].topic);
        messages += retained[i].messages;
    }
    for (size_t i = 0; i < topics.topic_count; i++)
        if (hides_messages(&topics.topics[i], master))
            shown_names_add(&hidden, topics.topics[i].name);
    if (promised.count)
        finding(f, !discards,
                discards
                    ? "Given up by --" DISCARD_RETAINED ": the discard journal gets those that the log no longer has"
                    : "Export or resend what you need. Then shorten their reserve.time, or add --" DISCARD_RETAINED,
                "%.*s has %lld messages that are retained longer than fileReservedTime. Java's broker skips them once "
                "their log file is gone, also unread ones: %s",
                STR_ARG(master->name), (long long)messages, shown_names_end(&promised));
    if (hidden.count)
        finding(f, false, "Wait for fileReservedTime if they must stay hidden",
                "Java's broker delivers the purged and expired messages again that are still in the log of %.*s: %s",
                STR_ARG(master->name), shown_names_end(&hidden));
    return 0;
}

/* The folder has the old unread messages of any topic, and does not say why it has a message. */
static void check_folder(struct migrate_findings *f, const struct look *master, bool discards)
{
    int64_t bytes = kv_table_i64(&master->state, "retainedBytes");
    if (bytes > 0)
        finding(f, !discards,
                discards ? "Given up by --" DISCARD_RETAINED
                         : "Let the groups read their old messages (crocket groups). Then add --" DISCARD_RETAINED,
                "%.*s has %lld bytes of messages whose log file is gone, and which may be unread. Java's broker "
                "skips them",
                STR_ARG(master->name), (long long)bytes);
}

static int check_groups(struct migrate_findings *f, struct rmq_client *c, const struct look *master, struct err *err)
{
    struct group_config_wrapper all;
    if (rmq_group_configs(c, master->address, &all, err))
        return -1;
    for (size_t k = 0; k < sizeof group_features / sizeof group_features[0]; k++) {
        const struct group_feature *feature = &group_features[k];
        struct shown_names names = {0};
        for (size_t i = 0; i < all.group_count; i++)
            if (group_attribute(&all.groups[i], str_from(feature->attribute)).len)
                shown_names_add(&names, all.groups[i].name);
        if (names.count)
            finding(f, feature->stops, feature->mend, "%s. On %.*s: %s", feature->text, STR_ARG(master->name),
                    shown_names_end(&names));
    }
    return 0;
}

/* The steps stop one server at a time, by ending its process. */
static void check_peers(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet)
{
    struct rmq_machine machine;
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++) {
        if (!s->is_namesrv || s->changed || rmq_machine(c, s->look->address, &machine, IGNORED) ||
            machine.peers.len == 0)
            continue;
        finding(f, false, "Do not follow the steps as they are: crocket help migration, Going back",
                "%s runs with --peers, so a step that stops one server also stops the other servers of its machine",
                s->look->address);
        return;
    }
}

void find_losses(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet, bool discards)
{
    struct err why;
    check_peers(f, c, fleet);
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++) {
        if (!is_own_master(s))
            continue;
        check_folder(f, s->look, discards);
        if (check_topics(f, c, s->look, discards, &why) || check_groups(f, c, s->look, &why))
            finding(f, true, "Repeat the command", "it is unknown whether %.*s has retained messages or lanes: %s",
                    STR_ARG(s->look->name), why.text);
    }
}

/* Returns the retries in the topic that wait or are in flight; -1 with err. */
static int64_t count_retries(struct rmq_client *c, const struct look *master, struct str group, struct str retry,
                             struct err *err)
{
    struct rmq_progress progress;
    if (rmq_progress_at(c, master->address, group, retry, &progress, err))
        return -1;
    return progress.is_deleted ? 0 : rmq_progress_lag(&progress).messages;
}

/* While the setting is on, a retry topic that is empty now can get a retry before its broker stops. */
static int check_retries(struct migrate_findings *f, struct rmq_client *c, const struct look *master, struct err *err)
{
    bool is_on = str_eqz(rmq_config_value(master->config, "enableRetryTopicV2"), "true");
    struct topic_config_wrapper all;
    struct shown_names names = {0};
    struct str group, popped;
    int64_t retries = 0;
    if (rmq_topic_configs(c, master->address, &all, err))
        return -1;
    for (const struct topic_config *t = all.topics; t < all.topics + all.topic_count; t++) {
        if (!retry_topic_split_v2(t->name, &group, &popped))
            continue;
        int64_t count = count_retries(c, master, group, t->name, err);
        if (count < 0)
            return -1;
        retries += count;
        if (count > 0 || is_on)
            shown_names_add(&names, t->name);
    }
    if (names.count)
        finding(f, true,
                "Give Java's brokers that setting (5.2 and later), and add --" RETRY_TOPIC_V2 ". Or set it to false "
                "here, and let the consumers finish those retries",
                "%.*s has %lld unfinished retries%s in topics that Java's broker reads only with "
                "enableRetryTopicV2=true: %s",
                STR_ARG(master->name), (long long)retries, is_on ? ", and stores new ones," : "",
                shown_names_end(&names));
    return 0;
}

void find_retries(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet)
{
    struct err why;
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++)
        if (is_own_master(s) && check_retries(f, c, s->look, &why))
            finding(f, true, "Repeat the command", "it is unknown whether %.*s has retries of pops: %s",
                    STR_ARG(s->look->name), why.text);
}

int give_up_retained(struct rmq_client *c, const struct fleet *fleet, struct err *err)
{
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++) {
        struct topic_config_wrapper topics;
        struct rmq_retained *retained = NULL;
        size_t count = 0;
        if (is_own_master(s) && rmq_retained_at(c, s->look->address, log_ms(s->look), &topics, &retained, &count, err))
            return -1;
        for (size_t i = 0; i < count; i++)
            if (rmq_give_up_retained(c, s->look->address, retained[i].topic, true, err))
                return -1;
    }
    return 0;
}
