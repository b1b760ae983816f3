/*
 * The store on a simulated disk: for every seed a few lives of a broker with random batches, flushes and checkpoints,
 * each ended by a clean stop, the death of the process, the loss of power at any step, a full disk or a failing call.
 * The store's threads are step functions that the seed calls in turn; while a sync takes its time, others append. The
 * clock steps, pages are written back unasked, some seeds have the commit log in two folders one of which breaks or
 * runs full, some lose folders of queues or the index between two lives and rebuild them piece by piece. After each
 * life the store is opened again and compared with what was promised.
 *
 * SIM_SEEDS=n runs n seeds, SIM_SECONDS=t as many as fit, both from SIM_FIRST on, in SIM_JOBS processes (default: one a core).
 * SIM_SEED=s runs only that one, with a report of what happens.
 */
#include "unit/store/store_fixture.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/clock.h"
#include "share.h"
#include "sim/simdisk/fs_sim.h"
#include "store/log/cursor.h"
#include "unit/store_reads.h"

enum {
    QUEUES = 6,
    BATCHES = 5, /* the queue of batches, each one record */
    LIGHTS = 2,  /* light message queues: some messages of queue 0 stand there too */
    LIVES = 5,
    STEPS = 60,
    BATCH_MAX = 12,
    MESSAGES_MAX = 4 * LIVES * STEPS * BATCH_MAX + 1,
    SEEDS = 10000,
    JOBS_MAX = 64,
    DAY_MS = 24 * 3600 * 1000,
    SEGMENT = 16 * 1024,
    BODY_MAX = 2000,
};

struct promise {
    int32_t queue; /* index of the topic */
    bool stored;   /* answered with PUT_OK */
    bool durable;  /* and with synchronous flush: after the sync */
    int64_t end;   /* of its batch in the log */
    bool found;    /* in this check */
    bool torn;     /* found without its properties, which no checksum covers */
};

struct sim {
    uint64_t seed;
    bool verbose;
    struct fs_sim *disk;
    struct store_conf conf;
    struct store *s;
    struct store_batch *batch;
    struct promise promises[MESSAGES_MAX];
    int32_t n;
    int64_t records; /* found in the queues in this check */
    int64_t
        seen[QUEUES + LIGHTS]; /* offsets below were visible to consumers; with synchronous flush they must stay so */
    bool fatal;
    bool busy;         /* an append, an opening or a closing runs: nothing else may come in between */
    bool batches;      /* the batch queue and light message queues are used */
    bool folders;      /* the commit log lies in two of them */
    bool met;          /* the power failed while the last life worked */
    uint64_t crash_at; /* the first life ends with a loss of power at this step; 0: as the dice say */
    bool refused;      /* an append has failed */
    bool hid;          /* the last life hid what was not durable */
    bool loses;        /* folders are lost between lives */
};

static const char *const topics[QUEUES + LIGHTS] = {"A", "B", "B", "C", "D", "E", "%LMQ%third", "%LMQ%fifth"};

/* Message n of queue 0 stands in this light message queue. */
static bool is_in(int32_t light, int32_t n)
{
    return n % (light == 0 ? 3 : 5) == 0;
}

static int32_t messages_of(int32_t q, int32_t n)
{
    return q == BATCHES ? 1 + n % 4 : 1;
}

static bool is_batch_topic(void *arg, struct str topic)
{
    return str_eqz(topic, topics[BATCHES]);
}

static int32_t queue_id(int32_t q)
{
    return q == 2 ? 7 : 0;
}

static void on_fatal(void *arg, const char *text)
{
    ((struct sim *)arg)->fatal = true;
}

static uint64_t dice(struct sim *m, uint64_t n)
{
    return fs_sim_random(m->disk, n);
}

#define SAY(m, ...)                                                                                                    \
    do {                                                                                                               \
        if ((m)->verbose)                                                                                              \
            print_message(__VA_ARGS__);                                                                                \
    } while (0)

