#include "broker/admin/trash_admin.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/trash_waiting.h"
#include "broker/broker_int.h"
#include "broker/ha/long_lived.h"
#include "broker/ha/replicas.h"
#include "broker/ha/undeletes.h"
#include "broker/loop/put.h"
#include "broker/topic/topic_floor.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction.h"
#include "message/first_time.h"
#include "message/multi_dispatch.h"
#include "model/mirrored.h"
#include "model/queue_places.h"
#include "store/floor.h"
#include "store/undelete.h"
#include "tier/retained.h"
#include "tier/tier.h"

enum { PAGE_BYTES = 1 << 20, SHOWN_MAX = 10000, SAME_ORDER_MS = 60000, HOUR_MS = 3600 * 1000 };

static bool may_change(const struct caller *c, struct refusal *no)
{
    return caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no);
}

static bool is_master(const struct broker *b, struct refusal *no)
{
    return broker_is_master(b) ||
           refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "this broker is a slave: only its master can store messages");
}

static bool list_items(struct broker *b, struct trash_item **items, size_t *n, struct refusal *no)
{
    struct trash t = store_trash(b->store);
    int r = trash_list(&t, items, n);
    if (r)
        free(*items);
    return r == 0 || refuse(no, REFUSED_SYSTEM_ERROR, "cannot list the trash in %s: %s", t.root, strerror(-r));
}

static bool find_item(struct broker *b, struct str id, enum trash_kind kind, struct trash_item *out, struct refusal *no)
{
    struct trash_item *items;
    size_t n, i = 0;
    if (!list_items(b, &items, &n, no))
        return false;
    while (i < n && !(items[i].label.kind == kind && str_eqz(id, items[i].id)))
        i++;
    if (i < n)
        *out = items[i];
    free(items);
    return i < n || refuse(no, REFUSED_QUERY_NOT_FOUND, "the trash has no %s %.*s", trash_kind_name(kind), STR_ARG(id));
}

/* ---- listing and emptying ---- */

/* Returns why an item cannot be restored as it is; NULL: it can. */
static const char *obstacle_of(struct broker *b, const struct trash_item *item)
{
    struct str topic = str_from(item->label.topic);
    int64_t deleted_at = store_deleted_at(b->store, topic);
    if (item->label.kind == TRASH_CUT)
        return NULL;
    if (item->label.kind != TRASH_TOPIC)
        return item->label.kind == TRASH_REPLICA ? "its messages have expired at the master" : "its label is lost";
    if (item->label.begun_again)
        return "its queue has begun again at offset 0";
    if (deleted_at < item->label.log_offset)
        return "the topic is coming back";
    if (deleted_at > item->label.log_offset || topic_find(b->topics, topic))
        return "the topic has been created again since";
    return store_topic_has_newer(b->store, topic, deleted_at) ? "the topic has had messages since" : NULL;
}

static bool is_chosen(const struct trash_item *item, struct str id, struct str topic)
{
    return (id.len == 0 || str_eqz(id, item->id)) && (topic.len == 0 || str_eqz(topic, item->label.topic));
}

static bool has_config(struct broker *b, const struct trash_item *item)
{
    struct arena a = {0};
    struct topic_config config;
    bool has = item->label.kind == TRASH_TOPIC && undeletes_config(b, item, &a, &config);
    arena_free(&a);
    return has;
}

/* A move leaves an item too. Returns false in doubt. */
static bool was_deleted_by_user(struct broker *b, const struct trash_item *item)
{
    struct arena a = {0};
    struct topic_config config;
    bool was = item->label.kind == TRASH_TOPIC && undeletes_config(b, item, &a, &config) &&
               topic_attribute_get(&config, STR_LIT(LEAVING_SINCE)).len == 0;
    arena_free(&a);
    return was;
}

bool trash_show(struct broker *b, const struct caller *c, struct str id, struct str topic, struct jw *w,
                struct refusal *no)
{
    struct trash t = store_trash(b->store);
    struct tier_stats tiered = {0};
    struct trash_item *items;
    size_t n;
    if (!caller_may(c, MAY_GET, RESOURCE_SERVER, STR_NULL, no) || !list_items(b, &items, &n, no))
        return false;
    size_t chosen = 0;
    for (size_t i = 0; i < n; i++)
        if (is_chosen(&items[i], id, topic))
            items[chosen++] = items[i];
    size_t omitted = chosen > SHOWN_MAX ? chosen - SHOWN_MAX : 0;
    jw_begin_object(w);
    jw_ki64(w, "omitted", (int64_t)omitted);
    jw_karray(w, "items");
    for (const struct trash_item *i = items ? items + omitted : NULL; i && i < items + chosen; i++)
        jw_object(w, JW("id", i->id), JW("kind", trash_kind_name(i->label.kind)), JW("topic", i->label.topic),
                  JW("logOffset", i->label.log_offset), JW("time", i->label.time_ms),
                  JW("until", i->label.time_ms + t.grace_ms), JW("bytes", trash_bytes(&t, i->id)),
                  JW("obstacle", obstacle_of(b, i)), JW_BOOL("configured", has_config(b, i)),
                  JW_BOOL("deletedByUser", was_deleted_by_user(b, i)));
    jw_end_array(w);
    if (b->tier)
        tier_stats(b->tier, &tiered);
    jw_members(w, JW("tieredBytes", tiered.unused), JW("brokerName", b->conf->brokerName),
               JW_BOOL("master", broker_is_master(b)));
    jw_end_object(w);
    free(items);
    return true;
}

