#include "admin/plain/words.h"

#include "base/time_read.h"
#include "message/topic_names.h"
#include "model/attribute_times.h"

const struct vocabulary *const vocabularies[PLAN_KINDS] = {&topic_words, &group_words, &user_words};

#define WORDS_EACH(word, v) for (const struct word *word = (v)->words; word < (v)->words + (v)->count; word++)

/* Its address marks a setting that stays as it is, or in which masters differ. */
static const char kept[] = WORD_KEEP;

/* ---- for the tables of words ---- */

void word_put(struct wording *w, const char *key, const char *value)
{
    settings_put(w->arena, &w->wanted, str_from(key), str_from(value));
}

bool word_is_off(const char *text)
{
    return strcmp(text, "default") == 0 || strcmp(text, "off") == 0;
}

struct str word_span(struct arena *a, int64_t ms)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    while (ms % units[i].ms)
        i++;
    return WORD_TEXT(a, "%lld%s", (long long)(ms / units[i].ms), units[i].name);
}

const char *word_read_bool(struct wording *w, const struct word *word, const char *text)
{
    bool is_true = str_ieq(str_from(text), STR_LIT("true")) || str_ieq(str_from(text), STR_LIT("yes"));
    word_put(w, word->keys[0], is_true ? "true" : "false");
    return is_true || str_ieq(str_from(text), STR_LIT("false")) || str_ieq(str_from(text), STR_LIT("no"))
               ? NULL
               : "it must be true or false";
}

const char *word_read_number(struct wording *w, const struct word *word, const char *text)
{
    const char *key = word->keys[0], *unit = attribute_time_unit(str_from(key)) ? "s" : "";
    int64_t n;
    if (*key != '-' && (*unit ? strcmp(text, "default") == 0 : word_is_off(text)))
        word_put(w, key, NULL);
    else if ((*unit ? span_read_as(str_from(text), 1000, &n) : str_to_i64(str_from(text), &n)) && n >= word->min &&
             n <= word->max)
        word_put(w, key, WORD_TEXT(w->arena, "%lld", (long long)n).ptr);
    else
        return WORD_TEXT(w->arena, "it must be %s from %lld%s to %lld%s",
                         *unit ? "default, or a time with a unit" : "a whole number", (long long)word->min, unit,
                         (long long)word->max, unit)
            .ptr;
    return NULL;
}

struct str word_write_true(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    return str_eqz(kv_table_get(settings, str_from(word->keys[0])), "true") ? STR_LIT("true") : STR_NULL;
}

struct str word_write_value(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    const struct str key = str_from(word->keys[0]), value = kv_table_get(settings, key);
    int32_t seconds;
    return attribute_time_unit(key) && str_to_i32(value, &seconds) ? word_span(a, seconds * INT64_C(1000)) : value;
}

/* ---- reading ---- */

const struct word *word_find(const struct vocabulary *v, struct str name)
{
    WORDS_EACH(word, v)
        if (str_eqz(name, word->name))
            return word;
    return NULL;
}

/* Brokers check the length. */
int words_check_name(struct str name, struct err *err)
{
    struct str group, popped;
    if (retry_topic_split_v2(name, &group, &popped) && !name_has_others(group) && !name_has_others(popped))
        return 0;
    return name_has_others(name)
               ? err_set(err, ARGS_WRONG, "invalid name \"%.*s\": use only letters, digits, _ and -", STR_ARG(name))
               : 0;
}

/* Words without a function of their own are lists, which may be repeated. Of others the last one counts. */
int words_of_args(struct wording *w, const struct vocabulary *v, const struct args *args, struct err *err)
{
    if (args_has(args, "ordered") && args_has(args, "unordered"))
        return err_set(err, ARGS_WRONG, "--ordered and --unordered cannot be combined");
    for (size_t i = 0; i < args->given_count; i++) {
        const struct arg_option *o = args->given[i].option;
        struct str name = str_from(o->name),
                   text = o->value ? str_trim(str_from(args->given[i].value)) : STR_LIT("true");
        const struct word *word = word_find(v, name);
        ptrdiff_t equals = str_find(text, STR_LIT("="));
        if (str_eqz(name, "unordered")) {
            name = STR_LIT("ordered");
            text = STR_LIT("false");
        } else if (str_eqz(name, "attribute")) {
            if (equals <= 0 || (size_t)equals + 1 == text.len || strchr("+-", *text.ptr))
                return err_set(err, ARGS_WRONG, "--attribute cannot be \"%.*s\"; write KEY=VALUE or KEY=default",
                               STR_ARG(text));
            name = WORD_TEXT(w->arena, "%c%.*s", WORD_RAW, (int)equals, text.ptr);
            text = str_skip(text, (size_t)equals + 1);
        } else if (word == NULL) {
            continue;
        } else if (word->read == NULL && settings_find(&w->words, name)) {
            text = WORD_TEXT(w->arena, "%.*s,%.*s", STR_ARG(kv_table_get(&w->words, name)), STR_ARG(text));
        }
        settings_put(w->arena, &w->words, name, need_str(arena_str(w->arena, text)));
    }
    return 0;
}

