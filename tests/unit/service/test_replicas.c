/* Which sends are safe, as replicas come, copy and go; and which master wrote which part of the log. */
#include "broker/access/rebuilding.h"
#include "broker/config/config_change.h"
#include "broker/ha/epochs.h"
#include "broker/ha/replicas.h"
#include "store/replica.h"

#include "unit/broker/pretend_role.h"
#include "unit/service/bare_send.h"

static void ignore(struct replica *r)
{
}

static void join(struct replica *r, int64_t id, int64_t has)
{
    *r = (struct replica){.id = id, .grown = ignore};
    replica_join(bare.b->replicas, r);
    replica_has(bare.b->replicas, r, has);
}

static int with_two_copies(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SYNC_MASTER", "inSyncReplicas", "2", "slaveTimeout", "300", NULL});
    bare_topic("T");
    return 0;
}

static int under_a_controller(void **state)
{
    bare_start((const char *const[]){"brokerRole", "SYNC_MASTER", "allAckInSyncStateSet", "true", "slaveTimeout", "300",
                                     NULL});
    bare_topic("T");
    return 0;
}

static void a_send_waits_for_a_copy(void **state)
{
    struct replica r;
    struct sender alone = sender("alone", ""), s = sender("copied", ""), late = sender("late", "");
    bare.conf.failUnconfirmedSends = false;
    on_loop(bare_send_start, &alone);
    TURN_UNTIL(alone.done);
    assert_int_equal(alone.refused, REFUSED_SLAVE_NOT_AVAILABLE);
    assert_int_equal(alone.ids, 1); /* but it is stored */

    join(&r, REPLICA_NO_ID, store_log_end(bare.b->store));
    on_loop(bare_send_start, &s);
    bare_turn();
    assert_int_equal(s.done, 0);
    replica_has(bare.b->replicas, &r, store_log_end(bare.b->store) - 1);
    bare_turn();
    assert_int_equal(s.done, 0);
    replica_has(bare.b->replicas, &r, store_log_end(bare.b->store));
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, REFUSED_NOT);

    on_loop(bare_send_start, &late);
    TURN_UNTIL(late.done);
    assert_int_equal(late.refused, REFUSED_FLUSH_SLAVE_TIMEOUT);
    replica_leave(bare.b->replicas, &r);
    send_op_free(&alone.op);
    send_op_free(&s.op);
    send_op_free(&late.op);
}

/* With enableAutoInSyncReplicas. */
static void copies_that_cannot_be_made_are_not_awaited(void **state)
{
    struct replica r;
    struct sender alone = sender("alone", ""), s = sender("copied", "");
    bare.conf.enableSlaveActingMaster = bare.store_conf.enableAutoInSyncReplicas = true;
    join(&r, REPLICA_NO_ID, store_log_end(bare.b->store));
    on_loop(bare_send_start, &s);
    bare_turn();
    assert_int_equal(s.done, 0); /* there is a slave */
    replica_leave(bare.b->replicas, &r);
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, REFUSED_NOT);
    on_loop(bare_send_start, &alone);
    TURN_UNTIL(alone.done);
    assert_int_equal(alone.refused, REFUSED_NOT);
    bare.conf.enableSlaveActingMaster = bare.store_conf.enableAutoInSyncReplicas = false;
    send_op_free(&alone.op);
    send_op_free(&s.op);
}

static void configure(const char *line)
{
    struct buf note = {0};
    struct refusal no;
    if (bare.b->config_path == NULL)
        assert_true(asprintf(&bare.b->config_path, "%s/broker.conf", bare.dir.path) > 0);
    assert_true(config_change(bare.b, &bare_caller, str_from(line), false, &note, &no));
    buf_free(&note);
}

static void expect_stored_with(enum refusal_code code)
{
    struct sender s = sender("x", "");
    on_loop(bare_send_start, &s);
    assert_true(s.started);
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, code);
    send_op_free(&s.op);
}

