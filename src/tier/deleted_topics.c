#include "tier/deleted_topics.h"

#include "base/map_value.h"

#include <inttypes.h>
#include <stdlib.h>

/* Times in ms; 0: none. Only the last deletion can be taken back, so the one before it is all that is needed. */
struct topic_deletions {
    int64_t last, before, revoked;
};

bool deleted_topics_add(struct map *m, struct str topic, int64_t time)
{
    struct topic_deletions *d = time == INT64_MIN ? NULL : map_value(m, topic, sizeof *d);
    if (d == NULL || time == d->revoked || time == d->last)
        return false;
    const struct topic_deletions old = *d;
    if (time < 0) {
        d->revoked = -time > d->revoked ? -time : d->revoked;
        if (d->before == -time)
            d->before = 0;
        if (d->last == -time)
            *d = (struct topic_deletions){.last = d->before, .revoked = d->revoked};
    } else if (time > d->last) {
        d->before = d->last;
        d->last = time;
    } else if (time > d->before) {
        d->before = time;
    }
    return d->last != old.last || d->before != old.before || d->revoked != old.revoked;
}

int64_t deleted_topics_time(const struct map *m, struct str topic)
{
    const struct topic_deletions *d = map_get(m, topic);
    return d && d->last ? d->last : -1;
}

int64_t deleted_topics_revoked(const struct map *m, struct str topic)
{
    const struct topic_deletions *d = map_get(m, topic);
    return d && d->revoked ? d->revoked : -1;
}

bool deleted_topics_has(const struct map *m, struct str topic, int64_t time)
{
    const struct topic_deletions *d = map_get(m, topic);
    return d && (d->last == time || d->before == time);
}

void deleted_topics_read(struct map *m, struct str text)
{
    struct str line, time;
    int64_t at;
    while (str_split(&text, '\n', &line))
        if (str_split(&line, ' ', &time) && str_to_i64(time, &at) && line.len)
            deleted_topics_add(m, line, at);
}

void deleted_topics_write(struct map *m, int64_t first, bool (*is_over)(void *arg, struct str topic, int64_t time),
                          void *arg, struct buf *out)
{
    struct buf old = {0};
    for (struct map_slot *s = NULL; (s = map_next(m, s));) {
        const struct topic_deletions *d = s->value;
        const int64_t times[] = {d->before, d->last, -d->revoked};
        if ((d->last < first && d->revoked < first) || is_over(arg, s->key, d->last)) {
            buf_printf(&old, "%.*s\n", STR_ARG(s->key));
            continue;
        }
        for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
            if (times[i])
                buf_printf(out, "%" PRId64 " %.*s\n", times[i], STR_ARG(s->key));
    }
    struct str rest = buf_str(&old), topic;
    while (str_split(&rest, '\n', &topic))
        free(map_del(m, topic));
    buf_free(&old);
}
