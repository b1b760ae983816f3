/* All values are read as text, so "no" and "010" stay names. Anchors, merge keys and several documents work. */
#include "admin/plain/file/settings_file.h"

#include "base/similar.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <yaml.h>

/* ---- reading ---- */

struct file_reading {
    struct arena *arena;
    const char *path;
    yaml_document_t doc;
    struct file_entries *file;
    struct err *err;
    size_t merges; /* of the present entry; bounded, since aliases can form cycles */
};

enum { MERGES_MAX = 64, WORDS_MAX = 4096 };

#define PAIRS_EACH(pair, node)                                                                                         \
    for (const yaml_node_pair_t *pair = (node)->data.mapping.pairs.start; pair < (node)->data.mapping.pairs.top; pair++)
#define ITEMS_EACH(item, node)                                                                                         \
    for (const yaml_node_item_t *item = (node)->data.sequence.items.start; item < (node)->data.sequence.items.top;     \
         item++)

static const char *const of_users[] = {WORD_SECRET_ENV, WORD_SECRET_FILE, WORD_KEEP_OLD};

__attribute__((format(printf, 3, 4))) static int fail(struct file_reading *r, const yaml_node_t *at, const char *fmt,
                                                      ...)
{
    char why[sizeof r->err->text];
    va_list args;
    va_start(args, fmt);
    vsnprintf(why, sizeof why, fmt, args);
    va_end(args);
    return err_set(r->err, EINVAL, "%s, line %zu: %s", r->path, at->start_mark.line + 1, why);
}

static const yaml_node_t *node_at(struct file_reading *r, int index)
{
    return need(yaml_document_get_node(&r->doc, index));
}

/* Null for a list or a mapping, and for a text with a NUL. */
static struct str text_of(struct file_reading *r, const yaml_node_t *n)
{
    if (n->type != YAML_SCALAR_NODE || memchr(n->data.scalar.value, '\0', n->data.scalar.length))
        return STR_NULL;
    return need_str(arena_str(r->arena, str_trim(str_make(n->data.scalar.value, n->data.scalar.length))));
}

static bool is_empty(struct file_reading *r, const yaml_node_t *n)
{
    return n->type == YAML_SCALAR_NODE && n->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           (n->data.scalar.length == 0 || str_has_item(STR_LIT("~,null,Null,NULL"), ',', text_of(r, n)));
}

static bool is_word(enum plan_kind kind, struct str name)
{
    for (size_t i = 0; kind == PLAN_USER && i < sizeof of_users / sizeof of_users[0]; i++)
        if (str_eqz(name, of_users[i]))
            return true;
    return word_find(vocabularies[kind], name) && !str_starts(name, STR_LIT("revoke"));
}

static int fail_word(struct file_reading *r, const struct file_entry *e, const yaml_node_t *key)
{
    const struct vocabulary *v = vocabularies[e->kind];
    const struct str name = text_of(r, key);
    const char *similar = str_eqz(name, "partitions") ? "queues" : NULL;
    unsigned least = SIMILAR_NOT;
    if (e->kind == PLAN_USER && str_has_item(STR_LIT("secret,password"), ',', name))
        return fail(r, key,
                    "a secret does not belong in this file: name a variable with " WORD_SECRET_ENV
                    ", or a file with " WORD_SECRET_FILE);
    for (size_t i = 0; i <= v->count; i++) {
        const char *word = i < v->count ? v->words[i].name : v->raw_name;
        if (!str_eqz(name, word))
            str_most_similar(name, word, &least, &similar);
    }
    return fail(r, key, "%s %s has no setting \"%.*s\"%s%s; \"crocket help apply\" lists them",
                plan_kind_names[e->kind], e->name.ptr, STR_ARG(name), similar ? "; did you mean " : "",
                similar ? similar : "");
}

