/* Applies a context to a client command: name servers, TLS, access keys, and the confirmation of changes. */
#include "base/need.h"
#include "cli/completion/completion.h"
#include "cli/context/context.h"
#include "client/client.h"
#include "client/credentials.h"
#include "net/conn.h"
#include "net/tls/tls.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* An error code that is neither a response code nor a lost connection, so that the request is not repeated. */
#define NOT_CONFIRMED (ARGS_WRONG + 1)

struct context_options {
    char *context;       /* value of --context; NULL: not given */
    const char *namesrv; /* value of -n; NULL: not given */
    bool yes, deletes, has_tls_config;
};

/* Reads the options of the command from its help, so that option values, such as the text of a message, are not
 * mistaken for options. */
static void read_help(struct own_help *h, const struct subcommand *s, int argc, char **argv)
{
    const char *command = NULL;
    own_help_read(h, s, NULL);
    for (int i = argc - 1; i > 0; i--)
        for (size_t k = 0; k < h->command_count; k++)
            if (str_ieq(str_from(h->commands[k].name), str_from(argv[i])))
                /* the loop runs backwards, so that the first argument that is a command remains */
                command = argv[i];
    if (command == NULL)
        return;
    own_help_free(h);
    own_help_read(h, s, command);
}

static bool is_value(const struct args *a, const char *word)
{
    for (size_t i = 0; i < a->given_count; i++)
        if (a->given[i].value == word)
            return true;
    for (size_t i = 0; i < a->plain_count; i++)
        if (a->plain[i] == word)
            return true;
    return false;
}

static bool deletes(const struct subcommand *s, const struct args *a)
{
    char option[32];
    for (struct str rest = str_from(s->deletes), word; str_item(&rest, ',', &word);) {
        snprintf(option, sizeof option, "%.*s", STR_ARG(str_skip(word, 2)));
        if (word.ptr[0] == '-' ? args_has(a, option)
                               : str_eqz(word, s->name) || (a->plain_count && str_ieq(word, str_from(a->plain[0]))))
            return true;
    }
    return false;
}

static struct context_options take_words(const struct subcommand *s, int *argc, char **argv)
{
    static struct args a;
    struct context_options found = {0};
    struct own_help help;
    struct err ignored; /* the subcommand itself reports wrong options */
    int kept = 1;
    read_help(&help, s, *argc, argv);
    args_parse(&a, help.options, help.option_count, *argc, argv, &ignored);
    found.namesrv = args_get(&a, "namesrvAddr");
    found.deletes = deletes(s, &a);
    found.has_tls_config = args_has(&a, "tls-config");
    for (int i = 1; i < *argc; i++) {
        if (!is_value(&a, argv[i]) && strcmp(argv[i], "--yes") == 0)
            found.yes = true;
        else if (!is_value(&a, argv[i]) && strcmp(argv[i], "--context") == 0 && i + 1 < *argc)
            found.context = argv[++i];
        else if (!is_value(&a, argv[i]) && strncmp(argv[i], "--context=", strlen("--context=")) == 0)
            found.context = argv[i] + strlen("--context=");
        else
            argv[kept++] = argv[i];
    }
    *argc = kept;
    argv[kept] = NULL;
    own_help_free(&help);
    return found;
}

/* ---- access keys and TLS ---- */

/* Reads accessKey and secretKey from a file like mqadmin's tools.yml. */
static int read_credentials(struct contexts *all, struct context *c, struct err *err)
{
    struct err why;
    if (str_is_null(c->credentials))
        return 0;
    if (rmq_credentials_load(c->credentials.ptr, &all->arena, &c->access_key, &c->secret_key, &why))
        return err_set(err, why.code, "the credentials of context %.*s: %s", STR_ARG(c->name), why.text);
    if (str_blank(c->access_key) || str_blank(c->secret_key))
        return err_set(err, EINVAL, "%.*s has no lines \"accessKey: NAME\" and \"secretKey: SECRET\"",
                       STR_ARG(c->credentials));
    return 0;
}

