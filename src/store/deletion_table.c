/*
 * The table of deletions, and the formats of its file and of a record.
 *
 * The file, with big-endian numbers: MAGIC (4 bytes), offset and time of the last record that was applied (8 each), the
 * entries, CRC (4). An entry: offset, time, revoked_at (8 each), kind, logged, length of the name (1 each), name.
 */
#include "store/deletion_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/codec/crc.h"
#include "os/thread.h"

enum { MAGIC = 0x44454C31, FILE_HEAD = 20, ENTRY_HEAD = 27, CRC_SIZE = 4 };

struct deletions *deletions_new(void)
{
    struct deletions *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;
    pthread_mutex_init(&t->saving, NULL);
    pthread_mutex_init(&t->changing, NULL);
    rwlock_init(&t->lock);
    t->newest = t->last = t->last_revocation = -1;
    return t;
}

static void free_list(void *newest)
{
    for (struct deletion_entry *e = newest, *earlier; e; e = earlier) {
        earlier = e->earlier;
        free(e);
    }
}

void deletions_free(struct deletions *t)
{
    if (t == NULL)
        return;
    map_free(&t->topics, free_list);
    map_free(&t->groups, free_list);
    map_free(&t->returning, NULL);
    pthread_rwlock_destroy(&t->lock);
    pthread_mutex_destroy(&t->saving);
    pthread_mutex_destroy(&t->changing);
    free(t);
}

/* ---- changing ---- */

/* Puts an entry into the list of its name, which is sorted by offset, unless it is there. */
static bool insert(struct deletions *t, struct str name, struct deletion_entry entry)
{
    struct map *m = entry.kind == DELETION_GROUP ? &t->groups : &t->topics;
    struct deletion_entry *newest = map_get(m, name), **at = &newest;
    while (*at && (*at)->offset > entry.offset)
        at = &(*at)->earlier;
    if (*at && (*at)->offset == entry.offset && (*at)->logged >= entry.logged)
        return true;
    struct deletion_entry *e = malloc(sizeof *e);
    if (e == NULL || (at == &newest && !map_put(m, name, e, NULL))) {
        free(e);
        return false;
    }
    entry.earlier = *at;
    *e = entry;
    *at = e;
    if (entry.offset > t->newest)
        t->newest = entry.offset;
    return true;
}

static void revoke(struct deletions *t, const struct store_deletion *d)
{
    struct deletion_entry *e = map_get(&t->topics, d->name);
    while (e && (e->offset > d->offset || (e->revoked_at > e->offset && e->revoked_at < d->offset)))
        e = e->earlier;
    if (e)
        e->revoked_at = d->offset;
    if (d->offset > t->last_revocation)
        t->last_revocation = d->offset;
}

bool deletions_note(struct deletions *t, const struct store_deletion *d, bool logged, bool applied)
{
    bool ok = true;
    pthread_rwlock_wrlock(&t->lock);
    if (d->kind == DELETION_REVOKED)
        revoke(t, d);
    else
        ok = insert(t, d->name, (struct deletion_entry){NULL, d->offset, d->time, -1, d->kind, logged, applied});
    pthread_rwlock_unlock(&t->lock);
    t->dirty = true;
    return ok;
}

void deletions_revoke_unseen(struct deletions *t, const struct store_deletion *d)
{
    pthread_rwlock_wrlock(&t->lock);
    for (struct deletion_entry *e = map_get(&t->topics, d->name); e; e = e->earlier)
        if (e->offset == d->offset && e->revoked_at < 0)
            e->revoked_at = e->offset;
    pthread_rwlock_unlock(&t->lock);
    t->dirty = true;
}

static bool drop_from(struct map *m, bool (*drop)(void *arg, struct str name, struct deletion_entry *e), void *arg)
{
    bool any = false;
    struct buf emptied = {0}; /* names, each behind its length: a map cannot be changed during a walk */
    for (struct map_slot *slot = NULL; (slot = map_next(m, slot));) {
        struct deletion_entry *newest = slot->value;
        for (struct deletion_entry **at = &newest, *e; (e = *at);) {
            if (!drop(arg, slot->key, e)) {
                at = &e->earlier;
                continue;
            }
            *at = e->earlier;
            free(e);
            any = true;
        }
        slot->value = newest;
        if (newest == NULL) {
            buf_add_byte(&emptied, (uint8_t)slot->key.len);
            buf_add_str(&emptied, slot->key);
        }
    }
    for (size_t at = 0; buf_ok(&emptied) && at < emptied.len; at += 1 + (size_t)emptied.data[at])
        map_del(m, str_make((const char *)emptied.data + at + 1, emptied.data[at]));
    buf_free(&emptied);
    return any;
}

