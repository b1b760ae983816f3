/*
 * Brokers report every key of their configuration, and Java's defaults are nearly all Crocket's, too. So the operator has set each
 * key whose value is not the default. The tables of keys tell which ones have no effect in Crocket and which exist only
 * in Crocket. Keys that need more explanation have rules below.
 */
#include "cli/migrate/migrate.h"

#include "base/need.h"
#include "broker/broker_conf.h"
#include "client/admin/access.h"
#include "store/store_conf.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static const struct known_difference {
    const char *key, *value;
    bool stops;
    const char *over, *over_mend; /* text and advice for a migration to Crocket; NULL: no difference */
    const char *back, *back_mend;
} rules[] = {
    {"enableDLegerCommitLog", "true", true, "a group of DLedger cannot change while it runs",
     "Convert its store: crocket help migration, The store of a DLedger group",
     "its members elect their master, which Java's cannot do with them",
     "Start Java's group with empty directories, and move the topics there"},
    {"authenticationEnabled", "true", false,
     "Java's broker keeps users and policies in RocksDB, which is not read here",
     "Copy them: crocket help migration, Users",
     "Java's broker does not read the users and policies that are kept here",
     "Copy them: crocket help migration, Users"},
    {"enableRetryTopicV2", "true", false, NULL, NULL,
     "Java's broker delivers the waiting retries of pops only with this setting, which is not its default",
     "Put it into the broker's file. Before RocketMQ 5.2, set it to false here and let those retries end first"},
    {"aclEnable", "true", false, "the files with accounts are used as they are, if the broker finds them",
     "Set rocketmqHome or ROCKETMQ_HOME to the folder above conf/plain_acl.yml", NULL, NULL},
    {"flushDiskType", "ASYNC_FLUSH", false,
     "a power failure can lose acknowledged messages. Here that is so only if the broker's file has this line",
     "Remove the line, so that each send waits for the disk. To keep Java's speed and risk, keep or add it", NULL,
     NULL},
};

/* ---- reporting findings ---- */

void finding(struct migrate_findings *f, bool stops, const char *mend, const char *fmt, ...)
{
    char text[1024];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    const char *kind = stops ? "STOPS" : "differs";
    output_cells(f->out, CELL(kind), CELL(text), CELL(mend));
    output_text(f->out, "%-8s %s\n         %s\n", kind, text, mend);
    f->stops += stops;
    f->differ += !stops;
}

/* Returns whether an earlier server in the list has the same value, so that the difference is already reported. */
static bool was_told(const struct fleet *fleet, const struct fleet_server *s, const char *key, struct str value)
{
    for (const struct fleet_server *before = fleet->servers; before < s; before++)
        if (!before->changed && !before->is_namesrv && str_eq(rmq_config_value(before->look->config, key), value))
            return true;
    return false;
}

/* Formats the servers that have the value: "broker-a 0 (192.0.2.10:10911) and 3 others". */
static const char *where(const struct fleet *fleet, const struct fleet_server *s, const char *key, struct str value,
                         char out[300])
{
    char name[256];
    int others = 0;
    for (const struct fleet_server *one = s + 1; one < fleet->servers + fleet->count; one++)
        others += !one->changed && !one->is_namesrv && str_eq(rmq_config_value(one->look->config, key), value);
    int n = snprintf(out, 300, "%s", server_text(s, name));
    if (others)
        snprintf(out + n, 300 - (size_t)n, " and %d other%s", others, others > 1 ? "s" : "");
    return out;
}

/* ---- differences by configuration key ---- */

struct defaults_table {
    const struct conf_table *keys;
    void *defaults;
};

static bool is_default(const struct defaults_table *t, const struct conf_key *k, struct str value)
{
    struct buf text = {0};
    conf_print_value(k, t->defaults, &text);
    bool same = str_eq(need_text(&text), value);
    buf_free(&text);
    return same;
}

