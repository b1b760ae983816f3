/*
 * crocket apply: makes topics, groups and users as files describe them.
 *
 *   1. Read the files, and plan every change. A mistake or refusal ends the command here, with its line.
 *   2. Print the plans. If one can lose messages or move keys, ask.
 *   3. Run them: topics, groups, users, and last the deletions of --prune.
 */
#include "admin/admin.h"
#include "admin/plain/file/settings_file.h"
#include "admin/plain/plain.h"
#include "admin/print/safe_text.h"
#include "base/time_read.h"
#include "model/lane.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum { EXIT_DIFFERS = 3, HOUR_MS = 3600000 };

static const struct arg_option options[] = {
    {"f", "file", "FILE", true, "YAML, as crocket export writes it; - reads standard input; repeatable"},
    {NULL, "prune", NULL, false, "delete what the files do not have, of the sections that they have"},
    {NULL, "accept-risks", NULL, false, "do not ask before changes that can lose messages or move keys"},
    {NULL, "optional-secrets", NULL, false, "for tests: a secret may be missing; a new user then gets a random one"},
    {NULL, "exit-code", NULL, false, "with --dry-run: exit with 3 if there is a difference"},
    {OPT_PLAIN_CLUSTER},
};

struct apply {
    struct admin *a;
    struct file_entries file;
    struct planner planner;
    struct plan *plans; /* those that change something */
    size_t count, unchanged;
    enum plan_risk risk;
    struct buf text; /* describes them */
};

/* ---- planning ---- */

static int read_files(struct apply *x, struct err *err)
{
    struct admin *a = x->a;
    const char *path;
    for (size_t at = 0; (path = args_next(&a->args, "file", &at));) {
        bool is_input = strcmp(path, "-") == 0;
        struct str text;
        if (admin_file(a, is_input ? "/dev/stdin" : path, &text, err) ||
            settings_file_parse(&a->client.arena, is_input ? "standard input" : path, text, &x->file, err))
            return -1;
    }
    if (!x->file.has[PLAN_TOPIC] && !x->file.has[PLAN_GROUP] && !x->file.has[PLAN_USER])
        return err_set(err, EINVAL, "%s has no section topics:, groups: or users:", args_get(&a->args, "file"));
    return settings_file_sort(&x->file, err);
}

/* A relative path begins at the folder of the file that has it. */
static int read_secret(struct admin *a, const struct file_entry *e, struct wording *w, struct err *err)
{
    const struct str variable = SETTING(&e->words, WORD_SECRET_ENV), file = SETTING(&e->words, WORD_SECRET_FILE);
    const char *slash = strrchr(e->path, '/');
    struct str secret = str_from(variable.len ? getenv(variable.ptr) : NULL);
    w->at = str_from(file.len ? WORD_SECRET_FILE : WORD_SECRET_ENV);
    if (variable.len == 0 && file.len == 0)
        return 0;
    if (variable.len && file.len)
        return err_set(err, EINVAL, "user %s has both " WORD_SECRET_ENV " and " WORD_SECRET_FILE, e->name.ptr);
    int folder = slash && file.len && *file.ptr != '/' ? (int)(slash + 1 - e->path) : 0;
    const char *path = file.len ? PLAIN_TEXT(a, "%.*s%s", folder, e->path, file.ptr) : NULL;
    if (args_has(&a->args, "optional-secrets") && (path ? access(path, R_OK) != 0 : str_blank(secret)))
        return 0;
    if (path && admin_file(a, path, &secret, err))
        return -1;
    if (variable.len && str_is_null(secret))
        return err_set(err, EINVAL, "the variable %s is not set; it must have the secret of user %s", variable.ptr,
                       e->name.ptr);
    secret = str_trim(secret);
    if (secret.len == 0 || str_find(secret, STR_LIT("\n")) >= 0)
        return err_set(err, EINVAL, "the %s %s must have the secret of user %s as its only line",
                       file.len ? "file" : "variable", file.len ? file.ptr : variable.ptr, e->name.ptr);
    settings_put(w->arena, &w->wanted, STR_LIT(SET_SECRET), secret);
    return 0;
}

