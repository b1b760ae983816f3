/* Tells a retry policy that a request sets from one that it only repeats, and moves the bounds with it. */
#include "broker/group/retry_bounds.h"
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

/* The value of RETRY_BOUND_DELAYS, whose last delay repeats. A list stays as it is written, as with --retry-delays. */
static struct str delays_of(struct arena *a, const struct json *policy)
{
    struct str all[ATTEMPTS_COMPARED];
    const struct json *list = json_get(json_get(policy, "customizedRetryPolicy"), "next");
    size_t n = 1, listed = list && !str_eqz(json_str(policy, "type"), "EXPONENTIAL") ? list->count : 0;
    for (int32_t i = 0; i < ATTEMPTS_COMPARED; i++) {
        all[i] = str_from(arena_printf(a, "%lld", (long long)retry_policy_delay_ms(policy, i + 1)));
        n = (size_t)i < listed || (i && !str_eq(all[i], all[i - 1])) ? (size_t)i + 1 : n;
    }
    return arena_join(a, "/", all, n);
}

struct attributes retry_bounds_follow(struct arena *a, const struct group_config *now,
                                      const struct group_config *request, struct attributes changes)
{
    const struct json *policy = retry_policy_of(a, request);
    const struct {
        const char *set, *unset;
        bool is_edited;
        struct str value; /* null: nothing binds */
    } bounds[] = {
        {"+" RETRY_BOUND_TIMES, "-" RETRY_BOUND_TIMES, now->retry_max_times != request->retry_max_times,
         request->retry_max_times < 0 ? STR_NULL : str_from(arena_printf(a, "%d", request->retry_max_times))},
        {"+" RETRY_BOUND_DELAYS, "-" RETRY_BOUND_DELAYS, !have_same_delays(retry_policy_of(a, now), policy),
         retry_policy_is_explicit(policy) ? delays_of(a, policy) : STR_NULL},
    };
    const struct attributes has = {now->attributes, now->attribute_count},
                            named = {request->attributes, request->attribute_count};
    struct kv_pair *all = arena_alloc(a, (changes.count + 2) * sizeof *all);
    size_t n = 0;
    for (; all && n < changes.count; n++)
        all[n] = changes.pairs[n];
    for (size_t i = 0; all && i < 2; i++) {
        /* A form that is saved twice brings the former bound back, without a sign. */
        bool moves = bounds[i].is_edited || attribute_of(changes, bounds[i].set).len;
        for (size_t k = 0; k < changes.count; k++)
            moves &= !str_eqz(changes.pairs[k].key, bounds[i].unset);
        if (moves && attribute_of(has, bounds[i].set + 1).len && attribute_of(named, bounds[i].set).len == 0)
            all[n++] =
                (struct kv_pair){str_from(bounds[i].value.len ? bounds[i].set : bounds[i].unset), bounds[i].value};
    }
    return (struct attributes){all, n};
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
