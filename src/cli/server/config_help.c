/* Prints help about configuration keys. All texts are generated from the tables of keys (*_conf.def), so a new key
 * needs no change in this file. */
#include "cli/server/config_help.h"

#include "base/wrap.h"
#include "broker/broker_conf.h"
#include "cli/server/container_conf.h"
#include "controller/controller_conf.h"
#include "namesrv/namesrv_conf.h"
#include "net/tls/tls_conf.h"
#include "sdk/client_conf.h"
#include "store/store_conf.h"

#include <inttypes.h>

enum { WIDTH = 100 };

static const struct documented_conf {
    const char *server, *command;
    const struct conf_table *table;
} sources[] = {
    {"broker", "updateBrokerConfig", &broker_conf_table},
    {"broker", "updateBrokerConfig", &store_conf_table},
    {"name server", "updateNamesrvConfig", &namesrv_conf_table},
    {"controller", "updateControllerConfig", &controller_conf_table},
    {"container", "updateBrokerConfig", &container_conf_table},
    {"every server", "", &tls_conf_table},
};
enum { SOURCES = sizeof sources / sizeof sources[0] };

static const char *const subjects[CONF_SUBJECTS] = {
    [ABOUT_ADDRESSES] = "Names and addresses",
    [ABOUT_REGISTRATION] = "Registration with name servers",
    [ABOUT_ROUTES] = "Routes",
    [ABOUT_TOPICS] = "Topics and groups",
    [ABOUT_SENDING] = "Sending",
    [ABOUT_PULLING] = "Consuming",
    [ABOUT_POPPING] = "Consuming by pop",
    [ABOUT_GRPC] = "gRPC clients",
    [ABOUT_FILTERING] = "Filtering",
    [ABOUT_FILTER_SERVERS] = "Filter servers",
    [ABOUT_DELAYS] = "Delayed messages",
    [ABOUT_TRANSACTIONS] = "Transactions",
    [ABOUT_TRACING] = "Message traces",
    [ABOUT_FILES] = "Files",
    [ABOUT_FLUSHING] = "Flushing",
    [ABOUT_DISK_SPACE] = "Disk space",
    [ABOUT_RECOVERY] = "Recovery and checksums",
    [ABOUT_INDEX] = "Queries by search key",
    [ABOUT_COMPACTION] = "Compaction topics",
    [ABOUT_TIERED_STORAGE] = "Tiered storage",
    [ABOUT_LIGHT_QUEUES] = "Light message queues",
    [ABOUT_REPLICATION] = "Replication",
    [ABOUT_RESOURCES] = "Threads and connections",
    [ABOUT_ACCESS] = "Access control",
    [ABOUT_TLS] = "Encrypted connections",
    [ABOUT_ADMINISTRATION] = "Administration",
};

/* ---- formatting the properties of a key ---- */

/* Adds " (1 GiB)" after a number that is hard to read. */
static void add_readable(struct buf *out, int64_t n, const char *unit)
{
    static const struct {
        const char *unit;
        int64_t from, size;
        const char *name;
    } names[] = {
        {"bytes", 1 << 30, 1 << 30, "GiB"}, {"bytes", 1 << 20, 1 << 20, "MiB"}, {"bytes", 65536, 1 << 10, "KiB"},
        {"ms", 86400000, 86400000, "d"},    {"ms", 3600000, 3600000, "h"},      {"ms", 60000, 60000, "min"},
        {"ms", 10000, 1000, "s"},           {"seconds", 86400, 86400, "d"},     {"seconds", 3600, 3600, "h"},
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(unit, names[i].unit) == 0 && n >= names[i].from && n % names[i].size == 0) {
            buf_printf(out, " (%" PRId64 " %s)", n / names[i].size, names[i].name);
            return;
        }
    }
}

static void add_default(struct buf *out, const struct conf_key *k)
{
    switch (k->type) {
    case CONF_BOOL:
        buf_printf(out, "%s", k->def ? "true" : "false");
        break;
    case CONF_STR:
        buf_printf(out, "%s", k->def_text ? k->def_text : "");
        break;
    case CONF_ENUM:
        buf_printf(out, "%s", k->words[k->def]);
        break;
    default:
        buf_printf(out, "%" PRId64, k->def);
        add_readable(out, k->def, k->unit);
    }
}