static int read_login(struct admin *a, const struct file_entry *e, struct wording *w, struct plan *p, struct err *err)
{
    const struct str keep = SETTING(&e->words, WORD_KEEP_OLD);
    int64_t hours = -1;
    w->at = STR_LIT(WORD_KEEP_OLD);
    if (keep.len && ((!str_to_i64(keep, &hours) && !span_read_as(keep, HOUR_MS, &hours)) || hours < 0 ||
                     hours > PLAN_KEEP_HOURS_MAX))
        return err_set(err, EINVAL, WORD_KEEP_OLD " cannot be \"%s\"; write whole hours, such as 24h, up to 7d",
                       keep.ptr);
    p->keep_hours = (int32_t)hours;
    if (read_secret(a, e, w, err))
        return -1;
    if (p->holders || SETTING(&w->wanted, SET_SECRET).len)
        return 0;
    if (!args_has(&a->args, "optional-secrets"))
        return err_set(err, EINVAL, "user %s is new, and needs " WORD_SECRET_ENV " or " WORD_SECRET_FILE, p->name);
    const char *secret = plain_new_secret(a, err);
    word_put(w, SET_SECRET, secret);
    return secret ? 0 : -1;
}

static int plan_entry(struct apply *x, const struct file_entry *e, struct err *err)
{
    struct wording w = {&x->a->client.arena, "", e->words};
    struct plan *p = &x->plans[x->count];
    if (e->kind != PLAN_USER && words_check_name(e->name, err))
        return file_entry_fail(e, STR_NULL, err);
    if (plan_read(p, &x->planner, e->kind, e->name.ptr, err))
        return -1;
    if (words_read_whole(&w, p, err) || (e->kind == PLAN_USER && read_login(x->a, e, &w, p, err)))
        return file_entry_fail(e, w.at, err);
    p->orders_as_new = true; /* a file gives the same topic on every cluster */
    if (plan_change(p, &w.wanted, REACH_ALL, err))
        return file_entry_fail(e, STR_NULL, err);
    x->count += p->action != PLAN_NOTHING;
    x->unchanged += p->action == PLAN_NOTHING;
    return 0;
}

/* Lanes go before their base groups. Super users stay: the servers and this command may sign as one. */
static int plan_pruning(struct apply *x, enum plan_kind kind, const struct str *names, size_t n, struct err *err)
{
    size_t lanes_end = x->count;
    struct err why;
    for (size_t i = 0; i < n; i++) {
        struct plan *p = &x->plans[x->count];
        if (settings_file_find(&x->file, kind, names[i]))
            continue;
        if (plan_read(p, &x->planner, kind, need(arena_strz(&x->a->client.arena, names[i])), err))
            return -1;
        if (plan_any_has(p, SET_USER_TYPE, "Super")) {
            plain_warn(PLAIN_TEXT(x->a, "user %s stays: --prune deletes no super user", p->name));
            continue;
        }
        if (plan_deletion(p, &why))
            return err_set(err, why.code, "--prune cannot delete %s %s, so nothing was changed: %s",
                           plan_kind_names[kind], p->name, why.text);
        if (kind == PLAN_GROUP && !plan_any_has(p, LANE_OF, "")) {
            const struct plan lane = *p;
            *p = x->plans[lanes_end];
            x->plans[lanes_end++] = lane;
        }
        x->count++;
    }
    return 0;
}

static int plan_all(struct apply *x, struct err *err)
{
    bool prunes = args_has(&x->a->args, "prune");
    struct str *names[PLAN_KINDS] = {NULL};
    size_t counts[PLAN_KINDS] = {0}, most = x->file.count + 1;
    x->count = x->unchanged = 0;
    if (plain_planner(x->a, &x->planner, err))
        return -1;
    x->planner.checks_first = true;
    /* For a user who may not list them, each is requested by name. */
    for (int kind = 0; kind < PLAN_KINDS; kind++) {
        if (x->file.has[kind] && planner_list(&x->planner, (enum plan_kind)kind, &names[kind], &counts[kind], err) &&
            prunes)
            return -1;
        most += counts[kind];
    }
    x->plans = need(arena_calloc(&x->a->client.arena, most * sizeof *x->plans));
    for (size_t i = 0; i < x->file.count; i++)
        if (plan_entry(x, &x->file.entries[i], err))
            return -1;
    for (int kind = PLAN_KINDS; prunes && kind-- > 0;)
        if (plan_pruning(x, (enum plan_kind)kind, names[kind], counts[kind], err))
            return -1;
    return 0;
}

/* ---- printing ---- */