/* Lists are joined with commas, as on a command line. */
static int read_value(struct file_reading *r, struct file_entry *e, struct str word, const yaml_node_t *key,
                      const yaml_node_t *value)
{
    const struct word *known = word_find(vocabularies[e->kind], word);
    bool is_list = known && known->read == NULL;
    struct str text = is_empty(r, value) ? STR_NULL : text_of(r, value);
    struct buf items = {0};
    bool is_flat = value->type == YAML_SEQUENCE_NODE;
    if (is_flat)
        ITEMS_EACH(item, value) {
            const struct str one = text_of(r, node_at(r, *item));
            is_flat &= one.len > 0;
            buf_printf(&items, "%s%.*s", items.len ? "," : "", STR_ARG(one));
        }
    if (is_flat && (items.len || is_list))
        /* The comma makes [keep] a name. */
        text = WORD_TEXT(r->arena, "%.*s%s", STR_ARG(need_text(&items)), is_list ? "," : "");
    buf_free(&items);
    if (text.len == 0 && !(is_list && is_flat))
        return fail(r, key, "%.*s needs a value, or a list of them", STR_ARG(text_of(r, key)));
    if (e->words.pair_count == WORDS_MAX)
        return fail(r, key, "%s %s has more than %d settings", plan_kind_names[e->kind], e->name.ptr, WORDS_MAX);
    settings_put(r->arena, &e->words, word, text);
    settings_put(r->arena, &e->lines, word, WORD_TEXT(r->arena, "%zu", key->start_mark.line + 1));
    return 0;
}

/* YAML's parser would silently take the last one. */
static int check_once(struct file_reading *r, const yaml_node_t *mapping, const yaml_node_pair_t *pair)
{
    const yaml_node_t *key = node_at(r, pair->key);
    if (text_of(r, key).len == 0)
        return fail(r, key, "a name must be a text");
    for (const yaml_node_pair_t *before = mapping->data.mapping.pairs.start; before < pair; before++) {
        const yaml_node_t *other = node_at(r, before->key);
        if (str_eq(str_make(other->data.scalar.value, other->data.scalar.length),
                   str_make(key->data.scalar.value, key->data.scalar.length)))
            return fail(r, key, "%.*s stands in line %zu already", STR_ARG(text_of(r, key)),
                        other->start_mark.line + 1);
    }
    return 0;
}

/* Makes each line of a mapping a word, whose name begins with `prefix`. */
static int read_lines(struct file_reading *r, struct file_entry *e, const yaml_node_t *key, const yaml_node_t *all,
                      const char *prefix)
{
    if (is_empty(r, all))
        return 0;
    if (all->type != YAML_MAPPING_NODE)
        return fail(r, key, "%s needs lines of the form %s", text_of(r, key).ptr,
                    *prefix == WORD_RAW ? "NAME: VALUE" : "TOPIC: TIME");
    PAIRS_EACH(pair, all) {
        const yaml_node_t *name = node_at(r, pair->key);
        if (check_once(r, all, pair) ||
            read_value(r, e, WORD_TEXT(r->arena, "%s%.*s", prefix, STR_ARG(text_of(r, name))), name,
                       node_at(r, pair->value)))
            return -1;
    }
    return 0;
}

static int read_settings(struct file_reading *r, struct file_entry *e, const yaml_node_t *all);

/* Of several mappings the first counts most, and the entry's own words more than any. */
static int merge(struct file_reading *r, struct file_entry *e, const yaml_node_t *from)
{
    if (r->merges++ == MERGES_MAX)
        return fail(r, from, "%s %s has too many merges with <<", plan_kind_names[e->kind], e->name.ptr);
    if (from->type != YAML_SEQUENCE_NODE)
        return read_settings(r, e, from);
    for (const yaml_node_item_t *item = from->data.sequence.items.top; item > from->data.sequence.items.start; item--)
        if (merge(r, e, node_at(r, item[-1])))
            return -1;
    return 0;
}

static int read_settings(struct file_reading *r, struct file_entry *e, const yaml_node_t *all)
{
    if (is_empty(r, all))
        return 0;
    if (all->type != YAML_MAPPING_NODE)
        return fail(r, all, "%s %s needs its settings as indented lines, each with a space after its colon",
                    plan_kind_names[e->kind], e->name.ptr);
    PAIRS_EACH(pair, all)
        if (check_once(r, all, pair) ||
            (str_eqz(text_of(r, node_at(r, pair->key)), "<<") && merge(r, e, node_at(r, pair->value))))
            return -1;
    PAIRS_EACH(pair, all) {
        const yaml_node_t *key = node_at(r, pair->key), *value = node_at(r, pair->value);
        const struct str word = text_of(r, key);
        int rc = 0;
        if (str_eqz(word, vocabularies[e->kind]->raw_name))
            rc = read_lines(r, e, key, value, (const char[]){WORD_RAW, '\0'});
        else if (e->kind == PLAN_GROUP && str_eqz(word, WORD_START))
            rc = read_lines(r, e, key, value, WORD_START " ");
        else if (is_word(e->kind, word))
            rc = read_value(r, e, word, key, value);
        else if (!str_eqz(word, "<<"))
            rc = fail_word(r, e, key);
        if (rc)
            return -1;
    }
    return 0;
}

