/*
 * What replicas ask their master for beside the log, in the place of client/admin/broker.c: tables, digests and
 * compaction logs. Each question is answered by a thread of the one that is asked.
 */
#include "broker/admin/discard_admin.h"
#include "client/admin/discards.h"
#include "client/admin/replica_data.h"
#include "client/admin/trash.h"
#include "machine.h"
#include "tables_version.h"

#include "broker/admin/broker_admin.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/message_query.h"
#include "broker/admin/replica_data.h"
#include "broker/admin/table_changes.h"
#include "broker/admin/table_return.h"
#include "broker/admin/topic_admin.h"
#include "broker/ha/oldest_waiting.h"
#include "broker/life/leases.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/logic_offset.h"
#include "broker/offset/offsets.h"
#include "client/admin/broker.h"
#include "client/members.h"
#include "client/message/pull.h"
#include "client/route.h"
#include "model/cluster_id.h"
#include "wire/remoting/codes.h"
#include <errno.h>

static const struct net_address no_peer;
static const struct caller replica = {.peer = &no_peer};

struct question {
    struct machine *from, *to;
    unsigned boot;
    struct str remark;
    int32_t code;
    struct str group, topic; /* of a commit; the topic is also the name of a table */
    int32_t queue_id;
    int64_t offset, cluster_id, room;
    bool answered, good;
    bool closed; /* the machine runs, but its broker does not */
    struct buf text;
    struct rmq_ha_status status;
    char since[CHANGE_PLACES_TEXT]; /* of a page */
    struct table_changes page;
    struct digest_req digest;
    struct digest_result_req result;
    struct replica_piece piece;
};

static void come_back(void *arg)
{
    struct question *q = arg;
    if (q->from->boots != q->boot)
        return;
    q->answered = true;
    fibre_wake(q, true);
}

static void close_connection(struct question *q)
{
    q->closed = true;
    network_send(q->to, q->from, come_back, q);
}

static bool write_topics(struct broker *b, struct buf *out)
{
    struct arena a = {0};
    struct topic_config_wrapper t;
    struct refusal no;
    struct jw w;
    jw_init(&w, out);
    bool good = topics_list(b, &replica, &a, &t, &no);
    if (good)
        topic_config_wrapper_write(&w, &t);
    arena_free(&a);
    return good;
}

static bool write_groups(struct broker *b, struct buf *out)
{
    struct arena a = {0};
    struct group_config_wrapper g;
    struct refusal no;
    struct jw w;
    jw_init(&w, out);
    bool good = groups_list(b, &replica, &a, &g, &no);
    if (good)
        group_config_wrapper_write(&w, &g);
    arena_free(&a);
    return good;
}

static bool take_position(struct broker *b, const struct question *q)
{
    const struct offset_place p = {q->group, q->topic, q->queue_id};
    struct refusal no;
    return consumer_offset_advance(b, &replica, &p, q->offset, &no);
}

static bool write_page(struct broker *b, struct question *q, enum copied_table t)
{
    struct refusal no;
    return table_changes(b, &replica, t, q->since[0] ? str_from(q->since) : STR_NULL, &q->page, &q->text, &no);
}

/* Verification and repair. */
static bool serve_data(struct broker *b, struct question *q, struct refusal *no)
{
    const struct log_range range = {q->digest.log_begin, q->digest.log_end};
    const struct offset_question end = {.what = OFFSET_WRITTEN, .topic = q->topic, .queue_id = q->queue_id};
    struct jw w;
    jw_init(&w, &q->text);
    switch (q->code) {
    case REQ_GET_DIGEST:
        return replica_digest(b, &replica, range, q->digest.due_after, q->digest.all, &w, no);
    case REQ_GET_DIGEST_QUEUES:
        return replica_queues(b, &replica, &range, q->queue_id, &w, no);
    case REQ_REPORT_DIGEST_RESULT:
        return replica_report(b, &replica, q->result.broker_id, q->result.fetches, q->result.differs, no);
    case REQ_GET_COMPACTED_RECORDS:
        return replica_compacted(b, &replica, &q->piece, &q->text, no);
    case REQ_GET_LOG_RECORDS:
        return replica_records(b, &replica, &q->piece, &q->text, no);
    case REQ_GET_RECORD_HEAD:
        return replica_record_head(b, &replica, q->offset, &w, no);
    case REQ_VIEW_MESSAGE_BY_ID:
        return message_view(b, &replica, q->offset, false, &q->text, no);
    case REQ_GET_RETAINED:
        return replica_retained(b, &replica, q->topic, q->offset, &q->text, no);
    case REQ_GET_MAX_OFFSET:
        return offset_answer(b, &replica, &end, &q->offset, no);
    case REQ_GET_OLDEST_WAITING:
        (void)oldest_waiting_clear(b, &replica, q->offset);
        oldest_waiting_note_room(b, &replica, q->room);
        return oldest_waiting_get(b, &replica, &q->offset, &q->page.log_end, no);
    case REQ_GET_LEASES:
        if (!leases_read(b, &replica, atoll(q->since), &q->text, &q->offset, no))
            return false;
        q->page.more = q->offset > 0;
        return snprintf(q->page.next, sizeof q->page.next, "%" PRId64, q->offset) > 0;
    case REQ_RETURN_TABLE:
        return table_return(b, &replica, q->topic, buf_str(&q->text), no);
    default:
        buf_add_str(&q->text, STR_LIT("{}"));
        return true;
    }
}

