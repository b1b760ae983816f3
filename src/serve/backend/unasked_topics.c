/*
 * The thread "topic-groups" begins existing groups in topics whose other brokers have not been asked for them
 * (broker/admin/new_queues.h): a message has created the topic here, on a thread that cannot wait, or one of those brokers
 * did not respond. The list is kept in memory only.
 */
#include "serve/backend/backend_int.h"

#include "base/list.h"
#include "base/log.h"
#include "base/need.h"
#include "broker/role.h"
#include "os/clock.h"
#include "os/repeater.h"
#include <stdlib.h>

enum { LOOK_MS = 2000, PAUSE_MAX_MS = 60000, IDLE_MS = 600000, TOPICS_MAX = 100000 };

#define MAY_BEGIN_BEHIND                                                                                               \
    "Groups that do not run may begin behind the first messages on this broker: start them soon, or reset their offsets"

struct unasked {
    struct list link;
    char name[];
};

struct unasked_topics {
    struct backend *backend;
    struct repeater thread;
    pthread_mutex_t lock;
    struct list due, failed; /* of struct unasked, oldest first */
    size_t count;
    bool runs, stopped;
    /* Only for the thread: */
    int64_t again_ms, pause_ms; /* when those that have failed are due, and the pause before that. 0: none has failed */
    int64_t look_ms;
    uint32_t masters; /* result of neighbours_hash */
};

static size_t take_due(struct unasked_topics *u, struct arena *a, struct str names[FEW_TOPICS], bool *any_failed)
{
    size_t n = 0;
    pthread_mutex_lock(&u->lock);
    for (; n < FEW_TOPICS && !list_empty(&u->due); u->count--) {
        struct unasked *one = LIST_ENTRY(list_pop(&u->due), struct unasked, link);
        names[n++] = str_from(need(arena_strz(a, str_from(one->name))));
        free(one);
    }
    *any_failed = !list_empty(&u->failed);
    pthread_mutex_unlock(&u->lock);
    return n;
}

/* Makes the topics that have failed due when a broker has come or gone, else after a growing pause. Returns the time
 * until the next step. */
static int64_t try_again(struct unasked_topics *u)
{
    int64_t now = clock_mono_ms();
    if (now < u->look_ms)
        return u->look_ms - now;
    uint32_t masters = neighbours_hash(u->backend);
    u->look_ms = clock_mono_ms() + LOOK_MS;
    if (masters == u->masters && now < u->again_ms)
        return LOOK_MS;
    u->masters = masters;
    u->pause_ms = u->pause_ms * 2 + LOOK_MS < PAUSE_MAX_MS ? u->pause_ms * 2 + LOOK_MS : PAUSE_MAX_MS;
    u->again_ms = now + u->pause_ms;
    pthread_mutex_lock(&u->lock);
    LIST_POP_EACH(one, &u->failed, struct unasked, link)
    list_add_tail(&u->due, &one->link);
    pthread_mutex_unlock(&u->lock);
    return 0;
}

static int64_t step(void *arg)
{
    struct unasked_topics *u = arg;
    struct arena a = {0};
    struct str names[FEW_TOPICS];
    bool any_failed;
    /* A slave's offsets are replaced by its master's, but it may become the master again. */
    if (!broker_is_master(u->backend->broker))
        return LOOK_MS;
    size_t n = take_due(u, &a, names, &any_failed);
    added_topics_begin(u->backend->broker, names, n);
    arena_free(&a);
    if (n)
        return 0;
    if (any_failed)
        return try_again(u);
    if (u->pause_ms)
        LOG(LOG_INFO, "broker",
            "all brokers that the name server knows have now been asked for the groups of new topics");
    u->again_ms = u->pause_ms = 0;
    return IDLE_MS;
}

static void add(struct unasked_topics *u, struct list *to, struct str topic)
{
    struct unasked *one = need(calloc(1, sizeof *one + topic.len + 1));
    memcpy(one->name, topic.ptr, topic.len);
    pthread_mutex_lock(&u->lock);
    bool has_room = u->count < TOPICS_MAX;
    if (has_room) {
        list_add_tail(to, &one->link);
        u->count++;
    }
    if (u->runs)
        repeater_wake(&u->thread);
    else if (!u->stopped) /* if the thread does not start, the next topic tries again */
        u->runs = repeater_start(&u->thread, "topic-groups", step, u, NULL) == 0;
    pthread_mutex_unlock(&u->lock);
    if (has_room)
        return;
    free(one);
    LOG_LIMITED(LOG_WARN, "broker",
                "will not ask for the groups of topic %.*s: %d other topics wait for that. " MAY_BEGIN_BEHIND,
                STR_ARG(topic), TOPICS_MAX);
}

void unasked_topic_failed(void *backend, struct str topic)
{
    struct unasked_topics *u = ((struct backend *)backend)->unasked;
    add(u, &u->failed, topic);
}

/* A retry topic has one group, which begins with its first message. */
static void created(void *arg, const struct topic *t)
{
    struct unasked_topics *u = arg;
    if (!t->system && !str_starts(t->name, STR_LIT("%RETRY%")))
        add(u, &u->due, t->name);
}

void unasked_topics_start(struct backend *be)
{
    struct unasked_topics *u = need(calloc(1, sizeof *u));
    u->backend = be;
    repeater_init(&u->thread);
    pthread_mutex_init(&u->lock, NULL);
    list_init(&u->due);
    list_init(&u->failed);
    be->unasked = u;
    topic_manager_on_auto_create(be->topics, created, u);
}

void unasked_topics_stop(struct unasked_topics *u)
{
    topic_manager_on_auto_create(u->backend->topics, NULL, NULL);
    pthread_mutex_lock(&u->lock);
    u->stopped = true;
    u->runs = false;
    pthread_mutex_unlock(&u->lock);
    repeater_stop(&u->thread);
    if (!list_empty(&u->failed))
        LOG(LOG_WARN, "broker",
            "stops before all brokers were asked for the groups of %zu new topics, such as %s. " MAY_BEGIN_BEHIND,
            u->count, LIST_ENTRY(u->failed.next, struct unasked, link)->name);
}

void unasked_topics_free(struct unasked_topics *u)
{
    if (u == NULL)
        return;
    repeater_free(&u->thread);
    LIST_POP_EACH(one, &u->due, struct unasked, link)
    free(one);
    LIST_POP_EACH(one, &u->failed, struct unasked, link)
    free(one);
    pthread_mutex_destroy(&u->lock);
    free(u);
}
