/* A client has settings and a list of the producers and consumers created from it. Event loops and connections belong
 * to cores (cores.c), which clients with the same settings share. */
#include "sdk/client.h"

#include "base/log.h"
#include "os/thread_end.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct crocket_client {
    pthread_mutex_t lock;
    int users; /* number of users: the application, and each producer or consumer */
    /* Tells whether this is the process that created the client: see cores_forks. In a forked child, the client's lock
     * may be held by a thread that exists only in the parent. */
    unsigned forks;
    struct client_conf conf;
    struct tls_conf tls;
    struct list parts;
    /* Event loop and connections (a core) for requests without a producer or consumer. After crocket_fd, producers
     * and consumers use them, too. */
    struct core_share *share;
    bool driven;
};

const char *crocket_version(void)
{
    return CROCKET_VERSION;
}

/* ---- buffers for returned texts ---- */

static pthread_key_t text_key;

static void free_text(void *text)
{
    buf_free(text);
    free(text);
}

static void make_text_key(void)
{
    pthread_key_create(&text_key, free_text);
}

struct buf *thread_text(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_text_key);
    struct buf *b = pthread_getspecific(text_key);
    if (b == NULL) {
        b = calloc(1, sizeof *b);
        pthread_setspecific(text_key, b);
    }
    if (b)
        buf_clear(b);
    return b;
}

/* ---- creating and freeing ---- */

static pthread_mutex_t log_lock = PTHREAD_MUTEX_INITIALIZER;

/* Creates log_lock again in a forked child, as another thread of the parent may have held it. */
static void renew_log_lock(void)
{
    pthread_mutex_init(&log_lock, NULL);
}

static void start_logging(void)
{
    log_set_level(LOG_WARN);
    pthread_atfork(NULL, NULL, renew_log_lock);
}

static pthread_once_t logging = PTHREAD_ONCE_INIT;

crocket_client *crocket_client_new(void)
{
    crocket_client *c = calloc(1, sizeof *c);
    pthread_once(&logging, start_logging);
    if (c == NULL || conf_defaults(&client_conf_table, &c->conf, NULL) ||
        conf_defaults(&tls_conf_table, &c->tls, NULL)) {
        if (c)
            conf_free(&client_conf_table, &c->conf);
        free(c);
        return NULL;
    }
    pthread_mutex_init(&c->lock, NULL);
    list_init(&c->parts);
    c->users = 1;
    c->forks = cores_forks();
    return c;
}

