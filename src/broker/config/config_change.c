/*
 * A change of the configuration, one at a time:
 *   1. Check all lines. One that is not allowed refuses them all.
 *   2. Set the keys that may change while the broker runs, and update copies of their values.
 *   3. Write all new values to the file for them, and keep the rest of its text (base/conf/properties_edit.c).
 *
 * If the file cannot be written, the caller gets the error, and the new values hold until the next restart.
 */
#include "broker/config/config_change.h"

#include "base/conf/conf_line.h"
#include "base/log.h"
#include "base/map.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/ha/replicas.h"
#include "broker/topic/topic_manager.h"
#include "net/limits/limit_rates.h"
#include "os/clock.h"
#include "os/saved_file.h"
#include "settings/settings.h"
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

/* Static, since a process has only one broker's configuration. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct data_version changes;

/* ---- functions for AT_ONCE_BY: they update copies of a value ---- */

/* Registers the broker again after a change of brokerPermission, with a new version, since routes contain the
 * permission. */
void config_permission_changed(void *server)
{
    struct broker *b = server;
    topic_version_next(b->topics);
    broker_register_soon(b);
}

/* Applies changed addresses, names or name servers of the broker. */
void config_registration_changed(void *server)
{
    struct broker *b = server;
    broker_address_changed(b);
    config_permission_changed(b);
}

void config_quotas_changed(void *server)
{
    struct broker *b = server;
    quotas_set(b->quotas, QUOTA_CLIENT, QUOTA_BYTES, b->conf->clientBytesPerSecond);
    quotas_set(b->quotas, QUOTA_CLIENT, QUOTA_REQUESTS, b->conf->clientRequestsPerSecond);
    quotas_set(b->quotas, QUOTA_ADDRESS, QUOTA_BYTES, b->conf->addressBytesPerSecond);
    quotas_set(b->quotas, QUOTA_ADDRESS, QUOTA_REQUESTS, b->conf->addressRequestsPerSecond);
    quotas_set(b->quotas, QUOTA_USER, QUOTA_BYTES, b->conf->userBytesPerSecond);
    quotas_set(b->quotas, QUOTA_USER, QUOTA_REQUESTS, b->conf->userRequestsPerSecond);
}

/* ---- change ---- */

/* Returns the table that has the key or, for the text of a refusal, the one with the most similar key. */
static const struct conf_table *table_of(struct str key)
{
    unsigned edits = SIMILAR_NOT;
    if (conf_find(&broker_conf_table, key))
        return &broker_conf_table;
    conf_similar(&broker_conf_table, key, &edits);
    return conf_find(&store_conf_table, key) || conf_similar(&store_conf_table, key, &edits) ? &store_conf_table
                                                                                             : &broker_conf_table;
}

/* Returns whether the value stands for one that the broker chooses when it starts: an empty name or address, or port
 * 0. */
static bool is_chosen_at_start(const struct conf_key *k, struct str value)
{
    int64_t number;
    return k->type == CONF_STR ? str_blank(value) : str_to_i64(str_trim(value), &number) && number == 0;
}

/* Returns whether a changed key takes effect only after a restart. With a controller this includes the broker's name
 * and address, by which controllers and other replicas know the broker. */
static bool needs_restart(const struct broker *b, const struct conf_key *k, struct str value)
{
    return k->when == CONF_AT_RESTART ||
           ((b->epochs || is_chosen_at_start(k, value)) && k->apply == config_registration_changed &&
            strcmp(k->name, "namesrvAddr") != 0);
}

/* Returns whether the key was set on the server's command line, which counts at the next start again. */
static bool is_fixed(const struct broker *b, const struct conf_key *k)
{
    return b->fixed && map_get(b->fixed, str_from(k->name));
}

static bool check_values(const struct broker_conf *conf, const struct properties *p, struct refusal *no)
{
    struct err err;
    for (size_t i = 0; i < p->count; i++)
        if (conf_is_protected(conf->configBlackList, p->items[i].key))
            return refuse(no, REFUSED_NO_PERMISSION, "Can not update config in black list.");
    for (size_t i = 0; i < p->count; i++)
        if (conf_check(table_of(p->items[i].key), p->items[i].key, p->items[i].value, &err) < 0)
            return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    return true;
}

