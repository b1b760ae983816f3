/*
 * Delayed messages with fixed levels. A message with a delay level is stored in SCHEDULE_TOPIC_XXXX, in the queue of
 * its level; the entries of such a queue have the time of delivery in place of the tags code. Since all messages of a
 * queue wait equally long, they become due in the order of the queue. One thread checks the head of each queue, sleeps
 * until the first message is due, and stores due messages again in their real topic.
 *
 * A message that cannot be read or stored now holds up its own level. One that can never be delivered is passed through
 * the discard journal. One whose log file retention wants to delete becomes a timer message.
 */
#include "base/log.h"
#include "broker/counts/counts.h"
#include "broker/loop/put_batch.h"
#include "broker/loop/undelivered.h"
#include "broker/loop/waiting.h"
#include "broker/saved/confirmed.h"
#include "broker/saved/saved_file.h"
#include "broker/saved/topic_counts.h"
#include "broker/schedule/schedule_int.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "store/deletion.h"
#include "store/retention.h"
#include <assert.h>
#include <stdlib.h>

enum {
    /* longest sleep of the delivering thread; shorter than any delay, so that no new message is delivered late */
    LOOK_MS = 900,
    RETRY_MS = 1000, /* pause while the store accepts no messages */
    TURN_MAX = 512,  /* maximum number of messages delivered from one level before the next level is checked */
    TURN_BYTES = 4 * 1024 * 1024,
    STOP_MS = 200,  /* how long a stop waits for the replicas */
    COUNT_MS = 100, /* longest sleep of the delivering thread while it still has to count waiting messages */
};

/* Properties that say where and how long a message waits. */
static const struct str level_properties[] = {
    {MSG_PROP_DELAY, sizeof MSG_PROP_DELAY - 1},
    {MSG_PROP_REAL_TOPIC, sizeof MSG_PROP_REAL_TOPIC - 1},
    {MSG_PROP_REAL_QID, sizeof MSG_PROP_REAL_QID - 1},
    {"TIMER_DELIVER_MS", 16},
    {"TIMER_DELAY_SEC", 15},
    {"TIMER_DELAY_MS", 14},
};

/* ---- storing delayed messages ---- */

int schedule_level_for(const struct schedule *s, int64_t ms, int64_t *level_ms)
{
    int level = 1;
    while (level < s->levels.count && s->levels.ms[level] < ms)
        level++;
    *level_ms = s->levels.ms[level];
    return level;
}

struct topic *schedule_redirect(struct broker *b, struct msg *m, struct buf *props, int *level)
{
    int transaction = m->sys_flag & MSG_FLAG_TRANSACTION_MASK;
    *level = delay_level_of(&b->schedule->levels, msg_property(m->properties, STR_LIT(MSG_PROP_DELAY)));
    if (*level == 0 || (transaction != 0 && transaction != MSG_FLAG_TRANSACTION_COMMIT))
        return NULL;
    struct topic *t = topic_find(b->topics, STR_LIT(SCHEDULE_TOPIC));
    if (t == NULL)
        return NULL;
    msg_properties_without(props, m->properties, level_properties,
                           sizeof level_properties / sizeof level_properties[0]);
    msg_property_add_i64(props, STR_LIT(MSG_PROP_DELAY), *level);
    msg_property_add(props, STR_LIT(MSG_PROP_REAL_TOPIC), m->topic);
    msg_property_add_i64(props, STR_LIT(MSG_PROP_REAL_QID), m->queue_id);
    m->properties = buf_str(props);
    m->topic = t->name;
    m->queue_id = *level - 1;
    return t;
}

/* ---- delivering due messages ---- */

/* Consecutive messages of one level that are handled together. */
struct level_turn {
    struct schedule *s;
    int level;
    struct cq *q;
    struct store_window window; /* one read covers several messages if they lie close together */
    size_t bytes;
    /* An earlier message waits for the discard journal. The others are only examined, so that their discards share its
     * sync. */
    bool examines;
};