static bool has_tls(const struct context *c)
{
    return c->tls || !str_is_null(c->tls_config);
}

static int use_tls(const struct context *c, struct err *err)
{
    struct tls_conf conf = {0};
    if (!has_tls(c))
        return 0;
    int rc = tls_conf_load_tool(&conf, c->tls, c->tls_config.ptr, err) || tls_use(&conf, err) ? -1 : 0;
    conf_free(&tls_conf_table, &conf);
    return rc;
}

/* ---- confirmation for protected contexts ---- */

/* Asks for confirmation on the terminal, not on standard input, which may contain messages to send. */
static int ask(struct str name, struct err *err)
{
    static bool has_asked; /* a command goes on with other brokers and changes after a refusal */
    char line[256] = "";
    if (has_asked)
        return err_set(err, NOT_CONFIRMED, "nothing was changed: not the name of the context");
    FILE *terminal = fopen("/dev/tty", "r+e");
    if (terminal == NULL)
        return err_set(err, NOT_CONFIRMED,
                       "context %.*s is protected, and there is no terminal to ask: add --yes in a script",
                       STR_ARG(name));
    has_asked = true;
    fprintf(terminal, "This changes the protected context %.*s. Type its name to confirm: ", STR_ARG(name));
    fflush(terminal);
    bool read = fgets(line, sizeof line, terminal);
    fclose(terminal);
    return read && str_eq(str_trim(str_from(line)), name)
               ? 0
               : err_set(err, NOT_CONFIRMED, "nothing was changed: not the name of the context");
}

static int ask_once(void *arg, struct rmq_client *client, const char *address, struct rem_command *request,
                    struct err *err)
{
    static bool confirmed;
    if (!confirmed && ask(str_from(arg), err))
        return -1;
    confirmed = true;
    return RMQ_SEND;
}

/* ---- a context whose servers are named by -n or NAMESRV_ADDR ---- */

static bool is_same_server(struct str a, struct str b, bool looks_up)
{
    struct net_addresses all[2];
    struct str hosts[2];
    int32_t ports[2];
    if (!net_address_split(a, &hosts[0], &ports[0]) || !net_address_split(b, &hosts[1], &ports[1]) ||
        ports[0] != ports[1])
        return false;
    if (str_ieq(hosts[0], hosts[1]))
        return true;
    if (!looks_up || net_addresses_parse(&all[0], a, IGNORED) || net_addresses_parse(&all[1], b, IGNORED))
        return false;
    for (const struct net_address *x = all[0].list; x < all[0].list + all[0].count; x++)
        for (const struct net_address *y = all[1].list; y < all[1].list + all[1].count; y++)
            if (x->len == y->len && memcmp(&x->sa, &y->sa, x->len) == 0)
                return true;
    return false;
}

static bool has_common_server(struct str given, struct str of_context, bool looks_up)
{
    for (struct str a; str_item(&given, ';', &a);)
        for (struct str own = of_context, b; str_item(&own, ';', &b);)
            if (is_same_server(a, b, looks_up))
                return true;
    return false;
}

static bool any_has_tls(const struct contexts *all)
{
    for (size_t i = 0; i < all->count; i++)
        if (has_tls(&all->items[i]))
            return true;
    return false;
}

/* Uses the TLS settings of the context that has one of these servers, so that naming a server does not turn encryption off.
 * The current context, which may be NULL, comes first. Only its host names are looked up, because those of the others may
 * belong to networks that are out of reach, and hold up each command. */
static int keep_tls(const struct contexts *all, const struct context *current, struct str given, struct err *err)
{
    if (current && has_common_server(given, current->namesrv, has_tls(current)))
        return use_tls(current, err);
    for (const struct context *c = all->items; c < all->items + all->count; c++)
        if (has_tls(c) && has_common_server(given, c->namesrv, false))
            return use_tls(c, err);
    return 0;
}

static struct bypass {
    char *context, *own;  /* its name and its name servers */
    const char *given;    /* the name servers of the command */
    bool deletes, passed; /* passed: nothing is left to ask or to say */
} bypass;

