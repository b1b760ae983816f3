/*
 * How the controller finds out which brokers are alive: each heartbeat or request of a broker stores its time and
 * connection. A broker is gone when that connection ends, or when it has been silent for longer than the timeout it
 * gave.
 *
 * A broker has several connections, and may open any of them again. So the age of a connection alone does not tell
 * whether a message was sent by an earlier process of the broker: each process also has a random number. Java's brokers
 * and older releases have 0.
 *
 * A new table knows no brokers. So for the first HEARTBEAT_TIMEOUT_MS a missing broker counts as unknown, and entries
 * of brokers that are gone are kept. Later such entries are deleted, since a missing broker counts as gone.
 */
#include "controller/live.h"

#include "base/map_value.h"
#include <stdio.h>
#include <stdlib.h>

/* Writes the key of a broker, "ID@NAME". */
static struct str key_of(char *out, size_t size, struct str name, int64_t id)
{
    int n = snprintf(out, size, "%lld@%.*s", (long long)id, STR_ARG(name));
    return str_make(out, n < 0 ? 0 : (size_t)n < size ? (size_t)n : size - 1);
}
enum { KEY_SIZE = 1024 };

void live_free(struct live *l)
{
    map_free(&l->brokers, free);
}

const struct live_broker *live_get(const struct live *l, struct str name, int64_t id)
{
    char key[KEY_SIZE];
    return map_get(&l->brokers, key_of(key, sizeof key, name, id));
}

bool live_is_late(const struct live *l, struct str name, int64_t id, int64_t process, struct net_ref conn)
{
    const struct live_broker *b = live_get(l, name, id);
    return b && b->process && b->process != process && net_ref_is_older(conn, b->conn);
}

bool live_heard(struct live *l, struct str name, int64_t id, const struct live_broker *b, int64_t now_ms)
{
    char text[KEY_SIZE];
    struct str key = key_of(text, sizeof text, name, id);
    struct live_broker *known = map_value(&l->brokers, key, sizeof *known);
    if (known == NULL)
        return false;
    bool was_open = known->heard_ms && known->max_offset >= 0 && known->process == b->process;
    int64_t opened_ms = was_open ? known->opened_ms : now_ms;
    int64_t sick_since_ms = known->sick_since_ms ? known->sick_since_ms : now_ms;
    *known = *b;
    known->sick_since_ms = health_can_write(b->health.verdict) ? 0 : sick_since_ms;
    known->opened_ms = opened_ms;
    known->heard_ms = now_ms;
    known->gone = false;
    return true;
}

void live_started(struct live *l, struct str name, int64_t id, int64_t process, struct net_ref conn, int64_t now_ms)
{
    const struct live_broker b = {.timeout_ms = HEARTBEAT_TIMEOUT_MS,
                                  .process = process,
                                  .epoch = -1,
                                  .max_offset = -1,
                                  .priority = INT32_MAX,
                                  .conn = conn,
                                  .silent = true};
    live_heard(l, name, id, &b, now_ms);
}

void live_asked(struct live *l, struct str name, int64_t id, struct net_ref conn, int64_t now_ms)
{
    const struct live_broker *known = live_get(l, name, id);
    if (known == NULL) {
        live_started(l, name, id, 0, conn, now_ms);
        return;
    }
    if (net_ref_is_older(conn, known->conn))
        return; /* the request may be from an earlier process of the broker */
    struct live_broker b = *known;
    b.conn = conn;
    if (b.timeout_ms <= 0)
        b.timeout_ms = HEARTBEAT_TIMEOUT_MS;
    live_heard(l, name, id, &b, now_ms);
}

enum live_state live_state(const struct live *l, struct str name, int64_t id, int64_t now_ms)
{
    const struct live_broker *b = live_get(l, name, id);
    if (b == NULL)
        return now_ms - l->since_ms < HEARTBEAT_TIMEOUT_MS ? LIVE_UNKNOWN : LIVE_GONE;
    return b->gone || now_ms - b->heard_ms > b->timeout_ms ? LIVE_GONE : LIVE_HERE;
}

static void forget_gone(struct live *l)
{
    for (struct map_slot *s = NULL; (s = map_next(&l->brokers, s));) {
        char text[KEY_SIZE];
        if (!((struct live_broker *)s->value)->gone || s->key.len > sizeof text)
            continue;
        memcpy(text, s->key.ptr, s->key.len);
        free(map_del(&l->brokers, str_make(text, s->key.len)));
        s = NULL; /* restart the iteration: a deletion moves other entries */
    }
}

size_t live_lost(struct live *l, const struct net_ref *conn, int64_t now_ms)
{
    size_t lost = 0;
    for (struct map_slot *s = NULL; (s = map_next(&l->brokers, s));) {
        struct live_broker *b = s->value;
        if (b->gone || !(conn ? net_ref_eq(b->conn, *conn) : now_ms - b->heard_ms > b->timeout_ms))
            continue;
        b->gone = true;
        lost++;
    }
    if (lost && now_ms - l->since_ms >= HEARTBEAT_TIMEOUT_MS)
        forget_gone(l);
    return lost;
}

void live_slept(struct live *l, int64_t ms)
{
    for (struct map_slot *s = NULL; (s = map_next(&l->brokers, s));)
        ((struct live_broker *)s->value)->heard_ms += ms;
}

int64_t live_next_end(const struct live *l)
{
    int64_t end = INT64_MAX;
    for (struct map_slot *s = NULL; (s = map_next(&l->brokers, s));) {
        const struct live_broker *b = s->value;
        if (!b->gone && b->heard_ms + b->timeout_ms + 1 < end)
            end = b->heard_ms + b->timeout_ms + 1;
    }
    return end;
}

struct calm_set {
    int32_t master_epoch, in_sync_epoch;
    int64_t since_ms;
};

int64_t calm_ms(struct map *sets, const struct replica_set *s, int64_t now_ms)
{
    struct calm_set *known = map_get(sets, s->name);
    if (known && known->master_epoch == s->master_epoch && known->in_sync_epoch == s->in_sync_epoch)
        return now_ms - known->since_ms;
    known = map_value(sets, s->name, sizeof *known);
    if (known)
        *known = (struct calm_set){s->master_epoch, s->in_sync_epoch, now_ms};
    return 0;
}
