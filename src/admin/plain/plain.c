/* Finds a plain command and what it is for, and runs commands of "crocket admin" for it. */
#include "admin/plain/plain.h"

#include "admin/admin.h"
#include "admin/print/safe_text.h"
#include "client/admin/broker.h"

#include <errno.h>
#include <stdio.h>

enum { OWN_SETTINGS_MAX = 8 };

static const struct admin_table *const tables[] = {&plain_topic_commands, &plain_group_commands, &plain_user_commands};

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

static bool takes(const struct admin_command *c, const char *name, const struct arg_option **out)
{
    for (*out = c->options; *out < c->options + c->option_count; ++*out)
        if (strcmp((*out)->name, name) == 0)
            return true;
    return false;
}

/* Clusters whose brokers are all away count, too: the user may mean one of them. */
static int find_cluster(struct plain *p, struct err *err)
{
    struct rmq_client *c = &p->a->client;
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
    p->cluster = n ? need(arena_strz(&c->arena, names[0])) : NULL;
    return 0;
}

int plain_begin(struct plain *p, struct admin *a, struct err *err)
{
    const struct args *args = &a->args;
    const struct arg_option *option;
    *p = (struct plain){a, kind_of(a->command), .cluster = admin_option(a, "cluster")};
    if (args->plain_count != 1 || str_blank(str_from(args->plain[0])))
        return err_set(err, ARGS_WRONG, "name one %s: crocket %s NAME", p->kind, a->command->name);
    for (size_t i = 0; i < args->given_count; i++) { /* as from variables that are not set: "$A" or "$A,$B" */
        struct str rest = str_from(args->given[i].value), item;
        if (args->given[i].option->value && !str_item(&rest, ',', &item))
            return err_set(err, ARGS_WRONG, "--%s needs a value that is not empty", args->given[i].option->name);
    }
    p->name = need(arena_strz(&a->client.arena, str_trim(str_from(args->plain[0]))));
    if (takes(a->command, "cluster", &option)) {
        a->client.change->topic = STR_NULL; /* the --topic of a user does not choose brokers */
        if (p->cluster == NULL && find_cluster(p, err))
            return -1;
    }
    return rmq_masters(&a->client, p->cluster, &p->masters, err);
}

int plain_find(struct plain *p, struct admin *a, admin_change_fn *read, bool may_lack, struct err *err)
{
    struct rmq_tally t = {.outcome = "brokers could not be asked, so nothing was changed"};
    if (plain_begin(p, a, err))
        return -1;
    p->holders.items = need(arena_calloc(&a->client.arena, p->masters.count * sizeof *p->holders.items));
    p->settings = need(arena_calloc(&a->client.arena, p->masters.count * sizeof *p->settings));
    for (const struct rmq_broker *b = p->masters.items; b < p->masters.items + p->masters.count; b++)
        rmq_tally(&a->client, &t, b, read(a, b, p, &t.why));
    if (rmq_tally_end(&t, err))
        return -1;
    return p->holders.count || may_lack ? 0 : plain_not_found(p, err);
}

int plain_not_found(const struct plain *p, struct err *err)
{
    if (rmq_change_is_partial(&p->a->client))
        return err_set(err, EHOSTDOWN, "no running broker has %s %s", p->kind, p->name);
    return err_set(err, ENOENT, "there is no %s %s%s", p->kind, p->name,
                   str_starts(str_from(p->a->command->name), STR_LIT("set")) ? "; crocket create takes the same options"
                                                                             : "");
}

bool plain_has_route(struct plain *p, struct str topic)
{
    return rmq_route(&p->a->client, topic, &(struct topic_route){0}, IGNORED) == 0;
}

void plain_add_holder(struct plain *p, const struct rmq_broker *b, const struct kv_pair *attributes, size_t n)
{
    struct kv_pair *pairs = need(arena_calloc(&p->a->client.arena, (n + OWN_SETTINGS_MAX) * sizeof *pairs));
    for (size_t i = 0; i < n; i++)
        pairs[i] = attributes[i];
    p->settings[p->holders.count] = (struct kv_table){pairs, n};
    p->holders.items[p->holders.count++] = *b;
}

