/* The commands that run servers: "crocket server", "crocket broker", "mqbroker" and others. */
#include "cli/server/server_cmd.h"

#include "base/log.h"
#include "cli/cmd.h"
#include "cli/server/conf/default_data.h"
#include "cli/server/conf/strangers.h"
#include "cli/server/ephemeral.h"
#include "os/log_queue.h"
#include "os/private_files.h"

#include <stdio.h>

#define ABOUT_KEYS "\n\n--help KEY explains a configuration key; a part of its name is enough."
#define LOGS                                                                                                           \
    "\n\nLog files are in ~/logs/rocketmqlogs, data in ./crocket-data if it exists, else in the same place as RocketMQ: "

/* The commands that run servers. The first one also runs if no subcommand is given. Commands that begin with mq are
 * RocketMQ's own programs, with their options, log files and folders. */
static const struct server_command commands[] = {
    {
        .name = "server",
        .usage = "crocket [server] [OPTIONS]",
        .about =
            "Runs a name server and a broker in one process. By default they listen on 127.0.0.1 and keep their data\n"
            "in ./crocket-data. SIGTERM or Ctrl-C stops them cleanly." ABOUT_KEYS,
        .roles = SERVER_NAMESRV | SERVER_BROKER,
        .all_in_one = true,
    },
    {
        .name = "namesrv",
        .usage = "crocket namesrv [OPTIONS]",
        .about = "Runs a name server. By default it listens on all addresses, port 9876." ABOUT_KEYS,
        .roles = SERVER_NAMESRV,
    },
    {
        .name = "broker",
        .usage = "crocket broker -n ADDRS [OPTIONS]",
        .about =
            "Runs a broker. By default it listens on all addresses, port 10911. Name servers to register with come\n"
            "from -n, the configuration file or the environment variable NAMESRV_ADDR." ABOUT_KEYS,
        .roles = SERVER_BROKER,
    },
    {
        .name = "controller",
        .usage = "crocket controller [OPTIONS]",
        .about =
            "Runs a controller, which elects the masters of replicated brokers. By default it runs alone and listens on all\n"
            "addresses, port 9878; controllerDLegerPeers lists the members of a group of controllers." ABOUT_KEYS,
        .roles = SERVER_CONTROLLER,
    },
    {
        .name = "proxy",
        .usage = "crocket proxy -n ADDRS [OPTIONS]",
        .about =
            "Runs a proxy for the SDKs of RocketMQ 5, for clusters they cannot reach directly or that run Apache RocketMQ.\n"
            "By default it listens on all addresses, port 8081. Crocket's own brokers do not need one." ABOUT_KEYS,
        .roles = SERVER_PROXY,
    },
    {
        .name = "container",
        .usage = "crocket container -c FILE [OPTIONS]",
        .about =
            "Runs several brokers in one process. brokerConfigPaths in FILE lists their configuration files, FILE:FILE.\n"
            "crocket admin addBroker and removeBroker change the list while they run, at port 10811." ABOUT_KEYS,
        .roles = SERVER_CONTAINER,
    },
    {
        .name = "mqnamesrv",
        .usage = "mqnamesrv [-c FILE] [OPTIONS]",
        .about = "RocketMQ's name server program, run by Crocket." LOGS "~/namesrv.",
        .roles = SERVER_NAMESRV,
        .log = "namesrv",
    },
    {
        .name = "mqbroker",
        .usage = "mqbroker [-n ADDRS] [-c FILE] [--enable-proxy] [OPTIONS]",
        .about = "RocketMQ's broker program, run by Crocket." LOGS "~/store.",
        .roles = SERVER_BROKER,
        .log = "broker",
    },
    {
        .name = "mqbrokercontainer",
        .usage = "mqbrokercontainer -c FILE [OPTIONS]",
        .about =
            "RocketMQ's program for several brokers in one process, run by Crocket.\n\nLog files are in ~/logs/rocketmqlogs.",
        .roles = SERVER_CONTAINER,
        .log = "broker",
    },
    {
        .name = "mqproxy",
        .usage = "mqproxy [-n ADDRS] [-pc FILE] [-pm local -bc FILE] [OPTIONS]",
        .about = "RocketMQ's proxy program, run by Crocket. In local mode it runs a broker, which needs no proxy."
                 "\n\nLog files are in ~/logs/rocketmqlogs.",
        .roles = SERVER_PROXY,
        .log = "proxy",
    },
    {
        .name = "mqcontroller",
        .usage = "mqcontroller [-c FILE] [OPTIONS]",
        .about = "RocketMQ's controller program, run by Crocket." LOGS "~/store.",
        .roles = SERVER_CONTROLLER,
        .log = "controller",
    },
};

