/* "crocket context": manages contexts, which are named clusters with their connection settings. */
#include "admin/option_rules.h"
#include "admin/print/output.h"
#include "cli/cmd.h"
#include "cli/context/context.h"
#include "net/conn.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "add: its name servers, host:port;host:port"},
    {NULL, "tls", NULL, false, "add: connect with TLS"},
    {NULL, "tls-config", "FILE", false, "add: connect with TLS as the tls.client keys in this file say"},
    {NULL, "credentials", "FILE", false, "add: file with lines \"accessKey: NAME\" and \"secretKey: SECRET\""},
    {NULL, "keep-keys", NULL, false, "add: save the current ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET_KEY"},
    {NULL, "protected", NULL, false, "add: ask before a command changes something"},
    {NULL, "none", NULL, false, "use: no context"},
    {NULL, "json", NULL, false, "list: print JSON"},
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const struct option_rule rules[] = {
    {"namesrvAddr tls tls-config credentials keep-keys protected", .only = "add"},
    {"none", .only = "use"},
    {"json", .only = "list"},
    {0},
};

static const char about[] =
    "Saves the addresses and keys of clusters under names. Tools use the first that is given: -n, --context NAME,\n"
    "$NAMESRV_ADDR, $CROCKET_CONTEXT, the current context.\n\n"
    "commands:\n"
    "  add            add the context NAME, or change it\n"
    "  list           list all; * marks the current one\n"
    "  use            make NAME the current one\n"
    "  remove         remove NAME";

/* ---- crocket context add ---- */

static int check_name(struct str name, struct err *err)
{
    for (size_t i = 0; i < name.len; i++)
        if (strchr("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_", name.ptr[i]) == NULL)
            return err_set(err, ARGS_WRONG, "\"%.*s\" cannot be the name of a context: use letters, digits and . - _",
                           STR_ARG(name));
    return name.len && name.len < 100 ? 0 : err_set(err, ARGS_WRONG, "the name of a context has 1 to 99 letters");
}

static int check_addresses(struct str all, struct err *err)
{
    struct str one, host;
    int32_t port;
    size_t n = 0;
    for (; str_item(&all, ';', &one); n++)
        if (!net_address_split(one, &host, &port))
            return err_set(err, ARGS_WRONG, "\"%.*s\" is not an address; write host:port;host:port", STR_ARG(one));
    return n ? 0 : err_set(err, ARGS_WRONG, "context add needs -n ADDRS: its name servers");
}

/* Makes the path of an option absolute, so that the context works in every directory. */
static int file_option(struct contexts *all, const struct args *a, const char *option, struct str *out, struct err *err)
{
    const char *path = args_get(a, option);
    char *whole = path ? realpath(path, NULL) : NULL;
    if (path && whole == NULL)
        return err_sys(err, errno, "cannot find %s", path);
    *out = arena_str(&all->arena, str_from(whole));
    free(whole);
    return 0;
}

static int add_context(struct contexts *all, const struct args *a, struct str name, struct err *err)
{
    const char *key = getenv("ROCKETMQ_ACCESS_KEY"), *secret = getenv("ROCKETMQ_SECRET_KEY");
    struct context c = {.name = name,
                        .namesrv = str_from(args_get(a, "namesrvAddr")),
                        .tls = args_has(a, "tls"),
                        .is_protected = args_has(a, "protected")};
    if (check_name(name, err) || check_addresses(c.namesrv, err) ||
        file_option(all, a, "tls-config", &c.tls_config, err) ||
        file_option(all, a, "credentials", &c.credentials, err))
        return -1;
    if (args_has(a, "keep-keys")) {
        if (key == NULL || secret == NULL || !str_is_null(c.credentials))
            return err_set(err, ARGS_WRONG,
                           "--keep-keys needs ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET_KEY, and no --credentials");
        c.access_key = str_from(key);
        c.secret_key = str_from(secret);
    }
    struct context *there = contexts_find(all, name);
    *(there ? there : &all->items[all->count++]) = c;
    printf("context %.*s is %.*s\n", STR_ARG(name), STR_ARG(c.namesrv));
    return 0;
}

