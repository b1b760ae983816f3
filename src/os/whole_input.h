/* Reads all of a file that a user has named, which may be a pipe or a device and so has no size. Thread-safe. */
#ifndef CROCKET_OS_WHOLE_INPUT_H
#define CROCKET_OS_WHOLE_INPUT_H

#include "base/buf.h"
#include "base/err.h"

#include <stdio.h>

/* Appends the rest of the stream, and refuses more than 64 MiB. name stands for the stream in the error. */
int whole_input_read(struct buf *out, FILE *stream, const char *name, struct err *err);
int whole_input_load(struct buf *out, const char *path, struct err *err);

#endif
