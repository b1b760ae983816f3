#include "admin/plain/file/plan_report.h"

#include "admin/plain/words.h"
#include "admin/print/safe_text.h"

static const char *const actions[] = {[PLAN_CREATE] = "create", [PLAN_CHANGE] = "change", [PLAN_DELETE] = "delete"};
static const struct {
    const char *name, *text;
} risks[] = {[RISK_NONE] = {"none", "safe"},
             [RISK_NO_EFFECT] = {"no-effect", "may have no effect"},
             [RISK_LOCKS_OUT] = {"locks-out", "can lock clients out"},
             [RISK_MOVES_KEYS] = {"moves-keys", "CAN MOVE KEYS"},
             [RISK_LOSES_MESSAGES] = {"loses-messages", "CAN LOSE MESSAGES"}};

/* A master that lacks it has the settings of a copy, or the defaults. */
static void find_differences(struct arena *a, const struct plan *p, const struct plan_master *m, struct word_changes *c)
{
    words_compare(a, p->kind, p->holders ? &m->now : NULL, &m->then, c);
    if (m->has && !p->hides_secret && !str_eq(SETTING(&m->now, SET_SECRET), SETTING(&m->then, SET_SECRET))) {
        settings_put(a, &c->old, STR_LIT("secret"),
                     str_from(SETTING(&m->now, SET_SECRET).len ? "(old)" : "(not shown)"));
        settings_put(a, &c->new, STR_LIT("secret"), STR_LIT("(new)"));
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
static void describe(struct arena *a, const struct plan *p, struct buf *text, struct jw *w)
{
    struct word_changes c = {0};
    const char *none = p->kind == PLAN_USER ? "none" : "default";
    PLAN_EACH(m, p)
        if (m->is_target && p->action != PLAN_DELETE)
            find_differences(a, p, m, &c);
    for (const struct plan_start *s = p->starts; s; s = s->next)
        settings_put(a, &c.new, WORD_TEXT(a, "start in %s", s->topic), str_from(s->text));
    add_line(text, "%s %s %s (%s)\n", actions[p->action], plan_kind_names[p->kind], p->name,
             p->risk == RISK_NONE && p->warnings ? "with warnings" : risks[p->risk].text);
    jw_members(w, JW("action", actions[p->action]), JW("kind", plan_kind_names[p->kind]), JW("name", p->name),
               JW("risk", risks[p->risk].name), JW("addedToBrokers", p->added));
    if (p->action == PLAN_DELETE && p->kind != PLAN_USER)
        add_line(text, "    with its %s\n", p->kind == PLAN_TOPIC ? "messages" : "retries and dead letters");
    if (p->holders && p->added)
        add_line(text, "    %zu of %zu brokers lack it\n", p->added, p->planner->masters.count);
    jw_karray(w, "settings");
    SETTINGS_EACH(s, &c.new) {
        const struct str from = kv_table_get(&c.old, s->key);
        add_line(text, "    %.*s: %.*s%s%.*s\n", STR_ARG(s->key),
                 STR_ARG(from.len || !p->holders ? from : str_from(none)), p->holders ? " -> " : "",
                 STR_ARG(s->value.len ? s->value : str_from(none)));
        jw_object(w, JW("name", s->key), JW("old", from), JW("new", s->value));
    }
    jw_end_array(w);
}

static void describe_warnings(const struct plan *p, struct buf *text, struct jw *w)
{
    jw_karray(w, "warnings");
    for (const struct plan_warning *warning = p->warnings; warning; warning = warning->next) {
        add_line(text, "    ! %s\n", warning->text);
        jw_str(w, str_from(warning->text));
    }
    jw_end_array(w);
}

struct plan_report plans_report(struct arena *a, struct plan *plans, size_t n)
{
    struct plan_report r = {0};
    struct buf text = {0}, changes = {0}, json = {0};
    struct jw w = jw_to(&json);
    jw_begin_array(&w);
    for (struct plan *p = plans; p < plans + n; p->warnings = NULL, p++) {
        const size_t at = changes.len;
        if (p->action == PLAN_NOTHING)
            continue;
        jw_begin_object(&w);
        describe(a, p, &changes, &w);
        buf_add_str(&text, str_skip(need_text(&changes), at));
        describe_warnings(p, &text, &w);
        jw_end_object(&w);
        r.risk = p->risk > r.risk ? p->risk : r.risk;
        r.count++;
    }
    jw_end_array(&w);
    r.text = need_str(buf_keep(&text, a));
    r.changes = need_str(buf_keep(&changes, a));
    r.json = need_str(buf_keep(&json, a));
    return r;
}
