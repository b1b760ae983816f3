/* How replicas copy the topics, with the mappings of static ones. */
#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/ha/tables.h"
#include "broker/ha/undeletes.h"
#include "broker/offset/queue_offset.h"
#include "broker/saved/saved_table.h"
#include "broker/topic/topic_manager.h"
#include "broker/topic/topic_unread.h"
#include <errno.h>

static struct saved_table *saved(const struct broker *b)
{
    return topic_table(b->topics);
}

static bool write_page(struct broker *b, const struct caller *c, struct change_page *p, struct buf *out,
                       struct refusal *no)
{
    if (c && !caller_may(c, MAY_LIST, RESOURCE_TOPIC, STR_NULL, no))
        return false;
    topics_write_page(b->topics, p, out);
    return true;
}

static void begin_copy(struct broker *b)
{
    saved_table_begin_copy(saved(b));
}

/* Only the configuration goes: a table says nothing about which messages were deleted. */
static void topic_gone(void *arg, struct str name)
{
    struct broker *b = arg;
    if (topic_is_system(b->topics, name) || topic_find(b->topics, name) == NULL)
        return;
    LOG(LOG_INFO, "ha", "topic %.*s was deleted at the master", STR_ARG(name));
    undeletes_topic_leaves(b->undeletes, name);
    topic_delete(b->topics, name);
    if (topic_has_messages(b, name))
        topic_doubt(b->topics, name);
}

/* A topic with messages stays until the log has caught up and the master has been asked about them. */
static void topic_lacking(void *arg, struct str name)
{
    struct broker *b = arg;
    if (!topic_has_messages(b, name))
        topic_gone(b, name);
    else if (!topic_is_system(b->topics, name))
        topic_doubt(b->topics, name);
}

static void write_mapping(struct jw *w, const void *mapping)
{
    topic_queue_mapping_detail_write(w, mapping, true);
}

/* Copies the mapping of a static topic. The mapping of a deleted topic is deleted with the topic. */
static int take_mapping(struct broker *b, struct arena *a, const struct json *mapping, struct err *err)
{
    struct topic_queue_mapping theirs;
    if (!topic_queue_mapping_read(a, mapping, &theirs))
        return err_set(err, EPROTO, "the master's static topics cannot be read");
    const struct topic_queue_mapping *own = topic_mapping_of(b->topics, theirs.topic);
    return own && jw_same(write_mapping, own, &theirs)
               ? 0
               : topic_mapping_put(b->topics, &theirs, (struct mapping_change){.force = true, .cleaned = true}, err);
}

/* Topics of one text. */
struct taken_topics {
    struct topic_config *changed; /* those that differ from the slave's */
    struct str *names;            /* all */
    size_t n_changed, n;
};

static bool take_begin(struct arena *a, const struct json *list, struct taken_topics *t)
{
    size_t most = (list ? list->count : 0) + 1;
    *t = (struct taken_topics){arena_alloc(a, most * sizeof *t->changed), arena_alloc(a, most * sizeof *t->names)};
    return t->changed && t->names;
}

static void take_config(struct broker *b, struct arena *a, const struct json *config, struct str name,
                        struct taken_topics *t)
{
    struct topic_config own, *c = &t->changed[t->n_changed];
    bool read = topic_config_read(a, config, c);
    if (read && str_blank(c->name))
        c->name = name;
    t->names[t->n++] = read ? c->name : name;
    t->n_changed += read && (!topic_config_with_unread(b->topics, c->name, a, &own) || !topic_config_eq(&own, c));
}

static int take_end(struct broker *b, const struct taken_topics *t, struct err *err)
{
    if (t->n_changed && topic_put_copies(b->topics, t->changed, t->n_changed, err) < 0)
        return -1;
    topics_copied(b->topics, t->names, t->n);
    return 0;
}

static int take_page(struct broker *b, struct arena *a, const struct json *page, struct err *err)
{
    struct taken_topics t;
    int r = 0;
    if (!take_begin(a, page, &t))
        return err_set(err, ENOMEM, "out of memory for the master's topics");
    JSON_EACH(item, page)
        if (json_get(item, "config"))
            take_config(b, a, json_get(item, "config"), STR_NULL, &t);
        else
            topic_gone(b, json_str(item, "deleted"));
    if (take_end(b, &t, err))
        return -1;
    JSON_EACH(item, page) {
        struct str name = json_str(json_get(item, "config"), "topicName");
        if (json_get(item, "mapping"))
            r = r ? r : take_mapping(b, a, json_get(item, "mapping"), err);
        else if (!str_is_null(name) && topic_mapping_of(b->topics, name))
            topic_mapping_delete(b->topics, name); /* that of an earlier incarnation */
    }
    return r;
}

static int take_whole(struct broker *b, struct arena *a, const struct json *doc, struct err *err)
{
    const struct json *table = json_get(doc, "topicConfigTable");
    struct taken_topics t;
    int r = 0;
    if (table == NULL || !take_begin(a, table, &t))
        return err_set(err, EPROTO, "the master's topics cannot be read");
    JSON_EACH(member, table)
        take_config(b, a, member, json_text(member->key), &t);
    if (take_end(b, &t, err))
        return -1;
    JSON_EACH(member, json_get(doc, "topicQueueMappingDetailMap"))
        r = r ? r : take_mapping(b, a, member, err);
    return r;
}

static void end_copy(struct broker *b)
{
    topics_end_copy(b->topics, topic_lacking, b);
}

static bool digest_name(struct broker *b, const struct json *item, struct buf *out)
{
    struct str name = json_str(json_get(item, "config"), "topicName");
    buf_add_str(out, name);
    return !topic_is_system(b->topics, name);
}

static bool may_return(const struct caller *c, struct refusal *no)
{
    return caller_may(c, MAY_CREATE, RESOURCE_TOPIC, STR_NULL, no);
}

static bool lacks(struct broker *b, const struct json *item)
{
    struct str name = json_str(json_get(item, "config"), "topicName");
    return !str_blank(name) && topic_find(b->topics, name) == NULL && !topic_is_system(b->topics, name) &&
           (store_deleted_at(b->store, name) < 0 || topic_has_messages(b, name));
}

TABLE_OPS(topics, saved, digest_name);