static bool is_raw_key(const struct vocabulary *v, struct str key)
{
    for (struct str rest = str_from(v->raw_help), line; str_item(&rest, '\n', &line);)
        if (str_find(line, STR_LIT("  ")) > 0 &&
            str_has_item(str_make(line.ptr, (size_t)str_find(line, STR_LIT("  "))), ',', key))
            return true;
    return v->raw_help == NULL && !str_starts(key, STR_LIT("-"));
}

static bool is_raw(struct str name)
{
    return name.len && *name.ptr == WORD_RAW;
}

static bool says_keep(const struct wording *w, struct str text)
{
    return *w->dashes == '\0' && str_eqz(text, WORD_KEEP);
}

static int read_word(struct wording *w, const struct word *word, struct str text, struct err *err)
{
    const char *advice = NULL;
    w->at = str_from(word->name);
    for (size_t i = 0; i < 2 && word->keys[i] && says_keep(w, text); i++)
        word_put(w, word->keys[i], kept);
    if (word->read && !says_keep(w, text))
        advice = word->read(w, word, need(arena_strz(w->arena, text)));
    return advice
               ? err_set(err, ARGS_WRONG, "%s%s cannot be \"%.*s\"; %s", w->dashes, word->name, STR_ARG(text), advice)
               : 0;
}

static int read_attribute(struct wording *w, const struct vocabulary *v, const struct kv_pair *x, struct err *err)
{
    const struct str key = str_skip(x->key, 1);
    w->at = x->key;
    if (str_find(x->value, STR_LIT(",")) >= 0)
        return err_set(err, ARGS_WRONG, "the attribute %.*s cannot contain a comma", STR_ARG(key));
    if (!is_raw_key(v, key))
        return err_set(err, ARGS_WRONG, "there is no attribute %.*s; crocket set %.*s --help lists them", STR_ARG(key),
                       (int)strlen(v->plural) - 1, v->plural);
    settings_put(w->arena, &w->wanted, key,
                 str_eqz(x->value, "default") ? STR_NULL : attribute_time_plain(w->arena, key, x->value));
    return 0;
}

int words_read(struct wording *w, const struct vocabulary *v, struct err *err)
{
    WORDS_EACH(word, v) {
        const struct kv_pair *given = settings_find(&w->words, str_from(word->name));
        if (given && read_word(w, word, given->value, err))
            return -1;
    }
    if (v->read_all && v->read_all(w, err))
        return -1;
    SETTINGS_EACH(x, &w->words)
        if (is_raw(x->key) && says_keep(w, x->value))
            settings_put(w->arena, &w->wanted, str_skip(x->key, 1), str_from(kept));
        else if (is_raw(x->key) && v->raw_help && read_attribute(w, v, x, err))
            return -1;
    need_ok(arena_ok(w->arena));
    return 0;
}

/* Adds the settings of the words that are left out. */
static void add_unnamed(struct wording *w, const struct vocabulary *v)
{
    struct wording rest = {w->arena, ""};
    WORDS_EACH(word, v)
        (void)read_word(&rest, word, str_from(word->unnamed ? word->unnamed : WORD_KEEP), IGNORED);
    SETTINGS_EACH(x, &rest.wanted)
        if (settings_find(&w->wanted, x->key) == NULL)
            settings_put(w->arena, &w->wanted, x->key, x->value);
}

int words_read_whole(struct wording *w, const struct plan *p, struct err *err)
{
    const struct vocabulary *v = vocabularies[p->kind];
    struct kv_table all;
    w->plan = p;
    if (words_read(w, v, err))
        return -1;
    add_unnamed(w, v);
    PLAN_EACH(m, p)
        SETTINGS_EACH(x, &m->now)
            if (is_raw_key(v, x->key) && settings_find(&w->wanted, x->key) == NULL)
                settings_put(w->arena, &w->wanted, x->key, STR_NULL);
    all = w->wanted;
    w->wanted = (struct kv_table){0};
    SETTINGS_EACH(x, &all)
        if (x->value.ptr != kept)
            settings_put(w->arena, &w->wanted, x->key, x->value);
    need_ok(arena_ok(w->arena));
    return 0;
}

/* ---- writing ---- */

