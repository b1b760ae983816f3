#include "base/file_text.h"

#include <errno.h>

static int refuse(const char *source, const char *encoding, struct err *err)
{
    return err_set(err, EINVAL, "%s is %s: save it as UTF-8", source, encoding);
}

int file_text_of_rocketmq(struct str bytes, const char *source, struct str *out, struct err *err)
{
    /* A shell drops the zero bytes when it puts a file into a variable, so the byte order mark has to be enough. */
    if (str_starts(bytes, STR_LIT("\xFF\xFE\0\0")) || str_starts(bytes, STR_LIT("\0\0\xFE\xFF")))
        return refuse(source, "UTF-32", err);
    if (str_starts(bytes, STR_LIT("\xFF\xFE")) || str_starts(bytes, STR_LIT("\xFE\xFF")))
        return refuse(source, "UTF-16", err);
    if (bytes.len >= 2 && (bytes.ptr[0] == '\0' || bytes.ptr[1] == '\0'))
        return refuse(source, "UTF-16 or binary", err);
    *out = str_starts(bytes, STR_LIT("\xEF\xBB\xBF")) ? str_skip(bytes, 3) : bytes;
    return 0;
}

int file_text(struct str bytes, const char *source, struct str *out, struct err *err)
{
    struct str text;
    if (file_text_of_rocketmq(bytes, source, &text, err))
        return -1;
    if (str_find(text, STR_LIT("\0")) >= 0)
        return refuse(source, "UTF-16 or binary", err);
    if (text.len && str_not_utf8(text) >= 0)
        return refuse(source, "binary or in a code page such as Windows-1252 or GBK", err);
    *out = text;
    return 0;
}
