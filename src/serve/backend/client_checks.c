#include "serve/backend/client_checks.h"

#include "broker/broker_conf.h"
#include "model/group_config.h"
#include "os/clock.h"
#include "store/store_conf.h"

#define ILLEGAL_CHARACTERS "contains illegal characters, allowing only ^[%%|a-zA-Z0-9_-]+$"

static bool is_at_fault(struct refusal *no, enum fault fault)
{
    no->detail = (int)fault;
    return false;
}

#define FAULT(no, fault, ...) (refuse(no, REFUSED_INVALID_PARAMETER, __VA_ARGS__) || is_at_fault(no, fault))

/* ---- names and times ---- */

/* Returns the prefix of a retry or dead-letter topic ("%RETRY%" or "%DLQ%"), or "" for other topics. In a full name it
 * comes before the namespace. */
static struct str prefix_of(struct str name)
{
    return topic_is_retry(name)         ? STR_LIT(RETRY_PREFIX)
           : topic_is_dead_letter(name) ? STR_LIT(DEAD_LETTER_PREFIX)
                                        : STR_LIT("");
}

struct str name_in_space(struct arena *a, struct str space, struct str name)
{
    if (space.len == 0 || name.len == 0)
        return name;
    struct str prefix = prefix_of(name), rest = str_skip(name, prefix.len);
    if (str_starts(rest, space) && rest.len > space.len && rest.ptr[space.len] == '%')
        return name;
    const char *text = arena_printf(a, "%.*s%.*s%%%.*s", STR_ARG(prefix), STR_ARG(space), STR_ARG(rest));
    return text ? str_from(text) : STR_LIT("");
}

bool check_topic_name(const struct backend *be, struct str space, struct str name, struct refusal *no)
{
    if (str_blank(name))
        return FAULT(no, FAULT_TOPIC, "The specified topic is blank");
    if (name.len > TOPIC_NAME_MAX)
        return FAULT(no, FAULT_TOPIC, "The specified topic is longer than topic max length %d.", TOPIC_NAME_MAX);
    if (name_has_others(name) || name_has_others(space))
        return FAULT(no, FAULT_TOPIC, "The specified topic[%.*s] " ILLEGAL_CHARACTERS, STR_ARG(name));
    return !topic_is_system(be->topics, name) || FAULT(no, FAULT_TOPIC, "cannot access system topic");
}

bool check_group_name(struct str space, struct str name, struct refusal *no)
{
    if (str_blank(name))
        return FAULT(no, FAULT_GROUP, "the specified group is blank");
    if (name.len > GROUP_NAME_NEW_MAX)
        return FAULT(no, FAULT_GROUP, "the specified group[%.*s] is longer than group max length: %d.", STR_ARG(name),
                     GROUP_NAME_NEW_MAX);
    if (name_has_others(name) || name_has_others(space))
        return FAULT(no, FAULT_GROUP, "the specified group[%.*s] " ILLEGAL_CHARACTERS, STR_ARG(name));
    return !str_starts(name, STR_LIT("CID_RMQ_SYS_")) || FAULT(no, FAULT_GROUP, "cannot use system consumer group");
}

bool check_invisible_ms(const struct backend *be, int64_t ms, int64_t min_ms, struct refusal *no)
{
    int64_t max_ms = be->conf->maxInvisibleTimeMills;
    return (ms >= min_ms && ms <= max_ms) ||
           FAULT(no, FAULT_INVISIBLE_TIME, "the invisibleTime is too %s is %lld",
                 ms < min_ms ? "small. min" : "large. max", (long long)(ms < min_ms ? min_ms : max_ms));
}

/* ---- messages ---- */

bool check_body(const struct backend *be, struct str body, struct refusal *no)
{
    if (body.len == 0 && be->conf->enableMessageBodyEmptyCheck)
        return FAULT(no, FAULT_BODY_EMPTY, "message body cannot be empty");
    return body.len <= (size_t)be->limits->maxMessageSize ||
           FAULT(no, FAULT_BODY_SIZE, "message body cannot exceed the max %d", be->limits->maxMessageSize);
}