/* Returns WORD_KEEP if masters differ in the word's settings, or if it cannot give those that are no attributes. */
static struct str write_word(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    struct wording back = {a, ""};
    for (size_t i = 0; i < 2 && word->keys[i]; i++)
        if (kv_table_get(settings, str_from(word->keys[i])).ptr == kept)
            return STR_LIT(WORD_KEEP);
    const struct str text = word->write(a, word, settings);
    if (text.len == 0 && word->unnamed == NULL)
        return STR_NULL;
    if (read_word(&back, word, text.len ? text : str_from(word->unnamed), IGNORED))
        return STR_LIT(WORD_KEEP);
    SETTINGS_EACH(x, &back.wanted)
        if (*x->key.ptr == '-' && !str_eq(x->value, kv_table_get(settings, x->key)))
            return STR_LIT(WORD_KEEP);
    return text;
}

static void write_raw(struct arena *a, struct kv_table *words, struct str key, struct str value, bool is_attribute)
{
    bool is_unsayable = is_attribute && (str_find(value, STR_LIT(" (")) >= 0 || str_find(value, STR_LIT(",")) >= 0);
    if (value.len == 0)
        value = STR_LIT("default");
    settings_put(a, words, WORD_TEXT(a, "%c%.*s", WORD_RAW, STR_ARG(key)), is_unsayable ? STR_LIT(WORD_KEEP) : value);
}

/* The words are read back, and what they do not give is added as it is. So the tables need not know rare cases. */
struct kv_table words_write(struct arena *a, enum plan_kind kind, const struct kv_table *settings)
{
    const struct vocabulary *v = vocabularies[kind];
    struct wording back = {a, ""};
    WORDS_EACH(word, v) {
        const struct str text = word->write ? write_word(a, word, settings) : STR_NULL;
        if (text.len)
            settings_put(a, &back.words, str_from(word->name), text);
    }
    if (v->write_all)
        v->write_all(a, settings, &back.words);
    (void)words_read(&back, v, IGNORED);
    add_unnamed(&back, v);
    struct kv_table keys = {0};
    SETTINGS_EACH(x, settings)
        settings_put(a, &keys, x->key, STR_NULL);
    SETTINGS_EACH(x, &back.wanted)
        settings_put(a, &keys, x->key, STR_NULL);
    SETTINGS_EACH(x, &keys) {
        const struct str has = kv_table_get(settings, x->key), given = kv_table_get(&back.wanted, x->key);
        if (is_raw_key(v, x->key) && given.ptr != kept && !plan_is_same(x->key, has, given, settings))
            write_raw(a, &back.words, x->key, has, v->raw_help != NULL);
    }
    need_ok(arena_ok(a));
    return back.words;
}

/* Returns the value that a list of changes shows for a word. An attribute has its own, also where a word gives it. */
static struct str shown(enum plan_kind kind, struct str word, const struct kv_table *words,
                        const struct kv_table *settings)
{
    return is_raw(word) && vocabularies[kind]->raw_help ? kv_table_get(settings, str_skip(word, 1))
                                                        : kv_table_get(words, word);
}

void words_compare(struct arena *a, enum plan_kind kind, const struct kv_table *now, const struct kv_table *then,
                   struct word_changes *out)
{
    const struct kv_table none = {0}, before = now ? words_write(a, kind, now) : none;
    const struct kv_table after = words_write(a, kind, then), *sides[] = {&after, &before};
    for (size_t i = 0; i < 2; i++)
        SETTINGS_EACH(x, sides[i]) {
            const struct str from = shown(kind, x->key, &before, now ? now : &none);
            const struct str to = shown(kind, x->key, &after, then), name = str_skip(x->key, is_raw(x->key));
            bool stays_default = (from.len == 0 || to.len == 0) && str_eqz(from.len ? from : to, "default");
            if (str_eq(from, to) || stays_default || settings_find(&out->new, name))
                continue;
            settings_put(a, &out->old, name, str_eqz(from, WORD_KEEP) ? STR_LIT("(other)") : from);
            settings_put(a, &out->new, name, str_eqz(to, WORD_KEEP) ? STR_LIT("(other)") : to);
        }
}

struct kv_table words_of_plan(const struct plan *p)
{
    struct arena *a = &p->planner->client->arena;
    struct kv_table common = {0}, merged = {0};
    PLAN_EACH(m, p)
        SETTINGS_EACH(x, &m->now)
            if (m->has)
                settings_put(a, &common, x->key, x->value);
    SETTINGS_EACH(x, &common)
        settings_put(a, &merged, x->key, plan_differs(p, &common, x->key) ? str_from(kept) : x->value);
    return words_write(a, p->kind, &merged);
}