static void another_number_of_copies_counts_while_no_slave_reports(void **state)
{
    bare.conf.failUnconfirmedSends = false;
    configure("inSyncReplicas=1");
    expect_stored_with(REFUSED_NOT);
    configure("inSyncReplicas=2");
    expect_stored_with(REFUSED_SLAVE_NOT_AVAILABLE);
}

static void where_slaves_may_act_sends_are_refused_that_cannot_be_copied(void **state)
{
    struct replica r;
    struct sender s = sender("x", ""), hasty = sender("x", "");
    hasty.args.is_one_way = true;
    bare.conf.failUnconfirmedSends = false;
    int64_t end = store_log_end(bare.b->store);
    bare.conf.enableSlaveActingMaster = true;
    join(&r, REPLICA_NO_ID, end);
    assert_true(replicas_can_copy(bare.b->replicas, &s.no));
    replica_leave(bare.b->replicas, &r);
    on_loop(bare_send_start, &s);
    assert_false(s.started);
    assert_non_null(strstr(s.no.text, "not enough: 1 of 2"));
    assert_int_equal(store_log_end(bare.b->store), end);
    on_loop(bare_send_start, &hasty);
    TURN_UNTIL(hasty.done);
    assert_int_equal(hasty.refused, REFUSED_NOT);
    bare.conf.enableSlaveActingMaster = false;
    send_op_free(&s.op);
    send_op_free(&hasty.op);
}

static void too_few_members_refuse_sends(void **state)
{
    struct sender s = sender("x", "");
    bare.store_conf.minInSyncReplicas = 2;
    on_loop(bare_send_start, &s);
    assert_false(s.started);
    assert_non_null(strstr(s.no.text, "in-sync replicas is not enough"));
    bare.store_conf.minInSyncReplicas = 1;
}

static void expect_to_wait_at(int64_t offset)
{
    struct topic *t = topic_find(bare.b->topics, STR_LIT("T"));
    struct get_result r;
    store_get(bare.b->store, topic_queue(bare.b->topics, t, 0), offset, 32, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.status, GET_OFFSET_OVERFLOW_ONE);
    assert_int_equal(r.next_offset, offset);
}

/* Consumers see what all members have; a member that is away holds up everything until it is out of the set. */
static void members_of_the_set_count(void **state)
{
    struct replica two, three;
    struct replicas *rs = bare.b->replicas;
    struct sender s = sender("x", "");
    int64_t ids[REPLICAS_MAX];
    bool changed;
    replicas_set_members(rs, 1, (const int64_t[]){1}, 1);
    bare_expect_sent(&s);
    int64_t end = store_log_end(bare.b->store);
    join(&two, 2, end);
    assert_int_equal(replicas_promised(rs), end);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    assert_true(changed);
    replicas_set_members(rs, 1, ids, 2);
    join(&three, 3, 0); /* behind: not wished for */
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    assert_false(changed);

    struct sender t = sender("y", "");
    on_loop(bare_send_start, &t);
    bare_turn();
    replica_has(rs, &three, store_log_end(bare.b->store));
    bare_turn();
    assert_int_equal(t.done, 0);
    assert_int_equal(bare_count("T", 0), 1);
    expect_to_wait_at(2); /* another replica has shown it already */
    assert_int_equal(replicas_promised(rs), end);
    assert_false(replicas_these_have(rs, (const int64_t[]){1, 2}, 2, store_log_end(bare.b->store)));
    assert_true(replicas_these_have(rs, (const int64_t[]){1, 3}, 2, store_log_end(bare.b->store))); /* 2 may go */
    replica_leave(rs, &two);
    bare_turn();
    assert_int_equal(t.done, 0);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2); /* 1 and 3 */
    assert_true(changed);
    replicas_set_members(rs, 1, ids, 2);
    TURN_UNTIL(t.done);
    assert_int_equal(t.refused, REFUSED_NOT);
    assert_int_equal(bare_count("T", 0), 2);
    assert_int_equal(replicas_promised(rs), store_log_end(bare.b->store));
    replica_leave(rs, &three);
    send_op_free(&t.op);
}

