/* "crocket mirror": keeps topics of one cluster in another one, says what is missing there, or moves their home. */
#include "admin/print/output.h"
#include "admin/print/time_text.h"
#include "base/log.h"
#include "cli/cmd.h"
#include "client/admin/shards.h"
#include "client/client.h"
#include "client/tls_option.h"
#include "mirror/audit.h"
#include "mirror/end.h"
#include "mirror/mirror.h"
#include "mirror/switch.h"
#include "os/clock.h"
#include "os/log_queue.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

enum { LOOK_S = 5 /* how often the mirror looks for new brokers */, BOTH_WAYS_MAX = 1024 };

/* ---- crocket mirror switch ---- */

static const struct arg_option switch_options[] = {
    {NULL, "to", "ADDRS", true, "name servers of the region that becomes the primary"},
    {NULL, "topics", "PATTERNS", false,
     "topics to move, such as \"orders,pay*\" (default: all that are mirrored there)"},
    {NULL, "from", "ADDRS", false, "name servers of the current primary region (default: those that the mirror uses)"},
    {NULL, "accept", "FINDINGS", false,
     "findings of the audit that are no obstacle, such as \"hole:orders,unread:pay*\""},
    {NULL, "force", NULL, false,
     "also if the primary region is lost, or runs Apache RocketMQ: says what may be missing, and asks"},
    {NULL, "yes", NULL, false, "with --force: do not ask"},
    TLS_OPTIONS,
};

static const char about_switch[] =
    "Makes the other region the primary for mirrored topics: stops consumers, hands over their offsets, holds sends,\n"
    "copies the rest, and opens the topics there. Clients follow through their name servers, and the mirror copies in the\n"
    "other direction from then on. A topic that fails the audit stays where it is; the exit code is then 1.";

static atomic_bool interrupted;

static void interrupt(int number)
{
    atomic_store(&interrupted, true);
}

/* Lets the switch open the topics again before it ends. A second signal ends the process at once. */
static void catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = interrupt, .sa_flags = (int)SA_RESETHAND}, before;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        if (sigaction(numbers[i], NULL, &before) == 0 && (numbers[i] != SIGHUP || before.sa_handler != SIG_IGN))
            sigaction(numbers[i], &action, NULL);
    signal(SIGPIPE, SIG_IGN);
}

static void say(void *arg, const char *line)
{
    puts(line);
    fflush(stdout);
}

static void say_missing(const struct mirror_lag *l)
{
    char time[TIME_TEXT];
    printf("topic %.*s may lack the messages since %s", STR_ARG(l->topic),
           time_text(clock_wall_ms() - (l->ms > l->silent_ms ? l->ms : l->silent_ms), time));
    if (l->unknown)
        puts(" and older ones: no mirror has reported since then");
    else
        printf(": %lld that the mirror knew of, and all that were sent later\n", (long long)l->messages);
    if (l->finding.len && !str_eqz(l->checks, "unknown"))
        printf("its last audit failed: %.*s\n", STR_ARG(l->finding));
}

static int ask(const struct args *args, const char *question, struct err *err)
{
    char line[16] = "";
    fflush(stdout);
    if (args_has(args, "yes"))
        return 0;
    if (!isatty(STDIN_FILENO))
        return err_set(err, EPERM, "nothing was changed, as there is no terminal to ask: add --yes in a script");
    printf("%s Type yes: ", question);
    fflush(stdout);
    return fgets(line, sizeof line, stdin) && str_eqz(str_trim(str_from(line)), "yes")
               ? 0
               : err_set(err, ECANCELED, "nothing was changed");
}

static int confirm(void *arg, const struct mirror_lag *lags, size_t n, struct err *err)
{
    for (size_t i = 0; i < n; i++)
        say_missing(&lags[i]);
    if (n)
        puts(
            "Delayed and timed messages are as complete as the others, unless the audit has said otherwise. Open transactions,\n"
            "dead letters and the retries of consumers that pull are missing.\n"
            "If the lost region comes back, the mirror adds these messages after newer ones.");
    return ask(arg, "Switch all the same?", err);
}

