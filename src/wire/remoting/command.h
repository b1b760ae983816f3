/*
 * The remoting command: the frame of RocketMQ's TCP protocol and its header in both encodings, read without allocation.
 *
 *   totalLen i32 | type u8, headerLen u24 | header (JSON = 0, binary = 1) | body
 *
 * Decoding changes the given bytes in place (string escapes) and yields views into them; they live as long as the
 * bytes. Thread-safe.
 */
#ifndef CROCKET_WIRE_REMOTING_COMMAND_H
#define CROCKET_WIRE_REMOTING_COMMAND_H

#include "base/buf.h"
#include "wire/remoting/codes.h"

enum {
    REM_FLAG_RESPONSE = 1,
    REM_FLAG_ONEWAY = 2,
    REM_MAX_EXT = 256,                /* most header fields of a command */
    REM_FRAME_MAX = 16 * 1024 * 1024, /* largest frame, including the length word */
};

/* Header field in the responses of a name server that is cut off from its cluster. Another one may know better. */
#define REM_CUT_OFF "cutOff"

enum rem_serialize { REM_JSON = 0, REM_BINARY = 1 };

enum rem_language {
    REM_LANG_JAVA = 0,
    REM_LANG_CPP = 1,
    REM_LANG_GO = 9,
    REM_LANG_UNKNOWN = 255,
};

struct rem_field {
    struct str key;
    struct str value; /* null: JSON null, or an empty value of the binary header */
};

struct rem_command {
    int32_t code;
    int32_t version;
    int32_t opaque;
    int32_t flag;
    enum rem_serialize serialize;
    uint8_t language;
    bool has_ext;
    uint32_t n_ext;
    struct str remark;
    struct str relay; /* for which client a server sends the request (relay.h); null: for itself */
    struct str body;
    struct rem_field ext[REM_MAX_EXT];
};

enum rem_frame_status { REM_FRAME_OK, REM_FRAME_INCOMPLETE, REM_FRAME_BAD };

/* Reads the length from the first bytes of a stream: *total = length of the whole frame once 4 bytes are there (else
 * 4). */
enum rem_frame_status rem_frame_peek(const uint8_t *data, size_t len, size_t *total);
/* Decodes one whole frame of `total` bytes. Returns false if it is malformed, with the reason in *why. */
bool rem_decode(uint8_t *frame, size_t total, struct rem_command *out, const char **why);
bool rem_decode_json_header(char *text, size_t len, struct rem_command *out, const char **why);
bool rem_decode_binary_header(const uint8_t *data, size_t len, struct rem_command *out, const char **why);

/* Returns the value of a header field; null when absent. */
struct str rem_ext(const struct rem_command *c, const char *key);

/* Header field in the response to a send whose message is stored, but not confirmed by the disk or the replicas. */
#define REM_AT_RISK "atRisk"
#define REM_AT_RISK_TEXT                                                                                               \
    "the disk or the replicas have not confirmed the message in time, so it can still be lost: send it again"
static inline bool rem_is_at_risk(const struct rem_command *response)
{
    return response->code != RESP_SUCCESS && rem_ext(response, REM_AT_RISK).len;
}

/*
 * Writing a frame: begin, fields, header_end, body bytes, finish. Always a JSON header: every peer reads it.
 */
struct rem_frame {
    struct buf *out;
    size_t at; /* position in `out` where the frame begins */
    bool any;
};

void rem_frame_begin(struct rem_frame *f, struct buf *out, int32_t code);
void rem_frame_str(struct rem_frame *f, const char *key, struct str value); /* writes nothing if value is null */
/* Adds fields that are already written, as the text between the braces of extFields. */
void rem_frame_fields(struct rem_frame *f, struct str fields);
void rem_frame_i64(struct rem_frame *f, const char *key, int64_t value);
void rem_frame_bool(struct rem_frame *f, const char *key, bool value);
/* Adds all fields of a command that is forwarded. */
void rem_frame_fields_of(struct rem_frame *f, const struct rem_command *c);
/* Ends the header. remark: null for none. */
void rem_frame_header_end(struct rem_frame *f, int32_t flag, int32_t opaque, struct str remark);
/* Ends the header of a request that claims to come from a program in Java. */
void rem_frame_header_end_of_java(struct rem_frame *f, int32_t opaque);
/* Ends the header of a forwarded frame. version: library version of its original sender. */
void rem_frame_header_end_as(struct rem_frame *f, int32_t version, int32_t flag, int32_t opaque, struct str remark);
/* Ends the frame. The body is what was appended to out since header_end, plus more_body bytes that are sent
 * separately. */
void rem_frame_finish(struct rem_frame *f, size_t more_body);

/* Copy of a request, to send later. Free it with buf_free(&text). */
struct rem_copy {
    int32_t code;
    struct buf text;
    size_t fields, body; /* positions in `text` of the header fields and of the body */
};
/* Begins a copy in place of the current one. Write the header fields to f, then call rem_copy_end. */
void rem_copy_begin(struct rem_copy *r, struct rem_frame *f, int32_t code);
bool rem_copy_end(struct rem_copy *r, struct str body); /* returns false when out of memory; the copy is then empty */
bool rem_copy_of(struct rem_copy *r, const struct rem_command *c);
struct str rem_copy_fields(const struct rem_copy *r); /* returns the fields, for rem_frame_fields */
struct str rem_copy_body(const struct rem_copy *r);

#endif
