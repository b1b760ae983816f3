/* The footer of a part with any content: what is accepted can be searched, and written again it is the same. */
#include "base/codec/crc.h"
#include "tier/part.h"
#include "unit/fuzz/must.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void use(const struct part_footer *f)
{
    uint32_t from, to;
    for (uint32_t i = 0; i < f->n_queues; i++) {
        const struct part_queue *q = &f->queues[i];
        for (int64_t offset = q->first; offset < q->next && offset < q->first + 20; offset++) {
            uint32_t piece = part_piece_of(q, offset);
            must(piece < q->n_marks && q->marks[piece].offset <= offset);
            must(part_piece_end(q, piece) > q->marks[piece].at && part_piece_end(q, piece) <= f->bytes);
        }
    }
    for (uint32_t wanted = 0; wanted < 10; wanted++)
        must(!part_find_run(f->key_fences, f->keys, wanted, &from, &to) || to <= f->keys);
}

/* The tail belongs to the bytes in front of it, or nothing would be read. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf all = {0}, again = {0};
    struct part_footer f;
    struct err err;
    buf_add(&all, data, size);
    buf_add_be32(&all, (uint32_t)size);
    buf_add_be32(&all, crc32_ieee(data, size));
    buf_add_lit(&all, "CrocketP");
    if (part_footer_read(&f, buf_str(&all), &err) == 0) {
        use(&f);
        part_footer_write(&again, &f);
        must(str_eq(buf_str(&again), buf_str(&all)));
        part_footer_free(&f);
    }
    buf_free(&all);
    buf_free(&again);
    return 0;
}