static int cmd_switch(int argc, char **argv)
{
    static struct args args;
    struct err err;
    int code = cmd_options(&args, "crocket mirror switch --to ADDRS [OPTIONS]", about_switch, false, switch_options,
                           sizeof switch_options / sizeof switch_options[0], argc, argv);
    if (code != CMD_GO_ON)
        return code;
    const struct mirror_switch s = {.to = args_get(&args, "to"),
                                    .from = args_get(&args, "from"),
                                    .topics = str_from(args_or(&args, "topics", "*")),
                                    .accepted = str_from(args_or(&args, "accept", "")),
                                    .interrupted = &interrupted,
                                    .force = args_has(&args, "force"),
                                    .arg = &args,
                                    .say = say,
                                    .confirm = confirm};
    log_set_level(LOG_WARN);
    catch_signals();
    return tls_option_use(&args, &err) || mirror_switch(&s, &err) ? cmd_fail(&err) : 0;
}

/* ---- what names a mirror ---- */

/* clang-format off */
#define MIRROR_OPTIONS \
    {NULL, "from", "ADDRS", true, "name servers of the cluster to copy: Crocket or Apache RocketMQ"}, \
    {NULL, "to", "ADDRS", true, "name servers of the target, a Crocket cluster"}, \
    {NULL, "topics", "PATTERNS", true, "topics to mirror, such as \"orders,pay*\"; \"*\" means all"}, \
    {NULL, "brokers", "PAIRS", false, \
     "brokers with other names in the target: \"a=x,b=y\"; with \"a=x,b=x+8\" queue 0 of b becomes queue 8 of x"}, \
    {NULL, "standby", NULL, false, "the target serves no consumers: its name servers send clients to the source"}, \
    {NULL, "both-ways", "QUEUES", false, \
     "both clusters take messages, in at most so many queues of a broker, and get those of the other in as many more"}
/* clang-format on */

static int read_conf(const struct args *args, struct mirror_conf *conf, struct err *err)
{
    int64_t both_ways = 0;
    if (args_i64(args, "both-ways", 1, BOTH_WAYS_MAX, &both_ways, err))
        return -1;
    *conf = (struct mirror_conf){.source = args_get(args, "from"),
                                 .target = args_get(args, "to"),
                                 .topics = str_from(args_get(args, "topics")),
                                 .brokers = str_from(args_get(args, "brokers")),
                                 .standby = args_has(args, "standby"),
                                 .both_ways = (int32_t)both_ways};
    return tls_option_use(args, err);
}

/* ---- crocket mirror end ---- */

static const struct arg_option end_options[] = {
    MIRROR_OPTIONS,
    {NULL, "yes", NULL, false, "do not ask before copies are deleted"},
    TLS_OPTIONS,
};

static const char about_end[] =
    "Ends the mirroring of topics. Stop the mirror, and give its options; --topics may name fewer. The primary region\n"
    "keeps each topic, and gets what only a former primary still has. The copy is deleted, with the consumer groups that\n"
    "consume nothing else there. Topics that are mirrored both ways stay in both regions.";

static int confirm_end(void *arg, struct err *err)
{
    puts("Clients that know only these name servers will not find it any more.");
    return ask(arg, "Delete the copies?", err);
}

static int cmd_mirror_end(int argc, char **argv)
{
    static struct args args;
    struct mirror_conf conf;
    struct err err;
    int code = cmd_options(&args, "crocket mirror end --from ADDRS --to ADDRS --topics PATTERNS [OPTIONS]", about_end,
                           false, end_options, sizeof end_options / sizeof end_options[0], argc, argv);
    if (code != CMD_GO_ON)
        return code;
    log_set_level(LOG_WARN);
    return read_conf(&args, &conf, &err) || mirror_end(&(struct mirror_ending){&conf, &args, say, confirm_end}, &err)
               ? cmd_fail(&err)
               : 0;
}

/* ---- crocket mirror ---- */

