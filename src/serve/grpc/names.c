/* Checks names of topics and groups, as RocketMQ's proxy does. */
#include "serve/grpc/face_int.h"

static struct str plain_name(const struct pb_resource *r)
{
    return r && !str_is_null(r->name) ? r->name : STR_LIT("");
}

static struct str space_of(const struct pb_resource *r)
{
    return r ? r->resource_namespace : STR_NULL;
}

struct str resource_name(struct arena *a, const struct pb_resource *r)
{
    return name_in_space(a, space_of(r), plain_name(r));
}

bool check_topic(const struct grpc_call *c, const struct pb_resource *topic, struct answer_status *s)
{
    struct refusal no;
    return check_topic_name(backend_of(c), space_of(topic), plain_name(topic), &no) || status_fault(s, &no);
}

bool check_group(const struct pb_resource *group, struct answer_status *s)
{
    struct refusal no;
    return check_group_name(space_of(group), plain_name(group), &no) || status_fault(s, &no);
}

bool check_lite_topic(struct str name, struct answer_status *s)
{
    static const char letters[] = "lite topic can only contain alphanumeric characters, hyphens(-), and underscores(_)";
    if (str_blank(name))
        status_set(s, PB_ILLEGAL_LITE_TOPIC, "lite topic cannot be the char sequence of whitespace");
    else if (memchr(name.ptr, '%', name.len) || memchr(name.ptr, '|', name.len))
        status_set(s, PB_ILLEGAL_LITE_TOPIC, "%s", letters);
    else if (name.len > GRPC_LITE_NAME_MAX)
        status_set(s, PB_ILLEGAL_LITE_TOPIC, "lite topic exceed the max size %d", GRPC_LITE_NAME_MAX);
    else if (name_has_others(name))
        status_set(s, PB_ILLEGAL_LITE_TOPIC, "%s", letters);
    else
        return true;
    return false;
}

bool check_invisible_time(const struct grpc_call *c, int64_t ms, int64_t min_ms, struct answer_status *s)
{
    struct refusal no;
    return check_invisible_ms(backend_of(c), ms, min_ms, &no) || status_fault(s, &no);
}