void plain_add_setting(struct plain *p, const char *key, struct str value)
{
    struct kv_table *t = &p->settings[p->holders.count - 1];
    t->pairs[t->pair_count++] = (struct kv_pair){str_from(key), value};
}

bool plain_any_has(const struct plain *p, const char *key, const char *value)
{
    for (size_t i = 0; i < p->holders.count; i++)
        if (str_ieq(kv_table_get(&p->settings[i], str_from(key)), str_from(value)))
            return true;
    return false;
}

bool plain_check_trash(struct plain *p)
{
    struct str config;
    int64_t hours;
    for (const struct rmq_broker *b = p->holders.items; b < p->holders.items + p->holders.count; b++)
        if (rmq_broker_config(&p->a->client, b->address, &config, IGNORED) == 0 &&
            (!str_to_i64(rmq_config_value(config, "deleteGraceHours"), &hours) || hours == 0)) {
            plain_warn(
                PLAIN_TEXT(p->a, "%.*s keeps no trash (deleteGraceHours), so this cannot be undone", STR_ARG(b->name)));
            return false;
        }
    return true;
}

int plain_lacking(struct plain *p, struct rmq_brokers *out, struct err *err)
{
    size_t held = 0;
    *out = (struct rmq_brokers){need(arena_calloc(&p->a->client.arena, p->masters.count * sizeof *out->items))};
    for (const struct rmq_broker *b = p->masters.items; b < p->masters.items + p->masters.count; b++)
        if (held < p->holders.count && str_eq(p->holders.items[held].name, b->name))
            held++;
        else
            out->items[out->count++] = *b;
    return out->count && rmq_change_is_partial(&p->a->client)
               ? err_set(err, EHOSTDOWN,
                         "nothing was created, as a broker that is away may have %s %s. Repeat this when it is back, "
                         "or add --skip-missing",
                         p->kind, p->name)
               : 0;
}

/* ---- running commands of "crocket admin" ---- */

static void give(struct admin *a, const char *name, const char *value)
{
    if (value && takes(a->command, name, &a->args.given[a->args.given_count].option))
        a->args.given[a->args.given_count++].value = value;
}

int plain_call(struct plain *p, const struct rmq_brokers *on, const char *command, const char *const *options,
               struct err *err)
{
    struct admin *a = p->a;
    const struct admin_command *own = a->command;
    const struct args own_args = a->args;
    const struct output own_out = a->out;
    a->command = admin_find_command(command);
    a->args =
        (struct args){.command = command, .options = a->command->options, .option_count = a->command->option_count};
    a->only = on;
    for (size_t i = 0; i < own_args.given_count; i++)
        if (str_has_item(STR_LIT("dry-run,skip-missing"), ',', str_from(own_args.given[i].option->name)))
            a->args.given[a->args.given_count++] = own_args.given[i];
    give(a, "clusterName", p->cluster);
    for (; *options; options += 2)
        give(a, options[0], options[1]);
    if (!p->is_loud)
        output_begin(&a->out, true); /* collects the output in a document that is never printed */
    int rc = a->command->run(a, err);
    if (!p->is_loud) {
        a->out.json = false;
        output_finish(&a->out);
        a->out = own_out;
    }
    a->command = own;
    a->args = own_args;
    a->only = NULL;
    return rc;
}

void plain_warn(const char *text)
{
    safe_print(stderr, "crocket: warning: %s\n", text);
}

int plain_result(struct plain *p, const char *result)
{
    struct output *o = &p->a->out;
    bool creates = str_starts(str_from(p->a->command->name), STR_LIT("create"));
    if (o->json)
        jw_members(&o->w, JW("kind", p->kind), JW("name", p->name), JW("result", result));
    else if (strcmp(result, "unchanged") == 0)
        output_line(o, "%s %s %s%s", p->kind, p->name,
                    creates ? "exists already with these settings" : "has these settings already",
                    plain_any_has(p, "paused", "true") ? ", and is paused" : "");
    else
        output_line(o, "%s %s %s", result, p->kind, p->name);
    return 0;
}