#define CHECK(m, ok, ...)                                                                                              \
    do {                                                                                                               \
        if (!(ok)) {                                                                                                   \
            print_error("seed %" PRIu64 ": ", (m)->seed);                                                              \
            print_error(__VA_ARGS__);                                                                                  \
            fail();                                                                                                    \
        }                                                                                                              \
    } while (0)

/* ---- what is promised ---- */

static void note_result(void *arg, void *user, const struct put_result *r)
{
    struct sim *m = arg;
    struct promise *p = &m->promises[(int32_t)(intptr_t)user];
    m->refused |= r->status != PUT_OK;
    for (uint32_t i = 0; i < (r->status == PUT_OK ? r->count : 0); i++) {
        p[i].stored = true;
        p[i].end = r->end_offset;
    }
}

static void note_flushed(struct sim *m)
{
    for (int32_t i = 0; i < m->n; i++)
        if (m->promises[i].stored && m->promises[i].end <= store_flushed(m->s))
            m->promises[i].durable = true;
    for (int32_t q = 0; q < QUEUES + LIGHTS; q++) {
        struct cq *cq = store_queue(m->s, str_from(topics[q]), queue_id(q), false);
        int64_t max = cq ? cq_max(cq) : 0;
        CHECK(m, max >= m->seen[q], "queue %d went back from %" PRId64 " to %" PRId64 " while running\n", q, m->seen[q],
              max);
        m->seen[q] = max;
    }
}

/* The body names the message, so that what comes back can be told. */
static struct str body_of(const struct sim *m, char out[BODY_MAX], int32_t n)
{
    int len = snprintf(out, BODY_MAX, "%d:", n);
    memset(out + len, 'a' + n % 26, BODY_MAX - 100);
    /* Large bodies lose a sector in their middle. */
    if (m->seed % 8 == 2)
        return str_make(out, (size_t)len + (size_t)(n * 131 % (BODY_MAX - 100)));
    /* Records of one size are the harder case: what is left of an old one fits behind a new one. */
    return str_make(out, m->seed % 2 ? 40 : (size_t)len + (size_t)(n * 131 % 300));
}

static struct store_msg message(struct sim *m, int32_t q, int32_t n, char body[BODY_MAX], char properties[200])
{
    int len = snprintf(properties, 200, "UNIQ_KEY\x01u\x02");
    if (q == BATCHES)
        len += snprintf(properties + len, 100, "INNER_NUM\x01%d\x02", messages_of(q, n));
    if (m->batches && q == 0 && (is_in(0, n) || is_in(1, n)))
        len += snprintf(properties + len, 100, "INNER_MULTI_DISPATCH\x01%s%s%s\x02", is_in(0, n) ? topics[QUEUES] : "",
                        is_in(0, n) && is_in(1, n) ? "," : "", is_in(1, n) ? topics[QUEUES + 1] : "");
    struct store_msg msg =
        fixture_msg(m->s, topics[q], queue_id(q), body_of(m, body, n), str_make(properties, (size_t)len));
    if (q == BATCHES) {
        msg.m.sys_flag = MSG_FLAG_INNER_BATCH;
        msg.batch_messages = messages_of(q, n);
    }
    return msg;
}

static void put_batch(struct sim *m)
{
    char bodies[BATCH_MAX][BODY_MAX], properties[BATCH_MAX][200];
    struct store_msg msgs[BATCH_MAX];
    int32_t left = 1 + (int32_t)dice(m, BATCH_MAX);
    while (left > 0) {
        /* Some seeds fill one queue only: there a left-over fits behind what was written later. */
        int32_t q = m->seed % 4 == 1 ? 0 : (int32_t)dice(m, m->batches ? QUEUES : QUEUES - 1),
                many = dice(m, 4) ? 1 : 1 + (int32_t)dice(m, (uint64_t)left);
        int32_t first = m->n;
        for (int32_t i = 0; i < many; i++) {
            struct promise *p = &m->promises[m->n];
            *p = (struct promise){.queue = q};
            msgs[i] = message(m, q, m->n, bodies[i], properties[i]);
            m->n++;
        }
        store_batch_add_many(m->batch, msgs, (size_t)many, (void *)(intptr_t)first);
        left -= many;
    }
    m->busy = true;
    store_batch_commit(m->batch, note_result, m);
    m->busy = false;
}