static void a_replica_joins_when_it_is_complete(void **state)
{
    struct replica two, three;
    struct replicas *rs = bare.b->replicas;
    int64_t ids[REPLICAS_MAX], end = store_log_end(bare.b->store);
    bool changed;
    replicas_set_members(rs, 1, (const int64_t[]){1}, 1);
    join(&two, 2, end);
    two.fetches = true;
    assert_int_equal(replicas_wish(rs, ids, &changed), 1);
    bare.store_conf.minInSyncReplicas = 2; /* no send is refused for it */
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    bare.store_conf.minInSyncReplicas = 1;
    replica_fetches(rs, 2, true); /* it knows what it lacks, and nobody else could take over */
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    replicas_set_members(rs, 1, ids, 2);
    join(&three, 3, end);
    replica_fetches(rs, 3, true);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    replica_fetches(rs, 3, false);
    assert_int_equal(replicas_wish(rs, ids, &changed), 3);
    replica_leave(rs, &two);
    replica_leave(rs, &three);
}

/* It lost its power, and nobody has told this broker that the connection before has ended. */
static void a_replica_has_what_it_said_last(void **state)
{
    struct replica former, now, late = {.id = 2, .since_ns = -1, .grown = ignore};
    struct replicas *rs = bare.b->replicas;
    struct sender s = sender("x", "");
    const int64_t both[] = {1, 2};
    int64_t ids[REPLICAS_MAX];
    bool changed;
    replicas_set_members(rs, 1, both, 1);
    bare_expect_sent(&s);
    int64_t end = store_log_end(bare.b->store);
    join(&former, 2, end);
    join(&now, 2, 0);
    replica_join(rs, &late);
    replica_has(rs, &late, end);
    assert_int_equal(replicas_wish(rs, ids, &changed), 1);
    replica_leave(rs, &now);
    assert_false(replicas_these_have(rs, both, 2, end));
    replica_leave(rs, &former);
    replica_leave(rs, &late);
}

/* Sends wait for a silent member for a moment only, if others have copied and enough remain; then it stays out for a while. */
static void who_holds_up_the_others_leaves(void **state)
{
    struct replica two, three;
    struct replicas *rs = bare.b->replicas;
    struct sender s = sender("x", ""), t = sender("y", "");
    int64_t ids[REPLICAS_MAX], start = store_log_end(bare.b->store);
    bool changed;
    join(&two, 2, start);
    join(&three, 3, start);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2, 3}, 3);
    bare.store_conf.minInSyncReplicas = 2;
    on_loop(bare_send_start, &s);
    bare_turn();
    usleep(400000);
    assert_int_equal(replicas_wish(rs, ids, &changed), 3); /* nobody has it: the fault may be ours */
    replica_has(rs, &two, store_log_end(bare.b->store));
    assert_int_equal(replicas_wish(rs, ids, &changed), 3); /* its report may be on the way */
    usleep(250000);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    assert_true(changed);
    replicas_set_members(rs, 1, ids, 2);
    usleep(1000000);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2); /* still silent */
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, REFUSED_NOT);

    replica_has(rs, &three, store_log_end(bare.b->store));
    assert_int_equal(replicas_wish(rs, ids, &changed), 3);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2, 3}, 3);
    bare.store_conf.minInSyncReplicas = 3;
    on_loop(bare_send_start, &t);
    bare_turn();
    replica_has(rs, &two, store_log_end(bare.b->store));
    assert_int_equal(replicas_wish(rs, ids, &changed), 3);
    usleep(400000);
    assert_int_equal(replicas_wish(rs, ids, &changed), 3); /* too few would remain */
    replica_has(rs, &three, store_log_end(bare.b->store));
    TURN_UNTIL(t.done);
    bare.store_conf.minInSyncReplicas = 1;
    replica_leave(rs, &two);
    replica_leave(rs, &three);
    send_op_free(&s.op);
    send_op_free(&t.op);
}

