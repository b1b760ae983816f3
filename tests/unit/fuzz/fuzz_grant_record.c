/* The body of a record of grants. Its head can be written and read again, and each entry lies within it. */
#include "broker/grant/grant_record.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str body = str_make(data, size);
    struct grant_head head, again;
    struct arena a = {0};
    struct buf out = {0};
    if (grant_head_read(&body, &a, &head)) {
        grant_head_write(&head, &out);
        struct str written = buf_str(&out);
        must(grant_head_read(&written, &a, &again) && again.from == head.from && again.is_last == head.is_last);
    }
    for (struct grant_entry e; grant_entry_next(&body, &e);)
        must(e.version >= 0 && e.key.len < e.line.len && e.line.ptr + e.line.len <= (const char *)data + size);
    buf_free(&out);
    arena_free(&a);
    return 0;
}