/* Another thread's turn while one waits for a sync. */
static void meanwhile(void *arg)
{
    struct sim *m = arg;
    if (!m->busy && !m->fatal && m->n < MESSAGES_MAX - BATCH_MAX)
        put_batch(m);
}

/* ---- what is found ---- */

static int32_t check_record(struct sim *m, int32_t q, int64_t at, const struct msg_view *v)
{
    char body[BODY_MAX];
    int32_t n = (int32_t)strtol(v->m.body.ptr, NULL, 10);
    CHECK(m, msg_crc_ok(v), "queue %d offset %" PRId64 ": bad CRC\n", q, at);
    CHECK(m, n >= 0 && n < m->n, "queue %d offset %" PRId64 ": unknown message\n", q, at);
    CHECK(m, v->m.queue_offset == at, "queue %d: message %d says offset %" PRId64 " at %" PRId64 "\n", q, n,
          v->m.queue_offset, at);
    CHECK(m, m->promises[n].queue == q, "queue %d offset %" PRId64 ": message %d of another queue\n", q, at, n);
    CHECK(m, str_eq(v->m.body, body_of(m, body, n)), "queue %d offset %" PRId64 ": message %d has another body\n", q,
          at, n);
    CHECK(m, !m->promises[n].found, "queue %d offset %" PRId64 ": message %d twice\n", q, at, n);
    m->promises[n].found = true;
    bool torn = v->m.properties.len && memchr(v->m.properties.ptr, 0, v->m.properties.len);
    CHECK(m, !torn || m->promises[n].torn || !m->promises[n].durable, "message %d lost its properties\n", n);
    m->promises[n].torn = torn;
    m->promises[n].end = v->m.physical_offset + v->size;
    return n;
}

/* What must be true of message n because of the queue it was sent to. */
static void check_place(struct sim *m, int32_t q, int64_t at, int32_t n, const struct msg_view *v)
{
    int64_t base = at;
    int32_t messages = 1;
    bool inner = msg_inner_batch(v->m.properties, &base, &messages);
    CHECK(m, inner == (q == BATCHES) && base == at && messages == messages_of(q, n),
          "queue %d offset %" PRId64 ": message %d says base %" PRId64 ", %d messages\n", q, at, n, base, messages);
    m->records++;
}

/* A light message queue has exactly its messages of queue 0, in the same order. */
static void check_light(struct sim *m, int32_t light)
{
    struct cq *cq = store_queue(m->s, str_from(topics[QUEUES + light]), 0, false);
    int64_t at = 0, max = cq ? cq_max(cq) : 0;
    for (int32_t n = 0; n < m->n; n++) {
        if (m->promises[n].queue != 0 || !m->promises[n].found || m->promises[n].torn || !m->batches ||
            !is_in(light, n))
            continue;
        struct get_result r;
        struct msg_view v;
        CHECK(m, at < max, "light message queue %d ends at %" PRId64 ", in front of message %d\n", light, max, n);
        store_get(m->s, cq, at, 1, 1 << 16, NULL, NULL, true, &r);
        CHECK(m, r.status == GET_FOUND && msg_decode(r.ranges[0].map, r.ranges[0].len, &v) == MSG_OK,
              "light message queue %d offset %" PRId64 ": status %d\n", light, at, r.status);
        CHECK(m, (int32_t)strtol(v.m.body.ptr, NULL, 10) == n,
              "light message queue %d offset %" PRId64 ": not message %d\n", light, at, n);
        CHECK(m, msg_multi_offset(v.m.topic, v.m.properties, cq_topic(cq)) == at,
              "light message queue %d offset %" PRId64 ": message %d says another\n", light, at, n);
        store_release(m->s, &r);
        at++;
    }
    CHECK(m, at == max, "light message queue %d has %" PRId64 " messages instead of %" PRId64 "\n", light, max, at);
}

