/*
 * group_find looks up a group with the read lock held. An unknown group is created with the write lock held, if that is
 * allowed and no other thread was faster. Each change is written to the journal at once, and to the file soon after
 * (saved_table.h).
 *
 * Deleted groups are only marked, and reused if the name comes back, because other modules keep pointers to them.
 *
 * A group is not created if its name is illegal, automatic creation is off, or autoCreateMax is reached. Of these
 * reasons only autoCreateMax is logged.
 */
#include "base/map_value.h"
#include "broker/group/subscription_group_int.h"

#include "base/log.h"
#include "broker/broker_conf.h"
#include "broker/topic/topic_manager.h"
#include "os/thread.h"
#include <errno.h>
#include <stdlib.h>

enum { FORBIDDEN_READ = 4 /* the bit of PERM_READ, as in Java */ };

static const char *const predefined[] = {
    "TOOLS_CONSUMER",  "FILTERSRV_CONSUMER",    "SELF_TEST_C_GROUP", "CID_ONS-HTTP-PROXY",
    "CID_ONSAPI_PULL", "CID_ONSAPI_PERMISSION", "CID_ONSAPI_OWNER",  "CID_RMQ_SYS_TRANS",
};

bool group_is_system(struct str name)
{
    bool is = str_starts(name, STR_LIT("CID_RMQ_SYS_"));
    for (size_t i = 0; !is && i < sizeof predefined / sizeof predefined[0]; i++)
        is = str_eqz(name, predefined[i]);
    return is;
}

/* ---- creating and freeing ---- */

struct saved_table *group_table(struct group_manager *m)
{
    return &m->file;
}

struct group_manager *group_manager_new(const char *config_dir, const struct broker_conf *conf)
{
    struct group_manager *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    m->conf = conf;
    rwlock_init(&m->lmq_lock);
    pthread_mutex_init(&m->deciding, NULL);
    bool whole = saved_table_init(&m->file, &group_file, m, config_dir, "subscriptionGroup.json");
    for (size_t i = 0; whole && i < sizeof predefined / sizeof predefined[0]; i++)
        whole = group_entry_set(m, &GROUP_CONFIG_DEFAULT(str_from(predefined[i]))) != NULL;
    if (whole)
        return m;
    group_manager_free(m);
    return NULL;
}

void group_entry_free(void *value)
{
    struct group_entry *e = value;
    for (struct kept_retry_rule *r = e->g.retry_rule, *former; r; r = former) {
        former = r->former;
        free(r);
    }
    free(e->config);
    free(e);
}

static void free_topics(void *value)
{
    map_free(value, NULL);
    free(value);
}

void group_manager_free(struct group_manager *m)
{
    if (m == NULL)
        return;
    saved_table_end(&m->file);
    map_free(&m->entries, group_entry_free);
    map_free(&m->lmqs, group_entry_free);
    pthread_rwlock_destroy(&m->lmq_lock);
    pthread_mutex_destroy(&m->deciding);
    map_free(&m->forbidden, free_topics);
    free(m);
}

/* ---- the table ---- */

struct group_entry *group_entry_find(const struct group_manager *m, struct str name)
{
    struct group_entry *e = map_get(&m->entries, name);
    return e && !atomic_load(&e->g.deleted) ? e : NULL;
}

struct group_entry *group_entry_of(struct group_manager *m, struct str name)
{
    struct group_entry *e = map_get(&m->entries, name);
    if (e)
        return e;
    e = map_named_value(&m->entries, name, sizeof *e);
    if (e)
        atomic_store(&e->g.deleted, true);
    return e;
}

void group_take_config(struct group *g, const struct group_config *c)
{
    atomic_store(&g->consume_enable, c->consume_enable);
    atomic_store(&g->consume_from_min_enable, c->consume_from_min_enable);
    atomic_store(&g->consume_broadcast_enable, c->consume_broadcast_enable);
    atomic_store(&g->consume_orderly, c->consume_orderly);
    atomic_store(&g->notify_ids_changed, c->notify_ids_changed);
    atomic_store(&g->retry_queue_nums, c->retry_queue_nums);
    atomic_store(&g->retry_max_times, c->retry_max_times);
    atomic_store(&g->sys_flag, c->sys_flag);
    atomic_store(&g->consume_timeout_minute, c->consume_timeout_minute);
    atomic_store(&g->broker_id, c->broker_id);
    atomic_store(&g->which_broker_when_slow, c->which_broker_when_slow);
    group_take_attributes(g, c);
}

