/* Reads the settings that a command line names for a topic or group, compares them with those of brokers, and sets them. */
#include "admin/plain/plain.h"

#include "base/time_read.h"
#include "message/topic_names.h"
#include "model/attribute_times.h"

#include <errno.h>

enum { OPTIONS_MAX = 8 }; /* keys of wishes that are no attributes */

bool wish_is_off(const char *value)
{
    return strcmp(value, "default") == 0 || strcmp(value, "off") == 0;
}

const struct wish *wish_find(const struct wishes *w, const char *key)
{
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (strcmp(x->key, key) == 0)
            return x;
    return NULL;
}

/* As with options, the last wish for a key counts. */
void wish_add(struct wishes *w, const char *option, const char *key, const char *value)
{
    size_t at = 0;
    while (at < w->count && strcmp(w->items[at].key, key) != 0)
        at++;
    w->count += at == w->count;
    w->items[at] = (struct wish){option, key, value};
}

int wish_number(struct admin *a, struct wishes *w, const struct wished_number *number, struct err *err)
{
    const char *option = number->option, *key = number->key, *text = admin_option(a, option);
    bool is_time = attribute_time_unit(str_from(key));
    int64_t n;
    if (text == NULL)
        return 0;
    if (*key != '-' && (is_time ? strcmp(text, "default") == 0 : wish_is_off(text)))
        wish_add(w, option, key, NULL);
    else if ((is_time ? span_read_as(str_from(text), 1000, &n) : str_to_i64(str_from(text), &n)) && n >= number->min &&
             n <= number->max)
        wish_add(w, option, key, PLAIN_TEXT(a, "%lld", (long long)n));
    else
        return err_set(err, ARGS_WRONG, "--%s cannot be \"%s\"; it must be %s from %lld%s to %lld%s", option, text,
                       is_time ? "default, or a time with a unit" : "a whole number", (long long)number->min,
                       is_time ? "s" : "", (long long)number->max, is_time ? "s" : "");
    return 0;
}

/* The first column of the help has the names. */
static bool is_listed(const struct admin_command *c, struct str attribute)
{
    for (struct str rest = str_from(c->notes), line; str_item(&rest, '\n', &line);)
        if (str_find(line, STR_LIT("  ")) > 0 &&
            str_has_item(str_make(line.ptr, (size_t)str_find(line, STR_LIT("  "))), ',', attribute))
            return true;
    return false;
}

/* Brokers check the length. */
int plain_check_name(struct str name, struct err *err)
{
    return name_has_others(name)
               ? err_set(err, ARGS_WRONG, "\"%.*s\" is no name: use letters, digits, _ and -", STR_ARG(name))
               : 0;
}

int wish_common(struct admin *a, struct wishes *w, const char *order_key, struct err *err)
{
    bool ordered = args_has(&a->args, "ordered"), unordered = args_has(&a->args, "unordered");
    const char *text;
    if (ordered && unordered)
        return err_set(err, ARGS_WRONG, "--ordered and --unordered cannot be combined");
    if (ordered || unordered)
        wish_add(w, ordered ? "ordered" : "unordered", order_key, ordered ? "true" : "false");
    for (size_t at = 0; (text = args_next(&a->args, "attribute", &at));) {
        size_t len = strcspn(text, "=");
        if (len == 0 || text[len] == '\0' || text[len + 1] == '\0' || strchr("+-", *text))
            return err_set(err, ARGS_WRONG, "--attribute cannot be \"%s\"; write KEY=VALUE or KEY=default", text);
        struct str key = str_make(text, len);
        wish_add(w, "attribute", PLAIN_TEXT(a, "%.*s", STR_ARG(key)),
                 strcmp(text + len + 1, "default") == 0
                     ? NULL
                     : attribute_time_plain(&a->client.arena, key, str_from(text + len + 1)).ptr);
    }
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (*x->key != '-' && (strchr(x->key, ',') || (x->value && strchr(x->value, ','))))
            return err_set(err, ARGS_WRONG, "--%s cannot contain a comma", x->option);
        else if (*x->key != '-' && !is_listed(a->command, str_from(x->key)))
            return err_set(err, ARGS_WRONG, "there is no attribute %s; crocket %s --help lists them", x->key,
                           a->command->name);
    if (str_starts(str_from(a->command->name), STR_LIT("create")))
        return plain_check_name(str_trim(str_from(a->args.plain_count ? a->args.plain[0] : "")), err);
    if (w->count == 0)
        return err_set(err, ARGS_WRONG, "name what to change; crocket %s --help lists the options", a->command->name);
    return 0;
}

