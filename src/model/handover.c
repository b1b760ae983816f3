#include "model/handover.h"

#include "model/json_fields.h"

static const char *const phases[HANDOVER_PHASES] = {"steady", "draining", "settling"};

void handover_write(struct jw *w, const struct handover_state *s)
{
    jw_members(w, JW("phase", phases[s->phase]), JW_BOOL("drained", s->drained), JW("obstacle", s->obstacle),
               JW_BOOL("awaitsPulls", s->awaits_pulls));
    jw_key(w, STR_LIT("all"));
    jw_object(w, JW_BOOL("agree", s->all.agree), JW_BOOL("sameList", s->all.same_list),
              JW("obstacle", s->all.obstacle));
    jw_karray(w, "members");
    for (size_t i = 0; i < s->count; i++) {
        const struct handover_member *m = &s->members[i];
        jw_object(w, JW("clientId", m->id), JW("clientAddr", m->address), JW_BOOL("connected", m->connected),
                  JW_BOOL("retired", m->retired), JW_BOOL("listed", m->listed), JW_BOOL("asked", m->has_asked),
                  JW("unfinished", m->unfinished));
    }
    jw_end_array(w);
}

static bool read_member(struct arena *a, const struct json *json, void *item)
{
    *(struct handover_member *)item = (struct handover_member){
        .id = json_str(json, "clientId"),
        .address = json_str(json, "clientAddr"),
        .connected = json_bool(json, "connected", false),
        .retired = json_bool(json, "retired", false),
        .listed = json_bool(json, "listed", false),
        .has_asked = json_bool(json, "asked", false),
        .unfinished = json_i64(json, "unfinished", 0),
    };
    return true;
}

bool handover_read(struct arena *a, const struct json *json, struct handover_state *out)
{
    *out = (struct handover_state){.drained = json_bool(json, "drained", false),
                                   .obstacle = json_str(json, "obstacle"),
                                   .awaits_pulls = json_bool(json, "awaitsPulls", false)};
    const struct json *all = json_get(json, "all");
    out->all = (struct handover_survey){json_bool(all, "agree", false), json_bool(all, "sameList", false),
                                        json_str(all, "obstacle")};
    for (enum handover_phase p = 0; p < HANDOVER_PHASES; p++)
        if (str_eqz(json_str(json, "phase"), phases[p]))
            out->phase = p;
    return body_read_each(a, json_get(json, "members"), sizeof *out->members, read_member, &out->members, &out->count);
}
