/* Fetches old messages from another replica for the store's readers, and keeps the last pieces in memory. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "client/admin/replica_data.h"
#include "serve/ha/peer_log_int.h"
#include "store/log/commitlog.h"
#include "store/queue/consumequeue.h"

enum { PIECE_BYTES = 1 << 20, SILENT_MS = 1000 };

/* Records of one queue. */
struct fetched {
    struct store *store;
    atomic_int refs;
    const struct cq *q;
    int64_t from;       /* queue offset that was asked for */
    int64_t deleted_at; /* store_deleted_at of its topic when it was fetched */
    struct log_segment *segment;
    uint32_t n;
    struct store_entry entries[];
};

static void put_back(struct fetched *f)
{
    if (f == NULL || atomic_fetch_sub(&f->refs, 1) > 1)
        return;
    if (f->segment) {
        seg_release(f->segment);
        store_free_memory(f->store);
    }
    free(f);
}

void peer_log_drop_pieces(struct peer_log *l)
{
    pthread_mutex_lock(&l->lock);
    for (size_t i = 0; i < PIECES; i++) {
        put_back(l->pieces[i]);
        l->pieces[i] = NULL;
    }
    pthread_mutex_unlock(&l->lock);
}

/* ---- fetching ---- */

/* Checks the records, and copies them to memory from which they can be sent. q NULL: of any queue. NULL: there are none,
 * they are damaged, or memory is short. */
static struct fetched *keep_records(struct peer_log *l, const struct cq *q, struct str records)
{
    struct fetched *f = calloc(1, sizeof *f + (records.len / MSG_FIXED_V4 + 1) * sizeof f->entries[0]);
    const uint8_t *bytes = (const uint8_t *)records.ptr;
    struct msg_view v;
    uint8_t *to = NULL;
    if (f == NULL)
        return NULL;
    f->store = l->store;
    f->q = q;
    atomic_init(&f->refs, 1);
    for (size_t at = 0; at < records.len && msg_decode(bytes + at, records.len - at, &v) == MSG_OK; at += v.size) {
        struct store_entry *e = &f->entries[f->n];
        *e = (struct store_entry){.size = (int32_t)v.size, .messages = 1};
        if (!store_crc_ok(l->store, &v) || (q && (!store_entry_of(l->store, q, &v, e) || !cq_entry_valid(e))) ||
            (f->n && e->queue_offset <= e[-1].queue_offset))
            break;
        e->physical_offset = (int64_t)at;
        e->store_time = v.m.store_time;
        f->n++;
    }
    if (f->n && (f->segment = store_memory(l->store, records.len, &to)) != NULL) {
        memcpy(to, bytes, records.len);
        return f;
    }
    put_back(f);
    return NULL;
}

/* Asks the replica for records. *out is NULL if it has none. */
static enum older_found fetch(struct peer_log *l, const struct cq *q, const struct replica_records_req *h,
                              struct replica_records_resp *response, struct fetched **out)
{
    struct rmq_records got;
    struct err err;
    pthread_mutex_lock(&l->lock);
    const struct promise source = l->source;
    bool stopped = l->stopped;
    pthread_mutex_unlock(&l->lock);
    *out = NULL;
    if (source.address[0] == '\0' || (q == NULL && h->offset < source.begin))
        return OLDER_NONE;
    bool silent = stopped || peers_is_silent(l->peers, str_from(source.address));
    struct peer *peer = silent ? NULL : peers_take(l->peers, "-", &err);
    if (peer == NULL)
        return OLDER_FAR;
    int r = rmq_replica_records(&peer->client, source.address, REQ_GET_LOG_RECORDS, h, &got, &err);
    if (r == 0) {
        *response = got.h;
        *out = keep_records(l, q, got.records);
    } else {
        LOG_LIMITED(LOG_WARN, "ha", "cannot read old messages from %s: %s", source.address, err.text);
        if (rmq_is_lost(&err))
            peers_note_silent(l->peers, str_from(source.address), SILENT_MS);
    }
    bool ok = r == 0 && (*out || got.records.len == 0);
    peers_give(l->peers, peer, r ? PEER_SILENT : PEER_ANSWERED);
    return ok ? OLDER_FOUND : OLDER_FAR;
}

static enum older_found hand_out(struct fetched *f, struct store_piece *out)
{
    *out = (struct store_piece){f->segment, f->entries, f->n, f};
    return OLDER_FOUND;
}

