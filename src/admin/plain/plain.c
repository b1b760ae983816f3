/* Finds a plain command and what it is for, runs its plan, and prints the result. */
#include "admin/plain/plain.h"

#include "admin/admin.h"
#include "admin/preview/dry_run.h"
#include "admin/print/safe_text.h"
#include "admin/queues_wait.h"
#include "model/attributes.h"
#include "wire/remoting/signature.h"

#include <errno.h>
#include <stdio.h>

static const struct admin_table *const tables[] = {&plain_topic_commands,          &plain_group_commands,
                                                   &plain_user_commands,           &plain_skip_commands,
                                                   &plain_dead_selection_commands, &plain_delayed_commands};

static const char *kind_of(const struct admin_command *c)
{
    return strchr(c->name, ' ') + 1;
}

int admin_plain_main(int argc, char **argv)
{
    const char *verb = argv[0], *kinds[] = {"", "", "", "", ""};
    bool helps = argc > 1 && str_has_item(STR_LIT("help,--help,-h"), ',', str_from(argv[1]));
    const struct admin_command *all[sizeof tables / sizeof tables[0]];
    size_t n = 0;
    for (size_t t = 0; t < sizeof tables / sizeof tables[0]; t++)
        for (const struct admin_command *c = tables[t]->commands; c < tables[t]->commands + tables[t]->count; c++)
            if (str_eqz(str_make(c->name, strcspn(c->name, " ")), verb))
                all[n++] = c;
    if (n == 1 && strcmp(all[0]->name, verb) == 0) /* it is only for one kind, and does not name it */
        return argc > 1 && argv[1][0] == '-' && helps ? admin_print_help(all[0]) : admin_run_line(all[0], argc, argv);
    if (n == 1 && helps && argc == 2) /* there is no kind to choose */
        return admin_print_help(all[0]);
    for (size_t i = 0; i < n; i++) {
        if (argc > 1 + helps && strcmp(argv[1 + helps], kind_of(all[i])) == 0)
            return helps ? admin_print_help(all[i]) : admin_run_line(all[i], argc - 1, argv + 1);
        kinds[2 * i] = kind_of(all[i]);
        if (i)
            kinds[2 * i - 1] = "|";
    }
    FILE *to = helps ? stdout : stderr;
    fprintf(to, "%susage: crocket %s %s%s%s%s%s NAME [OPTIONS]\n\ncommands:\n", helps ? "" : "crocket: ", verb,
            kinds[0], kinds[1], kinds[2], kinds[3], kinds[4]);
    for (size_t i = 0; i < n; i++)
        fprintf(to, "  %-8s %s\n", kind_of(all[i]), all[i]->about);
    fprintf(to, "\n\"crocket %s %s --help\" lists the options.\n", verb, kinds[0]);
    return helps ? 0 : 2;
}

/* ---- what the command is for ---- */

static bool takes_cluster(const struct admin_command *c)
{
    for (size_t i = 0; i < c->option_count; i++)
        if (strcmp(c->options[i].name, "cluster") == 0)
            return true;
    return false;
}

/* Clusters whose brokers are all away count, too: the user may mean one of them. */
static int find_cluster(struct rmq_client *c, const char **out, struct err *err)
{
    struct rmq_members m;
    size_t n = 0;
    if (rmq_members(c, NULL, &m, err))
        return -1;
    struct str *names = need(arena_calloc(&c->arena, (m.count + 1) * sizeof *names));
    for (size_t i = 0; i < m.count; i++)
        if (m.groups[i].cluster.len && !str_among(names, n, m.groups[i].cluster))
            names[n++] = m.groups[i].cluster;
    if (n > 1)
        return err_set(err, ARGS_WRONG, "the name servers know several clusters (%.*s): choose one with --cluster NAME",
                       STR_ARG(arena_join(&c->arena, ", ", names, n)));
    *out = n ? need(arena_strz(&c->arena, names[0])) : NULL;
    return 0;
}

int plain_planner(struct admin *a, struct planner *out, struct err *err)
{
    *out = (struct planner){&a->client, admin_option(a, "cluster"), .is_preview = args_has(&a->args, "dry-run"),
                            .caller = rem_own_user()};
    if (takes_cluster(a->command)) {
        if (a->client.change)
            a->client.change->topic = STR_NULL; /* the --topic of a user does not choose brokers */
        if (out->cluster == NULL && find_cluster(&a->client, &out->cluster, err))
            return -1;
    }
    return rmq_masters(&a->client, out->cluster, &out->masters, err);
}

static int check_not_empty(const struct args *args, struct err *err)
{
    for (size_t i = 0; i < args->given_count; i++) { /* as from variables that are not set: "$A" or "$A,$B" */
        struct str rest = str_from(args->given[i].value), item;
        if (args->given[i].option->value && !str_item(&rest, ',', &item))
            return err_set(err, ARGS_WRONG, "--%s needs a value that is not empty", args->given[i].option->name);
    }
    return 0;
}

