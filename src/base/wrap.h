/* Fits text into the columns of a terminal. Chinese, Japanese, Korean and emoji take two columns each. Thread-safe. */
#ifndef CROCKET_BASE_WRAP_H
#define CROCKET_BASE_WRAP_H

#include "base/buf.h"

size_t text_columns(struct str text);
struct str text_start(struct str text, size_t width); /* returns as much of it as fits */

enum long_words { LONG_WORDS_STAY, LONG_WORDS_BREAK };
/* Takes from the front of *rest the words that fit into a line. If not even the first one fits, `long_words` decides. */
struct str wrap_line(struct str *rest, size_t width, enum long_words long_words);
/* Appends the text as lines of at most `width` columns. The caller has begun the first line, and the others are indented. */
void wrap_add(struct buf *out, struct str text, size_t indent, size_t width);

#endif
