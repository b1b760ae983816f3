/* One store copies the log of another, byte for byte. */
#include "store/replica.h"
#include "unit/store/store_fixture.h"

#include <errno.h>

enum { MESSAGES = 700 };

static void put_all(struct fixture *f, int64_t from, int64_t to)
{
    for (int64_t i = from; i < to; i++)
        for (int q = 0; q < 2; q++)
            assert_int_equal(fixture_put(f, q ? "Other" : "T", q, i, NULL), PUT_OK);
}

/* Copies in pieces of `piece` bytes, until both logs have the same end. */
static void copy(struct store *from, struct store *to, uint32_t piece)
{
    struct buf held = {0};
    int64_t at = store_log_end(to);
    while (store_log_end(to) < store_log_end(from)) {
        struct store_range r;
        struct err err = {0};
        assert_int_equal(store_copy(from, at + (int64_t)held.len, piece, true, &r), COPY_FOUND);
        buf_add(&held, r.map, r.len);
        store_range_release(&r);
        ssize_t used = store_take(to, at, held.data, held.len, &err);
        if (used < 0)
            print_error("%s\n", err.text);
        assert_true(used >= 0);
        memmove(held.data, held.data + used, held.len - (size_t)used);
        held.len -= (size_t)used;
        at += used;
    }
    buf_free(&held);
}

static void pair_make(struct fixture *a, struct fixture *b)
{
    fixture_make(a);
    fixture_make(b);
    fixture_open(a, true);
    fixture_open(b, true);
}

static void pair_free(struct fixture *a, struct fixture *b)
{
    fixture_free(a);
    fixture_free(b);
}

static void a_copy_has_every_message(void **state)
{
    static const uint32_t pieces[] = {97, 4096, 32 * 1024, 1 << 20};
    for (size_t i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        struct fixture a, b;
        pair_make(&a, &b);
        put_all(&a, 0, MESSAGES);
        copy(a.s, b.s, pieces[i]);
        put_all(&a, MESSAGES, MESSAGES + 20);
        copy(a.s, b.s, pieces[i]);
        for (int restart = 0; restart < 2; restart++) {
            fixture_expect(&b, "T", 0, 0, MESSAGES + 20);
            fixture_expect(&b, "Other", 1, 0, MESSAGES + 20);
            fixture_close(&b);
            fixture_open(&b, true);
        }
        pair_free(&a, &b);
    }
}

static bool is_not_new(void *arg, struct str topic)
{
    return !str_eqz(topic, "New");
}

static void a_message_that_waits_needs_its_topic(void **state)
{
    static const char *const waiting[] = {"SCHEDULE_TOPIC_XXXX", "rmq_sys_wheel_timer", "RMQ_SYS_TRANS_HALF_TOPIC"};
    for (size_t i = 0; i < sizeof waiting / sizeof waiting[0]; i++) {
        struct fixture a, b;
        struct store_range r;
        struct err err = {0};
        fixture_make(&a);
        fixture_make(&b);
        fixture_open(&a, true);
        b.events.known_topic = is_not_new;
        fixture_open(&b, true);
        struct store_msg put = {
            .m = {.topic = str_from(waiting[i]), .body = STR_LIT("later"), .properties = STR_LIT("REAL_TOPIC\1New\2")},
            .queue = store_queue(a.s, str_from(waiting[i]), 0, true)};
        put.m.born_host.addr_len = put.m.store_host.addr_len = 4;
        assert_int_equal(store_put(a.s, &put, NULL), PUT_OK);
        assert_int_equal(store_copy(a.s, 0, 4096, true, &r), COPY_FOUND);
        assert_int_equal(store_take(b.s, 0, r.map, r.len, &err), -1);
        assert_int_equal(err.code, ENOENT);
        store_range_release(&r);
        pair_free(&a, &b);
    }
}

