/* Lanes: each message goes to one group, and whatever a lane leaves reaches its base group. */
#include "broker/admin/balance.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/group_position.h"
#include "broker/admin/message_delivery.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard_consumers.h"
#include "broker/lane/lanes_int.h"
#include "broker/loop/read_hold.h"
#include "broker/mirror/mirror_offsets.h"
#include "broker/offset/group_start.h"
#include "broker/offset/offsets.h"
#include "broker/pop/pop.h"
#include "broker/pull/pull.h"
#include "broker/send/send_back.h"
#include "model/lane.h"
#include "model/mirrored.h"
#include "store/deletion.h"

#include "unit/service/bare_send.h"

#define T       STR_LIT("T")
#define BLUE    "env\1blue\2"
#define BY_BLUE "+lane.of=base,+lane.property=env,+lane.value=blue"

static struct refusal no;

/* ---- administrators ---- */

static bool update(struct group_config c, const char *attributes)
{
    struct kv_pair pairs[8];
    struct str rest = str_from(attributes), pair;
    for (c.attributes = pairs; rest.len && str_split(&rest, ',', &pair); c.attribute_count++) {
        str_split(&pair, '=', &pairs[c.attribute_count].key);
        pairs[c.attribute_count].value = pair;
    }
    return groups_update(bare.b, &bare_caller, &c, 1, &no);
}

static void set(const char *group, const char *attributes)
{
    if (!update(GROUP_CONFIG_DEFAULT(str_from(group)), attributes))
        fail_msg("%s", no.text);
}

#define expect_refused(call, words)                                                                                    \
    do {                                                                                                               \
        assert_false(call);                                                                                            \
        if (strstr(no.text, words) == NULL)                                                                            \
            fail_msg("the reason is: %s", no.text);                                                                    \
    } while (0)
#define expect_not_set(group, attributes, words)                                                                       \
    expect_refused(update(GROUP_CONFIG_DEFAULT(STR_LIT(group)), attributes), words)

static bool remove_group(const char *name)
{
    return groups_remove(bare.b, &bare_caller, (struct str[]){str_from(name)}, 1, true, &no);
}

static bool remove_topic(const char *name)
{
    return topics_remove(bare.b, &bare_caller, (struct str[]){str_from(name)}, 1, &no);
}

/* Lets the thread "lanes" see all that has happened, and act on what it has done then. */
static void settle(void)
{
    struct lanes *l = bare.b->lanes;
    uint64_t enough = atomic_load(&l->steps) + 4;
    AWAIT((repeater_wake(&l->repeater), atomic_load(&l->steps) >= enough));
}

static void pass_seconds(int64_t seconds)
{
    clock_forward(seconds * 1000);
    settle();
}

static void send_one(const char *body, const char *properties)
{
    bare_put(bare_topic("T"), body, properties);
}

/* ---- consumers ---- */

static struct {
    struct pull_op pull;
    struct pull_args pull_args;
    struct pop_op pop;
    struct pop_args pop_args;
    bool done;
    char bodies[4000]; /* each with a space behind it */
    int64_t next, log_offset;
    int32_t attempts;
    char retry_topic[20];
} got;

static void add_bodies(struct str records)
{
    struct msg_view v;
    for (; records.len; records = str_skip(records, v.size)) {
        size_t n = strlen(got.bodies);
        assert_int_equal(msg_decode((const uint8_t *)records.ptr, records.len, &v), MSG_OK);
        snprintf(got.bodies + n, sizeof got.bodies - n, "%.*s ", STR_ARG(v.m.body));
        struct str from = msg_property(v.m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
        snprintf(got.retry_topic, sizeof got.retry_topic, "%.*s", (int)from.len, from.len ? from.ptr : "");
        got.log_offset = v.m.physical_offset;
        got.attempts = v.m.reconsume_times;
    }
}

static void pulled(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    for (uint32_t i = 0; i < r->range_count; i++)
        add_bodies(str_make(r->ranges[i].map, r->ranges[i].len));
    got.next = r->next_offset;
    got.done = true;
}

static bool pull_is_alive(struct pull_op *op)
{
    return true;
}

static void start_pull(struct broker_loop *bl, void *arg)
{
    static const struct pull_face face = {pulled, pull_is_alive};
    got.pull = (struct pull_op){.face = &face};
    got.done = false;
    if (!pull_start(bl, &bare_caller, &got.pull_args, &got.pull, &no))
        fail_msg("%s", no.text);
}

static int64_t offset_of(const char *group, const char *topic)
{
    int64_t offset;
    assert_true(consumer_offset_get(bare.b, &bare_caller,
                                    &(struct offset_place){.group = str_from(group), .topic = str_from(topic)}, true,
                                    &offset, &no));
    return offset;
}

/* Pulls to the end without committing. */
static const char *pull_from(const char *group, const char *topic, int64_t offset, const char *tags)
{
    got.bodies[0] = '\0';
    got.next = offset;
    do {
        got.pull_args = (struct pull_args){.group = str_from(group),
                                           .topic = str_from(topic),
                                           .offset = got.next,
                                           .has_expression = true,
                                           .expression = str_from(tags)};
        on_loop(start_pull, NULL);
        if (!got.done)
            clock_forward(2100); /* it pauses at a message that it may neither get nor pass */
        TURN_UNTIL(got.done);
        assert_true(got.done);
    } while (got.next > got.pull_args.offset);
    return got.bodies;
}

static const char *consume_tags(const char *group, const char *topic, const char *tags)
{
    bare_topic(topic);
    pull_from(group, topic, offset_of(group, topic), tags);
    offset_commit(bare.b->offsets, str_from(group), str_from(topic), 0, got.next);
    return got.bodies;
}

static const char *consume(const char *group)
{
    return consume_tags(group, "T", "*");
}

static const char *handed_over(void)
{
    return consume_tags("base", "%RETRY%base", "*");
}

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    for (uint32_t i = 0; i < r->found_count; i++)
        add_bodies(r->found[i].records);
    got.done = true;
}

static bool pop_is_alive(struct pop_op *op)
{
    return true;
}

static void start_pop(struct broker_loop *bl, void *arg)
{
    static const struct pop_face face = {popped, pop_is_alive};
    got.pop = (struct pop_op){.face = &face};
    if (!pop_start(bl, &bare_caller, &got.pop_args, &got.pop, &no))
        fail_msg("%s", no.text);
}