static void serve(void *arg)
{
    struct question *q = arg;
    struct broker *b = q->to->for_servers;
    struct refusal no;
    if (b == NULL || !cluster_id_check("broker", *broker_cluster_id(b), q->cluster_id, &no)) {
        close_connection(q);
        return;
    }
    q->to->workers++;
    switch (q->code) {
    case REQ_GET_TOPIC_CHANGES:
        q->good = write_page(b, q, COPY_TOPICS);
        break;
    case REQ_GET_GROUP_CHANGES:
        q->good = write_page(b, q, COPY_GROUPS);
        break;
    case REQ_GET_USER_CHANGES:
        q->good = write_page(b, q, COPY_USERS);
        break;
    case REQ_GET_MODE_CHANGES:
        q->good = write_page(b, q, COPY_REQUEST_MODES);
        break;
    case REQ_GET_OFFSET_CHANGES:
        q->good = write_page(b, q, COPY_CONSUMER_OFFSETS);
        break;
    case REQ_GET_DISCARD_CHANGES:
        q->good = discards_read(b, &replica, str_from(q->since), &q->text, q->page.next, &q->page.whole, &no);
        break;
    case REQ_MERGE_DISCARDS:
        q->good = discards_take(b, &replica, buf_str(&q->text), &no);
        break;
    case REQ_GET_ALL_TOPIC_CONFIG:
        q->good = write_topics(b, &q->text);
        break;
    case REQ_GET_ALL_SUBSCRIPTIONGROUP_CONFIG:
        q->good = write_groups(b, &q->text);
        break;
    case REQ_GET_ALL_CONSUMER_OFFSET:
        q->good = table_read(b, &replica, TABLE_CONSUMER_OFFSETS, &q->text, &no);
        break;
    case REQ_GET_ALL_DELAY_OFFSET:
        q->good = table_read(b, &replica, TABLE_DELAY_OFFSETS, &q->text, &no);
        break;
    case REQ_GET_TIMER_CHECK_POINT:
        q->good = table_read(b, &replica, TABLE_TIMER_CHECKPOINT, &q->text, &no);
        break;
    case REQ_GET_BROKER_HA_STATUS:
        q->status = (struct rmq_ha_status){.log_end = store_log_end(b->store), .tables = tables_version(b)};
        q->good = true;
        break;
    case REQ_UPDATE_CONSUMER_OFFSET:
        SAY("broker %zu gives the position %" PRId64 " of %.*s to %zu", q->from->number, q->offset, STR_ARG(q->group),
            q->to->number);
        q->good = take_position(b, q);
        break;
    case REQ_AUTH_LIST_USER:
    case REQ_AUTH_LIST_ACL:
        buf_add_str(&q->text, STR_LIT("[]"));
        q->good = true;
        break;
    default:
        q->good = serve_data(b, q, &no);
        if (!q->good && q->code == REQ_VIEW_MESSAGE_BY_ID)
            q->remark = str_from(strdup(no.text));
    }
    if (--q->to->workers == 0)
        fibre_wake(&q->to->workers, true);
    q->good = q->good && buf_ok(&q->text);
    network_send(q->to, q->from, come_back, q);
}

