#include "client/admin/where_discards.h"

#include "client/admin/discards.h"
#include "client/client_int.h"
#include "client/route.h"

static struct rmq_discards records_for(struct rmq_client *c, const struct rmq_found *f)
{
    struct rmq_discards all = {0};
    return rmq_topic_discards(c, f->address, f->v.m.topic, &all, IGNORED) == 0 ? all : (struct rmq_discards){0};
}

static bool has_log_offset(const struct discard *d, int64_t offset)
{
    return offset >= d->log_offset && offset - d->log_offset < d->log_size;
}

const struct discard_record *rmq_discard_of_waiting(struct rmq_client *c, const struct rmq_found *f)
{
    const struct rmq_discards all = records_for(c, f);
    struct str id = msg_property(f->v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    for (size_t i = 0; i < all.count; i++) {
        const struct discard *d = &all.items[i].what;
        bool waited_so = f->waits == WAITS_FOR_PRODUCER ? d->kind == DISCARD_HALF
                                                        : d->kind == DISCARD_DELAYED || d->kind == DISCARD_TIMED;
        bool is_it =
            d->message_id.len && id.len ? str_eq(d->message_id, id) : has_log_offset(d, f->v.m.physical_offset);
        if (waited_so && is_it && all.items[i].state != DISCARD_RECOVERED)
            return &all.items[i];
    }
    return NULL;
}

const struct discard_record *rmq_discard_by_id(struct rmq_client *c, struct str id, size_t *findings)
{
    struct rmq_brokers brokers;
    struct msg_host host;
    char text[64];
    int64_t offset = -1;
    /* The id of a client has the same form as an offset id, but not the address of a broker. */
    struct str address = msg_id_parse(id, &host, &offset) ? str_make(text, msg_host_format(&host, text)) : STR_NULL;
    const struct discard_record *found = NULL;
    *findings = 0;
    if (rmq_masters(c, NULL, &brokers, IGNORED))
        return NULL;
    for (size_t i = 0; i < brokers.count; i++) {
        struct rmq_discards all;
        if (rmq_discards(c, brokers.items[i].address, &all, IGNORED))
            continue;
        for (const struct discard_record *r = all.items; r < all.items + all.count; r++) {
            const struct discard *d = &r->what;
            /* Between the messages of a merged range lie those of other queues. */
            bool is_there = str_eqz(address, brokers.items[i].address) &&
                            (r->count > 1 ? offset == d->log_offset && d->log_size : has_log_offset(d, offset));
            *findings += discard_is_open(r) && d->message_id.len == 0;
            if (r->state != DISCARD_RECOVERED && (is_there || (id.len && str_ieq(d->message_id, id))) &&
                (found == NULL || found->count == 0))
                found = r;
        }
    }
    return found;
}
