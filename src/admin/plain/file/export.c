/* crocket export: prints topics, groups and users as the file with which "crocket apply" changes nothing. */
#include "admin/admin.h"
#include "admin/plain/file/scope.h"

#include <errno.h>

static void write_json(struct jw *w, enum plan_kind kind, struct str name, const struct kv_table *words)
{
    bool has_raw = false;
    jw_key(w, name);
    jw_begin_object(w);
    SETTINGS_EACH(x, words) {
        bool is_raw = *x->key.ptr == WORD_RAW;
        if (is_raw && !has_raw)
            jw_kobject(w, vocabularies[kind]->raw_name);
        has_raw |= is_raw;
        jw_key(w, str_skip(x->key, is_raw));
        jw_str(w, x->value);
    }
    if (has_raw)
        jw_end_object(w);
    jw_end_object(w);
}

static void write_entry(struct admin *a, const struct plan *p, struct buf *text)
{
    const struct kv_table words = words_of_plan(p);
    struct str left = plan_undescribed(p);
    SETTINGS_EACH(x, &words)
        if (str_eqz(x->value, WORD_KEEP))
            left = str_from(PLAIN_TEXT(a, "%.*s%sits value of %.*s", STR_ARG(left), left.len ? ", " : "",
                                       STR_ARG(str_skip(x->key, *x->key.ptr == WORD_RAW))));
    if (a->out.json)
        write_json(&a->out.w, p->kind, str_from(p->name), &words);
    else
        settings_file_write(text, p->kind, str_from(p->name), &words);
    if (left.len)
        admin_warn(PLAIN_TEXT(a, "%s %s is exported without %s", plan_kind_names[p->kind], p->name, left.ptr));
}

static int export_kind(struct admin *a, struct planner *r, enum plan_kind kind, struct buf *text, struct err *err)
{
    const char *section = vocabularies[kind]->plural;
    struct str *names;
    struct err why;
    size_t all, n = 0;
    if (planner_list(r, kind, &names, &all, &why))
        return err_set(err, why.code, "cannot list the %s: %s%s", section, why.text,
                       kind == PLAN_USER ? ". Without them: crocket export topics groups" : "");
    for (size_t i = 0; i < all; i++)
        if (scope_has(a, names[i]))
            names[n++] = names[i];
    if (n == 0 && kind == PLAN_USER && a->args.plain_count == 0)
        return 0;
    buf_printf(text, "%s%s:%s\n", text->len ? "\n" : "", section, n ? "" : " {}");
    if (n && kind == PLAN_USER)
        buf_add_lit(text, "  # Secrets are not exported. To create a user, add " WORD_SECRET_ENV " or " WORD_SECRET_FILE
                          ".\n");
    if (a->out.json)
        jw_kobject(&a->out.w, section);
    for (size_t i = 0; i < n; i++) {
        struct plan p;
        if (plan_read(&p, r, kind, need(arena_strz(&a->client.arena, names[i])), err))
            return -1;
        write_entry(a, &p, text);
    }
    if (a->out.json)
        jw_end_object(&a->out.w);
    return 0;
}

/* A file that lacks something would delete it with --prune. */
static int check_whole(struct admin *a, const struct planner *r, struct err *err)
{
    struct rmq_change look = {RMQ_MASTERS, str_from(r->cluster)};
    rmq_find_missing(&a->client, &look, NULL);
    int rc = look.missed.len ? err_set(err, EHOSTDOWN, "the file would be incomplete: %.*s. Repeat this later",
                                       STR_ARG(buf_str(&look.missed)))
                             : 0;
    rmq_change_free(&look);
    return rc;
}

static int export(struct admin *a, struct err *err)
{
    bool is_named[PLAN_KINDS] = {false};
    struct planner r;
    struct buf text = {0};
    for (size_t i = 0; i < a->args.plain_count; i++) {
        int kind = 0;
        while (kind < PLAN_KINDS && strcmp(a->args.plain[i], vocabularies[kind]->plural) != 0)
            kind++;
        if (kind == PLAN_KINDS)
            return err_set(err, ARGS_WRONG, "cannot export \"%s\": name topics, groups or users. For a file: > FILE",
                           a->args.plain[i]);
        is_named[kind] = true;
    }
    int rc = scope_check(a, err) || plain_planner(a, &r, err) || check_whole(a, &r, err) ? -1 : 0;
    r.lists_customized = true;
    for (int kind = 0; rc == 0 && kind < PLAN_KINDS; kind++)
        if (is_named[kind] || a->args.plain_count == 0)
            rc = export_kind(a, &r, (enum plan_kind)kind, &text, err);
    buf_add_lit(
        &text,
        "# Not exported: offsets, consume modes, topics forbidden to a group, the brokers of each topic, mirroring.\n");
    if (rc == 0)
        output_lines(&a->out, need_text(&text));
    buf_free(&text);
    return rc;
}

int admin_export_main(int argc, char **argv)
{
    static const struct arg_option options[] = {{OPT_PREFIX}, {OPT_PLAIN_CLUSTER}};
    static const struct admin_command command = {"export", "print topics, groups and users as YAML for crocket apply",
                                                 OPTIONS(options), export, .operand = "[topics] [groups] [users]"};
    return admin_run_line(&command, argc, argv);
}
