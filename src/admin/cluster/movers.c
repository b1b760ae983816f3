#include "admin/cluster/movers.h"

#include <signal.h>

static void run_step(void *mover)
{
    struct mover *m = mover;
    m->rc = m->step(&m->client, m->topic, &m->err);
}

static int connect_once(struct admin *a, struct mover *m)
{
    const struct rmq_change *shared = a->client.change;
    if (m->client.connections)
        return 0;
    if (admin_init_client(a, &m->client, &m->err))
        return -1;
    /* The command's own record of missed servers is not thread-safe. */
    m->change = (struct rmq_change){RMQ_NO_BROKERS, .skips_missing = shared && shared->skips_missing};
    m->client.change = shared ? &m->change : NULL;
    return 0;
}

void movers_run(struct admin *a, struct mover *all, size_t count, move_step_fn *step)
{
    sigset_t ends, before;
    sigemptyset(&ends);
    sigaddset(&ends, SIGINT);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &ends, &before);
    for (struct mover *m = all; m < all + count; m++) {
        m->step = step;
        m->rc = connect_once(a, m);
        if (m->rc == 0 && thread_start(&m->thread, "mover", run_step, m))
            run_step(m);
    }
    for (struct mover *m = all; m < all + count; m++)
        thread_join(&m->thread);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void movers_free(struct mover all[MOVERS_MAX])
{
    for (struct mover *m = all; m < all + MOVERS_MAX; m++) {
        rmq_free(&m->client);
        rmq_change_free(&m->change);
        *m = (struct mover){0};
    }
}
