/* Names and offsets of light message queues in the properties of a message. */
#include "message/multi_dispatch.h"

#include "message/topic_names.h"

#define LITE_PREFIX MSG_LMQ_PREFIX "$"

enum { NAME_MAX_LEN = 255, SEPARATOR = ',', LITE_SEPARATOR = '$' };

bool msg_is_lmq(struct str name)
{
    return str_starts(name, STR_LIT(MSG_LMQ_PREFIX));
}

void msg_lite_queue(struct buf *out, struct str parent, struct str name)
{
    buf_add_lit(out, LITE_PREFIX);
    buf_add_str(out, parent);
    buf_add_byte(out, LITE_SEPARATOR);
    buf_add_str(out, name);
}

bool msg_lite_parse(struct str queue, struct str *parent, struct str *name)
{
    if (!str_starts(queue, STR_LIT(LITE_PREFIX)))
        return false;
    *name = str_skip(queue, sizeof LITE_PREFIX - 1);
    return str_split(name, LITE_SEPARATOR, parent) && parent->len && name->len &&
           memchr(name->ptr, LITE_SEPARATOR, name->len) == NULL;
}

bool msg_lite_legal(struct str parent, struct str name)
{
    for (size_t i = 0; i < name.len; i++)
        if (strchr("$/,", name.ptr[i]))
            return false;
    return parent.len + name.len + sizeof LITE_PREFIX <= NAME_MAX_LEN && str_find(parent, STR_LIT(",")) < 0;
}

bool msg_split_topic_group(struct str key, struct str *topic, struct str *group)
{
    ptrdiff_t at = str_starts(key, STR_LIT(LITE_PREFIX))
                       ? -1
                       : str_find(key, msg_is_lmq(key) ? STR_LIT("@" MSG_LMQ_PREFIX) : STR_LIT("@"));
    for (size_t i = key.len; at < 0 && i-- > 0;)
        if (key.ptr[i] == '@')
            at = (ptrdiff_t)i;
    if (at < 0)
        return false;
    *topic = str_make(key.ptr, (size_t)at);
    *group = str_skip(key, (size_t)at + 1);
    return true;
}

/* Returns whether messages of this topic can be dispatched to light message queues: not those of retry, system and
 * delay topics. */
static bool topic_dispatches(struct str topic)
{
    return !topic_is_retry(topic) && !str_starts(topic, STR_LIT(SYSTEM_TOPIC_PREFIX)) &&
           !str_eqz(topic, SCHEDULE_TOPIC);
}

bool msg_lmq_legal(struct str name)
{
    return msg_is_lmq(name) && name.len <= NAME_MAX_LEN && memchr(name.ptr, '/', name.len) == NULL &&
           memchr(name.ptr, '\0', name.len) == NULL && memchr(name.ptr, '\2', name.len) == NULL;
}

struct str msg_multi_names(struct str topic, struct str properties)
{
    struct str names = msg_property(properties, STR_LIT(MSG_PROP_MULTI_DISPATCH));
    return str_trim(names).len && topic_dispatches(topic) ? names : STR_NULL;
}

/* Removes separators at the end, which Java's split ignores. */
static struct str without_rest(struct str list)
{
    while (list.len && list.ptr[list.len - 1] == SEPARATOR)
        list.len--;
    return list;
}

bool msg_multi_next(struct str *names, struct str *name, bool *bad)
{
    *names = without_rest(*names);
    if (names->len == 0 || !str_split(names, SEPARATOR, name))
        return false;
    *bad = !msg_lmq_legal(*name);
    return true;
}

bool msg_multi_begin(struct msg_multi *m, struct str topic, struct str properties)
{
    m->offsets = msg_property(properties, STR_LIT(MSG_PROP_MULTI_OFFSET));
    m->names = m->offsets.len ? msg_multi_names(topic, properties) : STR_NULL;
    return m->names.len > 0;
}

bool msg_multi_queue(struct msg_multi *m, struct str *name, int64_t *offset)
{
    struct str number;
    bool bad;
    while (msg_multi_next(&m->names, name, &bad)) {
        if (!str_split(&m->offsets, SEPARATOR, &number))
            return false;
        if (bad)
            continue;
        return str_to_i64(number, offset) && *offset >= 0;
    }
    return false;
}

int64_t msg_multi_offset(struct str topic, struct str properties, struct str queue)
{
    struct msg_multi m;
    struct str name;
    int64_t offset;
    if (msg_multi_begin(&m, topic, properties))
        while (msg_multi_queue(&m, &name, &offset))
            if (str_eq(name, queue))
                return offset;
    return -1;
}

bool msg_inner_batch(struct str properties, int64_t *base, int32_t *messages)
{
    struct str num = msg_property(properties, STR_LIT(MSG_PROP_INNER_NUM));
    int32_t n;
    int64_t first;
    if (num.len == 0 || !str_to_i32(num, &n) || n <= 0 || n > MSG_INNER_MAX ||
        !str_to_i64(msg_property(properties, STR_LIT(MSG_PROP_INNER_BASE)), &first) || first < 0)
        return false;
    *messages = n;
    *base = first;
    return true;
}
