/* What clients read from servers: routes, and messages with packed bodies. */
#include "model/route.h"
#include "model/topic_config.h"
#include "sdk/message.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_route(struct str text)
{
    struct arena arena = {0};
    struct topic_route route;
    struct route_queue *queues;
    size_t count;
    struct err err;
    const struct json *json = json_parse(&arena, text, &err);
    if (json && topic_route_read(&arena, json, &route))
        for (int perm = TOPIC_PERM_WRITE; perm <= TOPIC_PERM_READ; perm += TOPIC_PERM_READ - TOPIC_PERM_WRITE) {
            if (topic_route_queues(&arena, &route, perm, &queues, &count, &err))
                continue;
            for (size_t i = 0; i < count; i++)
                must(queues[i].id >= 0 && (perm == TOPIC_PERM_WRITE || !str_is_null(queues[i].address)));
        }
    arena_free(&arena);
}

static void read_messages(struct str records)
{
    struct msg_view v;
    while (msg_decode((const uint8_t *)records.ptr, records.len, &v) == MSG_OK) {
        crocket_message *m = message_received(&v.m, STR_LIT("b"), NULL);
        const char *name, *value;
        size_t length;
        for (size_t at = 0; m && crocket_message_next(m, &at, &name, &value);)
            must(*name && *value);
        must(m == NULL || ((const char *)crocket_message_body(m, &length))[length] == '\0');
        crocket_message_free(m);
        records = str_skip(records, v.size);
    }
}

/* The first byte chooses what it is. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct str rest = str_make(data + 1, size - 1);
    if (data[0] == 'r')
        read_route(rest);
    else
        read_messages(rest);
    return 0;
}
