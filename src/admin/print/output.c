/*
 * Text is printed line by line. JSON is collected in memory and printed at the end. The lists of notes, changed servers
 * and found messages can grow while a table is open, so each has a buffer of its own.
 *
 * The cells of a table come in the order of its columns; the last one ends the row.
 */
#include "admin/print/output.h"

#include "admin/print/safe_text.h"
#include "base/need.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void output_begin(struct output *o, bool json)
{
    memset(o, 0, sizeof *o);
    o->json = json;
    if (!json)
        return;
    jw_init(&o->w, &o->doc);
    jw_begin_object(&o->w);
}

void output_begin_plain(struct output *o, bool json)
{
    output_begin(o, json);
    if (!json)
        o->terminal = terminal_of_stdout();
}

static void write_list(struct output *o, enum output_list list)
{
    static const char *const names[] = {
        [OUTPUT_MESSAGES] = "messages", [OUTPUT_DONE] = "done", [OUTPUT_FOUND] = "found"};
    if (o->lists[list].len == 0)
        return;
    jw_karray(&o->w, names[list]);
    jw_raw(&o->w, buf_str(&o->lists[list]));
    jw_end_array(&o->w);
}

void output_finish(struct output *o)
{
    if (o->json) {
        for (size_t i = 0; i < OUTPUT_LISTS; i++)
            write_list(o, i);
        jw_end_object(&o->w);
        buf_add_lit(&o->doc, "\n");
        fwrite(need_text(&o->doc).ptr, 1, o->doc.len, stdout);
    }
    buf_free(&o->doc);
    for (size_t i = 0; i < OUTPUT_LISTS; i++)
        buf_free(&o->lists[i]);
    buf_free(&o->row);
    buf_free(&o->terminal.cells);
}

static void add_item(struct output *o, enum output_list list, struct str text)
{
    if (o->lists[list].len)
        buf_add_lit(&o->lists[list], ",");
    struct jw w = jw_to(&o->lists[list]);
    jw_str(&w, text);
}

static void print_safely(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));
static void print_safely(const char *fmt, va_list ap)
{
    struct buf text = {0};
    safe_vformat(&text, fmt, ap);
    if (need_text(&text).len)
        fwrite(text.data, 1, text.len, stdout);
    buf_free(&text);
}

static void print_sentences(const char *fmt, va_list ap, const char *end) __attribute__((format(printf, 1, 0)));
static void print_sentences(const char *fmt, va_list ap, const char *end)
{
    enum { INDENT = 2 };
    struct buf text = {0};
    safe_vformat(&text, fmt, ap);
    buf_add_str(&text, str_from(end));
    terminal_print_lines(need_text(&text), INDENT);
    buf_free(&text);
}

static void add_line(struct output *o, const char *fmt, va_list ap) __attribute__((format(printf, 2, 0)));
static void add_line(struct output *o, const char *fmt, va_list ap)
{
    char *text; /* allocated, as it can be long: a topic's order configuration names all its brokers */
    if (!o->json) {
        print_safely(fmt, ap);
        putchar('\n');
        return;
    }
    need_ok(vasprintf(&text, fmt, ap) >= 0);
    add_item(o, OUTPUT_MESSAGES, str_from(text));
    free(text);
}

int output_line(struct output *o, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    add_line(o, fmt, ap);
    va_end(ap);
    return 0;
}

int output_progress(struct output *o, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    if (o->json)
        add_line(o, fmt, ap);
    else
        print_sentences(fmt, ap, "\n");
    va_end(ap);
    fflush(stdout);
    return 0;
}

int output_done(struct output *o, const char *address, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    add_line(o, fmt, ap);
    va_end(ap);
    if (o->json)
        add_item(o, OUTPUT_DONE, str_from(address));
    return 0;
}

void output_found(struct output *o, struct str json)
{
    if (!o->json)
        return;
    if (o->lists[OUTPUT_FOUND].len)
        buf_add_lit(&o->lists[OUTPUT_FOUND], ",");
    buf_add_str(&o->lists[OUTPUT_FOUND], json);
}

void output_text(struct output *o, const char *fmt, ...)
{
    va_list ap;
    if (o->json)
        return;
    va_start(ap, fmt);
    print_safely(fmt, ap);
    va_end(ap);
}

void output_wrapped(struct output *o, const char *fmt, ...)
{
    va_list ap;
    if (o->json)
        return;
    va_start(ap, fmt);
    print_sentences(fmt, ap, "");
    va_end(ap);
}

void output_lines(struct output *o, struct str lines)
{
    if (!o->json)
        safe_print_lines(stdout, lines);
}

