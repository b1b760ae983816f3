/* Attributes of topics: their changes, and conversion to the members of struct topic. */
#include "broker/topic/topic_manager_int.h"
#include "model/attributes.h"

#include "base/log.h"
#include "model/topic_retention.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static struct attributes attributes_of(const struct topic_config *c)
{
    return (struct attributes){c->attributes, c->attribute_count};
}

bool topic_is_batch(const struct topic_config *c)
{
    return str_eqz(attribute_of(attributes_of(c), "queue.type"), "BatchCQ");
}

bool topic_is_compacted(const struct topic_config *c)
{
    return str_eqz(attribute_of(attributes_of(c), "cleanup.policy"), "COMPACTION");
}

const char *topic_messages_name(enum topic_messages m)
{
    return topic_message_types[m];
}

enum topic_messages topic_messages_of(const struct topic_config *c)
{
    struct str type = attribute_of(attributes_of(c), "message.type");
    for (int i = 0; topic_message_types[i]; i++)
        if (str_eqz(type, topic_message_types[i]))
            return (enum topic_messages)i;
    return topic_has_key_hash(c) ? TOPIC_MIXED : TOPIC_NORMAL;
}

int32_t topic_lite_minutes(const struct topic_config *c)
{
    int32_t minutes;
    return str_to_i32(attribute_of(attributes_of(c), "lite.topic.expiration"), &minutes) ? minutes : -1;
}

bool topic_places_read(struct topic_entry *e, const struct topic_config *c, const struct queue_places **out)
{
    struct str text = attribute_of(attributes_of(c), QUEUE_PLACES);
    *out = str_blank(text) ? NULL : atomic_load(&e->t.places);
    if (str_blank(text) || (e->places && *out == &e->places->p && str_eq(e->places->text, text)))
        return true;
    struct kept_places *k = calloc(1, sizeof *k);
    if (k == NULL)
        return false;
    k->text = arena_str(&k->arena, text);
    if (k->text.ptr && queue_places_read(&k->arena, k->text, &k->p)) {
        k->next = e->places;
        e->places = k;
        *out = &k->p;
        return true;
    }
    bool had_memory = arena_ok(&k->arena);
    arena_free(&k->arena);
    free(k);
    if (had_memory)
        LOG(LOG_ERROR, "broker",
            "topic %s: the attribute " QUEUE_PLACES " is not readable, so its queues are taken to be here",
            e->t.name.ptr);
    *out = NULL;
    return had_memory;
}

void topic_places_free(struct topic_entry *e)
{
    while (e->places) {
        struct kept_places *k = e->places;
        e->places = k->next;
        arena_free(&k->arena);
        free(k);
    }
}

static bool has_both(const struct topic_config *c)
{
    return topic_is_batch(c) && topic_is_compacted(c);
}

/* The store adds no entries to light message queues for a batch topic, so nobody could read a lite topic of it. */
static int check_stream(const struct topic_config *c, struct err *err)
{
    if (!topic_is_batch(c))
        return err_set(err, EINVAL, "topic %.*s cannot have stream=true without queue.type=BatchCQ; use --stream",
                       STR_ARG(c->name));
    if (topic_is_compacted(c))
        return err_set(err, EINVAL, "stream topic %.*s cannot be compacted: a batch has no key to compact by",
                       STR_ARG(c->name));
    if (topic_messages_of(c) == TOPIC_LITE)
        return err_set(err, EINVAL, "stream topic %.*s cannot have the type lite; use an ordinary topic",
                       STR_ARG(c->name));
    return 0;
}

/* Refuses a topic that is both a batch topic and a compaction topic: a batch has no key. Java's broker creates such a
 * topic and accepts batches, but never delivers them: it reads compaction topics only from the compaction log, which
 * has no messages without a key. If the topic already exists, it may stay as it is. */
static int check_together(const struct topic_config *current, const struct topic_config *c, struct err *err)
{
    if (topic_is_stream(c))
        return check_stream(c, err);
    if (!has_both(c) || (current && has_both(current)))
        return 0;
    return err_set(
        err, EINVAL,
        "topic %.*s cannot have both queue.type=BatchCQ and cleanup.policy=COMPACTION: a batch has no key to "
        "compact by; leave one of the two out",
        STR_ARG(c->name));
}

bool topic_step_is(struct topic_manager *m, struct str name, struct str step)
{
    struct arena a = {0};
    struct topic_config c;
    bool same = topic_config_of(m, name, &a, &c) && str_eq(attribute_of(attributes_of(&c), MOVE_STEP), step);
    arena_free(&a);
    return same;
}

static int check_step(const struct topic_config *current, const struct attributes now, struct err *err)
{
    struct str step = attribute_of(now, MOVE_STEP),
               last = current ? attribute_of(attributes_of(current), MOVE_STEP) : STR_NULL, number = STR_NULL;
    if (str_is_null(step) || str_eq(step, last))
        return 0;
    str_split(&last, '<', &number);
    str_split(&step, '<', &last);
    return str_eq(step, str_is_null(number) ? STR_LIT("0") : number)
               ? 0
               : err_set(err, EAGAIN, "another command has moved the topic meanwhile; repeat this one");
}

/* Keeps the numbers of queues of an ordered topic that has moved. Its producers choose a queue by a hash, so an
 * administrator must not change them; only the move itself may. */
static void keep_queues(const struct topic_config *current, struct topic_config *out)
{
    struct attributes before = attributes_of(current), now = attributes_of(out);
    struct str places = attribute_of(now, QUEUE_PLACES);
    if (str_blank(places) || !str_eq(places, attribute_of(before, QUEUE_PLACES)) ||
        !str_eq(attribute_of(now, MOVE_STEP), attribute_of(before, MOVE_STEP)))
        return;
    if (out->write_queue_nums != current->write_queue_nums || out->read_queue_nums != current->read_queue_nums)
        LOG(LOG_WARN, "broker", "ordered topic %.*s keeps its queues, because it has moved", STR_ARG(out->name));
    out->read_queue_nums = current->read_queue_nums;
    out->write_queue_nums = current->write_queue_nums;
}

