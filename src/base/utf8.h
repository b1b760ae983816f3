/* UTF-8, as strict as JSON, protocol buffers and Prometheus want it: no overlong forms, no surrogates. Thread-safe. */
#ifndef CROCKET_BASE_UTF8_H
#define CROCKET_BASE_UTF8_H

#include "base/buf.h"

#define UTF8_REPLACEMENT "\xEF\xBF\xBD" /* U+FFFD */

/* Decodes the first character of a text that is not empty. Returns its length, or 0 if it is not well-formed. */
size_t utf8_decode(struct str s, uint32_t *cp);
/* Copies the text, with U+FFFD in place of each byte that is not UTF-8. Returns the new length; with NULL it only measures. */
size_t utf8_repair(char *to, struct str s);
/* Appends the text, repaired in the same way. */
void utf8_add_valid(struct buf *out, struct str s);

static inline bool is_utf8(struct str s)
{
    return str_not_utf8(s) < 0;
}

/* Terminals also obey U+0080 to U+009F. */
static inline bool utf8_is_control(uint32_t cp)
{
    return cp < 0x20 || (cp >= 0x7F && cp < 0xA0);
}

#endif
