/* The file of deletions, and the body of a record: a table made of either can be written and read again. */
#include <stdlib.h>

#include "base/codec/crc.h"
#include "store/deletion_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void take_file(struct deletions *t, struct str data)
{
    struct buf file = {0};
    buf_add_str(&file, data);
    buf_add_be32(&file, crc32_ieee(data.ptr, data.len)); /* so that the entries are reached */
    (void)deletions_decode(t, buf_str(&file));
    buf_free(&file);
}

static void take_record(struct deletions *t, struct str body)
{
    const struct msg_view v = {.m = {.topic = STR_LIT(STORE_DELETIONS_TOPIC), .body = body, .physical_offset = 100}};
    struct store_deletion d;
    struct str rest;
    if (deletion_record_begin(&v, &d, &rest))
        while (deletion_record_next(&d, &rest))
            deletions_note(t, &d, true, true);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct deletions *t = deletions_new(), *again = deletions_new();
    struct buf out = {0};
    take_file(t, str_make(data, size));
    take_record(t, str_make(data, size));
    deletions_encode(t, &out);
    if (deletions_decode(again, buf_str(&out)) || again->topics.count != t->topics.count)
        abort();
    buf_free(&out);
    deletions_free(t);
    deletions_free(again);
    return 0;
}
