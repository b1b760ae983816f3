/*
 * A session begins when a client sends its settings, and replaces an earlier session with the same client id. When the
 * telemetry stream of the client ends, its session moves to `away` and gets a time at which it expires. Requests of the
 * client postpone that time. New settings on a new stream begin a new session; otherwise clients_take_gone removes the
 * expired one.
 *
 * Acknowledgements call clients_heard, so that function takes the lock only while some client is away.
 */
#include "serve/grpc/clients/clients.h"

#include "base/list.h"
#include "base/map.h"
#include "base/map_value.h"
#include "os/clock.h"
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

enum { HALF_TOPICS_MAX = 1024 }; /* of one producer; each is in all its heartbeats */

struct client_session {
    struct list node; /* entry in `away`; in no list while the client has a telemetry stream */
    struct net_ref stream;
    int32_t type;
    /* Monotonic times. asked_*: last request for messages, over the stream's connection and over others. left_ms: end
     * of the stream. gone_ms: when the session expires if the client stays silent; 0 while it has a stream. */
    int64_t asked_ms, asked_elsewhere_ms;
    int64_t begun_ms, left_ms, gone_ms;
    uint64_t rule_hash; /* see clients_note_rule */
    struct str id;      /* client id, the key in `sessions` */
    struct str user;    /* who has sent the settings; empty: nobody with a name */
    struct str group;   /* of a consumer; null for a producer */
    struct list same_group;
    struct net_address peer;
    struct buf settings;    /* encoded settings, as the client sent them */
    struct map half_topics; /* a set; see clients_note_half */
    bool has_namespace;
};

struct clients {
    pthread_mutex_t lock;
    struct map sessions; /* sessions by client id */
    /* Sessions by telemetry stream. A map, because thousands of streams end together when a load balancer fails. */
    struct map streams;
    struct map groups; /* consumer group -> struct list of its sessions (same_group) */
    size_t consumers;
    struct list away;
    atomic_int away_count;
    struct list questions;
};

static void free_session(void *value)
{
    struct client_session *s = value;
    buf_free(&s->settings);
    map_free(&s->half_topics, NULL);
    free(s);
}

static struct str key_of(const struct net_ref *stream)
{
    return str_make(stream, sizeof *stream);
}

/* Adds a consumer to the list of its group. The caller holds the lock. */
static bool join_group(struct clients *cs, struct client_session *s)
{
    struct list *members = map_value(&cs->groups, s->group, sizeof *members);
    if (members == NULL)
        return false;
    if (members->next == NULL)
        list_init(members);
    list_add_tail(members, &s->same_group);
    cs->consumers++;
    return true;
}

static void leave_group(struct clients *cs, struct client_session *s)
{
    const struct list *members = str_is_null(s->group) ? NULL : map_get(&cs->groups, s->group);
    if (members == NULL || list_empty(&s->same_group))
        return;
    list_del(&s->same_group);
    cs->consumers--;
    if (list_empty(members))
        free(map_del(&cs->groups, s->group));
}

/* Frees a session that is no longer in `sessions`. The caller holds the lock. */
static void remove_session(struct clients *cs, struct client_session *s)
{
    if (map_get(&cs->streams, key_of(&s->stream)) == s)
        map_del(&cs->streams, key_of(&s->stream));
    if (s->gone_ms)
        atomic_fetch_sub(&cs->away_count, 1);
    list_del(&s->node);
    leave_group(cs, s);
    free_session(s);
}

struct clients *clients_new(void)
{
    struct clients *cs = calloc(1, sizeof *cs);
    if (cs == NULL)
        return NULL;
    pthread_mutex_init(&cs->lock, NULL);
    list_init(&cs->away);
    list_init(&cs->questions);
    return cs;
}

void clients_free(struct clients *cs)
{
    if (cs == NULL)
        return;
    map_free(&cs->streams, NULL);
    map_free(&cs->sessions, free_session);
    map_free(&cs->groups, free);
    pthread_mutex_destroy(&cs->lock);
    free(cs);
}

/* The caller holds the lock. */
static bool is_foreign(const struct clients *cs, struct str id, struct str user)
{
    const struct client_session *s = map_get(&cs->sessions, id);
    return s && s->user.len && !str_eq(s->user, user);
}