bool deletions_drop_if(struct deletions *t, bool (*drop)(void *arg, struct str name, struct deletion_entry *e),
                       void *arg)
{
    pthread_rwlock_wrlock(&t->lock);
    bool topics = drop_from(&t->topics, drop, arg), groups = drop_from(&t->groups, drop, arg);
    pthread_rwlock_unlock(&t->lock);
    if (topics || groups)
        t->dirty = true;
    return topics || groups;
}

bool deletions_set_returning(struct deletions *t, struct str topic, bool returning)
{
    pthread_rwlock_wrlock(&t->lock);
    bool ok = !returning || map_put(&t->returning, topic, t, NULL);
    if (!returning)
        map_del(&t->returning, topic);
    t->n_returning = t->returning.count;
    pthread_rwlock_unlock(&t->lock);
    return ok;
}

/* ---- queries ---- */

bool deletions_is_returning(struct deletions *t, struct str topic)
{
    pthread_rwlock_rdlock(&t->lock);
    bool returning = map_get(&t->returning, topic) != NULL;
    pthread_rwlock_unlock(&t->lock);
    return returning;
}

struct deletion_entry *deletion_in_effect(struct deletion_entry *e)
{
    while (e && e->revoked_at >= 0)
        e = e->earlier;
    return e;
}

static int64_t offset_in(const struct map *m, struct str name)
{
    const struct deletion_entry *e = deletion_in_effect(map_get(m, name));
    return e ? e->offset : -1;
}

static int64_t parent_offset(const struct deletions *t, struct str parent)
{
    struct deletion_entry *e = deletion_in_effect(map_get(&t->topics, parent));
    while (e && e->kind != DELETION_LITE_PARENT)
        e = deletion_in_effect(e->earlier);
    return e ? e->offset : -1;
}

int64_t deletions_offset_of(struct deletions *t, struct str topic)
{
    struct str parent, name;
    if (atomic_load(&t->newest) < 0)
        return -1;
    pthread_rwlock_rdlock(&t->lock);
    int64_t own = offset_in(&t->topics, topic);
    int64_t parents = msg_lite_parse(topic, &parent, &name) ? parent_offset(t, parent) : -1;
    pthread_rwlock_unlock(&t->lock);
    return own > parents ? own : parents;
}

int64_t store_deleted_before(struct store *s, struct str topic, int64_t offset)
{
    pthread_rwlock_rdlock(&s->deletions->lock);
    struct deletion_entry *e = deletion_in_effect(map_get(&s->deletions->topics, topic));
    while (e && e->offset >= offset)
        e = deletion_in_effect(e->earlier);
    int64_t found = e ? e->offset : -1;
    pthread_rwlock_unlock(&s->deletions->lock);
    return found;
}

int64_t store_deleted_at(struct store *s, struct str topic)
{
    return deletions_offset_of(s->deletions, topic);
}

int64_t store_group_deleted_at(struct store *s, struct str group)
{
    struct deletions *t = s->deletions;
    if (atomic_load(&t->newest) < 0)
        return -1;
    pthread_rwlock_rdlock(&t->lock);
    int64_t offset = offset_in(&t->groups, group);
    pthread_rwlock_unlock(&t->lock);
    return offset;
}

struct str store_subscription_name(char out[SUBSCRIPTION_NAME_SIZE], struct str group, struct str topic)
{
    struct str name = str_pair(out, SUBSCRIPTION_NAME_SIZE, group, '+', topic);
    return store_topic_ok(name) ? name : STR_NULL;
}

int64_t store_subscription_deleted_at(struct store *s, struct str group, struct str topic)
{
    char text[SUBSCRIPTION_NAME_SIZE];
    if (atomic_load(&s->deletions->newest) < 0)
        return -1;
    struct str name = store_subscription_name(text, group, topic);
    int64_t whole = store_group_deleted_at(s, group), alone = str_is_null(name) ? -1 : store_group_deleted_at(s, name);
    return alone > whole ? alone : whole;
}

int64_t store_last_deletion(struct store *s)
{
    return atomic_load(&s->deletions->last);
}

static void each_in(struct map *m, void (*fn)(void *arg, const struct store_deletion *d), void *arg)
{
    for (struct map_slot *slot = NULL; (slot = map_next(m, slot));) {
        const struct deletion_entry *e = deletion_in_effect(slot->value);
        if (e)
            fn(arg, &(struct store_deletion){e->kind, slot->key, e->offset, e->time});
    }
}