static void check_queue(struct sim *m, int32_t q)
{
    struct cq *cq = store_queue(m->s, str_from(topics[q]), queue_id(q), false);
    int64_t at = 0, max = cq ? cq_max(cq) : 0;
    int32_t last = -1;
    while (at < max) {
        struct get_result r;
        store_get(m->s, cq, at, 1 + (uint32_t)dice(m, 20), 1 << 16, NULL, NULL, true, &r);
        struct store_entry e = {0};
        read_entries(m->s, cq, at, &e, 1);
        CHECK(m, r.status == GET_FOUND,
              "queue %d offset %" PRId64 " of %" PRId64 ": status %d, log offset %" PRId64 " size %d of %" PRId64 "\n",
              q, at, max, r.status, e.physical_offset, e.size, clog_max(m->s->log));
        for (uint32_t i = 0; i < r.n_ranges; i++) {
            for (uint32_t pos = 0; pos < r.ranges[i].len;) {
                struct msg_view v;
                CHECK(m, msg_decode(r.ranges[i].map + pos, r.ranges[i].len - pos, &v) == MSG_OK,
                      "queue %d offset %" PRId64 ": no record at log offset %" PRId64 " (durable from before: %" PRId64
                      ")\n",
                      q, at, r.ranges[i].segment->base + r.ranges[i].offset + pos, m->s->ckpt.log_mark);
                int32_t n = check_record(m, q, at, &v);
                CHECK(m, n > last, "queue %d: message %d behind %d\n", q, n, last);
                check_place(m, q, at, n, &v);
                last = n;
                pos += v.size;
                at += messages_of(q, n);
            }
        }
        store_release(m->s, &r);
    }
}

/* The log holds exactly the messages of the queues. */
static void check_log(struct sim *m)
{
    struct clog_cursor c;
    struct msg_view v;
    int64_t offset, count = 0;
    int error;
    enum clog_step step;
    clog_cursor_init(&c, m->s->log, clog_min(m->s->log));
    while ((step = clog_cursor_next(&c, clog_max(m->s->log), &v, &offset, &error)) == CLOG_RECORD)
        count++;
    CHECK(m, step == CLOG_END, "the log is unreadable at %" PRId64 " of %" PRId64 "\n", c.pos, clog_max(m->s->log));
    clog_cursor_free(&c);
    CHECK(m, count == m->records, "%" PRId64 " messages in the log, %" PRId64 " in the queues\n", count, m->records);
}

/* kept_all: only the process died, or it stopped cleanly; then every stored message is there. */
static void check_all(struct sim *m, bool kept_all)
{
    for (int32_t i = 0; i < m->n; i++)
        m->promises[i].found = false;
    m->records = 0;
    for (int32_t q = 0; q < QUEUES; q++)
        check_queue(m, q);
    for (int32_t light = 0; light < LIGHTS; light++)
        check_light(m, light);
    check_log(m);
    for (int32_t i = 0; i < m->n; i++) {
        struct promise *p = &m->promises[i];
        CHECK(m, p->found || !p->durable, "message %d of queue %d was durable and is lost\n", i, p->queue);
        CHECK(m, p->found || !(kept_all && p->stored), "message %d of queue %d was stored and is lost\n", i, p->queue);
        p->stored = p->found;
    }
    for (int32_t q = 0; q < QUEUES + LIGHTS; q++) {
        struct cq *cq = store_queue(m->s, str_from(topics[q]), queue_id(q), false);
        int64_t max = cq ? cq_max(cq) : 0;
        CHECK(m, max >= m->seen[q] || !(m->hid || kept_all),
              "queue %d: consumers saw offsets below %" PRId64 ", now it ends at %" PRId64 "\n", q, m->seen[q], max);
        m->seen[q] = max;
    }
}

/* ---- a life ---- */

enum ending { STOP, DEATH, POWER, ENDINGS };