static const char *pop_tags(const char *group, int64_t invisible_s, const char *tags)
{
    got.pop_args = (struct pop_args){.topic = T,
                                     .group = str_from(group),
                                     .queue_id = -1,
                                     .max_count = 32,
                                     .invisible_ms = invisible_s * 1000,
                                     .expression = str_from(tags)};
    got.bodies[0] = '\0';
    got.done = false;
    on_loop(start_pop, NULL);
    TURN_UNTIL(got.done);
    return got.bodies;
}

static const char *pop_for(const char *group, int64_t invisible_s)
{
    return pop_tags(group, invisible_s, "*");
}

static struct consumer_client member(void)
{
    return (struct consumer_client){.client_id = STR_LIT("c"), .last_update_ms = clock_wall_ms() + 86400000};
}

static void join(const char *group, enum message_model model, const char *retry_topic)
{
    const struct consumer_client one = member();
    const struct consumer_group_info info = {CONSUME_PASSIVELY, model, STR_LIT("CONSUME_FROM_LAST_OFFSET")};
    const struct subscription_data topics[] = {{.topic = T, .expression = STR_LIT("*")},
                                               {.topic = str_from(retry_topic), .expression = STR_LIT("*")}};
    consumer_register(bare.b->consumers, str_from(group), &one, &info, topics, 1 + (*retry_topic != '\0'), true);
}

static void leave(const char *group)
{
    consumer_unregister(bare.b->consumers, str_from(group), member().client_id, member().conn);
}

static void fail_last(const char *group, int32_t delay_level)
{
    const struct send_back_args a = {.group = str_from(group),
                                     .physical_offset = got.log_offset,
                                     .delay_level = delay_level,
                                     .max_reconsume_times = -1};
    assert_true(send_back(bare.b, &bare_caller, &a, &no));
}

/* ---- steps that most tests share ---- */

static void start_base(void)
{
    join("base", MODEL_CLUSTERING, "%RETRY%base");
    consume("base");
}

static void open_lane(const char *lane, const char *attributes)
{
    set(lane, attributes);
    consume(lane);
    settle();
}

static int setup(void **state)
{
    bare_start((const char *const[]){"mappedFileSizeCommitLog", "65536", NULL});
    bare_topic("T");
    set("base", "");
    return 0;
}

/* The base group has passed "b", which the lane has not read. */
static void leave_one_unread(void)
{
    open_lane("blue", BY_BLUE);
    start_base();
    send_one("a", "");
    send_one("b", BLUE);
    assert_string_equal(consume("base"), "a ");
}

static void restart(void)
{
    bare_close();
    bare_open();
}

static void expect_other_lane(const char *group, int64_t offset, const char *other)
{
    struct arena a = {0};
    struct delivery_facts d;
    assert_true(
        message_delivery(bare.b, &bare_caller, &(struct delivery_args){str_from(group), T, 0, offset}, &a, &d, &no));
    assert_true(str_eqz(d.other_lane, other));
    arena_free(&a);
}

/* ---- tests ---- */

static void each_message_goes_to_one_group(void **state)
{
    set("blue", BY_BLUE);
    start_base();
    send_one("early", BLUE);
    open_lane("blue", "");
    open_lane("any", "+lane.of=base,+lane.percent=100,+lane.property=team,+lane.value=x");
    send_one("plain", "env\1green\2");
    send_one("blue", BLUE);
    send_one("both", BLUE "team\1x\2");
    assert_string_equal(consume("blue"), "blue ");
    assert_string_equal(consume("any"), "both ");
    assert_string_equal(consume("base"), "early plain ");
    assert_string_equal(pull_from("blue", "T", 0, "*"), "blue ");
    assert_string_equal(consume("other"), "early plain blue both ");
}

static size_t words(const char *text)
{
    size_t n = 0;
    for (; *text; text++)
        n += *text == ' ';
    return n;
}

static void a_percentage_goes_by_key(void **state)
{
    char text[40];
    open_lane("one", "+lane.of=base,+lane.percent=20");
    open_lane("two", "+lane.of=base,+lane.percent=20");
    start_base();
    for (int i = 0; i < 1000; i++) {
        snprintf(text, sizeof text, "KEYS\1order%d other%d\2", i / 2, i);
        send_one(i % 2 ? "2" : "1", text);
    }
    size_t one = words(consume("one"));
    for (size_t i = 0; i < one; i++)
        assert_int_equal(got.bodies[2 * i], i % 2 ? '2' : '1');
    size_t two = words(consume("two"));
    assert_in_range(one, 150, 250);
    assert_in_range(two, 110, 210);
    assert_int_equal(one + two + words(consume("base")), 1000);
}

static void an_idle_lane_leaves_its_messages_to_the_base_group(void **state)
{
    leave_one_unread();
    pass_seconds(50);
    assert_string_equal(handed_over(), "");
    pass_seconds(11);
    send_one("c", BLUE);
    assert_string_equal(handed_over(), "b ");
    assert_int_equal(got.attempts, 0);
    assert_string_equal(got.retry_topic, "T");
    assert_string_equal(consume("base"), "c ");
    assert_string_equal(pull_from("blue", "T", 0, "*"), ""); /* a member with an old offset */
    settle();
    send_one("d", BLUE);
    assert_string_equal(consume("blue"), "d ");
    assert_string_equal(consume("base"), "");
    assert_string_equal(handed_over(), "");
    assert_string_equal(pull_from("base", "T", 0, "*"), "a b c "); /* as after a reset */
}

static void a_connected_member_keeps_it_open(void **state)
{
    join("blue", MODEL_CLUSTERING, "%RETRY%blue");
    leave_one_unread();
    pass_seconds(100);
    assert_string_equal(handed_over(), "");
    leave("blue");
    pass_seconds(61);
    assert_string_equal(handed_over(), "b ");
}

static void a_pop_that_waits_counts_as_a_member(void **state)
{
    set("blue", BY_BLUE ",+lane.idle=5");
    start_base();
    got.pop_args = (struct pop_args){
        .topic = T, .group = STR_LIT("blue"), .queue_id = -1, .max_count = 1, .invisible_ms = 9000, .poll_ms = 30000};
    on_loop(start_pop, NULL);
    settle();
    pass_seconds(25);
    assert_true(lane_has_messages(bare.b->lanes, STR_LIT("blue"), T));
    got.done = false;
    clock_forward(5000);
    TURN_UNTIL(got.done);
    pass_seconds(6);
    assert_false(lane_has_messages(bare.b->lanes, STR_LIT("blue"), T));
}

static void retries_follow_when_they_are_due(void **state)
{
    leave_one_unread();
    assert_string_equal(consume("blue"), "b ");
    fail_last("blue", 6); /* 2 min */
    pass_seconds(61);
    assert_string_equal(handed_over(), "");
    pass_seconds(61);
    AWAIT(bare_count("%RETRY%base", 0) == 1);
    assert_string_equal(handed_over(), "b ");
    assert_int_equal(got.attempts, 1);
}

