#include "broker/admin/discard_admin.h"

#include "broker/broker_int.h"
#include "broker/discard/discard.h"

bool discards_read(struct broker *b, const struct caller *c, struct str since, struct buf *out,
                   char next[DISCARD_PLACE_TEXT], bool *whole, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    discards_write_changes(b->discards, since, out, next, whole);
    return buf_ok(out) || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the discard journal");
}

bool discards_take(struct broker *b, const struct caller *c, struct str text, struct refusal *no)
{
    struct err err;
    return caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no) &&
           (discards_merge(b->discards, text, &err) == 0 ||
            refuse(no, REFUSED_SYSTEM_ERROR, "cannot take over the records of discarded messages: %s", err.text));
}

struct selection {
    struct broker *b;
    const struct caller *caller;
    struct str topic;
    struct jw *w;
};

static void write_selected(void *arg, const struct discard_record *r)
{
    const struct selection *s = arg;
    const struct discard *d = &r->what;
    if (!str_eq(d->topic, s->topic) && !str_eq(d->real_topic, s->topic))
        return;
    /* Tenants can share a topic. */
    if (d->group.len && !caller_has(s->caller, MAY_GET | MAY_SUB, RESOURCE_GROUP, d->group))
        return;
    if (r->incarnation == discard_incarnation(s->b, d->topic))
        discard_record_write(s->w, r);
}

bool discards_of_topic(struct broker *b, const struct caller *c, struct str topic, struct jw *w, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no))
        return false;
    jw_begin_object(w);
    jw_karray(w, "records");
    bool whole = discard_each(b, write_selected, &(struct selection){b, c, topic, w});
    jw_end_array(w);
    jw_end_object(w);
    return whole || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the discard journal");
}

bool discard_findings_acknowledge(struct broker *b, const struct caller *c, int64_t version, struct str topic,
                                  int64_t *count, struct refusal *no)
{
    struct err err;
    return caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no) &&
           (discards_acknowledge(b->discards, version, topic, count, &err) == 0 ||
            refuse(no, REFUSED_SYSTEM_ERROR, "the acknowledgement is not saved: %s. Repeat it when the disk works",
                   err.text));
}
