/*
 * Clients share a core (event loop and connections) if their settings are equal as text. If a callback gives back a
 * core as its last user, another thread frees the core, as the callback runs on a thread of the core.
 *
 * After a fork, the child has the memory of its parent's cores, but not their threads. So the child does not use them,
 * and creates new ones. It closes its copies of their connections, or servers would not notice when the parent ends.
 * During the fork no loop runs, and no other thread uses the table of queues.
 */
#include "sdk/cores.h"

#include "base/codec/deflate.h"
#include "base/log.h"
#include "base/secret_text.h"
#include "message/message.h"
#include "net/tls/tls.h"
#include "os/host.h"
#include "sdk/queue.h"
#include "wire/remoting/signature.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list all = {&all, &all};
static atomic_uint forks;
static bool as_process; /* see cores_act_as_process */

/* ---- forks ---- */

/* Time limit for stopping an event loop during a fork: a loop that writes to the application's log may wait for the
 * thread that forks. The connections of such a loop stay open in the child. */
enum { HOLD_MS = 100 };

static void before_fork(void)
{
    pthread_mutex_lock(&lock);
    LIST_EACH(s, &all, struct core_share, node) {
        s->held = net_loop_hold(core_loop(s->core), HOLD_MS);
    }
    queue_table_lock();
}

/* Calls fn for each event loop that was stopped during the fork. */
static void after_fork(void (*fn)(struct net_loop *l))
{
    queue_table_unlock();
    LIST_EACH(s, &all, struct core_share, node) {
        if (s->held)
            fn(core_loop(s->core));
    }
}

static void in_parent(void)
{
    after_fork(net_loop_go_on);
    pthread_mutex_unlock(&lock);
}

static void in_child(void)
{
    after_fork(net_loop_abandon);
    list_init(&all);
    atomic_fetch_add(&forks, 1);
    msg_unique_id_after_fork();
    deflate_after_fork();
    pthread_mutex_unlock(&lock);
}

static void watch_forks(void)
{
    pthread_atfork(before_fork, in_parent, in_child);
}

unsigned cores_forks(void)
{
    return atomic_load_explicit(&forks, memory_order_relaxed);
}

bool cores_of_this_process(unsigned then, const crocket_error **err)
{
    if (then == cores_forks())
        return true;
    return fail(err, CROCKET_ENDED, FOR_GOOD,
                "this client belongs to the process that forked this one: make a new client after a fork");
}

bool cores_usable(const struct core_share *s, const crocket_error **err)
{
    return cores_of_this_process(s->forks, err);
}

/* ---- settings ---- */

/* Returns a setting, or the environment variable if it is not set, or the default. */
static const char *setting(const char *value, const char *variable, const char *otherwise)
{
    const char *env = getenv(variable);
    return value && *value ? value : env && *env ? env : otherwise;
}

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

/* Returns all settings that a core depends on, as text. NULL when out of memory. */
static char *key_of(const struct client_conf *c, const struct tls_conf *tls, bool consumes)
{
    struct buf b = {0};
    buf_add_byte(&b, consumes ? 'c' : 'p');
    buf_printf(&b, "%s\n%s\n%s\n%s\n%s\n%s\n%" PRId32 "\n%" PRId32 "\n%" PRId32 "\n",
               setting(c->namesrvAddr, "NAMESRV_ADDR", ""), or_empty(c->instanceName), or_empty(c->unitName),
               setting(c->accessKey, "ROCKETMQ_ACCESS_KEY", ""), setting(c->secretKey, "ROCKETMQ_SECRET_KEY", ""),
               or_empty(c->createTopicKey), c->defaultTopicQueueNums, c->pollNameServerInterval,
               c->heartbeatBrokerInterval);
    conf_print(&tls_conf_table, tls, &b);
    buf_printf(&b, "%s", or_empty(tls->client.password));
    char *key = buf_ok(&b) ? str_dupz(buf_str(&b)) : NULL;
    buf_free(&b);
    return key;
}

/* Writes the client id, ADDRESS@INSTANCE[@UNIT]. Without an instanceName, the instance is unique. Members of a group
 * with the same id would take the same queues and leave others unread, so a second core has INSTANCE#1. */
static void make_client_id(const struct client_conf *c, unsigned core, char *out, size_t size)
{
    bool named = c->instanceName && *c->instanceName;
    char more[12] = "";
    uint8_t ip[4];
    uint32_t number;
    char instance[40];
    host_ipv4(ip);
    host_random(&number, sizeof number);
    snprintf(instance, sizeof instance, "%" PRId32 "#%" PRIu32, host_pid(), number);
    if (named && core)
        snprintf(more, sizeof more, "#%u", core);
    const char *unit = or_empty(c->unitName);
    snprintf(out, size, "%d.%d.%d.%d@%s%s%s%s", ip[0], ip[1], ip[2], ip[3], named ? c->instanceName : instance, more,
             *unit ? "@" : "", unit);
}

