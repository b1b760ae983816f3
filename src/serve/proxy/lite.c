/*
 * Lite topics behind a proxy. A subscription goes to all brokers with the parent topic, since each knows only its own
 * lite topics. The client receives messages from each of them.
 */
#include "serve/proxy/proxy_int.h"

#include "serve/grpc/grpc_face.h"
#include "serve/remoting/consume/pop_ack_body.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/headers/headers_client.h"

bool proxy_lite_subscribe(const struct grpc_cluster *g, const struct caller *c, const struct lite_subscription *s,
                          struct refusal *no)
{
    struct proxy *p = proxy_of(g);
    struct arena a = {0};
    struct buf body = {0};
    size_t n;
    const struct place **to = metadata_masters(p->metadata, s->topic, &a, &n);
    lite_subscription_write(&body, s);
    bool ok = (to && buf_ok(&body)) || refuse(no, REFUSED_SYSTEM_BUSY, "out of memory for a subscription");
    for (size_t i = 0; ok && i < n; i++) {
        const struct proxy_ask ask = {
            .to = to[i], .caller = c, .code = REQ_LITE_SUBSCRIPTION_CTL, .body = buf_str(&body)};
        ok = ask_and_wait(p, &ask, NULL, NULL, NULL, no);
    }
    buf_free(&body);
    arena_free(&a);
    return ok;
}

void proxy_lite_taken(const struct proxy *p, const struct rem_command *request)
{
    struct unsubscribe_lite_req h;
    const char *bad;
    if (rem_schema_decode(&unsubscribe_lite_req_schema, request, &h, &bad))
        grpc_face_unsubscribe_lite(p->face, h.client_id, h.consumer_group, h.lite_topic);
}
