/* Accounts of RocketMQ 4: what is accepted makes policies that can be written, read again and asked. */
#include "broker/access/plain_acl.h"
#include "broker/access/policies.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(struct arena *a, const struct acl_info *acl, const struct net_address *from)
{
    struct buf text = {0};
    struct acl_info again, normal;
    struct refusal no;
    struct jw w;
    jw_init(&w, &text);
    acl_info_write(&w, acl);
    const struct json *json = json_parse(a, buf_str(&text), NULL);
    if (json == NULL || !acl_info_read(a, json, &again) || !policies_normalize(a, &again, &normal, &no))
        abort();
    const struct rules *r = rules_make(a, &normal);
    if (r == NULL || rules_judge(r, RESOURCE_CLUSTER, STR_LIT("c"), MAY_UPDATE, from) == VERDICT_ALLOW)
        abort(); /* no account but an administrator's has that */
    buf_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    struct err err = {0};
    struct plain_acl acl = {0};
    struct net_address from;
    if (net_address_parse(&from, STR_LIT("192.0.2.1:1"), NULL))
        abort();
    if (plain_acl_parse(&a, "x.yml", str_make(data, size), &acl, &err)) {
        if (err.text[0] == '\0')
            abort();
    } else {
        for (size_t i = 0; i < acl.count && i < 100; i++)
            check(&a, &acl.accounts[i].acl, &from);
    }
    arena_free(&a);
    return 0;
}
