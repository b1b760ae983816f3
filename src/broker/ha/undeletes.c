#include "broker/ha/undeletes.h"

#include <errno.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/digest.h"
#include "broker/ha/long_lived.h"
#include "broker/ha/tables.h"
#include "broker/ha/trash_needs.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "broker/topic/topic_unread.h"
#include "message/multi_dispatch.h"
#include "os/repeater.h"
#include "os/thread.h"
#include "store/undelete.h"

/* In the item of a lite parent: [{"queue":"%LMQ%...","offsets":{"GROUP":{"0":7}}}] */
#define LITE_FILE "lite.json"

enum { FILE_MAX = 256 << 20, RETRY_MS = 2000, MEMORY_MS = 100, IDLE_MS = 3600 * 1000 };

/* A topic that is coming back. */
struct undelete {
    struct undelete *next;
    bool has_messages; /* the store has done its part */
    bool has_failed;   /* so the command that began it has given up */
    char topic[];
};

struct undeletes {
    struct broker *b;
    undeletes_waiting_fn *restore_waiting;
    pthread_mutex_t working; /* held while items are restored or adopted; taken before the locks of the store */
    pthread_mutex_t lock;    /* guards the members below; no other lock is taken while it is held */
    struct undelete *pending;
    struct map left; /* topic -> text of its TOPIC_FILE, if it has left the table before its deletion was applied */
    bool may_run, is_needed;  /* is_needed: there was work since may_run was set */
    struct trash_needs needs; /* has a lock of its own */
    atomic_bool is_loaded, has_caught_up, may_lack_ends;
    struct buf
        lite; /* LITE_FILE so far. The store reports one deletion at a time, and lite topics before their parent */
    struct repeater thread; /* started when there is work */
};

/* The store reports each deletion and revocation once, when it is in the log and cannot be refused any more. */
static void wait_for_memory(struct str topic)
{
    LOG_LIMITED(LOG_ERROR, "broker", "out of memory for the deleted topic %.*s; trying again", STR_ARG(topic));
    thread_sleep_ms(MEMORY_MS);
}

/* ---- keeping the configuration ---- */

static void write_offset(void *w, int32_t queue_id, int64_t offset)
{
    jw_key_i64(w, queue_id, true);
    jw_i64(w, offset);
}

static void write_offsets(struct broker *b, struct str topic, const struct str *groups, size_t n, struct jw *w)
{
    jw_kobject(w, "offsets");
    for (size_t i = 0; i < n; i++) {
        jw_key(w, groups[i]);
        jw_begin_object(w);
        offset_each(b->offsets, groups[i], topic, write_offset, w);
        jw_end_object(w);
    }
    jw_end_object(w);
}

static void describe_lite_topic(struct undeletes *u, const struct store_deletion *d)
{
    struct arena a = {0};
    struct str parent, name, *groups;
    size_t n = 0;
    if (msg_lite_parse(d->name, &parent, &name) && store_deleted_at(u->b->store, parent) == d->offset)
        offset_groups_of(u->b->offsets, d->name, &a, &groups, &n);
    if (n) {
        buf_add_byte(&u->lite, u->lite.len ? ',' : '[');
        struct jw w = jw_to(&u->lite);
        jw_begin_object(&w);
        jw_members(&w, JW("queue", d->name));
        write_offsets(u->b, d->name, groups, n, &w);
        jw_end_object(&w);
    }
    arena_free(&a);
}

static int keep_lite_offsets(struct undeletes *u, const struct trash *t, const struct trash_label *label)
{
    if (u->lite.len)
        buf_add_byte(&u->lite, ']');
    int r = !buf_ok(&u->lite) ? -ENOMEM : u->lite.len ? trash_write(t, label, buf_str(&u->lite), LITE_FILE) : 0;
    buf_free(&u->lite);
    u->lite = (struct buf){0};
    return r;
}

