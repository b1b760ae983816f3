/* The discard journal: no cursor passes a message before its record is safe, and the record shows everywhere. */
#include "broker/admin/balance.h"
#include "broker/admin/discard_admin.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/message_delivery.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/purge.h"
#include "broker/admin/topic_admin.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard.h"
#include "broker/discard/discard_consumers.h"
#include "broker/discard/discard_int.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/replicas.h"
#include "broker/history/broker_history.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "broker/pop/pop.h"
#include "broker/send/send_back.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include <sys/stat.h>

#include "unit/service/bare_metrics.h"
#include "unit/service/bare_pull.h"

#define T STR_LIT("T")
#define G STR_LIT("G")

static const struct discard damaged = {
    .reason = DISCARD_DAMAGED, .topic = {"T", 1}, .from = 3, .to = 5, .group = {"G", 1}};

static void describe(void *arg, const struct discard_record *r)
{
    if (r->state != DISCARD_RECOVERED)
        buf_printf(arg, "%s %.*s %.*s %lld-%lld;", discard_reason_name(r->what.reason), STR_ARG(r->what.topic),
                   STR_ARG(r->what.group), (long long)r->what.from, (long long)r->what.to);
}

static void expect_journal(const char *wanted)
{
    struct buf text = {0};
    assert_true(discard_each(bare.b, describe, &text));
    buf_add_byte(&text, '\0');
    assert_string_equal((const char *)text.data, wanted);
    buf_free(&text);
}

static void pass(const struct discard *d)
{
    AWAIT(discard_pass(bare.b, d));
    assert_true(discard_pass(bare.b, d));
}

static struct balance balance(void)
{
    struct balance b;
    struct refusal no;
    assert_true(group_balance(bare.b, &bare_caller, G, T, &b, &no));
    assert_int_equal(b.stored, b.consumed + b.in_work + b.unread + b.expired + b.discarded);
    return b;
}

/* Makes group G and topic T, whose first `expired` messages are gone. */
static void prepare(int64_t expired, int messages)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(G);
    struct err err;
    assert_true(group_put(bare.b->groups, &g, &err));
    assert_true(expired == 0 || cq_begin_at(topic_queue(bare.b->topics, bare_topic("T"), 0), expired));
    for (int i = 0; i < messages; i++)
        bare_put(bare_topic("T"), "m", "");
}

static void connect_consumer(void)
{
    struct consumer_client one = {.client_id = STR_LIT("c"), .last_update_ms = clock_wall_ms()};
    const struct consumer_group_info info = {CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_LIT("CONSUME_FROM_FIRST_OFFSET")};
    consumer_register(bare.b->consumers, G, &one, &info, NULL, 0, true);
}

static void commit(int64_t offset)
{
    struct refusal no;
    assert_true(consumer_offset_update(bare.b, &bare_caller, &(struct offset_place){G, T, 0}, offset, &no));
}

static void restart(void)
{
    bare_close();
    bare_open();
}

/* ---- consumers ---- */

static void a_pull_waits_for_the_record_and_nothing_lost_counts_as_consumed(void **state)
{
    struct puller p = {.topic = T, .offset = 2};
    prepare(5, 1);
    connect_consumer();
    commit(2);
    pthread_mutex_lock(&bare.b->discards->saving); /* a slow disk */
    on_loop(bare_pull_start, &p);
    for (int i = 0; i < 20; i++, usleep(1000))
        bare_turn();
    bool early = p.done;
    pthread_mutex_unlock(&bare.b->discards->saving);
    assert_false(early);
    TURN_UNTIL(p.done);
    assert_int_equal(p.offset, 5);
    expect_journal("expired T G 2-5;");
    assert_int_equal(balance().expired, 3);
    assert_int_equal(balance().in_work, 0);
    commit(6);
    assert_int_equal(balance().consumed, 3);
    assert_int_equal(balance().expired, 3);
}

struct popper {
    struct pop_op op;
    uint32_t count;
    bool done;
};

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct popper *p = LIST_ENTRY(op, struct popper, op);
    p->count = r && r->found_count ? r->found[0].count : 0;
    p->done = true;
}

static bool pop_alive(struct pop_op *op)
{
    return true;
}