/* ---- crocket context list, use and remove ---- */

static int list(const struct contexts *all, bool json)
{
    static const struct column columns[] = {
        {"#", "current", -1}, {"#Name", "name", -20},        {"#Name Servers", "namesrvAddr", -40},
        {"#TLS", "tls", -5},  {"#Keys", "credentials", -20}, {"#Protected", "protected", -5}};
    struct output o;
    output_begin_plain(&o, json);
    output_table(&o, "contexts", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < all->count; i++) {
        const struct context *c = &all->items[i];
        bool current = str_eq(c->name, all->current);
        output_cells(&o,
                     CELL_JSON(str_from(json      ? current ? "true" : "false"
                                        : current ? "*"
                                                  : " ")),
                     CELL(c->name), CELL(c->namesrv), CELL_BOOL(c->tls || !str_is_null(c->tls_config)),
                     CELL(!str_is_null(c->credentials)  ? c->credentials
                          : !str_is_null(c->access_key) ? c->access_key
                                                        : STR_LIT("")),
                     CELL_BOOL(c->is_protected));
    }
    output_table_end(&o);
    output_finish(&o);
    return 0;
}

static int use(struct contexts *all, const struct args *a, struct str name, struct err *err)
{
    if (!args_has(a, "none") && contexts_find(all, name) == NULL)
        return err_set(err, ARGS_WRONG, "there is no context \"%.*s\"; \"crocket context list\" lists them",
                       STR_ARG(name));
    all->current = args_has(a, "none") ? STR_NULL : name;
    printf("%s%.*s is in use\n", args_has(a, "none") ? "no context" : "context ", STR_ARG(name));
    if (getenv("NAMESRV_ADDR"))
        fprintf(stderr, "crocket: NAMESRV_ADDR is set and overrides the current context\n");
    return 0;
}

static int drop(struct contexts *all, const struct args *a, struct str name, struct err *err)
{
    struct context *c = contexts_find(all, name);
    if (c == NULL)
        return err_set(err, ARGS_WRONG, "there is no context \"%.*s\"", STR_ARG(name));
    if (str_eq(all->current, name))
        all->current = STR_NULL;
    printf("context %.*s is removed\n", STR_ARG(name));
    memmove(c, c + 1, (size_t)(&all->items[--all->count] - c) * sizeof *c);
    return 0;
}

int cmd_context(int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*change)(struct contexts *all, const struct args *a, struct str name, struct err *err);
    } commands[] = {{"add", add_context}, {"use", use}, {"remove", drop}};
    static struct args a;
    struct contexts all;
    struct err err;
    if (args_parse(&a, options, OPTIONS, argc, argv, &err))
        return cmd_fail(&err);
    if (args_wants_help(&a) || a.plain_count == 0) {
        cmd_help("crocket context COMMAND [NAME] [OPTIONS]", about, options, OPTIONS);
        return 0;
    }
    if (option_rules_check(&a, rules, &err) || contexts_load(&all, &err))
        return cmd_fail(&err);
    int rc = -1;
    if (strcmp(a.plain[0], "list") == 0 && a.plain_count == 1)
        rc = list(&all, args_has(&a, "json"));
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        if (strcmp(a.plain[0], commands[i].name) != 0 || a.plain_count != 2 - (size_t)args_has(&a, "none"))
            continue;
        struct str name = str_from(a.plain_count == 2 ? a.plain[1] : "");
        rc = commands[i].change(&all, &a, name, &err) || contexts_save(&all, &err) ? cmd_fail(&err) : 0;
    }
    contexts_free(&all);
    return rc < 0 ? cmd_wrongf("write crocket context add NAME, list, use NAME or remove NAME; see --help") : rc;
}
