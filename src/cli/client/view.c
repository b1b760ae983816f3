#include "cli/client/view.h"

#include "admin/admin.h"
#include "cli/cmd.h"
#include "client/tls_option.h"
#include "model/retention.h"

#include <errno.h>

enum { TIMEOUT_MS = 10000 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
    {"c", "cluster", "CLUSTER", false, "read settings only from the masters of this cluster"},
};

int view_run(const struct view_command *command, int argc, char **argv)
{
    static struct args args;
    struct view v = {.kind = command->kind};
    struct err err;
    int code = cmd_options(&args, command->usage, command->about, v.kind != NULL, options,
                           sizeof options / sizeof options[0] - !command->takes_cluster, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (v.kind && args.plain_count != 1)
        return cmd_wrongf(
            "%s needs one %s: %.*s; \"crocket %ss\" lists all, and \"crocket create %s\", set and delete change them",
            v.kind, v.kind, (int)strcspn(command->usage, "[") - 1, command->usage, v.kind, v.kind);
    v.name = v.kind ? str_from(args.plain[0]) : STR_NULL;
    v.cluster = command->takes_cluster ? args_get(&args, "cluster") : NULL;
    if (tls_option_use(&args, &err) || rmq_init_tool(&v.client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err))
        return cmd_fail(&err);
    output_begin_plain(&v.out, args_has(&args, "json"));
    if (v.kind && v.out.json)
        output_str(&v.out, "", v.kind, v.name);
    int rc = command->print(&v, &err);
    if (rc) /* print no incomplete JSON document */
        v.out.json = false;
    output_finish(&v.out);
    admin_warn_if_partial(&v.client, str_eqz(str_from(v.kind), "topic") ? v.name : STR_NULL);
    rmq_free(&v.client);
    return rc ? cmd_fail(&err) : 0;
}

void view_flag(struct view *v, const char *title, const char *json, bool value)
{
    if (v->out.json)
        jw_kbool(&v->out.w, json, value);
    else
        output_text(&v->out, "%s %s\n", title, value ? "yes" : "no");
}

struct str view_retention(struct view *v, const struct topic_config *t)
{
    int64_t ms = topic_retention_ms(t);
    if (ms == RETENTION_FOR_EVER)
        return STR_LIT("forever");
    return ms > 0 ? word_span(&v->client.arena, ms) : STR_LIT("default");
}

struct str view_rate(struct view *v, struct str rate)
{
    return rate.len && str_find(rate, STR_LIT("/")) < 0 ? WORD_TEXT(&v->client.arena, "%.*s/s", STR_ARG(rate)) : rate;
}

/* Each master has a planner of its own, since one fails unless all of its masters respond. */
static void read_master(struct view *v, enum plan_kind kind, struct view_master *m)
{
    struct planner r = {&v->client, v->cluster, {&m->broker, 1}, .resends = true};
    struct plan p;
    m->failed = plan_read(&p, &r, kind, v->name.ptr, &m->why) != 0;
    m->has = !m->failed && p.holders;
    if (!m->has)
        return;
    m->stored = p.masters->stored;
    m->settings = p.masters->now;
    m->words = words_write(&v->client.arena, kind, &m->settings);
    for (struct kv_pair *x = m->words.pairs; x && x < m->words.pairs + m->words.pair_count; x++) {
        const struct word *word = word_find(vocabularies[kind], x->key);
        if (str_eqz(x->value, WORD_KEEP) && (word == NULL || word->keys[0]))
            x->value = kv_table_get(&m->settings, word ? str_from(word->keys[0]) : str_skip(x->key, 1));
        if (str_eqz(x->key, "rate"))
            x->value = view_rate(v, x->value);
    }
}

/* Prints the words of `a` that `b` lacks; with `values`, also those to which it gives another value. */
static void print_differences(struct view *v, const struct view_master *a, const struct view_master *b, bool values)
{
    SETTINGS_EACH(x, &a->words) {
        struct str other = kv_table_get(&b->words, x->key);
        if (str_eq(other, x->value) || (other.len && !values))
            continue;
        output_line(&v->out, "Masters differ: %.*s is %.*s on %.*s, and %.*s on %.*s",
                    STR_ARG(str_skip(x->key, *x->key.ptr == WORD_RAW)), STR_ARG(x->value), STR_ARG(a->broker.name),
                    STR_ARG(other.len ? other : STR_LIT("not set")), STR_ARG(b->broker.name));
    }
}

const char *view_reason(struct view *v, const struct err *why)
{
    return v->out.json ? why->text : rmq_plain_error(why->text, need(arena_alloc(&v->client.arena, PLAIN_ERROR)));
}

static void compare(struct view *v, const struct view_master *first, const struct view_master *m)
{
    if (m->failed) {
        output_line(&v->out, "%.*s could not be asked: %s", STR_ARG(m->broker.name), view_reason(v, &m->why));
    } else if (!m->has) {
        output_line(&v->out, "Masters differ: %.*s lacks this %s", STR_ARG(m->broker.name), v->kind);
    } else {
        print_differences(v, first, m, true);
        print_differences(v, m, first, false);
        if (!str_eq(SETTING(&first->settings, SET_SECRET), SETTING(&m->settings, SET_SECRET)))
            output_line(&v->out, "Masters differ: %.*s has another secret than %.*s", STR_ARG(m->broker.name),
                        STR_ARG(first->broker.name));
    }
}

const struct view_master *view_brokers(struct view *v, enum plan_kind kind, struct rmq_brokers masters, struct err *err)
{
    const struct view_master *first = NULL;
    struct view_master *all = need(arena_calloc(&v->client.arena, masters.count * sizeof *all));
    err_fill(err, ENOENT, "there is no %s %.*s; \"crocket %ss\" lists them", v->kind, STR_ARG(v->name), v->kind);
    for (size_t i = 0; i < masters.count; i++) {
        all[i].broker = masters.items[i];
        read_master(v, kind, &all[i]);
        if (all[i].failed)
            *err = all[i].why;
        if (first == NULL && all[i].has)
            first = &all[i];
    }
    for (size_t i = 0; first && i < masters.count; i++)
        compare(v, first, &all[i]);
    return first;
}

const struct view_master *view_masters(struct view *v, enum plan_kind kind, struct err *err)
{
    struct rmq_brokers masters;
    return rmq_masters(&v->client, v->cluster, &masters, err) ? NULL : view_brokers(v, kind, masters, err);
}

void view_show_settings(struct view *v, enum plan_kind kind, const struct kv_table *words)
{
    enum { MAIN_WORDS = 3 };
    const struct vocabulary *all = vocabularies[kind];
    output_text(&v->out, "\n");
    terminal_print_title(&v->out.terminal, "Settings", STR_NULL);
    for (size_t i = 0; i < all->count; i++) {
        const struct word *word = &all->words[i];
        const struct str value = kv_table_get(words, str_from(word->name));
        if (value.len == 0 && i >= MAIN_WORDS)
            continue;
        if (word->read == word_read_bool)
            terminal_print_field(word->name, "%s", value.len ? "yes" : "no");
        else
            terminal_print_field(word->name, "%.*s", STR_ARG(value.len ? value : str_from(word->unnamed)));
    }
    SETTINGS_EACH(x, words)
        if (*x->key.ptr == WORD_RAW)
            terminal_print_field("attribute", "%.*s=%.*s", STR_ARG(str_skip(x->key, 1)), STR_ARG(x->value));
}