static bool try_to_describe(struct broker *b, struct str topic, char **out)
{
    struct arena a = {0};
    struct buf text = {0};
    struct jw w = jw_to(&text);
    struct topic_config config;
    struct str *groups;
    size_t n = 0;
    const struct topic_queue_mapping *mapping = topic_mapping_of(b->topics, topic);
    if (topic_config_with_unread(b->topics, topic, &a, &config)) {
        jw_begin_object(&w);
        jw_key(&w, STR_LIT("config"));
        topic_config_write(&w, &config);
        if (mapping) {
            jw_key(&w, STR_LIT("mapping"));
            topic_queue_mapping_detail_write(&w, mapping, true);
        }
        jw_ki64(&w, "keptMs", long_lived_ms_in_trash(b, topic));
        tables_describe(b, &a, topic, &w);
        offset_groups_of(b->offsets, topic, &a, &groups, &n);
        write_offsets(b, topic, groups, n, &w);
        offset_write_starts(b->offsets, topic, groups, n, &w);
        jw_end_object(&w);
    }
    *out = NULL;
    bool whole = arena_ok(&a) && buf_ok(&text) && (text.len == 0 || (*out = str_dupz(buf_str(&text))));
    buf_free(&text);
    arena_free(&a);
    return whole;
}

/* Returns the text of TOPIC_FILE, which the caller frees; NULL: the table lacks the topic. */
static char *describe(struct broker *b, struct str topic)
{
    char *text;
    while (!try_to_describe(b, topic, &text))
        wait_for_memory(topic);
    return text;
}

void undeletes_topic_leaves(struct undeletes *u, struct str topic)
{
    const struct topic *t = topic_find(u->b->topics, topic);
    void *old = NULL;
    char *text = t && !atomic_load(&t->outdated) ? describe(u->b, topic) : NULL;
    pthread_mutex_lock(&u->lock);
    if (text && !map_put(&u->left, topic, text, &old))
        old = text;
    pthread_mutex_unlock(&u->lock);
    free(old);
}

/* Gets the content of a file of the item; NULL: there is none, or it is damaged. */
static int read_kept(struct broker *b, const struct trash_item *item, const char *file, struct arena *a,
                     const struct json **out)
{
    struct trash t = store_trash(b->store);
    char path[FS_PATH_SIZE], *text = NULL;
    size_t n = 0;
    struct err why = {0};
    int r = trash_path(&t, item->id, file, path);
    if (r == 0)
        r = fs_load(t.fs, path, FILE_MAX, &text, &n);
    *out = r ? NULL : json_parse_own(a, arena_str(a, str_make(text, n)), &why);
    free(text);
    return !arena_ok(a) || why.code == ENOMEM ? -ENOMEM : r == -ENOENT ? 0 : r;
}

bool undeletes_config(struct broker *b, const struct trash_item *item, struct arena *a, struct topic_config *out)
{
    const struct json *kept;
    return read_kept(b, item, TOPIC_FILE, a, &kept) == 0 && kept && topic_config_read(a, json_get(kept, "config"), out);
}

/* An item that cannot be read may be of any topic. One of an older release has only the configuration. */
static bool try_to_note_needs(struct undeletes *u, const struct trash_item *item)
{
    struct arena a = {0};
    struct topic_config config;
    const struct json *kept;
    int r = read_kept(u->b, item, TOPIC_FILE, &a, &kept);
    int64_t ms = r ? RETENTION_FOR_EVER : json_i64(kept, "keptMs", -1);
    if (ms < 0 && topic_config_read(&a, json_get(kept, "config"), &config))
        ms = long_lived_ms_of(u->b, &config);
    bool noted =
        arena_ok(&a) && r != -ENOMEM && (ms <= 0 || trash_needs_add(&u->needs, item, ms, json_get(kept, "offsets")));
    arena_free(&a);
    return noted;
}

static void note_needs(struct undeletes *u, const struct trash_item *item)
{
    while (!try_to_note_needs(u, item))
        wait_for_memory(str_from(item->label.topic));
}

struct trash_needs *undeletes_needs(struct undeletes *u)
{
    return u && atomic_load(&u->is_loaded) ? &u->needs : NULL;
}

static void keep_config(struct undeletes *u, const struct store_deletion *d)
{
    struct trash t = store_trash(u->b->store);
    struct trash_item item = {.label = trash_label(&t, TRASH_TOPIC, d->name, d->offset)};
    trash_id(&item.label, item.id);
    pthread_mutex_lock(&u->lock);
    char *text = map_del(&u->left, d->name);
    pthread_mutex_unlock(&u->lock);
    if (text == NULL && t.grace_ms > 0)
        text = describe(u->b, d->name);
    /* Also without a configuration there has to be an item: small queues have no files that would make one. */
    int r = trash_write(&t, &item.label, str_from(text ? text : "{}"), TOPIC_FILE);
    if (r)
        LOG_LIMITED(LOG_WARN, "broker", "cannot keep the configuration of the deleted topic %.*s in the trash: %s",
                    STR_ARG(d->name), strerror(-r));
    else if (text)
        note_needs(u, &item);
    if ((r = keep_lite_offsets(u, &t, &item.label)) != 0)
        LOG_LIMITED(LOG_WARN, "broker", "cannot keep the offsets in the lite topics of %.*s in the trash: %s",
                    STR_ARG(d->name), strerror(-r));
    free(text);
}