/* Reports a key whose value is not the default. Ignores Java's numbers of threads, which depend on the machine and have
 * no effect in Crocket. */
static void check_key(struct migrate_findings *f, const struct fleet *fleet, const struct fleet_server *s,
                      const struct defaults_table *t, struct str name, struct str value)
{
    const struct conf_key *k = conf_find(t->keys, name);
    char place[300];
    struct err why;
    if (k == NULL || is_default(t, k, value) || was_told(fleet, s, k->name, value))
        return;
    where(fleet, s, k->name, value, place);
    value = k->secret ? STR_LIT("***") : value;
    if (fleet->back) {
        if (strstr(k->doc, "Crocket only"))
            finding(f, false, k->doc, "%s=%.*s of %s is unknown to Java's broker", k->name, STR_ARG(value), place);
    } else if (conf_check(t->keys, name, value, &why)) {
        finding(f, true, "Change it before, or see crocket help migration", "%s: %s", place, why.text);
    } else if (k->when == CONF_NEVER && k->part == NULL && k->subject != ABOUT_RESOURCES &&
               !str_starts(value, STR_LIT("org.apache.rocketmq.auth."))) {
        finding(f, false, k->doc, "%s=%.*s of %s has no effect here", k->name, STR_ARG(value), place);
    }
}

static void check_keys(struct migrate_findings *f, const struct fleet *fleet, const struct fleet_server *s,
                       const struct defaults_table *tables, size_t count)
{
    struct str rest = s->look->config, line, name;
    while (str_split(&rest, '\n', &line))
        if (str_split(&line, '=', &name) && !str_blank(line))
            for (size_t i = 0; i < count; i++)
                check_key(f, fleet, s, &tables[i], str_trim(name), str_trim(line));
}

/* ---- keys that need more explanation ---- */

static void check_rules(struct migrate_findings *f, const struct fleet *fleet, const struct fleet_server *s)
{
    char place[300];
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        const struct known_difference *r = &rules[i];
        const char *text = fleet->back ? r->back : r->over;
        struct str value = rmq_config_value(s->look->config, r->key);
        if (text && str_eqz(value, r->value) && !was_told(fleet, s, r->key, value))
            finding(f, r->stops, fleet->back ? r->back_mend : r->over_mend, "%s=%s of %s: %s", r->key, r->value,
                    where(fleet, s, r->key, value, place), text);
    }
}

/* Reports versions before 5.3: Crocket can open their stores, but replication with them has not been tested. */
static void check_version(struct migrate_findings *f, const struct fleet *fleet, const struct fleet_server *s)
{
    char text[40], name[256];
    int major, minor;
    snprintf(text, sizeof text, "%.*s", STR_ARG(kv_table_get(&s->look->state, STR_LIT("brokerVersionDesc"))));
    if (!fleet->back && sscanf(text, "V%d_%d", &major, &minor) == 2 && (major < 5 || (major == 5 && minor < 3)))
        finding(f, true,
                "Replace it while it may stop, as crocket help migration says (One broker), or update it to 5.3 "
                "or later before",
                "%s runs RocketMQ %d.%d", server_text(s, name), major, minor);
}

/* ---- availability of broker groups ---- */

static void check_group(struct migrate_findings *f, const struct fleet *fleet, const struct fleet_server *s)
{
    char name[256];
    if (fleet_needs(fleet, s) && !fleet_has_others(fleet, s) && !fleet_can_switch(fleet, s))
        finding(
            f, false,
            s->is_master
                ? "Add a second group to the cluster if they must not"
                : "Until it is back, set inSyncReplicas and minInSyncReplicas of its master to the copies that remain",
            "no other master takes messages: sends fail while %s is replaced", server_text(s, name));
    if (s->is_master && !fleet_has_slave(fleet, s->look->name))
        finding(f, false, "Add a slave if they must not wait",
                "%.*s has no slave: consumers of its messages wait while its master is replaced",
                STR_ARG(s->look->name));
    if (fleet_loses_users(fleet, s) && fleet->brokers.count == 1)
        finding(f, true, "Add a slave that runs Crocket: it copies them",
                "%s keeps its users in RocksDB, and no other broker has them", server_text(s, name));
}

