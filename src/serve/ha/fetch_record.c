/* Reads a damaged message from another replica. It counts as lost only when each replica has said that it lacks it. */
#include "base/log.h"
#include "broker/ha/replicas.h"
#include "client/members.h"
#include "client/message/query.h"
#include "serve/ha/broker_server_int.h"
#include <errno.h>

/* Java's brokers, too, have no code of their own for this. */
#define NOT_FOUND_REMARK "can not find message by the offset"

/* Whom to ask and who is away come from one list: with two, a replica that returns in between is in neither. */
static enum read_verdict ask_replicas(struct rmq_client *c, const struct broker_server *s, int64_t offset, uint8_t *out,
                                      size_t size, struct err *err)
{
    struct rmq_members members;
    bool unreadable = false, away = false;
    int64_t asked = 0;
    if (rmq_members(c, NULL, &members, err))
        return READ_UNREADABLE;
    const struct rmq_member_group *group = rmq_member_group(&members, str_from(s->options.conf->brokerName));
    for (size_t i = 0; group && i < group->replica_count; i++) {
        const struct rmq_member *replica = &group->replicas[i];
        struct str record;
        struct err why;
        if (strcmp(replica->address, broker_address(s->broker)) == 0)
            continue;
        if (replica->presence != RMQ_PRESENT) {
            away = true;
            continue;
        }
        asked++;
        int r = rmq_record_at(c, replica->address, offset, &record, &why);
        if (r == 0 && record.len >= size) {
            memcpy(out, record.ptr, size);
            return READ_FOUND;
        }
        if (r && strstr(why.text, NOT_FOUND_REMARK) == NULL) {
            unreadable = true;
            *err = why;
        }
    }
    if (unreadable)
        return READ_UNREADABLE;
    /* Controllers know better than name servers, which also remember former addresses. They tell only the master. */
    int64_t known = s->control && broker_is_master(s->broker) ? replicas_known(broker_replicas(s->broker)) : 0;
    away = known ? asked + 1 < known : away;
    err_fill(err, ENOENT, "%s",
             away ? "one that may have it does not run. Start it, or give it up with crocket admin cleanGoneBrokers"
                  : "none has it");
    return away ? READ_UNREADABLE : READ_DAMAGED;
}

enum read_verdict fetch_record(void *server, int64_t offset, uint8_t *out, size_t size)
{
    const struct broker_server *s = server;
    const char *namesrv = broker_configuration(s->broker)->namesrvAddr;
    struct err err = {0};
    if (str_blank(str_from(namesrv)))
        return READ_DAMAGED;
    struct peer *peer = peers_take(s->peers, namesrv, &err);
    enum read_verdict verdict = peer ? ask_replicas(&peer->client, s, offset, out, size, &err) : READ_UNREADABLE;
    peers_give(s->peers, peer, PEER_ANSWERED);
    if (verdict != READ_FOUND)
        LOG_LIMITED(LOG_WARN, "ha", "no other replica gives the message at log offset %lld: %s", (long long)offset,
                    err.text);
    return verdict;
}
