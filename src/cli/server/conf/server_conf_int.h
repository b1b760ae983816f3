/* Sources and checks of a server's configuration. Call all functions before other threads start. */
#ifndef CROCKET_CLI_SERVER_SERVER_CONF_INT_H
#define CROCKET_CLI_SERVER_SERVER_CONF_INT_H

#include "base/conf/conf_line.h"
#include "base/json/json.h"
#include "cli/server/conf/server_conf.h"

/* files in the data directory with the keys that updateNamesrvConfig and updateControllerConfig changed */
#define NAMESRV_CHANGES    "namesrv/namesrv.properties"
#define CONTROLLER_CHANGES "controller/controller.properties"

/* Sets a configuration key. Returns the errors of conf_set. If it uses another value than the given one, it returns 0
 * and describes that in err. */
typedef int config_set(void *arg, struct str key, struct str value, struct err *err);

/* ---- server_conf.c: setting keys ---- */

/* Sets the defaults of all roles. */
int server_conf_defaults(struct server_conf *c, struct err *err);
/* Sets a key in the configuration of each role that has it. arg: the struct server_conf. */
config_set server_conf_set;
/* Fills in table, key and conf for a key that is a number, boolean or enum. Returns false for others. */
bool server_conf_locate(const struct server_conf *c, struct str key, struct conf_ignored *out);
int server_conf_file(struct server_conf *c, const struct args *args, const char *path, struct err *err);
int server_conf_pair(struct server_conf *c, const char *pair, struct err *err); /* sets one key; pair: "key=value" */
void server_conf_note(struct server_conf *c, const char *key);                  /* remembers that the key was set */

/* ---- server_options.c: command line options ---- */

int server_options_roles(struct server_conf *c, const char *list, struct err *err);
const char *server_options_set(const struct args *args, const char *key); /* returns what --set gives it, or NULL */
/* Reads the configuration file and the options, which override it. */
int server_options_read(struct server_conf *c, const struct args *args, struct err *err);

/* ---- config_file.c: the configuration file, given with -c ---- */

/* Calls `set` for each key in the file. If a key is repeated, only the last line counts. Like Java's servers, skips
 * lines that it cannot read, but reports each of them on stderr. *skipped: number of lines that do not have the effect
 * that they seem to have. Returns -1 if the server must not start with this file. */
int config_file_read(const char *path, config_set *set, void *arg, unsigned *skipped, struct err *err);
/* The same for the file that an operator writes, which may have units and comments. args: NULL for a broker of a container. */
int config_file_of_server(struct server_conf *c, const struct args *args, const char *path, struct err *err);
/* Returns -1 with the reason why the file cannot be read. */
int config_file_fail(const char *path, int code, struct err *err);
/* Warns of a path that only a shell would expand. A server may have its data there already, so the meaning stays. */
void config_warn_of_path(struct str key, struct str value);

/* ---- understood.c: values with a unit or a comment ---- */

enum understood { UNDERSTOOD_APPLIES, UNDERSTOOD_UNAPPLIED, UNDERSTOOD_AS_PEERS };
/* Call it when the plain lines of the file are read. */
enum understood understood_judge(struct server_conf *c, const struct args *args, const struct conf_key *k,
                                 int64_t number);

/* ---- proxy_file.c, first_user.c, java_options.c: other sources of configuration keys ---- */

/* rmq-proxy.json, the configuration file of RocketMQ's proxy. The caller zeroes it, and frees the arena. */
struct proxy_file {
    struct arena arena;
    struct str home;
    const char *path;
    const struct json *doc; /* NULL: there is no file */
    bool no_memory;
};
int proxy_file_open(struct proxy_file *f, const char *named, struct err *err); /* named NULL: where RocketMQ looks */
const char *proxy_file_of_broker(struct proxy_file *f); /* returns the broker's file in local mode; NULL: none */
int proxy_file_apply(struct proxy_file *f, struct server_conf *c, struct err *err);
struct str java_option(const char *name);
/* Creates the first user for a container from the environment variable CROCKET_ADMIN=NAME:SECRET. Calls `set` for each
 * configuration key that follows from it. */
int first_user_read(config_set *set, void *arg, struct err *err);

/* Read settings of Java's servers that are given as -Dname=value in JAVA_OPT or JAVA_OPT_EXT, except those that begin
 * with tls. (net/tls/tls_conf.h). Call java_options_before before the configuration is read: it sets defaults of keys,
 * and the environment variables HOME, ROCKETMQ_HOME and NAMESRV_ADDR from user.home, rocketmq.home.dir and
 * rocketmq.namesrv.addr. Call java_options_after when the configuration is read: it sets keys that override the
 * configuration file. */
int java_options_before(struct server_conf *c, struct err *err);
int java_options_after(struct server_conf *c, struct err *err);

/* ---- saved_changes.c: keys that updateNamesrvConfig and updateControllerConfig changed while the server ran ---- */

/* Returns whether the server writes changed keys to its configuration file, as Java's do: it runs only a name server or
 * only a controller. */
bool saved_changes_in_file(const struct server_conf *c);
/* Reads the keys that commands changed. They override the configuration file and the options. Call it after the options
 * are read and the data directory is known. */
int saved_changes_read(struct server_conf *c, struct err *err);
/* The same for a single broker without a configuration file; with one, changed keys are saved there. */
int saved_changes_of_broker(struct server_conf *c, struct err *err);
/* Renames files that older releases wrote where changed keys are now saved. Call it when the server starts. */
void saved_changes_begin(const struct server_conf *c);

/* ---- dledger.c: enableDLegerCommitLog, for configurations of RocketMQ 4's DLedger groups ---- */

/* Configures a member of a DLedger group: it runs a broker, and a controller on its address in dLegerPeers, so that the
 * group elects its master itself. Does nothing without enableDLegerCommitLog. Call it before the other keys get their
 * defaults. */
int dledger_join(struct server_conf *c, struct err *err);
/* Sets the broker's election priority. Call it when the folders are known. Returns -1 if the messages are in a store of
 * Java's DLedger, which has to be converted first, even if enableDLegerCommitLog is no longer set. */
int dledger_complete(struct server_conf *c, struct err *err);

/* ---- server_complete.c: checks and derived values ---- */

/* Files of which a store has at least one once it has been opened. */
#define STORE_TRACES "config/topics.json,consumequeue,checkpoint"
bool server_conf_has_any(const char *folder, const char *names); /* names: separated by commas */

/* Returns -1 if a configured feature is not part of this build. */
int server_conf_check_parts(const struct server_conf *c, struct err *err);
int server_conf_check_number(struct server_conf *c, struct err *err);
int server_conf_complete(struct server_conf *c, struct err *err);
/* Fails if there are consume queues but no commit log in the configured directory. */
int server_conf_check_log(const struct server_conf *c, struct err *err);

/* Does the extra checks of --check-config, for values that a server normally parses only when it uses them. Call it
 * after server_conf_complete. Returns -1 with the error that a start would report. */
int full_check(const struct server_conf *c, struct err *err);

#endif