static const char *const actions[] = {[PLAN_CREATE] = "create", [PLAN_CHANGE] = "change", [PLAN_DELETE] = "delete"};
static const struct {
    const char *name, *text;
} risks[] = {[RISK_NONE] = {"none", "safe"},
             [RISK_NO_EFFECT] = {"no-effect", "may have no effect"},
             [RISK_LOCKS_OUT] = {"locks-out", "can lock clients out"},
             [RISK_MOVES_KEYS] = {"moves-keys", "CAN MOVE KEYS"},
             [RISK_LOSES_MESSAGES] = {"loses-messages", "CAN LOSE MESSAGES"}};

/* A master that lacks it has the settings of a copy, or the defaults. */
static void find_differences(struct arena *a, const struct plan *p, const struct plan_master *m, struct kv_table *old,
                             struct kv_table *new)
{
    const struct kv_table before = p->holders ? words_write(a, p->kind, &m->now) : (struct kv_table){0};
    const struct kv_table after = words_write(a, p->kind, &m->then), *sides[] = {&after, &before};
    for (size_t i = 0; i < 2; i++)
        SETTINGS_EACH(x, sides[i]) {
            const struct str from = kv_table_get(&before, x->key), to = kv_table_get(&after, x->key);
            const struct str name = str_skip(x->key, *x->key.ptr == WORD_RAW);
            bool stays_default = (from.len == 0 || to.len == 0) && str_eqz(from.len ? from : to, "default");
            if (str_eq(from, to) || stays_default || settings_find(new, name))
                continue;
            settings_put(a, old, name, str_eqz(from, WORD_KEEP) ? STR_LIT("(other)") : from);
            settings_put(a, new, name, str_eqz(to, WORD_KEEP) ? STR_LIT("(other)") : to);
        }
    if (m->has && !str_eq(SETTING(&m->now, SET_SECRET), SETTING(&m->then, SET_SECRET))) {
        settings_put(a, old, STR_LIT("secret"), str_from(SETTING(&m->now, SET_SECRET).len ? "(old)" : "(not shown)"));
        settings_put(a, new, STR_LIT("secret"), STR_LIT("(new)"));
    }
}