static void a_damaged_or_foreign_piece_stays_out(void **state)
{
    struct fixture a, b;
    struct store_range r;
    struct err err = {0};
    pair_make(&a, &b);
    put_all(&a, 0, 10);
    assert_int_equal(store_copy(a.s, 0, 1 << 20, true, &r), COPY_FOUND);
    uint8_t *bytes = malloc(r.len);
    assert_non_null(bytes);
    memcpy(bytes, r.map, r.len);
    struct msg_view v;
    assert_int_equal(msg_decode(bytes, r.len, &v), MSG_OK);
    uint32_t first = v.size;
    bytes[first + 90] ^= 1; /* in the body of the second one */
    assert_int_equal(store_take(b.s, 0, bytes, r.len, &err), -1);
    assert_non_null(strstr(err.text, "damaged"));
    assert_int_equal(store_log_end(b.s), first);
    assert_int_equal(store_take(b.s, first + 1, bytes, r.len, &err), -1);
    assert_int_equal(store_take(b.s, first, r.map + first, r.len - first, &err), r.len - first);
    assert_int_equal(store_log_end(b.s), store_log_end(a.s));
    store_range_release(&r);
    free(bytes);
    pair_free(&a, &b);
}

/* The record in front of it in its queue is not appended yet when it is checked. */
static void a_gap_within_a_piece_stays_out(void **state)
{
    struct fixture a, b;
    struct store_range r;
    struct put_result wrong;
    struct err err = {0};
    pair_make(&a, &b);
    put_all(&a, 0, 5);
    assert_int_equal(fixture_put(&a, "T", 0, 5, &wrong), PUT_OK);
    int64_t at = wrong.end_offset - wrong.bytes;
    assert_int_equal(store_copy(a.s, 0, 1 << 20, true, &r), COPY_FOUND);
    struct buf bytes = {0};
    buf_add(&bytes, r.map, r.len);
    store_range_release(&r);
    put_be64(bytes.data + at + MSG_POS_QUEUE_OFFSET, 6);
    msg_record_crc_seal(bytes.data + at);
    assert_int_equal(store_take(b.s, 0, bytes.data, bytes.len, &err), -1);
    assert_non_null(strstr(err.text, "continues with 5"));
    assert_int_equal(store_log_end(b.s), at);
    assert_int_equal(cq_next(store_queue(b.s, STR_LIT("T"), 0, false)), 5);
    copy(a.s, b.s, 4096);
    fixture_expect(&b, "T", 0, 0, 6);
    buf_free(&bytes);
    pair_free(&a, &b);
}

static void a_message_may_be_in_thousands_of_queues(void **state)
{
    enum { QUEUES = 2000 };
    struct fixture both[2];
    struct buf names = {0};
    for (int i = 0; i < 2; i++) {
        fixture_make(&both[i]);
        both[i].conf.enableLmq = both[i].conf.enableMultiDispatch = true;
        both[i].conf.sharedQueuesFrom = 0;
        fixture_open(&both[i], false);
    }
    buf_add_lit(&names, "INNER_MULTI_DISPATCH\1");
    for (int i = 0; i < QUEUES; i++)
        buf_printf(&names, "%s%%LMQ%%%x", i ? "," : "", i);
    struct store_msg m = fixture_msg(both[0].s, "T", 0, STR_LIT("x"), buf_str(&names));
    for (int i = 0; i < 3; i++)
        assert_int_equal(store_put(both[0].s, &m, NULL), PUT_OK);
    copy(both[0].s, both[1].s, 1 << 20);
    for (int i = 0; i < QUEUES; i++) {
        buf_clear(&names);
        buf_printf(&names, "%%LMQ%%%x", i);
        assert_int_equal(cq_max(store_queue(both[1].s, buf_str(&names), 0, false)), 3);
    }
    buf_free(&names);
    pair_free(&both[0], &both[1]);
}