static void arrive(void *arg)
{
    struct question *q = arg;
    if (q->code == REQ_GET_OFFSET_CHANGES && q->to->freezes_ns) {
        fibres_freeze(q->to, q->to->freezes_ns);
        q->to->freezes_ns = 0;
    }
    if (q->to->running && q->to->for_servers)
        fibre_run(q->to, "question", serve, q);
    else if (q->to->powered)
        close_connection(q);
}

static int ask(const struct rmq_client *c, const char *address, struct question *q, struct err *err)
{
    q->from = sim_here();
    q->to = machine_at(str_from(address));
    q->boot = q->from->boots;
    q->cluster_id = c->cluster_id ? *c->cluster_id : 0;
    if (!q->from->unheard)
        network_send(q->from, q->to, arrive, q);
    for (int64_t until = sim_now() + c->timeout_ms * MS; !q->answered;)
        if (!fibre_wait(q, until))
            return err_set(err, ETIMEDOUT, "%s does not answer", address);
    if (q->closed)
        return err_set(err, ECONNRESET, "%s has closed the connection", address);
    return q->good ? 0 : err_set(err, EPROTO, "%s refuses %.*s", address, STR_ARG(q->remark));
}

/* The memory of a question stays, as an answer may come late. */
static struct question *question(int32_t code)
{
    struct question *q = calloc(1, sizeof *q);
    q->code = code;
    return q;
}

static struct str copy_of(struct str text)
{
    return str_is_null(text) ? text : str_make(strndup(text.ptr, text.len), text.len);
}

int __wrap_rmq_table(struct rmq_client *c, const char *address, int32_t code, struct str *out, struct err *err)
{
    struct question *q = question(code);
    int r = ask(c, address, q, err);
    *out = buf_str(&q->text);
    return r;
}

int __wrap_rmq_table_changes(struct rmq_client *c, const char *address, int32_t code, struct str since,
                             struct rmq_changes *out, struct err *err)
{
    struct question *q = question(code);
    snprintf(q->since, sizeof q->since, "%.*s", STR_ARG(since));
    int r = ask(c, address, q, err);
    *out = (struct rmq_changes){buf_str(&q->text), str_from(q->page.next), q->page.whole,
                                q->page.more,      q->page.log_end,        q->page.origin};
    return r;
}

int __wrap_rmq_ha_status(struct rmq_client *c, const char *address, struct rmq_ha_status *out, struct err *err)
{
    struct question *q = question(REQ_GET_BROKER_HA_STATUS);
    int r = ask(c, address, q, err);
    *out = q->status;
    return r;
}

int __wrap_rmq_advance(struct rmq_client *c, struct str group, const struct rmq_queue *to, int64_t offset,
                       struct err *err)
{
    struct question *q = question(REQ_UPDATE_CONSUMER_OFFSET);
    /* A thread that pauses may have read the offset while its broker was still a slave. */
    CHECK(world.lags || sim_here()->store_conf.brokerRole == ROLE_SLAVE,
          "a master gives its offsets to another broker");
    q->group = copy_of(group);
    q->topic = copy_of(to->topic);
    q->queue_id = to->id;
    q->offset = offset;
    return ask(c, to->address, q, err);
}

int __wrap_rmq_merge_discards(struct rmq_client *c, const char *address, struct str changes, struct err *err)
{
    struct question *q = question(REQ_MERGE_DISCARDS);
    buf_add_str(&q->text, changes);
    return ask(c, address, q, err);
}

int __wrap_rmq_written_offset(struct rmq_client *c, const struct rmq_queue *of, int64_t *out, struct err *err)
{
    struct question *q = question(REQ_GET_MAX_OFFSET);
    q->topic = copy_of(of->topic);
    q->queue_id = of->id;
    int r = ask(c, of->address, q, err);
    *out = q->offset;
    return r;
}

int __wrap_rmq_oldest_waiting(struct rmq_client *c, const char *master, int64_t clear_below, int64_t room,
                              struct rmq_oldest_waiting *out, struct err *err)
{
    struct question *q = question(REQ_GET_OLDEST_WAITING);
    q->offset = clear_below;
    q->room = room;
    int r = ask(c, master, q, err);
    *out = (struct rmq_oldest_waiting){q->offset, q->page.log_end};
    return r;
}

