#include "os/saved_text.h"

#include "base/file_text.h"
#include "os/whole_input.h"

#include <errno.h>

int saved_text_add(struct buf *out, struct str bytes, const char *source, struct err *err)
{
    struct str text;
    if (file_text(bytes, source, &text, err))
        return -1;
    for (size_t i = 0; i < text.len; i++)
        if (!str_starts(str_skip(text, i), STR_LIT("\r\n")))
            buf_add_byte(out, text.ptr[i] == '\r' ? '\n' : (uint8_t)text.ptr[i]);
    return buf_ok(out) ? 0 : err_set(err, ENOMEM, "out of memory for %s", source);
}

int saved_text_load(struct buf *out, const char *path, struct err *err)
{
    struct buf bytes = {0};
    int failed = whole_input_load(&bytes, path, err);
    if (!failed)
        failed = saved_text_add(out, buf_str(&bytes), path, err);
    buf_free(&bytes);
    return failed;
}
