/* Administration of topics. */
#include "broker/admin/give_up.h"
#include "broker/admin/leaving.h"
#include "broker/admin/static_topic.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/topic_starts.h"
#include "broker/ha/kept.h"
#include "broker/topic/topic_manager.h"
#include "model/json_fields.h"
#include "os/clock.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/change_note.h"
#include "wire/remoting/headers/headers_admin.h"

/* ---- create, update, delete ---- */

/* Reads changes of a topic's attributes in the form "+key=value,-key". In the result, the keys keep their signs. */
static bool parse_changes(struct arena *arena, struct str text, struct topic_config *out, struct refusal *no)
{
    struct str rest = text, piece;
    size_t n = 0, max = 1;
    for (size_t i = 0; i < text.len; i++)
        max += text.ptr[i] == ',';
    struct kv_pair *items = arena_alloc(arena, max * sizeof *items);
    if (items == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for topic attributes");
    while (text.len > 0 && str_split(&rest, ',', &piece)) {
        struct str value = piece, key = piece;
        bool assigns = piece.len > 0 && memchr(piece.ptr, '=', piece.len);
        if (assigns)
            str_split(&value, '=', &key);
        if (key.len < 2 || key.ptr[0] != (assigns ? '+' : '-'))
            return refuse(no, REFUSED_SYSTEM_ERROR, "topic attribute \"%.*s\" is malformed; write +key=value or -key",
                          STR_ARG(piece));
        items[n++] = (struct kv_pair){key, assigns ? value : STR_LIT("")};
    }
    out->attributes = items;
    out->attribute_count = n;
    return true;
}

static struct topic_config config_of(const struct create_topic_req *h)
{
    return (struct topic_config){
        .name = h->topic,
        .read_queue_nums = h->read_queue_nums,
        .write_queue_nums = h->write_queue_nums,
        .perm = h->perm,
        .topic_sys_flag = h->topic_sys_flag,
        .filter_type = topic_filter_type_parse(h->topic_filter_type),
        .order = h->order,
    };
}

static bool create_topic(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct create_topic_req *h = header;
    struct topic_config t = config_of(h);
    const struct noted_config before = noted_config(rq, NOTED_TOPIC, t.name);
    if (!parse_changes(rq->arena, h->attributes, &t, no) ||
        !topics_update_in_cluster(face_of(rq)->broker, CALLER(rq), &t, 1, no))
        return false;
    note_config_change(rq, &before);
    return true;
}

static bool create_static_topic(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct create_topic_req *h = header;
    const struct json *body = face_json(rq, no);
    const struct topic_config t = config_of(h);
    struct topic_queue_mapping mapping;
    if (body == NULL)
        return false;
    if (!topic_queue_mapping_read(rq->arena, body, &mapping))
        return refuse(no, REFUSED_SYSTEM_ERROR, "the body is not a mapping of queues");
    bool done = static_topic_update(face_of(rq)->broker, CALLER(rq), &t, &mapping, h->force, no);
    backend_clean_segments(face_of(rq)->backend);
    return done;
}

static bool create_topics(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no), *list = json_get(body, "topicConfigList");
    struct topic_config *topics;
    size_t n = 0;
    if (body == NULL)
        return false;
    if (!body_array(rq->arena, list, sizeof *topics, &topics))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the topic list");
    JSON_EACH(item, list) {
        if (!topic_config_read(rq->arena, item, &topics[n++]))
            return refuse(no, REFUSED_SYSTEM_ERROR,
                          "topicConfigList holds something that is not a topic configuration");
    }
    if (n == 0) /* tools have earlier changes confirmed by this */
        return change_is_kept(face_of(rq)->broker, no);
    struct noted_config before[NOTED_MOST];
    for (size_t i = 0; i < n && i < NOTED_MOST; i++)
        before[i] = noted_config(rq, NOTED_TOPIC, topics[i].name);
    if (!topics_update_in_cluster(face_of(rq)->broker, CALLER(rq), topics, n, no))
        return false;
    for (size_t i = 0; i < n && i < NOTED_MOST; i++)
        note_config_change(rq, &before[i]);
    return true;
}

static bool delete_topic(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct delete_topic_req *h = header;
    const struct remains_consent consent = {.retained = str_eqz(h->discards, "true")};
    struct broker *b = face_of(rq)->broker;
    return str_is_null(h->step) ? topics_remove(b, CALLER(rq), &h->topic, 1, no)
                                : topic_leave(b, CALLER(rq), h->topic, h->step, consent, no);
}

