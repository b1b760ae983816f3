/*
 * Commands for the configuration of brokers and name servers, the key-value table, and the write permission of brokers.
 */
#include "admin/admin_int.h"
#include "base/conf/properties.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/pinned.h"
#include "client/shared_settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static const struct column config_columns[] = {{"#Addr", "addr", -24}, {"#Key", "key", -50}, {"#Value", "value", -20}};

void admin_config_begin(struct admin *a)
{
    output_rows(&a->out, "config", config_columns, 3);
}

int admin_print_config(struct admin *a, const char *headline, const char *address, struct str text, struct err *err)
{
    struct properties p;
    struct err why;
    if (properties_parse(&a->client.arena, text, &p, &why))
        return err_set(err, EPROTO, "the configuration of %s cannot be read: %s", address, why.text);
    if (p.count)
        qsort(p.items, p.count, sizeof *p.items, str_order);
    output_text(&a->out, "============%s%s============\n", headline, address);
    for (size_t i = 0; i < p.count; i++) {
        output_cells(&a->out, CELL(address), CELL(p.items[i].key), CELL(p.items[i].value));
        output_text(&a->out, "%-50.*s=  %.*s\n", STR_ARG(p.items[i].key), STR_ARG(p.items[i].value));
    }
    output_text(&a->out, "\n");
    return 0;
}

/* ---- configuration of brokers ---- */

static const struct arg_option get_options[] = {{OPT_BROKER}, {OPT_CLUSTER}};

static int get_broker_config(struct admin *a, struct err *err)
{
    struct rmq_brokers brokers;
    const char *headline = args_has(&a->args, "brokerAddr") ? "" : "Master: ";
    if (admin_brokers(a, false, &brokers, err))
        return -1;
    admin_config_begin(a);
    for (size_t i = 0; i < brokers.count; i++) {
        const char *address = brokers.items[i].address;
        struct str text;
        if (rmq_broker_config(&a->client, address, &text, err) || admin_print_config(a, headline, address, text, err))
            return -1;
    }
    return output_table_end(&a->out);
}

static const struct arg_option update_options[] = {
    {OPT_BROKER},
    {OPT_CLUSTER},
    {"a", "updateAllBroker", "BOOL", false,
     "true, with -c: slaves too (default: masters, and slaves that may become master)"},
    {"k", "key", "KEY", true, "configuration key"},
    {"v", "value", "VALUE", true, "its new value"},
};

/* Prints the broker's note about when a changed key takes effect. */
static void print_note(struct admin *a, struct str note)
{
    if (note.len)
        output_line(&a->out, "%.*s", STR_ARG(note));
}

static int update_config_on(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    struct str note;
    const char *key = admin_option(a, "key"), *value = args_get(&a->args, "value");
    if (admin_option(a, "brokerAddr") ? rmq_update_broker_config(&a->client, b->address, key, value, &note, err)
                                      : rmq_update_cluster_config(&a->client, b->address, key, value, &note, err))
        return -1;
    output_done(&a->out, b->address, "update broker config success, %s", b->address);
    print_note(a, note);
    return 0;
}

/* Returns whether a change of a master's configuration must be sent to its slaves, too: with --updateAllBroker, and if
 * controllers elect the master, as a slave can become master. */
static bool needs_slaves(struct admin *a, const struct broker_data *b)
{
    struct str config;
    if (admin_flag(a, "updateAllBroker", false))
        return true;
    for (size_t i = 0; i < b->addr_count; i++) /* the first one that responds; the change will fail for the others */
        if (rmq_broker_config(&a->client, need(arena_strz(&a->client.arena, b->addrs[i].addr)), &config, IGNORED) == 0)
            return str_eqz(rmq_config_value(config, "enableControllerMode"), "true");
    return false;
}

static int add_slaves(struct admin *a, struct rmq_brokers *brokers, struct err *err)
{
    struct cluster_info info;
    size_t count = brokers->count;
    if (rmq_cluster(&a->client, &info, err))
        return -1;
    struct rmq_broker *items =
        need(arena_calloc(&a->client.arena, (count + cluster_info_count(&info)) * sizeof *items));
    if (count)
        memcpy(items, brokers->items, count * sizeof *items);
    brokers->items = items;
    for (const struct broker_data *b = info.brokers; b < info.brokers + info.broker_count; b++) {
        if (b->addr_count == 0 || !cluster_info_has(&info, admin_text(a, "clusterName"), b->broker_name))
            continue;
        const char *master = "";
        for (size_t i = 0; i < count; i++)
            master = str_eq(items[i].name, b->broker_name) ? items[i].address : master;
        if (!needs_slaves(a, b)) {
            if (*master && b->addr_count > 1)
                fprintf(stderr, "crocket: warning: the slaves of %.*s keep their value: -a true changes them, too\n",
                        STR_ARG(b->broker_name));
            continue;
        }
        for (size_t k = 0; k < b->addr_count; k++)
            if (!str_eqz(b->addrs[k].addr, master))
                items[brokers->count++] =
                    (struct rmq_broker){need(arena_strz(&a->client.arena, b->addrs[k].addr)), b->broker_name};
    }
    return 0;
}

/* It needs no master: a group may get one only through a lower minInSyncReplicas. */
static int update_broker_config(struct admin *a, struct err *err)
{
    struct rmq_brokers brokers = {0};
    if (admin_brokers(a, false, &brokers, err) && err->code != ENOENT)
        return -1;
    const struct err no_master = *err;
    if (admin_option(a, "brokerAddr") == NULL && add_slaves(a, &brokers, err))
        return -1;
    if (brokers.count == 0) {
        *err = no_master;
        return -1;
    }
    return admin_change_each(a, &brokers, update_config_on, NULL, err);
}

