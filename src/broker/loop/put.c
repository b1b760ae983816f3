#include "broker/loop/put.h"

#include "broker/broker_int.h"
#include "broker/counts/stats.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include <netinet/in.h>

/* A producer can set the property, and each value would be a series of the metrics. */
struct topic *put_origin(struct broker *b, struct topic *otherwise, struct str properties)
{
    struct str name = msg_property(properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    struct topic *origin = name.len ? topic_find(b->topics, name) : NULL;
    return origin ? origin : otherwise;
}

void put_count_dead_letter(struct broker *b, const struct topic *t, struct str origin)
{
    stats_add(stats_item_of(b->stats, STATS_DLQ_PUT_NUMS, origin, dead_letter_group(t->name)), 1);
}

typedef enum put_status put_fn(struct store *s, const struct store_msg *m, struct put_result *r);

static enum put_status put_one(put_fn *append, struct broker *b, struct topic *t, const struct msg *m, bool accepted,
                               struct put_result *r)
{
    struct store_msg put = {.m = *m, .queue = topic_queue(b->topics, t, m->queue_id), .accepted = accepted};
    if (put.queue == NULL)
        return PUT_UNKNOWN_ERROR;
    put.m.topic = t->name;
    put.tags_code = msg_tags_code(m->properties);
    enum put_status status = append(b->store, &put, r);
    if (status == PUT_OK)
        topic_count_put(b->stats, t, r->count, r->bytes);
    return status;
}

enum put_status broker_put(struct broker *b, struct topic *t, struct msg *m, struct put_result *r)
{
    return put_one(store_put, b, t, m, false, r);
}

enum put_status broker_put_again(struct broker *b, struct topic *t, const struct msg *m, struct put_result *r)
{
    return put_one(store_put, b, t, m, true, r);
}

enum put_status broker_put_again_unsynced(struct broker *b, struct topic *t, const struct msg *m, struct put_result *r)
{
    return put_one(store_put_unsynced, b, t, m, true, r);
}

bool put_refuse(const struct broker *b, enum put_status status, struct refusal *no)
{
    const char *why;
    if (b->store == NULL) /* requests that waited for the disk end after the store is closed */
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "the broker is stopping: try again");
    switch (status) {
    case PUT_CREATE_FILE_FAILED:
        return refuse(no, REFUSED_SYSTEM_ERROR, "create mapped file failed, server is busy or broken.");
    case PUT_MESSAGE_ILLEGAL:
    case PUT_PROPERTIES_SIZE_EXCEEDED:
        return refuse(no, REFUSED_MESSAGE_ILLEGAL,
                      "the message is illegal, maybe msg body or properties length not matched. msg body length limit "
                      "%lldB, msg properties length limit 32KB.",
                      (long long)b->store_conf->maxMessageSize);
    case PUT_SERVICE_NOT_AVAILABLE:
        why = store_not_writable(b->store);
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "%s",
                      why ? why
                          : "service not available now. It may be caused by one of the following reasons: the broker's "
                            "disk is full, messages are put to the slave, or the store is stopping.");
    case PUT_PAGE_CACHE_BUSY:
        why = store_busy(b->store);
        return refuse(no, REFUSED_SYSTEM_BUSY, "%s",
                      why ? why : "[PC_SYNCHRONIZED]broker busy, start flow control for a while");
    case PUT_FLUSH_SLAVE_TIMEOUT:
        return refuse(no, REFUSED_SYSTEM_BUSY,
                      "the disk or the replicas of %s have not confirmed the request in time: try again",
                      b->conf->brokerName);
    case PUT_OTHER_END:
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "the queue does not end at the offset given for the messages");
    default:
        return refuse(no, REFUSED_SYSTEM_ERROR, "UNKNOWN_ERROR: the message was not stored");
    }
}

void msg_host_from(struct msg_host *out, const struct net_address *a)
{
    *out = (struct msg_host){.addr_len = 4, .port = net_address_port(a)};
    if (a->sa.ss_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)&a->sa;
        if (IN6_IS_ADDR_V4MAPPED(&in6->sin6_addr)) {
            memcpy(out->addr, in6->sin6_addr.s6_addr + 12, 4);
        } else {
            out->addr_len = 16;
            memcpy(out->addr, in6->sin6_addr.s6_addr, 16);
        }
    } else {
        memcpy(out->addr, &((const struct sockaddr_in *)(const void *)&a->sa)->sin_addr, 4);
    }
}

struct msg_host caller_host(const struct caller *c)
{
    struct msg_host host;
    if (c->client)
        return *c->client;
    msg_host_from(&host, c->peer);
    return host;
}
