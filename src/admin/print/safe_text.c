#include "admin/print/safe_text.h"

#include "base/need.h"
#include "base/utf8.h"

#include <stdio.h>
#include <stdlib.h>

void safe_text(struct buf *out, struct str s, const char *allowed)
{
    while (s.len) {
        uint32_t cp;
        size_t n = utf8_decode(s, &cp);
        if (n && (!utf8_is_control(cp) || (n == 1 && s.ptr[0] && strchr(allowed, s.ptr[0]))))
            buf_add(out, s.ptr, n);
        else
            for (size_t i = 0; i < (n ? n : 1); i++)
                buf_printf(out, "\\x%02X", (unsigned)(uint8_t)s.ptr[i]);
        s = str_skip(s, n ? n : 1);
    }
}

/* The format is a checked one, or its copy with spaces. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
static struct str formatted(const char *fmt, va_list ap)
{
    char *text;
    va_list copy;
    va_copy(copy, ap);
    int n = vasprintf(&text, fmt, copy);
    va_end(copy);
    need_ok(n >= 0);
    return str_make(text, (size_t)n);
}
#pragma GCC diagnostic pop

/* Formats twice, the second time with spaces for the format's line ends and tabs. Where the two results differ, the
 * character is the format's own. */
void safe_vformat(struct buf *out, const char *fmt, va_list ap)
{
    char *spaced = need(strdup(fmt));
    for (char *at = spaced; (at = strpbrk(at, "\n\t"));)
        *at = ' ';
    struct str text = formatted(fmt, ap), other = formatted(spaced, ap);
    size_t from = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == other.ptr[i])
            continue;
        safe_text(out, str_make(text.ptr + from, i - from), "");
        buf_add_byte(out, (uint8_t)text.ptr[i]);
        from = i + 1;
    }
    safe_text(out, str_skip(text, from), "");
    free((void *)(uintptr_t)text.ptr);
    free((void *)(uintptr_t)other.ptr);
    free(spaced);
}

void safe_print(FILE *to, const char *fmt, ...)
{
    struct buf text = {0};
    va_list ap;
    va_start(ap, fmt);
    safe_vformat(&text, fmt, ap);
    va_end(ap);
    if (need_text(&text).len)
        fwrite(text.data, 1, text.len, to);
    buf_free(&text);
}

void safe_print_lines(FILE *to, struct str lines)
{
    struct buf text = {0};
    safe_text(&text, lines, "\n\t");
    if (need_text(&text).len)
        fwrite(text.data, 1, text.len, to);
    buf_free(&text);
}

void safe_json(struct buf *out, struct str s)
{
    while (s.len) {
        uint32_t cp;
        size_t n = utf8_decode(s, &cp);
        if (n == 0)
            buf_add_lit(out, UTF8_REPLACEMENT);
        else if (cp == '\r') /* white space, as strings have it escaped */
            buf_add_byte(out, ' ');
        else if (utf8_is_control(cp) && cp != '\n' && cp != '\t')
            buf_printf(out, "\\u%04X", (unsigned)cp);
        else
            buf_add(out, s.ptr, n);
        s = str_skip(s, n ? n : 1);
    }
}
