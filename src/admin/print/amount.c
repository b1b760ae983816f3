#include "admin/print/amount.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define K 1e3
#define M 1e6
#define G 1e9
#define T 1e12

/* ---- parsing numbers ---- */

/* Characters that may separate groups of three digits. */
static const char *const spaces[] = {" ", "_", "'", "\xC2\xA0", "\xE2\x80\xAF", "\xE2\x80\x89", "\xE2\x80\x99"};

static size_t space_at(struct str s)
{
    for (size_t i = 0; i < sizeof spaces / sizeof spaces[0]; i++)
        if (str_starts(s, str_from(spaces[i])))
            return strlen(spaces[i]);
    return 0;
}

/* Copies the number at the beginning of the text, without spaces between its digits: "5 000" is a number, "5 min"
 * begins with one. Returns its length in the text. */
static size_t take_number(struct str s, char *out, size_t room)
{
    size_t n = 0, at = 0;
    while (at < s.len && n + 1 < room) {
        size_t space = n ? space_at(str_skip(s, at)) : 0;
        if (space && at + space < s.len && char_is_digit(s.ptr[at + space]))
            at += space;
        else if (char_is_digit(s.ptr[at]) || s.ptr[at] == '.' || s.ptr[at] == ',')
            out[n++] = s.ptr[at++];
        else
            break;
    }
    out[n] = '\0';
    return at;
}

static int count(const char *s, char c)
{
    int n = 0;
    for (; *s; s++)
        n += *s == c;
    return n;
}

/* Returns whether a group of three digits follows each `mark` before `end`, as in 1,234,567. */
static bool has_groups(const char *s, char mark, const char *end)
{
    const char *p = strchr(s, mark);
    bool good = p && p > s && p - s <= 3;
    for (; good && p && p < end; p = strchr(p + 1, mark)) {
        size_t n = strspn(p + 1, "0123456789");
        good = n == 3;
    }
    return good;
}

/* Returns the character that begins the decimals; 0 if there is none, -1 if it is ambiguous, -2 if the text is not a
 * number. */
static int decimal_mark(const char *s, bool whole)
{
    int commas = count(s, ','), dots = count(s, '.');
    const char *end = s + strlen(s), *comma = strrchr(s, ','), *dot = strrchr(s, '.');
    if (commas && dots) {
        char decimal = comma > dot ? ',' : '.', group = comma > dot ? '.' : ',';
        const char *last = comma > dot ? comma : dot;
        return count(s, decimal) == 1 && has_groups(s, group, last) ? decimal : -2;
    }
    if (commas + dots == 0)
        return 0;
    char mark = commas ? ',' : '.';
    bool groups = has_groups(s, mark, end) && *s != '0';
    if (commas + dots > 1)
        return groups ? 0 : -2;
    return !groups ? mark : whole ? 0 : -1;
}

static int read_number(const char *s, bool whole, double *out, struct err *err)
{
    char plain[64], *to = plain, *end;
    int mark = decimal_mark(s, whole);
    if (mark == -1) {
        int n = (int)strcspn(s, ".,");
        const char *rest = s + n + 1;
        return err_set(err, 0, "can be %.*s%s or %.*s.%s; write %.*s%s or %.*s.%s0", n, s, rest, n, s, rest, n, s, rest,
                       n, s, rest);
    }
    for (const char *p = s; *p; p++)
        if (char_is_digit(*p))
            *to++ = *p;
        else if (*p == mark)
            *to++ = '.';
    *to = '\0';
    *out = strtod(plain, &end);
    if (mark == -2 || end == plain || *end)
        return err_set(err, 0, "is not a number");
    return 0;
}

int amount_number(struct str text, bool whole, double *out, struct err *err)
{
    char digits[64];
    text = str_trim(text);
    if (take_number(text, digits, sizeof digits) != text.len)
        return err_set(err, 0, "is not a number");
    return read_number(digits, whole, out, err);
}

/* ---- units ---- */

static const struct unit {
    const char *name;
    double factor;
} counts[] = {{"", 1},         {"k", K},        {"thousand", K},  {"m", M},        {"mio", M},      {"million", M},
              {"millions", M}, {"b", G},        {"bn", G},        {"g", G},        {"billion", G},  {"billions", G},
              {"t", T},        {"trillion", T}, {"trillions", T}, {"\u4e07", 1e4}, {"\u4ebf", 1e8}, {"\u4e07\u4ebf", T},
              {NULL, 0}},
  bytes[] = {{"", 1},        {"b", 1},         {"byte", 1},     {"bytes", 1},     {"k", 1024},
             {"kib", 1024},  {"kb", K},        {"m", 1 << 20},  {"mib", 1 << 20}, {"mb", M},
             {"g", 1 << 30}, {"gib", 1 << 30}, {"gb", G},       {"t", 0x1p40},    {"tib", 0x1p40},
             {"tb", T},      {"p", 0x1p50},    {"pib", 0x1p50}, {"pb", 1e15},     {NULL, 0}},
  seconds[] = {{"s", 1},        {"sec", 1},    {"second", 1},    {"seconds", 1},    {"min", 60},  {"minute", 60},
               {"minutes", 60}, {"h", 3600},   {"hour", 3600},   {"hours", 3600},   {"d", 86400}, {"day", 86400},
               {"days", 86400}, {"w", 604800}, {"week", 604800}, {"weeks", 604800}, {NULL, 0}},
  bits[] = {{"m", M},   {"mbit", M}, {"mbps", M}, {"g", G},    {"gbit", G}, {"gbps", G},
            {"gbe", G}, {"t", T},    {"tbit", T}, {"tbps", T}, {NULL, 0}},
  parts[] = {{"%", 0.01}, {"percent", 0.01}, {NULL, 0}}, microseconds[] = {{"us", 1}, {"ms", K}, {"s", M}, {NULL, 0}};