const char *plain_operand(struct admin *a, const char *kind, struct err *err)
{
    const struct args *args = &a->args;
    if (args->plain_count != 1 || str_blank(str_from(args->plain[0]))) {
        err_fill(err, ARGS_WRONG, "name one %s: crocket %s NAME", kind, a->command->name);
        return NULL;
    }
    return check_not_empty(args, err) ? NULL : need(arena_strz(&a->client.arena, str_trim(str_from(args->plain[0]))));
}

int plain_begin(struct plain *p, struct admin *a, struct err *err)
{
    *p = (struct plain){a, kind_of(a->command)};
    if ((p->name = plain_operand(a, p->kind, err)) == NULL || plain_planner(a, &p->planner, err))
        return -1;
    p->cluster = p->planner.cluster;
    p->masters = p->planner.masters;
    p->planner.resends = true;
    return 0;
}

int plain_find(struct plain *p, struct admin *a, enum plan_kind kind, bool may_lack, struct err *err)
{
    if (plain_begin(p, a, err) || plan_read(&p->plan, &p->planner, kind, p->name, err))
        return -1;
    return p->plan.holders || may_lack ? 0 : plain_not_found(p, err);
}

static bool has_verb(const struct admin *a, const char *verb)
{
    return str_starts(str_from(a->command->name), str_from(verb));
}

int plain_not_found(const struct plain *p, struct err *err)
{
    if (rmq_change_is_partial(&p->a->client))
        return err_set(err, EHOSTDOWN, "no running broker has %s %s", p->kind, p->name);
    if (has_verb(p->a, "reset"))
        return err_set(err, ENOENT, "there is no group %s. Before its first consumer has run: crocket create group %s",
                       p->name, p->name);
    return err_set(err, ENOENT, "there is no %s %s%s", p->kind, p->name,
                   has_verb(p->a, "set") ? "; crocket create takes the same options" : "");
}

bool plain_has_route(struct plain *p, struct str topic)
{
    return rmq_route(&p->a->client, topic, &(struct topic_route){0}, IGNORED) == 0;
}

/* ---- changes ---- */

int plain_wanted(struct admin *a, enum plan_kind kind, struct kv_table *out, struct err *err)
{
    struct wording w = {&a->client.arena, "--"};
    if (check_not_empty(&a->args, err) || words_of_args(&w, vocabularies[kind], &a->args, err) ||
        words_read(&w, vocabularies[kind], err))
        return -1;
    *out = w.wanted;
    if (kind == PLAN_USER)
        return 0;
    if (has_verb(a, "create"))
        return words_check_name(str_trim(str_from(a->args.plain_count ? a->args.plain[0] : "")), err);
    return out->pair_count
               ? 0
               : err_set(err, ARGS_WRONG, "name what to change; crocket %s --help lists the options", a->command->name);
}

static struct str or_default(struct str value)
{
    return value.len ? value : STR_LIT("default");
}

/* Returns a line "word: old -> new" for each change. */
static struct str *lines_of(struct plain *p, const struct word_changes *c)
{
    struct arena *a = &p->a->client.arena;
    struct str *lines = need(arena_calloc(a, (c->new.pair_count + 1) * sizeof *lines));
    SETTINGS_EACH(x, &c->new)
        lines[x - c->new.pairs] =
            WORD_TEXT(a, "%.*s: %.*s -> %.*s", STR_ARG(x->key), STR_ARG(or_default(kv_table_get(&c->old, x->key))),
                      STR_ARG(or_default(x->value)));
    return lines;
}

static bool is_fixed(struct str key)
{
    for (size_t i = 0; i < topic_attribute_rules.count; i++)
        if (str_eqz(key, topic_attribute_rules.rules[i].name))
            return topic_attribute_rules.rules[i].fixed;
    return false;
}

int plain_check_unchanged(struct plain *p, const struct kv_table *wanted, struct err *err)
{
    struct arena *a = &p->a->client.arena;
    const struct plan_master *m = NULL;
    struct word_changes c = {0};
    struct kv_table then = {0};
    bool is_other_kind = false;
    SETTINGS_EACH(x, wanted)
        m = m ? m : plan_differs(&p->plan, wanted, x->key);
    if (m == NULL)
        return 0;
    SETTINGS_EACH(x, &m->now)
        settings_put(a, &then, x->key, x->value);
    SETTINGS_EACH(x, wanted) {
        if (plan_differs(&p->plan, wanted, x->key) == NULL)
            continue;
        is_other_kind |= is_fixed(x->key);
        settings_put(a, &then, x->key, x->value);
        if (str_eqz(x->key, SET_QUEUES)) /* the word stands for both numbers */
            settings_put(a, &then, STR_LIT(SET_READ_QUEUES), x->value);
    }
    words_compare(a, p->plan.kind, &m->now, &then, &c);
    const char *changes = need_str(arena_join(a, ", ", lines_of(p, &c), c.new.pair_count)).ptr;
    if (is_other_kind)
        return err_set(err, EEXIST, "%s %s exists as another kind (%s), which cannot change. Choose another name",
                       p->kind, p->name, changes);
    return err_set(err, EEXIST, "%s %s exists, and this would change it (%s). To do that: crocket set %s %s", p->kind,
                   p->name, changes, p->kind, p->name);
}

