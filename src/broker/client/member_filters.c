/*
 * Members with the same filter share its entry, so a topic of a group whose members agree has one.
 *
 * The subscriptions that a gRPC SDK declares prove nothing, since it may receive with others: Rust's declares no filters, and
 * Java's reports a change only after minutes. So they count only together with pops, and tell when the member has left.
 */
#include "broker/client/member_filters_int.h"

#include "base/map_value.h"
#include "broker/broker_int.h"
#include "broker/client/clients.h"
#include "broker/client/consumer_manager.h"
#include "message/topic_names.h"
#include "os/thread.h"
#include <stdio.h>
#include <stdlib.h>

enum {
    KEY_MAX = 1024,
    BUSY_SDK_MS = 300000, /* how much longer the filter of a pop counts while an SDK that declares it is connected */
    /* Any client can pop with ever new filters. Beyond this number they count as one that accepts all messages. */
    FILTERS_MAX = 64,
    EXPIRY_SLICE = 1024, /* topics of agreeing groups that are examined at a time */
};

struct member_filters *member_filters_new(struct broker *b)
{
    struct member_filters *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    m->b = b;
    mutex_init_adaptive(&m->lock);
    list_init(&m->differing);
    list_init(&m->agreed);
    return m;
}

static void free_filter(struct member_filter *f)
{
    f->of->count--;
    list_del(&f->node);
    message_filter_done(&f->filter);
    free(f);
}

static void free_topic(void *topic)
{
    struct topic_filters *t = topic;
    LIST_EACH_SAFE(f, &t->filters, struct member_filter, node)
        free_filter(f);
    filter_set_release(t->running);
    free(t);
}

static void free_member(void *member)
{
    free(((struct filter_member *)member)->client_id);
    free(member);
}