static void start_pop(struct broker_loop *bl, void *arg)
{
    static const struct pop_face face = {popped, pop_alive};
    const struct pop_args args = {
        .topic = T, .group = G, .queue_id = -1, .max_count = 8, .invisible_ms = 60000, .init_mode = POP_FROM_MAX};
    struct popper *p = arg;
    struct refusal no;
    p->op.face = &face;
    assert_true(pop_start(bl, &bare_caller, &args, &p->op, &no));
}

static void a_pop_waits_for_the_record(void **state)
{
    struct popper p = {0};
    prepare(5, 2);
    commit(2);
    pthread_mutex_lock(&bare.b->discards->saving);
    on_loop(start_pop, &p);
    int64_t offset = offset_query(bare.b->offsets, G, T, 0);
    pthread_mutex_unlock(&bare.b->discards->saving);
    assert_int_equal(offset, 2);
    TURN_UNTIL(p.done);
    assert_int_equal(p.count, 2);
    expect_journal("expired T G 2-5;");
}

static void a_consumer_that_corrects_its_offset_is_recorded(void **state)
{
    prepare(5, 3);
    commit(1);
    commit(6);
    expect_journal("expired T G 1-5;");
    assert_int_equal(balance().consumed, 2);
}

static void the_start_of_a_new_group_is_no_discard(void **state)
{
    struct puller p = {.topic = T};
    prepare(5, 1);
    connect_consumer();
    assert_int_equal(bare_pull(&p), 0);
    assert_int_equal(bare_pull(&p), 1);
    commit(6);
    expect_journal("");
    buf_free(&p.records);
}

static void a_new_group_that_pops_an_empty_queue_has_missed_nothing(void **state)
{
    struct popper p = {0};
    prepare(5, 0);
    on_loop(start_pop, &p);
    TURN_UNTIL(p.done);
    assert_int_equal(offset_query(bare.b->offsets, G, T, 0), 5);
    expect_journal("");
}

/* ---- operators ---- */

static void reset(int64_t offset)
{
    const struct reset_args args = {.group = G, .topic = T, .offset = offset};
    struct arena a = {0};
    struct queue_offset *queues;
    struct refusal no;
    size_t n;
    if (!offsets_reset(bare.b, &bare_caller, &args, &a, &queues, &n, &no))
        fail_msg("%s", no.text);
    arena_free(&a);
}

static void a_reset_skips_messages_until_another_one_returns_to_them(void **state)
{
    prepare(0, 10);
    commit(2);
    reset(9);
    expect_journal("skipped T G 2-9;");
    assert_int_equal(balance().discarded, 7);
    assert_int_equal(balance().consumed, 2);
    reset(6);
    commit(6);
    assert_int_equal(offset_see_reset(bare.b->offsets, G, T, 0).offset, 6);
    offset_drop_reset(bare.b->offsets, G, T, 0);
    commit(10);
    assert_int_equal(balance().discarded, 4);
    assert_int_equal(balance().consumed, 6);
    assert_false(own_trouble_lasts(bare.b, TROUBLE_DISCARDED_DAMAGED));
}

static void a_reset_that_the_tool_commits_is_recorded(void **state)
{
    const struct reset_args args = {.group = G, .topic = T, .queue_id = -1, .timestamp = -1, .is_force = true};
    struct arena a = {0};
    struct queue_offset *queues;
    struct refusal no;
    size_t n;
    bare.conf.useServerSideResetOffset = false;
    prepare(0, 10);
    commit(2);
    assert_false(offsets_reset(bare.b, &bare_caller, &args, &a, &queues, &n, &no));
    assert_int_equal(no.code, REFUSED_CONSUMER_NOT_ONLINE);
    commit(8);
    clock_forward(11000);
    commit(10);
    expect_journal("skipped T G 2-8;");
    arena_free(&a);
}

static void a_lost_retry_is_not_consumed(void **state)
{
    struct balance b;
    struct refusal no;
    prepare(0, 3);
    commit(3);
    bare_topic("%RETRY%G");
    pass(&(struct discard){.reason = DISCARD_REFUSED,
                           .kind = DISCARD_DELAYED,
                           .topic = STR_LIT("SCHEDULE_TOPIC_XXXX"),
                           .to = 1,
                           .real_topic = STR_LIT("%RETRY%G")});
    assert_true(group_balance(bare.b, &bare_caller, G, STR_NULL, &b, &no));
    assert_int_equal(b.consumed, 2);
    assert_int_equal(b.discarded, 1);
}