/* Runs at the first change, so that commands which only read look up no host names. Released scripts make changes this way
 * without --yes, so only deletions are refused. */
static int check_bypass(void *arg, struct rmq_client *client, const char *address, struct rem_command *request,
                        struct err *err)
{
    if (!bypass.passed && has_common_server(str_from(bypass.given), str_from(bypass.own), true)) {
        if (!bypass.deletes)
            fprintf(stderr, "crocket: warning: this changes the protected context %s; --yes ends this warning\n",
                    bypass.context);
        else if (ask(str_from(bypass.context), err))
            return -1;
    }
    bypass.passed = true;
    return RMQ_SEND;
}

static void protect(const struct context *c, const struct subcommand *s, const char *given, bool deletes)
{
    bypass = (struct bypass){need(str_dupz(c->name)), need(str_dupz(c->namesrv)), given, deletes};
    if (s->asks_at_once)
        check_bypass(NULL, NULL, NULL, NULL, IGNORED);
    else
        rmq_set_gate((struct rmq_gate){.fn = check_bypass});
}

/* ---- applying the context ---- */

static bool is_asked(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--yes") == 0 || strncmp(argv[i], "--context", strlen("--context")) == 0)
            return true;
    return false;
}

static char entered[256]; /* name of the applied context */

const char *context_entered(void)
{
    return *entered ? entered : NULL;
}

static int enter(struct contexts *all, struct context *c, const struct subcommand *s, bool yes, struct err *err)
{
    snprintf(entered, sizeof entered, "%.*s", STR_ARG(c->name));
    if (str_blank(c->namesrv))
        return err_set(err, EINVAL, "context %s has no name servers: write crocket context add %s -n ADDRS", entered,
                       entered);
    if (read_credentials(all, c, err) || use_tls(c, err) || rmq_credentials_use(c->access_key, c->secret_key, err))
        return -1;
    if (!c->is_protected || yes)
        return 0;
    if (s->asks_at_once)
        return ask(c->name, err);
    rmq_set_gate((struct rmq_gate){ask_once, entered});
    return 0;
}

int context_enter(const struct subcommand *s, int *argc, char **argv, struct err *err)
{
    const char *env = getenv("NAMESRV_ADDR"), *chosen = getenv("CROCKET_CONTEXT");
    struct contexts all;
    struct context_options asked = {0};
    bool is_read = is_asked(*argc, argv);
    if (is_read)
        asked = take_words(s, argc, argv);
    bool by_variable = asked.context == NULL && env && *env;
    if (contexts_load(&all, err)) {
        if (by_variable)
            fprintf(stderr, "crocket: warning: no context is protected: %s\n", err->text);
        return by_variable ? 0 : -1;
    }
    struct str name = asked.context ? str_from(asked.context) : chosen && *chosen ? str_from(chosen) : all.current;
    struct context *c = contexts_find(&all, name);
    int rc = 0;
    if (c == NULL && !str_blank(name) && !by_variable)
        rc = err_set(err, ARGS_WRONG, "there is no context \"%.*s\"; \"crocket context list\" lists them",
                     STR_ARG(name));
    if (!is_read && (any_has_tls(&all) || (c && (c->is_protected || !by_variable))))
        asked = take_words(s, argc, argv);
    /* -n and the variable disable the context's keys, which may belong to other servers. */
    if (c && (asked.context || (asked.namesrv == NULL && !by_variable))) {
        rc = enter(&all, c, s, asked.yes, err);
        if (rc == 0)
            rc = setenv("NAMESRV_ADDR", c->namesrv.ptr, 1);
    } else if (rc == 0) {
        const char *given = asked.namesrv ? asked.namesrv : env;
        if (!asked.has_tls_config)
            rc = keep_tls(&all, c, str_from(given), err);
        if (rc == 0 && c && c->is_protected && !asked.yes)
            protect(c, s, given, asked.deletes);
    }
    contexts_free(&all);
    return rc;
}
