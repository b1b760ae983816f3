/*
 * Header schemas: a row with fields gives a struct, a table that fills it from the header fields of a command, and a
 * table that writes it. String members are views into the command; absent fields get the default of the row. Schemas
 * are static; rem_schema_ready builds a schema's lookup once (before the loops run). Decoding is thread-safe.
 *
 *   REM_HEADER(pull_req,                                               in headers_*.def: struct pull_req, pull_req_schema
 *       REM_FIELD(STR, consumer_group, "consumerGroup", REQUIRED, STR_NULL)
 *       REM_FIELD(I32, queue_id, "queueId", REQUIRED, 0))
 *   REM_HEADER_AS(pull_req_v2, pull_req, ...)                          other names for the fields of the same struct
 */
#ifndef CROCKET_WIRE_REMOTING_SCHEMA_H
#define CROCKET_WIRE_REMOTING_SCHEMA_H

#include "wire/remoting/command.h"

enum rem_type { REM_TYPE_STR, REM_TYPE_I32, REM_TYPE_I64, REM_TYPE_BOOL };
/* A string that need not be UTF-8: properties of messages, and what is compared with them. */
#define REM_TYPE_BYTES REM_TYPE_STR
enum { REM_OPTIONAL = 0, REM_REQUIRED = 1 };

struct rem_schema_field {
    const char *name;
    uint8_t name_len;
    uint8_t type;
    uint8_t required;
    uint16_t offset;
    bool is_text; /* has to be UTF-8 */
};

enum { REM_SCHEMA_SLOTS = 64, REM_HEADER_MAX = 1024 /* size of the largest header struct, in bytes */ };

struct rem_schema {
    const char *name;
    const struct rem_schema_field *(*table)(size_t *count);
    void (*defaults)(void *header);
    size_t size;
    const struct rem_schema_field *fields;
    size_t count;
    uint8_t slot[REM_SCHEMA_SLOTS]; /* 1 + index of a field, by hash of its name; 0 empty */
};

#define REM_C_STR   struct str
#define REM_C_BYTES struct str
#define REM_C_I32   int32_t
#define REM_C_I64   int64_t
#define REM_C_BOOL  bool

/* The rows of the .def files declare structs here; headers.c turns the same rows into tables. */
#define REM_FIELD(type, member, wire, need, def) REM_C_##type member;
#define REM_HEADER(hdr, ...)                                                                                           \
    struct hdr {                                                                                                       \
        __VA_ARGS__                                                                                                    \
    };                                                                                                                 \
    extern struct rem_schema hdr##_schema;
#define REM_HEADER_AS(hdr, as, ...) extern struct rem_schema hdr##_schema;

void rem_schema_ready(struct rem_schema *s);
struct rem_schema rem_schema_ready_copy(const struct rem_schema *s); /* for one caller; takes no lock */
/* Fills header (s->size bytes). Returns false if a required field is missing or malformed, with its name in *bad. A
 * malformed optional number or boolean keeps its default, as in Java. */
bool rem_schema_decode(const struct rem_schema *s, const struct rem_command *c, void *header, const char **bad);
/* Returns the name of a field of the decoded header that is not UTF-8, though it has to be; NULL if there is none. */
const char *rem_schema_not_utf8(const struct rem_schema *s, const void *header);
/* Writes the header fields. Absent ones are left out: null strings, and optional numbers below 0 that equal their
 * default. */
void rem_schema_write(const struct rem_schema *s, const void *header, struct rem_frame *f);

#endif
