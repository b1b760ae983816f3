/*
 * Reads configuration files in the format of Java's properties; of a repeated key the last line counts. Each value is
 * passed to a function of the caller, whose error code decides what happens:
 *
 *   ENOENT  no such key: the line is reported and ignored
 *   EINVAL  the value cannot be read: a boolean becomes false, anything else keeps its default, as in Java's servers
 *   others  the server does not start; the same applies to values that are not UTF-8
 *
 * In the file of a server, a value with a unit or a comment is passed in the plain form if understood.c allows it.
 */
#include "cli/server/conf/server_conf_int.h"

#include "base/conf/properties.h"
#include "base/log_output.h"
#include "broker/broker_conf.h"
#include "cli/server/config_help.h"
#include "net/tls/tls_conf.h"
#include "os/fs.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { CONFIG_FILE_MAX = 1 << 20 };

struct config_reading {
    const char *path;
    config_set *set;
    void *arg;
    unsigned *skipped;
    struct server_conf *server; /* NULL: commands have written the file */
    const struct args *args;
};

static void report(const struct config_reading *r, const struct property *p, const char *result, const char *why)
{
    log_print(STDERR_FILENO, "crocket: %s, line %zu: %s: %s\n", r->path, p->line, result, why);
}

void config_warn_of_path(struct str key, struct str value)
{
    static const char *const words[] = {"Path", "File", "Home", "--data"};
    bool is_path = false;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        is_path |= str_find(key, str_from(words[i])) >= 0;
    if (is_path &&
        (str_starts(value, STR_LIT("~")) || str_starts(value, STR_LIT("$")) || str_find(value, STR_LIT("${")) >= 0))
        log_print(
            STDERR_FILENO,
            "crocket: warning: %.*s=%.*s is taken literally: ~ and variables are not expanded. Write the full path\n",
            STR_ARG(key), STR_ARG(value));
}

/* Warns of quotes around a value and of comments after it. As in Java, they are part of the value, which few users
 * expect. */
static void report_unusual(const struct config_reading *r, const struct property *p)
{
    struct str v = p->value;
    char now[600];
    bool quoted = v.len >= 2 && (v.ptr[0] == '"' || v.ptr[0] == '\'') && v.ptr[v.len - 1] == v.ptr[0];
    if (!quoted && str_find(v, STR_LIT(" #")) < 0)
        return;
    const struct conf_table *const tables[] = {&broker_conf_table, &tls_conf_table};
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        const struct conf_key *k = conf_find(tables[i], p->key);
        v = k && k->secret ? STR_LIT("***") : v;
    }
    snprintf(now, sizeof now, "%.*s is now %.*s", STR_ARG(p->key), STR_ARG(v));
    report(r, p, quoted ? "the quotes are part of the value" : "the # and the text after it are part of the value",
           now);
}

static void keep_for_doctor(struct server_conf *c, const struct conf_ignored *line)
{
    struct conf_ignored *kept = malloc(sizeof *kept);
    c->no_memory |= kept == NULL;
    if (kept == NULL)
        return;
    *kept = *line;
    kept->next = c->ignored;
    c->ignored = kept;
}

/* Call it when the key has the value that counts instead. */
static void keep_ignored(const struct config_reading *r, const struct property *p, struct conf_ignored *line,
                         const char *why)
{
    struct buf now = {0};
    if (r->args && server_options_set(r->args, line->key->name))
        return;
    line->in_effect = conf_number(line->key, line->conf);
    conf_print_value(line->key, line->conf, &now);
    snprintf(line->about, sizeof line->about, "%s=%.*s is in effect, not \"%.*s\" (%s, line %zu): %s", line->key->name,
             STR_ARG(buf_str(&now)), STR_ARG(p->value), r->path, p->line, why);
    buf_free(&now);
    keep_for_doctor(r->server, line);
}

/* The value may be a secret, so it is left out. Keys that resemble none are probably meant for other programs. */
static void keep_misspelt(const struct config_reading *r, const struct property *p, const char *why)
{
    struct conf_ignored line = {0};
    snprintf(line.about, sizeof line.about, "%.200s (%s, line %zu)", why, r->path, p->line);
    if (r->server && config_similar(p->key))
        keep_for_doctor(r->server, &line);
}

