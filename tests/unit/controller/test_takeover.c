/* A new group of controllers begins with what others knew. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/log.h"
#include "controller/takeover.h"
#include "raft/group.h"
#include "sim/simdisk/fs_sim.h"

enum { MEMBERS = 3 };

static const char *const names[MEMBERS] = {"n0", "n1", "n2"};

struct member {
    struct raft_group *group;
    struct replica_sets state;
    struct member *all;
    size_t number;
    struct buf inbox[16]; /* of the others' messages */
    size_t count;
    bool leads;
};

static void apply(void *arg, struct str entry)
{
    assert_true(replica_sets_apply(&((struct member *)arg)->state, entry));
}

static void save(void *arg, struct buf *out)
{
    replica_sets_save(&((struct member *)arg)->state, out);
}

static bool load(void *arg, struct str snapshot)
{
    return replica_sets_load(&((struct member *)arg)->state, snapshot);
}

static void send_to(void *arg, size_t member, struct str message)
{
    struct member *to = &((struct member *)arg)->all[member];
    if (to->count < 16) {
        buf_clear(&to->inbox[to->count]);
        buf_add_str(&to->inbox[to->count++], message);
    }
}

static void leads(void *arg, bool yes)
{
    ((struct member *)arg)->leads = yes;
}

static void open_member(struct member *all, size_t i, const struct fs *fs)
{
    char dir[32];
    struct err err;
    snprintf(dir, sizeof dir, "/c/%s", names[i]);
    all[i].all = all;
    all[i].number = i;
    struct raft_group_conf conf = {.fs = fs,
                                   .dir = dir,
                                   .members = {names[0], names[1], names[2]},
                                   .member_count = MEMBERS,
                                   .self = i,
                                   .seed = (unsigned)i + 1,
                                   .user = {&all[i], apply, save, load, send_to, leads}};
    all[i].group = raft_group_open(&conf, 0, &err);
    if (all[i].group == NULL)
        fail_msg("%s", err.text);
}

static void run(struct member *all, int64_t now)
{
    for (size_t i = 0; i < MEMBERS; i++) {
        raft_group_tick(all[i].group, now);
        for (size_t k = 0; k < all[i].count; k++)
            raft_group_receive(all[i].group, now, buf_str(&all[i].inbox[k]));
        all[i].count = 0;
    }
}

static void controllers_go_on_with_masters_and_epochs(void **state)
{
    struct fs_sim *sim = fs_sim_new(1);
    struct controller_conf conf = {.controllerDLegerPeers = (char[]){"n0-a:1;n1-b:1;n2-c:1"},
                                   .controllerDLegerSelfId = (char[]){"n1"},
                                   .controllerStorePath = (char[]){"/c"}};
    struct set_replica replicas[] = {{1, STR_LIT("10.0.0.1:10911"), STR_NULL},
                                     {3, STR_LIT("10.0.0.3:10911"), STR_NULL}};
    int64_t in_sync[] = {3};
    struct replica_set set = {.cluster = STR_LIT("C"),
                              .name = STR_LIT("shop"),
                              .next_id = 4,
                              .replicas = replicas,
                              .count = 2,
                              .master = 3,
                              .master_epoch = 17,
                              .in_sync = {in_sync, 1},
                              .in_sync_epoch = 40};
    struct replica_sets known = {0};
    struct member all[MEMBERS] = {0};
    struct err err;
    log_set_level(LOG_ERROR);
    assert_true(map_put(&known.sets, set.name, &set, NULL));
    assert_int_equal(takeover_write(fs_sim_fs(sim), &conf, &known, &err), 0);
    assert_int_equal(takeover_write(fs_sim_fs(sim), &conf, &known, &err), -1); /* never over a state */
    map_free(&known.sets, NULL);

    for (size_t i = 0; i < MEMBERS; i++)
        open_member(all, i, fs_sim_fs(sim));
    int64_t now = 0;
    while (!all[0].leads && !all[1].leads && !all[2].leads && now < 60000)
        run(all, now += 10);
    struct member *leader = all[0].leads ? &all[0] : all[1].leads ? &all[1] : &all[2];
    assert_true(leader->leads);
    struct buf event = {0};
    replica_event_write(&event, &(struct replica_event){.change = MASTER_ELECTED, .name = set.name, .id = 1});
    assert_true(raft_group_submit(leader->group, now, buf_str(&event)));
    for (int i = 0; i < 100; i++)
        run(all, now += 10);
    for (size_t i = 0; i < MEMBERS; i++) {
        const struct replica_set *s = replica_sets_get(&all[i].state, set.name);
        assert_non_null(s);
        assert_int_equal(s->master, 1);
        assert_int_equal(s->master_epoch, 18);
        assert_int_equal(s->in_sync_epoch, 41);
        assert_int_equal(s->next_id, 4);
        assert_true(str_eqz(replica_address(s, 3), "10.0.0.3:10911"));
        raft_group_close(all[i].group);
        replica_sets_free(&all[i].state);
        for (size_t k = 0; k < 16; k++)
            buf_free(&all[i].inbox[k]);
    }
    buf_free(&event);
    fs_sim_free(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(controllers_go_on_with_masters_and_epochs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
