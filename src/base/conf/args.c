/*
 * Each word that begins with a dash is looked up by its exact name. If no option has that name, --cluster may be the
 * beginning of a longer name, and -nVALUE a short name with its value. The value follows "=" or is the next word. After
 * "--" all words are plain arguments.
 *
 * The first wrong word ends the parsing; for an unknown option the error names the most similar one.
 */
#include "base/conf/args.h"

#include "base/similar.h"
#include "base/time_read.h"

#include <inttypes.h>
#include <stdio.h>

static bool is_named(const struct arg_option *o, struct str name)
{
    return (o->name && str_eqz(name, o->name)) || (o->brief && str_eqz(name, o->brief));
}

static bool is_help(struct str name)
{
    return str_eqz(name, "h") || str_eqz(name, "help");
}

static const struct arg_option help_option = {"h", "help", NULL, false, "show this text"};

/* Returns whether the option's name ends with this word, such as --broker-port with "port". */
static bool ends_with(const struct arg_option *o, struct str word)
{
    struct str name = str_from(o->name);
    size_t at = name.len > word.len ? name.len - word.len : 0;
    return at && name.ptr[at - 1] == '-' && str_eq(str_skip(name, at), word);
}

/*
 * Finds an option by the beginning of its name: --cluster for --clusterName, as Java's programs accept it. Returns NULL
 * if no option begins like that, or several do. Options with a short name have precedence, as they are Java's: in
 * scripts written for Java's tools --namesrv means --namesrvAddr, not Crocket's --namesrv-port. A word that other options
 * end with is none's beginning: --port may mean --broker-port as well as --port-offset.
 */
static const struct arg_option *find_begun(const struct args *a, struct str name)
{
    const struct arg_option *found[2] = {NULL, NULL};
    size_t count[2] = {0, 0};
    bool ends_another = false;
    for (size_t i = 0; name.len && i < a->option_count; i++) {
        const struct arg_option *o = &a->options[i];
        ends_another |= ends_with(o, name);
        if (o->name && str_starts(str_from(o->name), name)) {
            found[o->brief == NULL] = o;
            count[o->brief == NULL]++;
        }
    }
    size_t which = count[0] == 0;
    return count[which] == 1 && !(which && ends_another) ? found[which] : NULL;
}

/* Finds the option that a word of the command line names. word: the text after the dashes. *value: the value if the
 * same word contains it, else NULL. */
static const struct arg_option *find_option(const struct args *a, const char *word, bool one_dash, const char **value)
{
    const char *equals = strchr(word, '=');
    struct str name = str_make(word, equals ? (size_t)(equals - word) : strlen(word));
    *value = equals ? equals + 1 : NULL;
    for (size_t i = 0; i < a->option_count; i++)
        if (is_named(&a->options[i], name))
            return &a->options[i];
    if (is_help(name))
        return &help_option;
    if (!one_dash)
        return find_begun(a, name);
    for (size_t i = 0; i < a->option_count; i++) {
        const struct arg_option *o = &a->options[i];
        if (o->value && o->brief && strlen(o->brief) == 1 && word[0] == o->brief[0]) {
            *value = word + 1;
            return o;
        }
    }
    return NULL;
}

static void add_longer_names(const struct args *a, struct str word, struct buf *out)
{
    for (size_t i = 0; i < a->option_count; i++) {
        if (ends_with(&a->options[i], word))
            buf_printf(out, "%s--%s", out->len ? ", " : "", a->options[i].name);
    }
}

/* Translates Kafka's word. */
static struct str own_word(struct str name)
{
    return str_eqz(name, "partitions") || str_eqz(name, "partition") ? STR_LIT("queues") : name;
}

static int fail_unknown(const struct args *a, const char *word, struct err *err)
{
    struct str name = str_from(word + strspn(word, "-"));
    unsigned least = SIMILAR_NOT;
    const char *similar = NULL;
    struct buf meant = {0};
    name.len = strcspn(name.ptr, "=");
    struct str own = own_word(name);
    for (size_t i = 0; i < a->option_count; i++)
        str_most_similar(own, a->options[i].name, &least, &similar);
    if (similar)
        buf_printf(&meant, "--%s", similar);
    else
        add_longer_names(a, name, &meant);
    err_set(err, ARGS_WRONG, "unknown option %s%s%.*s; --help lists all of them", word,
            meant.len ? "; did you mean " : "", STR_ARG(buf_str(&meant)));
    buf_free(&meant);
    return -1;
}

static int add_option(struct args *a, const struct arg_option *o, const char *value, struct err *err)
{
    if (a->given_count == ARGS_MAX)
        return err_set(err, ARGS_WRONG, "more than %d options", ARGS_MAX);
    a->given[a->given_count].option = o;
    a->given[a->given_count++].value = value;
    return 0;
}

