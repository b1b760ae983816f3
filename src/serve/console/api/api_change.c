#include "serve/console/api/api.h"

#include "client/admin/connection.h"

enum { GROUPS_ASKED = 100 };

void api_changes_begin(struct api *a)
{
    jw_kbool(&a->out, "preview", api_is_preview(a));
    jw_karray(&a->out, "changes");
}

void api_change(struct api *a, struct str where, const char *what, struct str from, struct str to,
                const struct err *failed)
{
    struct jw *w = &a->out;
    jw_begin_object(w);
    jw_members(w, JW("where", where), JW("what", what), JW("from", from), JW("to", to));
    if (failed)
        jw_kstr(w, "error", api_error(a, failed));
    jw_end_object(w);
}

void api_changes_end(struct api *a)
{
    jw_end_array(&a->out);
}

void api_concerned(struct api *a, const struct str *groups, size_t n)
{
    int64_t clients = 0;
    body_write_texts(&a->out, "groups", groups, n);
    for (size_t i = 0; i < n && i < GROUPS_ASKED; i++) {
        struct rmq_consumers c;
        if (rmq_consumers(a->client, NULL, groups[i], &c, IGNORED) == 0)
            clients += (int64_t)c.clients.count;
    }
    jw_ki64(&a->out, "clients", clients);
}

void api_write_attributes(struct api *a, const struct kv_pair *pairs, size_t n)
{
    jw_kobject(&a->out, "attributes");
    body_write_pairs(&a->out, pairs, n);
    jw_end_object(&a->out);
}

struct str api_text(struct api *a, int64_t n)
{
    return str_from(arena_printf(&a->client->arena, "%lld", (long long)n));
}