static void a_failed_message_of_a_group_without_retries_is_not_consumed(void **state)
{
    struct group_config g = GROUP_CONFIG_DEFAULT(G);
    struct refusal no;
    struct err err;
    prepare(0, 1);
    g.retry_queue_nums = 0;
    assert_true(group_put(bare.b->groups, &g, &err));
    const struct send_back_args args = {.group = G, .physical_offset = store_log_end(bare.b->store)};
    bare_put(bare_topic("T"), "fails", "");
    assert_int_equal(store_update_conf(bare.b->store, STR_LIT("slaveTimeout"), STR_LIT("50"), &err), 0);
    pthread_mutex_lock(&bare.b->discards->saving); /* a slow disk */
    bool early = send_back(bare.b, &bare_caller, &args, &no);
    pthread_mutex_unlock(&bare.b->discards->saving);
    assert_false(early);
    AWAIT(send_back(bare.b, &bare_caller, &args, &no));
    assert_true(send_back(bare.b, &bare_caller, &args, &no));
    commit(2);
    expect_journal("skipped T G 1-2;");
    assert_int_equal(balance().consumed, 1);
}

static void deletions_record_what_is_unread(void **state)
{
    struct refusal no;
    prepare(0, 10);
    commit(4);
    offset_commit(bare.b->offsets, STR_LIT("H"), T, 0, 7);
    assert_true(groups_remove(bare.b, &bare_caller, &G, 1, true, &no));
    assert_true(topics_remove(bare.b, &bare_caller, &T, 1, &no));
    bare_put(bare_topic("U"), "nobody reads it", "");
    assert_true(topics_remove(bare.b, &bare_caller, &STR_LIT("U"), 1, &no));
    expect_journal("deleted T G 4-10;deleted T H 7-10;deleted U  0-1;");
    struct err err;
    assert_int_equal(store_revoke_deletion(bare.b->store, T, &err), 0);
    expect_journal("deleted T G 4-10;deleted U  0-1;");
}

static void records_of_a_deleted_topic_do_not_count_for_a_new_one(void **state)
{
    struct refusal no;
    prepare(0, 6);
    commit(6);
    pass(&damaged);
    assert_int_equal(balance().discarded, 2);
    assert_true(topics_remove(bare.b, &bare_caller, &T, 1, &no));
    prepare(0, 6);
    commit(6);
    assert_int_equal(balance().consumed, 6);
    assert_false(discard_pass(bare.b, &damaged));
    pass(&damaged);
    /* The journal remembers that by itself, since the store forgets deletions. */
    pthread_mutex_lock(&bare.b->discards->lock);
    int64_t incarnation = discard_set_incarnation(&bare.b->discards->set, T);
    pthread_mutex_unlock(&bare.b->discards->lock);
    assert_true(incarnation > 0);
}

static void count_record(void *n, const struct discard_record *r)
{
    *(int *)n += discard_has_messages(r);
}

static int records(void)
{
    int n = 0;
    discard_scan(bare.b, count_record, &n);
    return n;
}

static struct delivery_facts facts_of(struct str group, int64_t offset, struct arena *a)
{
    struct delivery_facts d;
    struct refusal no;
    const struct delivery_args args = {.group = group, .topic = T, .offset = offset};
    bool told;
    AWAIT((told = message_delivery(bare.b, &bare_caller, &args, a, &d, &no))); /* after a start it may be too early */
    if (!told)
        fail_msg("%s", no.text);
    return d;
}

static void a_purge_is_one_record_that_knows_each_group(void **state)
{
    struct purge_counts counts;
    struct arena a = {0};
    struct refusal no;
    char group[16];
    prepare(0, 10);
    commit(4);
    for (int i = 0; i < 800; i++) {
        snprintf(group, sizeof group, "G%d", i);
        offset_commit(bare.b->offsets, str_from(group), T, 0, i % 10);
    }
    assert_true(topic_purge(bare.b, &bare_caller, &(struct purge_order){.topic = T}, false, &counts, &no));
    restart();
    assert_int_equal(records(), 1);
    assert_int_equal(discard_missed(bare.b, G, T, 0, 10).expired, 6);
    assert_int_equal(discard_missed(bare.b, STR_LIT("G79"), T, 0, 10).expired, 1);
    assert_int_equal(discard_missed(bare.b, STR_LIT("79"), T, 0, 10).expired, 0);
    assert_int_equal(facts_of(G, 3, &a).discarded, DISCARD_IS_OTHER);
    assert_int_equal(facts_of(G, 4, &a).discarded, DISCARD_IS_IT);
    arena_free(&a);
}