static void plan_faults(struct sim *m)
{
    fs_sim_space(m->disk, INT64_MAX / 2);
    fs_sim_write_back(m->disk, m->seed % 3 ? 4 + dice(m, 20) : 0);
    fs_sim_during_sync(m->disk, 1 + dice(m, 6), m->seed % 2 ? meanwhile : NULL, m);
    if (m->folders && dice(m, 2))
        fs_sim_bad_folder(m->disk, dice(m, 2) ? "/disk1" : "/disk2", dice(m, 3) ? ENOSPC : EIO);
    if (m->crash_at) {
        fs_sim_power_off_after(m->disk, m->crash_at);
        return;
    }
    switch (dice(m, 8)) {
    case 0:
        fs_sim_fail(m->disk, FS_SIM_WRITE, 1 + dice(m, 60), EIO);
        break;
    case 1:
        fs_sim_fail(m->disk, FS_SIM_WRITE, 1 + dice(m, 60), ENOSPC);
        break;
    case 2:
        fs_sim_fail(m->disk, FS_SIM_SYNC, 1 + dice(m, 40), EIO);
        break;
    case 3:
        fs_sim_fail(m->disk, FS_SIM_ALLOCATE, 1 + dice(m, 3), dice(m, 2) ? ENOSPC : EIO);
        break;
    case 4:
        fs_sim_fail(m->disk, FS_SIM_SHORT_WRITE, 1 + dice(m, 60), EINTR);
        break;
    case 5:
        fs_sim_space(m->disk, fs_sim_used(m->disk) + (int64_t)dice(m, 4 * SEGMENT));
        break;
    default:
        if (dice(m, 2))
            fs_sim_power_off_after(m->disk, 1 + dice(m, 300));
    }
}

/* An append that needs the next segment waits for this in earnest; here there would be two makers of it. */
static void prepare(struct sim *m)
{
    m->busy = true;
    preparer_step(m->s);
    m->busy = false;
}

static void work(struct sim *m)
{
    for (int i = 0; i < STEPS && !m->fatal && !fs_sim_is_off(m->disk); i++) {
        switch (dice(m, 8)) {
        case 0:
            flusher_step(m->s);
            break;
        case 1:
            checkpointer_step(m->s, dice(m, 3) == 0);
            break;
        case 2:
            indexer_step(m->s);
            if (dice(m, 3) == 0)
                indexer_flush(m->s);
            break;
        case 3:
            prepare(m);
            break;
        default:
            put_batch(m);
        }
        note_flushed(m);
        if (m->refused && dice(m, 2)) {
            /* The next append comes over what the failed one may have left, and then nothing more. */
            prepare(m);
            put_batch(m);
            break;
        }
        if (dice(m, 20) == 0) {
            fs_sim_space(m->disk, INT64_MAX / 2);
            fs_sim_bad_folder(m->disk, NULL, 0);
        }
        int64_t step = dice(m, 40) ? (int64_t)dice(m, 50) - 5 : (int64_t)dice(m, 2 * DAY_MS) - DAY_MS;
        fs_sim_clock(m->disk, m->s->fs->now_ms(m->s->fs) + step);
    }
}

static void on_rebuilt(void *arg)
{
}

/* Somebody removes folders while no broker runs. */
static void lose_folders(struct sim *m)
{
    static const char *const folders[] = {"/store/consumequeue", "/store/batchconsumequeue", "/store/sharedqueues",
                                          "/store/index"};
    const struct fs *fs = fs_sim_fs(m->disk);
    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        if (dice(m, 3))
            continue;
        SAY(m, "%s is lost\n", folders[i]);
        assert_int_equal(fs_remove_tree(fs, folders[i]), 0);
    }
    /* Without the saved ends only the checkpoint tells of a rebuild that was interrupted. */
    if (dice(m, 3) && fs_exists(fs, "/store/queueends"))
        assert_int_equal(fs->unlink(fs, "/store/queueends"), 0);
    assert_int_equal(fs->sync_dir(fs, "/store"), 0);
}

/* What of the queues is there already is right. False: the process died before they were whole. */
static bool rebuild(struct sim *m)
{
    while (store_rebuilding(m->s)) {
        if (dice(m, 8) == 0)
            return false;
        if (dice(m, 2))
            rebuild_keep(m->s, dice(m, 2));
        rebuild_step(m->s);
        if (fs_sim_is_off(m->disk))
            return false;
        CHECK(m, !m->fatal, "the rebuild failed\n");
        for (int32_t i = 0; i < m->n; i++)
            m->promises[i].found = false;
        for (int32_t q = 0; q < QUEUES; q++)
            check_queue(m, q);
    }
    return true;
}