static int take_property(const struct config_reading *r, const struct property *p, struct err *err)
{
    struct err why = {0};
    struct conf_ignored line;
    bool is_located = r->server && server_conf_locate(r->server, p->key, &line);
    if (str_not_utf8(p->value) >= 0)
        return err_set(err, EILSEQ, "%s, line %zu: the value of %.*s is not UTF-8; save the file as UTF-8", r->path,
                       p->line, STR_ARG(p->key));
    if (r->set(r->arg, p->key, p->value, &why) == 0) {
        if (why.text[0])
            log_print(STDERR_FILENO, "crocket: %s, line %zu: %s\n", r->path, p->line, why.text);
        report_unusual(r, p);
        config_warn_of_path(p->key, p->value);
        if (is_located)
            buf_printf(&r->server->understood, "%s\n", line.key->name);
        return 0;
    }
    if (why.code != ENOENT && why.code != EINVAL)
        return err_set(err, why.code, "%s, line %zu: %s", r->path, p->line, why.text);
    report(r, p,
           why.code == ENOENT                                    ? "the line is ignored"
           : r->set(r->arg, p->key, STR_LIT("false"), NULL) == 0 ? "this means false, as in Java's servers"
                                                                 : "the default is used, as in Java's servers",
           why.text);
    ++*r->skipped;
    if (why.code == ENOENT)
        keep_misspelt(r, p, why.text);
    else if (is_located)
        keep_ignored(r, p, &line, why.text);
    return 0;
}

/* Takes a line whose value means line->plain, which is `number`. */
static int take_understood(const struct config_reading *r, const struct property *p, struct conf_ignored *line,
                           int64_t number, struct err *err)
{
    enum understood verdict = understood_judge(r->server, r->args, line->key, number);
    struct err why = {0};
    char advice[256];
    if (verdict == UNDERSTOOD_APPLIES)
        return take_property(r, &(struct property){p->key, str_from(line->plain), p->line}, err);
    snprintf(advice, sizeof advice,
             "the server or its cluster may have run without this value; to apply it, write %s=%s", line->key->name,
             line->plain);
    /* All goes as in the releases that could not read the line. */
    if (r->set(r->arg, p->key, p->value, &why) && why.code != EINVAL)
        return err_set(err, why.code, "%s, line %zu: %s: %s", r->path, p->line, why.text, advice);
    if (line->key->type == CONF_BOOL)
        r->set(r->arg, p->key, STR_LIT("false"), NULL);
    keep_ignored(r, p, line, advice);
    r->server->asks_peers |= verdict == UNDERSTOOD_AS_PEERS;
    if (verdict == UNDERSTOOD_UNAPPLIED) {
        report(r, p, "the line is not applied", advice);
        ++*r->skipped;
    }
    return 0;
}

/* Returns whether a later line sets the same key. Warns if it sets another value, as the earlier line then has no
 * effect. */
static bool is_repeated(const struct config_reading *r, const struct properties *all, const struct property *p)
{
    const struct property *last = &all->items[all->count - 1];
    char why[300];
    while (!str_eq(last->key, p->key))
        last--;
    if (last == p)
        return false;
    snprintf(why, sizeof why, "line %zu sets %.*s again", last->line, STR_ARG(str_trim(p->key)));
    if (!str_eq(str_trim(last->value), str_trim(p->value)))
        report(r, p, "this line has no effect", why);
    return true;
}

static int take_all(const struct config_reading *r, struct str text, struct err *err)
{
    struct arena arena = {0};
    struct properties p;
    struct err why;
    int rc = properties_parse(&arena, text, &p, &why);
    if (rc)
        err_set(err, why.code, "%s: %s", r->path, why.text);
    /* The plain lines come first, as they say which store the others are for. */
    for (int pass = 0; pass < 2; pass++)
        for (size_t i = 0; rc == 0 && i < p.count; i++) {
            const struct property item = {str_trim(p.items[i].key), str_trim(p.items[i].value), p.items[i].line};
            struct conf_ignored line;
            int64_t number;
            bool is_understood = r->server && server_conf_locate(r->server, item.key, &line) &&
                                 conf_to_plain(line.table, line.key, item.value, line.plain, &number);
            if (is_understood == (pass == 1) && !is_repeated(r, &p, &p.items[i]))
                rc = is_understood ? take_understood(r, &item, &line, number, err) : take_property(r, &item, err);
        }
    arena_free(&arena);
    return rc;
}

int config_file_fail(const char *path, int code, struct err *err)
{
    return code == EACCES
               ? err_set(err, code,
                         "the user of this server may not read the configuration file %s: change its owner or "
                         "its mode",
                         path)
               : err_sys(err, code, "cannot read the configuration file %s", path);
}

static int take_file(const struct config_reading *r, struct err *err)
{
    char *text = NULL;
    size_t len = 0;
    int rc = fs_load(fs_real(), r->path, CONFIG_FILE_MAX, &text, &len);
    if (rc)
        return config_file_fail(r->path, -rc, err);
    rc = take_all(r, str_make(text, len), err);
    free(text);
    return rc;
}

int config_file_read(const char *path, config_set *set, void *arg, unsigned *skipped, struct err *err)
{
    return take_file(&(struct config_reading){path, set, arg, skipped}, err);
}

int config_file_of_server(struct server_conf *c, const struct args *args, const char *path, struct err *err)
{
    assert(c);
    return take_file(&(struct config_reading){path, server_conf_set, c, &c->unknown_keys, c, args}, err);
}