struct group_entry *group_entry_set(struct group_manager *m, const struct group_config *c)
{
    struct group_config *config = group_config_copy(NULL, c);
    struct group_entry *e = config ? group_entry_of(m, c->name) : NULL;
    if (e == NULL || !change_order_add(&m->file.order, &e->mark)) {
        free(config);
        return NULL;
    }
    struct group_config *before = e->config; /* freed at the end, since c may contain views into it */
    e->config = config;
    if (before && before->consume_enable && !config->consume_enable)
        atomic_fetch_add(&m->withdrawn, 1);
    group_take_config(&e->g, config);
    free(before);
    if (atomic_load(&e->g.deleted)) {
        m->live++;
        atomic_store(&e->g.deleted, false);
    }
    return e;
}

static void write_config(struct jw *w, const void *item)
{
    group_config_write(w, item);
}

void group_changed(struct group_manager *m, const struct group_entry *e, struct str deleted)
{
    saved_table_changed(&m->file, e ? write_config : NULL, e ? e->config : NULL, deleted);
}

void group_entry_delete(struct group_manager *m, struct group_entry *e)
{
    struct map *topics = map_del(&m->forbidden, e->g.name);
    if (topics)
        free_topics(topics);
    atomic_store(&e->g.deleted, true);
    change_order_delete(&m->file.order, &e->mark, e->g.name);
    m->live--;
    atomic_fetch_add(&m->withdrawn, 1);
}

struct group *group_known(struct group_manager *m, struct str name)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct group_entry *e = group_entry_find(m, name);
    pthread_rwlock_unlock(&m->file.lock);
    return e ? &e->g : group_lmq_find(m, name);
}

struct group *group_find(struct group_manager *m, struct str name)
{
    struct group *g = group_known(m, name);
    if (g)
        return g;
    const struct broker_conf *conf = m->conf;
    bool system = str_starts(name, STR_LIT("CID_RMQ_SYS_")) && (conf == NULL || conf->enableCreateSysGroup);
    if ((conf && !conf->autoCreateSubscriptionGroup && !system) || name_illegal(name, GROUP_NAME_MAX) ||
        group_is_lane(m, name))
        return NULL;
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = group_entry_find(m, name);
    bool made = e == NULL, full = made && !system && conf && m->live >= (size_t)conf->autoCreateMax;
    if (made && !full && (e = group_entry_set(m, &GROUP_CONFIG_DEFAULT(name))) != NULL)
        group_changed(m, e, STR_NULL);
    pthread_rwlock_unlock(&m->file.lock);
    if (full)
        LOG_LIMITED(
            LOG_WARN, "broker",
            "did not create the subscription group %.*s: consumers may create up to autoCreateMax=%d groups; an administrator can create it",
            STR_ARG(name), conf->autoCreateMax);
    if (e && made) {
        LOG(LOG_INFO, "broker", "created subscription group %.*s on its first use", STR_ARG(name));
        saved_table_save_soon(&m->file);
    }
    return e ? &e->g : NULL;
}

static struct group *put_group(struct group_manager *m, const struct group_config *c, bool alter, struct err *err)
{
    struct arena a = {0};
    struct group_config wanted = *c;
    struct group_entry *e = NULL;
    const char *why = name_illegal(c->name, GROUP_NAME_MAX);
    if (why) {
        err_set(err, EINVAL, "the group name '%.*s' %s", STR_ARG(c->name), why);
        return NULL;
    }
    pthread_rwlock_wrlock(&m->file.lock);
    const struct group_entry *now = group_entry_find(m, c->name);
    if (!alter || group_attributes_alter(&a, now ? now->config : NULL, c, &wanted, err) == 0) {
        e = group_entry_set(m, &wanted);
        if (e)
            group_changed(m, e, STR_NULL);
        else
            err_set(err, ENOMEM, "out of memory for the subscription group %.*s", STR_ARG(c->name));
    }
    pthread_rwlock_unlock(&m->file.lock);
    arena_free(&a);
    if (e == NULL)
        return NULL;
    saved_table_save_soon(&m->file);
    return &e->g;
}