enum added {
    ADDED,
    PASSED,     /* not delivered, and the discard journal says so */
    UNRECORDED, /* the journal is not ready yet */
    LATER,      /* it cannot be read or stored now */
};

static enum added pass(const struct level_turn *t, const struct discard *d)
{
    return discard_pass(t->s->b, d) ? PASSED : UNRECORDED;
}

static enum added pass_read(const struct level_turn *t, int64_t offset, const struct msg_view *v,
                            enum discard_reason reason, const char *why)
{
    struct discard d = undelivered_range(DISCARD_DELAYED, t->q, offset, offset + 1);
    d.reason = reason;
    undelivered_describe(&d, v);
    d.detail = str_from(why);
    return pass(t, &d);
}

static enum added pass_unread(const struct level_turn *t, int64_t from, int64_t to, int64_t log_offset,
                              enum read_verdict verdict)
{
    struct discard d = undelivered_range(DISCARD_DELAYED, t->q, from, to);
    undelivered_unread(&d, verdict);
    d.log_offset = log_offset < 0 ? 0 : log_offset;
    d.log_size = log_offset >= 0;
    return pass(t, &d);
}

/* Removes the properties by which the message has waited here. */
static bool drop_level(struct schedule *s, struct msg *m)
{
    buf_clear(&s->props);
    msg_properties_without(&s->props, m->properties, level_properties,
                           sizeof level_properties / sizeof level_properties[0]);
    m->properties = buf_str(&s->props);
    return buf_ok(&s->props);
}

/* Turns a message that is not due into a timer message with the same delivery time. At the end of its level's queue it
 * would wait behind later ones. Returns false if the timers are off or do not accept it now. */
static bool move_to_timers(struct schedule *s, struct msg *m, int64_t due)
{
    struct topic *to;
    int64_t out_ms;
    const struct str timed = STR_LIT(MSG_PROP_TIMER_OUT_MS); /* a retry of a timer message still has it */
    buf_clear(&s->timer_props);
    msg_properties_without(&s->timer_props, m->properties, &timed, 1);
    m->properties = buf_str(&s->timer_props);
    if (!buf_ok(&s->timer_props) || !drop_level(s, m))
        return false;
    msg_property_add_i64(&s->props, STR_LIT(MSG_PROP_TIMER_DELIVER_MS), due);
    m->properties = buf_str(&s->props);
    buf_clear(&s->timer_props);
    return buf_ok(&s->props) && timer_redirect(s->b, m, &s->timer_props, &to, &out_ms) == TIMER_MOVED &&
           buf_ok(&s->timer_props);
}

static enum put_status add_to_batch(struct schedule *s, const struct msg *m, size_t index)
{
    /* As in Java, the message is stored even if its topic has fewer queues now. */
    const struct store_msg put = {.m = *m,
                                  .queue = store_queue(s->b->store, m->topic, m->queue_id, true),
                                  .tags_code = msg_tags_code(m->properties),
                                  .accepted = true};
    return put.queue ? put_batch_add(s->batch, &put, (void *)(uintptr_t)index) : PUT_UNKNOWN_ERROR;
}

/* Returns why a message can never be delivered, or NULL. Sets its real topic and queue. */
static const char *unpack(struct broker *b, struct msg *m)
{
    m->topic = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    if (!store_topic_ok(m->topic) ||
        !str_to_i32(msg_property(m->properties, STR_LIT(MSG_PROP_REAL_QID)), &m->queue_id) || m->queue_id < 0 ||
        m->queue_id >= TOPIC_MAX_QUEUES)
        return "its topic or queue is missing";
    if (str_eqz(m->topic, TRANSACTION_HALF_TOPIC))
        return "half messages are not delayed";
    m->queue_id = topic_open_queue(b->topics, m->topic, m->queue_id);
    m->store_host = b->store_host;
    return NULL;
}

/* Returns the topic of a message that is due. A retry topic is created again: the master that took the retry may have
 * failed before its table of topics was saved or copied. */
