/* Knows as much of Markdown as the pages of docs/ use. */
#include "base/arena.h"
#include "base/need.h"
#include "base/wrap.h"
#include "cli/help/manual.h"

#include <ctype.h>

/* ---- marks inside of a line. The add functions return how many bytes of s they have read; 0: it is none ---- */

static void add_inline(struct buf *out, struct str s);

/* Adds `code` with its marks, so that it differs from the text around it. */
static size_t add_code(struct buf *out, struct str s)
{
    const char *end = s.ptr[0] == '`' ? memchr(s.ptr + 1, '`', s.len - 1) : NULL;
    if (end == NULL)
        return 0;
    for (const char *at = s.ptr; at <= end; at++)
        if (*at != '\\' || at[1] != '|') /* tables write \| for | */
            buf_add(out, at, 1);
    return (size_t)(end - s.ptr) + 1;
}

static void add_target(struct buf *out, struct str target)
{
    const ptrdiff_t hash = str_find(target, STR_LIT("#"));
    if (str_find(target, STR_LIT("://")) >= 0) {
        buf_printf(out, " (%.*s)", STR_ARG(target));
        return;
    }
    if (hash >= 0)
        target.len = (size_t)hash;
    if (target.len == 0) /* a section of this page */
        return;
    if (str_starts(target, STR_LIT("../")))
        buf_printf(out, " (%.*s)", STR_ARG(str_skip(target, 3)));
    else if (str_ends(target, STR_LIT(".md")) && str_find(target, STR_LIT("/")) < 0)
        buf_printf(out, " (crocket help %.*s)", (int)(target.len - strlen(".md")), target.ptr);
    else
        buf_printf(out, " (docs/%.*s)", STR_ARG(target));
}

/* Adds [text](target), or ![text](picture). */
static size_t add_link(struct buf *out, struct str s)
{
    const size_t begin = s.ptr[0] == '!' ? 2 : 1;
    if (s.len <= begin || s.ptr[begin - 1] != '[')
        return 0;
    const ptrdiff_t middle = str_find(s, STR_LIT("]"));
    struct str rest = middle < 0 ? STR_LIT("") : str_skip(s, (size_t)middle + 1), target;
    if (!str_starts(rest, STR_LIT("(")) || str_find(rest, STR_LIT(")")) < 0)
        return 0;
    const struct str text = str_make(s.ptr + begin, (size_t)middle - begin);
    (void)str_split(&rest, ')', &target);
    target = str_skip(target, 1);
    if (begin == 2) {
        buf_printf(out, "[picture: %.*s]", STR_ARG(text));
    } else {
        add_inline(out, text);
        add_target(out, target);
    }
    return (size_t)(rest.ptr - s.ptr);
}

/* Returns the length of the stars around *emphasised* or **important** text at this place. */
static size_t stars_at(struct str s, size_t at)
{
    if (s.ptr[at] != '*')
        return 0;
    if (at + 1 < s.len && s.ptr[at + 1] == '*')
        return 2;
    const bool before = at > 0 && !isspace((unsigned char)s.ptr[at - 1]);
    const bool after = at + 1 < s.len && !isspace((unsigned char)s.ptr[at + 1]);
    return before != after || (before && ispunct((unsigned char)s.ptr[at + 1])); /* not "2 * 3" */
}

static void add_inline(struct buf *out, struct str s)
{
    for (size_t i = 0; i < s.len;) {
        size_t n = add_code(out, str_skip(s, i));
        if (n == 0)
            n = add_link(out, str_skip(s, i));
        if (n == 0)
            n = stars_at(s, i);
        if (n == 0) {
            i += s.ptr[i] == '\\' && i + 1 < s.len && ispunct((unsigned char)s.ptr[i + 1]);
            buf_add(out, s.ptr + i, n = 1);
        }
        i += n;
    }
}

/* ---- lines ---- */

static void add_spaces(struct buf *out, size_t n)
{
    buf_printf(out, "%*s", (int)n, "");
}

/* ---- tables ---- */

enum { CELLS = 8, LEGIBLE = 30 /* columns for text of more than three lines */ };

struct table_row {
    struct str cell[CELLS];
};

/* Splits a line at each | that has no \ in front of it. */
static void read_cells(struct arena *texts, struct str line, struct table_row *row)
{
    size_t n = 0;
    line = str_trim(line);
    for (size_t begin = 1, i = 1; i < line.len && n < CELLS; i++)
        if (line.ptr[i] == '|' && line.ptr[i - 1] != '\\') {
            struct buf text = {0};
            add_inline(&text, str_trim(str_make(line.ptr + begin, i - begin)));
            row->cell[n++] = need_str(buf_keep(&text, texts));
            begin = i + 1;
        }
}

