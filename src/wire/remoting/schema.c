/*
 * Decodes and writes headers. A small hash table maps the name of a field to its member in the struct, so decoding
 * reads each field of the command once, in any order.
 */
#include "wire/remoting/schema.h"

#include <assert.h>
#include <pthread.h>

static inline unsigned slot_of(const char *name, size_t len)
{
    unsigned first = (unsigned char)name[0], last = (unsigned char)name[len - 1];
    return (first + 7 * last + 13 * (unsigned)len) % REM_SCHEMA_SLOTS;
}

static void build_lookup(struct rem_schema *s)
{
    s->fields = s->table(&s->count);
    assert(s->count < REM_SCHEMA_SLOTS / 2);
    for (size_t i = 0; i < s->count; i++) {
        unsigned at = slot_of(s->fields[i].name, s->fields[i].name_len);
        while (s->slot[at])
            at = (at + 1) % REM_SCHEMA_SLOTS;
        s->slot[at] = (uint8_t)(i + 1);
    }
}

void rem_schema_ready(struct rem_schema *s)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* the brokers of a machine open at the same time */
    pthread_mutex_lock(&lock);
    if (s->fields == NULL)
        build_lookup(s);
    pthread_mutex_unlock(&lock);
}

struct rem_schema rem_schema_ready_copy(const struct rem_schema *s)
{
    struct rem_schema copy = {s->name, s->table, s->defaults, s->size};
    build_lookup(&copy);
    return copy;
}

static inline const struct rem_schema_field *find_field(const struct rem_schema *s, struct str key)
{
    if (key.len == 0)
        return NULL;
    for (unsigned at = slot_of(key.ptr, key.len); s->slot[at]; at = (at + 1) % REM_SCHEMA_SLOTS) {
        const struct rem_schema_field *f = &s->fields[s->slot[at] - 1];
        if (f->name_len == key.len && f->name[0] == key.ptr[0] &&
            (key.len == 1 || memcmp(f->name, key.ptr, key.len) == 0))
            return f;
    }
    return NULL;
}

static bool set_field(const struct rem_schema_field *f, struct str value, void *member)
{
    switch ((enum rem_type)f->type) {
    case REM_TYPE_STR:
        *(struct str *)member = value;
        return true;
    case REM_TYPE_I32:
        return str_to_i32(value, member);
    case REM_TYPE_I64:
        return str_to_i64(value, member);
    case REM_TYPE_BOOL:
        *(bool *)member = value.len == 4 && (value.ptr[0] | 32) == 't' && str_ieq(value, STR_LIT("true"));
        return true;
    }
    return false;
}

bool rem_schema_decode(const struct rem_schema *s, const struct rem_command *c, void *header, const char **bad)
{
    uint64_t seen = 0;
    s->defaults(header);
    for (uint32_t i = 0; i < c->n_ext; i++) {
        const struct rem_schema_field *f = find_field(s, c->ext[i].key);
        if (f == NULL || str_is_null(c->ext[i].value))
            continue;
        /* If a field is there twice, the last one counts, as in Java. */
        uint64_t bit = UINT64_C(1) << (f - s->fields);
        seen = set_field(f, c->ext[i].value, (char *)header + f->offset) ? seen | bit : seen & ~bit;
    }
    for (size_t i = 0; i < s->count; i++) {
        if (s->fields[i].required && !(seen >> i & 1)) {
            *bad = s->fields[i].name;
            return false;
        }
    }
    return true;
}

const char *rem_schema_not_utf8(const struct rem_schema *s, const void *header)
{
    for (const struct rem_schema_field *f = s->fields; f < s->fields + s->count; f++) {
        const void *member = (const char *)header + f->offset;
        if (f->is_text && str_not_utf8(*(const struct str *)member) >= 0)
            return f->name;
    }
    return NULL;
}

/* Returns whether an optional number is absent: it equals its default, and that is below 0. */
static bool is_absent(const struct rem_schema *s, const struct rem_schema_field *field, int64_t value)
{
    _Alignas(max_align_t) char defaults[REM_HEADER_MAX];
    if (value >= 0 || field->required)
        return false;
    s->defaults(defaults);
    const void *member = defaults + field->offset;
    return value == (field->type == REM_TYPE_I32 ? *(const int32_t *)member : *(const int64_t *)member);
}

void rem_schema_write(const struct rem_schema *s, const void *header, struct rem_frame *f)
{
    /* Read the table, not s->fields, which only rem_schema_ready sets: it is not called for schemas of answers. */
    size_t count;
    const struct rem_schema_field *fields = s->table(&count);
    for (size_t i = 0; i < count; i++) {
        const struct rem_schema_field *field = &fields[i];
        const void *member = (const char *)header + field->offset;
        int64_t number;
        switch ((enum rem_type)field->type) {
        case REM_TYPE_STR:
            rem_frame_str(f, field->name, *(const struct str *)member);
            break;
        case REM_TYPE_I32:
        case REM_TYPE_I64:
            number = field->type == REM_TYPE_I32 ? *(const int32_t *)member : *(const int64_t *)member;
            if (!is_absent(s, field, number))
                rem_frame_i64(f, field->name, number);
            break;
        case REM_TYPE_BOOL:
            rem_frame_bool(f, field->name, *(const bool *)member);
            break;
        }
    }
}