static void popped_messages_reach_a_base_group_that_pulls(void **state)
{
    set("blue", BY_BLUE);
    pop_for("blue", 100);
    settle();
    start_base();
    send_one("b", BLUE);
    assert_string_equal(pop_for("blue", 100), "b ");
    assert_string_equal(consume("base"), "");
    pass_seconds(110);
    AWAIT(bare_count("%RETRY%base", 0) == 1);
    assert_string_equal(handed_over(), "b ");
    assert_string_equal(got.retry_topic, "T");
}

static void pulled_messages_reach_a_base_group_that_pops(void **state)
{
    open_lane("blue", BY_BLUE);
    pop_for("base", 9000);
    send_one("failed", BLUE);
    consume("blue");
    fail_last("blue", 1);
    send_one("a", "");
    send_one("unread", BLUE);
    assert_string_equal(pop_for("base", 9000), "a ");
    pass_seconds(61);
    AWAIT(bare_count("%RETRY%blue", 0) == 1);
    size_t length = 0;
    AWAIT((length += strlen(pop_for("base", 9000))) >= strlen("failed unread "));
    assert_int_equal(bare_count("%RETRY%base+T", 0), 2);
}

static void a_base_group_that_pulled_may_come_back_with_pops(void **state)
{
    leave_one_unread();
    leave("base");
    pass_seconds(61);
    assert_true(own_trouble_lasts(bare.b, TROUBLE_LANE_WAITS));
    AWAIT(*pop_for("base", 9000));
    assert_string_equal(got.bodies, "b ");
}

static void a_base_group_that_popped_may_come_back_with_pulls(void **state)
{
    open_lane("blue", BY_BLUE);
    pop_for("base", 9000);
    send_one("failed", BLUE);
    consume("blue");
    fail_last("blue", 1);
    send_one("unread", BLUE);
    assert_string_equal(pop_for("base", 9000), "");
    pass_seconds(61);
    AWAIT(bare_count("%RETRY%blue", 0) == 1);
    settle();
    start_base();
    settle();
    assert_int_equal(strlen(handed_over()), strlen("failed unread "));
}

static void what_was_handed_over_follows_a_change_between_pulls_and_pops(void **state)
{
    leave_one_unread();
    pass_seconds(61);
    assert_int_equal(bare_count("%RETRY%base", 0), 1);
    leave("base");
    AWAIT(*pop_for("base", 20));
    assert_string_equal(got.bodies, "b ");
    pass_seconds(22);
    AWAIT(bare_count("%RETRY%base+T", 0) == 2);
    AWAIT(offset_of("base", "%RETRY%base") == 1); /* until the copy is confirmed, a pull gets the original */
    start_base();
    AWAIT((clock_forward(10), *handed_over()));
    assert_string_equal(got.bodies, "b ");
    assert_string_equal(got.retry_topic, "T");
    assert_int_equal(bare_count("%RETRY%base", 0), 2);
    AWAIT(offset_of("base", "%RETRY%base+T") == 2);
    assert_string_equal(pop_for("base", 9000), "");
}

static void a_retry_of_another_topic_does_not_hold_that_up(void **state)
{
    leave_one_unread();
    bare_put(bare_topic("%RETRY%base"), "other", "RETRY_TOPIC\1U\2");
    pass_seconds(61);
    assert_int_equal(bare_count("%RETRY%base", 0), 2);
    leave("base");
    AWAIT(*pop_for("base", 9000));
    assert_string_equal(got.bodies, "b ");
    settle();
    assert_int_equal(bare_count("%RETRY%base", 0), 3); /* it has moved once */
    AWAIT(offset_of("base", "%RETRY%base") == 2);
    start_base();
    assert_string_equal(handed_over(), "other ");
    assert_string_equal(got.retry_topic, "U");
}

static void a_lane_s_retries_of_another_topic_do_not_hold_up_the_rest(void **state)
{
    enum { OTHERS = 1500 }; /* more than one step looks at */
    open_lane("blue", BY_BLUE);
    for (int i = 0; i < OTHERS; i++)
        bare_put(bare_topic("%RETRY%blue"), "u", "RETRY_TOPIC\1U\2");
    bare_put(bare_topic("%RETRY%blue"), "b", "RETRY_TOPIC\1T\2");
    pass_seconds(61);
    assert_int_equal(bare_count("%RETRY%blue", 0), OTHERS + 1); /* none can go, so none moves */
    AWAIT((repeater_wake(&bare.b->lanes->repeater), *pop_for("base", 9000)));
    assert_string_equal(got.bodies, "b ");
    settle();
    assert_int_equal(bare_count("%RETRY%blue", 0), 2 * OTHERS + 1);
    assert_true(own_trouble_lasts(bare.b, TROUBLE_LANE_WAITS));
    start_base();
    settle();
    assert_int_equal(words(handed_over()), OTHERS);
    assert_string_equal(got.retry_topic, "U");
}

static void each_group_keeps_its_subscription(void **state)
{
    set("blue", BY_BLUE);
    consume_tags("blue", "T", "A || C");
    settle();
    join("base", MODEL_CLUSTERING, "%RETRY%base");
    send_one("a", BLUE "TAGS\1A\2");
    send_one("b", BLUE "TAGS\1B\2");
    send_one("c", BLUE "TAGS\1C\2");
    bare_put(bare_topic("U"), "u", BLUE);
    assert_string_equal(consume_tags("base", "T", "A || B"), "b ");
    assert_string_equal(consume_tags("base", "U", "*"), "u ");
    assert_string_equal(consume_tags("blue", "T", "D"), ""); /* the next version wants none of them */
    settle();
    pass_seconds(11);
    assert_string_equal(handed_over(), "a ");
}

static void a_narrower_subscription_does_not_pass_retries(void **state)
{
    set("blue", BY_BLUE ",+lane.idle=1000");
    pop_for("blue", 20);
    settle();
    start_base();
    send_one("a", BLUE "TAGS\1A\2");
    assert_string_equal(pop_for("blue", 20), "a ");
    assert_string_equal(consume("base"), "");
    pass_seconds(22);
    AWAIT(bare_count("%RETRY%blue+T", 0) == 1);
    assert_string_equal(pop_tags("blue", 20, "B"), "");
    settle();
    assert_string_equal(handed_over(), "a ");
}

