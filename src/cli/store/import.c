/* "crocket store import": reads the output of "store export" from standard input, and appends it to the store of a
 * stopped broker. */
#include "base/need.h"
#include "broker/access/access.h"
#include "broker/topic/topic_manager.h"
#include "cli/cmd.h"
#include "cli/messages/exported.h"
#include "cli/store/store_tool.h"
#include "message/resend.h"
#include "os/fs.h"
#include "store/store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct import {
    struct store_conf conf;
    struct store *store;
    struct topic_manager *topics;
    struct arena arena; /* memory for the lines of one read */
    struct buf properties;
    struct str topic; /* null: that of each message */
    int64_t stored, left_out;
};

/* ---- storing messages ---- */

static struct cq *queue_of(struct import *im, const struct msg *m, struct err *err)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(m->topic);
    struct topic *t = topic_find(im->topics, m->topic);
    if (t == NULL || t->write_queues <= m->queue_id || t->read_queues <= m->queue_id) {
        need_ok(t == NULL || topic_config_of(im->topics, m->topic, &im->arena, &c));
        c.attribute_count = 0; /* topic_put expects changes of attributes, and there are none */
        c.read_queue_nums = t && t->read_queues > m->queue_id ? t->read_queues : m->queue_id + 1;
        c.write_queue_nums = t && t->write_queues > m->queue_id ? t->write_queues : m->queue_id + 1;
        t = topic_put(im->topics, &c, err);
    }
    return t ? need(topic_queue(im->topics, t, m->queue_id)) : NULL;
}

static int import_line(void *arg, struct str line, int64_t number, struct err *err)
{
    struct import *im = arg;
    struct msg m;
    enum exported kind = exported_read(&im->arena, line, number, &m, NULL, err);
    im->left_out += kind == EXPORTED_LEFT_OUT;
    if (kind != EXPORTED_MESSAGE)
        return kind == EXPORTED_WRONG ? -1 : 0;
    if (im->topic.len && !str_eq(im->topic, m.topic)) {
        buf_clear(&im->properties);
        msg_resend_properties(&im->properties, &m, im->topic);
        m.properties = need_text(&im->properties);
        m.topic = im->topic;
        m.reconsume_times = 0;
    }
    struct store_msg put = {.m = m, .queue = queue_of(im, &m, err), .tags_code = msg_tags_code(m.properties)};
    if (put.queue == NULL)
        return -1;
    enum put_status status = store_put(im->store, &put, NULL);
    if (status != PUT_OK) {
        const char *reason = store_not_writable(im->store);
        return err_set(err, EIO, "the message of line %" PRId64 " was not stored: %s", number,
                       reason ? reason : "it is too large, or its properties are");
    }
    im->stored++;
    return 0;
}

/* ---- opening the store ---- */

static int load_topics(void *arg, struct err *err)
{
    return topic_manager_load(((struct import *)arg)->topics, err);
}

static bool batch_topic(void *arg, struct str topic)
{
    const struct topic *t = topic_find(((struct import *)arg)->topics, topic);
    return t && t->batch;
}

static void fatal(void *arg, const char *text)
{
    fprintf(stderr, "crocket: %s\n", text);
    _exit(1);
}

/* Refuses the store of a member of a replicated broker group: its next start would remove the imported messages, as the
 * other replicas do not have them. */
static int refuse_member(const char *dir, struct err *err)
{
    char path[FS_PATH_SIZE];
    if (fs_path(path, "%s/brokerIdentity", dir) || !fs_exists(fs_real(), path))
        return 0;
    return err_set(
        err, EINVAL,
        "%s belongs to a replicated group, and its next start would remove imported messages again. Send them "
        "to the running cluster instead: crocket store import --namesrvAddr HOST:PORT < FILE",
        dir);
}

static int open_store(struct import *im, const struct args *a, const char *dir, struct err *err)
{
    struct store_events events = {.arg = im, .opening = load_topics, .batch_topic = batch_topic, .fatal = fatal};
    char path[FS_PATH_SIZE];
    int64_t slots = 0, entries = 0;
    if (store_tool_conf(a, dir, &im->conf, err) || args_i64(a, "slots", 1, INT32_MAX, &slots, err) ||
        args_i64(a, "entries", 2, INT32_MAX, &entries, err))
        return -1;
    if (slots)
        im->conf.maxHashSlotNum = (int32_t)slots;
    if (entries)
        im->conf.maxIndexNum = (int32_t)entries;
    if (fs_path(path, "%s/config", dir) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", dir);
    im->topics = need(topic_manager_new(NULL, path));
    if (access_prepare(path, err) || store_open(&im->store, &im->conf, fs_real(), &events, err) < 0)
        return -1;
    need_ok(topic_set_store(im->topics, im->store));
    return store_start(im->store, err);
}

int store_tool_import(const struct args *a, const char *dir)
{
    struct import im = {.topic = str_from(args_get(a, "topic"))};
    struct err err = {0}, other = {0};
    if (args_has(a, "namesrvAddr"))
        return cmd_failf("name a running cluster with --namesrvAddr, or a directory, not both");
    if (refuse_member(dir, &err))
        return cmd_fail(&err);
    if (isatty(0))
        return cmd_failf("import reads standard input: crocket store import %s < FILE", dir);
    int r = open_store(&im, a, dir, &err);
    if (r == 0)
        r = exported_lines(&im.arena, import_line, NULL, &im, &err);
    if (im.store && topic_persist(im.topics, &other) < 0 && r == 0) {
        err = other;
        r = -1;
    }
    if (im.store)
        store_close(im.store);
    topic_manager_free(im.topics);
    conf_free(&store_conf_table, &im.conf);
    arena_free(&im.arena);
    buf_free(&im.properties);
    if (args_has(a, "json"))
        printf("{\"imported\":%" PRId64 ",\"leftOut\":%" PRId64 "}\n", im.stored, im.left_out);
    else
        printf("%" PRId64 " messages imported, %" PRId64 " left out\n", im.stored, im.left_out);
    return r < 0 ? cmd_fail(&err) : 0;
}