static struct topic *target_of(struct broker *b, const struct msg *m)
{
    struct topic *t = topic_find(b->topics, m->topic);
    struct err err;
    if (t || broker_is_slave(b) || !topic_is_retry(m->topic))
        return t;
    return topic_ensure(b->topics, m->topic, m->queue_id + 1, PERM_READ | PERM_WRITE, 0, &err);
}

/* Adds a due message to the batch, under the topic to which it was sent. As in Java its properties do not change, so
 * consumers can see the delay level. waits_until: it is not due, but has to leave its log file; 0: it is due. */
static enum added add_message(struct level_turn *t, const struct store_entry *e, int64_t offset, size_t index,
                              int64_t waits_until, struct cq **to)
{
    struct schedule *s = t->s;
    struct broker *b = s->b;
    struct msg_view view;
    *to = NULL;
    enum read_verdict found = store_read_next(b->store, e->physical_offset, &t->window, &view);
    if (found != READ_FOUND)
        return read_must_wait(found) ? LATER : pass_unread(t, offset, offset + 1, e->physical_offset, found);
    struct msg m = view.m;
    t->bytes += view.size;
    const char *invalid = unpack(b, &m);
    if (invalid)
        return pass_read(t, offset, &view, DISCARD_REFUSED, invalid);
    if (store_deleted_at(b->store, m.topic) > e->physical_offset)
        return pass_read(t, offset, &view, DISCARD_DELETED, NULL);
    if (t->examines)
        return ADDED;
    *to = store_queue(b->store, m.topic, m.queue_id, true);
    if (waits_until)
        return move_to_timers(s, &m, waits_until) && add_to_batch(s, &m, index) == PUT_OK ? ADDED : LATER;
    enum put_status status = add_to_batch(s, &m, index);
    if (status == PUT_PROPERTIES_SIZE_EXCEEDED) /* the store adds properties that it did not add before */
        status = drop_level(s, &m) ? add_to_batch(s, &m, index) : PUT_UNKNOWN_ERROR;
    if (status == PUT_MESSAGE_ILLEGAL || status == PUT_PROPERTIES_SIZE_EXCEEDED) {
        *to = NULL;
        return pass_read(t, offset, &view, DISCARD_REFUSED,
                         "its topic or properties are too long, or it does not fit a log file");
    }
    struct topic *topic = status == PUT_OK ? target_of(b, &m) : NULL;
    if (topic)
        topic_count_put(b->stats, topic, 1, view.size);
    return status == PUT_OK ? ADDED : LATER;
}

static int64_t delay_of(const struct schedule *s, int level)
{
    return level <= s->levels.count ? s->levels.ms[level] : delay_level_default_ms(level);
}

int64_t schedule_due_ms(const struct schedule *s, int level, const struct store_entry *e, int64_t store_time)
{
    return store_is_extension(e->tags_code) ? store_time + delay_of(s, level) : e->tags_code;
}

/* Gets the delivery time of a queue entry. As in Java, it is now if the clock was set far back. Store times can be a little
 * ahead of the clock without that. Returns false if it cannot be read now. */
static bool due_of(const struct schedule *s, int level, struct cq *q, int64_t offset, const struct store_entry *e,
                   int64_t now, int64_t *due)
{
    bool known = level <= s->levels.count;
    int64_t delay = delay_of(s, level);
    *due = e->tags_code;
    if (store_is_extension(*due)) {
        enum read_verdict found = store_time_of(s->b->store, q, offset, due);
        if (read_must_wait(found))
            return false;
        *due = found == READ_FOUND ? *due + delay : now;
    }
    if (known && *due > now + delay + CLOCK_BACK_MS)
        *due = now;
    return true;
}

static void count_late(const struct schedule *s, const int64_t *due_ms, size_t n)
{
    int64_t now = n ? clock_wall_ms() : 0;
    struct spread *late = n ? counts_of(s->b->counts, COUNT_LATE, &STR_LIT("level")) : NULL;
    for (size_t i = 0; i < n; i++)
        spread_add(late, now - due_ms[i], 1);
}