/* ---- items of other replicas ---- */

/* The grace period counts from the deletion, not from the copy. */
static struct trash_item item_for(const struct trash *t, const struct store_deletion *d)
{
    struct trash_item item = {.label = trash_label(t, TRASH_TOPIC, d->name, d->offset)};
    item.label.time_ms = d->time;
    trash_id(&item.label, item.id);
    return item;
}

/* A replica that has read the record after the topic had left the table has an item without a configuration. */
static bool lacks_config(struct broker *b, const struct store_deletion *d)
{
    const struct trash t = store_trash(b->store);
    const struct trash_item item = item_for(&t, d);
    struct store_deletion own = *d;
    char path[FS_PATH_SIZE];
    int64_t known_to;
    if (!store_find_deletion(b->store, &own, &known_to) || own.time != d->time)
        return false;
    if (trash_path(&t, item.id, "label", path) || !fs_exists(t.fs, path))
        return false;
    struct arena a = {0};
    const struct json *kept;
    bool lacks = read_kept(b, &item, TOPIC_FILE, &a, &kept) == 0 && json_get(kept, "config") == NULL;
    arena_free(&a);
    return lacks;
}

bool undeletes_lack_item(struct broker *b, const struct store_deletion *d, int64_t known_to)
{
    const struct trash t = store_trash(b->store);
    if (t.grace_ms == 0 || trash_lacks_room(&t, 0))
        return false;
    return store_may_adopt_deletion(b->store, d, known_to) || lacks_config(b, d);
}

/* The item comes first: a replica that knows the deletion does not ask for it again. */
static int adopt_item(struct broker *b, const struct store_deletion *d, int64_t known_to, struct str text)
{
    const struct trash t = store_trash(b->store);
    const struct trash_item item = item_for(&t, d);
    bool is_new = store_may_adopt_deletion(b->store, d, known_to);
    if (!is_new && !lacks_config(b, d))
        return 0;
    int r = trash_write(&t, &item.label, text, TOPIC_FILE);
    if (r == 0)
        r = trash_sync(&t, &item.label);
    if (is_new && (r || !store_adopt_deletion(b->store, d, known_to))) {
        (void)trash_remove(&t, item.id);
        return r ? r : -EAGAIN;
    }
    if (r == 0)
        note_needs(b->undeletes, &item);
    return r;
}

int undeletes_adopt_item(struct broker *b, const struct store_deletion *d, int64_t known_to, struct str text,
                         struct err *err)
{
    pthread_mutex_lock(&b->undeletes->working); /* a restore must not remove the item meanwhile */
    int r = adopt_item(b, d, known_to, text);
    pthread_mutex_unlock(&b->undeletes->working);
    return r ? err_sys(err, -r, "cannot put the deleted topic %.*s into the trash", STR_ARG(d->name)) : 0;
}

/* ---- bringing topics back ---- */

/* A group that was deleted with its offsets while the topic was in the trash must not hold its messages again. */
static bool group_has_left(struct broker *b, const struct trash_item *item, struct str group, struct str topic)
{
    return store_subscription_deleted_at(b->store, group, topic) > item->label.log_offset &&
           group_known(b->groups, group) == NULL;
}

/* Running consumers were told to begin at 0 when the topic was deleted, so they have to be told again. */
static void restore_offsets(struct broker *b, const struct trash_item *item, struct str topic,
                            const struct json *offsets)
{
    JSON_EACH(group, offsets)
        JSON_EACH(queue, group) {
            int64_t id = json_int(queue->key, -1), offset = json_int(queue, -1);
            struct cq *q = id >= 0 && id < TOPIC_MAX_QUEUES ? store_borrow_queue(b->store, topic, (int32_t)id) : NULL;
            if (q && offset >= 0 && !group_has_left(b, item, json_text(group->key), topic))
                offset_reset(b->offsets, json_text(group->key), topic, cq_id(q),
                             offset < cq_max(q) ? offset : cq_max(q));
        }
}

struct lite_parent {
    struct broker *b;
    struct str name;
};

