#include "admin/list_values.h"

#include <errno.h>

static bool is_number(const struct json *v)
{
    int64_t n = json_int(v, INT64_MAX);
    return n == (int32_t)n && v->kind != JSON_BOOL && (v->kind != JSON_DOUBLE || v->d == (double)n);
}

int list_check_values(const struct json *list, const char *name, const char *numbers, const char *booleans,
                      struct err *err)
{
    JSON_EACH(entry, list)
        JSON_EACH(v, entry) {
            struct str member = json_text(v->key);
            bool no_number = str_has_item(str_from(numbers), ',', member) && !is_number(v);
            if (no_number || (str_has_item(str_from(booleans), ',', member) && json_truth(v->text) < 0))
                return err_set(err, EINVAL, "%.*s of %.*s cannot be \"%.*s\": write %s", STR_ARG(member),
                               STR_ARG(json_str(entry, name)),
                               STR_ARG(v->kind == JSON_NULL ? STR_LIT("null") : v->text),
                               no_number ? "a whole number" : "true or false");
        }
    return 0;
}
