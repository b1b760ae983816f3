/* JSON that is read into structs: heartbeats, users, policies, and the lines of "crocket store export". What is accepted can
 * be written and read again. */
#include "broker/access/policies.h"
#include "cli/messages/exported.h"
#include "model/heartbeat.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct json *written(struct arena *a, struct buf *text)
{
    const struct json *json = json_parse(a, buf_keep(text, a), NULL);
    must(json != NULL);
    return json;
}

static void heartbeat(struct arena *a, const struct json *json)
{
    struct heartbeat h, again;
    struct buf text = {0};
    struct jw w = jw_to(&text);
    if (!heartbeat_read(a, json, &h))
        return;
    heartbeat_write(&w, &h);
    must(heartbeat_read(a, written(a, &text), &again) && again.consumer_count <= h.consumer_count);
}

static void user(struct arena *a, const struct json *json)
{
    struct user_info u, again;
    struct buf text = {0};
    struct jw w = jw_to(&text);
    if (!user_info_read(json, &u))
        return;
    must(u.old_count <= OLD_SECRETS_MAX);
    user_info_write(&w, &u);
    must(user_info_read(written(a, &text), &again));
}

static void policies(struct arena *a, const struct json *json)
{
    struct acl_info acl, normal, merged;
    struct net_address from;
    struct refusal no;
    struct buf text = {0};
    struct jw w = jw_to(&text);
    if (!acl_info_read(a, json, &acl) || !policies_normalize(a, &acl, &normal, &no))
        return;
    acl_info_write(&w, &normal);
    must(acl_info_read(a, written(a, &text), &acl) && policies_merge(a, &normal, &acl, &merged));
    const struct rules *rules = rules_make(a, &merged);
    must(rules && net_address_parse(&from, STR_LIT("192.0.2.1:1"), NULL) == 0);
    (void)rules_judge(rules, RESOURCE_TOPIC, STR_LIT("orders"), MAY_PUB, &from);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    struct msg m;
    struct err err;
    const struct json *json = json_parse(&a, str_make(data, size), NULL);
    heartbeat(&a, json);
    user(&a, json);
    policies(&a, json);
    if (exported_read(&a, str_make(data, size), 1, &m, NULL, &err) == EXPORTED_MESSAGE)
        must(m.queue_id >= 0 && (m.born_host.addr_len == 4 || m.born_host.addr_len == 16));
    arena_free(&a);
    return 0;
}
