/*
 * How the plain commands look in a terminal. Columns are as wide as their content, and if the table does not fit, its widest
 * texts continue on further lines, so that nothing is cut off. Exits when out of memory. Not thread-safe.
 */
#ifndef CROCKET_ADMIN_TERMINAL_H
#define CROCKET_ADMIN_TERMINAL_H

#include "admin/print/amount.h"
#include "base/buf.h"

struct column;
struct cell;

struct terminal {
    size_t width; /* 0: standard output is no terminal */
    bool has_colours;
    struct buf cells; /* of the open table, escaped, one on each line */
};

/* How a column looks. */
enum {
    AS_COUNT = 1, /* 12,345 */
    AS_BYTES = 2, /* 1.2 GiB */
    AS_AGE = 4,   /* ms since 1970 become "3 min ago" */
    IS_RARE = 8,  /* left out if all its values are as usual, such as 0 or "no" */
    IS_BAD = 16,  /* other values are coloured */
};

struct terminal terminal_of_stdout(void);
void terminal_add_cell(struct terminal *t, const struct column *column, const struct cell *cell, struct str text);
/* Prints the cells that were added, and forgets them. A table without rows prints nothing. */
void terminal_print_table(struct terminal *t, const struct column *columns, size_t count);
void terminal_print_title(const struct terminal *t, const char *kind, struct str name);
/* Prints a line of a summary, below a title. */
void terminal_print_field(const char *name, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints lines whose values are escaped already. A terminal gets them wrapped at its width, and a pipe as they are. The rest
 * of a line continues below its last column, or else is indented by `indent`. Without an indent, such lines are paragraphs. */
void terminal_print_lines(struct str lines, size_t indent);
const char *terminal_age(int64_t ms, char out[AMOUNT_TEXT]);

#endif