int args_parse(struct args *a, const struct arg_option *options, size_t count, int argc, char **argv, struct err *err)
{
    bool only_plain = false;
    memset(a, 0, sizeof *a);
    a->command = argc > 0 ? argv[0] : "";
    a->options = options;
    a->option_count = count;
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i], *value;
        if (only_plain || word[0] != '-' || word[1] == '\0') {
            if (a->plain_count == ARGS_MAX)
                return err_set(err, ARGS_WRONG, "more than %d arguments", ARGS_MAX);
            a->plain[a->plain_count++] = word;
            continue;
        }
        if (strcmp(word, "--") == 0) {
            only_plain = true;
            continue;
        }
        const struct arg_option *o = find_option(a, word + (word[1] == '-' ? 2 : 1), word[1] != '-', &value);
        if (o == NULL)
            return fail_unknown(a, word, err);
        if (o->value == NULL && value)
            return err_set(err, ARGS_WRONG, "option %s takes no value", word);
        if (o->bare && value == NULL && (i + 1 == argc || argv[i + 1][0] == '-')) {
            value = "";
        } else if (o->value && value == NULL) {
            if (i + 1 == argc)
                return err_set(err, ARGS_WRONG, "option %s needs a value: %s", word, o->value);
            value = argv[++i];
        }
        if (add_option(a, o, o->value ? value : "", err))
            return -1;
    }
    return 0;
}

bool args_wants_help(const struct args *a)
{
    for (size_t i = 0; i < a->given_count; i++)
        if (a->given[i].option == &help_option ||
            (a->given[i].option->name && strcmp(a->given[i].option->name, "help") == 0))
            return true;
    return false;
}

int args_check(const struct args *a, struct err *err)
{
    for (size_t i = 0; i < a->option_count; i++) {
        const struct arg_option *o = &a->options[i];
        bool there = !o->required;
        for (size_t j = 0; j < a->given_count && !there; j++)
            there = a->given[j].option == o;
        if (!there)
            return err_set(err, ARGS_WRONG, "option %s%s%s%s%s is missing (%s)", o->brief ? "-" : "",
                           o->brief ? o->brief : "", o->brief && o->name ? "/" : "", o->name ? "--" : "",
                           o->name ? o->name : "", o->help);
    }
    return 0;
}

const char *args_next(const struct args *a, const char *name, size_t *at)
{
    while (*at < a->given_count) {
        size_t i = (*at)++;
        const struct arg_option *o = a->given[i].option;
        if (strcmp(o->name ? o->name : o->brief, name) == 0)
            return a->given[i].value;
    }
    return NULL;
}

const char *args_get(const struct args *a, const char *name)
{
    const char *last = NULL, *value;
    for (size_t at = 0; (value = args_next(a, name, &at));)
        last = value;
    return last;
}

const char *args_or(const struct args *a, const char *name, const char *otherwise)
{
    const char *value = args_get(a, name);
    return value ? value : otherwise;
}

bool args_has(const struct args *a, const char *name)
{
    return args_get(a, name) != NULL;
}

/* Returns the unit of an option that is a length of time, by its placeholder; 0 for others. */
static int64_t unit_ms_of(const struct args *a, const char *name)
{
    for (const struct arg_option *o = a->options; o < a->options + a->option_count; o++)
        if (o->value && is_named(o, str_from(name)))
            return strcmp(o->value, "SECONDS") == 0 ? 1000 : strcmp(o->value, "HOURS") == 0 ? 3600000 : 0;
    return 0;
}

int args_i64(const struct args *a, const char *name, int64_t min, int64_t max, int64_t *out, struct err *err)
{
    const char *value = args_get(a, name);
    int64_t v;
    if (value == NULL)
        return 0;
    const struct str text = str_trim(str_from(value));
    int64_t unit_ms = unit_ms_of(a, name);
    bool is_read = str_to_i64(text, &v) || (unit_ms && span_read_as(text, unit_ms, &v));
    if (!is_read || v < min || v > max)
        return err_set(err, ARGS_WRONG,
                       "option --%s cannot be \"%s\"; it must be a whole number from %" PRId64 " to %" PRId64 "%s",
                       name, value, min, max, unit_ms ? ", or such a time with a unit, like 1h" : "");
    *out = v;
    return 0;
}

void args_help(struct buf *out, const struct arg_option *options, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct arg_option *o = &options[i];
        char left[128];
        snprintf(left, sizeof left, "%s%s%s%s%s%s%s", o->brief ? "-" : "    ", o->brief ? o->brief : "",
                 o->brief && o->name ? ", " : "", o->name ? "--" : "", o->name ? o->name : "", o->value ? " " : "",
                 o->value ? o->value : "");
        buf_printf(out, "  %-30s %s%s%s", left, strlen(left) > 30 ? "\n                                 " : "", o->help,
                   o->required ? " (required)\n" : "\n");
    }
}
