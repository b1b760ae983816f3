/*
 * The row of a configuration key has the offset of the key's member in the configuration struct, so one function per
 * type sets, copies or prints all keys.
 *
 * A value is checked in two steps: its text against type and limits, then whether it needs a part of RocketMQ that is
 * not implemented. conf_set does the first. conf_check_parts does the second, for the whole struct, once it is
 * complete. A change of a running server passes both in conf_check before anything is set.
 */
#include "base/conf/conf.h"

#include "base/conf/conf_line.h"
#include "base/time_read.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static void *member_of(const struct conf_key *k, void *s)
{
    return (char *)s + k->offset;
}

static const void *place_const(const struct conf_key *k, const void *s)
{
    return (const char *)s + k->offset;
}

/* ---- finding a key ---- */

const struct conf_key *conf_find(const struct conf_table *t, struct str name)
{
    for (size_t i = 0; i < t->count; i++)
        if (str_eqz(name, t->keys[i].name))
            return &t->keys[i];
    return NULL;
}

const struct conf_key *conf_similar(const struct conf_table *t, struct str name, unsigned *edits)
{
    const struct conf_key *similar = NULL;
    for (size_t i = 0; i < t->count; i++) {
        unsigned d = str_edits(name, str_from(t->keys[i].name));
        if (d < *edits) {
            *edits = d;
            similar = &t->keys[i];
        }
    }
    return similar;
}

static int fail_unknown(const struct conf_table *t, struct str name, struct err *err)
{
    unsigned edits = SIMILAR_NOT;
    const struct conf_key *similar = conf_similar(t, name, &edits);
    return err_set(err, ENOENT, "%s has no configuration key \"%.*s\"%s%s%s", t->what, STR_ARG(name),
                   similar ? "; did you mean " : "", similar ? similar->name : "", similar ? "?" : "");
}

/* ---- reading a value ---- */

/* A value as text and, for all types but strings, as a number. */
struct value {
    int64_t number;
    struct str text;
};

static int fail_value(const struct conf_table *t, const struct conf_key *k, struct str value, struct err *err, int code,
                      const char *allowed)
{
    return err_set(err, code, "%s configuration: %s cannot be \"%.*s\"; it must be %s", t->what, k->name,
                   STR_ARG(value), allowed);
}

static int read_bool(const struct conf_table *t, const struct conf_key *k, struct value *v, struct err *err)
{
    struct str word = str_trim(v->text);
    v->number = str_ieq(word, STR_LIT("true"));
    return v->number || str_ieq(word, STR_LIT("false")) ? 0 : fail_value(t, k, v->text, err, EINVAL, "true or false");
}

static int64_t to_limits(const struct conf_key *k, int64_t number)
{
    return number < k->min ? k->min : number > k->max ? k->max : number;
}

static int read_number(const struct conf_table *t, const struct conf_key *k, struct value *v, struct err *err)
{
    char allowed[80];
    bool number = str_to_i64(str_trim(v->text), &v->number);
    if (number && k->within_limits)
        v->number = to_limits(k, v->number);
    if (number && v->number >= k->min && v->number <= k->max)
        return 0;
    number = number && (k->type == CONF_I64 || v->number == (int32_t)v->number);
    snprintf(allowed, sizeof allowed, "a whole number from %" PRId64 " to %" PRId64, k->min, k->max);
    return fail_value(t, k, v->text, err, number ? ERANGE : EINVAL, allowed);
}

/* Reads a string, which has to be one line of text, as values are printed in lines. */
static int read_str(const struct conf_table *t, const struct conf_key *k, struct value *v, struct err *err)
{
    for (size_t i = 0; i < v->text.len; i++)
        if (strchr("\r\n", v->text.ptr[i])) /* strchr finds the NUL at the end too, so a NUL is refused */
            return fail_value(t, k, v->text, err, EINVAL, "one line of text");
    return 0;
}

static int read_word(const struct conf_table *t, const struct conf_key *k, struct value *v, struct err *err)
{
    char allowed[200];
    size_t len = (size_t)snprintf(allowed, sizeof allowed, "one of");
    for (v->number = 0; k->words[v->number]; v->number++) {
        if (str_ieq(str_trim(v->text), str_from(k->words[v->number])))
            return 0;
        if (len < sizeof allowed)
            len += (size_t)snprintf(allowed + len, sizeof allowed - len, "%s %s", v->number ? "," : "",
                                    k->words[v->number]);
    }
    return fail_value(t, k, v->text, err, EINVAL, allowed);
}

static int read_value(const struct conf_table *t, const struct conf_key *k, struct value *v, struct err *err)
{
    switch (k->type) {
    case CONF_BOOL:
        return read_bool(t, k, v, err);
    case CONF_STR:
        return read_str(t, k, v, err);
    case CONF_ENUM:
        return read_word(t, k, v, err);
    default:
        return read_number(t, k, v, err);
    }
}

/* ---- values that need a missing part of RocketMQ ---- */

static bool in_list(const char *list, struct str word)
{
    struct str rest = str_from(list), piece;
    while (str_split(&rest, ';', &piece))
        if (str_ieq(piece, word))
            return true;
    return false;
}