static size_t longest_word(struct str text)
{
    size_t longest = 0;
    for (struct str word; (word = str_word(&text)).len > 0;)
        longest = text_columns(word) > longest ? text_columns(word) : longest;
    return longest;
}

/* Returns the column that most wants to be wider: by the root of the width of its text, so that long text does not take
 * all. CELLS: each has what it wants. */
static size_t neediest_column(const size_t columns[CELLS], const size_t widest[CELLS])
{
    size_t found = CELLS;
    for (size_t c = 0; c < CELLS; c++)
        if (columns[c] < widest[c] &&
            (found == CELLS || widest[c] * columns[found] * columns[found] > widest[found] * columns[c] * columns[c]))
            found = c;
    return found;
}

/* Chooses the widths of the columns: each has room for its longest word. Returns whether they are wide enough for their
 * text to be read. */
static bool fit_columns(const struct table_row *rows, size_t n, size_t width, size_t columns[CELLS])
{
    size_t widest[CELLS] = {0}, sum = 0, last = 0;
    for (size_t c = 0; c < CELLS; c++) {
        for (size_t r = 0; r < n; r++) {
            const size_t all = text_columns(rows[r].cell[c]), word = longest_word(rows[r].cell[c]);
            widest[c] = all > widest[c] ? all : widest[c];
            columns[c] = word > columns[c] ? word : columns[c];
        }
        sum += columns[c] ? columns[c] + 2 : 0;
        last = columns[c] ? c : last;
    }
    for (size_t c; sum < width + 2 && (c = neediest_column(columns, widest)) < CELLS; sum++)
        columns[c]++;
    return last < 2 || (sum <= width + 2 && (columns[last] >= LEGIBLE || widest[last] <= 3 * columns[last]));
}

static void add_row(struct buf *out, struct table_row row, const size_t columns[CELLS])
{
    for (bool more = true; more;) {
        size_t behind = 0; /* columns that are still empty in front of the next cell */
        more = false;
        for (size_t c = 0; c < CELLS && columns[c]; c++) {
            const struct str line = wrap_line(&row.cell[c], columns[c], LONG_WORDS_STAY);
            if (line.len) {
                add_spaces(out, behind);
                buf_add_str(out, line);
                behind = 0;
            }
            behind += columns[c] + 2 - (text_columns(line) < columns[c] ? text_columns(line) : columns[c]);
            more |= row.cell[c].len > 0;
        }
        buf_add_lit(out, "\n");
    }
}

static bool is_empty(const struct table_row *row)
{
    size_t n = 0;
    for (size_t c = 0; c < CELLS; c++)
        n += row->cell[c].len;
    return n == 0;
}

/* Adds a row that is too wide for a line: its first cell, and below it the others with their titles. */
static void add_record(struct buf *out, const struct table_row *titles, const struct table_row *row, size_t width)
{
    struct buf text = {0};
    wrap_add(out, row->cell[0], 0, width);
    for (size_t c = 1; c < CELLS; c++) {
        if (row->cell[c].len == 0)
            continue;
        buf_clear(&text);
        buf_printf(&text, "%.*s: %.*s", STR_ARG(titles->cell[c]), STR_ARG(row->cell[c]));
        add_spaces(out, 4);
        wrap_add(out, need_text(&text), 4, width);
    }
    buf_free(&text);
}

/* Adds a table: the line with the titles, one with dashes, and the others. */
static void add_table(struct buf *out, struct str table, size_t width)
{
    struct arena texts = {0};
    size_t n = 0, lines = 1, columns[CELLS] = {0};
    for (size_t i = 0; i < table.len; i++)
        lines += table.ptr[i] == '\n';
    struct table_row *rows = need(arena_calloc(&texts, lines * sizeof *rows));
    for (struct str line; str_split(&table, '\n', &line); n++)
        read_cells(&texts, line, &rows[n]);
    for (size_t c = 0; n > 1 && c < CELLS; c++)
        rows[1].cell[c] = STR_LIT("");
    if (!fit_columns(rows, n, width, columns)) {
        for (size_t r = 2; r < n; r++)
            add_record(out, &rows[0], &rows[r], width);
        n = 0;
    }
    for (size_t r = 0; r < n; r++) {
        if (r != 1 && !is_empty(&rows[r]))
            add_row(out, rows[r], columns);
        for (size_t c = 0; r == 1 && !is_empty(&rows[0]) && c < CELLS && columns[c]; c++) {
            for (size_t i = 0; i < columns[c]; i++)
                buf_add_lit(out, "-");
            buf_add_str(out, c + 1 < CELLS && columns[c + 1] ? STR_LIT("  ") : STR_LIT("\n"));
        }
    }
    arena_free(&texts);
}

