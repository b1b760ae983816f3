/*
 * Changes attributes of topics and subscription groups. The changes are applied one by one to a copy. If one of them is
 * not allowed, the function fails and the attributes stay as they are.
 */
#include "model/attributes.h"

#include "model/attribute_copy.h"
#include "model/attribute_times.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

static const struct attribute_rule *find_attribute(const struct attribute_rules *rules, struct str name)
{
    for (size_t i = 0; i < rules->count; i++)
        if (str_eqz(name, rules->rules[i].name))
            return &rules->rules[i];
    return NULL;
}

static bool is_one_of(struct str value, const char *const *values)
{
    for (; *values; values++)
        if (str_eqz(value, *values))
            return true;
    return false;
}

/* Formats a list of values: "FIFO, DELAY". */
static const char *list_of(const char *const *values, char *out, size_t size)
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; values[i] && n < size; i++)
        n += (size_t)snprintf(out + n, size - n, "%s%s", i ? ", " : "", values[i]);
    return out;
}

static int check_number(const char *of, const struct attribute_rule *k, struct str value, struct err *err)
{
    const char *unit = attribute_time_unit(str_from(k->name));
    char advice[100] = "";
    int64_t number;
    if (str_to_i64(value, &number) && number >= k->min && number <= k->max)
        return 0;
    if (unit)
        snprintf(advice, sizeof advice, "; it counts whole %s: write a number, or a time like 2h or 1d", unit);
    return err_set(err, EINVAL,
                   "value is not in range(%" PRId64 ", %" PRId64 "): the %s attribute %s cannot be '%.*s'%s", k->min,
                   k->max, of, k->name, STR_ARG(value), advice);
}

static int check_value(const char *of, const struct attribute_rule *k, struct str value, struct err *err)
{
    char list[256];
    switch (k->kind) {
    case ATTRIBUTE_ONE_OF:
        if (!is_one_of(value, k->values))
            return err_set(err, EINVAL,
                           "value is not in set: the %s attribute %s cannot be '%.*s'; it must be one of %s", of,
                           k->name, STR_ARG(value), list_of(k->values, list, sizeof list));
        break;
    case ATTRIBUTE_NUMBER:
        return check_number(of, k, value, err);
    case ATTRIBUTE_BOOLEAN:
        if (!str_ieq(value, STR_LIT("true")) && !str_ieq(value, STR_LIT("false")))
            return err_set(
                err, EINVAL,
                "boolean attribute format is wrong. The %s attribute %s cannot be '%.*s'; it must be true or "
                "false",
                of, k->name, STR_ARG(value));
        break;
    case ATTRIBUTE_TEXT:
        break;
    }
    return 0;
}

static struct kv_pair *slot(struct kv_pair *list, size_t n, struct str key)
{
    for (size_t i = 0; i < n; i++)
        if (str_eq(list[i].key, key))
            return &list[i];
    return NULL;
}

static int alter_one(const struct attribute_rules *rules, struct kv_pair *list, size_t *n, struct kv_pair change,
                     bool is_new, struct err *err)
{
    bool add = change.key.len && change.key.ptr[0] == '+';
    struct str name = str_skip(change.key, 1);
    const struct attribute_rule *k = find_attribute(rules, name);
    struct kv_pair *there = slot(list, *n, name);
    if (k == NULL)
        return err_set(err, EINVAL, "unsupported key: there is no %s attribute '%.*s'", rules->of, STR_ARG(name));
    if (is_new && !add)
        return err_set(err, EINVAL, "only add attribute is supported while creating %s. key: %s", rules->of, k->name);
    if (!add && there == NULL)
        return err_set(err, EINVAL, "attempt to delete a nonexistent key: %s", k->name);
    if (!is_new && k->fixed)
        return err_set(err, EINVAL, "attempt to update an unchangeable attribute. key: %s", k->name);
    if (!add) {
        *there = list[--*n];
        return 0;
    }
    if (check_value(rules->of, k, change.value, err) < 0)
        return -1;
    if (there)
        there->value = change.value;
    else
        list[(*n)++] = (struct kv_pair){name, change.value};
    return 0;
}

bool attributes_have_signs(struct attributes a)
{
    for (size_t i = 0; i < a.count; i++)
        if (a.pairs[i].key.len == 0 || (a.pairs[i].key.ptr[0] != '+' && a.pairs[i].key.ptr[0] != '-'))
            return false;
    return true;
}

static struct str value_of(struct attributes a, struct str name)
{
    const struct kv_pair *p = slot((struct kv_pair *)(uintptr_t)a.pairs, a.count, name);
    return p ? p->value : STR_NULL;
}

static struct str with_sign(struct arena *a, char sign, struct str name)
{
    return str_from(arena_printf(a, "%c%.*s", sign, STR_ARG(name)));
}

struct attributes attributes_requested(struct arena *a, struct attributes now, struct attributes request)
{
    struct kv_pair *list = arena_alloc(a, (now.count + request.count + 1) * sizeof *list);
    if (list == NULL)
        return (struct attributes){0};
    size_t n = 0;
    bool is_state = !attributes_have_signs(request);
    for (size_t i = 0; is_state && i < now.count; i++)
        if (!attribute_is_local(now.pairs[i].key) && str_is_null(value_of(request, now.pairs[i].key)))
            list[n++] = (struct kv_pair){with_sign(a, '-', now.pairs[i].key), STR_LIT("")};
    for (size_t i = 0; i < request.count; i++) {
        const struct str key = request.pairs[i].key;
        const struct kv_pair *p = &(struct kv_pair){key, attribute_time_plain(a, key, request.pairs[i].value)};
        struct str present = value_of(now, p->key);
        /* An older tool copies those, too. Only an operator removes one, to give up a missing broker. */
        if (str_starts(str_skip(p->key, 1), STR_LIT(ATTRIBUTE_LOCAL)) &&
            !(str_eqz(p->key, "-" LOCAL_UNASKED) && value_of(now, STR_LIT(LOCAL_UNASKED)).len))
            continue;
        if (attributes_have_signs((struct attributes){p, 1}))
            list[n++] = *p;
        else if (!attribute_is_local(p->key) && (str_is_null(present) || !str_eq(present, p->value)))
            list[n++] = (struct kv_pair){with_sign(a, '+', p->key), p->value};
    }
    return (struct attributes){list, arena_ok(a) ? n : 0};
}

int attributes_alter(const struct attribute_rules *rules, struct arena *a, const struct attributes *current,
                     struct attributes changes, struct attributes *out, struct err *err)
{
    size_t n = current ? current->count : 0;
    struct kv_pair *list = arena_alloc(a, (n + changes.count + 1) * sizeof *list);
    if (list == NULL)
        return err_set(err, ENOMEM, "out of memory for the attributes of a %s", rules->of);
    if (n)
        memcpy(list, current->pairs, n * sizeof *list);
    for (size_t i = 0; i < changes.count; i++)
        if (alter_one(rules, list, &n, changes.pairs[i], current == NULL, err) < 0)
            return -1;
    *out = (struct attributes){list, n};
    return 0;
}

struct str attribute_of(struct attributes a, const char *name)
{
    for (size_t i = 0; i < a.count; i++)
        if (str_eqz(a.pairs[i].key, name))
            return a.pairs[i].value;
    return STR_NULL;
}
