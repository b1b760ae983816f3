#include "message/inner_batch.h"

#include "base/codec/crc.h"
#include "message/multi_dispatch.h"
#include "message/unpack.h"
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    ID_PROPERTY_SIZE = sizeof MSG_PROP_UNIQ_KEY + 32 + 1,
    BATCH_FLAGS = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP
};

#define NAME(text)                                                                                                     \
    {                                                                                                                  \
        text, sizeof text - 1                                                                                          \
    }

/* The first PLACE_NAMES say where a record is stored. A message must not claim that for itself: nobody has checked whether
 * its producer may write there. The others describe only the batch. */
static const struct str of_record[] = {
    NAME(MSG_PROP_INNER_NUM),    NAME(MSG_PROP_INNER_BASE), NAME(MSG_PROP_MULTI_DISPATCH),
    NAME(MSG_PROP_MULTI_OFFSET), NAME(MSG_PROP_UNIQ_KEY),   NAME(MSG_PROP_WAIT),
};
enum { PLACE_NAMES = 4, RECORD_NAMES = sizeof of_record / sizeof of_record[0] };

static bool count_of(const struct msg *record, int32_t *count)
{
    return str_to_i32(msg_property(record->properties, STR_LIT(MSG_PROP_INNER_NUM)), count) && *count > 0 &&
           *count <= MSG_INNER_MAX;
}

static enum inner_result decompress(const struct msg *record, size_t max_bytes, struct buf *out)
{
    static const enum inner_result results[] = {
        [INFLATE_OK] = INNER_OK,
        [INFLATE_DAMAGED] = INNER_MALFORMED,
        [INFLATE_TOO_LARGE] = INNER_TOO_LARGE,
        [INFLATE_NO_MEMORY] = INNER_NO_MEMORY,
        [INFLATE_NOT_BUILT] = INNER_UNSUPPORTED,
    };
    return results[msg_unpack(record, max_bytes, out)];
}

/* Returns whether there are exactly `count` entries. starts may be NULL. *longest: the most bytes of properties. */
static bool find_entries(struct str entries, int32_t count, uint32_t *starts, size_t *longest)
{
    struct str rest = entries;
    struct msg_batch_entry e;
    bool bad;
    *longest = 0;
    for (int32_t i = 0; i < count; i++) {
        if (starts)
            starts[i] = (uint32_t)(entries.len - rest.len);
        if (!msg_batch_next(&rest, &e, &bad))
            return false;
        if (e.properties.len > *longest)
            *longest = e.properties.len;
    }
    return rest.len == 0;
}

enum inner_result inner_batch_check(const struct msg *record, size_t max_bytes, size_t *longest)
{
    const bool is_compressed = record->sys_flag & MSG_FLAG_COMPRESSED;
    struct buf plain = {0};
    int32_t count;
    *longest = 0;
    if (!count_of(record, &count))
        return INNER_MALFORMED;
    enum inner_result result = is_compressed ? decompress(record, max_bytes, &plain) : INNER_OK;
    if (result == INNER_OK && !find_entries(is_compressed ? buf_str(&plain) : record->body, count, NULL, longest))
        result = INNER_MALFORMED;
    *longest += 1 + ID_PROPERTY_SIZE + record->properties.len + 1; /* both lists may lack their last separator */
    buf_free(&plain);
    return result;
}

static bool list_hidden(struct inner_batch *b)
{
    struct str name, value;
    size_t n = PLACE_NAMES;
    for (struct str rest = buf_str(&b->common); msg_property_next(&rest, &name, &value);)
        n++;
    if ((b->hidden = malloc(n * sizeof *b->hidden)) == NULL)
        return false;
    memcpy(b->hidden, of_record, PLACE_NAMES * sizeof *b->hidden);
    b->hidden_count = PLACE_NAMES;
    for (struct str rest = buf_str(&b->common); b->hidden_count < n && msg_property_next(&rest, &name, &value);)
        b->hidden[b->hidden_count++] = name;
    return true;
}