/* ---- blocks ---- */

struct markdown {
    struct buf *out;
    size_t width;
    struct buf text; /* paragraph or item of a list that is being read, or a table */
    size_t indent;   /* columns in front of its lines but the first */
    struct str mark; /* what its first line has there: "1. ", or spaces */
    bool in_table, in_code;
};

static void end_block(struct markdown *m)
{
    struct buf plain = {0};
    if (m->in_table) {
        add_table(m->out, need_text(&m->text), m->width);
    } else if (m->text.len) {
        add_inline(&plain, need_text(&m->text));
        add_spaces(m->out, m->indent - m->mark.len);
        buf_add_str(m->out, m->mark);
        wrap_add(m->out, need_text(&plain), m->indent, m->width);
    }
    buf_free(&plain);
    buf_clear(&m->text);
    m->in_table = false;
}

/* Returns the length of "- " or "1. " in front of an item of a list. */
static size_t mark_length(struct str line)
{
    size_t digits = 0;
    while (digits < line.len && char_is_digit(line.ptr[digits]))
        digits++;
    return str_starts(line, STR_LIT("- "))                               ? 2
           : digits && str_starts(str_skip(line, digits), STR_LIT(". ")) ? digits + 2
                                                                         : 0;
}

static void add_heading(struct markdown *m, struct str line)
{
    const size_t level = (size_t)(strchr(line.ptr, ' ') - line.ptr), begin = m->out->len;
    add_inline(m->out, str_trim(str_skip(line, level)));
    const size_t width = text_columns(str_skip(buf_str(m->out), begin));
    buf_add_lit(m->out, "\n");
    for (size_t i = 0; i < width; i++)
        buf_add_byte(m->out, (uint8_t)(level == 1 ? '=' : level == 2 ? '-' : '.'));
    buf_add_lit(m->out, "\n");
}

/* Adds a line to the block that is being read, or begins another block. */
static void read_text(struct markdown *m, struct str line, size_t spaces)
{
    const size_t mark = mark_length(line);
    const bool in_table = str_starts(line, STR_LIT("|"));
    if (mark || in_table != m->in_table)
        end_block(m);
    if (m->text.len) {
        buf_add_byte(&m->text, in_table ? '\n' : ' ');
    } else {
        m->indent = spaces + mark;
        m->mark = str_make(line.ptr, mark);
        m->in_table = in_table;
    }
    buf_add_str(&m->text, str_skip(line, mark));
}

static void read_line(struct markdown *m, struct str line)
{
    size_t spaces = 0;
    while (spaces < line.len && line.ptr[spaces] == ' ')
        spaces++;
    const struct str text = str_skip(line, spaces);
    const bool fence = str_starts(text, STR_LIT("```"));
    if (fence || text.len == 0 || text.ptr[0] == '#')
        end_block(m);
    if (fence) {
        m->in_code = !m->in_code;
    } else if (m->in_code) {
        add_spaces(m->out, text.len ? 4 : 0);
        buf_add_str(m->out, text.len ? line : text);
        buf_add_lit(m->out, "\n");
    } else if (text.len == 0) {
        buf_add_lit(m->out, "\n");
    } else if (text.ptr[0] == '#') {
        add_heading(m, text);
    } else if (str_eq(text, STR_LIT("> [!WARNING]"))) {
        read_text(m, STR_LIT("Warning:"), spaces);
    } else if (str_starts(text, STR_LIT(">"))) {
        read_text(m, str_trim(str_skip(text, 1)), spaces);
    } else if (!str_starts(text, STR_LIT("<!--"))) {
        read_text(m, text, spaces);
    }
}

void markdown_plain(struct buf *out, struct str page, size_t columns)
{
    struct markdown m = {out, columns};
    page.len -= str_ends(page, STR_LIT("\n"));
    for (struct str line; str_split(&page, '\n', &line);)
        read_line(&m, line);
    end_block(&m);
    buf_free(&m.text);
}
