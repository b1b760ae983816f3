#include "admin/print/terminal.h"

#include "admin/print/output.h"
#include "admin/print/safe_text.h"
#include "admin/print/screen.h"
#include "base/need.h"
#include "base/wrap.h"
#include "os/clock.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <unistd.h>

#define BOLD   "\x1b[1m"
#define YELLOW "\x1b[33m"

enum { COLUMNS_MAX = 16, GAP = 2, NARROWEST = 12 };
enum { OPTION_TEXT = 33 }; /* where args_help begins the text of an option */
enum {
    LAST_COLUMN_MAX = 40,
    TEXT_LEAST = 24
}; /* where the text of a line begins at most, and the room that it needs */

struct terminal terminal_of_stdout(void)
{
    if (!isatty(STDOUT_FILENO))
        return (struct terminal){0};
    bool is_plain = str_from(getenv("NO_COLOR")).len || str_eqz(str_from(getenv("TERM")), "dumb");
    return (struct terminal){(size_t)screen_columns(), !is_plain};
}

/* ---- long lines ---- */

/* Returns where the last of the line's columns begins, which at least two spaces separate; 0: it has only one. */
static size_t last_column(struct str line)
{
    const bool is_option = str_starts(line, STR_LIT("  -")) || str_starts(line, STR_LIT("      --"));
    if (is_option && line.len > OPTION_TEXT && line.ptr[OPTION_TEXT - 1] == ' ')
        return OPTION_TEXT;
    size_t at = 0;
    for (size_t i = GAP; i < line.len && i <= LAST_COLUMN_MAX; i++)
        if (line.ptr[i] != ' ' && line.ptr[i - 1] == ' ' && line.ptr[i - 2] == ' ')
            at = str_starts(str_skip(line, i), STR_LIT("- ")) ? i + 2 : i;
    return at;
}

/* Like wrap_line. A command that does not fit begins on the next line, so that it can be copied in one piece. */
static struct str take_line(struct str *rest, size_t width)
{
    const struct str all = *rest, line = wrap_line(rest, width, LONG_WORDS_STAY);
    for (size_t i = line.len; rest->len && i > 0; i--) {
        const struct str behind = str_skip(all, i - 1);
        if (str_starts(behind, STR_LIT(". ")))
            break;
        if (i < line.len && str_starts(behind, STR_LIT(": crocket "))) {
            *rest = str_skip(all, i + 1);
            return str_make(all.ptr, i);
        }
    }
    return line;
}

static void print_wrapped(struct str line, size_t indent, size_t width)
{
    const size_t column = last_column(line);
    indent = column ? column : indent;
    if (width < indent + TEXT_LEAST) {
        printf("%.*s\n", STR_ARG(line));
        return;
    }
    struct str rest = str_skip(line, column), piece = take_line(&rest, width - column);
    printf("%.*s%.*s\n", (int)column, line.ptr, STR_ARG(piece));
    while (rest.len) {
        piece = take_line(&rest, width - indent);
        printf("%*s%.*s\n", (int)indent, "", STR_ARG(piece));
    }
}

static bool is_prose(struct str line)
{
    return line.len && line.ptr[0] != ' ' && last_column(line) == 0;
}

void terminal_print_lines(struct str lines, size_t indent)
{
    const size_t width = terminal_of_stdout().width;
    struct buf joined = {0};
    if (width == 0 && lines.len)
        fwrite(lines.ptr, 1, lines.len, stdout);
    for (struct str line; width && lines.len && str_split(&lines, '\n', &line);) {
        struct str rest = lines, next = STR_NULL;
        buf_add_str(&joined, line);
        /* The last words of a line that is too long go on with the next one, instead of standing alone. */
        if (indent == 0 && text_columns(line) > width && is_prose(line) && str_split(&rest, '\n', &next) &&
            is_prose(next)) {
            buf_add_lit(&joined, " ");
            continue;
        }
        if (need_text(&joined).len)
            print_wrapped(buf_str(&joined), indent, width);
        else
            putchar('\n');
        buf_clear(&joined);
    }
    buf_free(&joined);
}

/* ---- summaries ---- */

void terminal_print_title(const struct terminal *t, const char *kind, struct str name)
{
    fputs(t->has_colours ? BOLD : "", stdout);
    safe_print(stdout, "%s%s%.*s", kind, name.len ? " " : "", STR_ARG(name));
    puts(t->has_colours ? SCREEN_PLAIN : "");
}

void terminal_print_field(const char *name, const char *fmt, ...)
{
    struct buf value = {0};
    va_list ap;
    va_start(ap, fmt);
    safe_vformat(&value, fmt, ap);
    va_end(ap);
    printf("  %-14s %.*s\n", name, STR_ARG(need_text(&value)));
    buf_free(&value);
}

const char *terminal_age(int64_t ms, char out[AMOUNT_TEXT])
{
    char span[AMOUNT_TEXT];
    int64_t seconds = (clock_wall_ms() - ms) / 1000;
    if (seconds < 1) /* also if the server's clock is ahead */
        return "just now";
    if (seconds > 60)
        seconds -= seconds % 60;
    snprintf(out, AMOUNT_TEXT, "%.40s ago", amount_text((double)seconds, AMOUNT_SECONDS, span));
    return out;
}

/* ---- tables ---- */

