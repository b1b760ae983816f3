#include "model/delayed.h"

static const struct {
    const char *name, *text;
} states[DELAYED_STATES] = {
    [DELAYED_WAITS] = {"waiting", "waiting"},     [DELAYED_CANCELLED] = {"cancelled", "cancelled"},
    [DELAYED_TOO_LATE] = {"tooLate", "too late"}, [DELAYED_NOT_CANCELLABLE] = {"notCancellable", "not cancellable"},
    [DELAYED_UNKNOWN] = {"unknown", "unknown"},
};

static int rank_of(enum delayed_state state)
{
    return state == DELAYED_CANCELLED ? DELAYED_STATES : (int)state;
}

int delayed_state_order(enum delayed_state a, enum delayed_state b)
{
    return rank_of(a) - rank_of(b);
}

const char *delayed_state_name(enum delayed_state state)
{
    return states[state].name;
}

const char *delayed_state_text(enum delayed_state state)
{
    return states[state].text;
}

void delayed_write_all(struct jw *w, const struct delayed_message *all, size_t count)
{
    jw_karray(w, "messages");
    for (size_t i = 0; i < count; i++) {
        const struct delayed_message *m = &all[i];
        jw_object(w, JW("broker", m->broker), JW("offset", m->offset), JW("id", m->id), JW("keys", m->keys),
                  JW("tag", m->tag), JW("due", m->due_ms), JW("state", delayed_state_name(m->state)),
                  JW("why", m->why));
    }
    jw_end_array(w);
}

struct delayed_message delayed_read(const struct json *json)
{
    struct delayed_message m = {.broker = json_str(json, "broker"),
                                .offset = json_i64(json, "offset", -1),
                                .id = json_str(json, "id"),
                                .keys = json_str(json, "keys"),
                                .tag = json_str(json, "tag"),
                                .due_ms = json_i64(json, "due", 0),
                                .why = json_str(json, "why")};
    while (m.state < DELAYED_UNKNOWN && !str_eqz(json_str(json, "state"), states[m.state].name))
        m.state++;
    return m;
}
