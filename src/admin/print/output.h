/*
 * Prints the results of a command: tables, fields and lines as text, or all of it as one JSON object. Text is written
 * to stdout immediately, JSON at the end. Values may come from clients, so their control characters, line ends
 * included, are printed as \xNN. Scripts read the text, so the plain commands look different only in a terminal
 * (terminal.h). Not thread-safe.
 */
#ifndef CROCKET_ADMIN_OUTPUT_H
#define CROCKET_ADMIN_OUTPUT_H

#include "admin/print/terminal.h"
#include "base/json/json.h"

/* Lists in the JSON object to which a command adds while it runs: notes, changed servers, and found messages. */
enum output_list { OUTPUT_MESSAGES, OUTPUT_DONE, OUTPUT_FOUND, OUTPUT_LISTS };

struct output {
    bool json;
    struct buf doc; /* JSON document that is being written */
    struct jw w;
    struct buf lists[OUTPUT_LISTS]; /* elements of each list, without the brackets */
    const struct column *columns;
    size_t column_count, at;
    bool hidden; /* set by output_rows: the table's cells are printed only in JSON */
    struct buf row;
    struct terminal terminal;
};

/* A column of a table. */
struct column {
    const char *title;   /* title in text output, "#Broker Name"; NULL: none */
    const char *json;    /* name of the JSON member, "brokerName"; NULL: none */
    int width;           /* width in characters; negative: left-aligned */
    unsigned look;       /* in a terminal: AS_BYTES and the like */
    const char *heading; /* in a terminal; NULL: the title without its # */
};
#define NOT_IN_TERMINAL "-" /* as a heading */

void output_begin(struct output *o, bool json);
/* The same for a plain command. In a terminal, a table is printed only at its end. */
void output_begin_plain(struct output *o, bool json);
static inline bool output_is_terminal(const struct output *o)
{
    return o->terminal.width > 0;
}
void output_finish(struct output *o); /* prints the end of the output, and frees its memory */

/* Prints a line of text about a change; with --json, adds it to "messages". Returns 0, so that a command can return the
 * result. */
int output_line(struct output *o, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Like output_line, but wraps in a terminal and flushes standard output, for commands that run for a long time. */
int output_progress(struct output *o, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Like output_line, for the change of a server; with --json, adds its address to "done". */
int output_done(struct output *o, const char *address, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* With --json, adds a message in the format of message_json to "found". */
void output_found(struct output *o, struct str json);
/* Prints text; does nothing with --json. */
void output_text(struct output *o, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The same for whole lines, which a terminal gets wrapped at its width. */
void output_wrapped(struct output *o, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints a text with several lines, whose values are escaped already; does nothing with --json. */
void output_lines(struct output *o, struct str lines);

/* Print a single value as "title value" (without the space if the title ends in a tab), or as a JSON member. */
void output_str(struct output *o, const char *title, const char *json, struct str value);
void output_i64(struct output *o, const char *title, const char *json, int64_t value);
void output_double(struct output *o, const char *title, const char *json, double value);

/* Prints a value that is JSON already: as a JSON member, or unchanged in text output. */
void output_raw(struct output *o, const char *json, struct str value);

void output_table(struct output *o, const char *json, const struct column *columns, size_t count);
/* Begins a table whose rows appear only in JSON. For text output, the command uses output_text. */
void output_rows(struct output *o, const char *json, const struct column *columns, size_t count);

/* Cell of a table. Print a row with output_cells(o, CELL(name), CELL(queue->id), CELL_DOUBLE(2, rate)). */
struct cell {
    struct jw_member value;
    int digits;
    bool is_json; /* whether `text` is JSON, which text output prints unchanged */
};
#define CELL(x)           ((struct cell){JW(NULL, x)})
#define CELL_DOUBLE(n, x) ((struct cell){JW_DOUBLE(NULL, x), .digits = (n)})
#define CELL_JSON(text)   ((struct cell){JW(NULL, text), .is_json = true})
#define CELL_UNKNOWN(o)   CELL_JSON((o)->json ? "null" : "-")
#define CELL_BOOL(x)      CELL_JSON((x) ? "true" : "false")
#define CELL_MS(ms)       ((ms) > 0 ? CELL(ms) : CELL_JSON("null")) /* time in ms since 1970; null if it is 0 */
#define output_cells(o, ...)                                                                                           \
    output_row(o, (const struct cell[]){__VA_ARGS__}, sizeof((const struct cell[]){__VA_ARGS__}) / sizeof(struct cell))
void output_row(struct output *o, const struct cell *cells, size_t n);
int output_table_end(struct output *o); /* returns 0, so that a command can return the result */

#endif