/* The last messages before a death may be taken back: another replica that never had them can be the next master. */
static void nobody_reads_before_the_replicas_agree(void **state)
{
    struct refusal no;
    struct replica two;
    bare_start((const char *const[]){"enableControllerMode", "true", "allAckInSyncStateSet", "true", NULL});
    bare_topic("T");
    assert_true(replicas_agree(bare.b, &no)); /* there is nothing yet */
    bare_send("x", "");
    bare_close();
    bare_open();
    assert_false(replicas_agree(bare.b, &no));
    assert_int_equal(no.code, REFUSED_SYSTEM_BUSY);
    replicas_set_members(bare.b->replicas, 1, (const int64_t[]){1, 2}, 2);
    assert_false(replicas_agree(bare.b, &no));
    join(&two, 2, store_log_end(bare.b->store));
    assert_true(replicas_agree(bare.b, &no));
    replica_leave(bare.b->replicas, &two);
    bare_stop();
}

/* A send under way when the set became too small is not acknowledged with one copy. */
static void too_few_members_are_not_enough_for_waiting_sends(void **state)
{
    struct replica two;
    struct replicas *rs = bare.b->replicas;
    struct sender s = sender("z", "");
    int64_t count = bare_count("T", 0);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2}, 2);
    join(&two, 2, 0);
    bare.store_conf.minInSyncReplicas = 2;
    on_loop(bare_send_start, &s);
    bare_turn();
    replicas_set_members(rs, 1, (const int64_t[]){1}, 1);
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, REFUSED_FLUSH_SLAVE_TIMEOUT);
    assert_int_equal(bare_count("T", 0), count);
    bare.store_conf.minInSyncReplicas = 1;
    replica_leave(rs, &two);
    send_op_free(&s.op);
}

/* Its replicas still follow the one before it: what it takes meanwhile waits for them, and consumers do not see it. */
static void a_new_master_expects_its_replicas(void **state)
{
    struct replica two;
    struct replicas *rs = bare.b->replicas;
    struct sender s = sender("x", "");
    int64_t seen = bare_count("T", 0);
    bare.store_conf.minInSyncReplicas = 2;
    replicas_expect(rs, REPLICA_NO_ID);
    replicas_set_members(rs, 1, (const int64_t[]){1}, 1);
    on_loop(bare_send_start, &s);
    bare_turn();
    assert_true(s.started);
    assert_int_equal(s.done, 0);
    assert_int_equal(bare_count("T", 0), seen);
    join(&two, 2, store_log_end(bare.b->store));
    replicas_set_members(rs, 1, (const int64_t[]){1, 2}, 2);
    TURN_UNTIL(s.done);
    assert_int_equal(s.refused, REFUSED_NOT);
    assert_int_equal(bare_count("T", 0), seen + 1);
    replica_leave(rs, &two);
    bare.store_conf.minInSyncReplicas = 1;
    send_op_free(&s.op);
}