static const struct amount_units {
    const struct unit *units;
    const char *examples;
} kinds[AMOUNT_KINDS] = {
    [AMOUNT_COUNT] = {counts, "5000000, 5,000,000, 5M or 1.4 trillion"},
    [AMOUNT_BYTES] = {bytes, "1000, 1K, 4TB or 1.5GiB"},
    [AMOUNT_SECONDS] = {seconds, "90min, 72h or 3d"},
    [AMOUNT_BITS] = {bits, "10G, 25Gbit/s or 1.2GB/s"},
    [AMOUNT_PART] = {parts, "30%"},
    [AMOUNT_MICROSECONDS] = {microseconds, "3us"},
};

static struct str without_end(struct str s, const char *end)
{
    size_t n = strlen(end);
    return s.len >= n && str_ieq(str_skip(s, s.len - n), str_from(end)) ? str_trim(str_make(s.ptr, s.len - n)) : s;
}

/* Returns the factor of a unit, or 0 if it is unknown. */
static double factor_of(struct str unit, enum amount_kind kind)
{
    static const char *const a_second[] = {"/s",         "/sec",  "/second", "a second",
                                           "per second", "a day", "per day", "/day"};
    for (size_t i = 0; kind != AMOUNT_SECONDS && i < sizeof a_second / sizeof a_second[0]; i++)
        unit = without_end(unit, a_second[i]);
    unit = without_end(without_end(unit, "messages"), "msg");
    /* GB are bytes, Gb are bits. */
    if (kind == AMOUNT_BITS && unit.len == 2 && strchr("Bb", unit.ptr[1]))
        return factor_of(str_make(unit.ptr, 1), kind) * (unit.ptr[1] == 'B' ? 8 : 1);
    for (const struct unit *u = kinds[kind].units; u->name; u++)
        if (str_ieq(unit, str_from(u->name)))
            return u->factor;
    return 0;
}

int amount_read(const char *text, enum amount_kind kind, double *out, struct err *err)
{
    char digits[64];
    double value;
    struct str all = str_trim(str_from(text)), unit = str_trim(str_skip(all, take_number(all, digits, sizeof digits)));
    double factor = factor_of(unit, kind);
    struct err why;
    if (digits[0] == '\0' || factor <= 0)
        return err_set(err, 0, "cannot be \"%s\"; write it like %s", text, kinds[kind].examples);
    if (read_number(digits, factor == 1 && kind != AMOUNT_SECONDS, &value, &why))
        return err_set(err, 0, "\"%s\" %s", text, why.text);
    *out = value * factor;
    return 0;
}

/* ---- formatting amounts ---- */

static const char *with_commas(double value, char out[AMOUNT_TEXT])
{
    char digits[32];
    if (value < 100 && value != round(value)) {
        snprintf(out, AMOUNT_TEXT, "%.3g", value);
        return out;
    }
    int n = snprintf(digits, sizeof digits, "%.0f", value), at = 0;
    for (int i = 0; i < n; i++) {
        if (i && (n - i) % 3 == 0)
            out[at++] = ',';
        out[at++] = digits[i];
    }
    out[at] = '\0';
    return out;
}

/* Formats a value as "1.5 GiB", with the largest unit that gives 1 or more. */
static const char *with_unit(double value, const struct unit *units, char out[AMOUNT_TEXT])
{
    const struct unit *u = units;
    while (u[1].name && value >= u[1].factor)
        u++;
    double v = value / u->factor;
    snprintf(out, AMOUNT_TEXT, "%.*f %s", fabs(v - round(v)) < 0.05 || v >= 100 ? 0 : 1, v, u->name);
    return out;
}

const char *amount_text(double value, enum amount_kind kind, char out[AMOUNT_TEXT])
{
    static const struct unit printed[AMOUNT_KINDS][8] = {
        [AMOUNT_BYTES] =
            {{"bytes", 1}, {"KiB", 1024}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", 0x1p40}, {"PiB", 0x1p50}},
        [AMOUNT_SECONDS] = {{"s", 1}, {"min", 60}, {"h", 3600}, {"d", 86400}},
        [AMOUNT_BITS] = {{"bit/s", 1}, {"kbit/s", K}, {"Mbit/s", M}, {"Gbit/s", G}, {"Tbit/s", T}},
        [AMOUNT_MICROSECONDS] = {{"us", 1}, {"ms", K}, {"s", M}},
    };
    if (kind == AMOUNT_COUNT)
        return with_commas(value, out);
    if (kind == AMOUNT_PART) {
        snprintf(out, AMOUNT_TEXT, "%.0f %%", value * 100);
        return out;
    }
    return with_unit(value, printed[kind], out);
}
