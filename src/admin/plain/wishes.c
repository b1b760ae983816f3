/* Reads the settings that a command line names for a topic or group, compares them with those of brokers, and sets them. */
#include "admin/plain/plain.h"

#include "base/time_read.h"
#include "model/attribute_times.h"

#include <errno.h>

enum { OPTIONS_MAX = 8 }; /* keys of wishes that are no attributes */

bool wish_is_default(const char *value)
{
    return strcmp(value, "default") == 0 || strcmp(value, "off") == 0;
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

int wish_number(struct admin *a, struct wishes *w, const char *option, const char *key, struct err *err)
{
    const char *text = admin_option(a, option);
    bool is_time = attribute_time_unit(str_from(key));
    int64_t n;
    if (text == NULL)
        return 0;
    if (*key != '-' && wish_is_default(text))
        wish_add(w, option, key, NULL);
    else if (is_time ? span_read_as(str_from(text), 1000, &n) : str_to_i64(str_from(text), &n) && n >= 0)
        wish_add(w, option, key, PLAIN_TEXT(a, "%lld", (long long)n));
    else
        return err_set(err, ARGS_WRONG, "--%s cannot be \"%s\"; it must be %s", option, text,
                       is_time ? "a time with a unit, such as 30s or 5m" : "a whole number from 0 on");
    return 0;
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
                 wish_is_default(text + len + 1)
                     ? NULL
                     : attribute_time_plain(&a->client.arena, key, str_from(text + len + 1)).ptr);
    }
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (*x->key != '-' && (strchr(x->key, ',') || (x->value && strchr(x->value, ','))))
            return err_set(err, ARGS_WRONG, "--%s cannot contain a comma", x->option);
    if (w->count == 0 && str_starts(str_from(a->command->name), STR_LIT("set")))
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

/* Returns "+a=1,-b" for one broker, which refuses to remove an attribute that it does not have. */
static struct str attributes_at(struct plain *p, const struct wishes *w, const struct rmq_broker *b)
{
    const struct kv_table *has = &(struct kv_table){0};
    struct buf list = {0};
    for (size_t i = 0; i < p->holders.count; i++)
        has = str_eq(p->holders.items[i].name, b->name) ? &p->settings[i] : has;
    for (const struct wish *x = w->items; x < w->items + w->count; x++)
        if (*x->key != '-' && x->value)
            buf_printf(&list, ",+%s=%s", x->key, x->value);
        else if (*x->key != '-' && kv_table_get(has, str_from(x->key)).len)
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
