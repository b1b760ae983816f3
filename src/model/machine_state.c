#include "model/machine_state.h"

#include "base/arena.h"

static const char *const PHASES[] = {
    [MACHINE_UNTOLD] = "",       [MACHINE_WAITS] = "waits",       [MACHINE_JOINS] = "joins",
    [MACHINE_MEMBER] = "member", [MACHINE_SURVIVOR] = "survivor",
};

void machine_state_write(struct buf *out, const struct machine_state *s)
{
    struct jw w = jw_to(out);
    if (s->phase != MACHINE_UNTOLD)
        jw_object(&w, JW("phase", PHASES[s->phase]), JW("id", s->id), JW("clusterId", s->cluster_id),
                  JW_BOOL("cutOff", s->is_cut_off));
}

struct machine_state machine_state_read(struct arena *arena, struct str body)
{
    const struct json *json = body.len ? json_parse(arena, arena_str(arena, body), NULL) : NULL;
    struct machine_state s = {MACHINE_UNTOLD, json_str(json, "id"), json_i64(json, "clusterId", 0),
                              json_bool(json, "cutOff", false)};
    for (size_t i = MACHINE_WAITS; i < sizeof PHASES / sizeof PHASES[0]; i++)
        if (str_eqz(json_str(json, "phase"), PHASES[i]))
            s.phase = (enum machine_phase)i;
    return s;
}
