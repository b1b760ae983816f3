/* Text files that people have saved: UTF-8 (base/file_text.h) with any line ends. Thread-safe. */
#ifndef CROCKET_OS_SAVED_TEXT_H
#define CROCKET_OS_SAVED_TEXT_H

#include "base/buf.h"
#include "base/err.h"

/* Appends the text, with \n at the end of each line. source names the input in the error. */
int saved_text_add(struct buf *out, struct str bytes, const char *source, struct err *err);
/* Does the same for a file, which may be a pipe. */
int saved_text_load(struct buf *out, const char *path, struct err *err);

#endif