static bool check_fixed(const struct broker *b, const struct properties *p, struct refusal *no)
{
    for (size_t i = 0; i < p->count; i++) {
        const struct conf_key *k = conf_find(table_of(p->items[i].key), p->items[i].key);
        if (is_fixed(b, k) && needs_restart(b, k, p->items[i].value))
            return refuse(no, REFUSED_SYSTEM_ERROR,
                          "%s takes effect at a start only, and there --set %s on the server's command line counts: "
                          "change it there",
                          k->name, k->name);
    }
    return true;
}

/* Appends whether a changed key takes effect now, after a restart, or never. */
static void tell(const struct broker *b, const struct property *p, struct buf *note)
{
    const struct conf_table *t = table_of(p->key);
    const struct conf_key *k = conf_find(t, p->key);
    struct err limit;
    if (note->len)
        buf_add_lit(note, "; ");
    if (conf_counts_as_limit(t, p->key, p->value, &limit))
        buf_printf(note, "%s, ", limit.text);
    else
        buf_printf(note, "%s: ", k->name);
    if (k->when == CONF_NEVER)
        buf_printf(note, "no effect on this broker, but saved in %s", b->config_path);
    else if (needs_restart(b, k, p->value))
        buf_printf(note, "saved in %s; takes effect at the next start", b->config_path);
    else if (is_fixed(b, k))
        buf_printf(note,
                   "in effect until the next start, when --set %s on the server's command line counts again: change it "
                   "there, too",
                   k->name);
    else
        buf_printf(note, "in effect now, and saved in %s", b->config_path);
}

/* Replaces a string. Other threads may still read the old text, so it is kept until the process ends. */
static int replace_text(void *conf, const struct conf_key *k, struct str value, struct err *err)
{
    static struct kept_text {
        struct kept_text *next;
        char *text;
    } * kept;
    struct kept_text *old = malloc(sizeof *old);
    char *text = str_dupz(value), **at = (char **)(void *)((char *)conf + k->offset);
    if (old == NULL || text == NULL) {
        free(old);
        free(text);
        return err_set(err, ENOMEM, "out of memory while setting %s", k->name);
    }
    *old = (struct kept_text){kept, __atomic_exchange_n(at, text, __ATOMIC_ACQ_REL)};
    kept = old;
    return 0;
}

static const struct conf_key *find_key(struct str key)
{
    const struct conf_key *k = conf_find(&broker_conf_table, key);
    return k ? k : conf_find(&store_conf_table, key);
}

bool config_may_be_secret(struct str key)
{
    const struct conf_key *k = find_key(key);
    return k == NULL || k->secret;
}

bool config_spreads(struct str key)
{
    return settings_key_spreads(find_key(key));
}

static int set(struct broker *b, const struct property *p, struct buf *note, struct err *err)
{
    const struct conf_table *t = table_of(p->key);
    const struct conf_key *k = conf_find(t, p->key);
    struct str value = config_may_be_secret(p->key) ? STR_LIT("***") : p->value;
    LOG(LOG_INFO, "broker", "configuration changed by an administrator: %.*s=%.*s", STR_ARG(p->key), STR_ARG(value));
    tell(b, p, note);
    if (needs_restart(b, k, p->value))
        return 0;
    if (t == &store_conf_table && store_update_conf(b->store, p->key, p->value, err) < 0)
        return -1;
    if (t == &broker_conf_table && k->type == CONF_STR && k->when == CONF_AT_ONCE) {
        if (replace_text(b->conf, k, str_trim(p->value), err))
            return -1;
    } else if (conf_set(t, t == &store_conf_table ? (void *)b->store_conf : b->conf, p->key, p->value, err) < 0) {
        return -1;
    }
    if (strcmp(k->name, "minInSyncReplicas") == 0)
        b->store_conf->follows_group_size = false;
    conf_apply(k, b);
    if (t == &store_conf_table) /* whose keys cannot name a function of the broker */
        replicas_recount(b->replicas);
    return 0;
}

