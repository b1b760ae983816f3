#include "client/admin/copy.h"

#include "base/log.h"
#include "client/client_int.h"
#include "model/attribute_copy.h"
#include "model/queue_places.h"
#include "model/topic_retention.h"

#include <string.h>

/* Returns whether a change, such as "+a" or "+a=1", is not for a broker that has refused an attribute. */
static bool leaves_out(const char *address, struct str of, struct str change)
{
    struct str name = str_skip(change, 1);
    if (!attribute_is_extension(name))
        return false;
    if (!str_starts(name, STR_LIT(RESERVE_APPLIED)))
        LOG_LIMITED(LOG_WARN, "client",
                    "the broker %s gets %.*s without %.*s, which it does not know: upgrade it, then set that again",
                    address, STR_ARG(of), STR_ARG(name));
    return true;
}

int rmq_copy_topic(struct rmq_client *c, const char *address, const struct rmq_topic_change *t, struct err *err)
{
    struct buf text = {0};
    int rc = rmq_update_topics(c, address, t, 1, err);
    if (rc == 0 || !rmq_has_remark(err, REMARK_UNKNOWN_ATTRIBUTE))
        return rc;
    for (struct str rest = t->attributes, one; rest.len && str_split(&rest, ',', &one);)
        if (!leaves_out(address, t->config.name, one))
            buf_printf(&text, "%s%.*s", text.len ? "," : "", STR_ARG(one));
    const struct rmq_topic_change plain = {t->config, text.len ? buf_str(&text) : STR_NULL};
    if (!buf_ok(&text))
        rc = rmq_no_memory(err);
    else if (plain.attributes.len < t->attributes.len)
        rc = rmq_update_topics(c, address, &plain, 1, err);
    buf_free(&text);
    return rc;
}

static bool names_attribute(struct str changes, struct str name)
{
    for (struct str change, key; str_item(&changes, ',', &change);)
        if (str_split(&change, '=', &key) && str_eq(str_skip(key, 1), name))
            return true;
    return false;
}

struct str rmq_attributes_like(struct arena *a, const struct topic_config *like, struct str changes)
{
    struct buf text = {0};
    bool copies_reserve =
        !names_attribute(changes, STR_LIT(RESERVE_TIME)) && !names_attribute(changes, STR_LIT(RESERVE_APPLIED));
    for (size_t i = 0; i < like->attribute_count; i++) {
        const struct kv_pair *p = &like->attributes[i];
        if (attribute_is_shared(p->key) && !names_attribute(changes, p->key) && !str_eqz(p->key, RESERVE_APPLIED))
            buf_printf(&text, ",+%.*s=%.*s", STR_ARG(p->key), STR_ARG(p->value));
    }
    if (copies_reserve &&
        !str_eq(topic_attribute_get(like, STR_LIT(RESERVE_TIME)), topic_attribute_get(like, STR_LIT(RESERVE_APPLIED))))
        buf_add_lit(&text, ",+" RESERVE_APPLIED "=" RESERVE_UNCHANGED);
    for (struct str change; str_item(&changes, ',', &change);)
        if (change.ptr[0] != '-')
            buf_printf(&text, ",%.*s", STR_ARG(change));
    struct str all = !buf_ok(&text) ? STR_NULL : text.len ? arena_str(a, str_skip(buf_str(&text), 1)) : STR_LIT("");
    buf_free(&text);
    return all;
}

bool rmq_perm_is_local(const struct topic_config *t)
{
    return topic_attribute_get(t, STR_LIT(LEAVING_SINCE)).len || topic_attribute_get(t, STR_LIT(QUEUE_PLACES)).len;
}

/* ---- groups ---- */

/* The key is null when out of memory. */
static struct kv_pair change_of(struct rmq_client *c, char sign, struct str name, struct str value)
{
    return (struct kv_pair){str_from(arena_printf(&c->arena, "%c%.*s", sign, STR_ARG(name))), value};
}

int rmq_group_as_copy(struct rmq_client *c, struct group_config *g, const struct group_config *there, struct err *err)
{
    size_t had = there ? there->attribute_count : 0, n = 0;
    struct kv_pair *changes = arena_alloc(&c->arena, (g->attribute_count + had + 1) * sizeof *changes);
    if (changes == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < g->attribute_count; i++)
        changes[n++] = change_of(c, '+', g->attributes[i].key, g->attributes[i].value);
    for (size_t i = 0; i < had; i++)
        if (str_is_null(group_attribute(g, there->attributes[i].key)))
            changes[n++] = change_of(c, '-', there->attributes[i].key, STR_LIT(""));
    for (size_t i = 0; i < n; i++)
        if (str_is_null(changes[i].key))
            return rmq_no_memory(err);
    g->attributes = changes;
    g->attribute_count = n;
    return 0;
}

int rmq_copy_groups(struct rmq_client *c, const char *address, const struct group_config *groups, size_t n,
                    struct err *err)
{
    int rc = rmq_update_many_groups(c, address, groups, n, err);
    if (rc == 0 || !rmq_has_remark(err, REMARK_UNKNOWN_ATTRIBUTE))
        return rc;
    struct group_config *plain = arena_alloc(&c->arena, n * sizeof *plain);
    if (plain == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < n; i++) {
        struct kv_pair *known = arena_alloc(&c->arena, (groups[i].attribute_count + 1) * sizeof *known);
        if (known == NULL)
            return rmq_no_memory(err);
        plain[i] = groups[i];
        plain[i].attributes = known;
        plain[i].attribute_count = 0;
        for (size_t k = 0; k < groups[i].attribute_count; k++)
            if (!leaves_out(address, groups[i].name, groups[i].attributes[k].key))
                known[plain[i].attribute_count++] = groups[i].attributes[k];
    }
    return rmq_update_many_groups(c, address, plain, n, err);
}