/* Beside very many topics and offsets the first copy takes long. */
static void changes_do_not_wait_for_a_first_copy(void **state)
{
    struct replica two, three;
    struct replicas *rs = bare.b->replicas;
    int64_t ids[REPLICAS_MAX], end = store_log_end(bare.b->store);
    bool changed;
    join(&two, 2, end);
    join(&three, 3, end);
    two.tells_tables = three.tells_tables = true;
    replicas_follow(rs);
    int64_t version = replicas_tables_changed(rs);
    assert_true(replicas_have_tables(rs, version)); /* without a controller they are not in sync yet */
    replicas_set_members(rs, 1, (const int64_t[]){1, 2, 3}, 3);
    assert_false(replicas_have_tables(rs, version)); /* but each may be elected */
    replica_has_tables(rs, &two, version);
    assert_int_equal(replicas_wish(rs, ids, &changed), 3);
    three.joined_ms -= 2000;
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    replicas_set_members(rs, 1, ids, 2);
    assert_true(replicas_have_tables(rs, version));
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    two.joined_ms = 0;
    two.tables = 0;
    assert_int_equal(replicas_wish(rs, ids, &changed), 2); /* too few would remain */

    /* One that copies change after change is always a little behind, and may join. */
    replica_has_tables(rs, &two, version);
    replica_has_tables(rs, &three, version);
    replicas_tables_changed(rs);
    assert_int_equal(replicas_wish(rs, ids, &changed), 3);
    replica_leave(rs, &two);
    replica_leave(rs, &three);
}

static void reports_of_tables_show_that_a_replica_keeps_up(void **state)
{
    struct replica two;
    struct replicas *rs = bare.b->replicas;
    int64_t ids[REPLICAS_MAX];
    bool changed;
    join(&two, 2, store_log_end(bare.b->store));
    replicas_set_members(rs, 1, (const int64_t[]){1, 2}, 2);
    two.caught_up_ms -= 60000;
    assert_int_equal(replicas_wish(rs, ids, &changed), 1);
    replica_has_tables(rs, &two, replicas_tables(rs));
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    replica_leave(rs, &two);
}

/* Until clients have new routes, they may use the machine of a slow replica, and read new messages at a former master. */
static void copying_leaves_slow_machines_to_clients(void **state)
{
    struct replica two, three, four;
    struct replicas *rs = bare.b->replicas;
    int64_t ids[REPLICAS_MAX], end = store_log_end(bare.b->store);
    bool changed;
    join(&two, 2, end);
    join(&three, 3, end);
    join(&four, 4, end);
    replicas_expect(rs, 4);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2, 3}, 3);
    replicas_spare(rs, (const int64_t[]){3, 4}, 2);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    assert_int_equal(three.mode, REPLICA_COPIES); /* it is still a member */
    replicas_set_members(rs, 1, ids, 2);
    replicas_wish(rs, ids, &changed);
    assert_int_equal(two.mode, REPLICA_COPIES);
    assert_int_equal(three.mode, REPLICA_RESTS);
    assert_int_equal(four.mode, REPLICA_YIELDS);
    replicas_set_members(rs, 1, ids, 1); /* another one is gone: it is needed */
    replicas_wish(rs, ids, &changed);
    assert_int_equal(three.mode, REPLICA_COPIES);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2}, 2);
    replicas_wish(rs, ids, &changed);
    assert_int_equal(three.mode, REPLICA_RESTS);
    three.in_sync_ms -= 41000;
    replicas_wish(rs, ids, &changed);
    assert_int_equal(three.mode, REPLICA_COPIES);
    replicas_spare(rs, ids, 0);
    replicas_wish(rs, ids, &changed);
    assert_int_equal(four.mode, REPLICA_COPIES);
    replica_leave(rs, &two);
    replica_leave(rs, &three);
    replica_leave(rs, &four);
}

static void sick_replicas_leave_as_long_as_enough_remain(void **state)
{
    struct replica two, three;
    struct replicas *rs = bare.b->replicas;
    int64_t ids[REPLICAS_MAX], end = store_log_end(bare.b->store);
    bool changed;
    bare.store_conf.minInSyncReplicas = 2;
    join(&two, 2, end);
    join(&three, 3, end);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2, 3}, 3);
    replicas_spare(rs, (const int64_t[]){3}, 1);
    replicas_shed(rs, (const int64_t[]){2}, 1);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    assert_int_equal(ids[1], 3); /* a slow one is better */
    replicas_shed(rs, (const int64_t[]){2, 3}, 2);
    assert_int_equal(replicas_wish(rs, ids, &changed), 2);
    bare.store_conf.minInSyncReplicas = 1;
    assert_int_equal(replicas_wish(rs, ids, &changed), 1);
    replicas_spare(rs, ids, 0);
    replicas_shed(rs, ids, 0);
    assert_int_equal(replicas_wish(rs, ids, &changed), 3);
    replica_leave(rs, &two);
    replica_leave(rs, &three);
}