static void a_group_that_becomes_a_lane_has_its_backlog_recorded(void **state)
{
    consume("blue");
    send_one("a", "");
    set("blue", BY_BLUE);
    settle();
    assert_int_equal(discard_missed(bare.b, STR_LIT("blue"), T, 0, 1).discarded, 1);
}

static int64_t wake_lanes(void *unused)
{
    repeater_wake(&bare.b->lanes->repeater);
    return 1;
}

/* With so many queues the thread "lanes" finds the new lane while its backlog is being recorded. */
static void the_backlog_is_recorded_before_the_offsets_move(void **state)
{
    enum { TOPICS = 200, GROUPS = 4 };
    char topic[16], group[16];
    struct repeater waker;
    for (int t = 0; t < TOPICS; t++) {
        snprintf(topic, sizeof topic, "T%d", t);
        bare_put(bare_topic(topic), "a", "");
    }
    repeater_init(&waker);
    assert_int_equal(repeater_start(&waker, "waker", wake_lanes, NULL, &(struct err){0}), 0);
    int64_t recorded = 0;
    for (int g = 0; g < GROUPS; g++) {
        snprintf(group, sizeof group, "lane%d", g);
        for (int t = 0; t < TOPICS; t++) {
            snprintf(topic, sizeof topic, "T%d", t);
            offset_commit(bare.b->offsets, str_from(group), str_from(topic), 0, 0);
        }
        set(group, "+lane.of=base,+lane.percent=1");
        for (int t = 0; t < TOPICS; t++) {
            snprintf(topic, sizeof topic, "T%d", t);
            recorded += discard_missed(bare.b, str_from(group), str_from(topic), 0, 1).discarded;
        }
    }
    repeater_free(&waker);
    assert_int_equal(recorded, TOPICS * GROUPS);
}

static void a_base_group_pays_only_for_what_it_gets(void **state)
{
    set("base", "+consume.rate=1/min");
    open_lane("blue", BY_BLUE);
    pop_for("base", 9000);
    for (int i = 0; i < 3; i++)
        send_one("b", BLUE);
    send_one("a", "");
    assert_string_equal(pop_for("base", 9000), "a "); /* what it passes costs nothing */
    offset_commit(bare.b->offsets, STR_LIT("blue"), T, 0, 3);
    send_one("c", BLUE);
    send_one("d", BLUE);
    pass_seconds(61);
    AWAIT(*pop_for("base", 9000));
    assert_string_equal(got.bodies, "c ");
    assert_string_equal(pop_for("base", 9000), "");
    pass_seconds(61);
    assert_string_equal(pop_for("base", 9000), "d ");
}

static void a_lane_pays_the_rate_of_its_base_group(void **state)
{
    set("base", "+consume.rate=1/min");
    open_lane("blue", BY_BLUE ",+lane.idle=1000");
    pop_for("base", 9000);
    send_one("b", BLUE);
    send_one("c", BLUE);
    send_one("a", "");
    assert_string_equal(pop_for("blue", 9000), "b ");
    assert_string_equal(pop_for("blue", 9000), "");
    assert_string_equal(pop_for("base", 9000), "");
    assert_int_equal(group_held_by(bare.b, STR_LIT("blue")), HOLD_RATE);
    pass_seconds(61);
    assert_string_equal(pop_for("blue", 9000), "c ");
}

static void a_lane_also_keeps_its_own_rate(void **state)
{
    set("base", "+consume.rate=1000");
    open_lane("blue", BY_BLUE ",+lane.idle=1000,+consume.rate=1/min");
    send_one("b", BLUE);
    send_one("c", BLUE);
    assert_string_equal(pop_for("blue", 9000), "b ");
    pass_seconds(5);
    assert_string_equal(pop_for("blue", 9000), "");
    pass_seconds(56);
    assert_string_equal(pop_for("blue", 9000), "c ");
}

static void expect_paused(struct broker_loop *bl, void *arg)
{
    got.pull = (struct pull_op){0};
    got.pop = (struct pop_op){0};
    expect_refused(pull_start(bl, &bare_caller, &got.pull_args, &got.pull, &no), "its base group base is paused");
    expect_refused(pop_start(bl, &bare_caller, &got.pop_args, &got.pop, &no), "its base group base is paused");
}

static void a_paused_base_group_pauses_its_lanes(void **state)
{
    struct group_config paused = GROUP_CONFIG_DEFAULT(STR_LIT("base"));
    paused.consume_enable = false;
    leave_one_unread();
    assert_true(update(paused, ""));
    got.pull_args = (struct pull_args){.group = STR_LIT("blue"), .topic = T};
    got.pop_args =
        (struct pop_args){.topic = T, .group = STR_LIT("blue"), .queue_id = -1, .max_count = 1, .invisible_ms = 9000};
    on_loop(expect_paused, NULL);
    set("base", "");
    assert_string_equal(consume("blue"), "b ");
}

static void a_lane_at_zero_gives_its_retries_back(void **state)
{
    const struct offset_place retries = {.group = STR_LIT("blue"), .topic = STR_LIT("%RETRY%blue")};
    join("blue", MODEL_CLUSTERING, "%RETRY%blue");
    leave_one_unread();
    consume("blue");
    fail_last("blue", 1);
    pass_seconds(2);
    AWAIT(bare_count("%RETRY%blue", 0) == 1);
    set("blue", "+lane.percent=0");
    settle();
    assert_string_equal(pull_from("blue", "%RETRY%blue", 0, "*"), "");
    assert_int_equal(got.next, 0);
    assert_string_equal(handed_over(), ""); /* members may still commit */
    pass_seconds(11);
    assert_string_equal(handed_over(), "b ");
    assert_string_equal(pull_from("blue", "%RETRY%blue", 0, "*"), "");
    assert_int_equal(got.next, 1);
    assert_true(consumer_offset_update(bare.b, &bare_caller, &retries, 0, &no)); /* a member that hangs */
    settle();
    assert_string_equal(handed_over(), "");
}

static void a_lane_at_zero_gives_back_the_retries_of_pops(void **state)
{
    set("blue", BY_BLUE ",+lane.idle=1000");
    pop_for("blue", 20);
    settle();
    start_base();
    send_one("b", BLUE);
    assert_string_equal(pop_for("blue", 20), "b ");
    set("blue", "+lane.percent=0");
    settle();
    pass_seconds(22);
    AWAIT(bare_count("%RETRY%base", 0) == 1);
    assert_string_equal(pop_for("blue", 20), "");
    assert_string_equal(handed_over(), "b ");
}

static void leave_one_dead(void)
{
    leave_one_unread();
    consume("blue");
    fail_last("blue", -1);
    settle();
    assert_int_equal(bare_count("%DLQ%blue", 0), 1);
}