void find_avoided(struct migrate_findings *found, struct rmq_client *c, const struct fleet *f)
{
    for (size_t i = 0; i < f->count; i++) {
        const struct fleet_server *s = &f->servers[i];
        if (s->is_master && takes_messages(s->look) && producers_avoid(c, s->look))
            finding(found, false, "If its replacement has to wait, run crocket admin addWritePerm -b with its name",
                    "the name servers send producers of %.*s to other masters", STR_ARG(s->look->name));
    }
}

/* ---- users and their permissions ---- */

/* Returns whether the server should have users. Slaves of Crocket copy them from their master; Java's slaves have
 * none. */
static bool has_users(const struct fleet *fleet, const struct fleet_server *s)
{
    return !s->is_namesrv && (s->is_master || (s->changed && !fleet->back)) &&
           str_eqz(rmq_config_value(s->look->config, "authenticationEnabled"), "true");
}

void find_users(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet)
{
    size_t *counts = need(calloc(fleet->count + 1, sizeof *counts)), most = 0;
    struct user_info *users;
    char name[256], mend[300];
    for (size_t i = 0; i < fleet->count; i++) {
        if (!has_users(fleet, &fleet->servers[i]) ||
            rmq_users(c, fleet->servers[i].look->address, STR_NULL, &users, &counts[i], IGNORED))
            counts[i] = SIZE_MAX;
        else if (counts[i] > counts[most] || counts[most] == SIZE_MAX)
            most = i;
    }
    for (size_t i = 0; i < fleet->count; i++) {
        const struct fleet_server *s = &fleet->servers[i], *from = &fleet->servers[most];
        if (!s->changed || counts[i] >= counts[most])
            continue;
        snprintf(mend, sizeof mend, "Run crocket admin copyUser -f %s -t %s, then copyAcl likewise",
                 from->look->address, s->look->address);
        finding(f, true,
                s->is_master
                    ? mend
                    : "It copies them within 10 s, if innerClientAuthenticationCredentials is the same as its master's",
                "%s knows %zu users, and %.*s %zu", server_text(s, name), counts[i], STR_ARG(from->look->name),
                counts[most]);
    }
    free(counts);
}

/* ---- controllers that elect masters ---- */

void find_controllers(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet)
{
    struct str all, one, config;
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++) {
        all = rmq_config_value(s->look->config, "controllerAddr");
        if (fleet->back || !s->elected || s->changed || was_told(fleet, s, "controllerAddr", all))
            continue;
        while (str_item(&all, ';', &one))
            if (rmq_controller_config(c, need(arena_strz(&c->arena, one)), &config, IGNORED) == 0 &&
                str_is_null(rmq_config_value(config, OWN_KEY)))
                finding(
                    f, true,
                    "Take over from Java's controllers while the brokers run: crocket help replicas, Replacing RocketMQ's controllers",
                    "%.*s, a controller of %.*s, is Java's", STR_ARG(one), STR_ARG(s->look->name));
    }
}

void find_differences(struct migrate_findings *f, const struct fleet *fleet)
{
    struct broker_conf broker = {0};
    struct store_conf store = {0};
    const struct defaults_table tables[] = {{&broker_conf_table, &broker}, {&store_conf_table, &store}};
    struct err err;
    need_ok(conf_defaults(&broker_conf_table, &broker, &err) == 0 &&
            conf_defaults(&store_conf_table, &store, &err) == 0);
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++)
        if (!s->changed && !s->is_namesrv) {
            check_version(f, fleet, s);
            check_rules(f, fleet, s);
            check_keys(f, fleet, s, tables, 2);
            check_group(f, fleet, s);
        }
    conf_free(&broker_conf_table, &broker);
    conf_free(&store_conf_table, &store);
}