static void add_line(struct buf *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void add_line(struct buf *out, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    safe_vformat(out, fmt, args);
    va_end(args);
}

/* Writes a plan both as text and as JSON. */
static void describe(struct apply *x, const struct plan *p, struct jw *w)
{
    struct kv_table old = {0}, new = {0};
    const char *none = p->kind == PLAN_USER ? "none" : "default";
    PLAN_EACH(m, p)
        if (m->is_target && p->action != PLAN_DELETE)
            find_differences(&x->a->client.arena, p, m, &old, &new);
    add_line(&x->text, "%s %s %s (%s)\n", actions[p->action], plan_kind_names[p->kind], p->name, risks[p->risk].text);
    jw_begin_object(w);
    jw_members(w, JW("action", actions[p->action]), JW("kind", plan_kind_names[p->kind]), JW("name", p->name),
               JW("risk", risks[p->risk].name), JW("addedToBrokers", p->added));
    if (p->action == PLAN_DELETE && p->kind != PLAN_USER)
        add_line(&x->text, "    with its %s\n", p->kind == PLAN_TOPIC ? "messages" : "retries and dead letters");
    if (p->holders && p->added)
        add_line(&x->text, "    %zu of %zu brokers lack it\n", p->added, x->planner.masters.count);
    jw_karray(w, "settings");
    SETTINGS_EACH(s, &new) {
        const struct str from = kv_table_get(&old, s->key);
        add_line(&x->text, "    %.*s: %.*s%s%.*s\n", STR_ARG(s->key),
                 STR_ARG(from.len || !p->holders ? from : str_from(none)), p->holders ? " -> " : "",
                 STR_ARG(s->value.len ? s->value : str_from(none)));
        jw_object(w, JW("name", s->key), JW("old", from), JW("new", s->value));
    }
    jw_end_array(w);
    jw_karray(w, "warnings");
    for (const struct plan_warning *warning = p->warnings; warning; warning = warning->next) {
        add_line(&x->text, "    ! %s\n", warning->text);
        jw_str(w, str_from(warning->text));
    }
    jw_end_array(w);
    jw_end_object(w);
}

/* Fills x->text and x->risk, and returns the changes as JSON. */
static struct str describe_all(struct apply *x)
{
    struct buf json = {0};
    struct jw w = jw_to(&json);
    buf_clear(&x->text);
    jw_begin_array(&w);
    for (struct plan *p = x->plans; p < x->plans + x->count; p++) {
        describe(x, p, &w);
        x->risk = p->risk > x->risk ? p->risk : x->risk;
        p->warnings = NULL;
    }
    jw_end_array(&w);
    return need_str(buf_keep(&json, &x->a->client.arena));
}

/* ---- running ---- */

/* The plans overwrite what they were made from, so they must still be the same after the wait. */
static int confirm(struct apply *x, struct err *err)
{
    char line[16] = "";
    const struct str shown = need_str(arena_str(&x->a->client.arena, need_text(&x->text)));
    if (x->risk < RISK_MOVES_KEYS || args_has(&x->a->args, "accept-risks"))
        return 0;
    FILE *terminal = x->a->out.json ? NULL : fopen("/dev/tty", "r+e");
    if (terminal == NULL)
        return err_set(err, EPERM,
                       "nothing was changed: some changes can lose messages or move keys, as --dry-run shows. "
                       "To make them without a question, add --accept-risks");
    fflush(stdout);
    fputs("Some of these changes can lose messages or move keys. Type yes to make them: ", terminal);
    fflush(terminal);
    bool agrees = fgets(line, sizeof line, terminal) && str_eqz(str_trim(str_from(line)), "yes");
    fclose(terminal);
    if (!agrees)
        return err_set(err, ECANCELED, "nothing was changed");
    if (plan_all(x, err))
        return -1;
    (void)describe_all(x);
    return str_eq(shown, need_text(&x->text))
               ? 0
               : err_set(err, EAGAIN, "nothing was changed: the cluster is no longer as shown. Repeat the command");
}

static int run_plans(struct apply *x, struct err *err)
{
    struct err why;
    int rc = plans_run(x->plans, x->count, &why);
    for (size_t i = 0; i < x->count; i++)
        plain_print_warnings(&x->plans[i]);
    if (rc == 0)
        return planner_confirm(&x->planner, err);
    bool is_unconfirmed = why.code > ARGS_WRONG; /* by a protected context, before the first change */
    return err_set(err, why.code, "%s%s", why.text,
                   is_unconfirmed ? "" : ". Some changes may have been made; repeating the command makes the others");
}

static int apply_files(struct apply *x, struct err *err)
{
    struct admin *a = x->a;
    bool is_dry = args_has(&a->args, "dry-run");
    if (a->args.plain_count)
        return err_set(err, ARGS_WRONG, "each file needs its own -f: -f %s", a->args.plain[0]);
    if (args_has(&a->args, "exit-code") && !is_dry)
        return err_set(err, ARGS_WRONG, "--exit-code needs --dry-run");
    if (read_files(x, err) || plan_all(x, err))
        return -1;
    const struct str changes = describe_all(x);
    output_lines(&a->out, need_text(&x->text));
    if (!is_dry && (confirm(x, err) || run_plans(x, err)))
        return -1;
    if (a->out.json) {
        output_raw(&a->out, "changes", changes);
        jw_members(&a->out.w, JW("unchanged", x->unchanged), JW_BOOL("dryRun", is_dry));
    }
    output_text(&a->out, "%s%zu %s, %zu unchanged.\n", is_dry ? "Dry run: " : "", x->count,
                is_dry ? "to change" : "changed", x->unchanged);
    if (args_has(&a->args, "exit-code") && a->client.change->missed.len)
        return err_set(err, EHOSTDOWN, "it is not known whether there is a difference, as a broker is away");
    a->exit_code = x->count && args_has(&a->args, "exit-code") ? EXIT_DIFFERS : 0;
    return 0;
}

static int apply(struct admin *a, struct err *err)
{
    struct apply x = {a};
    int rc = apply_files(&x, err);
    buf_free(&x.text);
    return rc;
}

int admin_apply_main(int argc, char **argv)
{
    static const struct admin_command command = {"apply",
                                                 "make topics, groups and users as a file describes them",
                                                 OPTIONS(options),
                                                 apply,
                                                 .changes = CHANGES_GROUPS,
                                                 .operand = "-f FILE",
                                                 .notes = "\"crocket help apply\" describes the file.\n"};
    return admin_run_line(&command, argc, argv);
}
