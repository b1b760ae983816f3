/*
 * Prints the commands that replace a server. They are joined by &&, so each one runs only after the previous one has
 * succeeded. "mqshutdown PORT" returns when the old server has ended, so two servers never open the same directory. The
 * directories and name servers in the commands come from the server's own configuration.
 */
#include "cli/migrate/migrate.h"

#include "base/need.h"
#include "client/admin/retained.h"

#include <stdarg.h>
#include <stdio.h>

/* Prints a command. on: host on which to run it; "": the operator's machine. then: text after the command that joins it
 * with the next one, such as " &&". */
static void command(struct step *t, struct str on, const char *then, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
static void command(struct step *t, struct str on, const char *then, const char *fmt, ...)
{
    char text[4096];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    output_cells(t->out, CELL(on), CELL(text));
    output_text(t->out, "  %s%s\n", text, then);
}

static struct str told(const struct fleet_server *s, const char *key)
{
    return rmq_config_value(s->look->config, key);
}

/* ---- commands for a broker ---- */

/* Gives each consume queue its own files, as Java's broker expects. Otherwise it would rebuild all queues from the
 * commit log. */
static void stop_sharing(struct step *t, const struct fleet_server *s, struct str on)
{
    struct str data = told(s, "storePathRootDir"), log = told(s, "storePathCommitLog"),
               old = told(s, "readOnlyCommitLogStorePaths"), size = told(s, "mappedFileSizeConsumeQueue");
    char options[2400] = "";
    if (!str_blank(old)) /* without the older directories, the queues would lose their oldest messages */
        snprintf(options, sizeof options, " --commitlog '%.*s%s,%.*s'", STR_ARG(str_blank(log) ? data : log),
                 str_blank(log) ? "/commitlog" : "", STR_ARG(old));
    else if (!str_blank(log))
        snprintf(options, sizeof options, " --commitlog '%.*s'", STR_ARG(log));
    if (!str_blank(size) && !str_eqz(size, "6000000"))
        snprintf(options + strlen(options), sizeof options - strlen(options), " --queue-size %.*s", STR_ARG(size));
    /* A step is printed only if its master retains nothing that is wanted, but a slave may still have such files. */
    if (t->discards_retained || kv_table_i64(&s->look->state, "retainedBytes") > 0)
        snprintf(options + strlen(options), sizeof options - strlen(options), " --" DISCARD_RETAINED);
    command(t, on, " &&", "{ [ ! -e '%.*s/sharedqueues' ] || crocket store unshare%s '%.*s'; }", STR_ARG(data), options,
            STR_ARG(data));
}

/* Copies the users from a replaced slave, which got them from Java's master. Crocket cannot read them from the master's
 * RocksDB. */
static void copy_users(struct step *t, const struct fleet_server *s, struct str on)
{
    for (const struct fleet_server *from = t->fleet->servers; from < t->fleet->servers + t->fleet->count; from++)
        if (from->changed && !from->is_namesrv && !from->is_master && str_eq(from->look->name, s->look->name)) {
            command(t, on, " &&", "scp -p '%.*s:%.*s/config/access.*' '%.*s/config/'",
                    STR_ARG(address_host(str_from(from->look->address))), STR_ARG(told(from, "storePathRootDir")),
                    STR_ARG(told(s, "storePathRootDir")));
            return;
        }
}

static void copy_users_later(struct step *t, const struct fleet_server *s)
{
    const struct fleet_server *from = t->fleet->servers, *end = from + t->fleet->count;
    while (from < end && (from == s || !from->is_master))
        from++;
    if (from == end)
        return;
    output_text(t->out, "\nThen here, at once, because it refuses clients until it has its users:\n\n");
    command(t, STR_LIT(""), " &&", "crocket admin copyUser %s -f %s -t %s", t->reach, from->look->address,
            s->look->address);
    command(t, STR_LIT(""), "", "crocket admin copyAcl %s -f %s -t %s", t->reach, from->look->address,
            s->look->address);
}

/* ---- the new server ---- */

/* Prints the command that starts Crocket. more: a further option, with a space before it. */
static void start_crocket(struct step *t, const struct fleet_server *s, struct str on, const char *more,
                          const char *then)
{
    struct str namesrvs = told(s, "namesrvAddr"), table = told(s, "kvConfigPath");
    struct buf line = {0};
    if (s->is_namesrv)
        buf_printf(&line, "mqnamesrv -c FILE");
    else
        buf_printf(&line, "mqbroker -c FILE --data '%.*s'", STR_ARG(told(s, "storePathRootDir")));
    if (s->is_namesrv && !str_blank(table))
        buf_printf(&line, " --set kvConfigPath='%.*s'", STR_ARG(table));
    if (!s->is_namesrv && !str_blank(namesrvs))
        buf_printf(&line, " -n '%.*s'", STR_ARG(namesrvs));
    if (t->open_to && start_needs_open_to(s))
        buf_printf(&line, " --open-to '%s'", t->open_to);
    const struct str text = need_text(&line);
    command(t, on, then, "crocket %.*s%s", STR_ARG(text), more);
    buf_free(&line);
}

static void start_java(struct step *t, const struct fleet_server *s, struct str on)
{
    struct str namesrvs = told(s, "namesrvAddr");
    char register_at[1200] = "";
    if (s->is_namesrv) {
        command(t, on, "", "$ROCKETMQ_HOME/bin/mqnamesrv -c FILE");
        output_text(t->out, "\nFILE must have kvConfigPath=%.*s\n", STR_ARG(told(s, "kvConfigPath")));
        return;
    }
    if (!str_blank(namesrvs))
        snprintf(register_at, sizeof register_at, " -n '%.*s'", STR_ARG(namesrvs));
    command(t, on, "", "$ROCKETMQ_HOME/bin/mqbroker -c FILE%s", register_at);
    output_text(t->out, "\nFILE must have storePathRootDir=%.*s%s\n", STR_ARG(told(s, "storePathRootDir")),
                t->has_retry_topic_v2 ? " and enableRetryTopicV2=true" : "");
}

/* ---- commands for the next server ---- */

static void replace(struct step *t, const struct fleet_server *s)
{
    const char *colon = strrchr(s->look->address, ':');
    struct str on = address_host(str_from(s->look->address));
    char name[256];
    output_text(t->out, "\nReplace %s.\n", server_text(s, name));
    if (fleet_needs(t->fleet, s) && fleet_has_others(t->fleet, s)) {
        output_text(t->out, "\nHere, to send producers to the other masters. Go on when it has returned:\n\n");
        command(t, STR_LIT(""), "", "crocket migrate %s --leave '%.*s'", t->reach, STR_ARG(s->look->name));
    }
    output_text(
        t->out,
        "\nOn %.*s, as the user that it runs as, with its configuration file as FILE, and all other options that it has\n"
        "now%s:\n\n",
        STR_ARG(on), s->is_namesrv ? "" : ", such as --enable-proxy");
    if (!t->fleet->back)
        start_crocket(t, s, on, " --check-config", " &&");
    command(t, on, " &&", "crocket mqshutdown %s", colon ? colon + 1 : "PORT");
    if (fleet_loses_users(t->fleet, s))
        copy_users(t, s, on);
    if (!s->is_namesrv && t->fleet->back)
        stop_sharing(t, s, on);
    if (t->fleet->back)
        start_java(t, s, on);
    else
        start_crocket(t, s, on, "", "");
    if (fleet_loses_users(t->fleet, s) && !fleet_has_slave(t->fleet, s->look->name))
        copy_users_later(t, s);
}

void step_tell(struct step *t, const struct fleet_server *s)
{
    static const struct column columns[] = {{NULL, "on", 0}, {NULL, "command", 0}};
    output_rows(t->out, "commands", columns, 2);
    if (fleet_can_switch(t->fleet, s)) {
        output_text(t->out, "\nMake another broker the master, so that this one can be replaced:\n\n");
        command(t, STR_LIT(""), "", "crocket admin switchMaster %s -b '%.*s'", t->reach, STR_ARG(s->look->name));
    } else {
        replace(t, s);
    }
    output_text(t->out, "\nThen continue:\n\n");
    command(t, STR_LIT(""), "", "%s", t->again);
    output_table_end(t->out);
}
