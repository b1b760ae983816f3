/* The words for a user and its permissions. Secrets are read by the commands, and never written. */
#include "admin/plain/words.h"

#include <arpa/inet.h>
#include <stdlib.h>

static const struct grant_word {
    const char *name, *type;
    int may; /* MAY_PUB and MAY_SUB; 0 revokes it */
} grants[] = {{"topic", "Topic", MAY_PUB | MAY_SUB}, {"produce", "Topic", MAY_PUB}, {"consume", "Topic", MAY_SUB},
              {"group", "Group", MAY_SUB},           {"revoke-topic", "Topic", 0},  {"revoke-group", "Group", 0}};
enum { GRANTS = sizeof grants / sizeof grants[0] };

static bool is_range(struct arena *a, struct str range)
{
    char *address = need(arena_strz(a, range)), *slash = strchr(address, '/');
    struct in6_addr ignored;
    int32_t bits = 0;
    if (slash)
        *slash = '\0';
    bool is_v6 = strchr(address, ':');
    return inet_pton(is_v6 ? AF_INET6 : AF_INET, address, &ignored) == 1 &&
           (slash == NULL || str_to_i32(str_from(slash + 1), &bits)) && bits >= 0 && bits <= (is_v6 ? 128 : 32);
}

static int check_ranges(struct wording *w, const struct str *ranges, size_t n, struct err *err)
{
    for (size_t i = 0; i < n; i++)
        if (!is_range(w->arena, ranges[i]))
            return err_set(err, ARGS_WRONG,
                           "%sfrom cannot have \"%.*s\"; write addresses or ranges, such as 10.0.0.0/8", w->dashes,
                           STR_ARG(ranges[i]));
    return 0;
}

static const char *read_super(struct wording *w, const struct word *word, const char *text)
{
    const char *advice = word_read_bool(w, word, text);
    word_put(w, SET_USER_TYPE, str_eqz(SETTING(&w->wanted, SET_USER_TYPE), "true") ? "Super" : "Normal");
    return advice;
}

static struct str write_super(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    return str_eqz(SETTING(settings, SET_USER_TYPE), "Super") ? STR_LIT("true") : STR_NULL;
}

static int check_pattern(struct str name, struct err *err)
{
    return words_check_name(str_make(name.ptr, name.len - str_ends(name, STR_LIT("*"))), err);
}

/* What "produce" and "consume" give for the same name adds up. */
static int read_grant(struct wording *w, const struct grant_word *g, struct str name, struct err *err)
{
    const struct str resource = WORD_TEXT(w->arena, "%s:%.*s", g->type, STR_ARG(name));
    const struct kv_pair *before = settings_find(&w->wanted, resource);
    /* "crocket admin" takes any name, so any can be revoked. */
    if (g->may && check_pattern(name, err))
        return -1;
    if (before && (g->may == 0) != (before->value.len == 0))
        return err_set(err, ARGS_WRONG, "%s cannot be both allowed and revoked", resource.ptr);
    bool adds = before && !str_eqz(before->value, plan_grant(g->may));
    settings_put(w->arena, &w->wanted, resource, str_from(plan_grant(adds ? MAY_PUB | MAY_SUB : g->may)));
    return 0;
}

/* Reads "Topic:orders: Deny Pub from 10.0.0.0/8". */
static int read_permission(struct wording *w, const struct kv_pair *x, struct err *err)
{
    const struct str resource = str_skip(x->key, 1);
    struct policy_entry e;
    w->at = x->key;
    if (plan_check_resource(resource, err)) {
        err->code = ARGS_WRONG;
        return -1;
    }
    if (settings_find(&w->wanted, resource))
        return err_set(err, ARGS_WRONG, "%.*s has two permissions; a user has one for each resource",
                       STR_ARG(resource));
    if (!plan_permission_read(w->arena, x->value, &e))
        return err_set(err, ARGS_WRONG,
                       "a permission cannot be \"%.*s\"; write Allow or Deny, then some of All,Pub,Sub,Create,Update,"
                       "Delete,Get,List, and perhaps from 10.0.0.0/8",
                       STR_ARG(x->value));
    settings_put(w->arena, &w->wanted, resource, plan_permission_text(w->arena, &e));
    return check_ranges(w, e.source_ips, e.source_ip_count, err);
}

/* Returns the word that gives this permission, and its addresses; NULL if there is none. */
static const struct grant_word *word_for(const struct kv_pair *x, struct str *name, struct str *from)
{
    ptrdiff_t at = str_find(x->value, STR_LIT(" from "));
    struct str actions = at < 0 ? x->value : str_make(x->value.ptr, (size_t)at), type = STR_NULL;
    *from = at < 0 ? STR_LIT("") : str_skip(x->value, (size_t)at + strlen(" from "));
    *name = x->key;
    (void)str_split(name, ':', &type);
    for (const struct grant_word *g = grants; g->may; g++)
        if (str_eqz(type, g->type) && str_eqz(actions, plan_grant(g->may)) && name->len &&
            !check_pattern(*name, IGNORED))
            return g;
    return NULL;
}

static bool keeps(const struct wording *w, const char *word)
{
    return w->plan && str_eqz(kv_table_get(&w->words, str_from(word)), WORD_KEEP);
}

