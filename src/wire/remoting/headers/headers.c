/* Defines the tables for reading and writing headers, from the rows of the headers. */
#include "wire/remoting/schema.h"

#include "wire/remoting/headers/headers.def"

enum { IS_TEXT_STR = 1, IS_TEXT_BYTES = 0, IS_TEXT_I32 = 0, IS_TEXT_I64 = 0, IS_TEXT_BOOL = 0 };

#undef REM_FIELD
#undef REM_HEADER
#undef REM_HEADER_AS
#define REM_FIELD(type, member, wire, need, def) h->member = def;
#define REM_HEADER(hdr, ...)                                                                                           \
    static void hdr##_defaults(void *header)                                                                           \
    {                                                                                                                  \
        struct hdr *h = header;                                                                                        \
        __VA_ARGS__                                                                                                    \
    }                                                                                                                  \
    _Static_assert(sizeof(struct hdr) <= REM_HEADER_MAX, "raise REM_HEADER_MAX");
#define REM_HEADER_AS(hdr, as, ...)
#include "wire/remoting/headers/headers.def"

#undef REM_FIELD
#undef REM_HEADER
#undef REM_HEADER_AS
#define REM_FIELD(type, member, wire, need, def)                                                                       \
    {wire, sizeof(wire) - 1, REM_TYPE_##type, REM_##need, offsetof(rem_self_, member), IS_TEXT_##type},
#define REM_HEADER(hdr, ...) REM_HEADER_AS(hdr, hdr, __VA_ARGS__)
#define REM_HEADER_AS(hdr, as, ...)                                                                                    \
    static const struct rem_schema_field *hdr##_table(size_t *count)                                                   \
    {                                                                                                                  \
        typedef struct as rem_self_;                                                                                   \
        static const struct rem_schema_field table[] = {__VA_ARGS__};                                                  \
        *count = sizeof table / sizeof table[0];                                                                       \
        return table;                                                                                                  \
    }                                                                                                                  \
    struct rem_schema hdr##_schema = {                                                                                 \
        .name = #hdr, .table = hdr##_table, .defaults = as##_defaults, .size = sizeof(struct as)};
#include "wire/remoting/headers/headers.def"