static struct str id_with_user(struct arena *a, struct str id, struct str user)
{
    return str_from(arena_printf(a, "%.*s@%.*s", STR_ARG(id), STR_ARG(user)));
}

void clients_use_own_id(struct grpc_call *c)
{
    if (!grpc_needs_users(c))
        return;
    struct clients *cs = face_of(c)->clients;
    struct str user = access_holder(c->sender), id = c->metadata.client_id;
    struct str longer = id_with_user(c->arena, id, user);
    pthread_mutex_lock(&cs->lock);
    /* A client keeps the longer id when the other one has left. */
    if (user.len && map_get(&cs->sessions, longer) && !is_foreign(cs, longer, user))
        id = longer;
    while (id.len && is_foreign(cs, id, user))
        id = id_with_user(c->arena, id, user);
    pthread_mutex_unlock(&cs->lock);
    c->metadata.client_id = id;
}

/* The caller holds the lock. */
static void set_away(struct clients *cs, struct client_session *s, int64_t ms)
{
    s->left_ms = clock_mono_ms();
    s->gone_ms = s->left_ms + ms;
    list_add_tail(&cs->away, &s->node);
    atomic_fetch_add(&cs->away_count, 1);
}

bool clients_put(struct clients *cs, struct str id, struct str user, struct net_ref stream,
                 const struct net_address *peer, const struct pb_settings *settings, bool has_stream)
{
    struct arena a = {0};
    struct str group = settings->subscription ? resource_name(&a, settings->subscription->group) : STR_NULL;
    struct client_session *s = calloc(1, sizeof *s + id.len + user.len + group.len);
    void *old = NULL;
    if (s == NULL) {
        arena_free(&a);
        return false;
    }
    char *at = (char *)(s + 1);
    list_init(&s->node);
    list_init(&s->same_group);
    s->id = str_put(&at, id);
    s->user = str_put(&at, user);
    s->group = str_is_null(group) ? STR_NULL : str_put(&at, group);
    arena_free(&a);
    if (peer)
        s->peer = *peer;
    s->stream = stream;
    s->begun_ms = clock_mono_ms();
    s->type = (int32_t)settings->client_type.value;
    pb_write(&pb_settings_type, settings, &s->settings);
    pthread_mutex_lock(&cs->lock);
    struct client_session *known = map_get(&cs->sessions, id);
    bool ok =
        (has_stream || known == NULL || known->gone_ms) && buf_ok(&s->settings) && map_put(&cs->sessions, id, s, &old);
    if (known && old) {
        s->half_topics = known->half_topics;
        s->has_namespace = known->has_namespace;
        known->half_topics = (struct map){0};
        remove_session(cs, known);
    }
    if (ok && (!map_put(&cs->streams, key_of(&stream), s, NULL) || (!str_is_null(s->group) && !join_group(cs, s)))) {
        map_del(&cs->streams, key_of(&stream));
        map_del(&cs->sessions, id);
        ok = false;
    }
    if (ok && !has_stream)
        set_away(cs, s, CLIENT_SILENT_MS);
    pthread_mutex_unlock(&cs->lock);
    if (!ok)
        free_session(s);
    return ok;
}

int32_t clients_type(struct clients *cs, struct str id, struct net_ref *stream)
{
    pthread_mutex_lock(&cs->lock);
    const struct client_session *s = map_get(&cs->sessions, id);
    int32_t type = s ? s->type : PB_CLIENT_UNSPECIFIED;
    if (s)
        *stream = s->stream;
    pthread_mutex_unlock(&cs->lock);
    return type;
}

bool clients_is_new(struct clients *cs, struct str id)
{
    pthread_mutex_lock(&cs->lock);
    const struct client_session *s = map_get(&cs->sessions, id);
    bool is = s && s->gone_ms == 0 && clock_mono_ms() - s->begun_ms < CLIENT_SILENT_MS;
    pthread_mutex_unlock(&cs->lock);
    return is;
}

bool clients_note_rule(struct clients *cs, struct str id, struct str rule)
{
    uint64_t hash = rule.len ? str_hash(rule) : 0;
    pthread_mutex_lock(&cs->lock);
    struct client_session *s = map_get(&cs->sessions, id);
    bool differs = s && s->rule_hash != hash;
    if (differs)
        s->rule_hash = hash;
    pthread_mutex_unlock(&cs->lock);
    return differs;
}

