/*
 * An ephemeral server is an ordinary one with other defaults. Its directory is removed by a child process, which waits
 * until a pipe to the server closes: the server cannot do it from its sandbox, nor when it is killed.
 */
#include "cli/server/ephemeral.h"

#include "cli/server/conf/server_conf.h"
#include "os/fs.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- what may be changed ---- */

/* Both lists name what is allowed, so that a new option or key cannot lead to another folder or machine unnoticed. */
static const char allowed_options[] = "ephemeral namesrv-port broker-port grpc-port http-port console-port set "
                                      "log-level check-config printConfigItem printImportantConfig";
/* Of the keys whose value is a text; all folders and addresses are such keys. */
static const char allowed_texts[] = "brokerName brokerClusterName regionId msgTraceTopicName messageDelayLevel "
                                    "initAuthenticationUser innerClientAuthenticationCredentials "
                                    "authenticationWhitelist authorizationWhitelist metricsExporterType";

/* Variables that configure the real servers of a machine. */
static const char *const ignored_variables[] = {"JAVA_OPT", "JAVA_OPT_EXT", "ROCKETMQ_HOME", "CROCKET_ADMIN",
                                                "NOTIFY_SOCKET"};

/* They come before the options of the command line, which override them. */
static const char *const defaults[][2] = {
    {"namesrv-port", "0"},
    {"set", "listenPort=0"},
    {"log-level", "warn"},
    {"set", "grpcServerPort=0"}, /* not --grpc-port, which would override the key on the command line */
    {"console-port", "0"},
    {"set", "brokerName=broker-a"},
    {"set", "eventLoops=1"},
    {"set", "flushDiskType=ASYNC_FLUSH"},       /* no message outlives the process anyway */
    {"set", "mappedFileSizeCommitLog=8388608"}, /* has room for the largest message */
    {"set", "mappedFileSizeConsumeQueue=200000"},
    {"set", "mappedFileSizeTimerLog=1048576"},
    {"set", "maxHashSlotNum=10000"},
    {"set", "maxIndexNum=200000"},
    {"set", "cleanFileForciblyEnable=false"}, /* the disks of build machines are often nearly full */
    {"set", "messageDelayLevel=1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s 1s"},
    {"set", "timerPrecisionMs=100"},
    {"set", "transactionTimeOut=1000"},
    {"set", "transactionCheckInterval=1000"},
    {"set", "transactionCheckMax=1000000000"}, /* never reached, but unlike the default it keeps checks frequent */
};

static bool is_listed(const char *list, const char *name)
{
    struct str rest = str_from(list), word;
    while (str_split(&rest, ' ', &word))
        if (str_eqz(word, name))
            return true;
    return false;
}

static int check_key(const char *pair, struct err *err)
{
    const struct conf_table *const tables[] = {&namesrv_conf_table, &broker_conf_table, &store_conf_table,
                                               &controller_conf_table};
    struct str name = str_trim(str_make(pair, strcspn(pair, "=")));
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        const struct conf_key *k = conf_find(tables[i], name);
        if (k && k->type == CONF_STR && !is_listed(allowed_texts, k->name))
            return err_set(err, ARGS_WRONG,
                           "%s cannot be set with --ephemeral, which keeps to 127.0.0.1 and to its own temporary "
                           "directory; leave out one of the two",
                           k->name);
    }
    return 0;
}

static int check_options(const struct args *a, struct err *err)
{
    for (size_t i = 0; i < a->given_count; i++) {
        const char *name = a->given[i].option->name;
        if (!is_listed(allowed_options, name))
            return err_set(err, ARGS_WRONG,
                           "--%s cannot be used with --ephemeral, which runs alone, on 127.0.0.1 and in its own "
                           "temporary directory; leave out one of the two",
                           name);
        if (strcmp(name, "set") == 0 && check_key(a->given[i].value, err))
            return -1;
    }
    return 0;
}

static int prepend_option(struct args *a, const char *name, const char *value, struct err *err)
{
    const struct arg_option *o = a->options;
    if (a->given_count == ARGS_MAX)
        return err_set(err, ARGS_WRONG, "too many options for --ephemeral, which adds some of its own");
    while (strcmp(o->name, name) != 0)
        o++;
    memmove(a->given + 1, a->given, a->given_count++ * sizeof a->given[0]);
    a->given[0].option = o;
    a->given[0].value = value;
    return 0;
}

/* ---- the directory ---- */

static char directory[FS_PATH_SIZE];
static pid_t parent, remover;
static int to_remover;

/* Runs in the child process, with all signals blocked. */
static _Noreturn void remove_after(int from_server)
{
    char nothing;
    setsid(); /* test runners kill whole process groups */
    close(STDIN_FILENO);
    close(STDOUT_FILENO);
    while (read(from_server, &nothing, 1) < 0 && errno == EINTR)
        ;
    int r = fs_remove_tree(fs_real(), directory);
    if (r)
        fprintf(stderr, "crocket: cannot remove %s: %s\n", directory, strerror(-r));
    _exit(0);
}

static int start_remover(struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC))
        return err_sys(err, errno, "cannot create a pipe to the process that removes %s", directory);
    pid_t pid = fork();
    if (pid == 0) {
        close(ends[1]);
        remove_after(ends[0]);
    }
    if (pid < 0) {
        err_sys(err, errno, "cannot start the process that removes %s", directory);
        close(ends[1]);
    }
    close(ends[0]);
    remover = pid;
    to_remover = ends[1];
    return pid < 0 ? -1 : 0;
}

static int create_directory(struct err *err)
{
    const char *given = getenv("TMPDIR"), *above = given && *given ? given : "/tmp";
    errno = ENAMETOOLONG;
    if (fs_path(directory, "%s/crocket-ephemeral-XXXXXX", above) || mkdtemp(directory) == NULL)
        return err_sys(err, errno, "cannot create a temporary directory in %s; TMPDIR sets another place", above);
    if (start_remover(err) == 0)
        return 0;
    rmdir(directory);
    return -1;
}

int ephemeral_begin(struct args *a, struct err *err)
{
    sigset_t all, before;
    parent = getppid();
    if (check_options(a, err) || prepend_option(a, "data", directory, err))
        return -1;
    for (size_t i = 0; i < sizeof defaults / sizeof defaults[0]; i++)
        if (prepend_option(a, defaults[i][0], defaults[i][1], err))
            return -1;
    for (size_t i = 0; i < sizeof ignored_variables / sizeof ignored_variables[0]; i++)
        unsetenv(ignored_variables[i]);
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    int rc = create_directory(err);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return rc;
}

/* Not PR_SET_PDEATHSIG: that signal comes when the thread ends that has started the server, and test runners have pools
 * of threads. */
bool ephemeral_is_orphan(void)
{
    return getppid() != parent;
}

void ephemeral_end(void)
{
    if (remover <= 0)
        return;
    close(to_remover);
    while (waitpid(remover, NULL, 0) < 0 && errno == EINTR)
        ;
    remover = 0;
}
