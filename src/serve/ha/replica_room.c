/* Finds out whether a replica could take over from a master whose disk is full. Every release and Java's brokers report their
 * disks in the runtime information, so this also works during an upgrade. */
#include "broker/ha/replicas.h"
#include "client/admin/broker.h"
#include "client/members.h"
#include "model/disk_limits.h"
#include "model/health.h"
#include "serve/ha/broker_server_int.h"

enum {
    SILENT_MS = 10000
}; /* the caller also stores waiting messages anew, and must not wait for a replica each time */

static enum replica_room ask_members(struct rmq_client *c, const struct broker_server *s, int64_t others_in_sync)
{
    double limit = disk_limit_expired(broker_store_configuration(s->broker)->diskMaxUsedSpaceRatio);
    struct rmq_members members;
    struct err ignored;
    if (rmq_members(c, NULL, &members, &ignored))
        return REPLICA_ROOM_UNKNOWN;
    const struct rmq_member_group *group = rmq_member_group(&members, str_from(s->options.conf->brokerName));
    for (size_t i = 0; group && i < group->replica_count; i++) {
        const struct rmq_member *replica = &group->replicas[i];
        struct kv_table info;
        if (replica->presence != RMQ_PRESENT || strcmp(replica->address, broker_address(s->broker)) == 0 ||
            peers_is_silent(s->peers, str_from(replica->address)))
            continue;
        if (rmq_runtime_info(c, replica->address, &info, &ignored)) {
            peers_note_silent(s->peers, str_from(replica->address), SILENT_MS);
            continue;
        }
        enum health health = health_by_name(kv_table_get(&info, STR_LIT("health")));
        if (health <= HEALTH_OK && kv_table_double(&info, "commitLogDiskRatio") < limit &&
            kv_table_double(&info, "consumeQueueDiskRatio") < limit)
            return A_REPLICA_HAS_ROOM;
        others_in_sync -= health != HEALTH_CATCHING_UP;
    }
    return others_in_sync > 0 ? REPLICA_ROOM_UNKNOWN : NO_REPLICA_HAS_ROOM;
}

enum replica_room ask_replica_room(void *server)
{
    const struct broker_server *s = server;
    const char *namesrv = broker_configuration(s->broker)->namesrvAddr;
    int64_t others_in_sync = replicas_in_sync(broker_replicas(s->broker)) - 1;
    struct err ignored;
    if (others_in_sync <= 0)
        return NO_REPLICA_HAS_ROOM;
    struct peer *peer = peers_take(s->peers, namesrv, &ignored);
    enum replica_room room = peer ? ask_members(&peer->client, s, others_in_sync) : REPLICA_ROOM_UNKNOWN;
    peers_give(s->peers, peer, PEER_ANSWERED);
    return room;
}