static void dead_letters_go_back_when_the_lane_closes(void **state)
{
    leave_one_dead();
    assert_string_equal(handed_over(), "");
    assert_false(lane_is_empty(bare.b, STR_LIT("blue")));
    assert_int_equal(lanes_hold(bare.b, STR_LIT("base"), STR_NULL), 1);
    set("blue", "+lane.percent=0");
    settle();
    assert_string_equal(handed_over(), "b ");
    assert_int_equal(got.attempts, 0);
    assert_string_equal(got.retry_topic, "T");
    set("blue", "+lane.percent=100");
    consume("blue");
    settle();
    send_one("c", BLUE);
    assert_string_equal(consume("blue"), "c ");
    fail_last("blue", -1);
    restart();
    start_base();
    pass_seconds(61);
    assert_string_equal(handed_over(), "c ");
    assert_int_equal(lanes_hold(bare.b, STR_LIT("base"), STR_NULL), 0);
}

static void what_goes_back_is_no_send_without_waiting(void **state)
{
    struct buf record = {0};
    leave_one_dead();
    set("blue", "+lane.percent=0");
    settle();
    assert_true(str_eqz(msg_property(bare_stored("%DLQ%blue", 0, 0, &record).properties, STR_LIT("WAIT")), "false"));
    assert_true(str_is_null(msg_property(bare_stored("%RETRY%base", 0, 0, &record).properties, STR_LIT("WAIT"))));
    buf_free(&record);
}

static void dead_letters_of_pops_reach_a_base_group_that_pops(void **state)
{
    open_lane("blue", BY_BLUE);
    pop_for("base", 9000);
    bare_put(bare_topic("%DLQ%blue"), "gone", "RETRY_TOPIC\1U\2");
    bare_put(bare_topic("%DLQ%blue"), "b", "RETRY_TOPIC\1%RETRY%blue_T\2");
    set("blue", "+lane.percent=0");
    AWAIT(*pop_for("base", 9000));
    assert_string_equal(got.bodies, "b ");
    assert_string_equal(pull_from("other", "%DLQ%base", 0, "*"), "gone "); /* its topic is not here any more */
}

static void a_deleted_lane_leaves_dead_letters_to_a_stopped_base_group(void **state)
{
    leave_one_dead();
    leave("base");
    assert_true(remove_group("blue"));
    settle();
    assert_true(remove_topic("%DLQ%blue"));
    assert_string_equal(pull_from("other", "%DLQ%base", 0, "*"), "b ");
    assert_string_equal(got.retry_topic, "T");
}

static void dead_letters_are_not_deleted_with_their_lane(void **state)
{
    leave_one_dead();
    lanes_stop(bare.b->lanes);
    group_delete(bare.b->groups, STR_LIT("blue"));
    expect_refused(remove_topic("%DLQ%blue"), "still has messages");
    lanes_step(bare.b->lanes);
    assert_true(remove_topic("%DLQ%blue"));
    assert_string_equal(handed_over(), "b ");
    struct arena a = {0};
    struct group_config *config;
    expect_refused(group_config_get(bare.b, &bare_caller, STR_LIT("blue"), true, &a, &config, &no), LANE_WAS_DELETED);
    arena_free(&a);
}

static void a_group_that_becomes_a_lane_keeps_its_dead_letters(void **state)
{
    start_base();
    bare_put(bare_topic("%DLQ%blue"), "own", "RETRY_TOPIC\1T\2");
    set("blue", "+lane.of=base,+lane.percent=0");
    bare_put(bare_topic("%DLQ%blue"), "borrowed", "RETRY_TOPIC\1T\2");
    settle();
    assert_string_equal(handed_over(), "borrowed ");
}

static void reset_base(void)
{
    struct arena a = {0};
    struct queue_offset *queues;
    size_t n;
    const struct reset_args reset = {.group = STR_LIT("base"), .topic = T, .offset = -1, .queue_id = -1};
    if (!offsets_reset(bare.b, &bare_caller, &reset, &a, &queues, &n, &no))
        fail_msg("%s", no.text);
    offset_drop_reset(bare.b->offsets, reset.group, T, 0); /* as its next pull would */
    arena_free(&a);
}

static void a_reset_repeats_the_messages_of_a_closed_lane(void **state)
{
    open_lane("blue", BY_BLUE);
    start_base();
    send_one("a", "");
    send_one("b", BLUE);
    assert_string_equal(consume("blue"), "b ");
    pass_seconds(61);
    assert_string_equal(pull_from("base", "T", 0, "*"), "a "); /* it has not committed beyond the range */
    reset_base();
    assert_string_equal(pull_from("base", "T", 0, "*"), "a b ");
}

static void a_reset_repeats_the_messages_of_an_open_lane(void **state)
{
    leave_one_unread();
    consume("blue");
    reset_base();
    send_one("c", BLUE);
    assert_string_equal(pull_from("base", "T", 0, "*"), "a b ");
    restart();
    join("base", MODEL_CLUSTERING, "%RETRY%base");
    assert_string_equal(pull_from("base", "T", 0, "*"), "a b ");
    assert_string_equal(consume("blue"), "c ");
}

static struct group_position position_of_blue(void)
{
    return group_position_now(bare.b, STR_LIT("blue"), T, 0);
}

static void the_lag_of_a_lane_counts_only_its_messages(void **state)
{
    leave_one_unread();
    send_one("c", "");
    struct group_position p = position_of_blue();
    assert_int_equal(p.lag.messages, 1);
    assert_int_equal(p.lag.ready, 1);
    assert_int_equal(p.oldest, 1);
    assert_int_equal(p.at.consumed, 0);
    assert_string_equal(pull_from("blue", "T", 0, "*"), "b ");
    send_one("d", "");
    send_one("e", BLUE);
    p = position_of_blue();
    assert_int_equal(p.lag.in_flight, 1);
    assert_int_equal(p.lag.ready, 1);
    for (int i = 0; i < 4000; i++) /* more than are read */
        send_one("f", i % 10 ? "" : BLUE);
    assert_in_range(position_of_blue().lag.messages, 380, 420);
    pass_seconds(61);
    lanes_stop(bare.b->lanes);
    send_one("g", BLUE);
    assert_int_equal(position_of_blue().lag.messages, 0);
}

