/*
 * Lists the changes of a command instead of making them:
 *   1. The client passes every request that may change something to the function hold().
 *   2. changes.c reads from the servers what the request would change, and adds it to the list.
 *   3. The request is not sent. The command gets an answer that says success, and continues.
 *
 * If the request would fail, the command fails as it would without --dry-run. If the command's next step depends on a
 * request that was not sent, it ends there without an error.
 */
#include "admin/preview/dry_run.h"

#include "admin/print/safe_text.h"
#include "base/need.h"

#include <assert.h>
#include <errno.h>

/* ---- list of changes ---- */

static struct str keep(struct dry_run *d, struct str text)
{
    return str_is_null(text) ? text : need_str(arena_str(&d->arena, text));
}

struct change *change_add(struct held *h, const char *verb, const char *kind, struct str name)
{
    struct dry_run *d = h->d;
    struct change *c = need(arena_calloc(&d->arena, sizeof *c));
    *c = (struct change){.server = keep(d, str_from(h->address ? h->address : h->client->namesrv)),
                         .verb = str_from(verb),
                         .kind = str_from(kind),
                         .name = keep(d, name),
                         .times = 1};
    c->fields_end = &c->fields;
    c->words_end = &c->words;
    if (d->last)
        d->last->next = c;
    else
        d->first = c;
    d->last = c;
    return c;
}

static bool same(struct str a, struct str b)
{
    return str_is_null(a) == str_is_null(b) && str_eq(a, b);
}

/* Returns the new end of the list. */
static struct change_field **append(struct dry_run *d, struct change_field **end, struct str name, struct str before,
                                    struct str after)
{
    if (same(before, after))
        return end;
    *end = need(arena_alloc(&d->arena, sizeof **end));
    **end = (struct change_field){NULL, keep(d, name), keep(d, before), keep(d, after)};
    return &(*end)->next;
}

void change_field(struct held *h, struct change *c, struct str name, struct str before, struct str after)
{
    c->fields_end = append(h->d, c->fields_end, name, before, after);
}

void change_word(struct dry_run *d, struct change *c, struct str name, struct str before, struct str after)
{
    c->words_end = append(d, c->words_end, name, before, after);
    c->has_words = true;
}

void change_number(struct held *h, struct change *c, const char *name, int64_t before, int64_t after)
{
    char old_text[24], new_text[24];
    change_field(h, c, str_from(name), before < 0 ? STR_NULL : str_make(old_text, fmt_i64(old_text, before)),
                 after < 0 ? STR_NULL : str_make(new_text, fmt_i64(new_text, after)));
}

static bool same_change(const struct change *a, const struct change *b)
{
    const struct change_field *x = a->fields, *y = b->fields;
    if (!str_eq(a->server, b->server) || !str_eq(a->verb, b->verb) || !str_eq(a->kind, b->kind) ||
        !str_eq(a->name, b->name))
        return false;
    for (; x && y; x = x->next, y = y->next)
        if (!str_eq(x->name, y->name) || !same(x->before, y->before) || !same(x->after, y->after))
            return false;
    return x == y;
}

/* Combines equal changes in a row, such as hundreds of sent messages, into one entry. */
static void join_last(struct dry_run *d, struct change *before)
{
    if (before && before->next && before->next == d->last && same_change(before, d->last)) {
        before->times++;
        before->next = NULL;
        d->last = before;
    }
}

/* ---- requests that are not sent ---- */

static int hold(void *arg, struct rmq_client *client, const char *address, struct rem_command *request, struct err *err)
{
    struct dry_run *d = arg;
    struct held h = {d, client, address, request};
    struct change *last = d->last;
    d->held = true;
    if (change_tell(&h, err))
        return -1;
    join_last(d, last);
    return d->ended ? err_set(err, ECANCELED, "the dry run ends here") : RMQ_HOLD;
}