/* The journal has recorded the loss of a lite parent's messages for its lite topics. */
static void note_lite_topic(void *arg, struct cq *q)
{
    const struct lite_parent *p = arg;
    struct str parent, name;
    if (cq_max(q) > 0 && msg_lite_parse(cq_topic(q), &parent, &name) && str_eq(parent, p->name))
        discard_undeleted(p->b, cq_topic(q));
}

static int restore_lite_offsets(struct broker *b, const struct trash_item *item, struct arena *a, struct err *err)
{
    const struct json *all;
    int r = read_kept(b, item, LITE_FILE, a, &all);
    JSON_EACH(one, all) {
        const struct cq *q = store_queue(b->store, json_str(one, "queue"), MSG_LMQ_QUEUE_ID, false);
        if (q && cq_max(q) > 0)
            restore_offsets(b, item, cq_topic(q), json_get(one, "offsets"));
    }
    return r ? err_sys(err, -r, "cannot read %s in the trash", item->id) : 0;
}

static int restore_topic(struct broker *b, const struct trash_item *item, struct arena *a,
                         const struct topic_config *config, const struct json *kept, struct err *err)
{
    struct topic_queue_mapping mapping;
    const struct json *segments = json_get(kept, "mapping");
    restore_offsets(b, item, config->name, json_get(kept, "offsets"));
    JSON_EACH(start, json_get(kept, "starts"))
        if (!group_has_left(b, item, json_text(start->key), config->name))
            offset_note_start(b->offsets, json_text(start->key), config->name, json_int(start, 0));
    if (topic_messages_of(config) == TOPIC_LITE)
        store_each_queue(b->store, note_lite_topic, &(struct lite_parent){b, config->name});
    if (segments && topic_queue_mapping_read(a, segments, &mapping) &&
        topic_mapping_put(b->topics, &mapping, (struct mapping_change){.force = true}, err))
        return -1;
    if (!arena_ok(a))
        return err_set(err, ENOMEM, "out of memory for topic %.*s", STR_ARG(config->name));
    if (tables_restore(b, a, kept, err) || topic_put_copies(b->topics, config, 1, err))
        return -1;
    LOG(LOG_INFO, "broker", "the deleted topic %.*s is back", STR_ARG(config->name));
    return broker_keep_all(b, err);
}

static bool is_deletion(const struct trash_item *i)
{
    return i->label.kind == TRASH_TOPIC && !i->label.begun_again;
}

/* Returns the item of the topic's newest deletion in front of a log offset that no longer counts; NULL: there is none. */
static const struct trash_item *item_of(struct broker *b, struct str topic, int64_t before,
                                        const struct trash_item *items, size_t n)
{
    const struct trash_item *found = NULL;
    for (const struct trash_item *i = items; i && i < items + n; i++)
        if (is_deletion(i) && str_eqz(topic, i->label.topic) && i->label.log_offset < before &&
            i->label.log_offset > (found ? found->label.log_offset : store_deleted_at(b->store, topic)))
            found = i;
    return found;
}

/* See undeletes_caught_up. Call when the store has done its part, for a topic that the table lacks. */
static bool stays_deleted(struct broker *b, const struct trash_item *item)
{
    return item->label.cut_off && atomic_load(&b->undeletes->has_caught_up) &&
           !topic_has_messages(b, str_from(item->label.topic));
}

/* Returns 0: done; 1: a replica waits for the topic in its master's table, and would create it as master; or -1. */
static int bring_back(struct broker *b, struct undelete *p, const struct trash_item *item, struct arena *a,
                      struct err *err)
{
    struct trash t = store_trash(b->store);
    struct str topic = str_from(p->topic);
    struct topic_config config;
    const struct json *kept = NULL;
    int r = item ? read_kept(b, item, TOPIC_FILE, a, &kept) : 0;
    if (r)
        return err_sys(err, -r, "cannot read %s in the trash", item->id);
    bool known = kept && topic_config_read(a, json_get(kept, "config"), &config) && str_eq(config.name, topic);
    if (!arena_ok(a))
        return err_set(err, ENOMEM, "out of memory for topic %s", p->topic);
    bool batch = known && str_eqz(topic_attribute_get(&config, STR_LIT("queue.type")), "BatchCQ");
    int32_t queues = !batch                                             ? 0
                     : config.read_queue_nums > config.write_queue_nums ? config.read_queue_nums
                                                                        : config.write_queue_nums;
    if (!p->has_messages && store_bring_back(b->store, topic, item, queues, err))
        return -1;
    p->has_messages = true;
    if (known && topic_find(b->topics, topic) == NULL && !stays_deleted(b, item)) {
        if (broker_is_slave(b))
            return 1;
        if (restore_lite_offsets(b, item, a, err) || restore_topic(b, item, a, &config, kept, err))
            return -1;
    }
    int64_t missing = item && p->has_failed && broker_is_master(b) ? b->undeletes->restore_waiting(b, &item->label) : 0;
    if (missing)
        LOG(LOG_ERROR, "broker",
            "%lld messages that came due while topic %s was deleted are not back; see listDiscards", (long long)missing,
            p->topic);
    if (atomic_load(&b->undeletes->may_lack_ends))
        digest_is_due(b);
    r = item ? trash_remove(&t, item->id) : 0;
    return r ? err_sys(err, -r, "cannot remove %s from the trash", item->id) : 0;
}