static int read_section(struct file_reading *r, enum plan_kind kind, const yaml_node_t *all)
{
    struct file_entries *f = r->file;
    f->has[kind] = true;
    if (is_empty(r, all))
        return 0;
    if (all->type != YAML_MAPPING_NODE)
        return fail(r, all, "write each %s as an indented line with its name and a colon, without a dash",
                    plan_kind_names[kind]);
    size_t most = f->count + (size_t)(all->data.mapping.pairs.top - all->data.mapping.pairs.start);
    struct file_entry *entries = need(arena_calloc(r->arena, (most + 1) * sizeof *entries));
    for (size_t i = 0; i < f->count; i++)
        entries[i] = f->entries[i];
    f->entries = entries;
    PAIRS_EACH(pair, all) {
        const yaml_node_t *key = node_at(r, pair->key), *settings = node_at(r, pair->value);
        struct file_entry *e = &entries[f->count++];
        *e = (struct file_entry){text_of(r, key), kind, r->path, key->start_mark.line + 1};
        r->merges = 0;
        if (e->name.len == 0)
            return fail(r, key, "the name of a %s must be a text", plan_kind_names[kind]);
        if (read_settings(r, e, settings))
            return -1;
    }
    return 0;
}

/* Sections that begin with "x-" are for anchors. */
static int read_document(struct file_reading *r, const yaml_node_t *root)
{
    if (is_empty(r, root))
        return 0;
    if (root->type != YAML_MAPPING_NODE)
        return fail(r, root,
                    "the file must have the sections topics:, groups: or users:, as \"crocket export\" writes them");
    PAIRS_EACH(pair, root) {
        const yaml_node_t *key = node_at(r, pair->key);
        const struct str name = text_of(r, key);
        int kind = 0;
        while (kind < PLAN_KINDS && !str_eqz(name, vocabularies[kind]->plural))
            kind++;
        if (kind == PLAN_KINDS && !str_starts(name, STR_LIT("x-")))
            return fail(r, key,
                        "there is no section \"%.*s\": they are topics, groups and users. Indent what is in them",
                        STR_ARG(name));
        if (kind < PLAN_KINDS && read_section(r, (enum plan_kind)kind, node_at(r, pair->value)))
            return -1;
    }
    return 0;
}

static int fail_syntax(const yaml_parser_t *parser, const char *path, struct str text, struct err *err)
{
    size_t number = parser->problem_mark.line;
    struct str line = STR_NULL;
    for (size_t i = 0; parser->error == YAML_READER_ERROR && i < parser->problem_offset && i < text.len; i++)
        number += text.ptr[i] == '\n';
    for (size_t i = 0; i <= number && str_split(&text, '\n', &line); i++)
        continue;
    const char *why = parser->problem ? parser->problem : "this is not YAML";
    if (str_find(line, STR_LIT("\t")) >= 0)
        why = "there is a tab: YAML takes only spaces for indenting";
    else if (str_starts(line, STR_LIT("<<<<<<<")) || str_starts(line, STR_LIT("=======")))
        why = "a conflict of a merge is not resolved";
    else if (str_find(line, STR_LIT("*")) >= 0 && str_find(str_from(why), STR_LIT("alphabetic")) >= 0)
        why = "a value that begins with * needs quotes";
    else if (str_find(str_from(why), STR_LIT("cannot start any token")) >= 0)
        why = "a name or value begins with %, @ or `: put it in quotes";
    return err_set(err, EINVAL, "%s, line %zu: %s", path, number + 1, why);
}