/* Returns whether a UTF-8 text has a control character (Java's isISOControl): U+0000 to U+001F or U+007F to U+009F. */
static bool has_control_character(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.ptr[i];
        if (c < 0x20 || c == 0x7F || (c == 0xC2 && i + 1 < text.len && (unsigned char)text.ptr[i + 1] < 0xA0))
            return true;
    }
    return false;
}

bool draft_property(struct draft *d, struct str name, struct str value, struct refusal *no)
{
    int32_t most = d->backend->conf->userPropertyMaxNum;
    if (++d->count > (size_t)most)
        return FAULT(no, FAULT_PROPERTIES_SIZE, "too many user properties, max is %d", most);
    if (msg_property_has_meaning(name))
        return FAULT(no, FAULT_PROPERTY, "property is used by system: %.*s", STR_ARG(name));
    if (has_control_character(name))
        return FAULT(no, FAULT_PROPERTY, "the key of property cannot contain control character");
    if (has_control_character(value))
        return FAULT(no, FAULT_PROPERTY, "the value of property cannot contain control character");
    d->bytes += name.len + value.len;
    msg_property_add(d->out, name, value);
    return true;
}

static bool add_tag(struct draft *d, struct str tag, struct refusal *no)
{
    if (str_blank(tag))
        return FAULT(no, FAULT_TAG, "tag cannot be the char sequence of whitespace");
    if (memchr(tag.ptr, '|', tag.len))
        return FAULT(no, FAULT_TAG, "tag cannot contain '|'");
    if (has_control_character(tag))
        return FAULT(no, FAULT_TAG, "tag cannot contain control character");
    d->bytes += tag.len;
    msg_property_add(d->out, STR_LIT(MSG_PROP_TAGS), tag);
    return true;
}

static bool add_keys(struct draft *d, const struct str *keys, size_t n, struct refusal *no)
{
    buf_add_lit(d->out, MSG_PROP_KEYS "\1");
    for (size_t i = 0; i < n; i++) {
        if (keys[i].len && str_blank(keys[i]))
            return FAULT(no, FAULT_KEY, "key cannot be the char sequence of whitespace");
        if (has_control_character(keys[i]))
            return FAULT(no, FAULT_KEY, "key cannot contain control character");
        if (i)
            buf_add_byte(d->out, ' ');
        buf_add_str(d->out, keys[i]);
        d->bytes += keys[i].len;
    }
    buf_add_byte(d->out, 2);
    return true;
}

bool draft_tag_and_keys(struct draft *d, struct str tag, const struct str *keys, size_t n, struct refusal *no)
{
    int32_t most = d->backend->conf->maxUserPropertySize;
    return (tag.len == 0 || add_tag(d, tag, no)) && (n == 0 || add_keys(d, keys, n, no)) &&
           (d->bytes <= (size_t)most ||
            FAULT(no, FAULT_PROPERTIES_SIZE, "the total size of user property is too large, max is %d", most));
}

bool draft_delivery_time(struct draft *d, int64_t at_ms, struct refusal *no)
{
    int64_t most = (int64_t)d->backend->limits->timerMaxDelaySec * 1000, own = d->backend->conf->maxDelayTimeMills;
    most = own && own < most ? own : most;
    if (at_ms - clock_wall_ms() > most)
        return FAULT(no, FAULT_DELIVERY_TIME, "the max delay time of message is too large, max is %lld",
                     (long long)most);
    msg_property_add_i64(d->out, STR_LIT(MSG_PROP_TIMER_DELIVER_MS), at_ms);
    return true;
}

bool draft_message_group(struct draft *d, struct str group, struct refusal *no)
{
    int32_t most = d->backend->conf->maxMessageGroupSize;
    if (group.len == 0)
        return true;
    if (str_blank(group))
        return FAULT(no, FAULT_MESSAGE_GROUP, "message group cannot be the char sequence of whitespace");
    if (group.len >= (size_t)most)
        return FAULT(no, FAULT_MESSAGE_GROUP, "message group exceed the max size %d", most);
    if (has_control_character(group))
        return FAULT(no, FAULT_MESSAGE_GROUP, "message group cannot contain control character");
    msg_property_add(d->out, STR_LIT(MSG_PROP_SHARDING_KEY), group);
    return true;
}
