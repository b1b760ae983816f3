#include "base/wrap.h"

#include "base/utf8.h"

/* Returns the bytes of the text that fit into *width columns, and sets that to what they take. */
static size_t fitting(struct str text, size_t *width)
{
    size_t used = 0, len = 0;
    while (len < text.len) {
        uint32_t cp;
        const size_t n = utf8_decode(str_skip(text, len), &cp);
        const bool is_wide = n && ((cp >= 0x2E80 && cp <= 0xD7A3) || (cp >= 0xFF00 && cp <= 0xFF60) || cp >= 0x1F300);
        if (used + 1 + is_wide > *width)
            break;
        used += 1u + is_wide;
        len += n ? n : 1;
    }
    *width = used;
    return len;
}

size_t text_columns(struct str text)
{
    size_t width = SIZE_MAX;
    fitting(text, &width);
    return width;
}

struct str text_start(struct str text, size_t width)
{
    return str_make(text.ptr, fitting(text, &width));
}

struct str wrap_line(struct str *rest, size_t width, enum long_words long_words)
{
    struct str line = text_start(*rest, width);
    const char *space = line.len < rest->len ? memrchr(line.ptr, ' ', line.len + 1) : NULL;
    if (line.len < rest->len && space == NULL && long_words == LONG_WORDS_STAY) {
        space = memchr(rest->ptr, ' ', rest->len);
        line = *rest;
    }
    if (space)
        line.len = (size_t)(space - line.ptr);
    *rest = str_skip(*rest, line.len + (space != NULL));
    return line;
}

void wrap_add(struct buf *out, struct str text, size_t indent, size_t width)
{
    for (bool is_first = true; text.len; is_first = false) {
        const struct str line = wrap_line(&text, width - indent, LONG_WORDS_STAY);
        buf_printf(out, "%*s%.*s\n", is_first ? 0 : (int)indent, "", STR_ARG(line));
    }
}