static bool open_store(struct sim *m)
{
    struct err err = {0};
    struct store_events events = {.arg = m, .fatal = on_fatal, .batch_topic = is_batch_topic};
    if (m->loses && dice(m, 4))
        events.rebuilt = on_rebuilt;
    m->fatal = false;
    m->busy = true;
    fs_sim_space(m->disk, INT64_MAX / 2);
    fs_sim_bad_folder(m->disk, NULL, 0);
    m->conf.flushDiskType = dice(m, 2) ? FLUSH_SYNC : FLUSH_ASYNC;
    /* All queues in shared files, those beyond the second, or (whatever is shared then leaves) none. */
    static const int32_t from[] = {0, 2, -1};
    if (m->seed / 8 % 3 == 1)
        m->conf.sharedQueuesFrom = 0;
    if (m->seed / 8 % 3 == 2)
        m->conf.sharedQueuesFrom = from[dice(m, 3)];
    int r = store_open(&m->s, &m->conf, fs_sim_fs(m->disk), &events, &err);
    CHECK(m, r == 0 || fs_sim_is_off(m->disk), "cannot open: %s\n", err.text);
    if (r)
        return false;
    r = store_mark_running(m->s, &err);
    CHECK(m, r == 0 || fs_sim_is_off(m->disk), "cannot start: %s\n", err.text);
    m->batch = store_batch_new(m->s);
    m->busy = false;
    return true;
}

static void throw_away(struct sim *m)
{
    m->busy = true;
    store_batch_free(m->batch);
    fs_sim_power_off(m->disk);
    store_close(m->s);
}

static enum ending live(struct sim *m)
{
    m->refused = false;
    plan_faults(m);
    work(m);
    m->met = fs_sim_is_off(m->disk);
    enum ending how = fs_sim_is_off(m->disk) ? POWER : (enum ending)dice(m, ENDINGS);
    bool fatal = m->fatal;
    if (how == STOP) {
        m->busy = true;
        store_batch_free(m->batch);
        if (dice(m, 2))
            fs_sim_power_off_after(m->disk, 1 + dice(m, 40));
        store_close(m->s);
        fatal |= m->fatal;
        bool off = fs_sim_is_off(m->disk);
        fs_sim_die(m->disk);
        how = off ? POWER : DEATH;
        if (off)
            fs_sim_crash(m->disk);
    } else {
        throw_away(m);
        if (how == DEATH && !fatal)
            fs_sim_die(m->disk);
        else
            fs_sim_crash(m->disk);
    }
    SAY(m, "life ended: %s%s, %d messages so far\n", how == POWER ? "power" : "process",
        fatal ? " after a fatal error" : "", m->n);
    return fatal ? POWER : how;
}

