/* The discard journal of a file or another broker: what is merged stays in order, can be folded, and is read again. */
#include "broker/discard/discard_set.h"
#include "must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns the number of valid records. */
static size_t merge(struct discard_set *s, struct str text)
{
    struct arena a = {0};
    struct discard_record r;
    size_t n = 0;
    const struct json *json = json_parse(&a, text, NULL);
    must(discard_set_merge_folded(s, json, 1));
    JSON_EACH(one, json_get(json, "records"))
        if (discard_record_read(one, &r)) {
            struct buf sentence = {0};
            discard_record_describe(&r, &sentence);
            buf_free(&sentence);
            must(discard_set_merge(s, &r));
            n++;
        }
    arena_free(&a);
    return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct discard_set s = {0}, copy = {0};
    struct buf text = {0};
    merge(&s, str_make(data, size));
    must(discard_set_trim(&s, 4000, 1));
    for (size_t i = 1; i < s.count; i++)
        must(str_cmp(s.entries[i - 1]->record.what.topic, s.entries[i]->record.what.topic) <= 0);
    discard_set_write(&s, 0, &text);
    must(merge(&copy, buf_str(&text)) <= s.count);
    buf_free(&text);
    discard_set_free(&s);
    discard_set_free(&copy);
    return 0;
}
