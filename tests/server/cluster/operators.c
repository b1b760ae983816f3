#include "server/cluster/operators.h"

#include "client/admin/access.h"
#include "client/admin/group.h"
#include "client/admin/topic.h"
#include "client/message/query.h"
#include "os/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_MS = 5000, PAUSE_MS = 150, FAILED_MS = 100 };

/* ---- the three kinds; a state is a number of queues, of attempts, or a type of user ---- */

static int put_topic(struct rmq_client *c, const char *address, struct str name, int state, struct err *err)
{
    const struct rmq_topic_change t = {
        .config = {.name = name, .read_queue_nums = state, .write_queue_nums = state, .perm = 6}};
    return state ? rmq_update_topics(c, address, &t, 1, err) : rmq_delete_topic(c, "DefaultCluster", name, err);
}

static int see_topic(struct rmq_client *c, const char *address, struct str name, int *state, struct err *err)
{
    struct topic_config_wrapper all;
    if (rmq_topic_configs(c, address, &all, err))
        return -1;
    *state = 0;
    for (size_t i = 0; i < all.topic_count; i++)
        if (str_eq(all.topics[i].name, name))
            *state = all.topics[i].read_queue_nums;
    return 0;
}

static int put_group(struct rmq_client *c, const char *address, struct str name, int state, struct err *err)
{
    const struct group_config g = {.name = name,
                                   .consume_enable = true,
                                   .consume_from_min_enable = true,
                                   .retry_queue_nums = 1,
                                   .retry_max_times = state};
    return state ? rmq_update_group(c, address, &g, err) : rmq_delete_group(c, address, name, true, err);
}

static int see_group(struct rmq_client *c, const char *address, struct str name, int *state, struct err *err)
{
    struct group_config_wrapper all;
    if (rmq_group_configs(c, address, &all, err))
        return -1;
    *state = 0;
    for (size_t i = 0; i < all.group_count; i++)
        if (str_eq(all.groups[i].name, name))
            *state = all.groups[i].retry_max_times;
    return 0;
}

/* 1: normal, more: super. */
static int put_user(struct rmq_client *c, const char *address, struct str name, int state, struct err *err)
{
    const struct user_info u = {
        .username = name, .password = STR_LIT("secret"), .type = state > 1 ? STR_LIT("Super") : STR_LIT("Normal")};
    struct user_info old;
    bool there;
    if (state == 0)
        return rmq_delete_user(c, address, name, err);
    if (rmq_user(c, address, name, &old, &there, err))
        return -1;
    return there ? rmq_update_user(c, address, &u, err) : rmq_create_user(c, address, &u, err);
}

static int see_user(struct rmq_client *c, const char *address, struct str name, int *state, struct err *err)
{
    struct user_info u;
    bool there;
    if (rmq_user(c, address, name, &u, &there, err))
        return -1;
    *state = !there ? 0 : str_ieq(u.type, STR_LIT("Super")) ? 2 : 1;
    return 0;
}

static const struct kind {
    const char *name;
    int states;
    int (*put)(struct rmq_client *c, const char *address, struct str name, int state, struct err *err);
    int (*see)(struct rmq_client *c, const char *address, struct str name, int *state, struct err *err);
} kinds[KINDS] = {
    {"topic", STATES, put_topic, see_topic},
    {"group", STATES, put_group, see_group},
    {"user", 3, put_user, see_user},
};

/* ---- work ---- */

static int group_of(const struct operator_thread *t)
{
    return t->index % GROUPS;
}

static const struct kind *kind_of(const struct operator_thread *t)
{
    return &kinds[t->index / GROUPS];
}

static bool find_master(struct rmq_client *c, int group, const char **address, struct err *err)
{
    struct cluster_info info;
    char name[16];
    snprintf(name, sizeof name, "broker-%c", (char)('a' + group));
    if (rmq_cluster(c, &info, err))
        return false;
    const struct broker_data *b = cluster_info_broker(&info, str_from(name));
    struct str master = b ? broker_data_master(b) : STR_NULL;
    *address = arena_strz(&c->arena, master);
    return master.len > 0 && *address;
}