static void a_base_group_begins_where_its_lane_has(void **state)
{
    send_one("before", "");
    clock_forward(1000);
    open_lane("blue", BY_BLUE);
    send_one("a", "");
    send_one("b", BLUE);
    send_one("c", "");
    assert_true(own_trouble_lasts(bare.b, TROUBLE_LANE_ALONE));
    assert_false(offset_exists(bare.b->offsets, STR_LIT("base"), T));
    clock_forward(1000);
    restart();
    assert_int_equal(group_start_offset(bare.b, STR_LIT("base"), store_queue(bare.b->store, T, 0, false)), 1);
    start_base();
    settle();
    assert_false(own_trouble_lasts(bare.b, TROUBLE_LANE_ALONE));
}

static void a_record_of_release_0_2_0_is_read(void **state)
{
    const struct store_msg record = {
        .m = {.topic = STR_LIT(LANE_TOPIC),
              .body = STR_LIT("{\"ranges\":[{\"lane\":\"blue\",\"base\":\"base\",\"topic\":\"T\",\"from\":-1,"
                              "\"to\":9223372036854775807,\"property\":\"env\",\"value\":\"blue\",\"percent\":100,"
                              "\"finished\":false,\"passed\":false}]}"),
              .born_host.addr_len = 4,
              .store_host.addr_len = 4},
        .queue = store_queue(bare.b->store, STR_LIT(LANE_TOPIC), 0, true)};
    set("blue", BY_BLUE);
    start_base();
    assert_int_equal(store_put(bare.b->store, &record, NULL), PUT_OK);
    settle();
    send_one("a", "");
    send_one("b", BLUE);
    assert_string_equal(consume("base"), "a ");
    assert_string_equal(consume("blue"), "b ");
}

static void the_thread_rests_when_nothing_is_left(void **state)
{
    struct lanes *l = bare.b->lanes;
    leave_one_unread();
    consume("blue");
    fail_last("blue", 6); /* 2 min */
    pass_seconds(61);
    AWAIT(lane_count_delayed(bare.b, STR_LIT("%RETRY%blue")) == 1); /* another thread counts them */
    lanes_stop(l);
    assert_in_range(lanes_step(l), 1, 1000);
    clock_forward(61000);
    AWAIT(bare_count("%RETRY%blue", 0) == 1 && lanes_step(l) > 1000);
    assert_true(lanes_step(l) >= 10000);
    assert_string_equal(handed_over(), "b ");
}

static void a_new_rule_lets_members_finish_first(void **state)
{
    leave_one_unread();
    set("blue", BY_BLUE); /* the same */
    set("blue", "+lane.value=green");
    settle();
    send_one("c", BLUE);
    send_one("d", "env\1green\2");
    assert_string_equal(consume("blue"), "b d ");
    send_one("e", "env\1green\2");
    set("blue", "+lane.percent=0");
    settle();
    assert_string_equal(handed_over(), "");
    pass_seconds(11);
    assert_string_equal(handed_over(), "e ");
    assert_string_equal(consume("base"), "c ");
}

static void a_restart_keeps_it_open_until_members_can_be_back(void **state)
{
    leave_one_unread();
    set("blue", "+lane.idle=1");
    for (int i = 0; i < 3000; i++) /* its record is in the newest log file */
        bare_put(bare_topic("U"), "0123456789", "");
    restart();
    start_base();
    pass_seconds(20);
    send_one("c", BLUE);
    assert_string_equal(consume("base"), "");
    assert_true(bare.b->lanes->ranges.log_end > store_log_end(bare.b->store) - 65536);
    pass_seconds(11);
    assert_string_equal(handed_over(), "b c ");
}

static void messages_wait_until_the_base_group_reads(void **state)
{
    leave_one_unread();
    restart();
    pass_seconds(61);
    assert_true(own_trouble_lasts(bare.b, TROUBLE_LANE_WAITS));
    restart(); /* in the middle of the close */
    AWAIT(*pop_for("base", 9000));
    assert_string_equal(got.bodies, "b ");
    settle();
    assert_false(own_trouble_lasts(bare.b, TROUBLE_LANE_WAITS));
}

static void without_the_record_the_base_group_gets_all_in_doubt(void **state)
{
    leave_one_unread();
    const struct store_msg broken = {
        .m = {.topic = STR_LIT(LANE_TOPIC), .body = T, .born_host.addr_len = 4, .store_host.addr_len = 4},
        .queue = store_queue(bare.b->store, STR_LIT(LANE_TOPIC), 0, false)};
    assert_int_equal(store_put(bare.b->store, &broken, NULL), PUT_OK);
    settle();
    pass_seconds(11);
    assert_string_equal(handed_over(), "b ");
}

/* As on a replica whose log begins behind the last record. */
static void without_any_record_the_base_group_gets_all_in_doubt(void **state)
{
    struct err err;
    for (int i = 0; i < 3000; i++)
        bare_put(bare_topic("U"), "0123456789", "");
    clock_forward(INT64_C(2) * 3600 * 1000);
    assert_int_equal(store_update_conf(bare.b->store, STR_LIT("fileReservedTime"), STR_LIT("1"), &err), 0);
    store_clean_now(bare.b->store);
    AWAIT((clock_forward(100), store_log_begin(bare.b->store) > 0));
    leave_one_unread();
    lanes_stop(bare.b->lanes);
    assert_int_equal(store_delete(bare.b->store, DELETION_TOPIC, (struct str[]){STR_LIT(LANE_TOPIC)}, 1, &err), 0);
    restart();
    start_base();
    pass_seconds(61);
    assert_string_equal(handed_over(), "b ");
}

static void a_deleted_lane_gives_all_back(void **state)
{
    leave_one_unread();
    consume("blue");
    fail_last("blue", 6);
    send_one("c", BLUE);
    expect_refused(remove_group("base"), "has the lane blue");
    assert_true(remove_group("blue"));
    assert_string_equal(handed_over(), "c ");
    expect_refused(remove_topic("%RETRY%blue"), "still has messages");
    expect_not_set("blue", "", "was a lane");
    restart();
    assert_null(group_find(bare.b->groups, STR_LIT("blue"))); /* its clients would get all messages */
    start_base();
    pass_seconds(121);
    AWAIT(bare_count("%RETRY%base", 0) == 2);
    assert_string_equal(handed_over(), "b ");
    settle();
    assert_true(remove_topic("%RETRY%blue"));
    set("blue", "");
    send_one("d", BLUE);
    assert_string_equal(consume("blue"), "d ");
    assert_string_equal(consume("base"), "d ");
}