bool clients_note_half(struct clients *cs, struct str id, struct str topic, bool has_namespace)
{
    pthread_mutex_lock(&cs->lock);
    struct client_session *s = map_get(&cs->sessions, id);
    bool is_new = s && s->half_topics.count < HALF_TOPICS_MAX && map_get(&s->half_topics, topic) == NULL &&
                  map_put(&s->half_topics, topic, cs, NULL);
    if (is_new)
        s->has_namespace = has_namespace;
    pthread_mutex_unlock(&cs->lock);
    return is_new;
}

struct str *clients_half_topics(struct clients *cs, struct str id, size_t more, struct arena *a, size_t *n,
                                bool *has_namespace)
{
    pthread_mutex_lock(&cs->lock);
    const struct client_session *s = map_get(&cs->sessions, id);
    struct str *all = arena_alloc(a, ((s ? s->half_topics.count : 0) + more + 1) * sizeof *all);
    *n = 0;
    for (struct map_slot *one = NULL; s && all && (one = map_next(&s->half_topics, one));)
        all[(*n)++] = arena_str(a, one->key);
    *has_namespace |= s && s->has_namespace;
    pthread_mutex_unlock(&cs->lock);
    return all;
}

const struct pb_settings *clients_get(struct clients *cs, struct str id, struct arena *a, struct net_ref *stream,
                                      bool *away)
{
    struct pb_settings *out = arena_alloc(a, sizeof *out);
    struct str text = STR_NULL;
    pthread_mutex_lock(&cs->lock);
    const struct client_session *s = map_get(&cs->sessions, id);
    if (s) {
        text = arena_str(a, buf_str(&s->settings));
        *stream = s->stream;
        *away = s->gone_ms != 0;
    }
    pthread_mutex_unlock(&cs->lock);
    return out && !str_is_null(text) && pb_read(&pb_settings_type, text, a, out) ? out : NULL;
}

bool clients_of_group(struct clients *cs, struct str group, struct arena *a, struct client_listed **out, size_t *n)
{
    size_t count = 0, at = 0;
    pthread_mutex_lock(&cs->lock);
    const struct list *members = map_get(&cs->groups, group);
    for (const struct list *m = members ? members->next : NULL; m != members; m = m->next)
        count++;
    struct client_listed *all = *out = arena_calloc(a, (count + 1) * sizeof *all);
    struct str *texts = arena_calloc(a, (count + 1) * sizeof *texts);
    for (struct list *m = count && all && texts ? members->next : NULL; m && m != members; m = m->next) {
        const struct client_session *s = LIST_ENTRY(m, struct client_session, same_group);
        all[at] = (struct client_listed){.id = arena_str(a, s->id), .peer = s->peer};
        texts[at++] = arena_str(a, buf_str(&s->settings));
    }
    pthread_mutex_unlock(&cs->lock);
    for (*n = 0; *n < at; ++*n) {
        struct pb_settings *settings = arena_alloc(a, sizeof *settings);
        if (settings == NULL || !pb_read(&pb_settings_type, texts[*n], a, settings))
            return false;
        all[*n].settings = settings;
    }
    return all && texts;
}

bool clients_any_consumer(struct clients *cs)
{
    pthread_mutex_lock(&cs->lock);
    bool any = cs->groups.count > 0;
    pthread_mutex_unlock(&cs->lock);
    return any;
}

void clients_count(struct clients *cs, int64_t *producers, int64_t *consumers)
{
    pthread_mutex_lock(&cs->lock);
    *consumers = (int64_t)cs->consumers;
    *producers = (int64_t)(cs->sessions.count - cs->consumers);
    pthread_mutex_unlock(&cs->lock);
}

/* Postpones the time at which a session without a stream expires. The caller holds the lock. */
static void hear(struct client_session *s)
{
    if (s && s->gone_ms)
        s->gone_ms = clock_mono_ms() + CLIENT_SILENT_MS;
}

void clients_heard(struct clients *cs, struct str id)
{
    if (atomic_load_explicit(&cs->away_count, memory_order_relaxed) == 0)
        return;
    pthread_mutex_lock(&cs->lock);
    hear(map_get(&cs->sessions, id));
    pthread_mutex_unlock(&cs->lock);
}