int __wrap_rmq_record_at(struct rmq_client *c, const char *address, int64_t offset, struct str *record, struct err *err)
{
    struct question *q = question(REQ_VIEW_MESSAGE_BY_ID);
    q->offset = offset;
    int r = ask(c, address, q, err);
    *record = buf_str(&q->text);
    return r;
}

int __wrap_rmq_return_table(struct rmq_client *c, const char *address, const char *table, struct str page,
                            struct err *err)
{
    struct question *q = question(REQ_RETURN_TABLE);
    q->topic = str_from(table);
    buf_add_str(&q->text, page);
    return ask(c, address, q, err);
}

/* ---- in the place of client/admin/replica_data.c ---- */

static const struct json *ask_json(struct rmq_client *c, const char *address, struct question *q, struct err *err)
{
    return ask(c, address, q, err) ? NULL : json_parse(&c->arena, buf_str(&q->text), err);
}

const struct json *rmq_digest(struct rmq_client *c, const char *address, const struct digest_req *h, struct err *err)
{
    struct question *q = question(REQ_GET_DIGEST);
    q->digest = *h;
    return ask_json(c, address, q, err);
}

const struct json *rmq_digest_queues(struct rmq_client *c, const char *address, const struct digest_queues_req *h,
                                     struct err *err)
{
    struct question *q = question(REQ_GET_DIGEST_QUEUES);
    q->digest = (struct digest_req){.log_begin = h->log_begin, .log_end = h->log_end};
    q->queue_id = h->bucket;
    return ask_json(c, address, q, err);
}

const struct json *rmq_record_head(struct rmq_client *c, const char *address, int64_t offset, struct err *err)
{
    struct question *q = question(REQ_GET_RECORD_HEAD);
    q->offset = offset;
    return ask_json(c, address, q, err);
}

int rmq_digest_result(struct rmq_client *c, const char *master, const struct digest_result_req *h, struct err *err)
{
    struct question *q = question(REQ_REPORT_DIGEST_RESULT);
    q->result = *h;
    return ask(c, master, q, err);
}

int rmq_replica_records(struct rmq_client *c, const char *address, int32_t code, const struct replica_records_req *h,
                        struct rmq_records *out, struct err *err)
{
    struct question *q = question(code);
    const struct compacted_state *s = &q->piece.state;
    q->piece = (struct replica_piece){copy_of(h->topic), h->queue_id, h->offset, h->time, h->max_bytes};
    int r = ask(c, address, q, err);
    *out = (struct rmq_records){{q->piece.next, s->from, s->end, s->compacted, s->doubtful}, buf_str(&q->text)};
    return r;
}

int rmq_retained(struct rmq_client *c, const char *address, const struct retained_req *h, struct str *out,
                 struct err *err)
{
    struct question *q = question(REQ_GET_RETAINED);
    q->topic = str_is_null(h->part) ? STR_NULL : copy_of(h->part);
    q->offset = h->offset;
    int r = ask(c, address, q, err);
    *out = buf_str(&q->text);
    return r;
}

/* In the place of a name server: the brokers that run. */
int __wrap_rmq_cluster(struct rmq_client *c, struct cluster_info *out, struct err *err)
{
    struct broker_data *group = calloc(1, sizeof *group);
    *group = (struct broker_data){STR_LIT("broker-a"), .addrs = calloc(BROKERS, sizeof *group->addrs)};
    for (const struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++)
        if (m->broker)
            group->addrs[group->addr_count++] =
                (struct broker_addr){m->conf.brokerId, copy_of(str_from(broker_address(m->broker)))};
    *out = (struct cluster_info){group, 1};
    return 0;
}

/* The same, and those that are away. */
int __wrap_rmq_members(struct rmq_client *c, const char *cluster, struct rmq_members *out, struct err *err)
{
    struct rmq_member_group *group = calloc(1, sizeof *group);
    *group = (struct rmq_member_group){STR_LIT("broker-a"), .replicas = calloc(BROKERS, sizeof *group->replicas)};
    for (const struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++) {
        const char *address = m->broker ? strdup(broker_address(m->broker)) : "";
        group->replicas[group->replica_count++] =
            (struct rmq_member){address, m->conf.brokerId, m->broker ? RMQ_PRESENT : RMQ_DEAD};
    }
    *out = (struct rmq_members){group, 1, true};
    return 0;
}