static void deleting_a_lane_repeats_none_of_its_retries(void **state)
{
    leave_one_unread();
    consume("blue");
    fail_last("blue", 1);
    pass_seconds(2);
    AWAIT(bare_count("%RETRY%blue", 0) == 1);
    assert_string_equal(consume_tags("blue", "%RETRY%blue", "*"), "b ");
    assert_true(remove_group("blue"));
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("blue"), STR_LIT("%RETRY%blue"), 0), -1);
    assert_true(lane_is_empty(bare.b, STR_LIT("blue")));
    settle();
    assert_string_equal(handed_over(), "");
    bare_put(bare_topic("%RETRY%blue"), "late", ""); /* a client whose request to send it back was refused */
    settle();
    assert_string_equal(handed_over(), "late ");
    assert_true(remove_topic("%RETRY%blue"));
}

static void a_base_group_that_is_created_again_gets_all(void **state)
{
    open_lane("blue", BY_BLUE);
    send_one("b", BLUE);
    assert_true(remove_group("blue"));
    assert_true(remove_group("base"));
    settle();
    set("base", "");
    join("base", MODEL_CLUSTERING, "%RETRY%base");
    assert_string_equal(pull_from("base", "T", 0, "*"), "b ");
    expect_other_lane("base", 0, "");
}

static void delete_the_topic_of_a_lane(void)
{
    leave_one_unread();
    consume("blue");
    assert_true(remove_topic("T"));
    settle();
}

/* The lane may open between the creation of the topic and its first message. Returns whether it has. */
static bool expect_new_topic_divided(void)
{
    send_one("c", BLUE);
    bool lane_has_first = strcmp(consume("blue"), "c ") == 0;
    settle();
    send_one("d", BLUE);
    assert_string_equal(pull_from("base", "T", 0, "*"), lane_has_first ? "" : "c ");
    pass_seconds(61);
    assert_string_equal(handed_over(), "d ");
    return lane_has_first;
}

static void a_topic_may_be_created_again(void **state)
{
    delete_the_topic_of_a_lane();
    expect_new_topic_divided();
}

static void a_lane_opens_for_a_topic_that_is_created_again(void **state)
{
    delete_the_topic_of_a_lane();
    bare_topic("T");
    settle();
    assert_true(expect_new_topic_divided());
}

static void a_base_group_that_reads_no_retries_gets_all(void **state)
{
    open_lane("blue", BY_BLUE);
    send_one("a", BLUE);
    assert_string_equal(consume("base"), "a "); /* without a heartbeat */
    assert_string_equal(consume("blue"), "a ");
    for (int broadcasts = 0; broadcasts < 2; broadcasts++) {
        join("base", broadcasts ? MODEL_BROADCASTING : MODEL_CLUSTERING, "");
        consume("base");
        settle();
        send_one("b", BLUE);
        assert_string_equal(consume("base"), "b ");
        assert_string_equal(consume("blue"), "");
        assert_true(own_trouble_lasts(bare.b, TROUBLE_LANE_CLOSED));
        leave("base");
    }
}

static void what_cannot_work_is_refused(void **state)
{
    struct group_config ordered = GROUP_CONFIG_DEFAULT(STR_LIT("ordered"));
    ordered.consume_orderly = true;
    expect_not_set("x", "+lane.percent=5", "need lane.of");
    expect_not_set("x", "+lane.of=base", "needs lane.property");
    expect_not_set("x", "+lane.of=base,+lane.property=env", "need each other");
    expect_not_set("x", "+lane.of=x,+lane.percent=5", "another group");
    expect_not_set("x", "+lane.of=base,+lane.percent=101", "not in range");
    expect_not_set("x", "+lane.of=TOOLS_CONSUMER,+lane.percent=5", "system group");
    expect_refused(update(ordered, BY_BLUE), "in order");
    assert_true(update(ordered, ""));
    expect_not_set("x", "+lane.of=ordered,+lane.percent=5", "in order");
    join("all", MODEL_BROADCASTING, "");
    expect_not_set("x", "+lane.of=all,+lane.percent=5", "broadcast");
    set("blue", BY_BLUE);
    expect_not_set("x", "+lane.of=blue,+lane.percent=5", "is a lane itself");
    expect_not_set("base", "+lane.of=y,+lane.percent=5", "has lanes itself");
    expect_not_set("blue", "+lane.of=y", "cannot be changed");
    expect_not_set("blue", "-lane.of", "cannot be changed");
    ordered.name = STR_LIT("base");
    expect_refused(update(ordered, ""), "cannot keep its lanes");
    struct arena a = {0};
    struct queue_offset *queues;
    size_t n;
    const struct reset_args reset = {.group = STR_LIT("blue"), .topic = T, .timestamp = -1, .queue_id = -1};
    expect_refused(offsets_reset(bare.b, &bare_caller, &reset, &a, &queues, &n, &no), "is a lane");
    expect_refused(offsets_clone(bare.b, &bare_caller, STR_LIT("base"), reset.group, T, true, &no), "is a lane");
    arena_free(&a);
}

static struct balance balance(void)
{
    struct balance b;
    assert_true(group_balance(bare.b, &bare_caller, STR_LIT("base"), STR_NULL, &b, &no));
    assert_int_equal(b.stored, b.consumed + b.in_work + b.retries + b.unread);
    return b;
}

static void the_tools_tell_who_has_a_message(void **state)
{
    leave_one_unread();
    expect_other_lane("base", 0, "");
    expect_other_lane("base", 1, "blue");
    expect_other_lane("blue", 0, "base");
    expect_other_lane("blue", 1, "");
    assert_int_equal(balance().in_lanes, 1);
    assert_int_equal(balance().consumed, 1);
    pass_seconds(61);
    assert_int_equal(balance().in_lanes, 0);
    assert_int_equal(balance().retries, 1);
    send_one("c", BLUE);
    settle();
    assert_int_equal(offset_of("blue", "T"), 3); /* a closed lane has no lag */
}

static int64_t mirrored_offset(void)
{
    struct arena a = {0};
    struct mirror_groups all;
    int64_t offset = -9;
    if (!mirror_offsets_get(bare.b, &bare_caller, T, OFFSETS_SAFE, &a, &all, &no))
        fail_msg("%s", no.text);
    for (size_t i = 0; i < all.row_count; i++)
        offset = str_eqz(all.rows[i].group, "base") ? all.rows[i].offsets[0].offset : offset;
    arena_free(&a);
    return offset;
}

static void the_other_region_gets_no_offset_beyond_a_lane(void **state)
{
    atomic_store(&bare_topic("T")->mirror_role, MIRROR_HOME);
    leave_one_unread();
    assert_int_equal(mirrored_offset(), 0);
    consume("blue");
    assert_int_equal(mirrored_offset(), 2);
    pass_seconds(61);
    send_one("c", BLUE);
    consume("base");
    assert_int_equal(mirrored_offset(), 3);
}