/* ---- configuration of name servers ---- */

static int get_namesrv_config(struct admin *a, struct err *err)
{
    struct str rest = str_from(a->client.namesrv), text;
    admin_config_begin(a);
    for (const char *address; (address = rmq_next_namesrv(&a->client, &rest));)
        if (rmq_namesrv_config(&a->client, address, &text, err) || admin_print_config(a, "", address, text, err))
            return -1;
    return output_table_end(&a->out);
}

static const struct arg_option key_value_options[] = {
    {"k", "key", "KEY", true, "configuration key"},
    {"v", "value", "VALUE", true, "its new value"},
};

static int update_namesrv_config(struct admin *a, struct err *err)
{
    const char *key = admin_option(a, "key"), *value = args_get(&a->args, "value");
    const char *namesrv = admin_option(a, "namesrvAddr");
    struct str rest = str_from(a->client.namesrv), note = STR_NULL;
    struct rmq_tally t = {RMQ_NAMESRVS_UNCHANGED};
    for (const char *address; (address = rmq_next_namesrv(&a->client, &rest));)
        rmq_tally(&a->client, &t, &(struct rmq_broker){address},
                  rmq_update_namesrv_config(&a->client, address, key, value, &note, &t.why));
    if (rmq_tally_end(&t, err))
        return -1;
    output_line(&a->out, "update name server config success!%s",
                namesrv ? arena_printf(&a->client.arena, "[%s]", namesrv) : "");
    output_line(&a->out, "%s : %s", key, value);
    print_note(a, note);
    return 0;
}

/* ---- key-value table of the name servers ---- */

static const struct arg_option put_options[] = {
    {"s", "namespace", "NAME", true, "namespace of the key"},
    {"k", "key", "KEY", true, "key"},
    {"v", "value", "VALUE", true, "value"},
};

/* A null value removes the key. */
static int write_kv(struct admin *a, struct str value, struct err *err)
{
    const char *space = admin_option(a, "namespace");
    const struct str key = admin_text(a, "key");
    if (strcmp(space, ORDER_NAMESPACE) == 0)
        return rmq_set_pinned(&a->client, key, value, PINNED_BY_HAND, err);
    return str_is_null(value) ? rmq_delete_kv(&a->client, space, key, err)
                              : rmq_put_kv(&a->client, space, key, value, err);
}

static int update_kv(struct admin *a, struct err *err)
{
    if (write_kv(a, str_from(args_get(&a->args, "value")), err))
        return -1;
    return output_line(&a->out, "create or update kv config to namespace success.");
}

static const struct arg_option delete_options[] = {
    {"s", "namespace", "NAME", true, "namespace of the key"},
    {"k", "key", "KEY", true, "key"},
};

static int delete_kv(struct admin *a, struct err *err)
{
    if (write_kv(a, STR_NULL, err))
        return -1;
    return output_line(&a->out, "delete kv config from namespace success.");
}

/* ---- write permission of brokers ---- */

static const struct arg_option perm_options[] = {{"b", "brokerName", "NAME", true, "name of the broker"}};

static int set_write_perm(struct admin *a, struct err *err)
{
    bool writable = a->command->variant;
    const char *broker = admin_option(a, "brokerName");
    struct rmq_tally t = {RMQ_NAMESRVS_UNCHANGED};
    struct str rest = str_from(a->client.namesrv);
    for (const char *address; (address = rmq_next_namesrv(&a->client, &rest));) {
        int32_t topics = 0;
        if (rmq_tally(&a->client, &t, &(struct rmq_broker){address},
                      rmq_set_write_perm(&a->client, address, str_from(broker), writable, &topics, &t.why)))
            output_done(&a->out, address, "%s write perm of broker[%s] in name server[%s] OK, %d",
                        writable ? "add" : "wipe", broker, address, topics);
    }
    return rmq_tally_end(&t, err);
}

static const struct admin_command commands[] = {
    {"getBrokerConfig", "show the configuration of brokers", OPTIONS(get_options), get_broker_config},
    {"updateBrokerConfig", "change a configuration key of running brokers", OPTIONS(update_options),
     update_broker_config, .changes = CHANGES_BROKER_KEY},
    {"getNamesrvConfig", "show the configuration of the name servers", NULL, 0, get_namesrv_config},
    {"updateNamesrvConfig", "change a configuration key of the name servers", OPTIONS(key_value_options),
     update_namesrv_config, .changes = CHANGES_NAMESRV_KEY},
    {"updateKvConfig", "set a key in the name servers' key-value table", OPTIONS(put_options), update_kv,
     .changes = CHANGES_SERVERS},
    {"deleteKvConfig", "delete a key from the name servers' key-value table", OPTIONS(delete_options), delete_kv,
     .changes = CHANGES_SERVERS},
    {"wipeWritePerm", "make all topics of a broker read-only", OPTIONS(perm_options), set_write_perm,
     .changes = CHANGES_SERVERS},
    {"addWritePerm", "make the topics of a broker writable again", OPTIONS(perm_options), set_write_perm,
     .variant = true, .changes = CHANGES_SERVERS},
};
const struct admin_table admin_config_commands = ADMIN_TABLE(commands);