static const char *gap(const char *title)
{
    return title[strlen(title) - 1] == '\t' ? "" : " ";
}

void output_str(struct output *o, const char *title, const char *json, struct str value)
{
    if (o->json) {
        jw_kstr(&o->w, json, value);
    } else {
        printf("%s%s", title, gap(title));
        safe_print(stdout, "%.*s\n", STR_ARG(value));
    }
}

void output_i64(struct output *o, const char *title, const char *json, int64_t value)
{
    if (o->json)
        jw_ki64(&o->w, json, value);
    else
        printf("%s%s%lld\n", title, gap(title), (long long)value);
}

void output_double(struct output *o, const char *title, const char *json, double value)
{
    if (o->json)
        jw_kdouble(&o->w, json, value);
    else
        printf("%s%s%.2f\n", title, gap(title), value);
}

void output_raw(struct output *o, const char *json, struct str value)
{
    struct buf safe = {0};
    safe_json(&safe, value);
    if (o->json) {
        jw_key(&o->w, str_from(json));
        jw_raw(&o->w, need_text(&safe));
    } else {
        printf("%.*s\n", STR_ARG(need_text(&safe)));
    }
    buf_free(&safe);
}

/* ---- printing tables ---- */

static void add_text_cell(struct output *o, struct str value)
{
    if (o->hidden || o->columns[o->at].title == NULL)
        return;
    int width = o->columns[o->at].width;
    size_t fill = (size_t)(width < 0 ? -width : width);
    size_t pad = value.len < fill ? fill - value.len : 0;
    bool last = true;
    for (size_t i = o->at + 1; i < o->column_count; i++)
        last &= o->columns[i].title == NULL;
    if (o->at)
        buf_add_lit(&o->row, "  ");
    for (size_t i = 0; width > 0 && i < pad; i++)
        buf_add_lit(&o->row, " ");
    safe_text(&o->row, value, "");
    for (size_t i = 0; width < 0 && !last && i < pad; i++)
        buf_add_lit(&o->row, " ");
}

static void end_cell(struct output *o)
{
    if (++o->at < o->column_count)
        return;
    o->at = 0;
    if (o->json) {
        jw_end_object(&o->w);
    } else if (!o->hidden && !output_is_terminal(o)) {
        printf("%.*s\n", STR_ARG(buf_str(&o->row)));
        buf_clear(&o->row);
    }
}

static void begin_table(struct output *o, const char *json, const struct column *columns, size_t count, bool hidden)
{
    o->columns = columns;
    o->column_count = count;
    o->at = 0;
    o->hidden = hidden;
    if (o->json)
        jw_karray(&o->w, json);
}

void output_table(struct output *o, const char *json, const struct column *columns, size_t count)
{
    begin_table(o, json, columns, count, false);
    for (size_t i = 0; !o->json && !output_is_terminal(o) && i < count; i++) {
        add_text_cell(o, str_from(columns[i].title));
        end_cell(o);
    }
}

void output_rows(struct output *o, const char *json, const struct column *columns, size_t count)
{
    begin_table(o, json, columns, count, true);
}

static void put_cell(struct output *o, const struct cell *c)
{
    char number[64];
    struct str text = c->value.text;
    if (c->value.kind == JW_IS_NUMBER)
        text = str_make(number, fmt_i64(number, c->value.number));
    else if (c->value.kind == JW_IS_DOUBLE && snprintf(number, sizeof number, "%.*f", c->digits, c->value.real) > 0)
        text = str_from(number);
    if (output_is_terminal(o) && !o->hidden) {
        terminal_add_cell(&o->terminal, &o->columns[o->at], c, text);
        return;
    }
    if (!o->json) {
        add_text_cell(o, text);
        return;
    }
    if (o->at == 0)
        jw_begin_object(&o->w);
    if (o->columns[o->at].json == NULL)
        return;
    jw_key(&o->w, str_from(o->columns[o->at].json));
    if (c->value.kind == JW_IS_DOUBLE)
        jw_double(&o->w, c->value.real);
    else if (c->value.kind == JW_IS_TEXT && !c->is_json)
        jw_str(&o->w, text);
    else
        jw_raw(&o->w, text);
}

void output_row(struct output *o, const struct cell *cells, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        put_cell(o, &cells[i]);
        end_cell(o);
    }
}

int output_table_end(struct output *o)
{
    if (o->json)
        jw_end_array(&o->w);
    else if (output_is_terminal(o))
        terminal_print_table(&o->terminal, o->columns, o->column_count);
    return 0;
}
