#include "broker/group/group_selection.h"

#include "broker/group/subscription_group_int.h"

static bool select_pauses(struct group_manager *m, struct str topic, struct arena *a, struct group_config_wrapper *out)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct group_forbidden *all = arena_alloc(a, (m->forbidden.count + 1) * sizeof *all);
    for (struct map_slot *s = NULL; all && (s = map_next(&m->forbidden, s));) {
        const uintptr_t bits = (uintptr_t)map_get(s->value, topic);
        if (bits)
            all[out->forbidden_count++] = (struct group_forbidden){arena_str(a, s->key), topic, (int32_t)bits};
    }
    pthread_rwlock_unlock(&m->file.lock);
    out->forbidden = all;
    return all != NULL;
}

bool group_select(struct group_manager *m, const struct group_selection *s, struct arena *a,
                  struct group_config_wrapper *out)
{
    struct group_config *groups = arena_alloc(a, (s->count + 1) * sizeof *groups);
    *out = (struct group_config_wrapper){.data_version = group_version(m), .groups = groups};
    for (size_t i = 0; groups && i < s->count; i++) {
        const struct group_config *g = group_config_of(m, s->names[i], a);
        if (g)
            groups[out->group_count++] = *g;
    }
    return select_pauses(m, s->topic, a, out) && arena_ok(a);
}
