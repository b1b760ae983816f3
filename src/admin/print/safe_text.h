/* Escapes untrusted text for a terminal. Thread-safe. */
#ifndef CROCKET_ADMIN_SAFE_TEXT_H
#define CROCKET_ADMIN_SAFE_TEXT_H

#include "base/buf.h"
#include <stdarg.h>
#include <stdio.h>

/* Adds the text. Invalid UTF-8 and control characters that are not in `allowed` become \xNN. */
void safe_text(struct buf *out, struct str text, const char *allowed);
/* Adds formatted text. Only the format itself can have line ends and tabs; the arguments are escaped. */
void safe_vformat(struct buf *out, const char *fmt, va_list ap) __attribute__((format(printf, 2, 0)));
/* fprintf, with the arguments escaped. */
void safe_print(FILE *to, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints a text that may have line ends and tabs. */
void safe_print_lines(FILE *to, struct str lines);
/* Adds JSON that a client has written, with the control characters in its strings escaped. */
void safe_json(struct buf *out, struct str json);

#endif
