/*
 * Reading takes one field after the other: a key gives its number and wire type, and the table says where the value is
 * stored. Lists grow in the arena. A field with an unknown number, or with another wire type than the table's, is
 * skipped.
 *
 * Writing follows the table and leaves out default values. Nested messages are preceded by their length, so a message
 * is written from its end to its beginning. Bytes that do not fit into the room are only counted: so a short message takes
 * one pass, into room on the stack, and for a long one that pass gives the size.
 */
#include "wire/grpc/protobuf.h"

#include "base/utf8.h"
#include <assert.h>
#include <stdlib.h>

enum wire_type { VARINT = 0, FIXED64 = 1, BYTES = 2, FIXED32 = 5 };
enum { VARINT_MAX = 10 };

/* Layout of every list member, whatever the type of its items. */
struct any_list {
    size_t n;
    void *at;
};

/* ---- reading ---- */

struct pb_reader {
    const uint8_t *at, *end;
    struct arena *arena;
};

static bool read_varint(struct pb_reader *r, uint64_t *out)
{
    uint64_t v = 0;
    for (unsigned shift = 0; r->at < r->end && shift < 7 * VARINT_MAX; shift += 7) {
        uint8_t b = *r->at++;
        v |= (uint64_t)(b & 0x7F) << shift;
        if (b < 0x80) {
            *out = v;
            return true;
        }
    }
    return false;
}

static bool read_bytes(struct pb_reader *r, struct str *out)
{
    uint64_t len;
    if (!read_varint(r, &len) || len > (size_t)(r->end - r->at))
        return false;
    *out = str_make(r->at, (size_t)len);
    r->at += len;
    return true;
}

static bool skip(struct pb_reader *r, unsigned wire)
{
    uint64_t number;
    struct str bytes;
    size_t len = wire == FIXED64 ? 8 : 4;
    if (wire == VARINT)
        return read_varint(r, &number);
    if (wire == BYTES)
        return read_bytes(r, &bytes);
    if ((wire != FIXED64 && wire != FIXED32) || len > (size_t)(r->end - r->at))
        return false;
    r->at += len;
    return true;
}

static unsigned wire_of(enum pb_kind kind)
{
    switch (kind) {
    case PB_I32:
    case PB_I64:
    case PB_BOOL:
    case PB_ENUM:
    case PB_OPT_I32:
    case PB_OPT_I64:
    case PB_OPT_BOOL:
    case PB_OPT_ENUM:
        return VARINT;
    case PB_FLOAT:
        return FIXED32;
    case PB_DOUBLE:
        return FIXED64;
    default:
        return BYTES;
    }
}

/* Returns the address of a new last element. The room for a list doubles, so n elements cost at most n copies. */
static void *one_more(struct pb_reader *r, void *member, size_t size)
{
    struct any_list l;
    memcpy(&l, member, sizeof l);
    if ((l.n & (l.n - 1)) == 0) {
        void *more = arena_alloc(r->arena, (l.n ? 2 * l.n : 1) * size);
        if (more == NULL)
            return NULL;
        if (l.n)
            memcpy(more, l.at, l.n * size);
        l.at = more;
    }
    void *last = (char *)l.at + l.n++ * size;
    memcpy(member, &l, sizeof l);
    return last;
}

static bool read_enums(struct pb_reader *r, void *member, struct str packed)
{
    struct pb_reader in = {(const uint8_t *)packed.ptr, (const uint8_t *)packed.ptr + packed.len, r->arena};
    while (in.at < in.end) {
        uint64_t v;
        int32_t *to = read_varint(&in, &v) ? one_more(r, member, sizeof *to) : NULL;
        if (to == NULL)
            return false;
        *to = (int32_t)v;
    }
    return true;
}

static bool read_message(struct pb_reader *r, const struct pb_field *f, void *member, struct str bytes)
{
    void *to = f->kind == PB_MSG ? arena_alloc(r->arena, f->type->size) : one_more(r, member, f->type->size);
    if (to == NULL || !pb_read(f->type, bytes, r->arena, to))
        return false;
    if (f->kind == PB_MSG)
        memcpy(member, &to, sizeof to);
    return true;
}

static bool read_text(struct pb_reader *r, const struct pb_field *f, void *member, struct str bytes)
{
    if (f->kind != PB_BYTES && str_not_utf8(bytes) >= 0)
        return false;
    struct str *to = f->kind == PB_STRS ? one_more(r, member, sizeof *to) : member;
    if (to)
        *to = bytes;
    return to != NULL;
}

