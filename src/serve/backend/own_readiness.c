#include "serve/backend/own_readiness.h"

#include "base/json/json.h"
#include <pthread.h>

static void always_ready(void *arg, struct readiness_report *out)
{
    out->readiness = READINESS_READY;
    out->machine.report.verdict = HEALTH_OK;
}

static struct {
    pthread_mutex_t lock;
    readiness_source *fn;
    void *arg;
} source = {PTHREAD_MUTEX_INITIALIZER, always_ready, NULL};

void own_readiness_follow(readiness_source *fn, void *arg)
{
    pthread_mutex_lock(&source.lock);
    source.fn = fn;
    source.arg = arg;
    pthread_mutex_unlock(&source.lock);
}

void own_readiness(struct readiness_report *out)
{
    *out = (struct readiness_report){READINESS_CLOSED, {.report.verdict = HEALTH_CATCHING_UP}};
    pthread_mutex_lock(&source.lock);
    if (source.fn)
        source.fn(source.arg, out);
    pthread_mutex_unlock(&source.lock);
}

int own_readiness_respond(struct buf *body)
{
    struct readiness_report r;
    char text[READINESS_TEXT];
    struct jw w = jw_to(body);
    own_readiness(&r);
    bool is_ready = r.readiness == READINESS_READY;
    jw_object(&w, JW_BOOL("ready", is_ready), JW("health", health_name(r.machine.report.verdict)),
              JW("reason", readiness_explain(&r, text)));
    buf_add_byte(body, '\n');
    return is_ready ? 200 : 503;
}