/* Returns the changes with that of reserve.applied (topic_retention.h). A change that moves or mirrors the topic comes
 * from a tool, of whichever release, which copies reserve.applied if the source has it. list: room for one more
 * than the changes. */
static struct attributes with_reserve_mark(struct attributes now, struct attributes changes, struct kv_pair *list)
{
    struct str hours = attribute_of(changes, "+" RESERVE_TIME);
    bool is_copy = attribute_of(changes, "+" MOVE_STEP).len || attribute_of(changes, "+" MIRROR_ROLE).len,
         named = false;
    size_t n = 0;
    for (size_t i = 0; i < changes.count; i++) {
        const struct kv_pair *p = &changes.pairs[i];
        bool is_mark = str_eqz(str_skip(p->key, 1), RESERVE_APPLIED);
        named |= is_mark;
        if (!is_mark || !str_eqz(p->value, RESERVE_UNCHANGED))
            list[n++] = *p;
    }
    if (!named && hours.len && !is_copy)
        list[n++] = (struct kv_pair){STR_LIT("+" RESERVE_APPLIED), hours};
    else if (!named && !str_is_null(attribute_of(changes, "-" RESERVE_TIME)) && attribute_of(now, RESERVE_APPLIED).len)
        list[n++] = (struct kv_pair){STR_LIT("-" RESERVE_APPLIED), STR_LIT("")};
    return (struct attributes){list, n};
}

/* Refuses a change that gives a topic an expiry or purge which cannot take effect. Setup scripts give every topic a
 * reserve.time, so that one is accepted, and counts only for tiered storage. */
static int check_retention(struct attributes before, const struct topic_config *c, struct err *err)
{
    const struct topic_config old = {.attributes = before.pairs, .attribute_count = before.count};
    const char *why = topic_floor_obstacle(c), *names[] = {EXPIRE_AFTER, LOCAL_PURGED};
    for (size_t i = 0; why && i < sizeof names / sizeof names[0]; i++) {
        struct str value = attribute_of(attributes_of(c), names[i]);
        bool is_old = topic_floor_obstacle(&old) && str_eq(value, attribute_of(before, names[i]));
        if (value.len && !is_old)
            return err_set(err, EINVAL, "topic %.*s cannot have %s: %s", STR_ARG(c->name),
                           i == 0 ? EXPIRE_AFTER : "this type after a purge", why);
    }
    return 0;
}

int topic_attributes_replace(const struct topic_config *current, const struct topic_config *wanted,
                             struct topic_config *out, struct err *err)
{
    *out = *wanted;
    return check_together(current, out, err);
}

int topic_attributes_alter(struct arena *a, const struct topic_config *current, const struct topic_config *wanted,
                           struct topic_config *out, struct err *err)
{
    struct attributes changes = attributes_of(wanted), now = current ? attributes_of(current) : (struct attributes){0};
    if (!attributes_have_signs(changes))
        return topic_attributes_replace(current, wanted, out, err);
    *out = *wanted;
    struct kv_pair *marked = arena_alloc(a, (changes.count + 1) * sizeof *marked);
    if (marked == NULL)
        return err_set(err, ENOMEM, "out of memory for topic %.*s", STR_ARG(wanted->name));
    if (attributes_alter(&topic_attribute_rules, a, current ? &now : NULL, with_reserve_mark(now, changes, marked),
                         &changes, err) < 0)
        return -1;
    if (check_step(current, changes, err))
        return -1;
    out->attributes = changes.pairs;
    out->attribute_count = changes.count;
    if (current)
        keep_queues(current, out);
    if (current && mirror_epoch_goes_back(current, out))
        return err_set(err, EAGAIN, "topic %.*s has changed its primary region meanwhile; repeat the command",
                       STR_ARG(out->name));
    return check_retention(now, out, err) ? -1 : check_together(current, out, err);
}

static int change_local(struct topic_manager *m, struct arena *a, const struct topic_entry *e, const char *attribute,
                        struct str value, struct err *err)
{
    struct topic_config change = *e->config, c;
    char key[64];
    snprintf(key, sizeof key, "%c%s", str_is_null(value) ? '-' : '+', attribute);
    change.attributes =
        (struct kv_pair[]){{str_from(key), value}, {STR_LIT("+" RESERVE_APPLIED), STR_LIT(RESERVE_UNCHANGED)}};
    change.attribute_count = 2;
    if (topic_attributes_alter(a, e->config, &change, &c, err))
        return -1;
    if (topic_entry_set(m, &c) == NULL)
        return err_set(err, ENOMEM, "out of memory for topic %s", e->t.name.ptr);
    topic_changed(m, e->config, STR_NULL);
    return 0;
}

int topic_set_local(struct topic_manager *m, struct str name, const char *attribute, const struct str *was,
                    struct str value, struct err *err)
{
    struct arena a = {0};
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    int r = e == NULL ? err_set(err, ENOENT, "topic %.*s has been deleted", STR_ARG(name))
            : was && !str_eq(*was, attribute_of(attributes_of(e->config), attribute))
                ? err_set(err, EAGAIN, "topic %.*s has been changed meanwhile", STR_ARG(name))
                : change_local(m, &a, e, attribute, value, err);
    pthread_rwlock_unlock(&m->file.lock);
    arena_free(&a);
    if (r == 0)
        topic_announce(m, &(struct topic *){&e->t}, 1);
    return r;
}