/* Leaves the user what the word g gives of the present permission x. Its addresses stay, unless the entry has others. */
static int keep_grant(struct wording *w, const struct grant_word *g, const struct kv_pair *x, bool has_from,
                      struct err *err)
{
    struct str name, from;
    const struct grant_word *now = word_for(x, &name, &from);
    if (now == NULL || strcmp(now->type, g->type) != 0 || (now->may & g->may) != g->may)
        return 0;
    const struct str raw = WORD_TEXT(w->arena, "%c%.*s", WORD_RAW, STR_ARG(x->key));
    bool is_whole = now == g || (keeps(w, "produce") && keeps(w, "consume"));
    if (settings_find(&w->words, raw))
        return 0;
    w->at = str_from(g->name);
    if (!has_from && from.len && settings_find(&w->wanted, x->key))
        return err_set(
            err, ARGS_WRONG,
            "%s cannot keep the addresses of %.*s, which this entry allows from anywhere: add \"from: [%.*s]\"",
            g->name, STR_ARG(x->key), STR_ARG(from));
    if (has_from || settings_find(&w->wanted, x->key))
        return read_grant(w, g, name, err);
    settings_put(w->arena, &w->words, raw,
                 is_whole
                     ? STR_LIT(WORD_KEEP)
                     : WORD_TEXT(w->arena, "%s%s%.*s", plan_grant(g->may), from.len ? " from " : "", STR_ARG(from)));
    return 0;
}

static int read_grants(struct wording *w, bool has_from, bool *allows, struct err *err)
{
    for (const struct grant_word *g = grants; g < grants + GRANTS; g++) {
        w->at = str_from(g->name);
        for (struct str rest = kv_table_get(&w->words, w->at), name; str_item(&rest, ',', &name);
             *allows |= g->may != 0)
            if (!keeps(w, g->name) && read_grant(w, g, name, err))
                return -1;
    }
    for (const struct grant_word *g = grants; g->may; g++)
        if (keeps(w, g->name))
            PLAN_EACH(m, w->plan)
                SETTINGS_EACH(x, &m->now)
                    if (keep_grant(w, g, x, has_from, err))
                        return -1;
    return 0;
}

static int read_all(struct wording *w, struct err *err)
{
    struct str *ranges;
    size_t n = arena_items(w->arena, SETTING(&w->words, "from"), ',', &ranges);
    bool allows = false;
    if (read_grants(w, n > 0, &allows, err))
        return -1;
    w->at = str_from(n ? "from" : "super");
    if (str_eqz(SETTING(&w->wanted, SET_USER_TYPE), "Super") && (allows || n))
        return err_set(err, ARGS_WRONG,
                       "%ssuper may do everything from anywhere: leave it out, or the permissions and %sfrom",
                       w->dashes, w->dashes);
    if (n && !allows)
        return err_set(err, ARGS_WRONG, "%sfrom limits the permissions beside it: add %stopic or %sgroup", w->dashes,
                       w->dashes, w->dashes);
    SETTINGS_EACH(x, &w->wanted)
        if (n && *x->key.ptr != '-' && x->value.len)
            settings_put(w->arena, &w->wanted, x->key,
                         WORD_TEXT(w->arena, "%.*s from %.*s", STR_ARG(x->value),
                                   STR_ARG(arena_join(w->arena, ",", ranges, n))));
    if (check_ranges(w, ranges, n, err))
        return -1;
    SETTINGS_EACH(x, &w->words)
        if (*x->key.ptr == WORD_RAW && !str_eqz(x->value, WORD_KEEP) && read_permission(w, x, err))
            return -1;
    return 0;
}

static int by_key(const void *a, const void *b)
{
    return str_cmp(((const struct kv_pair *)a)->key, ((const struct kv_pair *)b)->key);
}

/* Writes the permissions that have the addresses of the first one, in an order that does not depend on their history. */
static void write_all(struct arena *a, const struct kv_table *settings, struct kv_table *words)
{
    struct kv_table sorted = {0};
    struct str name, from, shared = STR_NULL;
    SETTINGS_EACH(x, settings)
        settings_put(a, &sorted, x->key, x->value);
    if (sorted.pair_count == 0 || !str_eqz(SETTING(settings, SET_USER_TYPE), "Normal"))
        return;
    qsort(sorted.pairs, sorted.pair_count, sizeof *sorted.pairs, by_key);
    for (const struct grant_word *g = grants; g->may; g++)
        SETTINGS_EACH(x, &sorted) {
            const struct str before = kv_table_get(words, str_from(g->name));
            if (word_for(x, &name, &from) != g || (!str_is_null(shared) && !str_eq(from, shared)))
                continue;
            shared = from;
            settings_put(a, words, str_from(g->name),
                         WORD_TEXT(a, "%.*s%s%.*s", STR_ARG(before), before.len ? "," : "", STR_ARG(name)));
        }
    if (shared.len)
        settings_put(a, words, STR_LIT("from"), shared);
}

static const struct word words[] = {
    {"super", {SET_USER_TYPE}, read_super, write_super, "false"},
    {"paused", {SET_PAUSED}, word_read_bool, word_write_true},
    {"topic"},
    {"produce"},
    {"consume"},
    {"group"},
    {"from"},
    {"revoke-topic"},
    {"revoke-group"},
};
const struct vocabulary user_words = {"users",  "permissions", NULL, words, sizeof words / sizeof words[0],
                                      read_all, write_all};