/* Returns the same text for the ways to write a value. */
static struct str spelled(const char *key, struct str value)
{
    if (strcmp(key, "consume.rate") == 0 && str_ends(value, STR_LIT("/s")))
        value.len -= 2;
    return strcmp(key, "message.type") == 0 && value.len == 0 ? STR_LIT("NORMAL") : value;
}

/* Returns "key: old -> new" for the first holder that has another value; NULL if there is none. */
static const char *difference(struct plain *p, const struct wish *x)
{
    const char *unit = attribute_time_unit(str_from(x->key));
    for (size_t i = 0; i < p->holders.count; i++) {
        struct str old = kv_table_get(&p->settings[i], str_from(x->key));
        if (!str_eq(spelled(x->key, old), spelled(x->key, str_from(x->value))))
            return PLAIN_TEXT(p->a, "%s%s%s: %.*s -> %s", x->key + strspn(x->key, "-"), unit ? " in " : "",
                              unit ? unit : "", STR_ARG(old.len ? old : STR_LIT("default")),
                              x->value ? x->value : "default");
    }
    return NULL;
}

int wishes_check_met(struct plain *p, const struct wishes *w, struct err *err)
{
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (difference(p, x))
            return err_set(err, EEXIST, "%s %s exists, and --%s would change it (%s). To do that: crocket set %s %s",
                           p->kind, p->name, x->option, difference(p, x), p->kind, p->name);
    return 0;
}

int wishes_print(struct plain *p, const struct wishes *w)
{
    bool differs = false;
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        differs |= difference(p, x) != NULL;
    plain_result(p, differs ? "changed" : "unchanged");
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (difference(p, x))
            output_line(&p->a->out, "%s", difference(p, x));
    return 0;
}

static bool any_holder_has(const struct plain *p, const char *key)
{
    for (size_t i = 0; i < p->holders.count; i++)
        if (kv_table_get(&p->settings[i], str_from(key)).len)
            return true;
    return false;
}

/* Returns "+a=1,-b" for one broker, which refuses to remove an attribute that it does not have. One that is no
 * holder begins with a copy from a holder. */
static struct str attributes_at(struct plain *p, const struct wishes *w, const struct rmq_broker *b)
{
    const struct kv_table *has = NULL;
    struct buf list = {0};
    for (size_t i = 0; i < p->holders.count; i++)
        has = str_eq(p->holders.items[i].name, b->name) ? &p->settings[i] : has;
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (*x->key != '-' && x->value)
            buf_printf(&list, ",+%s=%s", x->key, x->value);
        else if (*x->key != '-' && (has ? kv_table_get(has, str_from(x->key)).len > 0 : any_holder_has(p, x->key)))
            buf_printf(&list, ",-%s", x->key);
    const char *text = PLAIN_TEXT(p->a, "%.*s", STR_ARG(need_text(&list)));
    buf_free(&list);
    return str_from(*text ? text + 1 : NULL);
}

/* Brokers that need the same change get one command, which is usually all of them. */
int wishes_apply(struct plain *p, const struct wishes *w, const struct rmq_brokers *on, const char *command,
                 const char *name_option, struct err *err)
{
    const char *options[2 * (OPTIONS_MAX + 2) + 1] = {name_option, p->name, "attributes"};
    struct str *lists = need(arena_calloc(&p->a->client.arena, (on->count + 1) * sizeof *lists));
    struct rmq_brokers same = {need(arena_calloc(&p->a->client.arena, (on->count + 1) * sizeof *same.items))};
    size_t n = 4;
    int rc = 0;
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (*x->key == '-') {
            options[n++] = x->key + strlen("--");
            options[n++] = x->value;
        }
    for (size_t i = 0; i < on->count; i++)
        lists[i] = attributes_at(p, w, &on->items[i]);
    for (size_t i = 0; i < on->count; i++) {
        if (str_among(lists, i, lists[i]))
            continue;
        same.count = 0;
        for (size_t k = i; k < on->count; k++)
            if (str_eq(lists[k], lists[i]))
                same.items[same.count++] = on->items[k];
        options[3] = lists[i].ptr;
        rc = plain_call(p, &same, command, options, rc ? IGNORED : err) ? -1 : rc;
    }
    return rc;
}