static void set_number(const struct pb_field *f, void *member, uint64_t v)
{
    switch ((enum pb_kind)f->kind) {
    case PB_I64:
        *(int64_t *)member = (int64_t)v;
        break;
    case PB_BOOL:
        *(bool *)member = v != 0;
        break;
    case PB_OPT_I64:
        *(struct pb_number *)member = (struct pb_number){true, (int64_t)v};
        break;
    case PB_OPT_BOOL:
        *(struct pb_number *)member = (struct pb_number){true, v != 0};
        break;
    case PB_OPT_I32:
    case PB_OPT_ENUM:
        *(struct pb_number *)member = (struct pb_number){true, (int32_t)v};
        break;
    default:
        *(int32_t *)member = (int32_t)v;
    }
}

static bool read_field(struct pb_reader *r, const struct pb_field *f, void *member, unsigned wire)
{
    uint64_t number;
    struct str bytes;
    if (wire == VARINT) {
        if (!read_varint(r, &number))
            return false;
        set_number(f, member, number);
        return true;
    }
    if (wire == FIXED32 || wire == FIXED64) {
        size_t size = wire == FIXED32 ? 4 : 8;
        if ((size_t)(r->end - r->at) < size)
            return false;
        memcpy(member, r->at, size);
        r->at += size;
        return true;
    }
    if (!read_bytes(r, &bytes))
        return false;
    switch ((enum pb_kind)f->kind) {
    case PB_MSG:
    case PB_MSGS:
    case PB_MAP:
        return read_message(r, f, member, bytes);
    case PB_ENUMS:
        return read_enums(r, member, bytes);
    default:
        return read_text(r, f, member, bytes);
    }
}

/* Returns the field with this number. Fields usually come in order, so the search begins after the last one found. */
static const struct pb_field *find_field(const struct pb_type *t, size_t *near, uint64_t number)
{
    for (size_t i = 0; i < t->count; i++) {
        size_t at = *near + i < t->count ? *near + i : *near + i - t->count;
        if (t->fields[at].number == number) {
            *near = at;
            return &t->fields[at];
        }
    }
    return NULL;
}

bool pb_read(const struct pb_type *t, struct str bytes, struct arena *a, void *out)
{
    struct pb_reader r = {(const uint8_t *)bytes.ptr, (const uint8_t *)bytes.ptr + bytes.len, a};
    size_t near = 0;
    memset(out, 0, t->size);
    while (r.at < r.end) {
        uint64_t key;
        if (!read_varint(&r, &key) || key >> 3 == 0)
            return false;
        unsigned wire = key & 7;
        const struct pb_field *f = find_field(t, &near, key >> 3);
        /* A list of numbers can also be unpacked: one field for each number. */
        bool one = f && f->kind == PB_ENUMS && wire == VARINT;
        if (one) {
            const uint8_t *from = r.at;
            if (!skip(&r, wire) || !read_enums(&r, (char *)out + f->offset, str_make(from, (size_t)(r.at - from))))
                return false;
        } else if (f && wire_of(f->kind) == wire) {
            if (!read_field(&r, f, (char *)out + f->offset, wire))
                return false;
        } else if (!skip(&r, wire)) {
            return false;
        }
    }
    return true;
}

/* ---- writing ---- */

enum { SHORT_MESSAGE = 4096 };

struct pb_room {
    uint8_t *end;
    size_t size;
};

/* These functions write before the last `len` bytes of the room, and return the new length. */

static size_t write_bytes(struct pb_room room, size_t len, const void *bytes, size_t n)
{
    len += n;
    if (n && len <= room.size)
        memcpy(room.end - len, bytes, n);
    return len;
}

static size_t write_long_varint(struct pb_room room, size_t len, uint64_t v)
{
    len += (size_t)(9 * (63 - __builtin_clzll(v)) + 73) / 64;
    if (len > room.size)
        return len;
    uint8_t *at = room.end - len;
    for (; v >= 0x80; v >>= 7)
        *at++ = (uint8_t)(v | 0x80);
    *at = (uint8_t)v;
    return len;
}

static inline size_t write_varint(struct pb_room room, size_t len, uint64_t v)
{
    if (v >= 0x80)
        return write_long_varint(room, len, v);
    if (++len <= room.size)
        *(room.end - len) = (uint8_t)v;
    return len;
}

static inline size_t write_key(struct pb_room room, size_t len, const struct pb_field *f, unsigned wire)
{
    return write_varint(room, len, (uint64_t)f->number << 3 | wire);
}

