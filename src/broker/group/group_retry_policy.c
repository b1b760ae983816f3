/* Tells a retry policy that a request sets from one that it only repeats. */
#include "broker/group/retry_policy.h"
#include "broker/group/subscription_group_int.h"

enum { ATTEMPTS_COMPARED = 64, LISTED_MAX = 50 };

/* Java's tools write a policy in their own way, so the delays are compared. */
static bool have_same_delays(const struct json *a, const struct json *b)
{
    for (int32_t i = 1; i <= ATTEMPTS_COMPARED; i++)
        if (retry_policy_delay_ms(a, i) != retry_policy_delay_ms(b, i))
            return false;
    return true;
}

const char *group_policy_new_fault(struct group_manager *m, const struct group_config *request)
{
    struct arena a = {0};
    const struct json *old = retry_policy_of(&a, group_config_of(m, request->name, &a));
    const struct json *wanted = retry_policy_of(&a, request);
    const char *why = retry_policy_fault(old) && have_same_delays(old, wanted) ? NULL : retry_policy_fault(wanted);
    arena_free(&a);
    return why;
}

bool group_policy_is_set(struct group_manager *m, const struct group_config *request, bool changed)
{
    struct arena a = {0};
    const struct group_config *now = group_config_of(m, request->name, &a);
    const struct json *old = retry_policy_of(&a, now), *wanted = retry_policy_of(&a, request);
    bool is_same = now && retry_policy_is_explicit(old) && have_same_delays(old, wanted);
    bool is_set = retry_policy_is_explicit(wanted) && (is_same ? now->policy_for_pulls : changed);
    arena_free(&a);
    return is_set;
}

void groups_with_old_policy(struct group_manager *m, struct buf *out)
{
    int n = 0;
    pthread_rwlock_rdlock(&m->file.lock);
    for (struct map_slot *s = NULL; n < LISTED_MAX && (s = map_next(&m->entries, s));) {
        const struct group_entry *e = s->value;
        if (atomic_load(&e->g.policy_is_old) && !atomic_load(&e->g.deleted))
            buf_printf(out, "%s%s", n++ ? "," : "", e->g.name.ptr);
    }
    pthread_rwlock_unlock(&m->file.lock);
}