static void add_limits(struct buf *out, const struct conf_key *k)
{
    bool low = k->min > (k->type == CONF_I32 ? INT32_MIN : INT64_MIN),
         high = k->max < (k->type == CONF_I32 ? INT32_MAX : INT64_MAX / 2);
    if (low && high)
        buf_printf(out, "%" PRId64 " to %" PRId64, k->min, k->max);
    else if (low)
        buf_printf(out, "%" PRId64 " or more", k->min);
    else
        buf_add_lit(out, "any whole number");
    if (low && k->unit[0])
        buf_printf(out, " %s", k->unit);
}

static void add_values(struct buf *out, const struct conf_key *k)
{
    if (k->type == CONF_BOOL)
        buf_add_lit(out, "true, false");
    else if (k->type == CONF_STR)
        buf_add_lit(out, "text");
    else if (k->type == CONF_ENUM)
        for (size_t i = 0; k->words[i]; i++)
            buf_printf(out, "%s%s", i ? ", " : "", k->words[i]);
    else
        add_limits(out, k);
}

/* ---- crocket server --help KEY ---- */

static void explain(struct buf *out, const struct documented_conf *s, const struct conf_key *k)
{
    buf_printf(out, "%s (%s)\n    ", k->name, s->server);
    wrap_add(out, str_from(k->doc), 4, WIDTH);
    if (k->type != CONF_STR || k->def_text) {
        buf_add_lit(out, "    default: ");
        add_default(out, k);
        buf_add_lit(out, "\n");
    }
    buf_add_lit(out, "    values:  ");
    add_values(out, k);
    if (k->when == CONF_AT_ONCE)
        buf_printf(out, "\n    change:  takes effect at once, with crocket admin %s\n", s->command);
    else if (k->when == CONF_AT_RESTART)
        buf_add_lit(out, "\n    change:  takes effect at the next start\n");
    else if (k->part)
        buf_printf(out, "\n    change:  refused: %s is not built yet\n", k->part->name);
    else
        buf_add_lit(out, "\n    change:  no effect; accepted so that existing configuration files work\n");
}

static bool contains(struct str name, struct str word)
{
    for (; name.len >= word.len && name.len; name = str_skip(name, 1))
        if (str_ieq(str_make(name.ptr, word.len), word))
            return true;
    return false;
}

static bool explain_keys(struct buf *out, struct str word, bool whole)
{
    bool any = false;
    for (const struct documented_conf *s = sources; s < sources + SOURCES; s++) {
        for (size_t i = 0; i < s->table->count; i++) {
            struct str name = str_from(s->table->keys[i].name);
            if (whole ? !str_ieq(name, word) : !contains(name, word))
                continue;
            if (any)
                buf_add_byte(out, '\n');
            explain(out, s, &s->table->keys[i]);
            any = true;
        }
    }
    return any;
}

bool config_help(struct str word, struct buf *out)
{
    return explain_keys(out, word, true) || explain_keys(out, word, false);
}

const char *config_similar(struct str name)
{
    const char *similar = NULL;
    unsigned edits = SIMILAR_NOT;
    for (size_t i = 0; i < SOURCES; i++) {
        const struct conf_key *k = conf_similar(sources[i].table, name, &edits);
        similar = k ? k->name : similar;
    }
    return similar;
}

/* ---- docs/configuration.md ---- */

