/* What mirrors read: the attributes mirror.role, mirror.peer and mirror.epoch, the properties of a copy, the option for
 * brokers, reports of lags and audits, the properties of a pending message, and offsets. One line of the input for each. */
#include "message/pending.h"
#include "mirror/epoch.h"
#include "mirror/origin.h"
#include "model/mirror_offsets.h"
#include "model/mirrored.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct str next_line(struct str *rest)
{
    struct str line = STR_LIT("");
    (void)str_split(rest, '\n', &line);
    return line;
}

static void attributes(struct str *rest)
{
    struct kv_pair pairs[] = {{STR_LIT(MIRROR_ROLE)}, {STR_LIT(MIRROR_PEER)}, {STR_LIT(MIRROR_EPOCH)}};
    const struct topic_config t = {.name = STR_LIT("T"), .attributes = pairs, .attribute_count = 3};
    struct mirror_peer peer = {0}, again;
    struct buf text = {0};
    for (size_t i = 0; i < 3; i++)
        pairs[i].value = next_line(rest);
    must(mirror_role_of(&t) <= MIRROR_STANDBY);
    must(!mirror_epoch_goes_back(&t, &t));
    bool has_peer = mirror_peer_of(&t, &peer);
    struct mirror_epoch e = mirror_epoch_of(&t, peer.cluster, peer.broker);
    e = mirror_epoch_newer(mirror_epoch_of(NULL, peer.cluster, peer.broker), e);
    mirror_epoch_write(&text, e);
    for (int i = 0; i < 8; i++)
        mirror_starts_add(&text, mirror_start_within(mirror_start_next(&e.starts), 100, i % 2));
    buf_clear(&text);
    if (has_peer) {
        mirror_peer_write(&text, &peer);
        pairs[1].value = buf_str(&text);
        must(mirror_peer_of(&t, &again) && str_eq(again.namesrv, peer.namesrv) &&
             again.write_queues == peer.write_queues);
    }
    buf_free(&text);
}

static void lags(struct str text)
{
    struct arena a = {0};
    struct buf out = {0};
    struct jw w = jw_to(&out);
    struct mirror_audit_report audit;
    struct mirror_lag *all;
    size_t n;
    if (mirror_lags_read(&a, json_parse(&a, text, NULL), &all, &n)) {
        mirror_lags_join(all, &n);
        mirror_lags_write(&w, all, n);
        must(json_parse(&a, buf_str(&out), NULL) != NULL);
    }
    if (mirror_audit_read(&a, json_parse(&a, text, NULL), &audit) && audit.topics) {
        buf_clear(&out);
        w = jw_to(&out);
        mirror_audit_write(&w, &audit);
        must(json_parse(&a, buf_str(&out), NULL) != NULL);
    }
    buf_free(&out);
    arena_free(&a);
}

static void pending(struct str properties)
{
    static const char *const topics[] = {"T", "%RETRY%G", "%RETRY%G_T", "%DLQ%G"};
    struct buf out = {0};
    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        const struct msg m = {.topic = str_from(topics[i]), .properties = properties, .reconsume_times = 1};
        must(pending_retry_time(&m) >= 0 && pending_queue_of(&m) >= -1);
        (void)pending_topic_of(&m, i % 2 ? STR_NULL : STR_LIT("G"));
        (void)pending_is_copy(&m);
        buf_clear(&out);
        pending_unpack(&out, &m);
    }
    buf_free(&out);
}

static void offsets(struct str text)
{
    struct arena a = {0};
    struct buf out = {0};
    struct jw w = jw_to(&out);
    struct mirror_groups groups, again;
    struct mirror_position *all;
    size_t n = 0, m = 0;
    const struct json *json = json_parse(&a, text, NULL);
    must(mirror_groups_read(&a, json, &groups));
    must(mirror_positions_read(&a, json, &all, &n));
    mirror_groups_write(&w, &groups);
    must(mirror_groups_read(&a, json_parse(&a, buf_keep(&out, &a), NULL), &again));
    must(again.row_count == groups.row_count && again.queue_count == groups.queue_count);
    w = jw_to(&out);
    mirror_positions_write(&w, all, n);
    must(mirror_positions_read(&a, json_parse(&a, buf_keep(&out, &a), NULL), &all, &m) && m == n);
    arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = str_make(data, size), target;
    struct err err;
    int32_t first;
    attributes(&rest);
    struct str properties = next_line(&rest), option = next_line(&rest);
    int64_t origin = mirror_origin(properties, STR_LIT("c:b:0:"));
    must(origin == -1 || origin == mirror_any_origin(properties, STR_LIT("c:b:0:")));
    must(mirror_target(option, STR_LIT("b"), &target, &first, &err) < 0 || first >= 0);
    lags(next_line(&rest));
    pending(next_line(&rest));
    offsets(next_line(&rest));
    return 0;
}
