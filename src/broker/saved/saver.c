#include "broker/saved/saver.h"

#include "base/log.h"
#include "os/clock.h"
#include "os/repeater.h"
#include <stdlib.h>

enum { RETRY_MS = 1000, REST_MIN_MS = 20, REST_FACTOR = 8, REST_MAX_MS = 2000 };

struct saver {
    const char *thread_name;
    int (*save)(void *arg, struct err *err);
    void *arg;
    struct repeater repeater;
    atomic_bool changed;
    int64_t not_before; /* monotonic time before which nothing is saved, so that there is a pause between two saves */
};

static int64_t step(void *arg)
{
    struct saver *s = arg;
    struct err err;
    int64_t begin = clock_mono_ms();
    if (begin < s->not_before)
        return s->not_before - begin;
    if (!atomic_exchange(&s->changed, false))
        return INT32_MAX;
    if (s->save(s->arg, &err) < 0) {
        LOG(LOG_ERROR, "broker", "%s; trying again", err.text);
        atomic_store(&s->changed, true);
        return RETRY_MS;
    }
    int64_t end = clock_mono_ms(), pause = (end - begin) * REST_FACTOR;
    s->not_before = end + (pause < REST_MIN_MS ? REST_MIN_MS : pause > REST_MAX_MS ? REST_MAX_MS : pause);
    return s->not_before - end;
}

struct saver *saver_new(const char *thread_name, int (*save)(void *arg, struct err *err), void *arg)
{
    struct saver *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    s->thread_name = thread_name;
    s->save = save;
    s->arg = arg;
    repeater_init(&s->repeater);
    return s;
}

void saver_wake(struct saver *s)
{
    struct err err;
    if (atomic_exchange(&s->changed, true))
        return;
    if (repeater_demand(&s->repeater, s->thread_name, step, s, &err) < 0) {
        /* No change is lost without the thread, since the state is also saved when the broker stops. */
        LOG(LOG_ERROR, "broker", "%s", err.text);
        atomic_store(&s->changed, false); /* lets the next call try again to start the thread */
    }
}

void saver_free(struct saver *s)
{
    if (s == NULL)
        return;
    repeater_free(&s->repeater);
    free(s);
}