static const char introduction[] =
    "<!-- Written by ./dev docs from the rows in src/*/*_conf.def and *_conf_java.def. -->\n"
    "# Configuration\n"
    "\n"
    "This page lists all settings of Crocket's servers.\n"
    "The settings of the Python and C clients are in [Client settings](client-settings.md).\n"
    "\n"
    "Write the settings that you want to change into a configuration file, such as `broker.conf`:\n"
    "\n"
    "```properties\n"
    "# Keep read messages for 30 days, and refuse messages for topics that do not exist.\n"
    "fileReservedTime=30d\n"
    "autoCreateTopicEnable=false\n"
    "```\n"
    "\n"
    "Check the file:\n"
    "\n"
    "```sh\n"
    "crocket server -c broker.conf --check-config\n"
    "```\n"
    "\n"
    "```text\n"
    "the configuration is valid\n"
    "```\n"
    "\n"
    "Then start the server with it:\n"
    "\n"
    "```sh\n"
    "crocket server -c broker.conf\n"
    "```\n"
    "\n"
    "The option `--set NAME=VALUE` sets one setting on the command line, and overrides the file.\n"
    "The settings have the same names as in Apache RocketMQ up to 5.5.1, so RocketMQ's configuration files work unchanged.\n"
    "\n"
    "## Changing a running server\n"
    "\n"
    "Most settings can be changed without a restart.\n"
    "This command changes a setting on all brokers of the cluster:\n"
    "\n"
    "```sh\n"
    "crocket admin updateBrokerConfig -c DefaultCluster -k fileReservedTime -v 7d\n"
    "```\n"
    "\n"
    "```text\n"
    "update broker config success, 127.0.0.1:10911\n"
    "fileReservedTime: in effect now, and saved in /etc/crocket/broker.conf\n"
    "```\n"
    "\n"
    "The server saves the change in the file that you gave with `-c`.\n"
    "For a cluster with `--peers`, see [Settings across a cluster](maintenance.md#settings-across-a-cluster).\n"
    "\n"
    "| Task | Command |\n"
    "|---|---|\n"
    "| Show a broker's settings | `crocket admin getBrokerConfig` |\n"
    "| Show a name server's settings | `crocket admin getNamesrvConfig` |\n"
    "| Change a name server's setting | `crocket admin updateNamesrvConfig` |\n"
    "| Look up a setting by its name, or a part of it | `crocket server --help fileReservedTime` |\n"
    "\n"
    "## Units, comments and mistakes\n"
    "\n"
    "A time may have a unit, as in `fileReservedTime=30d`.\n"
    "Units work in the file, with `--set` and in commands.\n"
    "A `#` comment may follow a number, `true`, `false` or one of a setting's fixed words.\n"
    "In a text, such as a path or a secret, `#` is part of the value.\n"
    "On an existing data directory, a new line with a unit or a comment may be ignored: see [Units and comments in the configuration](migration.md#units-and-comments-in-the-configuration).\n"
    "\n"
    "A server usually starts even if its file has a mistake, but `--check-config` fails:\n"
    "\n"
    "- A line with an unknown name is ignored, and the server prints the most similar name.\n"
    "  `crocket doctor` also reports a name that resembles a known name, such as `authenticationEnable`.\n"
    "- If a value cannot be read, the setting gets its default, or `false` if it is a boolean.\n"
    "  `crocket doctor` reports each value that is not in effect.\n"
    "\n"
    "## How to read the tables\n"
    "\n"
    "- **The defaults are those of a server without `--peers`.**\n"
    "  With `--peers`, a server listens on its address in that list, waits for its replicas before it acknowledges a message, and detects failures sooner.\n"
    "  The rows of these settings say so, and [What --peers sets](cluster.md#what---peers-sets) lists them together.\n"
    "- A change to a setting marked *(restart)* takes effect at the next start.\n"
    "  All other changes take effect at once.\n"
    "- Where the column *Values* is empty, the setting is `true` or `false`, or else a text.\n"
    "- A description such as \"0: never\" gives the meaning of a special value.\n"
    "- A setting marked \"Crocket only\" does not exist in RocketMQ.\n"
    "- The section [Container](#container) is about `crocket container`, which runs several brokers in one process.\n";

static const char table_head[] = "| Setting | Default | Values | Description |\n|---|---|---|---|\n";

/* mark: follows the name */
static void add_row(struct buf *out, const struct conf_key *k, const char *mark)
{
    buf_printf(out, "| `%s`%s | ", k->name, mark);
    add_default(out, k);
    buf_add_lit(out, " | ");
    if (k->type != CONF_BOOL && k->type != CONF_STR)
        add_values(out, k);
    buf_printf(out, " | %s |\n", k->doc);
}

static void add_subject(struct buf *out, const char *server, enum conf_subject subject)
{
    bool any = false;
    for (const struct documented_conf *s = sources; s < sources + SOURCES; s++) {
        for (size_t i = 0; i < s->table->count; i++) {
            const struct conf_key *k = &s->table->keys[i];
            if (strcmp(s->server, server) != 0 || k->subject != subject || k->when == CONF_NEVER)
                continue;
            if (!any)
                buf_printf(out, "\n### %s\n\n%s", subjects[subject], table_head);
            add_row(out, k, k->when == CONF_AT_ONCE ? "" : " (restart)");
            any = true;
        }
    }
}

static void add_not_built(struct buf *out, const char *server)
{
    bool any = false;
    for (const struct documented_conf *s = sources; s < sources + SOURCES; s++) {
        for (size_t i = 0; i < s->table->count; i++) {
            const struct conf_key *k = &s->table->keys[i];
            if (strcmp(s->server, server) != 0 || k->part == NULL)
                continue;
            if (!any)
                buf_add_lit(
                    out, "\n### Not built yet\n\nThese settings turn on parts of RocketMQ that Crocket does not have.\n"
                         "A server refuses any value that is not listed here.\n\n"
                         "| Setting | Accepted values | Purpose in RocketMQ | Missing part |\n|---|---|---|---|\n");
            any = true;
            buf_printf(out, "| `%s` | ", k->name);
            add_default(out, k);
            struct str accepted = str_from(k->harmless), one;
            while (str_split(&accepted, ';', &one))
                buf_printf(out, ", %.*s", STR_ARG(one));
            buf_printf(out, " | %s | %s |\n", k->doc, k->part->name);
        }
    }
}

