/* "crocket store": options and help of the tools for store directories. */
#include "admin/option_rules.h"
#include "cli/cmd.h"
#include "cli/messages/exported.h"
#include "cli/store/store_tool.h"
#include "client/admin/retained.h"
#include "client/tls_option.h"
#include "os/private_files.h"
#include "store/offline/backup.h"

#include <errno.h>
#include <stdio.h>

static const struct arg_option options[] = {
    {NULL, "json", NULL, false, "print JSON instead of text (dump: one object per line)"},
    {NULL, "commitlog", "DIRS", false,
     "commit log directories, if not in DIR (storePathCommitLog; convert: storePathDLedgerCommitLog)"},
    {NULL, "slots", "N", false, "check, import: maxHashSlotNum of the store (default 5000000)"},
    {NULL, "entries", "N", false, "check, import: maxIndexNum of the store (default 20000000)"},
    {NULL, "all", NULL, false, "check: show all findings, not only the first 100"},
    {"t", "topic", "TOPIC", false, "dump, export, stats: only messages of this topic; import: put all into it"},
    {"q", "queue", "ID", false, "dump, export, stats: only messages of this queue ID"},
    {"k", "key", "KEY", false, "dump, export, stats: only messages with this key or unique key"},
    {NULL, "from", "OFFSET", false, "dump, export, stats: start at this commit log offset"},
    {NULL, "to", "OFFSET", false, "dump, export, stats: stop at this commit log offset"},
    {NULL, "since", "TIME", false,
     "dump, export, stats: only messages stored since then: 2h or 7d ago, yyyy-MM-dd, yyyy-MM-dd#HH:mm:ss:SSS or ms"},
    {NULL, "until", "TIME", false, "dump, export, stats: only messages stored before this time"},
    {"n", "count", "N", false, "dump, export, stats: stop after this many messages"},
    {NULL, "body", NULL, false, "dump: print message bodies too"},
    {NULL, "queues", NULL, false, "dump: print the consume queues instead of messages"},
    {NULL, "index", NULL, false, "dump: print the index files instead of messages"},
    {NULL, "checkpoint", NULL, false, "dump: print the checkpoint instead of messages"},
    {NULL, "dry-run", NULL, false, "repair, convert: only report what would be done"},
    {NULL, "rebuild", NULL, false, "repair: rebuild consume queues and index from the commit log"},
    {NULL, "skip", NULL, false, "repair: blank out damaged messages and keep all others; then as --rebuild"},
    {NULL, "cut", NULL, false, "repair: cut the commit log at the first damage; then as --rebuild"},
    {NULL, "queue-size", "BYTES", false, "unshare, import: mappedFileSizeConsumeQueue of the store (default 6000000)"},
    {NULL, DISCARD_RETAINED, NULL, false, "unshare: also if messages are retained longer than the commit log"},
    {NULL, "log-size", "BYTES", false, "import: mappedFileSizeCommitLog of a new store (default 1073741824)"},
    {NULL, "namesrvAddr", "ADDRS", false, "import: send the messages to this running cluster, instead of to DIR"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const struct option_rule rules[] = {
    {"topic", .only = "dump export stats import"},
    {"queue key from to since until count", .only = "dump export stats"},
    {"topic queue key from to since until count", .not_with = "--queues --index --checkpoint", .once = true},
    {"queues index checkpoint", .only = "dump"},
    {"index checkpoint", .not_with = "--queues"},
    {"checkpoint", .not_with = "--index"},
    {"rebuild skip cut", .only = "repair"},
    {"namesrvAddr", .only = "import"},
    {"dry-run", .only = "repair convert"},
    {DISCARD_RETAINED, .only = "unshare"},
    {"all", .only = "check"},
    {"body", .only = "dump export", .not_with = "--queues --index --checkpoint"},
    {"slots entries", .only = "check import", .not_with = "--namesrvAddr"},
    {"queue-size", .only = "unshare import", .not_with = "--namesrvAddr"},
    {"log-size", .only = "import", .not_with = "--namesrvAddr"},
    {"commitlog", .not_with = "--namesrvAddr"},
    {"json", .not_with = "unshare"},
    {"tls tls-config", .only = "--namesrvAddr"},
    {0},
};

/* Tools of "crocket store". several: if the directory belongs to a machine of a --peers cluster, the tool runs on each
 * store in it. heading: prints the path of each store before its output. changes:
 * the tool changes the store, so root runs it as the store's owner. */
static const struct tool {
    const char *name;
    int (*run)(const struct args *a, const char *dir);
    bool several, heading, changes;
} tools[] = {
    {"check", store_tool_check, true, true},
    {"dump", store_tool_dump, true},
    {"export", store_tool_export, true},
    {"stats", store_tool_stats, true, true},
    {"backup", store_tool_backup},
    {"repair", store_tool_repair, true, true, true},
    {"unshare", store_tool_unshare, true, true, true},
    {"import", store_tool_import, .changes = true},
    {"convert", store_tool_convert},
};
enum { TOOLS = sizeof tools / sizeof tools[0] };

static const char about[] =
    "Tools for a store directory of Crocket or Apache RocketMQ. Only repair, unshare and import change it.\n"
    "DIR can also be the directory of a machine started with --peers, which has the stores of several brokers.\n"
    "\n"
    "  check    verifies all messages, and compares consume queues, index and checkpoint with the commit log.\n"
    "           Exit code 0: no problems, 2: problems found, 1: the check itself failed\n"
    "  dump     prints messages in the order of the commit log\n"
    "  export   prints complete messages, one JSON object per line, up to the end that the log has at the start\n"
    "  backup   copies the store to the new directory NEWDIR, also while its broker runs\n"
    "  import   appends what export wrote, from standard input, to a store that may be new. Stop the broker first.\n"
    "           With --namesrvAddr and without DIR the messages are sent to a running cluster instead.\n"
    "           Left out: retries, and delayed and other messages that were not for consumers yet\n"
    "  stats    counts messages and bytes per topic\n"
    "  repair   makes a damaged store usable again, with --rebuild, --skip or --cut. Stop the broker first, and try\n"
    "           --dry-run before anything else. What is removed is kept in the directory \"repaired\".\n"
    "           Exit code 2: some damage remains\n"
    "  unshare  gives each consume queue files of its own, as Apache RocketMQ needs them. Stop the broker first.\n"
    "           Refuses if messages are retained longer than the commit log, which is all that RocketMQ reads\n"
    "  convert  makes a store in the new directory NEWDIR of one that a broker of a DLedger group of RocketMQ wrote\n"
    "           (enableDLegerCommitLog). Stop the whole group first, and take the member whose last entry has the highest\n"
    "           term and number, as --dry-run shows. Exit code 2: some messages are damaged";

/* Returns the more important of two exit codes: 1 (the tool failed), then 2 (it found problems), then 0. */
static int worse(int a, int b)
{
    return a == 1 || b == 1 ? 1 : a > b ? a : b;
}

/* Runs the tool on one of the stores that a machine of a --peers cluster has in `dir`. name: folder of the store, below
 * `dir` and below the directory of --commitlog; ".": `dir` is the store itself. */
static int run_below(const struct tool *t, const struct args *a, const char *dir, const char *name)
{
    struct args own = *a;
    char path[FS_PATH_SIZE], log[FS_PATH_SIZE];
    for (size_t i = 0; i < own.given_count && strcmp(name, ".") != 0; i++)
        if (own.given[i].option->name && strcmp(own.given[i].option->name, "commitlog") == 0) {
            if (machine_log(own.given[i].value, name, log))
                return cmd_failf("the path %s is too long", own.given[i].value);
            own.given[i].value = log;
        }
    if (strcmp(name, ".") == 0 ? fs_path(path, "%s", dir) : fs_path(path, "%s/%s", dir, name))
        return cmd_failf("the path %s is too long", dir);
    if (t->heading && !args_has(a, "json"))
        printf("%s\n", path);
    return t->run(&own, path);
}

/* Runs the tool on the store in `dir`, and on those in its subfolders if the tool supports several stores. */
static int run_tool(const struct tool *t, const struct args *a, const char *dir)
{
    const struct fs *fs = fs_real();
    char **names;
    size_t n, stores = 0;
    if (!t->several || fs_list_sorted(fs, dir, true, &names, &n))
        return t->run(a, dir);
    for (size_t i = 0; i < n; i++)
        stores += machine_has_store(fs, dir, names[i]);
    int rc = stores == 0 ? t->run(a, dir) : machine_has_store(fs, dir, ".") ? run_below(t, a, dir, ".") : 0;
    for (size_t i = 0; i < n && stores; i++)
        if (machine_has_store(fs, dir, names[i]))
            rc = worse(rc, run_below(t, a, dir, names[i]));
    fs_names_free(names, n);
    return rc;
}

int cmd_store(int argc, char **argv)
{
    struct args a;
    struct err err;
    if (args_parse(&a, options, OPTIONS, argc, argv, &err))
        return cmd_fail(&err);
    if (args_wants_help(&a) || a.plain_count == 0) {
        cmd_help("crocket store check|dump|export|import|stats|backup|repair|unshare|convert [OPTIONS] DIR", about,
                 options, OPTIONS);
        return args_wants_help(&a) ? 0 : 1;
    }
    if (args_check(&a, &err))
        return cmd_fail(&err);
    for (size_t i = 0; i < TOOLS; i++) {
        if (strcmp(a.plain[0], tools[i].name) != 0)
            continue;
        if (option_rules_check(&a, rules, &err))
            return cmd_fail(&err);
        if (tools[i].run == store_tool_import && exported_check_target(args_get(&a, "topic"), &err))
            return cmd_fail(&err);
        if (tools[i].run == store_tool_import && a.plain_count == 1 && args_has(&a, "namesrvAddr"))
            return store_tool_resend(&a);
        if (a.plain_count != 2 &&
            (a.plain_count != 3 || (tools[i].run != store_tool_convert && tools[i].run != store_tool_backup)))
            return cmd_failf(
                "crocket store %s needs the store directory, the one with commitlog, consumequeue and config in it",
                tools[i].name);
        private_files_begin();
        if (tools[i].changes)
            private_files_act_as_owner(a.plain[1]);
        /* The ends of all stores are fixed before the first line, as an import of the output may add to any of them. */
        if (tools[i].run == store_tool_export)
            run_tool(&(struct tool){.run = store_tool_fix_end, .several = true}, &a, a.plain[1]);
        return run_tool(&tools[i], &a, a.plain[1]);
    }
    return cmd_failf("there is no \"crocket store %s\"; choose check, dump, export, import, stats, backup, repair, "
                     "unshare or convert",
                     a.plain[0]);
}