bool trash_empty(struct broker *b, const struct caller *c, struct str id, struct str topic, struct jw *w,
                 struct refusal *no)
{
    struct trash t = store_trash(b->store);
    struct trash_item *items;
    int64_t removed = 0, bytes = 0;
    size_t n;
    int r = 0;
    if (!may_change(c, no) || !list_items(b, &items, &n, no))
        return false;
    for (const struct trash_item *i = items; i && r == 0 && i < items + n; i++) {
        if (!is_chosen(i, id, topic))
            continue;
        bytes += trash_bytes(&t, i->id);
        removed++;
        if ((r = trash_remove(&t, i->id)) == 0)
            LOG(LOG_INFO, "broker", "removed %s from the trash, as an operator has asked", i->id);
    }
    free(items);
    if (r)
        return refuse(no, REFUSED_SYSTEM_ERROR, "cannot empty the trash in %s: %s", t.root, strerror(-r));
    if (id.len + topic.len == 0 && b->tier)
        tier_purge(b->tier);
    if (id.len + topic.len == 0 && b->retained)
        retained_purge(b->retained);
    jw_object(w, JW("items", removed), JW("bytes", bytes));
    return true;
}

/* ---- storing messages anew ---- */

struct storing {
    struct broker *b;
    struct topic *to;         /* of a copy */
    struct topic_purge purge; /* of its original */
    int64_t messages, skipped, log_end;
    int64_t discarded; /* came due while the topic was deleted, and cannot be stored anew */
    bool unconfigured; /* the table lacks the topic that has come back */
    struct refusal *no;
};

static bool store_anew(struct storing *st, struct topic *t, const struct msg_view *v)
{
    struct broker *b = st->b;
    struct store_msg m = {.m = v->m, .tags_code = msg_tags_code(v->m.properties), .accepted = true};
    struct put_result r;
    int64_t base;
    int32_t queues = atomic_load(&t->write_queues);
    m.m.topic = t->name;
    m.m.store_host = b->store_host;
    m.m.queue_id = queues > 0 && v->m.queue_id >= 0 ? topic_open_queue(b->topics, t->name, v->m.queue_id % queues) : 0;
    if ((m.queue = topic_queue(b->topics, t, m.m.queue_id)) == NULL)
        return put_refuse(b, PUT_UNKNOWN_ERROR, st->no);
    if (t->batch && (v->m.sys_flag & MSG_FLAG_INNER_BATCH))
        msg_inner_batch(v->m.properties, &base, &m.batch_messages);
    enum put_status status = store_put(b->store, &m, &r);
    if (status != PUT_OK)
        return put_refuse(b, status, st->no);
    topic_count_put(b->stats, t, r.messages, r.bytes);
    st->messages += r.messages;
    st->log_end = r.end_offset;
    return true;
}

static bool confirm(const struct storing *st, struct jw *w)
{
    if (st->log_end > 0 &&
        !(store_wait_flushed(st->b->store, st->log_end) && replicas_await(st->b->replicas, st->log_end)))
        return refuse(st->no, REFUSED_SYSTEM_BUSY,
                      "the master has the messages, but its disk or its replicas are late");
    jw_object(w, JW("messages", st->messages), JW("skipped", st->skipped), JW("discarded", st->discarded),
              JW_BOOL("unconfigured", st->unconfigured));
    return true;
}

/* ---- deleted topics ---- */

static int copy_record(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    struct storing *st = arg;
    st->skipped += v == NULL;
    if (v && topic_purge_covers(st->purge, v->m.physical_offset, msg_first_time(&v->m)))
        return 0;
    return v == NULL || store_anew(st, st->to, v) ? 0 : err_set(err, EIO, "%s", st->no->text);
}

/* The new topic has the queues and the kind of the old one, and what it was promised beyond the log. It has no part
 * in its moves and mirrors. */
