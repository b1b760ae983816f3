/*
 * "crocket store import --namesrvAddr": sends exported messages to a running cluster, as a producer does. Body, keys,
 * tags, properties and message id do not change; offsets and store time do.
 *
 * The messages of a queue keep their order, as all go to the same new queue. The number of the old queue chooses the
 * new one, so that the queues of a topic are spread over the brokers. If the topic does not exist, the brokers create
 * it if their configuration allows that. The lines of one read share requests, since each request waits for the disk.
 * At the first error the tool stops and prints the number of a line; the previous lines are stored.
 */
#include "base/array.h"
#include "base/map.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/messages/exported.h"
#include "cli/messages/resender.h"
#include "cli/store/store_tool.h"
#include "client/tls_option.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { TIMEOUT_MS = 5000 };

struct import_lane {
    struct rmq_queue queue; /* only for sorting */
    size_t number;
};

struct import_topic {
    const char *name;
    struct resender resender;
    struct import_lane *lanes; /* by the number of the old queue; NULL: the route is not known yet */
    size_t lane_count;
};

struct import_line {
    struct msg m;
    struct import_topic *topic;
    int64_t number;
    bool is_stored;
};

struct store_resend {
    struct sender sender;
    struct map topics;         /* name -> struct import_topic */
    struct arena kept, arena;  /* memory for the topics, and for the lines of one read */
    struct import_line *lines; /* read, and not sent yet */
    size_t line_count, line_cap;
    struct str topic; /* null: that of each message */
    int64_t left_out;
    uint64_t stored_later; /* after an error: messages of later lines that may be stored */
};

/* Compares queues by number, then by broker: queue 0 of each broker, then queue 1 of each. */
static int by_id(const void *a, const void *b)
{
    const struct rmq_queue *x = a, *y = b;
    return x->id != y->id ? (x->id < y->id ? -1 : 1) : str_cmp(x->broker_name, y->broker_name);
}

static int find_lanes(struct store_resend *r, struct import_topic *t, struct err *err)
{
    if (sender_find_queues(&r->sender, err))
        return -1;
    t->lane_count = r->sender.queue_count;
    t->lanes = need(arena_calloc(&r->kept, t->lane_count * sizeof *t->lanes));
    for (size_t i = 0; i < t->lane_count; i++)
        t->lanes[i] = (struct import_lane){r->sender.queues[i], i};
    qsort(t->lanes, t->lane_count, sizeof *t->lanes, by_id);
    return 0;
}

static struct import_topic *topic_named(struct store_resend *r, struct str name)
{
    struct import_topic *t = map_get(&r->topics, name);
    if (t)
        return t;
    t = need(arena_calloc(&r->kept, sizeof *t));
    t->name = need(arena_strz(&r->kept, name));
    t->resender = (struct resender){.sender = &r->sender, .ignores_keys = true};
    need_ok(map_put(&r->topics, name, t, NULL));
    return t;
}

static int take_line(void *arg, struct str line, int64_t number, struct err *err)
{
    struct store_resend *r = arg;
    struct msg m;
    enum exported kind = exported_read(&r->arena, line, number, &m, NULL, err);
    r->left_out += kind == EXPORTED_LEFT_OUT;
    if (kind != EXPORTED_MESSAGE)
        return kind == EXPORTED_WRONG ? -1 : 0;
    need_ok(ARRAY_ROOM(r->lines, &r->line_cap, r->line_count + 1));
    r->lines[r->line_count++] = (struct import_line){m, topic_named(r, r->topic.len ? r->topic : m.topic), number};
    return 0;
}

/* Sends the lines of one topic, and marks those that are stored. */
static int send_topic(struct store_resend *r, struct import_topic *t, struct err *err)
{
    size_t count = 0, stored;
    r->sender.topic = t->name;
    if (t->lanes == NULL && find_lanes(r, t, err))
        return -1;
    struct resent *all = need(malloc(r->line_count * sizeof *all));
    for (const struct import_line *l = r->lines; l < r->lines + r->line_count; l++)
        if (l->topic == t)
            all[count++] = (struct resent){l->m, t->lanes[(size_t)l->m.queue_id % t->lane_count].number};
    int rc = resender_send(&t->resender, all, count, &stored, err);
    for (struct import_line *l = r->lines; stored; l++)
        if (l->topic == t) {
            l->is_stored = true;
            stored--;
        }
    r->stored_later = t->resender.duplicates;
    free(all);
    rmq_forget(&r->sender.client);
    return rc;
}

static int send_lines(void *arg, struct err *err)
{
    struct store_resend *r = arg;
    const struct import_line *l = r->lines, *end = l + r->line_count;
    struct err why = {0};
    while (l < end && (l->is_stored || send_topic(r, l->topic, &why) == 0))
        l++;
    while (l < end && l->is_stored)
        l++;
    r->line_count = 0;
    if (l == end)
        return 0;
    for (const struct import_line *later = l; later < end; later++)
        r->stored_later += later->is_stored;
    return err_set(err, why.code, "line %" PRId64 " was not sent: %s", l->number, why.text);
}

int store_tool_resend(const struct args *a)
{
    struct store_resend r = {.sender = {.draft.group = "crocket_import", .queue = -1, .quiet = true},
                             .topic = str_from(args_get(a, "topic"))};
    struct err err = {0};
    const char *servers = args_get(a, "namesrvAddr");
    if (isatty(0))
        return cmd_failf("import reads standard input: crocket store import --namesrvAddr %s < FILE", servers);
    bool has_failed = tls_option_use(a, &err) || rmq_init(&r.sender.client, servers, TIMEOUT_MS, &err) ||
                      exported_lines(&r.arena, take_line, send_lines, &r, &err);
    if (args_has(a, "json"))
        printf("{\"imported\":%" PRIu64 ",\"leftOut\":%" PRId64 "}\n", r.sender.sent, r.left_out);
    else
        printf("%" PRIu64 " messages imported, %" PRId64 " left out\n", r.sender.sent, r.left_out);
    int code = has_failed ? cmd_fail(&err) : sender_judge(&r.sender);
    if (r.stored_later)
        fprintf(stderr, "crocket: up to %" PRIu64 " messages from that line on are stored already\n", r.stored_later);
    for (struct map_slot *one = NULL; (one = map_next(&r.topics, one));)
        resender_free(&((struct import_topic *)one->value)->resender);
    map_free(&r.topics, NULL);
    free(r.lines);
    arena_free(&r.kept);
    arena_free(&r.arena);
    sender_free(&r.sender);
    return code;
}