void terminal_add_cell(struct terminal *t, const struct column *column, const struct cell *cell, struct str text)
{
    static const char *const words[][2] = {{"true", "yes"}, {"false", "no"}, {"null", "-"}};
    char amount[AMOUNT_TEXT];
    const bool is_number = cell->value.kind == JW_IS_NUMBER;
    if (is_number && (column->look & AS_AGE))
        text = str_from(terminal_age(cell->value.number, amount));
    else if (is_number && (column->look & AS_BYTES))
        text = str_from(amount_text((double)cell->value.number, AMOUNT_BYTES, amount));
    else if (is_number && (column->look & AS_COUNT) && cell->value.number > 0)
        text = str_from(amount_text((double)cell->value.number, AMOUNT_COUNT, amount));
    for (size_t i = 0; cell->is_json && i < sizeof words / sizeof words[0]; i++)
        if (str_eqz(text, words[i][0]))
            text = str_from(words[i][1]);
    safe_text(&t->cells, text, "");
    buf_add_lit(&t->cells, "\n");
}

/* Takes from the front of a cell what fits on one line, and adds that with its padding. */
static void add_piece(struct buf *line, struct str *rest, size_t width, bool is_right, const char *colour)
{
    const struct str piece = wrap_line(rest, width, LONG_WORDS_BREAK);
    const int pad = (int)(width - text_columns(piece));
    colour = piece.len ? colour : "";
    buf_printf(line, "%*s%s%.*s%s%*s", is_right ? pad : 0, "", colour, STR_ARG(piece), *colour ? SCREEN_PLAIN : "",
               GAP + (is_right ? 0 : pad), "");
}

static bool is_usual(struct str text)
{
    return text.len == 0 || str_has_item(STR_LIT("-,0,0 bytes,no,up"), ',', text);
}

static const char *heading_of(const struct column *c)
{
    if (c->heading)
        return c->heading;
    return c->title ? c->title + 1 : NOT_IN_TERMINAL;
}

struct table_layout {
    const struct terminal *terminal;
    const struct column *columns;
    size_t count, widths[COLUMNS_MAX]; /* 0: the column is left out */
};

static void measure(struct table_layout *l)
{
    struct str rest = buf_str(&l->terminal->cells), cell;
    bool is_needed[COLUMNS_MAX] = {0};
    for (size_t i = 0; rest.len && str_split(&rest, '\n', &cell); i = (i + 1) % l->count) {
        const size_t width = text_columns(cell);
        if (width > l->widths[i])
            l->widths[i] = width;
        is_needed[i] |= !(l->columns[i].look & IS_RARE) || !is_usual(cell);
    }
    for (size_t i = 0; i < l->count; i++) {
        const char *heading = heading_of(&l->columns[i]);
        if (!is_needed[i] || strcmp(heading, NOT_IN_TERMINAL) == 0)
            l->widths[i] = 0;
        else if (strlen(heading) > l->widths[i])
            l->widths[i] = strlen(heading);
    }
}

/* Wraps the widest text columns until the table fits. A table that cannot fit keeps its cells whole. */
static void narrow(struct table_layout *l)
{
    const struct table_layout whole = *l;
    for (;;) {
        size_t total = 0, *widest = NULL;
        for (size_t i = 0; i < l->count; i++) {
            total += l->widths[i] ? l->widths[i] + GAP : 0;
            if (l->columns[i].width < 0 && l->widths[i] > (widest ? *widest : NARROWEST))
                widest = &l->widths[i];
        }
        if (total <= l->terminal->width + GAP)
            return;
        if (widest == NULL) {
            *l = whole;
            return;
        }
        --*widest;
    }
}

static void print_row(const struct table_layout *l, struct str cells[COLUMNS_MAX], bool is_head)
{
    for (bool has_more = true; has_more;) {
        struct buf line = {0};
        has_more = false;
        for (size_t i = 0; i < l->count; i++) {
            const char *colour = "";
            if (l->widths[i] == 0)
                continue;
            if (l->terminal->has_colours && is_head)
                colour = BOLD;
            else if (l->terminal->has_colours && (l->columns[i].look & IS_BAD) && !is_usual(cells[i]))
                colour = YELLOW;
            add_piece(&line, &cells[i], l->widths[i], l->columns[i].width > 0, colour);
            has_more |= cells[i].len > 0;
        }
        while (line.len && line.data[line.len - 1] == ' ')
            line.len--;
        printf("%.*s\n", STR_ARG(need_text(&line)));
        buf_free(&line);
    }
}

void terminal_print_table(struct terminal *t, const struct column *columns, size_t count)
{
    struct table_layout l = {t, columns, count};
    struct str rest = need_text(&t->cells), cells[COLUMNS_MAX] = {0};
    char headings[COLUMNS_MAX][32];
    assert(count <= COLUMNS_MAX);
    if (rest.len == 0)
        return;
    measure(&l);
    narrow(&l);
    for (size_t i = 0; i < count; i++) {
        snprintf(headings[i], sizeof headings[i], "%s", heading_of(&columns[i]));
        for (char *c = headings[i]; *c; c++)
            *c = (char)toupper((unsigned char)*c);
        cells[i] = str_from(headings[i]);
    }
    print_row(&l, cells, true);
    while (rest.len) {
        for (size_t i = 0; i < count; i++)
            str_split(&rest, '\n', &cells[i]);
        print_row(&l, cells, false);
    }
    buf_free(&t->cells);
}
