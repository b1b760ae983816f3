#include "os/whole_input.h"

#include <errno.h>

enum { WHOLE_INPUT_MAX = 64 << 20 };

int whole_input_read(struct buf *out, FILE *stream, const char *name, struct err *err)
{
    char block[4096];
    while (!feof(stream)) {
        buf_add(out, block, fread(block, 1, sizeof block, stream));
        if (ferror(stream))
            return err_sys(err, errno, "cannot read %s", name);
        if (!buf_ok(out))
            return err_sys(err, ENOMEM, "cannot read %s", name);
        if (out->len > WHOLE_INPUT_MAX)
            return err_sys(err, EFBIG, "cannot read %s", name);
    }
    return 0;
}

int whole_input_load(struct buf *out, const char *path, struct err *err)
{
    FILE *stream = fopen(path, "re");
    if (stream == NULL)
        return err_sys(err, errno, "cannot read %s", path);
    int rc = whole_input_read(out, stream, path, err);
    fclose(stream);
    return rc;
}