static size_t write_number(struct pb_room room, size_t len, const struct pb_field *f, int64_t v)
{
    return write_key(room, write_varint(room, len, (uint64_t)v), f, VARINT);
}

/* Writes key and length before a value that has been written. behind: the length before that. */
static inline size_t write_head(struct pb_room room, size_t len, const struct pb_field *f, size_t behind)
{
    return write_key(room, write_varint(room, len, len - behind), f, BYTES);
}

/* Writes the text with U+FFFD in place of each byte that is not UTF-8. */
static size_t write_repaired(struct pb_room room, size_t len, struct str text)
{
    size_t n = utf8_repair(NULL, text);
    len += n;
    if (len <= room.size)
        utf8_repair((char *)room.end - len, text);
    return len;
}

/* A string must be UTF-8, whatever a message has stored: most parsers refuse the whole response otherwise. */
static size_t write_text(struct pb_room room, size_t len, const struct pb_field *f, struct str text)
{
    if (f->kind == PB_BYTES || is_utf8(text))
        return write_head(room, write_bytes(room, len, text.ptr, text.len), f, len);
    return write_head(room, write_repaired(room, len, text), f, len);
}

static size_t write_message(struct pb_room room, size_t len, const struct pb_type *t, const void *message);

static size_t write_list(struct pb_room room, size_t len, const struct pb_field *f, const void *member)
{
    size_t behind = len;
    struct any_list l;
    memcpy(&l, member, sizeof l);
    for (size_t i = l.n; i-- > 0;) {
        if (f->kind == PB_ENUMS)
            len = write_varint(room, len, (uint64_t)(int64_t)((const int32_t *)l.at)[i]);
        else if (f->kind == PB_STRS)
            len = write_text(room, len, f, ((const struct str *)l.at)[i]);
        else
            len = write_head(room, write_message(room, len, f->type, (const char *)l.at + i * f->type->size), f, len);
    }
    return f->kind == PB_ENUMS && l.n ? write_head(room, len, f, behind) : len;
}

static inline size_t write_field(struct pb_room room, size_t len, const struct pb_field *f, const void *member)
{
    const struct pb_number *optional = member;
    const struct str *text = member;
    const void *message;
    switch ((enum pb_kind)f->kind) {
    case PB_STR:
    case PB_BYTES:
        return text->len ? write_text(room, len, f, *text) : len;
    case PB_OPT_STR:
        return text->ptr ? write_text(room, len, f, *text) : len;
    case PB_I32:
    case PB_ENUM:
        return *(const int32_t *)member ? write_number(room, len, f, *(const int32_t *)member) : len;
    case PB_I64:
        return *(const int64_t *)member ? write_number(room, len, f, *(const int64_t *)member) : len;
    case PB_BOOL:
        return *(const bool *)member ? write_number(room, len, f, 1) : len;
    case PB_FLOAT:
        return *(const float *)member != 0 ? write_key(room, write_bytes(room, len, member, 4), f, FIXED32) : len;
    case PB_DOUBLE:
        return *(const double *)member != 0 ? write_key(room, write_bytes(room, len, member, 8), f, FIXED64) : len;
    case PB_OPT_I32:
    case PB_OPT_I64:
    case PB_OPT_BOOL:
    case PB_OPT_ENUM:
        return optional->has ? write_number(room, len, f, optional->value) : len;
    case PB_MSG:
        memcpy(&message, member, sizeof message);
        return message ? write_head(room, write_message(room, len, f->type, message), f, len) : len;
    default:
        return write_list(room, len, f, member);
    }
}

static size_t write_message(struct pb_room room, size_t len, const struct pb_type *t, const void *message)
{
    for (size_t i = t->count; i-- > 0;)
        len = write_field(room, len, &t->fields[i], (const char *)message + t->fields[i].offset);
    return len;
}

size_t pb_size(const struct pb_type *t, const void *message)
{
    return write_message((struct pb_room){0}, 0, t, message);
}

void pb_write(const struct pb_type *t, const void *message, struct buf *out)
{
    uint8_t stack[SHORT_MESSAGE];
    size_t size = write_message((struct pb_room){stack + sizeof stack, sizeof stack}, 0, t, message);
    if (size <= sizeof stack) {
        buf_add(out, stack + sizeof stack - size, size);
        return;
    }
    uint8_t *room = buf_extend(out, size);
    if (room == NULL)
        return;
    size_t written = write_message((struct pb_room){room + size, size}, 0, t, message);
    assert(written == size);
    (void)written;
}