static int check_part(const struct conf_key *k, const struct value *v, struct err *err)
{
    struct str text = str_trim(v->text);
    bool is_default = k->type == CONF_STR ? str_ieq(text, str_from(k->def_text)) : v->number == k->def;
    if (k->part == NULL || is_default || text.len == 0 || in_list(k->harmless, text))
        return 0;
    return err_set(err, ENOTSUP, "%s=%.*s: %s is not built yet, and %s. %s", k->name, STR_ARG(text), k->part->name,
                   k->part->effect, k->part->advice);
}

/* Returns whether an invalid value seems to ask for a part of RocketMQ that is not implemented, or to turn on a
 * protection (GUARD_AT_RESTART). Only the value's first word counts, as a comment may follow. */
static bool may_be_meant(const struct conf_table *t, const struct conf_key *k, struct str value)
{
    struct str word = str_trim(value);
    struct value v = {.text = {word.ptr, 0}};
    while (v.text.len < word.len && strchr(" \t#", word.ptr[v.text.len]) == NULL)
        v.text.len++;
    if (v.text.len == 0 || (k->part == NULL && !k->guards))
        return false;
    return read_value(t, k, &v, NULL) || (k->guards ? v.number != 0 : check_part(k, &v, NULL) != 0);
}

int conf_check(const struct conf_table *t, struct str name, struct str value, struct err *err)
{
    const struct conf_key *k = conf_find(t, name);
    struct value v = {.text = value};
    if (k == NULL)
        return fail_unknown(t, name, err);
    if (str_not_utf8(value) >= 0) /* the next start would refuse the file */
        return err_set(err, EINVAL, "the value of %s is not UTF-8", k->name);
    return read_value(t, k, &v, err) ? -1 : check_part(k, &v, err);
}

/* ---- lines that are not plain ---- */

static int64_t unit_ms_of(const struct conf_key *k)
{
    static const struct {
        const char *unit;
        int64_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"seconds", 1000}, {"hours", 3600000}};
    for (size_t i = 0; k->unit && i < sizeof units / sizeof units[0]; i++)
        if (strcmp(k->unit, units[i].unit) == 0)
            return units[i].ms;
    return 0;
}

bool conf_to_plain(const struct conf_table *t, const struct conf_key *k, struct str value, char plain[CONF_PLAIN_SIZE],
                   int64_t *number)
{
    struct str rest = value, word;
    if (k->type == CONF_STR || !str_split(&rest, '#', &word) || (word = str_trim(word)).len >= CONF_PLAIN_SIZE)
        return false;
    if (unit_ms_of(k) && span_read_as(word, unit_ms_of(k), number))
        snprintf(plain, CONF_PLAIN_SIZE, "%" PRId64, *number);
    else
        snprintf(plain, CONF_PLAIN_SIZE, "%.*s", STR_ARG(word));
    struct value v = {.text = str_from(plain)};
    bool is_read = !str_eq(v.text, str_trim(value)) && read_value(t, k, &v, NULL) == 0 && check_part(k, &v, NULL) == 0;
    *number = v.number;
    return is_read;
}

struct str conf_plain_value(const struct conf_table *t, struct str key, struct str value, struct arena *a)
{
    const struct conf_key *k = conf_find(t, key);
    char plain[CONF_PLAIN_SIZE];
    struct str kept = k && conf_to_plain(t, k, value, plain, &(int64_t){0}) ? arena_str(a, str_from(plain)) : STR_NULL;
    return kept.len ? kept : value;
}

void conf_ignored_tell(const struct conf_ignored *line, const void *conf, struct buf *out)
{
    if (line->key == NULL || conf_number(line->key, conf) == line->in_effect)
        buf_printf(out, "%s%s", out->len ? " | " : "", line->about);
}

/* ---- changing a struct ---- */

static void put_number(const struct conf_key *k, void *s, int64_t number)
{
    void *at = member_of(k, s);
    if (k->type == CONF_BOOL)
        *(conf_bool *)at = number != 0;
    else if (k->type == CONF_I32)
        *(conf_i32 *)at = (int32_t)number;
    else if (k->type == CONF_I64)
        *(conf_i64 *)at = number;
    else
        *(conf_enum *)at = (int)number;
}

/* Sets a string member of the configuration struct, which takes ownership of `text`. */
static void put_text(const struct conf_key *k, void *s, char *text)
{
    char **at = member_of(k, s);
    free(*at);
    *at = text;
}

static int copy_text(const struct conf_key *k, void *s, struct str text, struct err *err)
{
    char *copy = str_dupz(text);
    if (copy == NULL)
        return err_set(err, ENOMEM, "out of memory while setting %s", k->name);
    put_text(k, s, copy);
    return 0;
}