static bool count_remains(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct remains_req *h = header;
    struct inventory inventory = {face_of(rq)->broker, h->topic.len ? h->topic : STR_NULL, rq->arena};
    if (!remains_count(&inventory, CALLER(rq), no))
        return false;
    remains_write(w, &inventory.remains);
    body_write_texts(w, "broadcasters", inventory.broadcasters, inventory.broadcaster_count);
    return true;
}

static bool let_go(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct let_go_req *h = header;
    const struct remains_consent consent = {h->read, h->retained, h->risks};
    struct broker *b = face_of(rq)->broker;
    int64_t given_up;
    if (h->topic.len)
        return topic_leave(b, CALLER(rq), h->topic, h->step, consent, no);
    if (!broker_leave(b, CALLER(rq), consent, &given_up, no))
        return false;
    jw_ki64(w, "givenUp", given_up);
    return true;
}

static bool note_given_up(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct given_up_req *h = header;
    return given_up_elsewhere(face_of(rq)->broker, h->broker, h->messages, no);
}

static bool give_up(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct give_up_req *h = header;
    return topic_give_up(face_of(rq)->broker, CALLER(rq), h->topic,
                         h->outside_log ? GIVEN_UP_OUTSIDE_LOG : GIVEN_UP_WITH_BROKER, no);
}

static bool give_up_shard(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct give_up_shard_req *h = header;
    return shard_give_up(face_of(rq)->broker, h->shard, h->shard_id, no);
}

static bool delete_topics(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no);
    struct str *names;
    size_t n;
    if (body == NULL)
        return false;
    if (!body_read_texts(rq->arena, json_get(body, "topicList"), &names, &n))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the topic list");
    if (n == 0)
        return refuse(no, REFUSED_INVALID_PARAMETER, "topicList has no topic");
    return topics_remove(face_of(rq)->broker, CALLER(rq), names, n, no);
}

static bool clean_unused(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    return unused_queues_clean(face_of(rq)->broker, CALLER(rq), no);
}

/* ---- reading the configuration of topics ---- */

/* Removes the queue mappings of topics that this page of the answer does not contain. Topics and mappings are both
 * sorted by topic name. */
static void keep_mappings_of_page(struct topic_config_wrapper *t)
{
    struct str first = t->topic_count ? t->topics[0].name : STR_NULL;
    struct str last = t->topic_count ? t->topics[t->topic_count - 1].name : STR_NULL;
    while (t->mapping_detail_count && str_cmp(t->mapping_details->topic, first) < 0) {
        t->mapping_details++;
        t->mapping_detail_count--;
    }
    while (t->mapping_detail_count && str_cmp(t->mapping_details[t->mapping_detail_count - 1].topic, last) > 0)
        t->mapping_detail_count--;
}

static void all_topic_config(struct rem_request *rq, const void *header)
{
    const struct all_topic_config_req *h = header;
    struct topic_config_wrapper t;
    struct refusal no;
    struct buf body = {0};
    if (face_refused(rq, topics_list(face_of(rq)->broker, CALLER(rq), rq->arena, &t, &no), &no))
        return;
    size_t total = t.topic_count, from;
    t.topic_count = face_page(rq, &(struct face_page){h->seq, h->max, h->data_version}, &t.data_version, total, &from);
    t.topics += from;
    keep_mappings_of_page(&t);
    struct jw w = jw_to(&body);
    topic_config_wrapper_write(&w, &t);
    struct rem_frame f;
    rem_reply_begin(rq, &f, buf_ok(&body) ? RESP_SUCCESS : RESP_SYSTEM_ERROR);
    rem_frame_i64(&f, "totalTopicNum", (int64_t)total);
    rem_reply_end(rq, &f, buf_ok(&body) ? STR_NULL : STR_LIT("out of memory for the topics"), buf_str(&body));
    buf_free(&body);
}

static bool get_topic_config(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_config_req *h = header;
    struct topic_config t;
    if (!topic_config_get(face_of(rq)->broker, CALLER(rq), h->topic, rq->arena, &t, no))
        return false;
    topic_config_write_mapped(w, &t,
                              h->with_mapping ? topic_mapping_of(broker_topics(face_of(rq)->broker), h->topic) : NULL);
    return true;
}

static bool system_topics(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct str *names;
    size_t n;
    if (!system_topics_list(face_of(rq)->broker, CALLER(rq), rq->arena, &names, &n, no))
        return false;
    body_write_texts(w, "topicList", names, n);
    return true;
}