static struct fetched *in_memory(struct peer_log *l, const struct cq *q, int64_t offset, int64_t deleted_at)
{
    struct fetched *found = NULL;
    pthread_mutex_lock(&l->lock);
    for (size_t i = 0; i < PIECES && found == NULL; i++) {
        struct fetched *f = l->pieces[i];
        if (f && f->q == q && f->deleted_at == deleted_at && offset >= f->from &&
            offset < f->entries[f->n - 1].queue_offset + f->entries[f->n - 1].messages)
            found = f;
    }
    if (found)
        atomic_fetch_add(&found->refs, 1);
    pthread_mutex_unlock(&l->lock);
    return found;
}

static void remember(struct peer_log *l, struct fetched *f)
{
    pthread_mutex_lock(&l->lock);
    if (!l->stopped) {
        struct fetched **slot = &l->pieces[l->fetched++ % PIECES];
        put_back(*slot);
        atomic_fetch_add(&f->refs, 1);
        *slot = f;
    }
    pthread_mutex_unlock(&l->lock);
}

/* ---- struct store_tier_hook ---- */

static enum older_found find(void *arg, struct cq *q, int64_t offset, bool may_wait, struct store_piece *out)
{
    struct peer_log *l = arg;
    int64_t deleted_at = store_deleted_at(l->store, cq_topic(q));
    struct fetched *f = in_memory(l, q, offset, deleted_at);
    if (f || !may_wait || l->unlisted)
        return f ? hand_out(f, out) : OLDER_FAR;
    const struct replica_records_req h = {cq_topic(q), cq_id(q), offset, -1, PIECE_BYTES};
    struct replica_records_resp response;
    enum older_found found = fetch(l, q, &h, &response, &f);
    if (found != OLDER_FOUND)
        return found;
    /* The message has expired there meanwhile, which the next read is told. */
    if (offset < response.from)
        retained_set_replica_min(l->retained, q, response.from);
    /* A replica that is behind may still have an earlier incarnation of the topic. */
    if (f == NULL || offset < response.from ||
        (int64_t)get_be64(f->segment->map + MSG_POS_PHYSICAL_OFFSET) < deleted_at) {
        put_back(f);
        return OLDER_FAR;
    }
    cq_keep(q); /* or another queue at its address would get these records */
    f->from = offset;
    f->deleted_at = deleted_at;
    remember(l, f);
    return hand_out(f, out);
}

static enum older_found find_record(void *arg, int64_t physical_offset, struct store_piece *out, uint32_t *index)
{
    const struct replica_records_req h = {.offset = physical_offset, .time = -1};
    struct replica_records_resp response;
    struct fetched *f;
    enum older_found found = fetch(arg, NULL, &h, &response, &f);
    *index = 0;
    return found != OLDER_FOUND ? found : f ? hand_out(f, out) : OLDER_NONE;
}

static void release(void *arg, struct store_piece *p)
{
    put_back(p->owner);
}

static int64_t by_time(void *arg, struct cq *q, int64_t time, bool above)
{
    int64_t at_least = time < 0 ? 0 : above && time < INT64_MAX ? time + 1 : time;
    const struct replica_records_req h = {cq_topic(q), cq_id(q), 0, at_least, 1};
    struct replica_records_resp response;
    struct fetched *f;
    /* Without a response the oldest message stands in, so that none is skipped. */
    if (fetch(arg, q, &h, &response, &f) == OLDER_FAR)
        return cq_stored_min(q);
    bool older = f && f->entries[0].store_time >= at_least && f->entries[0].queue_offset < cq_log_min(q);
    int64_t offset = older ? f->entries[0].queue_offset : -1;
    put_back(f);
    return offset;
}

static int64_t time_near(void *arg, struct cq *q, int64_t offset)
{
    return store_earliest_time(((struct peer_log *)arg)->store);
}

static int64_t no_time(void *arg)
{
    return -1;
}

static size_t query(void *arg, const struct index_asked *asked, int64_t log_min, int64_t *offsets, size_t max)
{
    return 0; /* searches by key find only what this broker has itself */
}

static int64_t safe_end(void *arg)
{
    return INT64_MAX;
}

static void forget(void *arg, const struct store_deletion *d)
{
}

static void comes_back(void *arg, struct str topic)
{
    ((struct peer_log *)arg)->unlisted = true;
}

struct store_tier_hook peer_log_hook(struct peer_log *l)
{
    return (struct store_tier_hook){.arg = l,
                                    .find = find,
                                    .find_record = find_record,
                                    .release = release,
                                    .by_time = by_time,
                                    .time_near = time_near,
                                    .earliest_time = no_time,
                                    .query = query,
                                    .safe_end = safe_end,
                                    .forget = forget,
                                    .comes_back = comes_back};
}