static void an_order_that_is_repeated_counts_once(void **state)
{
    struct refusal no;
    prepare(0, 10);
    commit(4);
    offset_commit(bare.b->offsets, STR_LIT("H"), T, 0, 7);
    assert_true(discard_topic_unread(bare.b, T, &no));
    assert_true(discard_topic_unread(bare.b, T, &no));
    assert_int_equal(records(), 1);
    expect_journal("deleted T G 4-10;deleted T H 7-10;");
}

static void what_the_journal_has_forgotten_may_be_any_message(void **state)
{
    struct discards *j = bare.b->discards;
    struct arena a = {0};
    prepare(0, 10);
    commit(2);
    reset(9);
    assert_int_equal(facts_of(G, 5, &a).discarded, DISCARD_IS_IT);
    pthread_mutex_lock(&j->lock);
    bool trimmed = discard_set_trim(&j->set, 0, clock_wall_ms());
    pthread_mutex_unlock(&j->lock);
    assert_true(trimmed);
    clock_forward(10);
    bare_put(bare_topic("T"), "later", "");
    restart();
    expect_journal("skipped   0-0;");
    assert_int_equal(facts_of(G, 5, &a).discarded, DISCARD_MAY_BE_IT);
    assert_true(balance().is_incomplete);
    assert_int_equal(facts_of(G, 10, &a).discarded, DISCARD_IS_OTHER);
    arena_free(&a);
}

static void expired_retries_are_recorded_for_a_group_that_has_read_none(void **state)
{
    const struct cq *q = topic_queue(bare.b->topics, bare_topic("%RETRY%G"), 0);
    AWAIT(discard_pass_gap(bare.b, G, q, &(struct read_gap){.why = READ_EXPIRED, .to = 3, .log_offset = -1}));
    expect_journal("expired %RETRY%G G 0-3;");
    /* A consumer that begins at the first retry that is left. */
    struct cq *other = topic_queue(bare.b->topics, bare_topic("%RETRY%H"), 0);
    assert_true(cq_begin_at(other, 5));
    discard_before_commit(bare.b, STR_LIT("H"), STR_LIT("%RETRY%H"), 0, other, 5);
    expect_journal("expired %RETRY%G G 0-3;expired %RETRY%H H 0-5;");
}

/* ---- findings ---- */

struct wanted_metric {
    const char *name;
    bool is_it;
    double sum;
};

static void begin_metric(void *arg, const char *name, enum metric_type type, const char *help)
{
    struct wanted_metric *m = arg;
    m->is_it = strcmp(name, m->name) == 0;
}

static void add_value(void *arg, const struct metric_label *labels, size_t n, double value)
{
    struct wanted_metric *m = arg;
    m->sum += m->is_it ? value : 0;
}

static void skip_histogram(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b)
{
}

static int metric(const char *name)
{
    struct wanted_metric m = {name};
    bare_metrics(&(struct metric_sink){begin_metric, add_value, skip_histogram, &m});
    return (int)m.sum;
}

static bool history_has(const char *text)
{
    struct buf json = {0};
    struct refusal no;
    assert_true(broker_history_events(bare.b, &bare_caller, 0, INT64_MAX, &json, &no));
    bool has = str_find(buf_str(&json), str_from(text)) >= 0;
    buf_free(&json);
    return has;
}

