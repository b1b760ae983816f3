#include "model/access_info.h"

#include "base/map.h"
#include "model/json_fields.h"

bool user_info_read(const struct json *json, struct user_info *out)
{
    *out = (struct user_info){json_str(json, "username"), json_str(json, "password"), json_str(json, "userType"),
                              json_str(json, "userStatus")};
    JSON_EACH(item, json_get(json, "oldPasswords"))
        if (out->old_count < OLD_SECRETS_MAX)
            out->old[out->old_count++] = (struct old_secret){json_str(item, "password"), json_i64(item, "until", 0)};
    return body_is_object(json);
}

void user_info_write(struct jw *w, const struct user_info *u)
{
    jw_begin_object(w);
    jw_members(w, JW("password", u->password), JW("userStatus", u->status), JW("userType", u->type),
               JW("username", u->username));
    if (u->old_count)
        jw_karray(w, "oldPasswords");
    for (size_t i = 0; i < u->old_count; i++)
        jw_object(w, JW("password", u->old[i].secret), JW("until", u->old[i].until));
    if (u->old_count)
        jw_end_array(w);
    jw_end_object(w);
}

static bool read_entry(struct arena *a, const struct json *json, struct policy_entry *out)
{
    struct str *actions, *ips;
    if (!body_read_texts(a, json_get(json, "actions"), &actions, &out->action_count) ||
        !body_read_texts(a, json_get(json, "sourceIps"), &ips, &out->source_ip_count))
        return false;
    out->resource = json_str(json, "resource");
    out->decision = json_str(json, "decision");
    out->actions = actions;
    out->source_ips = ips;
    return true;
}

static bool read_policy(struct arena *a, const struct json *json, struct policy *out)
{
    const struct json *list = json_get(json, "entries");
    struct policy_entry *entries;
    if (!body_array(a, list, sizeof *entries, &entries))
        return false;
    out->type = json_str(json, "policyType");
    out->entries = entries;
    JSON_EACH(entry, list)
        if (!read_entry(a, entry, &entries[out->entry_count++]))
            return false;
    return true;
}

bool acl_info_read(struct arena *a, const struct json *json, struct acl_info *out)
{
    const struct json *list = json_get(json, "policies");
    struct policy *policies;
    *out = (struct acl_info){.subject = json_str(json, "subject")};
    if (!body_is_object(json) || !body_array(a, list, sizeof *policies, &policies))
        return false;
    out->policies = policies;
    JSON_EACH(policy, list)
        if (!read_policy(a, policy, &policies[out->policy_count++]))
            return false;
    return true;
}

static void write_entry(struct jw *w, const struct policy_entry *e)
{
    jw_begin_object(w);
    body_write_texts(w, "actions", e->actions, e->action_count);
    jw_members(w, JW("decision", e->decision), JW("resource", e->resource));
    if (e->source_ip_count)
        body_write_texts(w, "sourceIps", e->source_ips, e->source_ip_count);
    jw_end_object(w);
}

void acl_policies_write(struct jw *w, const struct acl_info *acl)
{
    jw_karray(w, "policies");
    for (size_t i = 0; i < acl->policy_count; i++) {
        jw_begin_object(w);
        jw_karray(w, "entries");
        for (size_t j = 0; j < acl->policies[i].entry_count; j++)
            write_entry(w, &acl->policies[i].entries[j]);
        jw_end_array(w);
        jw_kstr(w, "policyType", acl->policies[i].type);
        jw_end_object(w);
    }
    jw_end_array(w);
}

void acl_info_write(struct jw *w, const struct acl_info *acl)
{
    jw_begin_object(w);
    acl_policies_write(w, acl);
    jw_kstr(w, "subject", acl->subject);
    jw_end_object(w);
}

void acl_keep_resources(struct acl_info *acl, struct str filter)
{
    struct policy *policies = (struct policy *)(uintptr_t)acl->policies;
    size_t kept = 0;
    for (size_t i = 0; i < acl->policy_count; i++) {
        struct policy_entry *entries = (struct policy_entry *)(uintptr_t)policies[i].entries;
        size_t n = 0;
        for (size_t j = 0; j < policies[i].entry_count; j++)
            if (str_blank(filter) || str_find(entries[j].resource, filter) >= 0)
                entries[n++] = entries[j];
        if (n)
            policies[kept++] = (struct policy){policies[i].type, entries, n};
    }
    acl->policy_count = kept;
}

static void add_texts(struct buf *key, const struct str *texts, size_t n)
{
    for (size_t i = 0; i < n; i++)
        buf_printf(key, "%zu:%.*s", texts[i].len, STR_ARG(texts[i]));
    buf_add_byte(key, ';');
}

/* Adds the policy's entries to `seen`, and copies those that were not in it to `out`, unless that is NULL. */
static bool note_entries(struct map *seen, const struct policy *p, struct policy_entry *out, size_t *count)
{
    struct buf key = {0};
    bool ok = true;
    for (size_t i = 0; ok && i < p->entry_count; i++) {
        const struct policy_entry *e = &p->entries[i];
        void *before = NULL;
        buf_clear(&key);
        add_texts(&key, (const struct str[]){p->type, e->resource, e->decision}, 3);
        add_texts(&key, e->actions, e->action_count);
        add_texts(&key, e->source_ips, e->source_ip_count);
        ok = buf_ok(&key) && map_put(seen, buf_str(&key), seen, &before);
        if (out && before == NULL)
            out[(*count)++] = *e;
    }
    buf_free(&key);
    return ok;
}

bool acl_add_missing(struct arena *a, struct acl_info *to, const struct acl_info *more)
{
    struct map seen = {0};
    struct policy *all = arena_alloc(a, (to->policy_count + more->policy_count + 1) * sizeof *all);
    size_t n = 0;
    bool ok = all != NULL;
    for (; ok && n < to->policy_count; n++) {
        all[n] = to->policies[n];
        ok = note_entries(&seen, &all[n], NULL, NULL);
    }
    for (size_t i = 0; ok && i < more->policy_count; i++) {
        const struct policy *p = &more->policies[i];
        struct policy_entry *missing = arena_alloc(a, (p->entry_count + 1) * sizeof *missing);
        all[n] = (struct policy){p->type, missing, 0};
        ok = missing && note_entries(&seen, p, missing, &all[n].entry_count);
        n += all[n].entry_count > 0;
    }
    map_free(&seen, NULL);
    if (ok)
        *to = (struct acl_info){to->subject, all, n};
    return ok;
}