/* False: crash_at was behind the last step. */
static bool run_seed(uint64_t seed, uint64_t crash_at, bool batches, bool verbose)
{
    struct sim *m = calloc(1, sizeof *m);
    assert_non_null(m);
    m->seed = seed;
    m->crash_at = crash_at;
    m->batches = seed % 14 < 7 || batches;
    m->verbose = verbose;
    m->disk = fs_sim_new(seed);
    const struct fs *fs = fs_sim_fs(m->disk);
    fs->mkdir(fs, "/store");
    fs->sync_dir(fs, "/");
    fixture_conf(&m->conf, "/store");
    m->folders = seed % 5 == 3;
    m->loses = seed % 16 == 6 && !crash_at;
    m->conf.rebuildInBackgroundFrom = 1;
    m->conf.rebuildMaxBytesPerSecond = 10 * SEGMENT; /* a step is a tenth of it */
    if (m->folders)
        m->conf.storePathCommitLog = strdup("/disk1/log,/disk2/log");
    m->conf.mappedFileSizeCommitLog = SEGMENT;
    m->conf.mappedFileSizeConsumeQueue = 50 * 20;
    m->conf.mapperFileSizeBatchConsumeQueue = 20 * 46;
    m->conf.enableLmq = m->conf.enableMultiDispatch = true;
    m->conf.maxHashSlotNum = 50;
    m->conf.maxIndexNum = 200;
    if (seed / 16 % 3 == 2) {
        m->conf.commitLogFilesKeptOpen = 1;
        m->conf.indexSummaryFrom = 0;
    }
    bool kept_all = true;
    for (int life = 0; life < (crash_at ? 1 : LIVES); life++) {
        if (m->loses && dice(m, 2))
            lose_folders(m);
        /* Sometimes the power fails again while the store recovers. */
        if (!crash_at && dice(m, 4) == 0)
            fs_sim_power_off_after(m->disk, 1 + dice(m, 30));
        bool open = open_store(m), whole = open && rebuild(m);
        if (open && !whole && !fs_sim_is_off(m->disk)) {
            throw_away(m);
            fs_sim_die(m->disk);
            continue;
        }
        if (fs_sim_is_off(m->disk)) {
            if (open)
                throw_away(m);
            fs_sim_crash(m->disk);
            kept_all = false;
            continue;
        }
        check_all(m, kept_all);
        m->hid = m->s->sync_flush;
        kept_all = live(m) == DEATH;
    }
    if (open_store(m)) {
        while (!rebuild(m))
            ;
        check_all(m, kept_all);
        throw_away(m);
    }
    bool met = m->met;
    fs_sim_free(m->disk);
    conf_free(&store_conf_table, &m->conf);
    free(m);
    return met;
}

/* ---- many seeds, on all cores ---- */

struct course {
    uint64_t seeds, seconds; /* 0: no such end */
    uint64_t jobs;
    int64_t began;
    uint64_t *done; /* shared, one a job */
    bool *failed;   /* shared: the others stop then */
};

static uint64_t number_from(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text ? strtoull(text, NULL, 10) : otherwise;
}

static void run_job(const struct course *c, uint64_t job)
{
    uint64_t first = number_from("SIM_FIRST", 1);
    for (uint64_t seed = first + job; c->seeds == 0 || seed < first + c->seeds; seed += c->jobs) {
        if (__atomic_load_n(c->failed, __ATOMIC_RELAXED) ||
            (c->seconds && clock_mono_ms() - c->began >= (int64_t)c->seconds * 1000))
            return;
        run_seed(seed, 0, false, false);
        __atomic_add_fetch(&c->done[job], 1, __ATOMIC_RELAXED);
    }
}

static void show_progress(const struct course *c)
{
    uint64_t done = 0;
    for (uint64_t i = 0; i < c->jobs; i++)
        done += __atomic_load_n(&c->done[i], __ATOMIC_RELAXED);
    double seconds = (double)(clock_mono_ms() - c->began) / 1000;
    print_message("%" PRIu64 " seeds in %.0f s, %.0f a second\n", done, seconds, (double)done / (seconds + 0.001));
}

/* Waits for all jobs; false when one found something. */
static bool await_jobs(const struct course *c, const pid_t *pids)
{
    enum { TICK_US = 20000, SAY_MS = 10000 };
    uint64_t left = c->jobs;
    bool good = true;
    int64_t say_at = c->began + SAY_MS;
    while (left > 0) {
        for (uint64_t i = 0; i < c->jobs; i++) {
            int status;
            if (waitpid(pids[i], &status, WNOHANG) != pids[i])
                continue;
            left--;
            if (status) {
                good = false;
                __atomic_store_n(c->failed, true, __ATOMIC_RELAXED);
            }
        }
        usleep(TICK_US);
        if (clock_mono_ms() >= say_at) {
            say_at += SAY_MS;
            show_progress(c);
        }
    }
    return good;
}