int settings_file_parse(struct arena *a, const char *path, struct str text, struct file_entries *out, struct err *err)
{
    struct file_reading r = {a, path, .file = out, .err = err};
    yaml_parser_t parser;
    int rc = 0;
    /* YAML takes it for the beginning of a name, so the entries would move to another level. */
    if (str_find(text, STR_LIT("\n\xC2\xA0")) >= 0 || str_find(text, STR_LIT(" \xC2\xA0")) >= 0)
        return err_set(err, EINVAL,
                       "%s is indented with non-breaking spaces, as text from a web page is: use ordinary spaces",
                       path);
    need_ok(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, (const unsigned char *)(text.len ? text.ptr : ""), text.len);
    for (bool goes_on = true; goes_on && rc == 0;) {
        if (!yaml_parser_load(&parser, &r.doc)) {
            rc = fail_syntax(&parser, path, text, err);
            break;
        }
        const yaml_node_t *root = yaml_document_get_root_node(&r.doc);
        goes_on = root != NULL;
        rc = root ? read_document(&r, root) : 0;
        yaml_document_delete(&r.doc);
    }
    yaml_parser_delete(&parser);
    return rc;
}

static int by_kind_and_name(const void *x, const void *y)
{
    const struct file_entry *a = x, *b = y;
    return a->kind != b->kind ? (int)a->kind - (int)b->kind : str_cmp(a->name, b->name);
}

int settings_file_sort(struct file_entries *f, struct err *err)
{
    if (f->count)
        qsort(f->entries, f->count, sizeof *f->entries, by_kind_and_name);
    for (size_t i = 1; i < f->count; i++) {
        const struct file_entry *first = &f->entries[i - 1], *e = &f->entries[i];
        if (by_kind_and_name(first, e) == 0)
            return err_set(err, EINVAL, "%s, line %zu: %s %s stands in %s, line %zu, too", e->path, e->line,
                           plan_kind_names[e->kind], e->name.ptr, first->path, first->line);
    }
    return 0;
}

const struct file_entry *settings_file_find(const struct file_entries *f, enum plan_kind kind, struct str name)
{
    const struct file_entry key = {name, kind};
    return f->count ? bsearch(&key, f->entries, f->count, sizeof key, by_kind_and_name) : NULL;
}

int file_entry_fail(const struct file_entry *e, struct str word, struct err *err)
{
    const struct err why = *err;
    int64_t line = (int64_t)e->line;
    (void)str_to_i64(kv_table_get(&e->lines, word), &line);
    return err_set(err, EINVAL, "%s, line %lld: %s", e->path, (long long)line, why.text);
}

/* ---- writing ---- */

/* JSON's strings are YAML's, too. */
static void write_text(struct buf *out, struct str text, const char *also_plain)
{
    bool is_plain = text.len && isalnum((unsigned char)*text.ptr) && !str_ieq(text, STR_LIT("null")) &&
                    str_find(text, STR_LIT(": ")) < 0 && !strchr(": ", text.ptr[text.len - 1]);
    for (size_t i = 0; i < text.len; i++)
        is_plain &= text.ptr[i] && (isalnum((unsigned char)text.ptr[i]) || strchr("_-./=%|*:", text.ptr[i]) ||
                                    strchr(also_plain, text.ptr[i]));
    struct jw w = jw_to(out);
    if (is_plain)
        buf_printf(out, "%.*s", STR_ARG(text));
    else
        jw_str(&w, text);
}

static void write_value(struct buf *out, const struct word *word, struct str text)
{
    const char *before = ": [";
    if (word == NULL || word->read) {
        buf_add_lit(out, ": ");
        write_text(out, text, ", ");
    }
    for (struct str one; word && word->read == NULL && str_item(&text, ',', &one); before = ", ") {
        buf_printf(out, "%s", before);
        write_text(out, one, "");
    }
    buf_printf(out, "%s\n", *before == ',' ? "]" : "");
}

void settings_file_write(struct buf *out, enum plan_kind kind, struct str name, const struct kv_table *words)
{
    bool has_raw = false;
    buf_add_lit(out, "  ");
    write_text(out, name, "");
    buf_printf(out, ":%s\n", words->pair_count ? "" : " {}");
    SETTINGS_EACH(x, words) {
        bool is_raw = *x->key.ptr == WORD_RAW;
        if (is_raw && !has_raw)
            buf_printf(out, "    %s:\n", vocabularies[kind]->raw_name);
        has_raw |= is_raw;
        buf_printf(out, "%*s", is_raw ? 6 : 4, "");
        write_text(out, str_skip(x->key, is_raw), "");
        write_value(out, word_find(vocabularies[kind], x->key), x->value);
    }
}