static void damage_is_a_finding_until_it_is_acknowledged(void **state)
{
    struct refusal no;
    int64_t count;
    clock_forward(10);
    pass(&damaged);
    broker_history_stop(bare.b->history, true);
    broker_history_step(bare.b->history, clock_wall_ms());
    assert_true(history_has("2 messages of topic T (queue 0, offsets 3 to 4) for the group G: damaged"));
    restart();
    assert_true(own_trouble_lasts(bare.b, TROUBLE_DISCARDED_DAMAGED));
    assert_int_equal(metric("crocket_unacknowledged_discards"), 1);
    assert_true(discard_findings_acknowledge(bare.b, &bare_caller, INT64_MAX, STR_LIT("other"), &count, &no));
    assert_int_equal(count, 0);
    assert_true(discard_findings_acknowledge(bare.b, &bare_caller, INT64_MAX, T, &count, &no));
    assert_int_equal(count, 1);
    restart();
    assert_false(own_trouble_lasts(bare.b, TROUBLE_DISCARDED_DAMAGED));
    assert_int_equal(metric("crocket_unacknowledged_discards"), 0);
    assert_int_equal(metric("crocket_discarded_messages"), 2);
}

/* ---- disks and replicas ---- */

static off_t size_of(const char *name)
{
    char path[FS_PATH_SIZE];
    struct stat st;
    assert_int_equal(fs_path(path, "%s/config/%s", bare.dir.path, name), 0);
    return stat(path, &st) ? 0 : st.st_size;
}

static void records_are_appended(void **state)
{
    struct discard later = damaged;
    pass(&damaged);
    off_t whole = size_of("discards.json");
    later.queue_id = 1;
    pass(&later);
    off_t first = size_of("discards.json.changes");
    later.queue_id = 2;
    pass(&later);
    assert_int_equal(size_of("discards.json"), whole);
    assert_in_range(size_of("discards.json.changes") - first, 1, first);
    bare_close();
    bare_open();
    assert_int_equal(records(), 3);
}

static void write_config(const char *name, struct str text)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/config/%s", bare.dir.path, name), 0);
    assert_int_equal(fs_replace(fs_real(), path, text.ptr, text.len), 0);
}

#define RECORD(from, to)                                                                                               \
    "{\"reason\":\"skipped\",\"kind\":\"plain\",\"scope\":\"range\",\"state\":\"open\",\"count\":1,\"topic\":\"T\","   \
    "\"group\":\"G\",\"queueId\":0,\"from\":" #from ",\"to\":" #to ",\"firstTime\":1,\"lastTime\":1,\"version\":1000}"
#define WHOLE_LINES                                                                                                    \
    "{\"base\":{\"counter\":0}}\n{\"version\":{\"counter\":1},\"item\":{\"records\":[" RECORD(3, 4) "]}}\n"

/* The file is one of release 0.2.0. The last append lacks its end, or a sector before it. */
static void a_torn_append_costs_nothing_else(void **state)
{
    const struct str torn[] = {STR_LIT(WHOLE_LINES "{\"version\":{\"counter\":2},\"item\":{\"rec"),
                               STR_LIT(WHOLE_LINES "\0\0\0\0" RECORD(5, 6) "]}}\n")};
    for (size_t i = 0; i < 2; i++) {
        bare_close();
        write_config("discards.json", STR_LIT("{\"folded\":[0,0,0,0],\"records\":[\n" RECORD(1, 2) "\n]}\n"));
        write_config("discards.json.changes", torn[i]);
        bare_open();
        expect_journal("skipped T G 1-2;skipped T G 3-4;");
        assert_int_equal(size_of("discards.json.changes.kept-1"), 0);
    }
}

static void the_reserve_takes_what_the_disk_refuses(void **state)
{
    char path[FS_PATH_SIZE];
    struct discard later = damaged;
    struct stat st;
    assert_int_equal(fs_path(path, "%s/discards.reserve", bare.dir.path), 0);
    assert_true(stat(path, &st) == 0 && st.st_blocks * 512 >= 2 << 20);
    assert_int_equal(fs_path(path, "%s/config/discards.json.tmp", bare.dir.path), 0);
    assert_int_equal(mkdir(path, 0700), 0); /* no file of that name can be made */
    pass(&damaged);
    later.to = 6;
    pass(&later);
    restart();
    expect_journal("damaged T G 3-6;");
    bare_close();
    /* The second write was torn. */
    assert_int_equal(fs_path(path, "%s/discards.reserve", bare.dir.path), 0);
    int64_t torn = -1;
    FILE *f = fopen(path, "r+");
    for (int64_t half = 0, newest = 0; half < 2; half++) {
        uint8_t head[16];
        assert_true(fseek(f, half << 20, SEEK_SET) == 0 && fread(head, sizeof head, 1, f) == 1);
        torn = (int64_t)get_be64(head + 8) > newest ? half : torn;
        newest = (int64_t)get_be64(head + 8);
    }
    assert_true(fseek(f, (torn << 20) + 30, SEEK_SET) == 0 && fputc('!', f) == '!' && fclose(f) == 0);
    bare_open();
    assert_true(own_trouble_lasts(bare.b, TROUBLE_DISCARDED_DAMAGED));
}