static const struct arg_option options[] = {
    MIRROR_OPTIONS,
    {NULL, "status", NULL, false, "audit both regions, print how far the copies are behind and what is wrong, and end"},
    {NULL, "json", NULL, false, "with --status: print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const char about[] =
    "Keeps topics of one cluster in another one, the target: their messages in order, each once, their settings, and the\n"
    "offsets of consumer groups. It runs until SIGTERM or Ctrl-C, keeps no files, and resumes where it was after any\n"
    "failure. \"crocket mirror switch\" moves clients to the other cluster, and \"crocket mirror end\" ends the mirroring.\n"
    "\"crocket help mirror\" shows the page of the manual.";

static void print_topics(struct output *o, const struct mirror_audit_result *r)
{
    static const struct column columns[] = {{"#Topic", "topic", -40},
                                            {"#Copied", "copied", -7},
                                            {"#Messages behind", "messagesBehind", 16, AS_COUNT},
                                            {"#Seconds behind", "secondsBehind", 15},
                                            {"#Waiting", "waitingInFormerHome", 8},
                                            {"#Trouble", "trouble", -1, IS_RARE | IS_BAD}};
    output_table(o, "topics", columns, sizeof columns / sizeof columns[0]);
    for (int back = 0; back < 2; back++)
        for (size_t i = 0; i < r->ways[back].count; i++) {
            const struct mirror_lag *l = &r->ways[back].lags[i];
            output_cells(o, CELL(l->topic), CELL(back ? STR_LIT("back") : STR_LIT("forward")),
                         l->uncounted ? CELL_UNKNOWN(o) : CELL(l->messages),
                         l->uncounted ? CELL_UNKNOWN(o) : CELL_DOUBLE(1, (double)l->ms / 1000),
                         l->uncounted ? CELL_UNKNOWN(o) : CELL(l->waiting),
                         CELL(l->reason.len ? l->reason : STR_LIT("")));
        }
    output_table_end(o);
}

static void print_findings(struct output *o, const struct mirror_audit_result *r)
{
    static const struct column columns[] = {
        {NULL, "topic"}, {NULL, "check"}, {NULL, "weight"}, {NULL, "text"}, {NULL, "remedy"}};
    output_rows(o, "findings", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < r->finding_count; i++) {
        const struct mirror_finding *f = &r->findings[i];
        const struct mirror_check *check = &mirror_checks[f->check];
        output_cells(o, CELL(f->topic), CELL(check->name), CELL(mirror_weight_names[check->weight]), CELL(f->text),
                     CELL(check->remedy));
        output_text(o, "\n%s:%.*s: %s\n", check->name, STR_ARG(f->topic), f->text);
        output_text(o, "  %s\n", check->remedy);
    }
    output_table_end(o);
}

static int print_status(const struct args *a, const struct mirror_conf *conf, struct err *err)
{
    struct output out;
    if (mirror_check_conf(conf, err))
        return -1;
    struct mirror_audit *audit = mirror_audit(&(struct mirror_audit_args){conf});
    const struct mirror_audit_result *r = mirror_audit_result(audit);
    bool empty = r->ways[0].count + r->ways[1].count == 0, incomplete = r->incomplete;
    if (!empty || !incomplete) {
        output_begin_plain(&out, args_has(a, "json"));
        print_topics(&out, r);
        print_findings(&out, r);
        if (empty)
            output_text(&out, "The source has no topics that match \"%.*s\".\n", STR_ARG(conf->topics));
        output_finish(&out);
    }
    *err = r->why;
    mirror_audit_free(audit);
    return incomplete ? -1 : 0;
}

/* A region that cannot be asked now may be the one that is lost, which is no reason to refuse. */
static int check_no_shards(const char *namesrv, struct err *err)
{
    enum { ASK_MS = 1000 };
    struct rmq_client c;
    if (rmq_init(&c, namesrv, ASK_MS, err))
        return -1;
    const bool has_shards = rmq_check_no_shards(&c, "a mirror", err) && err->code == ENOTSUP;
    rmq_free(&c);
    return has_shards ? -1 : 0;
}

/* Mirrors until a signal ends the process. */
static int run(const struct mirror_conf *conf, struct err *err)
{
    sigset_t ends;
    if (check_no_shards(conf->source, err) || check_no_shards(conf->target, err))
        return -1;
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    sigprocmask(SIG_BLOCK, &ends, NULL);
    log_queue_begin();
    log_queue_allow_thread();
    struct mirror *m = mirror_new(conf, err);
    if (m == NULL)
        return -1;
    do
        mirror_look(m);
    while (sigtimedwait(&ends, NULL, &(struct timespec){.tv_sec = LOOK_S}) < 0);
    LOG(LOG_INFO, "mirror", "stopping");
    mirror_free(m);
    log_queue_drain();
    return 0;
}

int cmd_mirror(int argc, char **argv)
{
    static struct args args;
    struct err err;
    struct mirror_conf conf;
    if (argc > 1 && strcmp(argv[1], "end") == 0)
        return cmd_mirror_end(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "switch") == 0)
        return cmd_switch(argc - 1, argv + 1);
    int code = cmd_options(&args, "crocket mirror --from ADDRS --to ADDRS --topics PATTERNS [OPTIONS]", about, false,
                           options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    int rc = read_conf(&args, &conf, &err) ||
             (args_has(&args, "status") ? print_status(&args, &conf, &err) : run(&conf, &err));
    return rc ? cmd_fail(&err) : 0;
}
