#include "message/shared_retries.h"

#include "message/topic_names.h"

/* A retry is stored without the property that marks it if that does not fit. */
static bool had_room(const struct msg *m)
{
    return m->properties.len + 2 * RETRY_TOPIC_SIZE < MSG_PROPERTIES_MAX;
}

static bool was_popped(const struct msg *m)
{
    return !str_is_null(msg_property(m->properties, STR_LIT(MSG_PROP_FIRST_POP_TIME)));
}

/* A dead letter that is resent to pops names its topic, too, but it has not waited for a delay. */
bool retry_is_of_pulls(const struct msg *m, struct str popped)
{
    struct str origin = msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    if (origin.len == 0 || topic_is_retry(origin) || was_popped(m) || !had_room(m))
        return false;
    return !str_eq(origin, popped) || str_eq(msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)), m->topic);
}

bool retry_is_of_pops(const struct msg *m)
{
    return was_popped(m) && had_room(m) && str_is_null(msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC)));
}
