/*
 * Reads configuration files in the format of Java's properties; of a repeated key the last line counts. Each value is
 * passed to a function of the caller, whose error code decides what happens:
 *
 *   ENOENT  no such key: the line is reported and ignored
 *   EINVAL  the value cannot be read: a boolean becomes false, anything else keeps its default, as in Java's servers
 *   others  the server does not start; the same applies to values that are not UTF-8
 */
#include "cli/server/conf/server_conf_int.h"

#include "base/conf/properties.h"
#include "broker/broker_conf.h"
#include "net/tls/tls_conf.h"
#include "os/fs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { CONFIG_FILE_MAX = 1 << 20 };

struct config_reading {
    const char *path;
    config_set *set;
    void *arg;
    unsigned *skipped;
};

static void report(const struct config_reading *r, const struct property *p, const char *result, const char *why)
{
    fprintf(stderr, "crocket: %s, line %zu: %s: %s\n", r->path, p->line, result, why);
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

static int take_property(const struct config_reading *r, const struct property *p, struct err *err)
{
    struct err why = {0};
    if (str_not_utf8(p->value) >= 0)
        return err_set(err, EILSEQ, "%s, line %zu: the value of %.*s is not UTF-8; save the file as UTF-8", r->path,
                       p->line, STR_ARG(p->key));
    if (r->set(r->arg, p->key, p->value, &why) == 0) {
        if (why.text[0])
            fprintf(stderr, "crocket: %s, line %zu: %s\n", r->path, p->line, why.text);
        report_unusual(r, p);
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
    for (size_t i = 0; rc == 0 && i < p.count; i++) {
        struct property item = p.items[i];
        if (is_repeated(r, &p, &p.items[i]))
            continue;
        item.key = str_trim(item.key);
        item.value = str_trim(item.value);
        rc = take_property(r, &item, err);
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

int config_file_read(const char *path, config_set *set, void *arg, unsigned *skipped, struct err *err)
{
    const struct config_reading r = {path, set, arg, skipped};
    char *text = NULL;
    size_t len = 0;
    int rc = fs_load(fs_real(), path, CONFIG_FILE_MAX, &text, &len);
    if (rc)
        return config_file_fail(path, -rc, err);
    rc = take_all(&r, str_make(text, len), err);
    free(text);
    return rc;
}
