#include "model/rate.h"

double rate_per_second(struct str text)
{
    static const struct {
        const char *unit;
        int seconds;
    } units[] = {{"", 1}, {"/s", 1}, {"/min", 60}, {"/h", 3600}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        struct str unit = str_from(units[i].unit);
        int64_t n;
        if (text.len > unit.len && str_ends(text, unit) && str_to_i64(str_make(text.ptr, text.len - unit.len), &n))
            return n > 0 && n <= INT32_MAX ? (double)n / units[i].seconds : 0;
    }
    return 0;
}