static void every_seed_keeps_its_promises(void **state)
{
    const char *one = getenv("SIM_SEED");
    pid_t pids[JOBS_MAX];
    if (one) {
        log_set_level(LOG_INFO);
        run_seed(strtoull(one, NULL, 10), number_from("SIM_CRASH_AT", 0), number_from("SIM_BATCHES", 0) != 0, true);
        return;
    }
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    struct course c = {.seeds = number_from("SIM_SEEDS", getenv("SIM_SECONDS") ? 0 : share_of(share_of(SEEDS))),
                       .jobs = number_from("SIM_JOBS", cores > 0 ? (uint64_t)cores : 1),
                       .began = clock_mono_ms()};
    c.seconds = number_from("SIM_SECONDS", 0);
    c.jobs = c.jobs < JOBS_MAX ? c.jobs : JOBS_MAX;
    void *shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(shared != MAP_FAILED);
    c.done = shared;
    c.failed = (bool *)(c.done + JOBS_MAX);
    log_set_fd(-1); /* the failures are meant */
    fflush(NULL);
    for (uint64_t i = 0; i < c.jobs; i++) {
        pids[i] = fork();
        assert_true(pids[i] >= 0);
        if (pids[i] == 0) {
            run_job(&c, i); /* what it finds ends this process through cmocka, with a failure */
            _exit(0);
        }
    }
    bool good = await_jobs(&c, pids);
    show_progress(&c);
    munmap(shared, 4096);
    assert_true(good);
}

/* Seeds that found something once, which is mended now:
 *   59    before the first checkpoint a batch that had lost its properties was taken for one message
 *   607   half of the last entry of a batch queue looked like one that is durable: it was passed over, not cut
 *   976   the checkpoint was written half, and its times stood for more than its marks
 *   3001  of a message for two light message queues the second offset was lost: it stood in the first only
 *   4963  recovery by times cut queues, then the clock stepped back: the times vouched for entries cut and not synced
 *   18735 the first entry of a batch queue that was looked at lay in the middle of lost pages: the end was put there
 *   20905 the mark of the queues stood behind a cut log: a stop passed for clean though entries of what came after
 *         could not be written
 *   27114 of the record at the log's mark the first sector was lost: with half a magic number the mark passed for wrong
 *   35894 the files of queues taken over from damaged shared files were not synced: the first was lost with the power
 *   37078 a queue left the shared files, then these were lost: its later files were durable, the first was not
 *   53445 what a failed append had left behind the end was there after a clean stop, and passed for synced
 *   76554 a recovery cut a queue and died; the next found it cut, did not sync it, and the loss of power brought back
 *         what the marks vouched for by then
 */
static void what_was_found_once_stays_mended(void **state)
{
    static const struct {
        uint64_t seed;
        bool batches;
    } found[] = {{59, true},     {607, true},    {976, true},    {3001, true},   {4963, false},  {18735, false},
                 {20905, false}, {27114, false}, {35894, false}, {37078, false}, {53445, false}, {76554, false}};
    log_set_fd(-1);
    for (size_t i = 0; i < sizeof found / sizeof found[0]; i++)
        run_seed(found[i].seed, 0, found[i].batches, false);
}

/* The power fails at each single step of one life. */
static void every_step_can_be_the_last(void **state)
{
    static const uint64_t seeds[] = {1, 2, 3, 8, 13};
    log_set_fd(-1);
    for (size_t i = 0; i < share_of(sizeof seeds / sizeof seeds[0]); i++) {
        uint64_t step = 1;
        while (run_seed(seeds[i], step, false, false))
            step++;
        print_message("seed %" PRIu64 ": power lost at each of %" PRIu64 " steps\n", seeds[i], step - 1);
        assert_true(step > 20);
    }
}

int main(void)
{
    const struct CMUnitTest all[] = {
        cmocka_unit_test(what_was_found_once_stays_mended),
        cmocka_unit_test(every_step_can_be_the_last),
        cmocka_unit_test(every_seed_keeps_its_promises),
    };
    const struct CMUnitTest one[] = {cmocka_unit_test(every_seed_keeps_its_promises)};
    return getenv("SIM_SEED") ? cmocka_run_group_tests(one, NULL, NULL) : cmocka_run_group_tests(all, NULL, NULL);
}