/* A topic has several items if it was deleted and restored again before a replica was done with the first one. */
static int bring_back_all(struct broker *b, struct undelete *p, const struct trash_item *items, size_t n,
                          struct err *err)
{
    const struct trash_item *item = item_of(b, str_from(p->topic), INT64_MAX, items, n);
    for (;;) {
        struct arena a = {0};
        int r = bring_back(b, p, item, &a, err);
        arena_free(&a);
        if (r || item == NULL || (item = item_of(b, str_from(p->topic), item->label.log_offset, items, n)) == NULL)
            return r;
        p->has_messages = false;
    }
}

static void put_back(struct undeletes *u, struct undelete *p)
{
    pthread_mutex_lock(&u->lock);
    p->next = u->pending;
    u->pending = p;
    pthread_mutex_unlock(&u->lock);
}

/* *is_left: a topic is not back yet. `pending` cannot tell that, as it is empty while another thread is in here. */
static int finish(struct undeletes *u, bool *is_left, struct err *err)
{
    struct trash t = store_trash(u->b->store);
    struct trash_item *items = NULL;
    size_t n = 0;
    pthread_mutex_lock(&u->working);
    pthread_mutex_lock(&u->lock);
    struct undelete *all = u->pending;
    u->pending = NULL;
    pthread_mutex_unlock(&u->lock);
    int listed = all ? trash_list(&t, &items, &n) : 0;
    int result = listed ? err_sys(err, -listed, "cannot list the trash in %s", t.root) : 0;
    for (struct undelete *p; (p = all);) {
        all = p->next;
        int r = listed ? -1 : bring_back_all(u->b, p, items, n, err);
        result = r < 0 ? -1 : result;
        p->has_failed |= r < 0;
        *is_left |= r != 0;
        if (r)
            put_back(u, p);
        else
            free(p);
    }
    free(items);
    pthread_mutex_unlock(&u->working);
    return result;
}

int undeletes_finish(struct undeletes *u, struct err *err)
{
    bool is_left = false;
    return finish(u, &is_left, err);
}

/* ---- in the background ---- */

static int64_t step(void *arg)
{
    struct undeletes *u = arg;
    struct err err;
    bool is_left = false;
    if (finish(u, &is_left, &err) && !repeater_stopping(&u->thread))
        LOG_LIMITED(LOG_ERROR, "broker", "cannot bring a deleted topic back: %s; trying again", err.text);
    return is_left ? RETRY_MS : IDLE_MS;
}

static void wake(struct undeletes *u)
{
    struct err err;
    pthread_mutex_lock(&u->lock);
    u->is_needed |= u->may_run && u->pending;
    if (u->is_needed && repeater_demand(&u->thread, "undelete", step, u, &err) < 0)
        LOG(LOG_ERROR, "broker", "%s; deleted topics come back at the next start", err.text);
    pthread_mutex_unlock(&u->lock);
}

void undeletes_caught_up(struct broker *b)
{
    if (!atomic_exchange(&b->undeletes->has_caught_up, true))
        wake(b->undeletes);
}

static void add_pending(struct undeletes *u, struct str topic)
{
    struct undelete *p;
    while ((p = calloc(1, sizeof *p + topic.len + 1)) == NULL)
        wait_for_memory(topic);
    memcpy(p->topic, topic.ptr, topic.len);
    if (broker_is_slave(u->b) && store_log_begin(u->b->store) > 0)
        atomic_store(&u->may_lack_ends, true);
    put_back(u, p);
    wake(u);
}

bool undeletes_take_doubt(struct undeletes *u)
{
    return atomic_exchange(&u->may_lack_ends, false);
}

