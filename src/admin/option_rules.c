#include "admin/option_rules.h"

#include "base/need.h"

#include <stdio.h>

/* Counts the different values of an option that come one after the other. */
static size_t count_values(const struct args *a, struct str name)
{
    const char *last = NULL;
    size_t n = 0;
    for (size_t i = 0; i < a->given_count; i++) {
        if (a->given[i].option->name == NULL || !str_eqz(name, a->given[i].option->name))
            continue;
        n += last == NULL || strcmp(last, a->given[i].value) != 0;
        last = a->given[i].value;
    }
    return n;
}

/* Returns the first word of the list that is on the command line; null if none is. */
static struct str first_given(const struct args *a, const char *list)
{
    struct str rest = str_from(list), word;
    while (str_item(&rest, ' ', &word))
        if (str_starts(word, STR_LIT("--")) ? count_values(a, str_skip(word, 2)) > 0
                                            : a->plain_count && str_eqz(word, a->plain[0]))
            return word;
    return STR_NULL;
}

/* Adds "a, b or c". */
static void add_choice(struct buf *out, const char *list)
{
    struct str rest = str_from(list), word;
    for (bool first = true; str_item(&rest, ' ', &word); first = false)
        buf_printf(out, "%s%.*s", first ? "" : rest.len ? ", " : " or ", STR_ARG(word));
}

/* Returns whether the option would be ignored, and adds the reason. */
static bool is_ignored(const struct args *a, const struct option_rule *r, struct str name, struct buf *why)
{
    size_t values = count_values(a, name);
    struct str other = first_given(a, r->not_with);
    if (values == 0)
        return false;
    if (r->only && str_is_null(first_given(a, r->only))) {
        buf_printf(why, "--%.*s has an effect only with ", STR_ARG(name));
        add_choice(why, r->only);
    } else if (!str_is_null(other)) {
        buf_printf(why, "--%.*s has no effect with %.*s", STR_ARG(name), STR_ARG(other));
    } else if (r->once && values > 1) {
        buf_printf(why, "--%.*s can be given only once", STR_ARG(name));
    } else {
        return false;
    }
    if (r->advice)
        buf_printf(why, "; %s", r->advice);
    return true;
}

static int apply(const struct args *a, const struct option_rule *rules, bool warns, struct err *err)
{
    struct buf why = {0};
    int rc = 0;
    for (const struct option_rule *r = rules; rc == 0 && r->options; r++) {
        struct str rest = str_from(r->options), name;
        while (rc == 0 && str_item(&rest, ' ', &name)) {
            buf_clear(&why);
            if (!is_ignored(a, r, name, &why))
                continue;
            struct str text = need_text(&why);
            if (warns && !r->refused)
                fprintf(stderr, "crocket: warning: %.*s\n", STR_ARG(text));
            else
                rc = err_set(err, ARGS_WRONG, "%.*s", STR_ARG(text));
        }
    }
    buf_free(&why);
    return rc;
}

int option_rules_check(const struct args *a, const struct option_rule *rules, struct err *err)
{
    return apply(a, rules, false, err);
}

int option_rules_warn(const struct args *a, const struct option_rule *rules, struct err *err)
{
    return apply(a, rules, true, err);
}
