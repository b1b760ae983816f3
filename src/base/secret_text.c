#include "base/secret_text.h"

#include <errno.h>
#include <string.h>

/* Returns the name of the encoding, or NULL for UTF-8. A shell drops the zero bytes when it puts a file into a variable,
 * so the byte order mark of UTF-16 has to be enough. */
static const char *other_encoding(struct str s)
{
    if (str_starts(s, STR_LIT("\xFF\xFE\0\0")) || str_starts(s, STR_LIT("\0\0\xFE\xFF")))
        return "UTF-32";
    if (str_starts(s, STR_LIT("\xFF\xFE")) || str_starts(s, STR_LIT("\xFE\xFF")))
        return "UTF-16";
    if (s.len && memchr(s.ptr, '\0', s.len))
        return "UTF-16 or binary";
    if (s.len && str_not_utf8(s) >= 0)
        return "binary or in a code page such as Windows-1252 or GBK";
    return NULL;
}

struct str secret_text_trim(struct str s)
{
    /* The byte order mark, and the non-breaking space of text that is copied from a web page. */
    const struct str hidden[] = {STR_LIT("\xEF\xBB\xBF"), STR_LIT("\xC2\xA0")};
    for (size_t before = 0; s.len != before;) {
        before = s.len;
        s = str_trim(s);
        for (size_t i = 0; i < sizeof hidden / sizeof hidden[0]; i++) {
            if (str_starts(s, hidden[i]))
                s = str_skip(s, hidden[i].len);
            if (str_ends(s, hidden[i]))
                s.len -= hidden[i].len;
        }
    }
    return s;
}

int secret_text(struct str bytes, const char *source, struct str *out, struct err *err)
{
    const char *encoding = other_encoding(bytes);
    if (encoding)
        return err_set(err, EINVAL, "%s is %s, but names and secrets must be UTF-8: save it as UTF-8", source,
                       encoding);
    *out = secret_text_trim(bytes);
    return 0;
}