static void note(struct operator_thread *t, int state, bool good)
{
    t->may_be[state] = true;
    if (!good)
        return;
    memset(t->may_be, 0, sizeof t->may_be);
    t->sure = state;
    t->sure_ms = clock_mono_ms();
}

static void work(void *arg)
{
    struct operator_thread *t = arg;
    unsigned short seed[3] = {0, 0, (unsigned short)t->index};
    for (unsigned namesrv = 0; !__atomic_load_n(&t->all->stop, __ATOMIC_ACQUIRE);) {
        struct rmq_client c;
        struct err err;
        const char *address;
        int state = (int)(nrand48(seed) % kind_of(t)->states);
        bool open = rmq_init(&c, t->all->namesrvs[namesrv % MACHINES], TIMEOUT_MS, &err) == 0;
        bool known = open && find_master(&c, group_of(t), &address, &err);
        bool good = known && kind_of(t)->put(&c, address, str_from(t->name), state, &err) == 0;
        if (known)
            note(t, state, good);
        namesrv += !good;
        rmq_free(&c);
        thread_sleep_ms(good ? PAUSE_MS : FAILED_MS);
    }
}

void operators_begin(struct operators *o)
{
    for (int i = 0; i < OPERATORS; i++) {
        struct operator_thread *t = &o->threads[i];
        *t = (struct operator_thread){.all = o, .index = i};
        snprintf(t->name, sizeof t->name, "operator-%s-%c", kind_of(t)->name, (char)('a' + group_of(t)));
        thread_start(&t->thread, "operator", work, t);
    }
}

void operators_end(struct operators *o)
{
    __atomic_store_n(&o->stop, true, __ATOMIC_RELEASE);
    for (int i = 0; i < OPERATORS; i++)
        thread_join(&o->threads[i].thread);
}

void operators_power_lost(struct operators *o)
{
    __atomic_store_n(&o->powerless_ms, clock_mono_ms(), __ATOMIC_RELEASE);
}

/* ---- the end ---- */

static int check_at(struct rmq_client *c, const struct operator_thread *t, const char *address, struct err *err)
{
    int state;
    int64_t powerless = __atomic_load_n(&t->all->powerless_ms, __ATOMIC_ACQUIRE);
    if (kind_of(t)->see(c, address, str_from(t->name), &state, err))
        return -1;
    if (state == t->sure || (state < STATES && t->may_be[state]) || (powerless && t->sure_ms < powerless))
        return 0;
    return err_set(err, EIO, "%s has the state %d at %s, but %d was answered with success", t->name, state, address,
                   t->sure);
}

static int check_all(struct operators *o, struct rmq_client *c, struct err *err)
{
    struct cluster_info info;
    if (rmq_cluster(c, &info, err))
        return -1;
    for (int i = 0; i < OPERATORS; i++) {
        const struct operator_thread *t = &o->threads[i];
        char name[16];
        snprintf(name, sizeof name, "broker-%c", (char)('a' + group_of(t)));
        const struct broker_data *b = cluster_info_broker(&info, str_from(name));
        if (b == NULL || b->addr_count != MACHINES)
            return err_set(err, ENOENT, "in the end %s lacks a replica", name);
        for (size_t k = 0; k < b->addr_count; k++)
            if (check_at(c, t, arena_strz(&c->arena, b->addrs[k].addr), err))
                return -1;
    }
    return 0;
}

/* A replica that has just come back copies the tables a moment later. */
int operators_check(struct operators *o, int64_t timeout_ms, struct err *err)
{
    struct rmq_client c;
    int64_t until = clock_mono_ms() + timeout_ms;
    int r = rmq_init(&c, o->namesrvs[0], TIMEOUT_MS, err);
    while (r == 0 && (r = check_all(o, &c, err)) != 0 && clock_mono_ms() < until) {
        rmq_forget(&c);
        thread_sleep_ms(FAILED_MS);
        r = 0;
    }
    rmq_free(&c);
    return r;
}