static void a_piece_may_have_thousands_of_messages(void **state)
{
    enum { MANY = 5000 };
    struct fixture both[2];
    for (int i = 0; i < 2; i++) {
        fixture_make(&both[i]);
        both[i].conf.mappedFileSizeCommitLog = 2 << 20;
        fixture_open(&both[i], false);
    }
    put_all(&both[0], 0, MANY);
    copy(both[0].s, both[1].s, 2 << 20);
    fixture_expect(&both[1], "T", 0, 0, MANY);
    fixture_expect(&both[1], "Other", 1, 0, MANY);
    assert_int_equal(both[1].s->stats.puts, 2 * MANY);
    assert_int_equal(both[1].s->stats.put_bytes, both[0].s->stats.put_bytes);
    assert_int_equal(store_last_time(both[1].s), store_last_time(both[0].s));
    pair_free(&both[0], &both[1]);
}

static void a_copy_can_begin_later(void **state)
{
    struct fixture a, b;
    struct err err;
    pair_make(&a, &b);
    put_all(&a, 0, MESSAGES);
    fixture_close(&b);
    assert_int_equal(store_begin_at(&b.conf, b.fs, 2 * FIXTURE_SEGMENT, &err), 0);
    fixture_open(&b, true);
    assert_int_equal(store_log_end(b.s), 2 * FIXTURE_SEGMENT);
    copy(a.s, b.s, 32 * 1024);
    struct cq *q = store_queue(b.s, STR_LIT("T"), 0, false);
    assert_non_null(q);
    assert_true(cq_min(q) > 0);
    fixture_expect(&b, "T", 0, cq_min(q), MESSAGES);
    fixture_close(&b);
    fixture_open(&b, true);
    fixture_expect(&b, "T", 0, cq_min(store_queue(b.s, STR_LIT("T"), 0, false)), MESSAGES);
    fixture_close(&b);
    assert_int_equal(store_begin_at(&b.conf, b.fs, 0, &err), -1); /* it has messages */
    pair_free(&a, &b);
}

/* It was away until the master had deleted what it needs next. */
static void a_copy_begins_again_behind_its_end(void **state)
{
    struct fixture a, b;
    struct err err;
    pair_make(&a, &b);
    put_all(&a, 0, MESSAGES);
    copy(a.s, b.s, 32 * 1024);
    put_all(&a, MESSAGES, 3 * MESSAGES);
    int64_t begin = (store_log_end(b.s) / FIXTURE_SEGMENT + 1) * FIXTURE_SEGMENT;
    assert_true(begin < store_log_end(a.s));
    fixture_close(&b);
    /* The file that it has prepared for its next messages is no reason to refuse. */
    char next[FS_PATH_SIZE];
    assert_int_equal(fs_path(next, "%s/commitlog/%020lld", b.dir.path, (long long)begin), 0);
    int fd = b.fs->open(b.fs, next, FS_WRITE | FS_CREATE);
    assert_int_equal(b.fs->truncate(b.fs, fd, FIXTURE_SEGMENT), 0);
    b.fs->close(b.fs, fd);
    assert_int_equal(store_begin_at(&b.conf, b.fs, begin, &err), 0);
    for (int i = 0; i < 2; i++) {
        fixture_open(&b, true);
        assert_int_equal(store_log_end(b.s), i ? store_log_end(a.s) : begin);
        copy(a.s, b.s, 32 * 1024);
        struct cq *q = store_queue(b.s, STR_LIT("T"), 0, false);
        assert_true(q && cq_min(q) > MESSAGES);
        fixture_expect(&b, "T", 0, cq_min(q), 3 * MESSAGES);
        fixture_close(&b);
    }
    pair_free(&a, &b);
}

