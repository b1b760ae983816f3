/* "crocket users" and "crocket user": who may do what. Secrets are never printed. */
#include "admin/print/time_text.h"
#include "cli/client/view.h"
#include "cli/cmd.h"
#include "client/admin/access.h"
#include "os/clock.h"

#include <stdlib.h>

/* A user that only some masters have is listed, too. */
static int print_users(struct view *v, struct err *err)
{
    static const struct column columns[] = {
        {"#User", "user", -40}, {"#Type", "type", -6}, {"#Paused", "paused", -7, IS_BAD}};
    struct rmq_brokers masters;
    struct user_info *all = NULL, *some;
    size_t n = 0, more;
    if (rmq_masters(&v->client, v->cluster, &masters, err))
        return -1;
    for (const struct rmq_broker *b = masters.items; b < masters.items + masters.count; b++) {
        if (rmq_users(&v->client, b->address, STR_NULL, &some, &more, err)) {
            if (all || b + 1 < masters.items + masters.count)
                output_line(&v->out, "%.*s could not be asked: %s", STR_ARG(b->name), view_reason(v, err));
            continue;
        }
        size_t known = n;
        struct user_info *larger = need(arena_calloc(&v->client.arena, (n + more + 1) * sizeof *all));
        all = n ? memcpy(larger, all, n * sizeof *all) : larger;
        for (size_t i = 0; i < more; i++)
            if (bsearch(&some[i].username, all, known, sizeof *all, str_order) == NULL)
                all[n++] = some[i];
        qsort(all, n, sizeof *all, str_order);
    }
    if (all == NULL)
        return -1;
    output_table(&v->out, "users", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < n; i++)
        output_cells(&v->out, CELL(all[i].username), CELL(str_ieq(all[i].type, STR_LIT("Super")) ? "super" : "normal"),
                     CELL_FLAG(&v->out, str_ieq(all[i].status, STR_LIT("disable"))));
    if (n == 0)
        output_text(&v->out, "No users yet: crocket create user NAME creates one.\n");
    return output_table_end(&v->out);
}

/* Returns the option of "crocket set user" that gives this permission; null if there is none. */
static struct str option_of(struct arena *a, const struct policy *p, const struct policy_entry *e)
{
    struct kv_pair alone[] = {{STR_LIT(SET_USER_TYPE), STR_LIT("Normal")}, {e->resource, plan_permission_text(a, e)}};
    const struct kv_table words = words_write(a, PLAN_USER, &(struct kv_table){alone, 2});
    return words.pair_count && *words.pairs->key.ptr != WORD_RAW && !str_ieq(p->type, STR_LIT("Default"))
               ? words.pairs->key
               : STR_NULL;
}

static void print_permission(struct view *v, const struct policy *p, const struct policy_entry *e)
{
    struct arena *a = &v->client.arena;
    const struct str option = option_of(a, p, e), from = arena_join(a, ",", e->source_ips, e->source_ip_count);
    output_cells(&v->out, option.len ? CELL(option) : CELL_UNKNOWN(&v->out), CELL(e->resource), CELL(e->decision),
                 CELL(arena_join(a, ",", e->actions, e->action_count)), CELL(p->type),
                 CELL(from.len ? from : str_from(v->out.json ? "" : "anywhere")));
}

/* Brokers show old secrets only to super users. */
static void print_old_secret(struct view *v, const struct user_info *u)
{
    char text[TIME_TEXT];
    int64_t until = 0;
    for (size_t i = 0; i < u->old_count; i++)
        until = u->old[i].until > until ? u->old[i].until : until;
    if (until <= clock_wall_ms())
        return;
    if (v->out.json)
        output_i64(&v->out, NULL, "oldSecretUntil", until);
    output_text(&v->out, "An old secret works until %s; \"crocket set user %.*s --keep-old 0\" ends that.\n",
                time_text(until, text), STR_ARG(v->name));
}

static int print_user(struct view *v, struct err *err)
{
    static const struct column columns[] = {{"#Option", "option", -7},     {"#Resource", "resource", -32},
                                            {"#Decision", "decision", -9}, {"#Actions", "actions", -12},
                                            {"#Policy", "policy", -7},     {"#From", "from", -1}};
    const struct view_master *m = view_masters(v, PLAN_USER, err);
    struct output *o = &v->out;
    if (m == NULL)
        return -1;
    const struct stored_user *user = m->stored;
    const struct acl_info acl = user->acl;
    bool is_super = SETTING(&m->words, "super").len;
    output_str(o, "type:", "type", str_from(is_super ? "super" : "normal"));
    view_flag(v, "paused:", "paused", SETTING(&m->words, "paused").len);
    print_old_secret(v, &user->info);
    if (is_super || acl.policy_count == 0)
        output_text(o, is_super ? "No permission limits a super user.\n" : "It has no permissions.\n");
    if (acl.policy_count == 0 && !o->json)
        return 0;
    output_text(o, "\n");
    output_table(o, "permissions", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < acl.policy_count; i++)
        for (size_t k = 0; k < acl.policies[i].entry_count; k++)
            print_permission(v, &acl.policies[i], &acl.policies[i].entries[k]);
    return output_table_end(o);
}

int cmd_users(int argc, char **argv)
{
    static const struct view_command command = {
        "crocket users [OPTIONS]",
        "Lists the users, without secrets. \"crocket user USER\" shows the permissions of one.", print_users,
        .takes_cluster = true};
    return view_run(&command, argc, argv);
}

int cmd_user(int argc, char **argv)
{
    static const struct view_command command = {
        "crocket user USER [OPTIONS]",
        "Shows a user: its type, its pause, and its permissions, with the options of \"crocket set user\" that give them.\n"
        "A permission of the policy Default counts where no other one matches. Secrets are never shown.",
        print_user, "user", true};
    return view_run(&command, argc, argv);
}