struct group *group_put(struct group_manager *m, const struct group_config *c, struct err *err)
{
    return put_group(m, c, false, err);
}

struct group *group_alter(struct group_manager *m, const struct group_config *c, struct err *err)
{
    return put_group(m, c, true, err);
}

bool group_delete(struct group_manager *m, struct str name)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = group_entry_find(m, name);
    if (e) {
        group_entry_delete(m, e);
        group_changed(m, NULL, e->g.name);
    }
    pthread_rwlock_unlock(&m->file.lock);
    if (e)
        saved_table_save_soon(&m->file);
    return e != NULL;
}

/* ---- lanes ---- */

bool group_is_lane(struct group_manager *m, struct str name)
{
    pthread_rwlock_rdlock(&m->file.lock);
    const struct group_entry *e = map_get(&m->entries, name);
    pthread_rwlock_unlock(&m->file.lock);
    return e && atomic_load(&e->g.is_lane);
}

bool group_mark_lane(struct group_manager *m, struct str name)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = group_entry_of(m, name);
    if (e && e->config == NULL)
        atomic_store(&e->g.is_lane, true);
    pthread_rwlock_unlock(&m->file.lock);
    return e != NULL;
}

struct group *group_mark_base(struct group_manager *m, struct str name)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = group_entry_of(m, name);
    if (e)
        atomic_store(&e->g.in_lanes, true);
    pthread_rwlock_unlock(&m->file.lock);
    return e ? &e->g : NULL;
}

/* ---- forbidden ---- */

bool group_forbid(struct group_manager *m, struct str group, struct str topic, uintptr_t bits)
{
    struct map *topics = map_get(&m->forbidden, group);
    struct group_entry *e = group_entry_of(m, group);
    if (e == NULL || !change_order_add(&m->file.order, &e->mark))
        return false;
    if (bits == 0) {
        if (topics)
            map_del(topics, topic);
        if (topics && topics->count == 0)
            free_topics(map_del(&m->forbidden, group));
        return true;
    }
    atomic_fetch_add(&m->withdrawn, 1);
    topics = map_value(&m->forbidden, group, sizeof *topics);
    return topics && map_put(topics, topic, (void *)bits, NULL);
}

uintptr_t group_forbidden_bits(const struct group_manager *m, struct str group, struct str topic)
{
    const struct map *topics = map_get(&m->forbidden, group);
    return topics ? (uintptr_t)map_get(topics, topic) : 0;
}

bool group_forbidden(struct group_manager *m, struct str group, struct str topic)
{
    pthread_rwlock_rdlock(&m->file.lock);
    bool yes = m->forbidden.count && (group_forbidden_bits(m, group, topic) & FORBIDDEN_READ);
    pthread_rwlock_unlock(&m->file.lock);
    return yes;
}

uint32_t groups_withdrawn(const struct group_manager *m)
{
    return atomic_load_explicit(&m->withdrawn, memory_order_relaxed);
}

struct forbidden_change {
    struct str group, topic;
    uintptr_t bits;
};

static void write_forbidden_change(struct jw *w, const void *item)
{
    const struct forbidden_change *f = item;
    jw_object(w, JW("groupName", f->group), JW("forbiddenTopic", f->topic), JW("bits", f->bits));
}

void group_change_forbidden(struct group_manager *m, struct str group, struct str topic, uintptr_t bits)
{
    const struct forbidden_change f = {group, topic, bits};
    saved_table_changed(&m->file, write_forbidden_change, &f, STR_NULL);
    group_forbid(m, group, topic, bits);
}

void group_set_forbidden(struct group_manager *m, struct str group, struct str topic, bool forbidden)
{
    pthread_rwlock_wrlock(&m->file.lock);
    uintptr_t others = group_forbidden_bits(m, group, topic) & ~(uintptr_t)FORBIDDEN_READ;
    group_change_forbidden(m, group, topic, others | (forbidden ? FORBIDDEN_READ : 0));
    pthread_rwlock_unlock(&m->file.lock);
    saved_table_save_soon(&m->file);
}