bool clients_ask(struct clients *cs, struct str id, struct net_ref stream)
{
    pthread_mutex_lock(&cs->lock);
    struct client_session *s = map_get(&cs->sessions, id);
    hear(s);
    if (s)
        *(net_ref_same_conn(s->stream, stream) ? &s->asked_ms : &s->asked_elsewhere_ms) = clock_mono_ms();
    bool has_stream = s && s->gone_ms == 0;
    pthread_mutex_unlock(&cs->lock);
    return has_stream;
}

bool clients_may_have_missed(struct clients *cs, struct str id, int64_t sent_ms)
{
    if (atomic_load_explicit(&cs->away_count, memory_order_relaxed) == 0)
        return false;
    pthread_mutex_lock(&cs->lock);
    const struct client_session *s = map_get(&cs->sessions, id);
    bool missed =
        s && s->gone_ms && sent_ms >= s->left_ms && sent_ms >= s->asked_ms && sent_ms >= s->asked_elsewhere_ms;
    pthread_mutex_unlock(&cs->lock);
    return missed;
}

/* ---- clients whose stream has ended ---- */

static struct client_break break_of(const struct client_session *s)
{
    return (struct client_break){s->stream, s->asked_ms, s->asked_elsewhere_ms, .silent = true};
}

struct str clients_leave(struct clients *cs, struct net_ref stream, struct arena *a, struct client_break *out)
{
    struct str id = STR_NULL;
    pthread_mutex_lock(&cs->lock);
    struct client_session *s = map_get(&cs->streams, key_of(&stream));
    if (s && s->gone_ms == 0) {
        id = arena_str(a, s->id);
        *out = break_of(s);
        set_away(cs, s, CLIENT_AWAY_MS);
    }
    pthread_mutex_unlock(&cs->lock);
    return id;
}

bool clients_come_back(struct clients *cs, struct str id, struct net_ref stream, struct client_break *out)
{
    pthread_mutex_lock(&cs->lock);
    const struct client_session *s = map_get(&cs->sessions, id);
    bool broke = s && s->gone_ms == 0 && !net_ref_same_conn(s->stream, stream);
    if (broke)
        *out = break_of(s);
    pthread_mutex_unlock(&cs->lock);
    return broke;
}

/* Removes a session from all tables and frees it. The caller holds the lock. */
static void forget(struct clients *cs, struct client_session *s)
{
    void *forgotten = map_del(&cs->sessions, s->id);
    assert(forgotten == s);
    remove_session(cs, forgotten);
}

struct str clients_take_gone(struct clients *cs, struct arena *a, struct net_ref *stream)
{
    struct str id = STR_NULL;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&cs->lock);
    for (struct list *n = cs->away.next, *next; str_is_null(id) && n != &cs->away; n = next) {
        struct client_session *s = LIST_ENTRY(n, struct client_session, node);
        next = n->next;
        if (now < s->gone_ms)
            continue;
        id = arena_str(a, s->id);
        *stream = s->stream;
        forget(cs, s);
    }
    pthread_mutex_unlock(&cs->lock);
    return id;
}

bool clients_sign_off(struct clients *cs, struct str id, struct net_ref *stream)
{
    pthread_mutex_lock(&cs->lock);
    struct client_session *s = map_get(&cs->sessions, id);
    if (s) {
        *stream = s->stream;
        forget(cs, s);
    }
    pthread_mutex_unlock(&cs->lock);
    return s != NULL;
}

/* ---- questions to clients ---- */

void clients_keep_question(struct clients *cs, struct list *question)
{
    pthread_mutex_lock(&cs->lock);
    list_add_tail(&cs->questions, question);
    pthread_mutex_unlock(&cs->lock);
}

bool clients_forget_question(struct clients *cs, struct list *question)
{
    pthread_mutex_lock(&cs->lock);
    bool there = !list_empty(question);
    list_del(question);
    pthread_mutex_unlock(&cs->lock);
    return there;
}

struct list *clients_find_question(struct clients *cs, bool (*fits)(struct list *question, const void *arg),
                                   const void *arg)
{
    struct list *found = NULL;
    pthread_mutex_lock(&cs->lock);
    for (struct list *at = cs->questions.next; found == NULL && at != &cs->questions; at = at->next)
        if (fits(at, arg))
            found = at;
    if (found)
        list_del(found);
    pthread_mutex_unlock(&cs->lock);
    return found;
}
