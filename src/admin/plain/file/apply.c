/*
 * crocket apply: makes topics, groups and users as files describe them.
 *
 *   1. Read the files, and plan every change. A mistake or refusal ends the command here, with its line.
 *   2. Print the plans, and check their permissions. If one deletes, or can lose messages or move keys, ask.
 *   3. Make the queues that they add readable, and wait until consumers know them.
 *   4. Run them: topics, groups, users, and last the deletions of --prune.
 */
#include "admin/admin.h"
#include "admin/plain/file/plan_report.h"
#include "admin/plain/file/scope.h"
#include "admin/print/time_text.h"
#include "admin/queues_wait.h"
#include "base/secret_text.h"
#include "base/time_read.h"
#include "model/lane.h"
#include "os/clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { EXIT_DIFFERS = 3, HOUR_MS = 3600000 };

static const struct arg_option options[] = {
    {"f", "file", "FILE", true,
     "YAML, as crocket export writes it, or a folder of it; - reads standard input; repeatable"},
    {OPT_PREFIX},
    {NULL, "prune", NULL, false, "delete what the files do not have, of the sections that they have"},
    {NULL, "accept-risks", NULL, false, "do not ask before changes that delete, or can lose messages or move keys"},
    {NULL, "optional-secrets", NULL, false, "for tests: a secret may be missing; a new user then gets a random one"},
    {NULL, "exit-code", NULL, false, "with --dry-run: exit with 3 if there is a difference"},
    {OPT_QUEUES_WAIT},
    {OPT_PLAIN_CLUSTER},
};

struct apply {
    struct admin *a;
    struct file_entries file;
    struct planner planner;
    struct plan *plans; /* those that send something */
    size_t count, unchanged;
    struct plan_report shown;
    bool has_warned; /* in an earlier planning */
};

/* ---- planning ---- */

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
    if (path && admin_secret(a, path, &secret, err))
        return -1;
    if (variable.len && str_is_null(secret))
        return err_set(err, EINVAL, "the variable %s is not set; it must have the secret of user %s", variable.ptr,
                       e->name.ptr);
    if (variable.len && secret_text(secret, PLAIN_TEXT(a, "the variable %s", variable.ptr), &secret, err))
        return -1;
    if (!admin_is_one_line(secret))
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

static void warn_once(const struct apply *x, const char *text)
{
    if (!x->has_warned)
        admin_warn(text);
}

static int read_start(struct apply *x, struct plan *p, struct plan_start start, struct err *err)
{
    struct plan topic;
    if (!time_parse_position(start.text, &start.ms) || start.ms > clock_wall_ms())
        return err_set(
            err, EINVAL,
            "a start cannot be \"%s\"; write start, end, 2h (that long ago), or a past time such as 2026-01-31T12:00",
            start.text);
    if (plan_read(&topic, &x->planner, PLAN_TOPIC, start.topic, err))
        return -1;
    if (topic.holders || settings_file_find(&x->file, PLAN_TOPIC, str_from(start.topic)))
        return plan_add_start(p, &topic, start, err);
    const char *why = PLAIN_TEXT(x->a, "group %s cannot start in topic %s, which does not exist", p->name, start.topic);
    if (p->holders == 0)
        return err_set(err, ENOENT, "%s", why);
    warn_once(x, why); /* its team may have deleted it since */
    return 0;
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
    SETTINGS_EACH(s, &e->words)
        if (str_starts(s->key, STR_LIT(WORD_START " ")) &&
            read_start(x, p, (struct plan_start){.topic = s->key.ptr + strlen(WORD_START " "), .text = s->value.ptr},
                       err))
            return file_entry_fail(e, s->key, err);
    if (p->action == PLAN_NOTHING && !x->has_warned)
        plain_print_warnings(p);
    x->count += p->action != PLAN_NOTHING || p->hides_secret;
    x->unchanged += p->action == PLAN_NOTHING;
    return 0;
}

/* Lanes go before their base groups. Super users stay: the servers may sign as one. */
static int plan_pruning(struct apply *x, enum plan_kind kind, const struct str *names, size_t n, struct err *err)
{
    size_t lanes_end = x->count;
    struct err why;
    for (size_t i = 0; i < n; i++) {
        struct plan *p = &x->plans[x->count];
        if (settings_file_find(&x->file, kind, names[i]) || !scope_has(x->a, names[i]))
            continue;
        if (plan_read(p, &x->planner, kind, need(arena_strz(&x->a->client.arena, names[i])), err))
            return -1;
        bool is_super = plan_any_has(p, SET_USER_TYPE, "Super");
        if (is_super || (kind == PLAN_USER && str_eq(x->planner.caller, names[i]))) {
            warn_once(x, PLAIN_TEXT(x->a, "user %s stays: --prune %s", p->name,
                                    is_super ? "deletes no super user" : "never deletes the user who runs it"));
            continue;
        }
        if (plan_deletion(p, &why))
            return err_set(err, why.code, "--prune cannot delete %s %s, so nothing was changed: %s",
                           plan_kind_names[kind], p->name, why.text);
        plan_warn_of_unread(p);
        if (kind == PLAN_GROUP && !plan_any_has(p, LANE_OF, "")) {
            const struct plan lane = *p;
            *p = x->plans[lanes_end];
            x->plans[lanes_end++] = lane;
        }
        x->count++;
    }
    return 0;
}

/* The other changes may need the permissions that the caller takes from itself. */
static void put_own_revocation_last(struct apply *x)
{
    for (struct plan *p = x->plans; p + 1 < x->plans + x->count; p++)
        if (p->kind == PLAN_USER && p->risk == RISK_LOCKS_OUT && str_eqz(x->planner.caller, p->name)) {
            const struct plan own = *p;
            p[0] = p[1];
            p[1] = own;
        }
}

