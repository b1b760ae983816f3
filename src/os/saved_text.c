#include "os/saved_text.h"

#include "base/file_text.h"

#include <errno.h>
#include <stdio.h>

enum { SAVED_TEXT_MOST = 16 << 20 };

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
    FILE *f = fopen(path, "rb");
    uint8_t part[4096];
    int failed = f == NULL;
    while (f && bytes.len <= SAVED_TEXT_MOST && !feof(f) && !ferror(f))
        buf_add(&bytes, part, fread(part, 1, sizeof part, f));
    if (failed || ferror(f))
        failed = err_sys(err, errno, "cannot read %s", path);
    else if (bytes.len > SAVED_TEXT_MOST)
        failed = err_set(err, 0, "%s is too large for a file of figures", path);
    if (f)
        fclose(f);
    if (!failed)
        failed = saved_text_add(out, buf_str(&bytes), path, err);
    buf_free(&bytes);
    return failed;
}