static bool create_copy(struct broker *b, const struct caller *c, const struct trash_item *item, struct str as,
                        struct topic_purge *purge, struct refusal *no)
{
    static const char *const names[] = {"+cleanup.policy", "+queue.type", ("+" TOPIC_STREAM), "+message.type"};
    struct kv_pair attributes[sizeof names / sizeof names[0] + 1];
    struct topic_config old = TOPIC_CONFIG_DEFAULT(as);
    struct arena a = {0};
    if (!undeletes_config(b, item, &a, &old))
        old = TOPIC_CONFIG_DEFAULT(as);
    *purge = topic_purge_of(&old);
    int32_t queues = old.read_queue_nums > old.write_queue_nums ? old.read_queue_nums : old.write_queue_nums;
    struct topic_config config = {as, queues, queues, PERM_READ | PERM_WRITE, .attributes = attributes};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct str value = topic_attribute_get(&old, str_from(names[i] + 1));
        if (value.len)
            attributes[config.attribute_count++] = (struct kv_pair){str_from(names[i]), value};
    }
    int64_t hours = (long_lived_ms_of(b, &old) + HOUR_MS - 1) / HOUR_MS;
    hours = topic_reserve_hours(&old) > hours ? topic_reserve_hours(&old) : hours;
    char text[24];
    snprintf(text, sizeof text, "%" PRId64, hours);
    if (hours > b->store_conf->fileReservedTime && !topic_floor_obstacle(&old))
        attributes[config.attribute_count++] = (struct kv_pair){STR_LIT("+" RESERVE_TIME), str_from(text)};
    bool created = topic_messages_of(&old) == TOPIC_LITE
                       ? refuse(no, REFUSED_INVALID_PARAMETER, "lite topics cannot be copied to another parent")
                       : topics_update(b, c, &config, 1, no);
    arena_free(&a);
    return created;
}

static bool copy_topic(struct broker *b, const struct caller *c, const struct trash_item *item, struct str as,
                       struct jw *w, struct refusal *no)
{
    struct storing st = {.b = b, .no = no};
    struct err err;
    if (topic_find(b->topics, as) || str_eqz(as, item->label.topic))
        return refuse(no, REFUSED_INVALID_PARAMETER, "the copy needs the name of a new topic, not %.*s", STR_ARG(as));
    if (!create_copy(b, c, item, as, &st.purge, no) || (st.to = topic_require(b, as, no)) == NULL)
        return false;
    if (store_each_deleted(b->store, item, copy_record, &st, &err))
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "%.*s has only %" PRId64 " of the messages: %s. Delete it, and try again", STR_ARG(as),
                      st.messages, err.text);
    return confirm(&st, w);
}

static void count_messages(void *arg, struct cq *q)
{
    struct storing *st = arg;
    int64_t floor, min = cq_min(q);
    if (st->purge.log_end && store_floor_of_purge(st->b->store, q, st->purge, &floor) && floor > min)
        min = floor;
    st->messages += cq_max(q) - min;
}

/* Returns whether an item is a retry topic for pops of a topic, %RETRY%GROUP_TOPIC or %RETRY%GROUP+TOPIC, that was deleted
 * just before it, by the same order. */
static bool went_along(const struct trash_label *retry, const struct trash_label *topic)
{
    return retry->kind == TRASH_TOPIC &&
           !str_is_null(retry_topic_group(str_from(retry->topic), str_from(topic->topic))) &&
           retry->log_offset < topic->log_offset && topic->time_ms - retry->time_ms < SAME_ORDER_MS;
}

/* The retry topics have messages that the groups' offsets in the topic have passed. */
static bool revoke_with_retries(struct broker *b, const struct trash_item *item, struct refusal *no)
{
    struct trash_item *items;
    struct err err;
    size_t n;
    if (!list_items(b, &items, &n, no))
        return false;
    int r = 0;
    for (const struct trash_item *i = items; i && r == 0 && i < items + n; i++)
        if (went_along(&i->label, &item->label) && obstacle_of(b, i) == NULL)
            r = store_revoke_deletion(b->store, str_from(i->label.topic), &err);
    free(items);
    if (r == 0)
        r = store_revoke_deletion(b->store, str_from(item->label.topic), &err);
    return r == 0 || refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
}

