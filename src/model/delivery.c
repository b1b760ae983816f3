#include "model/delivery.h"

static const char *const pops[DELIVERY_POPS] = {
    [DELIVERY_POP_NONE] = "none",   [DELIVERY_POP_IN_FLIGHT] = "inFlight", [DELIVERY_POP_ACKED] = "acknowledged",
    [DELIVERY_POP_AGAIN] = "again", [DELIVERY_POP_UNKNOWN] = "unknown",
};

void delivery_write(struct jw *w, const struct delivery_facts *d)
{
    jw_members(w, JW("committed", d->committed), JW("pulled", d->pulled), JW("began", d->began), JW("first", d->first),
               JW("pop", pops[d->pop]), JW("visible", d->visible_ms), JW("repeated", d->repeated),
               JW("hidden", d->hidden));
    jw_members(w, JW_BOOL("read", d->was_read), JW_BOOL("excluded", d->is_excluded), JW_BOOL("gone", d->is_gone),
               JW_BOOL("unreadableQueue", d->is_unreadable_queue), JW_BOOL("replica", d->is_replica),
               JW_BOOL("noIndex", d->has_no_index), JW("heldBy", hold_name(d->held_by)));
    jw_members(w, JW_BOOL("ordered", d->is_ordered), JW_BOOL("lostRetries", d->has_lost_retries),
               JW_BOOL("inTotal", d->discarded == DISCARD_MAY_BE_IT));
    if (d->discarded == DISCARD_IS_IT) {
        jw_key(w, STR_LIT("discard"));
        discard_record_write(w, &d->discard);
    }
    if (d->failure.len)
        jw_kstr(w, "failure", d->failure);
    if (d->other_lane.len)
        jw_kstr(w, "otherLane", d->other_lane);
    if (d->lanes.len)
        jw_kstr(w, "lanes", d->lanes);
    if (d->lane_base.len)
        jw_kstr(w, "laneBase", d->lane_base);
}

struct delivery_facts delivery_read(const struct json *json)
{
    enum delivery_pop pop = DELIVERY_POP_NONE;
    while (pop < DELIVERY_POP_UNKNOWN && !str_eqz(json_str(json, "pop"), pops[pop]))
        pop++;
    struct delivery_facts d = {
        .committed = json_i64(json, "committed", -1),
        .pulled = json_i64(json, "pulled", -1),
        .began = json_i64(json, "began", -1),
        .first = json_i64(json, "first", 0),
        .hidden = json_str(json, "hidden"),
        .pop = pop,
        .visible_ms = json_i64(json, "visible", 0),
        .repeated = (int32_t)json_i64(json, "repeated", 0),
        .failure = json_str(json, "failure"),
        .other_lane = json_str(json, "otherLane"),
        .lane_base = json_str(json, "laneBase"),
        .lanes = json_str(json, "lanes"),
        .was_read = json_bool(json, "read", false),
        .is_excluded = json_bool(json, "excluded", false),
        .is_ordered = json_bool(json, "ordered", false),
        .is_gone = json_bool(json, "gone", false),
        .is_unreadable_queue = json_bool(json, "unreadableQueue", false),
        .is_replica = json_bool(json, "replica", false),
        .has_no_index = json_bool(json, "noIndex", false),
        .held_by = hold_named(json_str(json, "heldBy")),
        .has_lost_retries = json_bool(json, "lostRetries", false),
        .discarded = json_bool(json, "inTotal", false) ? DISCARD_MAY_BE_IT : DISCARD_IS_OTHER,
    };
    if (discard_record_read(json_get(json, "discard"), &d.discard))
        d.discarded = DISCARD_IS_IT;
    return d;
}