void member_filters_free(struct member_filters *m)
{
    if (m == NULL)
        return;
    map_free(&m->members, free_member);
    map_free(&m->topics, free_topic);
    map_free(&m->waits, free);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

/* ---- finding ---- */

static struct str topic_key(char key[KEY_MAX], struct str group, struct str topic)
{
    return str_pair(key, KEY_MAX, group, '\0', topic);
}

struct topic_filters *filters_of(const struct member_filters *m, struct str group, struct str topic)
{
    char key[KEY_MAX];
    return topic.len ? map_get(&m->topics, topic_key(key, group, topic)) : NULL;
}

struct topic_filters *differing_filters(const struct member_filters *m, const struct group *g, struct str topic)
{
    struct topic_filters *t = filters_of(m, g->name, topic);
    return t && t->differ ? t : NULL;
}

static struct str member_key(char key[KEY_MAX], struct str group, struct net_ref conn)
{
    return str_pair(key, KEY_MAX, str_make(&conn, sizeof conn), '\0', group);
}

const struct filter_member *member_at(const struct member_filters *m, const struct group *g, struct net_ref conn)
{
    char key[KEY_MAX];
    return map_get(&m->members, member_key(key, g->name, conn));
}

static bool has_tags(const struct subscription *s, const struct subscription *of)
{
    for (uint32_t i = 0; i < of->tag_count; i++)
        if (!str_among(s->tags, s->tag_count, of->tags[i]))
            return false;
    return true;
}

static bool select_same(const struct message_filter *a, const struct message_filter *b)
{
    if (message_filter_wants_all(a) || message_filter_wants_all(b))
        return message_filter_wants_all(a) == message_filter_wants_all(b);
    if (message_filter_is_tag(a) != message_filter_is_tag(b))
        return false;
    if (message_filter_is_tag(a))
        return has_tags(a->subscription, b->subscription) && has_tags(b->subscription, a->subscription);
    return str_eq(a->subscription->expression, b->subscription->expression);
}

struct member_filter *same_filter_in(const struct topic_filters *t, const struct message_filter *filter)
{
    LIST_EACH(f, &t->filters, struct member_filter, node) {
        if (select_same(&f->filter, filter))
            return f;
    }
    return NULL;
}

/* ---- changes ---- */

static bool counts_now(const struct member_filter *f, int64_t now_ms)
{
    if (f->remoting)
        return true;
    return f->until_ms && now_ms < f->until_ms + (list_empty(&f->holdings) ? 0 : BUSY_SDK_MS);
}

static void set_differ(struct member_filters *m, struct topic_filters *t, bool differ)
{
    struct group *g = t->group;
    assert(differ != t->differ && (differ || g->differing_topics > 0));
    t->differ = differ;
    if (differ)
        g->differing_topics++;
    else
        g->differing_topics--;
    group_set_hold(g, HOLD_FILTERS, g->differing_topics > 0);
    list_del(&t->node);
    list_add_tail(differ ? &m->differing : &m->agreed, &t->node);
    filter_set_release(t->running);
    t->running = NULL;
    m->changes++;
}

static void list_running(struct member_filters *m, struct topic_filters *t)
{
    filter_set_release(t->running);
    t->running = filter_set_new(t->count + 1);
    m->changes++;
    LIST_EACH(f, &t->filters, struct member_filter, node) {
        if (f->counts && t->running)
            message_filter_copy(&t->running->items[t->running->count++], &f->filter);
    }
    if (t->awaits_former && t->running)
        t->running->items[t->running->count++] = (struct message_filter){0};
}

/* Decides anew which filters count, and frees what is left over: perhaps t itself. */
static void judge(struct member_filters *m, struct topic_filters *t)
{
    int64_t now = clock_mono_ms();
    size_t running = 0, remoting = 0;
    bool changed = false;
    LIST_EACH_SAFE(f, &t->filters, struct member_filter, node) {
        bool counts = counts_now(f, now);
        changed |= counts != f->counts;
        f->counts = counts;
        running += counts;
        remoting += f->remoting;
        if (!counts && list_empty(&f->holdings))
            free_filter(f);
    }
    bool awaits_former = now < m->former_until_ms && filter_mark_is_missed(m, t);
    changed |= awaits_former != t->awaits_former;
    t->awaits_former = awaits_former;
    bool differ = running > 1 || awaits_former || (t->differ && remoting > 0);
    if (differ != t->differ)
        set_differ(m, t, differ);
    if (differ && (changed || t->running == NULL))
        list_running(m, t);
    if (t->count > 0)
        return;
    list_del(&t->node);
    free_topic(map_del(&m->topics, t->key));
}

static struct topic_filters *get_topic(struct member_filters *m, struct group *g, struct str topic)
{
    char text[KEY_MAX];
    struct str key = topic_key(text, g->name, topic);
    struct topic_filters *t = map_get(&m->topics, key);
    if (t || key.len == 0 || (t = map_named_value(&m->topics, key, sizeof *t)) == NULL)
        return t;
    t->group = g;
    t->topic = str_skip(t->key, g->name.len + 1);
    list_init(&t->filters);
    list_add_tail(&m->agreed, &t->node);
    return t;
}

/* Finds or adds the entry. Returns NULL if the expression is malformed, so that its member reads nothing, or if out of
 * memory. Call judge afterwards. */
static struct member_filter *get_filter(struct member_filters *m, struct topic_filters *t, struct str expression,
                                        struct str type)
{
    struct message_filter filter;
    struct err err;
    LIST_EACH(f, &t->filters, struct member_filter, node) {
        if (message_filter_is_tag(&f->filter) == subscription_is_tag_type(type) &&
            str_eq(filter_expression(&f->filter), expression))
            return f;
    }
    if (message_filter_parse(&filter, m->b, t->topic, t->group->name, expression, type, 0, &err))
        return NULL;
    struct member_filter *f = same_filter_in(t, &filter);
    if (f || (f = calloc(1, sizeof *f)) == NULL) {
        message_filter_done(&filter);
        return f;
    }
    f->of = t;
    f->filter = filter;
    list_init(&f->holdings);
    list_add_tail(&t->filters, &f->node);
    t->count++;
    return f;
}

static void count_until(struct member_filter *f, struct str by, int64_t until_ms)
{
    if (until_ms < f->until_ms)
        return;
    f->until_ms = until_ms;
    snprintf(f->last_by, sizeof f->last_by, "%.*s", STR_ARG(by));
}

void filter_counts_until(struct member_filters *m, struct group *g, const struct subscription_data *s, struct str by,
                         int64_t until_ms)
{
    struct topic_filters *t = get_topic(m, g, s->topic);
    if (t == NULL)
        return;
    struct member_filter *f = get_filter(m, t, s->expression, s->type);
    if (f && t->count > FILTERS_MAX && !f->counts && list_empty(&f->holdings))
        f = get_filter(m, t, STR_LIT("*"), STR_NULL);
    if (f)
        count_until(f, by, until_ms);
    judge(m, t);
}

void member_filters_note_pop(struct member_filters *m, struct group *g, struct str topic, struct str expression,
                             struct str type, const struct caller *c, int64_t until_ms)
{
    const struct consumer_client client = client_calling(c, STR_NULL);
    const struct subscription_data s = {.topic = topic, .expression = expression, .type = type};
    char address[64];
    if (group_is_system(g->name) || atomic_load(&g->is_lane))
        return;
    struct str by = str_make(address, client_address_format(&client, address));
    pthread_mutex_lock(&m->lock);
    filter_counts_until(m, g, &s, by, until_ms);
    pthread_mutex_unlock(&m->lock);
}

static void hold(struct member_filters *m, struct group *g, struct filter_member *member,
                 const struct subscription_data *s)
{
    struct topic_filters *t = s->topic.len && !topic_is_retry(s->topic) ? get_topic(m, g, s->topic) : NULL;
    if (t == NULL)
        return;
    /* What a filter server selects is not known here. */
    struct member_filter *f =
        s->class_filter ? get_filter(m, t, STR_LIT("*"), STR_NULL) : get_filter(m, t, s->expression, s->type);
    if (f == NULL) {
        judge(m, t);
        return;
    }
    struct held_filter *h = &member->holdings[member->count++];
    *h = (struct held_filter){.filter = f, .member = member, .version = s->version};
    list_add_tail(&f->holdings, &h->node);
    f->remoting += !member->is_sdk;
}

/* Call before the member is released. */
static void delete_own_marks(struct member_filters *m, const struct filter_member *member)
{
    for (const struct held_filter *h = member->holdings; h < member->holdings + member->count; h++)
        if (h->filter->of->count == 1 && h->filter->holdings.next == h->filter->holdings.prev)
            filter_mark_delete(m, h->filter->of);
}

/* may_run: only the member's connection is known to have ended. */
static void release_member(struct member_filters *m, struct filter_member *member, bool may_run)
{
    for (struct held_filter *h = member->holdings; h < member->holdings + member->count; h++) {
        struct member_filter *f = h->filter;
        list_del(&h->node);
        f->remoting -= !member->is_sdk;
        if (may_run && f->counts && f->of->differ)
            count_until(f, str_from(member->client_id), clock_mono_ms() + FILTER_MISSING_MS);
        else if (list_empty(&f->holdings))
            f->until_ms = 0;
        judge(m, f->of);
    }
    free_member(member);
}

void member_filters_put(struct member_filters *m, struct group *g, const struct consumer_client *client,
                        const struct consumer_data *data)
{
    char key[KEY_MAX];
    bool is_exempt = data->model == MODEL_BROADCASTING || group_is_system(g->name) || atomic_load(&g->is_lane);
    size_t n = is_exempt ? 0 : data->sub_count;
    struct filter_member *member = calloc(1, sizeof *member + n * sizeof member->holdings[0]);
    void *before = NULL;
    if (member == NULL) /* the next heartbeat tries again */
        return;
    member->client_id = str_dupz(client->client_id);
    member->is_sdk = client->face && client->face->consumer_ids_changed == NULL;
    pthread_mutex_lock(&m->lock);
    if (member->client_id == NULL || !map_put(&m->members, member_key(key, g->name, client->conn), member, &before)) {
        pthread_mutex_unlock(&m->lock);
        free_member(member);
        return;
    }
    for (size_t i = 0; i < n; i++)
        hold(m, g, member, &data->subs[i]);
    /* First, so that a member which changes its filter does not differ from itself. */
    if (before)
        release_member(m, before, false);
    for (size_t i = 0; i < member->count; i++)
        judge(m, member->holdings[i].filter->of);
    pthread_mutex_unlock(&m->lock);
}

bool member_filters_knows(struct member_filters *m, const struct group *g, struct net_ref conn)
{
    pthread_mutex_lock(&m->lock);
    bool knows = member_at(m, g, conn) != NULL;
    pthread_mutex_unlock(&m->lock);
    return knows;
}

void member_filters_leave(struct member_filters *m, struct str group, struct net_ref conn, bool has_signed_off)
{
    char key[KEY_MAX];
    pthread_mutex_lock(&m->lock);
    struct filter_member *member = map_del(&m->members, member_key(key, group, conn));
    if (member && has_signed_off)
        delete_own_marks(m, member);
    if (member)
        release_member(m, member, !has_signed_off);
    pthread_mutex_unlock(&m->lock);
}

void member_filters_settle(struct member_filters *m, const struct group *g, struct str topic)
{
    pthread_mutex_lock(&m->lock);
    struct topic_filters *t = differing_filters(m, g, topic);
    if (t && t->running && t->running->count <= 1)
        set_differ(m, t, false);
    pthread_mutex_unlock(&m->lock);
}

/* Judges the next slice of the topics whose members agree. */
static void judge_agreed(struct member_filters *m)
{
    for (size_t n = 0; n < EXPIRY_SLICE && n < m->topics.count && !list_empty(&m->agreed); n++) {
        struct topic_filters *t = LIST_ENTRY(list_pop(&m->agreed), struct topic_filters, node);
        list_add_tail(&m->agreed, &t->node);
        filter_mark_update(m, t);
        judge(m, t);
    }
}

/* A replica that becomes master has had heartbeats already, perhaps only those of new members. */
void member_filters_await_former(struct member_filters *m)
{
    pthread_mutex_lock(&m->lock);
    m->former_until_ms = clock_mono_ms() + FILTER_MISSING_MS;
    size_t topics = m->topics.count;
    pthread_mutex_unlock(&m->lock);
    for (size_t done = 0; done < topics; done += EXPIRY_SLICE) {
        pthread_mutex_lock(&m->lock);
        judge_agreed(m);
        pthread_mutex_unlock(&m->lock);
    }
}

void member_filters_expire(struct member_filters *m)
{
    pthread_mutex_lock(&m->lock);
    LIST_EACH_SAFE(t, &m->differing, struct topic_filters, node)
        judge(m, t);
    judge_agreed(m);
    filter_waits_expire(m, clock_mono_ms());
    pthread_mutex_unlock(&m->lock);
}

/* ---- reading ---- */

static enum own_filter find_own(const struct topic_filters *t, const struct filter_member *member, int64_t version,
                                struct message_filter *out)
{
    for (size_t i = 0; member && i < member->count; i++) {
        const struct held_filter *h = &member->holdings[i];
        if (h->filter->of != t)
            continue;
        if (h->version < version)
            return OWN_FILTER_OUTDATED;
        message_filter_copy(out, &h->filter->filter);
        return OWN_FILTER_FOUND;
    }
    return OWN_FILTER_UNKNOWN;
}

enum own_filter member_filter_of(struct member_filters *m, const struct group *g, struct str topic, struct net_ref conn,
                                 int64_t version, struct message_filter *out)
{
    if (g == NULL || !group_guards_filters(g))
        return OWN_FILTER_NOT_NEEDED;
    pthread_mutex_lock(&m->lock);
    const struct topic_filters *t = differing_filters(m, g, topic);
    enum own_filter found = t ? find_own(t, member_at(m, g, conn), version, out) : OWN_FILTER_NOT_NEEDED;
    pthread_mutex_unlock(&m->lock);
    return found;
}

bool member_filters_differ(struct member_filters *m, const struct group *g, struct str topic)
{
    if (!group_guards_filters(g))
        return false;
    pthread_mutex_lock(&m->lock);
    bool differ = differing_filters(m, g, topic) != NULL;
    pthread_mutex_unlock(&m->lock);
    return differ;
}

void member_filters_guard(struct member_filters *m, const struct group *g, struct str topic, struct message_filter *f)
{
    filter_set_release(f->others);
    f->others = NULL;
    if (!group_guards_filters(g))
        return;
    pthread_mutex_lock(&m->lock);
    const struct topic_filters *t = differing_filters(m, g, topic);
    if (t)
        f->others = filter_set_retain(t->running ? t->running : filter_set_unknown());
    pthread_mutex_unlock(&m->lock);
}
