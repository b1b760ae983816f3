#include "message/topic_names.h"

#include <stdio.h>

static bool legal_char(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '%' || c == '-' ||
           c == '_' || c == '|';
}

bool name_has_others(struct str name)
{
    for (size_t i = 0; i < name.len; i++)
        if (!legal_char(name.ptr[i]))
            return true;
    return false;
}

enum pop_kind pop_kind_of(struct str topic)
{
    if (!topic_is_retry(topic))
        return POP_NORMAL;
    return memchr(topic.ptr, '+', topic.len) ? POP_RETRY_V2 : POP_RETRY_V1;
}

void pop_retry_topic(struct buf *out, struct str topic, struct str group, enum pop_kind kind)
{
    buf_add_lit(out, RETRY_PREFIX);
    buf_add_str(out, group);
    buf_add_byte(out, kind == POP_RETRY_V2 ? '+' : '_');
    buf_add_str(out, topic);
}

struct str retry_topic_name(char out[RETRY_TOPIC_SIZE], struct str group, struct str topic, enum pop_kind kind)
{
    if (kind == POP_NORMAL)
        snprintf(out, RETRY_TOPIC_SIZE, "%%RETRY%%%.*s", STR_ARG(group));
    else
        snprintf(out, RETRY_TOPIC_SIZE, "%%RETRY%%%.*s%c%.*s", STR_ARG(group), kind == POP_RETRY_V2 ? '+' : '_',
                 STR_ARG(topic));
    return str_from(out);
}

struct str dead_letter_topic_name(char out[RETRY_TOPIC_SIZE], struct str group)
{
    snprintf(out, RETRY_TOPIC_SIZE, "%%DLQ%%%.*s", STR_ARG(group));
    return str_from(out);
}

static bool is_joint(char c)
{
    return c == '_' || c == '+';
}

struct str pop_normal_topic(struct str topic, struct str group)
{
    const struct str rest = retry_topic_rest(topic);
    bool fits = rest.len > group.len && str_starts(rest, group) && is_joint(rest.ptr[group.len]);
    return fits ? str_skip(rest, group.len + 1) : topic;
}

struct str retry_topic_group(struct str retry, struct str popped)
{
    const struct str rest = retry_topic_rest(retry);
    bool fits = rest.len > popped.len && str_ends(rest, popped) && is_joint(rest.ptr[rest.len - popped.len - 1]);
    return fits ? str_make(rest.ptr, rest.len - popped.len - 1) : STR_NULL;
}

bool retry_topic_split_v2(struct str retry, struct str *group, struct str *popped)
{
    const struct str rest = retry_topic_rest(retry);
    const char *plus = rest.len ? memchr(rest.ptr, '+', rest.len) : NULL;
    *group = plus ? str_make(rest.ptr, (size_t)(plus - rest.ptr)) : rest;
    *popped = plus ? str_skip(rest, group->len + 1) : STR_NULL;
    return plus != NULL;
}

enum pop_kind retry_topic_next_split(struct str retry, struct str *group, struct str *popped)
{
    const struct str rest = retry_topic_rest(retry);
    for (size_t i = group->len + 1; i + 1 < rest.len; i++)
        if (is_joint(rest.ptr[i])) {
            *group = str_make(rest.ptr, i);
            *popped = str_skip(rest, i + 1);
            return rest.ptr[i] == '+' ? POP_RETRY_V2 : POP_RETRY_V1;
        }
    return POP_NORMAL;
}
