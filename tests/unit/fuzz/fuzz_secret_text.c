/* A name or secret: what is accepted is UTF-8 within the input, and stays the same when an editor saves it again. */
#include "base/buf.h"
#include "base/secret_text.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str secret, again;
    struct buf saved = {0};
    struct err err = {0};
    if (secret_text(str_make(data, size), "the input", &secret, &err)) {
        if (err.code == 0)
            abort();
        return 0;
    }
    if (str_find(str_make(data, size), secret) < 0 || str_find(secret, STR_LIT("\0")) >= 0 || str_not_utf8(secret) >= 0)
        abort();
    buf_add_lit(&saved, "\xEF\xBB\xBF");
    buf_add_str(&saved, secret);
    buf_add_lit(&saved, "\r\n");
    if (secret_text(buf_str(&saved), "the copy", &again, &err) || !str_eq(secret, again))
        abort();
    buf_free(&saved);
    return 0;
}
