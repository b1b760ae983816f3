/* A lane for the messages with tag A, and its base group. The lane's member pulls or pops, fails, forgets what it has got, and stays
 * away; an operator changes the rule. Each message has to be consumed by one of them. */
#include "ops.h"

#include "broker/lane/lanes.h"

enum { SYS_SUBSCRIPTION = 4, AWAY_S = 25 };
static const char base[] = "GBASE", lane[] = "GLANE";

static bool has_lane(const struct clients *c)
{
    return c->w->seed % 3 == 0;
}

static void set_group(struct clients *c, const char *group, const char *attributes)
{
    char body[300];
    snprintf(body, sizeof body, "{\"groupName\":\"%s\",\"attributes\":{%s}}", group, attributes);
    int32_t code = peer_ask(c->w, 0, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, str_from(body), NULL);
    SAY(c->w, "%s is set to %s: %d", group, attributes, code);
    CHECK(c->w, code == RESP_SUCCESS || world_dead(c->w), "group %s is refused with %d", group, code);
}

void lane_setup(struct clients *c)
{
    if (!has_lane(c))
        return;
    for (int i = 0; i < 2; i++)
        ASK(c->w, 0, REQ_UPDATE_AND_CREATE_TOPIC, "topic", i ? "%RETRY%GLANE" : "%RETRY%GBASE", "defaultTopic",
            "TBW102", "readQueueNums", "1", "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG",
            "order", "false");
    set_group(c, base, "");
    set_group(c, lane,
              "\"+lane.of\":\"GBASE\",\"+lane.property\":\"TAGS\",\"+lane.value\":\"A\",\"+lane.idle\":\"15\"");
}

static int id_for(struct clients *c, const char *group, struct str *records, struct msg_view *v)
{
    CHECK(c->w, msg_decode((const uint8_t *)records->ptr, records->len, v) == MSG_OK, "%s gets no message", group);
    *records = str_skip(*records, v->size);
    int id = model_id(c->m, v->m.body);
    model_given(c->m, id, group);
    CHECK(c->w, group == base || message_tagged(id), "the lane gets message %d, which does not match", id);
    SAY(c->w, "%s gets %d from %.*s", group, id, STR_ARG(v->m.topic));
    return id;
}

/* A lane's read pauses while its messages are handed over. */
static int32_t answer(struct world *w)
{
    int32_t code = peer_poll(w, 1);
    for (int i = 0; i < 30 && code == NO_ANSWER; i++) {
        world_pass(w, 100);
        code = peer_poll(w, 1);
    }
    code = code == NO_ANSWER ? peer_answer(w, 1) : code;
    return world_dead(w) ? NO_ANSWER : code;
}

/* Pulls once from the group's offset, and commits. Returns whether the offset has moved. */
static bool consume(struct clients *c, const char *group, const char *topic, int queue, bool forgets)
{
    struct world *w = c->w;
    struct msg_view v;
    int32_t code =
        ASK(w, 1, REQ_QUERY_CONSUMER_OFFSET, "consumerGroup", group, "topic", topic, "queueId", text_of(queue));
    int64_t offset = code == RESP_SUCCESS ? peer_number(w, 1, "offset") : 0;
    if (code == NO_ANSWER)
        return false;
    peer_send(w, 1, REQ_PULL_MESSAGE, 0, STR_NULL,
              (const char *const[]){"consumerGroup",
                                    group,
                                    "topic",
                                    topic,
                                    "queueId",
                                    text_of(queue),
                                    "queueOffset",
                                    text_of(offset),
                                    "maxMsgNums",
                                    text_of(1 + (int64_t)dice(w, 8)),
                                    "sysFlag",
                                    text_of(SYS_SUBSCRIPTION),
                                    "commitOffset",
                                    "0",
                                    "suspendTimeoutMillis",
                                    "0",
                                    "subscription",
                                    "*",
                                    "subVersion",
                                    "1",
                                    NULL});
    code = answer(w);
    /* After a power failure, a lane whose offset the broker has moved is sent back to where the queue ended then. */
    if (code == NO_ANSWER || (code == RESP_PULL_OFFSET_MOVED && group == lane && c->m->died))
        return false;
    CHECK(w, code == RESP_SUCCESS || code == RESP_PULL_NOT_FOUND || code == RESP_PULL_RETRY_IMMEDIATELY,
          "a pull of %s at %" PRId64 " of %s-%d is answered with %d", group, offset, topic, queue, code);
    int64_t next = peer_number(w, 1, "nextBeginOffset");
    for (struct str records = w->peers[1].answer.body; records.len;) {
        int id = id_for(c, group, &records, &v);
        if (forgets)
            continue;
        if (group == base || dice(w, 3))
            (group == base ? c->lane.by_base : c->lane.by_lane)[id]++;
        else if (ASK(w, 3, REQ_CONSUMER_SEND_MSG_BACK, "group", group, "offset", text_of(v.m.physical_offset),
                     "delayLevel", dice(w, 2) ? "1" : "4", "maxReconsumeTimes", "1000") != RESP_SUCCESS)
            return false;
    }
    if (!forgets)
        ASK(w, 1, REQ_UPDATE_CONSUMER_OFFSET, "consumerGroup", group, "topic", topic, "queueId", text_of(queue),
            "commitOffset", text_of(next));
    return next > offset;
}