static void a_master_steps_down_when_its_replicas_have_everything(void **state)
{
    struct replica two;
    struct replicas *rs = bare.b->replicas;
    int64_t end = store_log_end(bare.b->store);
    struct sender s = sender("x", "");
    struct err err;
    assert_true(end > 0);
    join(&two, 2, end - 1);
    replicas_set_members(rs, 1, (const int64_t[]){1, 2}, 2);
    assert_false(broker_demote(bare.b, 2, 10, &err));
    pretend_role(bare.b, ROLE_SYNC_MASTER);
    replica_has(rs, &two, end);
    assert_true(broker_demote(bare.b, 2, 10, &err));
    on_loop(bare_send_start, &s);
    bare_turn();
    assert_true(!s.started || s.refused == REFUSED_SERVICE_NOT_AVAILABLE);
    assert_int_equal(store_log_end(bare.b->store), end);
    replica_leave(rs, &two);
    send_op_free(&s.op);
}

/* They are in its log already, but one member of the set lacked them when the master changed. */
static void the_next_master_answers_for_sends_that_wait(void **state)
{
    struct replica two;
    struct err err;
    struct sender s = sender("x", "");
    bare_start((const char *const[]){"enableControllerMode", "true", "allAckInSyncStateSet", "true", NULL});
    bare_topic("T");
    join(&two, 2, 0);
    replicas_set_members(bare.b->replicas, 1, (const int64_t[]){1, 2, 3}, 3);
    on_loop(bare_send_start, &s);
    assert_true(s.started);
    int64_t end = store_log_end(bare.b->store);
    replica_has(bare.b->replicas, &two, end);
    assert_true(broker_demote(bare.b, 2, 10, &err));
    replica_leave(bare.b->replicas, &two);
    bare_turn();
    assert_int_equal(s.done, 0);
    store_confirm(bare.b->store, end);
    TURN_UNTIL(s.done);
    assert_int_equal(s.done, 1);
    assert_int_equal(s.refused, REFUSED_NOT);
    send_op_free(&s.op);
    bare_stop();
}

/* What this broker copies next, from where its log ends, may be of an older epoch. */
static void an_epoch_without_messages_does_not_last(void **state)
{
    struct err err;
    bare_start((const char *const[]){"enableControllerMode", "true", NULL});
    bare_put(bare_topic("T"), "x", "");
    int64_t end = store_log_end(bare.b->store);
    assert_int_equal(epochs_add(broker_epochs(bare.b), (struct epoch){1, 0}, &err), 0);
    assert_int_equal(epochs_add(broker_epochs(bare.b), (struct epoch){2, end}, &err), 0);
    bare_close();
    bare_open();
    assert_int_equal(store_log_end(bare.b->store), end);
    assert_int_equal(broker_epoch(bare.b), 1);
    bare_stop();
}