static void release(crocket_client *c)
{
    if (!cores_of_this_process(c->forks, NULL))
        return;
    pthread_mutex_lock(&c->lock);
    bool last = --c->users == 0;
    pthread_mutex_unlock(&c->lock);
    if (!last)
        return;
    cores_give(c->share, NULL);
    conf_free(&client_conf_table, &c->conf);
    conf_free(&tls_conf_table, &c->tls);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

void crocket_client_free(crocket_client *c)
{
    if (c)
        release(c);
}

bool crocket_set(crocket_client *c, const char *name, const char *value, const crocket_error **out)
{
    struct err err = {0};
    crocket_error e;
    bool tls = client_conf_has_tls(str_from(name));
    if (!cores_of_this_process(c->forks, out))
        return false;
    pthread_mutex_lock(&c->lock);
    int rc = tls ? tls_conf_set(&c->tls, str_from(name), str_from(value), &err)
                 : conf_set(&client_conf_table, &c->conf, str_from(name), str_from(value), &err);
    c->conf.names_start |= rc == 0 && str_eqz(str_from(name), "consumeFromWhere");
    pthread_mutex_unlock(&c->lock);
    if (rc == 0)
        return error_give(out, NULL);
    error_from(&e, &err);
    return error_give(out, &e);
}

/* ---- producers and consumers ---- */

/* Returns a core (event loop and connections) for a request without a producer or consumer. The client keeps it, so
 * that the next such request finds its connections open. */
struct core_share *client_core(crocket_client *c, const crocket_error **err)
{
    struct core_share *old = NULL;
    if (!cores_of_this_process(c->forks, err))
        return NULL;
    pthread_mutex_lock(&c->lock);
    struct core_share *s = c->driven ? cores_keep(c->share) : cores_take(&c->conf, &c->tls, NULL, false, err);
    if (s && !c->driven) {
        old = c->share;
        c->share = cores_keep(s);
    }
    pthread_mutex_unlock(&c->lock);
    cores_give(old, NULL); /* after unlocking: this may wait for a callback that uses the client */
    return s;
}

int64_t client_api_timeout(crocket_client *c)
{
    pthread_mutex_lock(&c->lock);
    int64_t ms = c->conf.mqClientApiTimeout;
    pthread_mutex_unlock(&c->lock);
    return ms;
}

static bool has_consumer(const crocket_client *c, const char *group)
{
    LIST_EACH(p, &c->parts, struct client_part, node) {
        if (p->consumes && strcmp(p->group, group) == 0)
            return true;
    }
    return false;
}

/* Attaches a producer or consumer. The caller holds the client's lock. */
static bool attach(crocket_client *c, struct client_part *p, const char *group, const crocket_error **out)
{
    struct err err;
    /* After crocket_fd, all consumers share one connection, so brokers would take two of a group for one member. */
    if (c->driven && p->consumes && has_consumer(c, group))
        return fail(out, CROCKET_INVALID, FOR_GOOD,
                    "this client has a consumer of group %s already: make another client with crocket_fd", group);
    p->client = c;
    p->group = strdup(group);
    if (p->group == NULL || conf_copy(&client_conf_table, &p->conf, &c->conf, &err))
        return fail(out, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for group %s", group);
    p->conf.names_start = c->conf.names_start;
    p->share = c->driven ? cores_keep(c->share) : cores_take(&c->conf, &c->tls, p->consumes ? group : NULL, false, out);
    if (p->share) {
        p->core = p->share->core;
        list_add_tail(&c->parts, &p->node);
        c->users++;
        return error_give(out, NULL);
    }
    conf_free(&client_conf_table, &p->conf);
    return false;
}

bool client_attach(crocket_client *c, struct client_part *p, const char *group, const crocket_error **out)
{
    if (!cores_of_this_process(c->forks, out))
        return false;
    pthread_mutex_lock(&c->lock);
    bool ok = attach(c, p, group, out);
    pthread_mutex_unlock(&c->lock);
    if (!ok)
        free(p->group);
    return ok;
}

void client_detach(struct client_part *p)
{
    crocket_client *c = p->client;
    pthread_mutex_lock(&c->lock);
    list_del(&p->node);
    pthread_mutex_unlock(&c->lock);
    cores_give(p->share, p->consumes ? p->group : NULL);
    conf_free(&client_conf_table, &p->conf);
    free(p->group);
    release(c);
}

/* ---- the application's event loop ---- */

int crocket_fd(crocket_client *c, const crocket_error **out)
{
    struct core_share *old = NULL, *own = NULL;
    struct err err;
    crocket_error e;
    int fd = -1;
    if (!cores_of_this_process(c->forks, out))
        return -1;
    pthread_mutex_lock(&c->lock);
    if (!c->driven && !list_empty(&c->parts)) {
        fail(out, CROCKET_INVALID, FOR_GOOD, "call crocket_fd before a producer or consumer is made from the client");
    } else if (c->driven || (own = cores_take(&c->conf, &c->tls, NULL, true, out))) {
        if (!c->driven) {
            old = c->share; /* event loop that the client used before crocket_fd, released below */
            c->share = own;
        }
        c->driven = true;
        fd = core_fd(c->share->core, &err);
        if (fd < 0)
            error_from(&e, &err);
        error_give(out, fd < 0 ? &e : NULL);
    }
    pthread_mutex_unlock(&c->lock);
    cores_give(old, NULL);
    return fd;
}

void crocket_run(crocket_client *c)
{
    struct core_share *s = c->driven && cores_of_this_process(c->forks, NULL) ? cores_keep(c->share) : NULL;
    if (s)
        core_drive(s->core);
    cores_give(s, NULL); /* not c->share: a callback may have freed the client */
}

/* ---- settings and statistics ---- */

static struct buf settings;

static void describe_settings(void)
{
    client_conf_describe(&settings);
}

const char *crocket_settings(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, describe_settings);
    return buf_ok(&settings) ? (const char *)settings.data : "[]";
}

static void write_parts(crocket_client *c, struct jw *w, bool consumers)
{
    LIST_EACH(p, &c->parts, struct client_part, node) {
        if (p->stats && p->consumes == consumers)
            p->stats(p, w);
    }
}

/* Lists the cores (event loops) of the client's producers and consumers, each once, with one more reference. */
static size_t take_shares(crocket_client *c, struct core_share **out, size_t max)
{
    size_t n = 0;
    for (struct list *l = c->parts.next; l != &c->parts && n < max; l = l->next) {
        struct core_share *s = LIST_ENTRY(l, struct client_part, node)->share;
        bool known = false;
        for (size_t i = 0; i < n; i++)
            known |= out[i] == s;
        if (!known)
            out[n++] = cores_keep(s);
    }
    return n;
}

static void write_servers(struct core *c, void *w)
{
    core_write_servers(c, w);
}

const char *crocket_stats(crocket_client *c)
{
    enum { SHARES = 16 };
    struct core_share *shares[SHARES];
    struct buf out = {0}, *text;
    if (!cores_of_this_process(c->forks, NULL))
        return NULL;
    struct jw w = jw_to(&out);
    jw_begin_object(&w);
    pthread_mutex_lock(&c->lock);
    size_t n = take_shares(c, shares, SHARES);
    jw_karray(&w, "producers");
    write_parts(c, &w, false);
    jw_end_array(&w);
    jw_karray(&w, "consumers");
    write_parts(c, &w, true);
    jw_end_array(&w);
    pthread_mutex_unlock(&c->lock);
    jw_karray(&w, "servers");
    for (size_t i = 0; i < n; i++) {
        core_visit(shares[i]->core, write_servers, &w);
        cores_give(shares[i], NULL);
    }
    jw_end_array(&w);
    jw_end_object(&w);
    buf_add_byte(&out, '\0');
    text = thread_text();
    if (text)
        buf_add_str(text, buf_str(&out));
    bool ok = text && buf_ok(&out) && buf_ok(text);
    buf_free(&out);
    return ok ? (const char *)text->data : NULL;
}

/* ---- log ---- */

static crocket_log_fn *log_fn;
static void *log_arg;

static void pass_on(enum log_level level, const char *text)
{
    pthread_mutex_lock(&log_lock);
    if (log_fn)
        log_fn(log_arg, (enum crocket_level)level, text);
    pthread_mutex_unlock(&log_lock);
}

void crocket_log(enum crocket_level level, crocket_log_fn *fn, void *arg)
{
    pthread_once(&logging, start_logging);
    pthread_mutex_lock(&log_lock);
    log_fn = fn;
    log_arg = arg;
    pthread_mutex_unlock(&log_lock);
    log_set_sink(fn ? pass_on : NULL);
    log_set_level((enum log_level)level);
}

static void write_line(void *fd, enum crocket_level level, const char *text)
{
    char line[2100]; /* a pipe takes this much at once, or nothing */
    int n = snprintf(line, sizeof line, "%d %.2048s\n", (int)level, text);
    while (write((int)(intptr_t)fd, line, (size_t)n) < 0 && errno == EINTR)
        ;
}

void crocket_log_to_fd(enum crocket_level level, int fd)
{
    crocket_log(level, write_line, (void *)(intptr_t)fd); /* NOLINT(performance-no-int-to-ptr) */
}

/* ---- threads ---- */

bool crocket_at_thread_end(crocket_thread_end_fn *fn)
{
    return thread_end_set(fn);
}

void crocket_cancel_thread_ends(void)
{
    thread_end_cancel();
}