/* Cut where the two logs part; then the copy goes on with what the other has. */
static void a_log_is_cut(void **state)
{
    for (int clean = 0; clean < 2; clean++) {
        struct fixture a, b;
        struct put_result r;
        struct err err;
        pair_make(&a, &b);
        put_all(&a, 0, MESSAGES);
        copy(a.s, b.s, 32 * 1024);
        int64_t common = store_log_end(b.s);
        put_all(&b, MESSAGES, MESSAGES + 400); /* never reached a */
        assert_int_equal(fixture_put(&a, "T", 0, MESSAGES, &r), PUT_OK);
        fixture_close(&b);
        assert_int_equal(store_cut(&b.conf, b.fs, common + 1, &err), -1);
        assert_int_equal(store_cut(&b.conf, b.fs, common, &err), 0);
        fixture_open(&b, true);
        assert_int_equal(store_log_end(b.s), common);
        assert_int_equal(cq_max(store_queue(b.s, STR_LIT("T"), 0, false)), MESSAGES);
        if (clean) {
            fixture_close(&b);
            fixture_open(&b, true);
        }
        copy(a.s, b.s, 32 * 1024);
        fixture_expect(&b, "T", 0, 0, MESSAGES + 1);
        fixture_expect(&b, "Other", 1, 0, MESSAGES);
        pair_free(&a, &b);
    }
}

/* Behind the last message of a file there is room for no more than a few bytes. */
static void a_log_is_cut_at_the_end_of_a_file(void **state)
{
    for (int left = 8; left < 40; left += 7) {
        struct fixture f;
        struct put_result r = {0};
        struct err err = {0};
        char body[2048];
        memset(body, 'x', sizeof body);
        fixture_make(&f);
        fixture_open(&f, true);
        struct store_msg m = fixture_msg(f.s, "T", 0, str_make(body, 1000), STR_NULL);
        assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
        int64_t size = r.end_offset;
        while (FIXTURE_SEGMENT - r.end_offset > 2 * size)
            assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
        m.m.body.len += (size_t)(FIXTURE_SEGMENT - r.end_offset - size - left);
        assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
        int64_t end = r.end_offset, next = r.queue_offset + 1;
        assert_int_equal(end, FIXTURE_SEGMENT - left);
        m.m.body.len = 1000;
        assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
        fixture_close(&f);
        assert_int_equal(store_cut(&f.conf, f.fs, end, &err), 0);
        fixture_open(&f, true);
        assert_int_equal(cq_max(store_queue(f.s, STR_LIT("T"), 0, false)), next);
        m.queue = store_queue(f.s, STR_LIT("T"), 0, false);
        assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
        assert_int_equal(r.queue_offset, next);
        fixture_free(&f);
    }
}

static void unconfirmed_messages_are_hidden(void **state)
{
    struct fixture f;
    struct put_result r;
    fixture_make(&f);
    fixture_open(&f, true);
    put_all(&f, 0, 5);
    store_confirm(f.s, store_log_end(f.s));
    struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
    assert_int_equal(fixture_put(&f, "T", 0, 5, &r), PUT_OK);
    int64_t first = r.end_offset;
    assert_int_equal(fixture_put(&f, "T", 0, 6, &r), PUT_OK);
    assert_int_equal(cq_max(q), 5);
    store_confirm(f.s, first);
    assert_int_equal(cq_max(q), 6);
    store_confirm(f.s, first - 1); /* never falls */
    assert_int_equal(store_confirmed(f.s), first);
    store_confirm(f.s, r.end_offset);
    assert_int_equal(cq_max(q), 7);
    fixture_expect(&f, "T", 0, 0, 7);
    fixture_free(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_has_every_message),
        cmocka_unit_test(a_message_that_waits_needs_its_topic),
        cmocka_unit_test(a_damaged_or_foreign_piece_stays_out),
        cmocka_unit_test(a_gap_within_a_piece_stays_out),
        cmocka_unit_test(a_message_may_be_in_thousands_of_queues),
        cmocka_unit_test(a_piece_may_have_thousands_of_messages),
        cmocka_unit_test(a_copy_can_begin_later),
        cmocka_unit_test(a_copy_begins_again_behind_its_end),
        cmocka_unit_test(a_log_is_cut),
        cmocka_unit_test(a_log_is_cut_at_the_end_of_a_file),
        cmocka_unit_test(unconfirmed_messages_are_hidden),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