/* Refuses options that seem to count for the brokers of a container. */
static int check_container(const struct server_command *s, const struct args *a, struct err *err)
{
    static const char *const of_brokers[][2] = {
        {"data", "storePathRootDir"},       {"broker-port", "listenPort"}, {"port-offset", "listenPort"},
        {"grpc-port", "grpcServerPort"},    {"advertise", "brokerIP1"},    {"peers", "brokerConfigPaths"},
        {"enable-proxy", "grpcServerPort"}, {"http-port", "httpPort"},
    };
    for (size_t i = 0; s->roles == SERVER_CONTAINER && i < sizeof of_brokers / sizeof of_brokers[0]; i++)
        if (args_has(a, of_brokers[i][0]))
            return err_set(err, ARGS_WRONG, "--%s: each broker of a container has its own, so set %s in the files",
                           of_brokers[i][0], of_brokers[i][1]);
    return 0;
}

static int check_options(const struct server_command *s, const struct args *a, struct err *err)
{
    const char *data = args_get(a, "data");
    if (data && *data == '\0')
        return err_set(err, ARGS_WRONG, "--data is empty; give a directory (is a variable of your shell not set?)");
    if (args_has(a, "accept-loss") && !args_has(a, "recover-cluster"))
        return err_set(err, ARGS_WRONG, "--accept-loss belongs to --recover-cluster");
    if (args_has(a, "ephemeral") && !s->all_in_one)
        return err_set(err, ARGS_WRONG, "--ephemeral needs all roles: write crocket server --ephemeral");
    return check_container(s, a, err) || args_check(a, err) ? -1 : 0;
}

/* Checks that the options and the roles match the command. */
static int check_conf(const struct server_command *s, const struct args *a, const struct server_conf *c,
                      struct err *err)
{
    /* enableControllerInNamesrv and enableDLegerCommitLog add a controller to another role. */
    bool in_namesrv = (s->roles & SERVER_NAMESRV) && c->namesrv.enableControllerInNamesrv;
    bool in_broker = (s->roles & SERVER_BROKER) && c->broker.enableDLegerCommitLog;
    unsigned inside = in_namesrv || in_broker ? SERVER_CONTROLLER : 0;
    if (args_has(a, "peers") && !s->all_in_one && !(s->roles & SERVER_CONTROLLER))
        return err_set(err, ARGS_WRONG, "--peers needs all roles: write crocket server --peers ...");
    if (!s->all_in_one && c->roles != (s->roles | inside))
        return err_set(err, ARGS_WRONG,
                       "--roles: this command runs one role; \"crocket server --roles ...\" runs others");
    if (args_has(a, "take-over") && !(c->roles & SERVER_CONTROLLER))
        return err_set(err, ARGS_WRONG, "--take-over is for controllers: write crocket controller --take-over ...");
    server_warn_of_ignored(a, c->roles);
    return 0;
}

static int start(const struct server_command *s, struct server_conf *conf, struct err *err)
{
    if (server_run(conf, err) == 0)
        return 0;
    if (conf->data && conf->roles != SERVER_CONTAINER)
        default_data_explain(conf->data, err);
    if (s->log)
        LOG(LOG_ERROR, "server", "%s", err->text);
    return -1;
}

/* Returns false if the options make it a command, whose output must not be dropped. */
static bool will_serve(const struct args *a)
{
    return !args_has(a, "check-config") && !args_has(a, "printConfigItem") && !args_has(a, "printImportantConfig") &&
           !args_has(a, "take-over") && !args_has(a, "recover-cluster");
}

static int check_strangers(const struct args *a, const struct server_conf *c, struct err *err)
{
    if ((!will_serve(a) && !c->explain) || strangers_check(c, err) == 0)
        return 0;
    if (!c->explain)
        err->code = ARGS_WRONG; /* its exit code tells systemd that another start would not help */
    return -1;
}