/* ---- offsets and other state of topics ---- */

static bool write_group_starts(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no);
    if (body == NULL)
        return false;
    jw_ki64(w, "now", clock_wall_ms());
    jw_karray(w, "topics");
    JSON_EACH(topic, json_get(body, "topics")) {
        topic_starts_settle(face_of(rq)->broker, CALLER(rq), json_text(topic), body);
        topic_starts_write(face_of(rq)->broker, rq->arena, json_text(topic), body, w);
    }
    jw_end_array(w);
    return arena_ok(rq->arena) || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the groups of the topics");
}

/* One group is served on the loop: all workers may be waiting for the same response from the broker that asks. */
static void group_starts(struct rem_request *rq, const void *header)
{
    enum { SHORT_BODY = 1024 };
    struct refusal no;
    if (rq->conn && (rq->cmd->body.len > SHORT_BODY || str_is_null(json_str(face_json(rq, &no), "group"))))
        rem_to_worker(rq);
    else
        face_write_members(rq, header);
}

static bool add_group_starts(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no);
    return body &&
           topic_starts_add(face_of(rq)->broker, CALLER(rq), json_str(body, "topic"), json_get(body, "ages"), no);
}

static bool topic_stats(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_req *h = header;
    struct topic_state t;
    if (!topic_state(face_of(rq)->broker, CALLER(rq), h->topic, rq->arena, &t, no))
        return false;
    jw_kobject(w, "offsetTable");
    for (size_t i = 0; i < t.queue_count; i++) {
        message_queue_write_key(w, &t.queues[i].queue);
        jw_object(w, JW("lastUpdateTimestamp", t.queues[i].updated_ms), JW("maxOffset", t.queues[i].max_offset),
                  JW("minOffset", t.queues[i].min_offset));
    }
    jw_end_object(w);
    jw_kdouble(w, "topicPutTps", t.put_tps);
    if (t.bytes > 0) /* Apache RocketMQ does not have these members */
        jw_members(w, JW("storedBytes", t.bytes), JW("storedBytesLastHour", t.last_hour_bytes));
    return true;
}

static bool consumers_of_topic(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_req *h = header;
    struct str *groups;
    size_t n;
    if (!topic_consumers(face_of(rq)->broker, CALLER(rq), h->topic, rq->arena, &groups, &n, no))
        return false;
    body_write_texts(w, "groupList", groups, n);
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(UPDATE_AND_CREATE_TOPIC), FACE_WRITE(create_topic), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(UPDATE_AND_CREATE_STATIC_TOPIC), FACE_WRITE(create_static_topic), .lane = REM_LANE_WORKER,
     .operation = OP_QUEUES},
    {REM_CODE(UPDATE_AND_CREATE_TOPIC_LIST), FACE_WRITE(create_topics), .lane = REM_LANE_WORKER,
     .operation = OP_QUEUES},
    {REM_CODE(GET_ALL_TOPIC_CONFIG), .fn = all_topic_config, .lane = REM_LANE_WORKER},
    {REM_CODE(GET_TOPIC_STATS_INFO), FACE_MEMBERS(topic_stats), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(DELETE_TOPIC_IN_BROKER), FACE_WRITE(delete_topic), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(DELETE_TOPIC_IN_BROKER_LIST), FACE_WRITE(delete_topics), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GIVE_UP_RETAINED), FACE_WRITE(give_up), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GIVE_UP_SHARD), FACE_WRITE(give_up_shard), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(COUNT_REMAINS), FACE_MEMBERS(count_remains), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(LET_GO), FACE_MEMBERS(let_go), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(NOTE_GIVEN_UP), FACE_WRITE(note_given_up), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_GROUP_STARTS), .fn = group_starts, .write = write_group_starts},
    {REM_CODE(ADD_GROUP_STARTS), FACE_WRITE(add_group_starts), .lane = REM_LANE_WORKER},
    {REM_CODE(QUERY_TOPIC_CONSUME_BY_WHO), FACE_MEMBERS(consumers_of_topic), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_SYSTEM_TOPIC_LIST_FROM_BROKER), FACE_MEMBERS(system_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(CLEAN_UNUSED_TOPIC), FACE_WRITE(clean_unused), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_TOPIC_CONFIG), FACE_WRITE(get_topic_config), .lane = REM_LANE_WORKER},
};
const struct face_rows admin_topic_rows = {rows, sizeof rows / sizeof rows[0]};