void store_each_deletion(struct store *s, void (*fn)(void *arg, const struct store_deletion *d), void *arg)
{
    struct deletions *t = s->deletions;
    pthread_mutex_lock(&t->changing);
    each_in(&t->topics, fn, arg);
    each_in(&t->groups, fn, arg);
    pthread_mutex_unlock(&t->changing);
}

void store_each_topic_deletion(struct store *s, bool revoked, void (*fn)(void *arg, const struct store_deletion *d),
                               void *arg)
{
    struct deletions *t = s->deletions;
    pthread_mutex_lock(&t->changing);
    for (struct map_slot *slot = NULL; (slot = map_next(&t->topics, slot));)
        for (const struct deletion_entry *e = slot->value; e; e = e->earlier)
            if ((e->revoked_at >= 0) == revoked)
                fn(arg, &(struct store_deletion){e->kind, slot->key, e->offset, e->time});
    pthread_mutex_unlock(&t->changing);
}

/* ---- the file ---- */

static void encode_map(struct map *m, struct buf *out)
{
    for (struct map_slot *slot = NULL; (slot = map_next(m, slot));)
        for (const struct deletion_entry *e = slot->value; e; e = e->earlier) {
            buf_add_be64(out, (uint64_t)e->offset);
            buf_add_be64(out, (uint64_t)e->time);
            buf_add_be64(out, (uint64_t)e->revoked_at);
            buf_add(out, (const uint8_t[]){e->kind, e->logged, (uint8_t)slot->key.len}, 3);
            buf_add_str(out, slot->key);
        }
}

void deletions_encode(struct deletions *t, struct buf *out)
{
    buf_add_be32(out, MAGIC);
    buf_add_be64(out, (uint64_t)t->last);
    buf_add_be64(out, (uint64_t)t->last_time);
    encode_map(&t->topics, out);
    encode_map(&t->groups, out);
    if (buf_ok(out))
        buf_add_be32(out, crc32_ieee(out->data, out->len));
}

int deletions_decode(struct deletions *t, struct str data)
{
    const uint8_t *p = (const uint8_t *)data.ptr;
    if (data.len < FILE_HEAD + CRC_SIZE || get_be32(p) != MAGIC)
        return -EILSEQ;
    size_t end = data.len - CRC_SIZE;
    if (get_be32(p + end) != crc32_ieee(p, end))
        return -EILSEQ;
    for (size_t at = FILE_HEAD; at < end;) {
        const uint8_t *e = p + at;
        if (end - at < ENTRY_HEAD || end - at - ENTRY_HEAD < e[26] || e[26] == 0 || e[24] >= DELETION_REVOKED)
            return -EILSEQ;
        const struct deletion_entry entry = {
            NULL, (int64_t)get_be64(e), (int64_t)get_be64(e + 8), (int64_t)get_be64(e + 16), e[24], e[25] != 0, true};
        if (!insert(t, str_make((const char *)e + ENTRY_HEAD, e[26]), entry))
            return -ENOMEM;
        at += ENTRY_HEAD + (size_t)e[26];
    }
    t->last = (int64_t)get_be64(p + 4);
    t->last_time = (int64_t)get_be64(p + 12);
    return 0;
}

/* ---- records ---- */

static const char *const kinds[] = {
    [DELETION_TOPIC] = "topic",
    [DELETION_LITE_PARENT] = "liteParent",
    [DELETION_GROUP] = "group",
    [DELETION_REVOKED] = "revoked",
};

void deletion_body(struct buf *out, enum deletion_kind kind, int64_t past, const struct str *names, size_t n)
{
    buf_add_str(out, str_from(kinds[kind]));
    if (past > 0)
        buf_printf(out, "@%" PRId64, past);
    for (size_t i = 0; i < n; i++)
        if (store_topic_ok(names[i])) {
            buf_add_byte(out, '/');
            buf_add_str(out, names[i]);
        }
}

bool deletion_record_begin(const struct msg_view *v, struct store_deletion *d, struct str *rest)
{
    struct str head, kind;
    int64_t offset = v->m.physical_offset;
    *rest = v->m.body;
    if (!is_deletion_record(v) || !str_split(rest, '/', &head) || !str_split(&head, '@', &kind))
        return false;
    if (head.len && (!str_to_i64(head, &offset) || offset <= 0 || offset > v->m.physical_offset))
        return false;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (str_eqz(kind, kinds[i])) {
            *d = (struct store_deletion){(enum deletion_kind)i, STR_NULL, offset, v->m.store_time};
            return true;
        }
    return false;
}

bool deletion_record_next(struct store_deletion *d, struct str *rest)
{
    while (str_split(rest, '/', &d->name))
        if (store_topic_ok(d->name))
            return true;
    return false;
}