void dry_run_note(struct dry_run *d, const char *address, const char *verb, const char *kind, struct str name)
{
    struct change *last = d->last;
    assert(address != NULL);
    d->held = true;
    change_add(&(struct held){d, .address = address}, verb, kind, name);
    join_last(d, last);
}

void dry_run_begin(struct dry_run *d)
{
    memset(d, 0, sizeof *d);
    rmq_set_gate((struct rmq_gate){hold, d});
}

void dry_run_end(struct dry_run *d)
{
    rmq_set_gate((struct rmq_gate){0});
}

void dry_run_free(struct dry_run *d)
{
    arena_free(&d->arena);
}

/* ---- printing ---- */

/* Returns the first change in the list that has an effect. */
static const struct change *next_real(const struct change *c)
{
    while (c && c->fields == NULL && str_eqz(c->verb, "change"))
        c = c->next;
    return c;
}

static void write_json(const struct dry_run *d, struct str summary, struct buf *out)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_kbool(&w, "dryRun", true);
    jw_karray(&w, "changes");
    for (const struct change *c = next_real(d->first); c; c = next_real(c->next)) {
        jw_begin_object(&w);
        jw_members(&w, JW("server", c->server), JW("action", c->verb), JW("kind", c->kind), JW("name", c->name),
                   JW("times", c->times));
        jw_karray(&w, "fields");
        for (const struct change_field *f = c->fields; f; f = f->next) {
            jw_begin_object(&w);
            jw_kstr(&w, "name", f->name);
            jw_key(&w, STR_LIT("old"));
            jw_str(&w, f->before);
            jw_key(&w, STR_LIT("new"));
            jw_str(&w, f->after);
            jw_end_object(&w);
        }
        jw_end_array(&w);
        jw_end_object(&w);
    }
    jw_end_array(&w);
    if (summary.len) {
        jw_key(&w, STR_LIT("summary"));
        jw_raw(&w, str_trim(summary));
    }
    jw_end_object(&w);
    buf_add_lit(out, "\n");
}

static void write_value(struct buf *out, struct str value)
{
    if (str_is_null(value))
        buf_add_lit(out, "(none)");
    else if (value.len == 0)
        buf_add_lit(out, "\"\"");
    else
        safe_text(out, value, "");
}

static void write_change(const struct change *c, const struct change_field *fields, struct buf *out)
{
    size_t width = 0;
    buf_printf(out, "%.*s: %.*s %.*s%s", STR_ARG(c->server), STR_ARG(c->verb), STR_ARG(c->kind),
               c->name.len ? " " : "");
    safe_text(out, c->name, "");
    if (c->times > 1)
        buf_printf(out, ", %zu times", c->times);
    buf_add_lit(out, "\n");
    for (const struct change_field *f = fields; f; f = f->next)
        width = f->name.len > width ? f->name.len : width;
    for (const struct change_field *f = fields; f; f = f->next) {
        buf_add_lit(out, "    ");
        safe_text(out, f->name, "");
        buf_printf(out, "%*s  ", (int)(width - f->name.len), "");
        write_value(out, f->before);
        buf_add_lit(out, " -> ");
        write_value(out, f->after);
        buf_add_lit(out, "\n");
    }
}

void dry_run_write(const struct dry_run *d, bool json, struct str summary, struct buf *out)
{
    if (json) {
        write_json(d, summary, out);
        return;
    }
    const struct change *first = next_real(d->first);
    for (const struct change *c = first; c; c = next_real(c->next))
        write_change(c, d->in_words && c->has_words ? c->words : c->fields, out);
    if (summary.len)
        buf_add_lit(out, "The real command would print:\n");
    else if (d->lacks_result)
        buf_add_lit(out, "The real command would print results that only the servers can tell.\n");
    for (struct str line; summary.len && str_split(&summary, '\n', &line);)
        buf_printf(out, "%s%.*s\n", line.len ? "    " : "", STR_ARG(line));
    buf_printf(out, "Dry run: nothing %s.\n", first ? "was changed" : "would change");
}