static enum inner_result fill(const struct msg *record, size_t max_bytes, struct inner_batch *b)
{
    size_t longest;
    if (!count_of(record, &b->count))
        return INNER_MALFORMED;
    enum inner_result result = INNER_OK;
    if (record->sys_flag & MSG_FLAG_COMPRESSED)
        result = decompress(record, max_bytes, &b->entries);
    else
        buf_add_str(&b->entries, record->body);
    if (result != INNER_OK)
        return result;
    msg_properties_without(&b->common, record->properties, of_record, RECORD_NAMES);
    b->starts = malloc((size_t)b->count * sizeof *b->starts);
    if (b->starts == NULL || !buf_ok(&b->entries) || !buf_ok(&b->common) || !list_hidden(b))
        return INNER_NO_MEMORY;
    return find_entries(buf_str(&b->entries), b->count, b->starts, &longest) ? INNER_OK : INNER_MALFORMED;
}

enum inner_result inner_batch_open(const struct msg *record, size_t max_bytes, struct inner_batch *out)
{
    *out = (struct inner_batch){0};
    enum inner_result result = fill(record, max_bytes, out);
    if (result != INNER_OK)
        inner_batch_free(out);
    return result;
}

void inner_batch_free(struct inner_batch *b)
{
    buf_free(&b->entries);
    buf_free(&b->common);
    free(b->hidden);
    free(b->starts);
    *b = (struct inner_batch){0};
}

/* For a message to which its producer has given no id. Every replica and every read has to find the same one. */
static void add_id(struct buf *properties, const struct msg *record, int32_t index)
{
    struct str batch_id = msg_property(record->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    uint32_t of_batch = batch_id.len ? crc32_ieee(batch_id.ptr, batch_id.len) : 0;
    buf_printf(properties, MSG_PROP_UNIQ_KEY "\1%08" PRIX32 "%016" PRIX64 "%08" PRIX32 "\2", of_batch,
               (uint64_t)record->physical_offset, (uint32_t)index);
}

bool inner_batch_message(const struct inner_batch *b, const struct msg *record, int32_t index, struct buf *properties,
                         struct msg *out)
{
    assert(index >= 0 && index < b->count);
    struct str rest = str_skip(buf_str(&b->entries), b->starts[index]);
    struct msg_batch_entry e = {0};
    bool bad;
    [[maybe_unused]] bool found = msg_batch_next(&rest, &e, &bad);
    assert(found);
    buf_clear(properties);
    /* Only a batch that another program has stored can lack the room for the additions. */
    const bool has_room = e.properties.len + 1 + ID_PROPERTY_SIZE + b->common.len <= MSG_PROPERTIES_MAX;
    msg_properties_without(properties, e.properties, b->hidden, has_room ? b->hidden_count : PLACE_NAMES);
    if (properties->len + ID_PROPERTY_SIZE <= MSG_PROPERTIES_MAX &&
        str_is_null(msg_property(e.properties, STR_LIT(MSG_PROP_UNIQ_KEY))))
        add_id(properties, record, index);
    if (has_room)
        buf_add_str(properties, buf_str(&b->common));
    if (properties->len > MSG_PROPERTIES_MAX)
        properties->len = MSG_PROPERTIES_MAX; /* drops only the last separator, which is optional */
    *out = *record;
    out->sys_flag &= ~(BATCH_FLAGS | MSG_COMPRESSION_BITS);
    out->queue_offset += index;
    out->flag = e.flag;
    out->body = e.body;
    out->properties = buf_str(properties);
    return buf_ok(properties);
}

bool inner_batch_as_one(const struct msg *record, struct buf *properties, struct msg *out)
{
    buf_clear(properties);
    msg_properties_without(properties, record->properties, of_record, PLACE_NAMES);
    if (properties->len > MSG_PROPERTIES_MAX)
        properties->len = MSG_PROPERTIES_MAX;
    *out = *record;
    out->sys_flag &= ~BATCH_FLAGS;
    out->properties = buf_str(properties);
    return buf_ok(properties);
}