static void pop_and_forget(struct clients *c)
{
    struct msg_view v;
    peer_send(c->w, 1, REQ_POP_MESSAGE, 0, STR_NULL,
              (const char *const[]){"consumerGroup", lane, "topic", "T", "queueId", "-1", "maxMsgNums", "4",
                                    "invisibleTime", "10000", "pollTime", "0", "bornTime", text_of(clock_wall_ms()),
                                    "initMode", "1", NULL});
    int32_t code = answer(c->w);
    for (struct str records = c->w->peers[1].answer.body; code == RESP_SUCCESS && records.len;)
        id_for(c, lane, &records, &v);
}

static bool base_reads(struct clients *c)
{
    bool any = consume(c, base, "%RETRY%GBASE", 0, false);
    for (int q = 0; q < topic_facts[TOPIC_T].queues && !world_dead(c->w); q++)
        any |= consume(c, base, "T", q, false);
    return any;
}

void op_lane(struct clients *c)
{
    struct world *w = c->w;
    if (!has_lane(c) || world_dead(w))
        return;
    uint64_t what = dice(w, 40);
    if (dice(w, 3) == 0) /* as if a read had woken the thread */
        lanes_step(w->b->lanes);
    if (what < 8)
        base_reads(c);
    else if (what == 8)
        set_group(c, lane, dice(w, 2) ? "\"+lane.percent\":\"100\"" : "\"+lane.percent\":\"60\"");
    else if (what == 9)
        c->lane.away_until = clock_mono_ms() + 1000 * (int64_t)dice(w, AWAY_S);
    else if (what > 32 || clock_mono_ms() < c->lane.away_until)
        return;
    else if (what < 13)
        consume(c, lane, "%RETRY%GLANE", 0, false);
    else if (w->seed % 2)
        pop_and_forget(c);
    else
        consume(c, lane, "T", (int)dice(w, (uint64_t)topic_facts[TOPIC_T].queues), what < 16);
}

bool lane_all(struct clients *c)
{
    bool any = false;
    if (has_lane(c)) { /* messages are handed over only while the base group reads */
        any = base_reads(c);
        lanes_step(c->w->b->lanes);
    }
    while (has_lane(c) && base_reads(c))
        any = true;
    return any;
}

void lane_final(struct clients *c)
{
    for (int id = 0; has_lane(c) && id < c->m->count; id++) {
        const struct message *x = &c->m->messages[id];
        int times = c->lane.by_base[id] + c->lane.by_lane[id];
        if (x->topic != TOPIC_T)
            continue;
        CHECK(c->w, times >= x->copies, "message %d went neither to the lane nor to its base group", id);
        CHECK(c->w, times == x->copies || c->m->died, "message %d was consumed %d times, though nothing died", id,
              times);
    }
}