/* Handles the messages from the offset on that are due, or have to leave their log file. Returns when to check the level
 * again. */
static int64_t deliver_entries(struct level_turn *t, int64_t offset, const struct store_entry *entries, size_t n,
                               int64_t now)
{
    struct schedule *s = t->s;
    int64_t due_ms[TURN_MAX], below = atomic_load(&s->anew_below);
    struct cq *to[TURN_MAX];
    size_t handled = 0, late = 0;
    int64_t next = offset + (int64_t)n < cq_max(t->q) ? now : INT64_MAX;
    for (size_t i = 0; i < n; i++) {
        int64_t due = 0, at = offset + (int64_t)i;
        if (!due_of(s, t->level, t->q, at, &entries[i], now, &due))
            next = now + RETRY_MS;
        else if (due > now && (below == 0 || entries[i].physical_offset >= below))
            next = due;
        else if (t->bytes >= TURN_BYTES)
            next = now;
        else {
            enum added added = add_message(t, &entries[i], at, i, due > now ? due : 0, &to[i]);
            t->examines |= added == UNRECORDED;
            handled += added != LATER && !t->examines;
            if (added == ADDED && !t->examines && due <= now)
                due_ms[late++] = due;
            if (added != LATER)
                continue;
            next = now + RETRY_MS;
        }
        break;
    }
    store_window_free(&t->window);
    struct put_outcome put = broker_put_batch(s->batch);
    assert(put.stored <= handled); /* a message that is stored but not passed would come twice */
    assert(handled <= n);
    if (put.failed_at < handled) {
        LOG_LIMITED(LOG_WARN, "broker", "cannot deliver delayed messages of level %d now, trying again", t->level);
        handled = put.failed_at;
        next = now + RETRY_MS;
    } else if (t->examines) {
        next = now + DISCARD_AGAIN_MS;
    }
    schedule_count_delivered(s, t->level, offset, to, handled);
    schedule_set_offset(s, t->level, offset + (int64_t)handled, put.end);
    count_late(s, due_ms, late < handled ? late : handled);
    return next;
}

/* Delivers the due messages of one level; returns when to check the level again. */
static int64_t deliver_level(struct schedule *s, int level, int64_t now)
{
    struct store_entry entries[TURN_MAX];
    struct level_turn t = {.s = s, .level = level, .q = schedule_queue(s, level)};
    size_t n;
    if (t.q == NULL)
        return INT64_MAX;
    int64_t min = cq_min(t.q), offset = s->delivered.of[level] < 0 ? min : s->delivered.of[level];
    schedule_set_offset(s, level, offset, 0);
    if (offset >= min && offset >= cq_max(t.q))
        return INT64_MAX;
    enum read_verdict found =
        offset < min ? READ_EXPIRED : store_entries(s->b->store, t.q, offset, entries, TURN_MAX, &n);
    if (found == READ_FOUND) /* by a time before a stall, a new message would look as if the clock had been set back */
        return deliver_entries(&t, offset, entries, n, clock_wall_ms());
    if (read_must_wait(found))
        return now + RETRY_MS;
    int64_t to = offset < min ? min : offset + 1;
    if (pass_unread(&t, offset, to, -1, found) != PASSED)
        return now + DISCARD_AGAIN_MS;
    schedule_set_offset(s, level, to, 0);
    schedule_recount(s);
    return now;
}

int64_t schedule_step(void *arg)
{
    struct schedule *s = arg;
    int64_t now = clock_wall_ms(), next = now + LOOK_MS;
    for (int level = 1; level <= s->last && !repeater_stopping(&s->repeater); level++) {
        int64_t due = deliver_level(s, level, now);
        if (due < next)
            next = due;
    }
    if (schedule_count(s) && next > now + COUNT_MS)
        next = now + COUNT_MS;
    schedule_save_when_due(s, clock_mono_ms());
    int64_t rest = next - clock_wall_ms(); /* the clock may have been set back in the meantime */
    return rest < LOOK_MS ? rest : LOOK_MS;
}

