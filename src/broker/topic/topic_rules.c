/* Rules for topics: legal names, system topics, and creation by a send to an unknown topic. */
#include "broker/topic/topic_manager_int.h"

#include "base/log.h"
#include "broker/broker_conf.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* System topics to which clients may not send, and the others. */
static const char *const forbidden_topics[] = {
    SCHEDULE_TOPIC,
    TRANSACTION_HALF_TOPIC,
    TRANSACTION_OP_TOPIC,
    TRANSACTION_DISCARD_TOPIC,
    SELF_TEST_TOPIC,
    "OFFSET_MOVED_EVENT",
    "RMQ_SYS_ROCKSDB_TRANS_HALF_TOPIC",
    "RMQ_SYS_ROCKSDB_TRANS_OP_HALF_TOPIC",
};
static const char *const open_topics[] = {TOPIC_DEFAULT, "BenchmarkTest", TRACE_TOPIC, "CHECKPOINT_TOPIC"};

static bool one_of(struct str name, const char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (str_eqz(name, names[i]))
            return true;
    return false;
}

const char *name_illegal(struct str name, size_t max)
{
    if (str_blank(name))
        return "is blank.";
    if (name_has_others(name))
        return "contains illegal characters, allowing only ^[%|a-zA-Z0-9_-]+$";
    if (name.len > max)
        return max <= 127 ? "is longer than topic max length." : "is longer than 255 characters.";
    return NULL;
}

bool topic_send_forbidden(struct str name)
{
    return one_of(name, forbidden_topics, sizeof forbidden_topics / sizeof forbidden_topics[0]);
}

/* Returns whether a name belongs to a system topic. Needs no lock: m->system does not change after the start. */
bool topic_is_system(struct topic_manager *m, struct str name)
{
    return str_starts(name, STR_LIT(SYSTEM_TOPIC_PREFIX)) || topic_send_forbidden(name) ||
           one_of(name, open_topics, sizeof open_topics / sizeof open_topics[0]) || map_get(&m->system, name) != NULL;
}

bool topic_mark_system(struct topic_manager *m, struct str name)
{
    if (!map_put(&m->system, name, m, NULL))
        return false;
    struct topic_entry *e = topic_entry_find(m, name);
    if (e)
        e->t.system = true;
    return true;
}

/* Creates a system topic. If it already exists, as topics.json says, it keeps its settings. */
static bool add_system(struct topic_manager *m, const char *name, int32_t queues, int perm)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(str_from(name));
    if (!topic_mark_system(m, c.name))
        return false;
    if (topic_entry_find(m, c.name))
        return true;
    c.read_queue_nums = c.write_queue_nums = queues;
    c.perm = perm;
    return topic_entry_set(m, &c) != NULL;
}

int topic_create_system(struct topic_manager *m, const struct broker_conf *conf, struct err *err)
{
    const char *cluster = conf->brokerClusterName, *broker_name = conf->brokerName;
    const int rw = PERM_READ | PERM_WRITE;
    char reply[300], revive[300], members[300];
    snprintf(reply, sizeof reply, "%s_REPLY_TOPIC", cluster);
    snprintf(revive, sizeof revive, REVIVE_LOG_PREFIX "%s", cluster);
    snprintf(members, sizeof members, "rmq_sys_SYNC_BROKER_MEMBER_%s", broker_name);
    pthread_rwlock_wrlock(&m->file.lock);
    m->conf = conf;
    bool done = add_system(m, SELF_TEST_TOPIC, 1, rw) &&
                (!conf->autoCreateTopicEnable ||
                 add_system(m, TOPIC_DEFAULT, conf->defaultTopicQueueNums, rw | PERM_INHERIT)) &&
                add_system(m, "BenchmarkTest", 1024, rw) &&
                add_system(m, cluster, 16, PERM_INHERIT | (conf->clusterTopicEnable ? rw : 0)) &&
                add_system(m, broker_name, 1, PERM_INHERIT | (conf->brokerTopicEnable ? rw : 0)) &&
                add_system(m, "OFFSET_MOVED_EVENT", 1, rw) && add_system(m, SCHEDULE_TOPIC, 18, rw) &&
                add_system(m, reply, 1, rw) && add_system(m, revive, 8, rw) &&
                add_system(m, members, 1, PERM_INHERIT) && add_system(m, TRANSACTION_HALF_TOPIC, 1, rw) &&
                add_system(m, TRANSACTION_OP_TOPIC, 1, rw) && add_system(m, TIMER_TOPIC, 1, rw);
    pthread_rwlock_unlock(&m->file.lock);
    return done ? 0 : err_set(err, ENOMEM, "out of memory for the system topics");
}

static bool is_full(const struct topic_manager *m)
{
    return m->conf && m->live >= (size_t)m->conf->autoCreateMax;
}

bool topics_full(struct topic_manager *m)
{
    pthread_rwlock_rdlock(&m->file.lock);
    bool full = is_full(m);
    pthread_rwlock_unlock(&m->file.lock);
    return full;
}

/* Takes the settings for a new topic from the default topic. Returns false if that is missing or has no permission
 * PERM_INHERIT. Call with the write lock held. */
static bool inherit(struct topic_manager *m, struct str default_topic, int32_t queue_nums, bool unit_mode,
                    struct topic_config *c)
{
    struct topic_entry *d = topic_entry_find(m, default_topic);
    if (d == NULL)
        return false;
    if (m->conf && !m->conf->autoCreateTopicEnable && str_eqz(default_topic, TOPIC_DEFAULT)) {
        /* With autoCreateTopicEnable=false no topic is created from TBW102, even if topics.json still gives it the
         * permission PERM_INHERIT. */
        d->config->perm = PERM_READ | PERM_WRITE;
        atomic_store(&d->t.perm, d->config->perm);
    }
    if (!(d->config->perm & PERM_INHERIT))
        return false;
    int32_t queues = queue_nums < d->config->write_queue_nums ? queue_nums : d->config->write_queue_nums;
    c->read_queue_nums = c->write_queue_nums = queues;
    c->perm = d->config->perm & ~PERM_INHERIT;
    c->topic_sys_flag = unit_mode ? TOPIC_FLAG_UNIT : 0;
    c->filter_type = d->config->filter_type;
    return true;
}

struct topic *topic_auto_create(struct topic_manager *m, struct str name, struct str default_topic, int32_t queue_nums,
                                bool unit_mode, int32_t default_topic_queue_nums)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(name);
    if (name_illegal(name, 127))
        return NULL;
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    bool made = false;
    if (e == NULL && !is_full(m) &&
        inherit(m, default_topic, queue_nums > 0 ? queue_nums : default_topic_queue_nums, unit_mode, &c)) {
        e = topic_entry_auto_create(m, &c);
        made = e != NULL;
    }
    pthread_rwlock_unlock(&m->file.lock);
    struct topic *t = e ? &e->t : NULL;
    if (made) {
        LOG(LOG_INFO, "broker", "created topic %.*s with %d queues, as %.*s allows", STR_ARG(name), c.write_queue_nums,
            STR_ARG(default_topic));
        topic_announce(m, &t, 1);
    }
    return t;
}