/* A forced switch lacks the retries of pulls. */
static void the_other_region_keeps_what_a_stopped_base_group_has_to_get(void **state)
{
    atomic_store(&bare_topic("T")->mirror_role, MIRROR_HOME);
    leave_one_unread();
    leave("base");
    pass_seconds(61);
    assert_int_equal(mirrored_offset(), 1);
    atomic_store(&bare_topic("T")->mirror_role, MIRROR_STANDBY); /* no consumer will come, so nothing waits for one */
    settle();
    assert_false(lane_has_messages(bare.b->lanes, STR_LIT("blue"), T));
}

/* Of T's three messages the lane had the second, which now waits in a retry topic of the base group. */
static void hand_over_one_of_a_mirrored_topic(const char *properties)
{
    atomic_store(&bare_topic("T")->mirror_role, MIRROR_HOME);
    open_lane("blue", BY_BLUE);
    start_base();
    send_one("a", "UNIQ_KEY\1A\2");
    send_one("b", properties);
    send_one("c", "UNIQ_KEY\1C\2");
    assert_string_equal(consume("base"), "a c ");
    pass_seconds(61);
    assert_int_equal(bare_count("%RETRY%base", 0), 1);
}

static void the_other_region_keeps_what_was_handed_over_until_it_is_consumed(void **state)
{
    hand_over_one_of_a_mirrored_topic(BLUE "UNIQ_KEY\1B\2");
    assert_int_equal(mirrored_offset(), 1);
    assert_string_equal(pull_from("base", "%RETRY%base", 0, "*"), "b "); /* not committed */
    assert_int_equal(mirrored_offset(), 1);
    assert_string_equal(handed_over(), "b ");
    bare_put(bare_topic("%RETRY%base"), "other", "RETRY_TOPIC\1U\2");
    assert_int_equal(mirrored_offset(), 3);
}

static void the_other_region_gets_no_offset_while_such_a_message_cannot_be_found(void **state)
{
    hand_over_one_of_a_mirrored_topic(BLUE);
    assert_int_equal(mirrored_offset(), OFFSET_UNKNOWN);
    assert_string_equal(handed_over(), "b ");
    assert_int_equal(mirrored_offset(), 3);
    bare_put(bare_topic("%RETRY%base"), "of any topic", "");
    assert_int_equal(mirrored_offset(), OFFSET_UNKNOWN);
}

static void the_other_region_keeps_it_when_the_lane_is_long_gone(void **state)
{
    char name[20];
    hand_over_one_of_a_mirrored_topic(BLUE "UNIQ_KEY\1B\2");
    assert_true(remove_group("blue"));
    set("other", "");
    for (int i = 0; i < 130; i++) { /* more ranges than are kept to explain */
        snprintf(name, sizeof name, "lane%d", i);
        set(name, "+lane.of=other,+lane.percent=1");
        consume(name);
    }
    settle();
    restart();
    atomic_store(&bare_topic("T")->mirror_role, MIRROR_HOME);
    assert_int_equal(mirrored_offset(), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_message_goes_to_one_group),
        TEST(a_percentage_goes_by_key),
        TEST(an_idle_lane_leaves_its_messages_to_the_base_group),
        TEST(a_connected_member_keeps_it_open),
        TEST(a_pop_that_waits_counts_as_a_member),
        TEST(retries_follow_when_they_are_due),
        TEST(popped_messages_reach_a_base_group_that_pulls),
        TEST(pulled_messages_reach_a_base_group_that_pops),
        TEST(a_base_group_that_pulled_may_come_back_with_pops),
        TEST(a_base_group_that_popped_may_come_back_with_pulls),
        TEST(what_was_handed_over_follows_a_change_between_pulls_and_pops),
        TEST(a_retry_of_another_topic_does_not_hold_that_up),
        TEST(a_lane_s_retries_of_another_topic_do_not_hold_up_the_rest),
        TEST(each_group_keeps_its_subscription),
        TEST(a_narrower_subscription_does_not_pass_retries),
        TEST(a_group_that_becomes_a_lane_has_its_backlog_recorded),
        TEST(the_backlog_is_recorded_before_the_offsets_move),
        TEST(a_base_group_pays_only_for_what_it_gets),
        TEST(a_lane_pays_the_rate_of_its_base_group),
        TEST(a_lane_also_keeps_its_own_rate),
        TEST(a_paused_base_group_pauses_its_lanes),
        TEST(a_lane_at_zero_gives_its_retries_back),
        TEST(a_lane_at_zero_gives_back_the_retries_of_pops),
        TEST(dead_letters_go_back_when_the_lane_closes),
        TEST(what_goes_back_is_no_send_without_waiting),
        TEST(dead_letters_of_pops_reach_a_base_group_that_pops),
        TEST(a_deleted_lane_leaves_dead_letters_to_a_stopped_base_group),
        TEST(dead_letters_are_not_deleted_with_their_lane),
        TEST(a_group_that_becomes_a_lane_keeps_its_dead_letters),
        TEST(a_reset_repeats_the_messages_of_a_closed_lane),
        TEST(a_reset_repeats_the_messages_of_an_open_lane),
        TEST(the_lag_of_a_lane_counts_only_its_messages),
        TEST(a_base_group_begins_where_its_lane_has),
        TEST(a_record_of_release_0_2_0_is_read),
        TEST(the_thread_rests_when_nothing_is_left),
        TEST(a_new_rule_lets_members_finish_first),
        TEST(a_restart_keeps_it_open_until_members_can_be_back),
        TEST(messages_wait_until_the_base_group_reads),
        TEST(without_the_record_the_base_group_gets_all_in_doubt),
        TEST(without_any_record_the_base_group_gets_all_in_doubt),
        TEST(a_deleted_lane_gives_all_back),
        TEST(deleting_a_lane_repeats_none_of_its_retries),
        TEST(a_base_group_that_is_created_again_gets_all),
        TEST(a_topic_may_be_created_again),
        TEST(a_lane_opens_for_a_topic_that_is_created_again),
        TEST(a_base_group_that_reads_no_retries_gets_all),
        TEST(what_cannot_work_is_refused),
        TEST(the_tools_tell_who_has_a_message),
        TEST(the_other_region_gets_no_offset_beyond_a_lane),
        TEST(the_other_region_keeps_what_a_stopped_base_group_has_to_get),
        TEST(the_other_region_keeps_what_was_handed_over_until_it_is_consumed),
        TEST(the_other_region_gets_no_offset_while_such_a_message_cannot_be_found),
        TEST(the_other_region_keeps_it_when_the_lane_is_long_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
