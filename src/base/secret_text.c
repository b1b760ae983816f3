#include "base/secret_text.h"

#include "base/file_text.h"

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
    struct str text;
    if (file_text(bytes, source, &text, err))
        return -1;
    *out = secret_text_trim(text);
    return 0;
}