void undeletes_note(struct undeletes *u, const struct store_deletion *d)
{
    if (d->kind == DELETION_REVOKED)
        add_pending(u, d->name);
    else if (d->kind != DELETION_GROUP)
        (msg_is_lmq(d->name) ? describe_lite_topic : keep_config)(u, d);
}

static bool was_cut_off(struct store *s, const struct trash_item *i)
{
    return is_deletion(i) && i->label.log_offset >= store_log_end(s) &&
           i->label.log_offset > store_deleted_at(s, str_from(i->label.topic));
}

static bool follows_another_cut_off(struct store *s, const struct trash_item *i, const struct trash_item *items,
                                    size_t n)
{
    for (const struct trash_item *k = items; k && k < items + n; k++)
        if (k->label.log_offset < i->label.log_offset && strcmp(k->label.topic, i->label.topic) == 0 &&
            was_cut_off(s, k))
            return true;
    return false;
}

/*
 * The log will use the offset of a deletion that was cut off again, and the topic's next deletion can get a lower one. The
 * item would then pass for the newer one, and come back into the next incarnation. So it moves in front of the log's end.
 * Later items of the topic have only messages that were cut off, too, and are in the trash with that end.
 */
static void move_before_cut(struct store *s, struct trash_item *items, size_t n)
{
    struct trash t = store_trash(s);
    for (struct trash_item *i = items; i && i < items + n; i++)
        if (was_cut_off(s, i) && follows_another_cut_off(s, i, items, n) && trash_remove(&t, i->id) == 0)
            i->label.kind = TRASH_KINDS;
    for (struct trash_item *i = items; i && i < items + n; i++) {
        if (!was_cut_off(s, i))
            continue;
        i->label.cut_off = true;
        if (store_log_end(s) > store_log_begin(s))
            i->label.log_offset = store_log_end(s) - 1;
        int r = trash_relabel(&t, i);
        if (r)
            LOG(LOG_ERROR, "broker", "cannot write the label of %s in the trash: %s", i->id, strerror(-r));
    }
}

/* Returns the number of items in the trash. The caller frees them. */
static size_t list_for_this_log(struct store *s, struct trash_item **items)
{
    struct trash t = store_trash(s);
    size_t n;
    int r = trash_list(&t, items, &n);
    if (r)
        LOG(LOG_WARN, "broker", "cannot list the trash in %s: %s", t.root, strerror(-r));
    move_before_cut(s, *items, n);
    return n;
}

void undeletes_rebuilt(struct undeletes *u)
{
    struct trash_item *items;
    list_for_this_log(u->b->store, &items);
    free(items);
}

void undeletes_load(struct undeletes *u)
{
    struct store *s = u->b->store;
    struct trash_item *items;
    size_t n = list_for_this_log(s, &items);
    /* A deletion in front of the log may just have been forgotten. */
    for (const struct trash_item *i = items; i && i < items + n; i++)
        if (is_deletion(i) && i->label.log_offset >= store_log_begin(s) &&
            i->label.log_offset > store_deleted_at(s, str_from(i->label.topic)))
            add_pending(u, str_from(i->label.topic));
    for (const struct trash_item *i = items; i && i < items + n; i++)
        if (is_deletion(i))
            note_needs(u, i);
    atomic_store(&u->is_loaded, true);
    free(items);
}

void undeletes_start(struct undeletes *u)
{
    pthread_mutex_lock(&u->lock);
    u->may_run = true;
    pthread_mutex_unlock(&u->lock);
    wake(u);
}

void undeletes_stop(struct undeletes *u)
{
    if (u)
        repeater_stop(&u->thread);
}

struct undeletes *undeletes_new(struct broker *b, undeletes_waiting_fn *restore_waiting)
{
    struct undeletes *u = calloc(1, sizeof *u);
    if (u == NULL)
        return NULL;
    u->b = b;
    u->restore_waiting = restore_waiting;
    pthread_mutex_init(&u->working, NULL);
    pthread_mutex_init(&u->lock, NULL);
    trash_needs_init(&u->needs);
    repeater_init(&u->thread);
    return u;
}

void undeletes_free(struct undeletes *u)
{
    if (u == NULL)
        return;
    repeater_free(&u->thread);
    for (struct undelete *p; (p = u->pending); free(p))
        u->pending = p->next;
    map_free(&u->left, free);
    trash_needs_free(&u->needs);
    buf_free(&u->lite);
    pthread_mutex_destroy(&u->working);
    pthread_mutex_destroy(&u->lock);
    free(u);
}