/* *out stays NULL without keys. The secret also signs as it is written, as in rmq_credentials_use. */
static int make_signer(const struct client_conf *c, struct rem_signer **out, struct err *err)
{
    struct str name = str_from(setting(c->accessKey, "ROCKETMQ_ACCESS_KEY", NULL)), secret;
    const struct str written = str_from(setting(c->secretKey, "ROCKETMQ_SECRET_KEY", NULL));
    if (str_is_null(name) || str_is_null(written))
        return 0;
    if (secret_text(name, "accessKey or ROCKETMQ_ACCESS_KEY", &name, err) ||
        secret_text(written, "secretKey or ROCKETMQ_SECRET_KEY", &secret, err))
        return -1;
    struct rem_signer *s = rem_signer_new(name, secret);
    if (s == NULL || (secret.len != written.len && !rem_signer_add(s, written))) {
        rem_signer_free(s);
        return err_set(err, ENOMEM, "out of memory for the access key");
    }
    *out = s;
    return 0;
}

static struct core *new_core(const struct client_conf *c, const struct tls_conf *tls, unsigned number, bool driven,
                             struct err *err)
{
    char client_id[300];
    struct rem_signer *signer = NULL;
    struct core_conf conf = {
        .namesrv = setting(c->namesrvAddr, "NAMESRV_ADDR", "127.0.0.1:9876"),
        .client_id = client_id,
        .new_topic_route = or_empty(c->createTopicKey),
        .new_topic_queues = c->defaultTopicQueueNums,
        .route_ms = c->pollNameServerInterval,
        .beat_ms = c->heartbeatBrokerInterval,
        .as_process = as_process,
        .driven = driven,
        .asked = asked_rows,
    };
    make_client_id(c, number, client_id, sizeof client_id);
    if (tls->enable && (conf.tls = tls_client_new(tls, err)) == NULL)
        return NULL;
    if (make_signer(c, &signer, err)) {
        tls_client_free(conf.tls);
        return NULL;
    }
    conf.signer = signer;
    return core_new(&conf, err);
}

void cores_act_as_process(void)
{
    as_process = true;
}

/* ---- sharing cores; callers hold `lock` ---- */

static void free_share(struct core_share *s)
{
    map_free(&s->consumers, NULL);
    free(s->key);
    free(s);
}

static struct core_share *find_share(const char *key, const char *consumer_group)
{
    LIST_EACH(s, &all, struct core_share, node) {
        if (s->key && strcmp(s->key, key) == 0 &&
            (consumer_group == NULL || map_get(&s->consumers, str_from(consumer_group)) == NULL))
            return s;
    }
    return NULL;
}

static unsigned free_number(const char *key)
{
    unsigned number = 0;
    for (struct list *n = all.next; key && n != &all; n = n->next) {
        const struct core_share *s = LIST_ENTRY(n, struct core_share, node);
        if (s->key && strcmp(s->key, key) == 0 && s->number == number) {
            number++;
            n = &all; /* this number is taken: compare the next one with all cores */
        }
    }
    return number;
}

static struct core_share *make(const struct client_conf *conf, const struct tls_conf *tls, char *key, bool driven,
                               struct err *err)
{
    struct core_share *s = calloc(1, sizeof *s);
    if (s == NULL) {
        free(key);
        err_set(err, ENOMEM, "out of memory for a client");
        return NULL;
    }
    s->key = key;
    s->forks = cores_forks();
    s->number = free_number(key);
    s->core = new_core(conf, tls, s->number, driven, err);
    if (s->core) {
        list_add_tail(&all, &s->node);
        return s;
    }
    free_share(s);
    return NULL;
}

struct core_share *cores_take(const struct client_conf *conf, const struct tls_conf *tls, const char *consumer_group,
                              bool driven, const crocket_error **out)
{
    static pthread_once_t watched = PTHREAD_ONCE_INIT;
    struct err err = {ENOMEM, "out of memory for a client"};
    crocket_error e;
    pthread_once(&watched, watch_forks);
    char *key = driven ? NULL : key_of(conf, tls, consumer_group != NULL);
    pthread_mutex_lock(&lock);
    struct core_share *s = key ? find_share(key, consumer_group) : NULL;
    if (s)
        free(key);
    else if (key || driven)
        s = make(conf, tls, key, driven, &err);
    if (s)
        s->users++;
    if (s && consumer_group)
        map_put(&s->consumers, str_from(consumer_group), s, NULL);
    pthread_mutex_unlock(&lock);
    if (s)
        return s;
    error_from(&e, &err);
    error_give(out, &e);
    return NULL;
}

struct core_share *cores_keep(struct core_share *s)
{
    pthread_mutex_lock(&lock);
    s->users++;
    pthread_mutex_unlock(&lock);
    return s;
}

static void end_core(void *core)
{
    core_free(core);
}

void cores_give(struct core_share *s, const char *consumer_group)
{
    if (s == NULL || !cores_usable(s, NULL))
        return;
    pthread_mutex_lock(&lock);
    if (consumer_group)
        map_del(&s->consumers, str_from(consumer_group));
    bool last = --s->users == 0;
    if (last)
        list_del(&s->node);
    pthread_mutex_unlock(&lock);
    if (!last)
        return;
    struct core *c = s->core;
    free_share(s);
    if (!core_in_callback())
        core_free(c);
    else if (thread_start_alone(end_core, c))
        LOG(LOG_ERROR, "client", "cannot start a thread that closes connections: they stay open%s", "");
}