/* A server that has failed ends without its last words rather than wait for a reader that stalls. */
static int fail(const struct args *a, const struct err *err)
{
    if (!will_serve(a) || log_queue_end())
        return cmd_fail(err);
    return err->code == ARGS_WRONG ? 2 : 1;
}

static int run_command(const char *name, int argc, char **argv)
{
    static struct args args;
    const struct server_command *s = &commands[0];
    struct server_conf conf = {0};
    struct err err;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        if (strcmp(commands[i].name, name) == 0)
            s = &commands[i];
    if (args_parse(&args, server_options, server_option_count, argc, argv, &err))
        return cmd_fail(&err);
    if (server_help_wanted(&args))
        return server_help(s, &args);
    private_files_begin();
    if (will_serve(&args))
        log_queue_begin();
    int rc;
    if (check_options(s, &args, &err) || (args_has(&args, "ephemeral") && ephemeral_begin(&args, &err)) ||
        server_conf_load(&conf, &args, s->roles, s->all_in_one, &err) || check_conf(s, &args, &conf, &err) ||
        check_strangers(&args, &conf, &err)) {
        rc = fail(&args, &err);
    } else if (args_has(&args, "check-config")) {
        rc = conf.unknown_keys ? 1 : 0;
        /* The packages' check before an upgrade looks for these texts. */
        puts(rc == 0 ? "the configuration is valid" : "a server would start, and ignore these lines");
    } else if (args_has(&args, "printConfigItem") || args_has(&args, "printImportantConfig")) {
        struct buf out = {0};
        server_conf_print(&conf, &out);
        cmd_print(&out);
        rc = 0;
    } else if (args_has(&args, "take-over")) {
        rc = controller_take_over(&conf, args_get(&args, "take-over"), &err) ? cmd_fail(&err) : 0;
    } else if (args_has(&args, "recover-cluster")) {
        rc = cluster_request_recovery(&conf, args_has(&args, "accept-loss"), &err) ? cmd_fail(&err) : 0;
    } else {
        if (s->log && (s->roles & SERVER_BROKER) && !args_has(&args, "enable-proxy") && !conf.grpc_port_set)
            conf.broker.grpcServerPort = -1; /* Java's broker has no gRPC port */
        if (s->log)
            server_log_open(s->log, args_has(&args, "enable-proxy"));
        rc = start(s, &conf, &err) ? fail(&args, &err) : 0;
    }
    server_conf_free(&conf);
    ephemeral_end();
    if (rc == 0)
        log_queue_drain();
    return rc;
}

int cmd_server(int argc, char **argv)
{
    return run_command(argv[0], argc, argv);
}

/* Runs mqproxy. In local mode it becomes a broker with --enable-proxy, and -bc FILE becomes -c FILE. Otherwise it is a
 * proxy, and -bc is ignored. */
int cmd_mqproxy(int argc, char **argv)
{
    static char config[] = "-c", proxy[] = "--enable-proxy";
    char *kept[64];
    int n = 0, broker_file = 0;
    const char *mode = NULL, *file = NULL;
    for (int i = 0; i < argc && n < 60; i++) {
        bool has_value = i + 1 < argc;
        if (has_value && (strcmp(argv[i], "-bc") == 0 || strcmp(argv[i], "--brokerConfigPath") == 0))
            broker_file = ++i;
        else if (has_value && (strcmp(argv[i], "-pm") == 0 || strcmp(argv[i], "--proxyMode") == 0))
            mode = argv[++i];
        else
            kept[n++] = argv[i];
    }
    static struct args args;
    struct err later;
    if (args_parse(&args, server_options, server_option_count, n, kept, &later) == 0)
        file = args_get(&args, "proxyConfigPath");
    bool local = mode ? str_ieq(str_from(mode), STR_LIT("local")) : proxy_file_is_local(file);
    if (local)
        kept[n++] = proxy;
    if (local && broker_file) {
        kept[n++] = config;
        kept[n++] = argv[broker_file];
    }
    kept[n] = NULL;
    return run_command(local ? "mqbroker" : "mqproxy", n, kept);
}