/* ---- reading ---- */

struct group_config *group_config_of(struct group_manager *m, struct str name, struct arena *a)
{
    pthread_rwlock_rdlock(&m->file.lock);
    const struct group_entry *e = group_entry_find(m, name);
    struct group_config *copy = e ? group_config_copy(a, e->config) : NULL;
    pthread_rwlock_unlock(&m->file.lock);
    return copy;
}

static bool list_groups(const struct group_manager *m, struct arena *a, struct group_config_wrapper *out)
{
    struct map_slot *sorted = map_sorted(&m->entries);
    struct group_config *groups = arena_alloc(a, (m->live + 1) * sizeof *groups);
    bool listed = groups && (sorted || m->entries.count == 0);
    for (size_t i = 0; listed && i < m->entries.count; i++) {
        const struct group_entry *e = sorted[i].value;
        if (!atomic_load(&e->g.deleted))
            groups[out->group_count++] = *e->config;
    }
    out->groups = groups;
    free(sorted);
    return listed;
}

static bool list_forbidden(const struct group_manager *m, struct arena *a, struct group_config_wrapper *out)
{
    size_t count = 0;
    for (struct map_slot *s = NULL; (s = map_next(&m->forbidden, s));)
        count += ((const struct map *)s->value)->count;
    struct group_forbidden *list = arena_alloc(a, (count + 1) * sizeof *list);
    for (struct map_slot *s = NULL; list && (s = map_next(&m->forbidden, s));)
        for (struct map_slot *t = NULL; (t = map_next(s->value, t));)
            list[out->forbidden_count++] = (struct group_forbidden){s->key, t->key, (int64_t)(uintptr_t)t->value};
    out->forbidden = list;
    return list != NULL;
}

bool group_views(struct group_manager *m, struct arena *a, struct group_config_wrapper *out)
{
    *out = (struct group_config_wrapper){.data_version = m->file.version};
    return list_groups(m, a, out) && list_forbidden(m, a, out);
}

bool group_snapshot(struct group_manager *m, struct arena *a, struct group_config_wrapper *out)
{
    struct group_config *groups = NULL;
    struct group_forbidden *forbidden = NULL;
    pthread_rwlock_rdlock(&m->file.lock);
    bool copied = group_views(m, a, out);
    if (copied) {
        groups = arena_alloc(a, (out->group_count + 1) * sizeof *groups);
        forbidden = arena_alloc(a, (out->forbidden_count + 1) * sizeof *forbidden);
        copied = groups && forbidden;
    }
    for (size_t i = 0; copied && i < out->group_count; i++) {
        const struct group_config *c = group_config_copy(a, &out->groups[i]);
        copied = c != NULL;
        if (c)
            groups[i] = *c;
    }
    for (size_t i = 0; copied && i < out->forbidden_count; i++) {
        const struct group_forbidden *f = &out->forbidden[i];
        forbidden[i] = (struct group_forbidden){arena_str(a, f->group), arena_str(a, f->topic), f->bits};
    }
    pthread_rwlock_unlock(&m->file.lock);
    out->groups = groups;
    out->forbidden = forbidden;
    return copied;
}

void group_names(struct group_manager *m, struct arena *a, struct str **names, size_t *n)
{
    size_t count = 0;
    pthread_rwlock_rdlock(&m->file.lock);
    *names = arena_alloc(a, (m->live + 1) * sizeof **names);
    for (struct map_slot *s = NULL; *names && (s = map_next(&m->entries, s));) {
        const struct group_entry *e = s->value;
        if (!atomic_load(&e->g.deleted) && count < m->live)
            (*names)[count++] = e->g.name; /* the string lives as long as the manager */
    }
    pthread_rwlock_unlock(&m->file.lock);
    *n = count;
}

struct data_version group_version(struct group_manager *m)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct data_version v = m->file.version;
    pthread_rwlock_unlock(&m->file.lock);
    return v;
}