static int plan_all(struct apply *x, struct err *err)
{
    bool prunes = args_has(&x->a->args, "prune") && x->file.empty_path == NULL;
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
    put_own_revocation_last(x);
    x->shown = plans_report(&x->a->client.arena, x->plans, x->count);
    return 0;
}

/* ---- running ---- */

static bool deletes_users(const struct apply *x)
{
    for (size_t i = 0; i < x->count; i++)
        if (x->plans[i].action == PLAN_DELETE && x->plans[i].kind == PLAN_USER)
            return true;
    return false;
}

/* A script that prunes users goes on without a question: it may be revoking access. */
static bool needs_consent(const struct apply *x)
{
    const struct args *args = &x->a->args;
    bool is_attended =
        isatty(strcmp(args_get(args, "file"), "-") == 0 ? STDOUT_FILENO : STDIN_FILENO) && !args_has(args, "yes");
    return !args_has(args, "accept-risks") && (x->shown.risk >= RISK_MOVES_KEYS || (is_attended && deletes_users(x)));
}

/* The plans overwrite what they were made from, so they must still be the same after a wait. */
static int plan_again(struct apply *x, const char *outcome, struct err *err)
{
    const struct str agreed = x->shown.changes;
    x->has_warned = true;
    if (plan_all(x, err))
        return -1;
    return str_eq(agreed, x->shown.changes)
               ? 0
               : err_set(err, EAGAIN, "%s: the cluster is no longer as shown. Repeat the command", outcome);
}

static int confirm(struct apply *x, struct err *err)
{
    char line[16] = "";
    bool is_risky = x->shown.risk >= RISK_MOVES_KEYS;
    if (!needs_consent(x))
        return 0;
    FILE *terminal = x->a->out.json ? NULL : fopen("/dev/tty", "r+e");
    if (terminal == NULL && !is_risky)
        return 0;
    if (terminal == NULL)
        return err_set(err, EPERM,
                       "nothing was changed: some changes can lose messages or move keys, as --dry-run shows. "
                       "To make them without a question, add --accept-risks");
    fflush(stdout);
    fprintf(terminal, "Some of these changes %s. Type yes to make them: ",
            is_risky ? "can lose messages or move keys" : "delete users for good");
    fflush(terminal);
    bool agrees = fgets(line, sizeof line, terminal) && str_eqz(str_trim(str_from(line)), "yes");
    fclose(terminal);
    if (!agrees)
        return err_set(err, ECANCELED, "nothing was changed");
    return plan_again(x, "nothing was changed", err);
}

static int open_queues(struct apply *x, struct err *err)
{
    bool has_waited;
    if (plain_open_queues(x->a, x->plans, x->count, &has_waited, err))
        return -1;
    return has_waited ? plan_again(x, "the new queues can be read, but nothing else was changed", err) : 0;
}

/* A check for drift may run as a user who can only read. */
static int check_permissions(struct apply *x, bool is_dry, struct err *err)
{
    struct err why;
    if (plans_check_permissions(x->plans, x->count, &why) == 0)
        return 0;
    if (!is_dry)
        return err_set(err, why.code, "nothing was changed: %s", why.text);
    admin_warn(PLAIN_TEXT(x->a, "without --dry-run this would be refused: %s", why.text));
    return 0;
}

static int run_plans(struct apply *x, struct err *err)
{
    struct err why;
    int rc = plans_run(x->plans, x->count, &why);
    for (size_t i = 0; i < x->count; i++)
        plain_print_warnings(&x->plans[i]);
    if (rc == 0 && planner_confirm(&x->planner, &why))
        return err_set(err, why.code, "%s. Repeat the command to confirm its changes", why.text);
    if (rc == 0)
        return 0;
    bool is_unconfirmed = why.code > ARGS_WRONG; /* by a protected context, before the first change */
    return err_set(err, why.code, "%s%s", why.text,
                   is_unconfirmed ? "" : ". Some changes may have been made; repeating the command makes the others");
}

static int apply(struct admin *a, struct err *err)
{
    struct apply *x = &(struct apply){a};
    bool is_dry = args_has(&a->args, "dry-run");
    if (a->args.plain_count)
        return err_set(err, ARGS_WRONG, "each file needs its own -f: -f %s", a->args.plain[0]);
    if (args_has(&a->args, "exit-code") && !is_dry)
        return err_set(err, ARGS_WRONG, "--exit-code needs --dry-run");
    if (scope_check(a, err) || scope_read_files(a, &x->file, err) || plan_all(x, err))
        return -1;
    output_lines(&a->out, x->shown.text);
    if (deletes_users(x) && !args_has(&a->args, "prefix"))
        admin_warn("--prune deletes users of the whole cluster, for good; --prefix limits it to those of one team");
    if (check_permissions(x, is_dry, err) || (!is_dry && (confirm(x, err) || open_queues(x, err) || run_plans(x, err))))
        return -1;
    if (a->out.json) {
        output_raw(&a->out, "changes", x->shown.json);
        jw_members(&a->out.w, JW("unchanged", x->unchanged), JW_BOOL("dryRun", is_dry));
    }
    output_text(&a->out, "%s%zu %s, %zu unchanged.\n", is_dry ? "Dry run: " : "", x->shown.count,
                is_dry ? "to change" : "changed", x->unchanged);
    if (args_has(&a->args, "exit-code") && a->client.change->missed.len)
        return err_set(err, EHOSTDOWN, "it is not known whether there is a difference, as a broker is away");
    a->exit_code = x->shown.count && args_has(&a->args, "exit-code") ? EXIT_DIFFERS : 0;
    return 0;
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
