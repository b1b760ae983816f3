/* GET /api/message/body: the body of a message as a file, as its consumers get it. */
#include "client/message/pull.h"
#include "message/unpack.h"
#include "serve/console/api/api.h"

#include <errno.h>

enum { UNPACKED_MAX_MIB = 128 };

struct wanted_message {
    struct arena *arena;
    struct str offset_id;
    struct rmq_found *out;
    bool found;
};

static bool take_if_wanted(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct wanted_message *w = arg;
    char id[MSG_ID_MAX];
    if (str_ieq(w->offset_id, str_make(id, msg_id_format(id, &v->m.store_host, v->m.physical_offset)))) {
        *w->out = rmq_found_copy(w->arena, v, walk->queue->broker_name);
        w->found = true;
    }
    return false;
}

/* Reads the message from its queue, if the request says where it is: an offset id finds only what the commit log still
 * has, and not what is in tiered storage. */
static bool find_in_queue(struct api *a, struct str topic, struct str id, struct rmq_found *out)
{
    struct wanted_message w = {&a->client->arena, id, out, false};
    struct rmq_queue q = {
        .topic = topic, .broker_name = api_param(a, "broker"), .id = (int32_t)api_number(a, "queue", 0, 0, INT32_MAX)};
    int64_t offset = api_number(a, "offset", -1, 0, INT64_MAX - 1);
    const struct rmq_walk walk = {.queue = &q, .from = offset, .to = offset + 1, .fn = take_if_wanted, .arg = &w};
    api_choose_reader(a);
    return offset >= 0 && q.broker_name.len && (q.address = rmq_broker_address(a->client, q.broker_name, IGNORED)) &&
           rmq_walk(a->client, &walk, IGNORED) == 0 && w.found;
}

int api_body(struct api *a)
{
    struct str topic = api_needed(a, "topic"), id = str_trim(api_needed(a, "id"));
    struct buf *file = &a->response->body;
    struct rmq_found found;
    if (str_is_null(topic) || id.len == 0 ||
        (!find_in_queue(a, topic, id, &found) && api_find_message(a, topic, id, &found)))
        return -1;
    const struct msg *m = &found.v.m;
    buf_clear(file);
    if (!(m->sys_flag & MSG_FLAG_COMPRESSED))
        buf_add_str(file, m->body);
    else if (msg_unpack(m, (size_t)UNPACKED_MAX_MIB << 20, file) != INFLATE_OK)
        return err_set(&a->err, EIO,
                       "the body of message %.*s cannot be decompressed: it is damaged, or has more than %d MiB",
                       STR_ARG(id), UNPACKED_MAX_MIB);
    const char *name = arena_printf(&a->client->arena, "%.*s-%d-%lld.%s", STR_ARG(topic), (int)m->queue_id,
                                    (long long)m->queue_offset, api_is_text(buf_str(file)) ? "txt" : "bin");
    http_as_file(a->response, str_from(name ? name : "message"));
    return 0;
}
