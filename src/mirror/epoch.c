#include "mirror/epoch.h"

struct mirror_epoch mirror_epoch_of(const struct topic_config *c, struct str peer_cluster, struct str peer_broker)
{
    struct mirror_epoch e = {0};
    struct mirror_peer peer;
    struct str number, side;
    if (c == NULL || !mirror_peer_of(c, &peer) || !str_eq(peer.cluster, peer_cluster) ||
        !str_eq(peer.broker, peer_broker))
        return e;
    e.starts = topic_attribute_get(c, STR_LIT(MIRROR_EPOCH));
    e.number = mirror_epoch_number(c);
    if (e.number < 0 || !str_split(&e.starts, '/', &number) || !str_split(&e.starts, '/', &side))
        return (struct mirror_epoch){0};
    e.here = str_eqz(side, "here");
    return e;
}

struct mirror_epoch mirror_epoch_newer(struct mirror_epoch own, struct mirror_epoch other)
{
    other.here = !other.here;
    return own.number >= other.number ? own : other;
}

struct mirror_start mirror_start_next(struct str *starts)
{
    struct mirror_start s;
    struct str pair, home;
    bool good = str_split(starts, '/', &pair) && str_split(&pair, ':', &home) && str_to_i64(home, &s.home) &&
                str_to_i64(pair, &s.other) && s.home >= 0 && s.other >= 0;
    return good ? s : (struct mirror_start){0};
}

struct mirror_start mirror_start_within(struct mirror_start s, int64_t end, bool was_mirrored)
{
    if (end >= s.other)
        return s;
    return end > 0 && was_mirrored ? (struct mirror_start){s.home, end} : (struct mirror_start){0};
}

void mirror_starts_add(struct buf *starts, struct mirror_start s)
{
    buf_printf(starts, "%s%lld:%lld", starts->len ? "/" : "", (long long)s.home, (long long)s.other);
}

void mirror_epoch_write(struct buf *out, struct mirror_epoch e)
{
    buf_printf(out, "%lld/%s/%.*s", (long long)e.number, e.here ? "here" : "there", STR_ARG(e.starts));
}