int conf_set(const struct conf_table *t, void *s, struct str name, struct str value, struct err *err)
{
    const struct conf_key *k = conf_find(t, name);
    struct value v = {.text = value};
    if (k == NULL)
        return fail_unknown(t, name, err);
    if (read_value(t, k, &v, err)) {
        if (err && may_be_meant(t, k, value))
            err->code = ENOTSUP;
        return -1;
    }
    if (k->type == CONF_STR)
        return copy_text(k, s, value, err);
    put_number(k, s, v.number);
    return 0;
}

bool conf_counts_as_limit(const struct conf_table *t, struct str name, struct str value, struct err *note)
{
    const struct conf_key *k = conf_find(t, name);
    int64_t number;
    if (k == NULL || !k->within_limits || !str_to_i64(str_trim(value), &number) || to_limits(k, number) == number)
        return false;
    err_set(note, 0, "%s=%" PRId64 " counts as %" PRId64, k->name, number, to_limits(k, number));
    return true;
}

void conf_apply(const struct conf_key *k, void *server)
{
    if (k->apply)
        k->apply(server);
}

int conf_defaults(const struct conf_table *t, void *s, struct err *err)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct conf_key *k = &t->keys[i];
        if (k->type != CONF_STR)
            put_number(k, s, k->def);
        else if (k->def_text == NULL)
            put_text(k, s, NULL);
        else if (copy_text(k, s, str_from(k->def_text), err))
            return -1;
    }
    return 0;
}

int64_t conf_number(const struct conf_key *k, const void *s)
{
    const void *at = place_const(k, s);
    return k->type == CONF_BOOL  ? *(const conf_bool *)at
           : k->type == CONF_I32 ? *(const conf_i32 *)at
           : k->type == CONF_I64 ? *(const conf_i64 *)at
                                 : *(const conf_enum *)at;
}

static const char *text_of(const struct conf_key *k, const void *s)
{
    assert(k->type == CONF_STR);
    return *(char *const *)place_const(k, s);
}

int conf_copy(const struct conf_table *t, void *to, const void *from, struct err *err)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->keys[i].type == CONF_STR)
            *(char **)member_of(&t->keys[i], to) = NULL;
    for (size_t i = 0; i < t->count; i++) {
        const struct conf_key *k = &t->keys[i];
        if (k->type != CONF_STR) {
            put_number(k, to, conf_number(k, from));
        } else if (text_of(k, from) && copy_text(k, to, str_from(text_of(k, from)), err)) {
            conf_free(t, to);
            return -1;
        }
    }
    return 0;
}

void conf_free(const struct conf_table *t, void *s)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->keys[i].type == CONF_STR)
            put_text(&t->keys[i], s, NULL);
}

bool conf_is_protected(const char *black_list, struct str name)
{
    /* keys that no client may change: with them it could make the server write to any file of the machine, or
     * let strangers in */
    static const char *const always[] = {"brokerConfigPath", "configBlackList", "configStorePath",
                                         "kvConfigPath",     "rocketmqHome",    "openTo"};
    struct str rest = str_from(black_list), piece;
    for (size_t i = 0; i < sizeof always / sizeof always[0]; i++)
        if (str_eqz(name, always[i]))
            return true;
    while (str_split(&rest, ';', &piece))
        if (str_eq(str_trim(piece), name))
            return true;
    return false;
}

/* ---- printing ---- */

void conf_print_value(const struct conf_key *k, const void *s, struct buf *out)
{
    switch (k->type) {
    case CONF_BOOL:
        buf_add_str(out, conf_number(k, s) ? STR_LIT("true") : STR_LIT("false"));
        break;
    case CONF_STR:
        buf_add_str(out, str_from(text_of(k, s)));
        break;
    case CONF_ENUM:
        buf_add_str(out, str_from(k->words[conf_number(k, s)]));
        break;
    default:
        buf_add_i64(out, conf_number(k, s));
    }
}

void conf_print(const struct conf_table *t, const void *s, struct buf *out)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct conf_key *k = &t->keys[i];
        if (k->type == CONF_STR && (text_of(k, s) == NULL || (k->secret && *text_of(k, s))))
            continue;
        buf_add_str(out, str_from(k->name));
        buf_add_byte(out, '=');
        conf_print_value(k, s, out);
        buf_add_byte(out, '\n');
    }
}

static void tell_effect(const struct conf_key *k, struct str value, struct buf *notes)
{
    if (notes && k->harmless_effect && in_list(k->harmless, value))
        buf_printf(notes, "%s=%.*s: %s is not built yet; %s\n", k->name, STR_ARG(value), k->part->name,
                   k->harmless_effect);
}

int conf_check_parts(const struct conf_table *t, const void *s, struct buf *notes, struct err *err)
{
    struct buf text = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < t->count; i++) {
        const struct conf_key *k = &t->keys[i];
        if (k->part == NULL)
            continue;
        text.len = 0;
        conf_print_value(k, s, &text);
        const struct value v = {k->type == CONF_STR ? 0 : conf_number(k, s), buf_str(&text)};
        rc = buf_ok(&text) ? check_part(k, &v, err) : err_set(err, ENOMEM, "out of memory while checking %s", k->name);
        if (rc == 0)
            tell_effect(k, buf_str(&text), notes);
    }
    buf_free(&text);
    return rc;
}