/* Lists the keys that have no effect in Crocket. Keys with the same reason share an item. */
static void add_idle(struct buf *out, const char *server)
{
    const char *reason = "";
    buf_add_lit(
        out,
        "\n### Without effect\n\nCrocket accepts and ignores the following settings, so that existing files work.\n"
        "Each item says what its settings are for in RocketMQ.\n");
    for (const struct documented_conf *s = sources; s < sources + SOURCES; s++) {
        for (size_t i = 0; i < s->table->count; i++) {
            const struct conf_key *k = &s->table->keys[i];
            if (strcmp(s->server, server) != 0 || k->when != CONF_NEVER || k->part)
                continue;
            if (strcmp(reason, k->doc) != 0)
                buf_printf(out, "\n- %s\n  `%s`", k->doc, k->name);
            else
                buf_printf(out, ", `%s`", k->name);
            reason = k->doc;
        }
    }
    buf_add_lit(out, "\n");
}

void config_reference(struct buf *out)
{
    static const char *const servers[][2] = {
        {"broker", "Broker"}, {"name server", "Name server"}, {"controller", "Controller"}, {"container", "Container"}};
    buf_add_str(out, str_from(introduction));
    for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++) {
        buf_printf(out, "\n## %s\n", servers[i][1]);
        for (int subject = 0; subject < CONF_SUBJECTS; subject++)
            add_subject(out, servers[i][0], (enum conf_subject)subject);
        add_not_built(out, servers[i][0]);
        add_idle(out, servers[i][0]);
    }
    buf_add_lit(out, "\n## TLS of all servers\n");
    add_subject(out, "every server", ABOUT_TLS);
}

/* ---- docs/client-settings.md ---- */

static const char client_introduction[] =
    "<!-- Written by ./dev docs from the rows in src/sdk/client_conf.def. -->\n"
    "# Client settings\n"
    "\n"
    "This page lists the settings of Crocket's clients for Python and C.\n"
    "The settings of servers are in [Configuration](configuration.md).\n"
    "\n"
    "In the [Python client](python-client.md), pass settings as keyword arguments:\n"
    "\n"
    "```python\n"
    "import crocket\n"
    "\n"
    "producer = crocket.Producer(namesrvAddr=\"192.0.2.10:9876\", sendMsgTimeout=10000)\n"
    "```\n"
    "\n"
    "In Python, write an underscore for each dot in a name: `tls_enable` stands for `tls.enable`.\n"
    "\n"
    "In the [C client](c-client.md), call `crocket_set`.\n"
    "The setting applies to the producers and consumers that you create afterwards:\n"
    "\n"
    "```c\n"
    "crocket_set(client, \"sendMsgTimeout\", \"10000\", &err);\n"
    "```\n"
    "\n"
    "A setting has the same name as in RocketMQ's Java client, if that client has the setting.\n"
    "Where the column *Values* is empty, the setting is `true` or `false`, or else a text.\n"
    "A description such as \"0: never\" gives the meaning of a special value.\n";

void client_reference(struct buf *out)
{
    buf_add_str(out, str_from(client_introduction));
    for (int subject = 0; subject < CONF_SUBJECTS; subject++) {
        bool any = false;
        for (size_t i = 0; i < client_conf_table.count; i++) {
            const struct conf_key *k = &client_conf_table.keys[i];
            if ((int)k->subject != subject)
                continue;
            if (!any)
                buf_printf(out, "\n## %s\n\n%s", subjects[subject], table_head);
            add_row(out, k, "");
            any = true;
        }
    }
    buf_printf(out, "\n## %s\n\n%s", subjects[ABOUT_TLS], table_head);
    for (size_t i = 0; i < tls_conf_table.count; i++) {
        const struct str name = str_from(tls_conf_table.keys[i].name);
        /* tls.public is for buckets and collectors, to which no client connects. */
        if (client_conf_has_tls(name) && !str_starts(name, STR_LIT("tls.public.")))
            add_row(out, &tls_conf_table.keys[i], "");
    }
}
