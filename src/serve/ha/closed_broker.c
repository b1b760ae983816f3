#include "serve/ha/closed_broker.h"

#include "client/admin/namesrv.h"
#include "client/peers.h"
#include "os/clock.h"

enum { EVERY_MS = 10000, NO_ID = -1 /* which it gets when it opens */ };

void closed_broker_tells(struct peers *peers, const struct broker_conf *conf, const char *address, const char *why,
                         int64_t *told_ms)
{
    int64_t now = clock_mono_ms();
    if ((*told_ms && now - *told_ms < EVERY_MS) || str_blank(str_from(conf->namesrvAddr)))
        return;
    struct peer *peer = peers_take(peers, conf->namesrvAddr, IGNORED);
    *told_ms = now;
    if (peer == NULL)
        return;
    const struct gone_broker self = {str_from(conf->brokerName), str_from(address), NO_ID, .trouble = str_from(why)};
    rmq_tell_trouble(&peer->client, str_from(conf->brokerClusterName), str_from(conf->shardName), &self);
    peers_give(peers, peer, PEER_ANSWERED);
}