static void ignore(struct replica *r)
{
}

static int with_two_copies(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SYNC_MASTER", "inSyncReplicas", "2", NULL});
    return 0;
}

static bool is_saved(void)
{
    struct discards *j = bare.b->discards;
    pthread_mutex_lock(&j->lock);
    bool saved = j->saved == j->set.changes;
    pthread_mutex_unlock(&j->lock);
    return saved;
}

static void a_record_counts_when_the_replicas_have_it(void **state)
{
    struct replicas *rs = bare.b->replicas;
    struct replica r = {.id = REPLICA_NO_ID, .grown = ignore};
    int64_t before = replicas_tables(rs);
    assert_false(discard_pass(bare.b, &damaged));
    AWAIT(is_saved() && replicas_tables(rs) > before);
    clock_forward(11000);
    AWAIT(own_trouble_lasts(bare.b, TROUBLE_DISCARDS_STUCK));
    assert_true(own_trouble_lasts(bare.b, TROUBLE_DISCARDS_STUCK));
    assert_false(discard_pass(bare.b, &damaged)); /* there is no replica */
    replica_join(rs, &r);
    replica_has_tables(rs, &r, before);
    replica_has(rs, &r, store_log_end(bare.b->store));
    usleep(150000);
    bool early = discard_pass(bare.b, &damaged); /* it has not copied the tables */
    replica_has_tables(rs, &r, replicas_tables(rs));
    AWAIT(discard_pass(bare.b, &damaged));
    replica_leave(rs, &r);
    assert_false(early);
    assert_true(discard_pass(bare.b, &damaged));
    AWAIT(!own_trouble_lasts(bare.b, TROUBLE_DISCARDS_STUCK));
    assert_false(own_trouble_lasts(bare.b, TROUBLE_DISCARDS_STUCK));
}

static void a_store_that_refuses_messages_waits_for_no_replica(void **state)
{
    store_refuse_sends(bare.b->store);
    pass(&damaged);
}

static int as_slave(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SLAVE", "brokerId", "1", "inSyncReplicas", "2", NULL});
    return 0;
}

static void a_slave_records_by_itself(void **state)
{
    pass(&damaged);
    restart();
    expect_journal("damaged T G 3-5;");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, bare_setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pull_waits_for_the_record_and_nothing_lost_counts_as_consumed),
        TEST(a_pop_waits_for_the_record),
        TEST(a_consumer_that_corrects_its_offset_is_recorded),
        TEST(the_start_of_a_new_group_is_no_discard),
        TEST(a_new_group_that_pops_an_empty_queue_has_missed_nothing),
        TEST(a_reset_skips_messages_until_another_one_returns_to_them),
        TEST(a_reset_that_the_tool_commits_is_recorded),
        TEST(a_lost_retry_is_not_consumed),
        TEST(a_failed_message_of_a_group_without_retries_is_not_consumed),
        TEST(deletions_record_what_is_unread),
        TEST(records_of_a_deleted_topic_do_not_count_for_a_new_one),
        TEST(damage_is_a_finding_until_it_is_acknowledged),
        TEST(a_purge_is_one_record_that_knows_each_group),
        TEST(an_order_that_is_repeated_counts_once),
        TEST(what_the_journal_has_forgotten_may_be_any_message),
        TEST(expired_retries_are_recorded_for_a_group_that_has_read_none),
        TEST(records_are_appended),
        TEST(a_torn_append_costs_nothing_else),
        TEST(the_reserve_takes_what_the_disk_refuses),
        cmocka_unit_test_setup_teardown(a_record_counts_when_the_replicas_have_it, with_two_copies, bare_teardown),
        cmocka_unit_test_setup_teardown(a_store_that_refuses_messages_waits_for_no_replica, with_two_copies,
                                        bare_teardown),
        cmocka_unit_test_setup_teardown(a_slave_records_by_itself, as_slave, bare_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