int plain_open_queues(struct admin *a, struct plan *plans, size_t count, bool *has_waited, struct err *err)
{
    struct plan **opened = need(arena_calloc(&a->client.arena, (count + 1) * sizeof(struct plan *)));
    struct str *topics = need(arena_calloc(&a->client.arena, (count + 1) * sizeof *topics));
    size_t n = 0;
    int32_t wait_s;
    *has_waited = false;
    if (queues_wait_option(a, &wait_s, err))
        return -1;
    for (struct plan *p = plans; p < plans + count; p++) {
        if (p->planner->is_preview || !plan_adds_queues(p))
            continue;
        if (plan_open_queues(p, err))
            return -1;
        opened[n] = p;
        topics[n++] = str_from(p->name);
    }
    queues_wait(a, wait_s, topics, n);
    *has_waited = n && wait_s;
    for (size_t i = 0; i < n; i++)
        if (plan_check_opened(opened[i], err))
            return -1;
    return 0;
}

/* Gives the request that a dry run has held back for a master the words of the plan. */
static void reword(struct plain *p, const struct plan_master *m, struct change *held)
{
    struct word_changes c = {0};
    words_compare(&p->a->client.arena, p->plan.kind, m->has ? &m->now : NULL, &m->then, &c);
    held->has_words = !m->has || c.new.pair_count;
    SETTINGS_EACH(x, &c.new)
        change_word(p->a->dry_run, held, x->key, m->has ? or_default(kv_table_get(&c.old, x->key)) : STR_NULL,
                    or_default(x->value));
}

int plain_run(struct plain *p, struct err *err)
{
    plain_print_warnings(&p->plan);
    if (plain_open_queues(p->a, &p->plan, 1, &(bool){false}, err))
        return -1;
    int rc = plans_run(&p->plan, 1, err);
    if (p->a->dry_run && p->plan.kind != PLAN_USER && p->plan.action != PLAN_DELETE)
        PLAN_EACH(m, &p->plan)
            for (struct change *c = p->a->dry_run->first; c; c = c->next)
                if (str_eqz(c->server, m->broker.address) && str_eqz(c->kind, p->kind) && str_eqz(c->name, p->name))
                    reword(p, m, c);
    plain_print_warnings(&p->plan);
    return rc;
}

int plain_change(struct plain *p, const struct kv_table *wanted, enum plan_reach reach, struct err *err)
{
    return plan_change(&p->plan, wanted, reach, err) ? -1 : plain_run(p, err);
}

int plain_pause(struct plain *p, enum plan_reach reach, struct err *err)
{
    bool pauses = p->a->command->variant;
    struct kv_pair paused = {STR_LIT(SET_PAUSED), str_from(pauses ? "true" : "false")};
    return plain_change(p, &(struct kv_table){&paused, 1}, reach, err) ? -1
                                                                       : plain_result(p, pauses ? "paused" : "resumed");
}

/* ---- output ---- */

void plain_print_warnings(struct plan *plan)
{
    for (; plan->warnings; plan->warnings = plan->warnings->next)
        admin_warn(plan->warnings->text);
}

int plain_end_list(struct admin *a, const char *missed)
{
    if (a->out.json)
        jw_members(&a->out.w, JW_BOOL("complete", missed == NULL), JW("incomplete", missed));
    if (missed) {
        admin_warn(PLAIN_TEXT(a, "this list is incomplete: %s", missed));
        a->exit_code = 1;
    }
    a->client.has_listed = false; /* there is no need for the general warning */
    return 0;
}

int plain_result(struct plain *p, const char *result)
{
    struct output *o = &p->a->out;
    if (o->json)
        jw_members(&o->w, JW("kind", p->kind), JW("name", p->name), JW("result", result));
    else if (strcmp(result, "unchanged") == 0)
        output_line(o, "%s %s %s%s", p->kind, p->name,
                    has_verb(p->a, "create") ? "exists already with these settings" : "has these settings already",
                    p->plan.masters && plan_any_has(&p->plan, SET_PAUSED, "true") ? ", and is paused" : "");
    else
        output_line(o, "%s %s %s", result, p->kind, p->name);
    return 0;
}

int plain_print_changes(struct plain *p)
{
    struct word_changes c = {0};
    bool has_changed = false;
    PLAN_EACH(m, &p->plan) {
        if (!m->has)
            continue;
        SETTINGS_EACH(x, &m->then)
            has_changed |= !str_eq(x->value, kv_table_get(&m->now, x->key));
        words_compare(&p->a->client.arena, p->plan.kind, &m->now, &m->then, &c);
    }
    plain_result(p, has_changed ? "changed" : "unchanged");
    for (const struct str *line = lines_of(p, &c); line->ptr; line++)
        output_line(&p->a->out, "%s", line->ptr);
    return 0;
}