static void logs_part_where_their_epochs_do(void **state)
{
    char path[300];
    struct err err;
    struct epoch last, theirs[] = {{1, 0}, {2, 100}, {4, 250}};
    int64_t end;
    snprintf(path, sizeof path, "%s/epochs", bare.dir.path);
    struct epochs *e = epochs_open(path, &err);
    assert_int_equal(epochs_common_end(e, 0, 10, theirs, 3, 400), -1);
    assert_int_equal(epochs_common_end(e, 250, 250, theirs, 3, 400), 250); /* a new replica without messages */
    assert_int_equal(epochs_add(e, (struct epoch){1, 0}, &err), 0);
    /* The first master died before anybody had its messages. */
    assert_int_equal(epochs_common_end(e, 0, 100, &(struct epoch){2, 0}, 1, 400), 0);
    assert_int_equal(epochs_common_end(e, 0, 100, &(struct epoch){2, 50}, 1, 400), -1);
    /* The one before, cut off, had messages of its own and is elected again. */
    assert_int_equal(epochs_common_end(e, 0, 100, (struct epoch[]){{0, 0}, {2, 50}}, 2, 400), 0);
    assert_int_equal(epochs_common_end(e, 0, 100, (struct epoch[]){{0, 0}}, 1, 400), -1);
    assert_int_equal(epochs_add(e, (struct epoch){2, 100}, &err), 0);
    assert_int_equal(epochs_add(e, (struct epoch){2, 120}, &err), 0); /* known */
    assert_int_equal(epochs_add(e, (struct epoch){3, 200}, &err), 0);
    epochs_free(e);
    e = epochs_open(path, &err);
    assert_int_equal(epochs_common_end(e, 0, 300, theirs, 3, 400), 200); /* ours of 3 begins there */
    assert_int_equal(epochs_common_end(e, 0, 300, theirs, 2, 150), 150);
    assert_int_equal(epochs_common_end(e, 0, 50, theirs, 3, 400), 50); /* it has not stored the messages of 2 and 3 */
    assert_int_equal(epochs_common_end(e, 0, 150, theirs, 3, 400), 150);
    last = epochs_at(e, 150, &end);
    assert_int_equal(last.number, 2);
    assert_int_equal(end, 200);
    assert_int_equal(epochs_cut(e, 200, &err), 0);
    assert_int_equal(epochs_last(e).number, 2);
    assert_int_equal(epochs_add(e, (struct epoch){4, 250}, &err), 0);
    assert_int_equal(epochs_add(e, (struct epoch){5, 250}, &err), 0); /* 4 had no message */
    assert_int_equal(epochs_copy(e, theirs, 3), 3);
    assert_int_equal(theirs[2].number, 5);
    epochs_free(e);
}

int main(void)
{
    const struct CMUnitTest copies[] = {
        cmocka_unit_test(a_send_waits_for_a_copy),
        cmocka_unit_test(copies_that_cannot_be_made_are_not_awaited),
        cmocka_unit_test(another_number_of_copies_counts_while_no_slave_reports),
        cmocka_unit_test(where_slaves_may_act_sends_are_refused_that_cannot_be_copied),
        cmocka_unit_test(too_few_members_refuse_sends),
        cmocka_unit_test(logs_part_where_their_epochs_do),
    };
    const struct CMUnitTest members[] = {
        cmocka_unit_test(members_of_the_set_count),
        cmocka_unit_test(a_replica_joins_when_it_is_complete),
        cmocka_unit_test(a_replica_has_what_it_said_last),
        cmocka_unit_test(who_holds_up_the_others_leaves),
        cmocka_unit_test(changes_do_not_wait_for_a_first_copy),
        cmocka_unit_test(reports_of_tables_show_that_a_replica_keeps_up),
        cmocka_unit_test(a_new_master_expects_its_replicas),
        cmocka_unit_test(copying_leaves_slow_machines_to_clients),
        cmocka_unit_test(sick_replicas_leave_as_long_as_enough_remain),
        cmocka_unit_test(too_few_members_are_not_enough_for_waiting_sends),
        cmocka_unit_test(a_master_steps_down_when_its_replicas_have_everything),
    };
    const struct CMUnitTest starts[] = {cmocka_unit_test(nobody_reads_before_the_replicas_agree),
                                        cmocka_unit_test(the_next_master_answers_for_sends_that_wait),
                                        cmocka_unit_test(an_epoch_without_messages_does_not_last)};
    return cmocka_run_group_tests(starts, NULL, NULL) + cmocka_run_group_tests(copies, with_two_copies, bare_teardown) +
           cmocka_run_group_tests(members, under_a_controller, bare_teardown);
}
