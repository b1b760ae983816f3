/*
 * "crocket migrate": migrates a running cluster from Java's servers to Crocket, or back. Each run of the command reads
 * the state of all servers (fleet.c), lists what will be different (differences.c), and prints the commands of the next
 * step (step.c) when the previous one has succeeded. It changes nothing itself, except with --change, which runs the
 * operator's command for each server (change.c).
 *
 * Name servers forget brokers that are down. So the operator has to give the number of servers, and each printed
 * command repeats it.
 */
#include "admin/option_rules.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/context/context.h"
#include "cli/migrate/migrate.h"
#include "cli/server/conf/strangers.h"
#include "client/admin/retained.h"
#include "client/tls_option.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { ANSWER_MS = 20000, CLIENTS_S = 35, BACK_S = 600, SERVERS_MAX = 100000 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "all name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {"c", "clusterName", "CLUSTER", false, "the cluster, if these name servers have several"},
    {NULL, "back", NULL, false, "from Crocket to Apache RocketMQ"},
    {NULL, DISCARD_RETAINED, NULL, false,
     "with --back: give up messages that are retained longer than fileReservedTime"},
    {NULL, RETRY_TOPIC_V2, NULL, false, "with --back: RocketMQ's brokers will run with enableRetryTopicV2=true"},
    {NULL, "servers", "N", false,
     "how many name servers and brokers there are: nothing continues while one is missing"},
    {NULL, "open-to", "LIST", false,
     "addresses or ranges that may connect to servers without users, or any (default $CROCKET_OPEN_TO); the commands of "
     "--check and --change get it in that variable"},
    {NULL, "check", "COMMAND", false,
     "shell command with the variables of --change that has to succeed for all servers first; it replaces the checks for "
     "openTo and certificates"},
    {NULL, "leave", "GROUP", false,
     "send the producers of this replica group to the others; returns when they have left"},
    {NULL, "change", "COMMAND", false,
     "replace all servers, one after the other: a shell command that stops the $SERVER (broker or namesrv) at $HOST, port $PORT, and "
     "starts that of $TO (crocket or java) over its directory $DATA: 'ssh $HOST ./replace $SERVER $PORT $TO $DATA'"},
    {NULL, "wait", "SECONDS", false,
     "with --leave and --change: time until all producers have the new route (default 35)"},
    {NULL, "timeout", "SECONDS", false, "with --change: time for a server to be back and in sync (default 600)"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

struct migration {
    struct args args;
    struct rmq_client client;
    struct aim aim;
    struct output out;
    struct fleet fleet;
    int64_t servers; /* number of servers in the cluster; 0: not given */
    int64_t clients_s, back_s;
    const char *open_to;           /* NULL: not given */
    char reach[2048], again[4096]; /* options that reach the name servers; command that continues the migration */
};

/* ---- options of the printed commands ---- */

static void add_option(struct migration *m, char *out, size_t size, const char *name)
{
    const char *value = args_get(&m->args, name);
    size_t len = strlen(out);
    struct buf quoted = {0};
    for (const char *c = value; c && *c; c++)
        buf_add_str(&quoted, *c == '\'' ? STR_LIT("'\\''") : str_make(c, 1));
    const struct str text = need_text(&quoted);
    if (value && *value)
        snprintf(out + len, size - len, " --%s '%.*s'", name, STR_ARG(text));
    else if (value)
        snprintf(out + len, size - len, " --%s", name);
    buf_free(&quoted);
}

static void describe(struct migration *m)
{
    size_t servers = m->servers ? (size_t)m->servers : m->fleet.count, len;
    const char *context = context_entered();
    if (context)
        snprintf(m->reach, sizeof m->reach, "--context '%s'", context); /* the context also has keys and certificates */
    else
        snprintf(m->reach, sizeof m->reach, "-n '%s'", m->client.namesrv);
    add_option(m, m->reach, sizeof m->reach, "tls");
    add_option(m, m->reach, sizeof m->reach, "tls-config");
    snprintf(m->again, sizeof m->again, "crocket migrate %s", m->reach);
    add_option(m, m->again, sizeof m->again, "clusterName");
    add_option(m, m->again, sizeof m->again, "back");
    add_option(m, m->again, sizeof m->again, DISCARD_RETAINED);
    add_option(m, m->again, sizeof m->again, RETRY_TOPIC_V2);
    add_option(m, m->again, sizeof m->again, "open-to");
    add_option(m, m->again, sizeof m->again, "check");
    len = strlen(m->again);
    snprintf(m->again + len, sizeof m->again - len, " --servers %zu", servers);
}

/* ---- printing servers and differences ---- */

static void tell_servers(struct migration *m)
{
    static const struct column columns[] = {{NULL, "server", 0},   {NULL, "address", 0}, {NULL, "brokerName", 0},
                                            {NULL, "brokerId", 0}, {NULL, "changed", 0}, {NULL, "next", 0}};
    const struct fleet_server *next = fleet_next(&m->fleet);
    char name[256];
    output_rows(&m->out, "servers", columns, 6);
    output_text(&m->out, "\n");
    for (size_t i = 0; i < m->fleet.count; i++) {
        const struct fleet_server *s = &m->fleet.servers[i];
        output_cells(&m->out, CELL(s->is_namesrv ? "namesrv" : "broker"), CELL(s->look->address), CELL(s->look->name),
                     CELL(s->look->id), CELL_BOOL(s->changed), CELL_BOOL(s == next));
        output_text(&m->out, "%-8s %s%s\n",
                    s->changed  ? "done"
                    : s == next ? "next"
                                : "",
                    server_text(s, name), s->is_master ? ", master" : "");
    }
    output_table_end(&m->out);
}

/* Only a command on a server's machine sees the file and the options of its next start, so its verdict counts instead. */
static void check_starts(struct migration *m, struct migrate_findings *found)
{
    const char *command = args_get(&m->args, "check");
    if (command)
        find_failed_checks(found, &m->fleet, command);
    if (m->aim.back || m->fleet.changed == m->fleet.count)
        return;
    if (command == NULL && m->open_to == NULL)
        find_strangers(found, &m->fleet);
    if (command == NULL)
        find_certificates(found, &m->client, &m->fleet);
    find_untrusted(found, &m->fleet);
}

static int tell_differences(struct migration *m)
{
    static const struct column columns[] = {{NULL, "kind", 0}, {NULL, "text", 0}, {NULL, "mend", 0}};
    struct migrate_findings found = {.out = &m->out};
    output_rows(&m->out, "differences", columns, 3);
    check_starts(m, &found);
    find_differences(&found, &m->fleet);
    find_controllers(&found, &m->client, &m->fleet);
    find_avoided(&found, &m->client, &m->fleet);
    find_users(&found, &m->client, &m->fleet);
    if (m->fleet.changed < m->fleet.count)
        find_topics(&found, &m->client, &m->fleet);
    find_subscriptions(&found, &m->client, &m->fleet);
    if (m->aim.back)
        find_losses(&found, &m->client, &m->fleet, args_has(&m->args, DISCARD_RETAINED));
    if (m->aim.back && !args_has(&m->args, RETRY_TOPIC_V2))
        find_retries(&found, &m->client, &m->fleet);
    output_table_end(&m->out);
    return found.stops;
}

/* ---- running the command ---- */

static int leave(struct migration *m, const char *group, struct err *err)
{
    const struct look *master = fleet_master(&m->fleet, str_from(group));
    if (master == NULL)
        return err_set(err, ENOENT, "%s has no master now", group);
    if (!fleet_has_others(&m->fleet, fleet_find(&m->fleet, master->address)))
        return err_set(err, EAGAIN, "no other master takes messages: producers have to stay at %s", group);
    if (producers_leave(&m->client, master, m->clients_s, err))
        return -1;
    return output_line(&m->out, "producers use the other masters, until %s registers again", group);
}

static int lead(struct migration *m, struct err *err)
{
    const char *command = args_get(&m->args, "change"), *group = args_get(&m->args, "leave");
    if (fleet_look(&m->fleet, &m->aim, err))
        return -1;
    if (group)
        return leave(m, group, err);
    describe(m);
    output_text(&m->out, "%zu of %zu servers run %s\n", m->fleet.changed, m->fleet.count,
                m->aim.back ? "Java" : "Crocket");
    int stops = tell_differences(m);
    tell_servers(m);
    fflush(stdout);
    const struct fleet_server *next = fleet_next(&m->fleet);
    if (m->servers && fleet_is_whole(&m->fleet, (size_t)m->servers, err))
        return -1;
    if (next == NULL)
        return 0;
    if (stops)
        return err_set(err, ENOTSUP, "what STOPS the change has to be settled first");
    if (m->servers == 0 && command)
        return err_set(err, ARGS_WRONG,
                       "--change needs --servers, so that it notices a missing one. If these are all: --servers %zu",
                       m->fleet.count);
    if (m->servers == 0) {
        output_text(&m->out, "\nIf these are all your servers, this prints the first step:\n\n  %s\n", m->again);
        return 0;
    }
    bool discards = m->aim.back && args_has(&m->args, DISCARD_RETAINED);
    if (discards && give_up_retained(&m->client, &m->fleet, err))
        return -1;
    if (command)
        return change_all(&(struct change_conf){&m->aim, &m->out, command, (size_t)m->servers, m->clients_s, m->back_s},
                          &m->fleet, err);
    if (fleet_in_sync(&m->fleet, err))
        return -1;
    struct step step = {&m->out,   &m->fleet, m->reach, m->again, discards, args_has(&m->args, RETRY_TOPIC_V2),
                        m->open_to};
    step_tell(&step, next);
    return 0;
}

static const struct option_rule rules[] = {
    {"change", .not_with = "--leave"},
    {DISCARD_RETAINED, .only = "--back"},
    {"open-to", .not_with = "--back --leave"},
    {"check", .not_with = "--leave"},
    {"leave", .once = true},
    {"wait", .only = "--leave --change"},
    {"timeout", .only = "--change"},
    {RETRY_TOPIC_V2, .only = "--back"},
    {0},
};

static int read_open_to(struct migration *m, struct err *err)
{
    const char *given = args_get(&m->args, "open-to"), *check = args_get(&m->args, "check");
    const char *list = given ? given : getenv("CROCKET_OPEN_TO");
    if (check && str_blank(str_from(check)))
        return err_set(err, ARGS_WRONG, "--check is empty; give a shell command");
    if (str_blank(str_from(list)))
        return given ? err_set(err, ARGS_WRONG, "--open-to is empty; give addresses") : 0;
    if (strangers_check_list(list, err)) {
        err->code = ARGS_WRONG;
        return -1;
    }
    m->open_to = list;
    return given && setenv("CROCKET_OPEN_TO", given, 1) ? err_sys(err, errno, "cannot set CROCKET_OPEN_TO") : 0;
}

static int begin_migration(struct migration *m, struct err *err)
{
    m->clients_s = CLIENTS_S;
    m->back_s = BACK_S;
    if (option_rules_check(&m->args, rules, err) || args_i64(&m->args, "wait", 0, 3600, &m->clients_s, err) ||
        args_i64(&m->args, "timeout", 1, 86400, &m->back_s, err) ||
        args_i64(&m->args, "servers", 1, SERVERS_MAX, &m->servers, err) || read_open_to(m, err) ||
        tls_option_use(&m->args, err))
        return -1;
    m->aim = (struct aim){&m->client, args_get(&m->args, "clusterName"), args_has(&m->args, "back")};
    return rmq_init(&m->client, args_get(&m->args, "namesrvAddr"), ANSWER_MS, err);
}

int cmd_migrate(int argc, char **argv)
{
    static struct migration m;
    struct err err;
    int code = cmd_options(
        &m.args, "crocket migrate [OPTIONS]",
        "Migrates a running cluster from Apache RocketMQ to Crocket, or back: says what will be different, and prints the\n"
        "commands that replace the next server. After each step run the command that it printed last. It changes nothing\n"
        "without --leave, --change and --" DISCARD_RETAINED ".\n"
        "Exit code 1: something stops the change, a server is missing, or one is not in sync yet.",
        false, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (begin_migration(&m, &err))
        return cmd_fail(&err);
    output_begin(&m.out, args_has(&m.args, "json"));
    int rc = lead(&m, &err);
    output_finish(&m.out);
    fleet_free(&m.fleet);
    rmq_free(&m.client);
    return rc ? cmd_fail(&err) : 0;
}
