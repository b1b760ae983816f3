/*
 * Reads a user's name or secret from the content of a file, a variable or standard input. All readers call it, so that one
 * file gives the same secret everywhere.
 *
 * The text has to be UTF-8. Byte order marks, line breaks and spaces around it are not part of it. Other encodings are
 * refused, because a wrong guess would give a secret that nobody knows. Results are views of the input. Thread-safe.
 */
#ifndef CROCKET_BASE_SECRET_TEXT_H
#define CROCKET_BASE_SECRET_TEXT_H

#include "base/err.h"
#include "base/str.h"

/* source names the input in the error, such as a path or "the variable NAME". The error never shows the text. */
int secret_text(struct str bytes, const char *source, struct str *out, struct err *err);
/* Removes only what is around the text, without a check of its encoding. */
struct str secret_text_trim(struct str bytes);

#endif
