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

enum { AGAIN_MS = 3000, AGAIN_MAX_MS = 60000, IDLE_MS = 600000, TOPICS_MAX = 100000 };

struct unasked {
    struct list link;
    char name[];
};

struct unasked_topics {
    struct backend *backend;
    struct repeater thread;
    pthread_mutex_t lock;
    struct list fresh, failed; /* of struct unasked, oldest first */
    size_t count;
    int64_t again_ms; /* time of the next try for those that have failed */
    int64_t pause_ms; /* from a failure to the next try; it grows while tries fail */
    bool runs, stopped;
};

static size_t take(struct unasked_topics *u, struct list *from, struct arena *a, struct str names[FEW_TOPICS])
{
    size_t n = 0;
    pthread_mutex_lock(&u->lock);
    for (; n < FEW_TOPICS && !list_empty(from); u->count--) {
        struct unasked *one = LIST_ENTRY(list_pop(from), struct unasked, link);
        names[n++] = str_from(need(arena_strz(a, str_from(one->name))));
        free(one);
    }
    if (from == &u->failed)
        u->pause_ms = u->pause_ms * 2 < AGAIN_MAX_MS ? u->pause_ms * 2 : AGAIN_MAX_MS;
    pthread_mutex_unlock(&u->lock);
    return n;
}

/* Returns the time until there are topics to ask for; 0: now. *from: their list. */
static int64_t rest_ms(struct unasked_topics *u, struct list **from)
{
    pthread_mutex_lock(&u->lock);
    if (list_empty(&u->failed))
        u->pause_ms = AGAIN_MS;
    *from = list_empty(&u->fresh) ? &u->failed : &u->fresh;
    int64_t rest = *from == &u->fresh ? 0 : list_empty(&u->failed) ? IDLE_MS : u->again_ms - clock_mono_ms();
    pthread_mutex_unlock(&u->lock);
    return rest > 0 ? rest : 0;
}

static int64_t step(void *arg)
{
    struct unasked_topics *u = arg;
    struct arena a = {0};
    struct str names[FEW_TOPICS];
    struct list *from;
    int64_t rest = rest_ms(u, &from);
    if (rest)
        return rest;
    /* A slave's offsets are replaced by its master's, but it may become the master again. */
    if (!broker_is_master(u->backend->broker) || (from == &u->failed && !neighbours_all_run(u->backend)))
        return AGAIN_MS;
    size_t n = take(u, from, &a, names);
    added_topics_begin(u->backend->broker, names, n);
    arena_free(&a);
    return 0;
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
    if (to == &u->failed)
        u->again_ms = clock_mono_ms() + u->pause_ms;
    if (u->runs)
        repeater_wake(&u->thread);
    else if (!u->stopped) /* if the thread does not start, the next topic tries again */
        u->runs = repeater_start(&u->thread, "topic-groups", step, u, NULL) == 0;
    pthread_mutex_unlock(&u->lock);
    if (has_room)
        return;
    free(one);
    LOG_LIMITED(LOG_WARN, "broker",
                "will not ask for the groups of topic %.*s: %d other topics wait for that. Groups that do not run may "
                "begin behind its first messages on this broker: start them soon, or reset their offsets",
                STR_ARG(topic), TOPICS_MAX);
}

void unasked_topic_failed(struct unasked_topics *u, struct str topic)
{
    add(u, &u->failed, topic);
}

/* A retry topic has one group, which begins with its first message. */
static void created(void *arg, const struct topic *t)
{
    struct unasked_topics *u = arg;
    if (!t->system && !str_starts(t->name, STR_LIT("%RETRY%")))
        add(u, &u->fresh, t->name);
}

struct unasked_topics *unasked_topics_new(struct backend *be)
{
    struct unasked_topics *u = need(calloc(1, sizeof *u));
    u->backend = be;
    u->pause_ms = AGAIN_MS;
    repeater_init(&u->thread);
    pthread_mutex_init(&u->lock, NULL);
    list_init(&u->fresh);
    list_init(&u->failed);
    topic_manager_on_auto_create(be->topics, created, u);
    return u;
}

void unasked_topics_stop(struct unasked_topics *u)
{
    topic_manager_on_auto_create(u->backend->topics, NULL, NULL);
    pthread_mutex_lock(&u->lock);
    u->stopped = true;
    u->runs = false;
    pthread_mutex_unlock(&u->lock);
    repeater_stop(&u->thread);
}

void unasked_topics_free(struct unasked_topics *u)
{
    if (u == NULL)
        return;
    repeater_free(&u->thread);
    LIST_POP_EACH(one, &u->fresh, struct unasked, link)
    free(one);
    LIST_POP_EACH(one, &u->failed, struct unasked, link)
    free(one);
    pthread_mutex_destroy(&u->lock);
    free(u);
}