/* ---- retention ---- */

int64_t schedule_oldest_waiting(struct broker *b)
{
    struct level_offsets saved;
    int64_t oldest = WAITING_NONE;
    schedule_saved_offsets(b->schedule, &saved);
    for (int level = 1; level <= DELAY_LEVELS_MAX; level++) {
        int64_t at = undelivered_oldest(b->store, schedule_queue(b->schedule, level), saved.of[level]);
        oldest = at < oldest ? at : oldest;
    }
    return oldest;
}

void schedule_store_anew(struct broker *b, int64_t below)
{
    atomic_store(&b->schedule->anew_below, below);
    repeater_wake(&b->schedule->repeater);
}

/* ---- start and stop ---- */

struct schedule *schedule_new(struct broker *b)
{
    struct schedule *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    s->b = b;
    s->path = saved_file_path(b->config_dir, "delayOffset.json");
    s->waiting = topic_counts_new(b->config_dir, "delayMetrics", "delayCount"); /* never saved */
    s->batch = put_batch_new(b);
    level_offsets_clear(&s->confirmed);
    s->delivered = s->pending = s->saved = s->saved_delivered = s->confirmed;
    s->version.timestamp = clock_wall_ms();
    pthread_mutex_init(&s->lock, NULL);
    pthread_mutex_init(&s->saving, NULL);
    repeater_init(&s->repeater);
    if (s->path && s->waiting && s->batch)
        return s;
    schedule_free(s);
    return NULL;
}

/* Creates more queues if messageDelayLevel has more than the usual 18 levels. */
static int ensure_queues(struct schedule *s, struct err *err)
{
    struct topic *t = topic_find(s->b->topics, STR_LIT(SCHEDULE_TOPIC));
    struct arena a = {0};
    struct topic_config c;
    int r = 0;
    if (t && s->levels.count > atomic_load(&t->write_queues) && topic_config_of(s->b->topics, t->name, &a, &c)) {
        c.read_queue_nums = c.write_queue_nums = s->levels.count;
        r = topic_put(s->b->topics, &c, err) ? 0 : -1;
    }
    arena_free(&a);
    return r;
}

int schedule_start(struct schedule *s, struct err *err)
{
    if (ensure_queues(s, err) < 0)
        return -1;
    schedule_clamp(s);
    schedule_recount(s);
    s->last = schedule_last_level(s);
    s->next_save_ms = clock_mono_ms() + s->b->store_conf->flushDelayOffsetInterval;
    return repeater_start(&s->repeater, "schedule", schedule_step, s, err);
}

void schedule_hand_over(struct schedule *s)
{
    repeater_stop(&s->repeater);
}

void schedule_stop(struct schedule *s)
{
    if (s == NULL || !s->repeater.thread.running)
        return;
    schedule_hand_over(s);
    if (!progress_await(s->b, s->delivered.log_end, STOP_MS))
        LOG(LOG_INFO, "broker", "the replicas have not confirmed the newest deliveries of delayed messages");
    /* The file also tells the next start that a broker has run here (access/access.c). */
    pthread_mutex_lock(&s->saving);
    s->file_is_stale |= !saved_file_exists(s->path);
    pthread_mutex_unlock(&s->saving);
    schedule_save_or_log(s);
}

void schedule_free(struct schedule *s)
{
    if (s == NULL)
        return;
    schedule_stop(s);
    put_batch_free(s->batch);
    buf_free(&s->props);
    buf_free(&s->timer_props);
    store_window_free(&s->window);
    topic_counts_free(s->waiting);
    repeater_free(&s->repeater);
    pthread_mutex_destroy(&s->lock);
    pthread_mutex_destroy(&s->saving);
    free(s->path);
    free(s);
}
