#include "broker/grant/grant_record.h"

/* A string cannot contain this, because its quotes are escaped. */
#define VERSION_MEMBER ",\"v\":"

/* The limit leaves room for counting on. */
static bool is_counter(int64_t n)
{
    return n >= 0 && n < INT64_MAX / 2;
}

void grant_head_write(const struct grant_head *h, struct buf *out)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_members(&w, JW("from", h->from), JW("grantsSince", h->grants_since), JW("offsetsSince", h->offsets_since));
    if (h->is_last)
        jw_kbool(&w, "last", true);
    jw_end_object(&w);
    buf_add_byte(out, '\n');
}

bool grant_head_read(struct str *body, struct arena *a, struct grant_head *out)
{
    struct str line;
    struct err err;
    const struct json *j = str_split(body, '\n', &line) ? json_parse(a, line, &err) : NULL;
    *out = (struct grant_head){json_i64(j, "from", -1), json_i64(j, "grantsSince", -1), json_i64(j, "offsetsSince", -1),
                               json_bool(j, "last", false)};
    return is_counter(out->from) && is_counter(out->grants_since) && is_counter(out->offsets_since);
}

static bool split_entry(struct grant_entry *e)
{
    ptrdiff_t at = str_find(e->line, STR_LIT(VERSION_MEMBER));
    if (at <= 0)
        return false;
    struct str rest = str_skip(e->line, (size_t)at + sizeof VERSION_MEMBER - 1);
    size_t digits = 0;
    while (digits < rest.len && rest.ptr[digits] >= '0' && rest.ptr[digits] <= '9')
        digits++;
    e->key = str_make(e->line.ptr, (size_t)at);
    return str_to_i64(str_make(rest.ptr, digits), &e->version) && is_counter(e->version);
}

bool grant_entry_next(struct str *body, struct grant_entry *out)
{
    while (str_split(body, '\n', &out->line))
        if (split_entry(out))
            return true;
    return false;
}
