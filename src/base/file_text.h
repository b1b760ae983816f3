/*
 * Turns the bytes of a file of settings or credentials into text. Such a file is UTF-8, with or without a byte order mark.
 * Other encodings are refused, because a wrong guess would give names and secrets that nobody knows.
 *
 * `source` names the input in the error, which never shows the text. Results are views of the input. Thread-safe.
 */
#ifndef CROCKET_BASE_FILE_TEXT_H
#define CROCKET_BASE_FILE_TEXT_H

#include "base/err.h"
#include "base/str.h"

int file_text(struct str bytes, const char *source, struct str *out, struct err *err);
/* Also accepts a code page. RocketMQ's broker reads its files with comments in GBK, so they have to open here too. */
int file_text_of_rocketmq(struct str bytes, const char *source, struct str *out, struct err *err);

#endif