static bool change(struct broker *b, const struct properties *p, struct buf *note, struct refusal *no)
{
    struct err err;
    if (!check_values(b->conf, p, no) || !check_fixed(b, p, no))
        return false;
    for (size_t i = 0; i < p->count; i++)
        if (set(b, &p->items[i], note, &err) < 0)
            return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    data_version_next(&changes, 0, clock_wall_ms());
    if (saved_file_change(b->config_path, p, &err) < 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    return true;
}

bool config_change(struct broker *b, const struct caller *c, struct str text, bool for_cluster, struct buf *note,
                   struct refusal *no)
{
    struct arena arena = {0};
    struct properties p;
    struct err err;
    bool done = false;
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    if (properties_parse(&arena, text, &p, &err) < 0) {
        refuse(no, REFUSED_SYSTEM_ERROR, "string2Properties error: %s", err.text);
    } else {
        for (size_t i = 0; i < p.count; i++)
            p.items[i].value = conf_plain_value(table_of(p.items[i].key), p.items[i].key, p.items[i].value, &arena);
        settings_begin(b->settings);
        pthread_mutex_lock(&lock);
        done = change(b, &p, note, no);
        pthread_mutex_unlock(&lock);
        if (settings_end(b->settings, done ? &p : NULL, for_cluster, &err))
            done = refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
        for (size_t i = 0; for_cluster && b->settings && i < p.count; i++)
            if (!config_spreads(p.items[i].key))
                buf_printf(note, "; a new or replaced machine does not get %.*s", STR_ARG(p.items[i].key));
    }
    arena_free(&arena);
    return done;
}

/* ---- keys that were set for the cluster on other brokers ---- */

static int take_open(void *b, const struct properties *p, struct err *err)
{
    struct buf note = {0};
    struct refusal no;
    pthread_mutex_lock(&lock);
    bool done = change(b, p, &note, &no);
    pthread_mutex_unlock(&lock);
    buf_free(&note);
    return done ? 0 : err_set(err, EINVAL, "%s", no.text);
}

/* Sets those keys, too, that take effect at a start only. */
static int take_closed(void *options, const struct properties *p, struct err *err)
{
    const struct broker_options *o = options;
    struct refusal no;
    int rc = check_values(o->conf, p, &no) ? 0 : err_set(err, EINVAL, "%s", no.text);
    pthread_mutex_lock(&lock);
    for (const struct property *one = p->items; rc == 0 && one < p->items + p->count; one++) {
        const struct conf_table *t = table_of(one->key);
        const struct conf_key *k = conf_find(t, one->key);
        void *conf = t == &store_conf_table ? (void *)o->store_conf : o->conf;
        LOG(LOG_INFO, "broker", "%s takes %s=%.*s from its cluster", o->conf->brokerName, k->name, STR_ARG(one->value));
        rc =
            k->type == CONF_STR ? replace_text(conf, k, one->value, err) : conf_set(t, conf, one->key, one->value, err);
    }
    pthread_mutex_unlock(&lock);
    return rc ? rc : saved_file_change(o->config_path, p, err);
}

void config_take_settings(struct broker_options *o, struct broker *b)
{
    if (b)
        settings_apply(o->settings, take_open, b);
    else
        settings_apply(o->settings, take_closed, o);
}

/* ---- the default that depends on the replica group ---- */

void config_follow_group_size(struct store_conf *c, struct broker *b, int64_t replicas)
{
    int32_t least = replicas < 3 ? 1 : (int32_t)(min_i64(replicas, REPLICAS_MAX) / 2 + 1);
    if (!c->follows_group_size || c->minInSyncReplicas == least)
        return;
    pthread_mutex_lock(&lock);
    if (c->follows_group_size) { /* an administrator may have set it meanwhile */
        LOG(LOG_INFO, "broker", "minInSyncReplicas is %d now, because the replica group has %lld replicas", least,
            (long long)replicas);
        c->minInSyncReplicas = least;
    }
    pthread_mutex_unlock(&lock);
    if (b)
        replicas_recount(b->replicas);
}

/* ---- printing ---- */

bool config_print(struct broker *b, const struct caller *c, struct buf *out, struct data_version *version,
                  struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    pthread_mutex_lock(&lock);
    if (changes.timestamp == 0)
        changes.timestamp = b->start_time;
    *version = changes;
    conf_print(&broker_conf_table, b->conf, out);
    conf_print(&store_conf_table, b->store_conf, out);
    pthread_mutex_unlock(&lock);
    return true;
}