bool trash_restore_topic(struct broker *b, const struct caller *c, struct str id, struct str as, struct jw *w,
                         struct refusal *no)
{
    struct trash_item item;
    struct err err;
    if (!may_change(c, no) || !is_master(b, no) || !find_item(b, id, TRASH_TOPIC, &item, no))
        return false;
    if (as.len)
        return copy_topic(b, c, &item, as, w, no);
    struct str topic = str_from(item.label.topic);
    const char *obstacle = obstacle_of(b, &item);
    if (obstacle)
        return refuse(no, REFUSED_ILLEGAL_OPERATION,
                      "topic %.*s cannot come back: %s. --as NAME copies its messages to a new topic", STR_ARG(topic),
                      obstacle);
    if (!revoke_with_retries(b, &item, no))
        return false;
    struct storing st = {.b = b, .log_end = store_log_end(b->store), .no = no};
    if (undeletes_finish(b->undeletes, &err))
        return refuse(no, REFUSED_SYSTEM_ERROR, "topic %.*s is not back yet: %s. The broker keeps trying",
                      STR_ARG(topic), err.text);
    topic_wait_known(b->topics);
    const struct topic *back = topic_find(b->topics, topic);
    st.unconfigured = back == NULL;
    if (back)
        st.purge = topic_limits_of(b->topics, back).purge;
    store_each_queue_of(b->store, topic, count_messages, &st);
    st.discarded = trash_restore_waiting(b, &item.label);
    return confirm(&st, w);
}

/* ---- cut ends ---- */

struct cut_page {
    const struct store *store;
    struct buf *out;
};

static int add_record(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    const struct cut_page *page = arg;
    struct buf *out = page->out;
    if (v == NULL || !store_crc_ok(page->store, v)) {
        LOG_LIMITED(LOG_WARN, "broker", "a message of a cut end in the %s is damaged, and is not restored",
                    TRASH_FOLDER);
        return 0;
    }
    if (out->len && out->len + v->size > PAGE_BYTES)
        return 1;
    buf_add(out, record, v->size);
    return buf_ok(out) ? 0 : err_set(err, ENOMEM, "out of memory for the messages");
}

bool trash_read_cut(struct broker *b, const struct caller *c, struct str id, int64_t from, struct buf *out,
                    struct refusal *no)
{
    struct trash t = store_trash(b->store);
    struct trash_item item;
    char dir[FS_PATH_SIZE];
    struct err err;
    if (!caller_may(c, MAY_GET, RESOURCE_SERVER, STR_NULL, no) ||
        !caller_may(c, MAY_GET, RESOURCE_TOPIC, STR_NULL, no) || !find_item(b, id, TRASH_CUT, &item, no))
        return false;
    if (trash_path(&t, item.id, TRASH_LOG, dir))
        return refuse(no, REFUSED_SYSTEM_ERROR, "the path of the trash is too long");
    return trash_each_record(t.fs, dir, from, add_record, &(struct cut_page){b->store, out}, &err) == 0 ||
           refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
}

/* Returns the topic for which a record was sent; empty: the broker wrote it for itself, about offsets of that log. */
static struct str sent_to(struct broker *b, const struct msg_view *v)
{
    if (topic_holds_waiting(v->m.topic))
        return msg_property(v->m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    return topic_is_system(b->topics, v->m.topic) || str_eqz(v->m.topic, STORE_DELETIONS_TOPIC) ? STR_NULL : v->m.topic;
}

/* Both logs were the same up to the cut, so a later deletion has ended the incarnation that the record was sent to. In
 * a compaction topic its value would replace a newer one. */
static bool still_takes(struct broker *b, struct str topic, int64_t cut_at)
{
    const struct topic *t = topic_find(b->topics, topic);
    return t && store_deleted_at(b->store, topic) < cut_at && !atomic_load(&t->compacted) &&
           !mirror_gets_copies(atomic_load(&t->mirror_role));
}

bool trash_store_cut(struct broker *b, const struct caller *c, int64_t cut_at, struct str records, struct jw *w,
                     struct refusal *no)
{
    struct storing st = {.b = b, .no = no};
    struct msg_view v;
    if (!may_change(c, no) || !is_master(b, no))
        return false;
    if (records.len && (cut_at < store_log_begin(b->store) || cut_at > store_log_end(b->store)))
        return refuse(no, REFUSED_ILLEGAL_OPERATION,
                      "the master's log does not have offset %" PRId64
                      ": it cannot tell which topics were deleted since",
                      cut_at);
    for (; records.len; records = str_skip(records, v.size)) {
        if (msg_decode((const uint8_t *)records.ptr, records.len, &v) != MSG_OK || !store_crc_ok(b->store, &v))
            return refuse(no, REFUSED_MESSAGE_ILLEGAL, "a message of the request is damaged");
        struct str topic = sent_to(b, &v);
        struct topic *t = topic_find(b->topics, v.m.topic);
        if (topic.len && (t == NULL || !still_takes(b, topic, cut_at)))
            st.skipped++;
        else if (topic.len && !store_anew(&st, t, &v))
            return false;
    }
    return confirm(&st, w);
}
