#include "wire/remoting/command.h"

enum rem_frame_status rem_frame_peek(const uint8_t *data, size_t len, size_t *total)
{
    if (len < 4) {
        *total = 4;
        return REM_FRAME_INCOMPLETE;
    }
    uint32_t rest = get_be32(data);
    if (rest < 4 || rest > REM_FRAME_MAX - 4)
        return REM_FRAME_BAD;
    *total = (size_t)rest + 4;
    if (len >= 8 && (data[4] > REM_BINARY || (get_be32(data + 4) & 0xFFFFFFu) > rest - 4))
        return REM_FRAME_BAD;
    return len < *total ? REM_FRAME_INCOMPLETE : REM_FRAME_OK;
}

bool rem_decode(uint8_t *frame, size_t total, struct rem_command *out, const char **why)
{
    if (total < 8) {
        *why = "frame shorter than 8 bytes";
        return false;
    }
    size_t header_len = get_be32(frame + 4) & 0xFFFFFFu;
    if (header_len > total - 8) {
        *why = "header longer than the frame";
        return false;
    }
    out->code = 0;
    out->version = 0;
    out->opaque = 0;
    out->flag = 0;
    out->language = REM_LANG_UNKNOWN;
    out->has_ext = false;
    out->n_ext = 0;
    out->remark = out->relay = STR_NULL;
    out->body = total - 8 > header_len ? str_make(frame + 8 + header_len, total - 8 - header_len) : STR_NULL;
    switch (frame[4]) {
    case REM_JSON:
        out->serialize = REM_JSON;
        return rem_decode_json_header((char *)frame + 8, header_len, out, why);
    case REM_BINARY:
        out->serialize = REM_BINARY;
        return rem_decode_binary_header(frame + 8, header_len, out, why);
    default:
        *why = "unknown serialize type";
        return false;
    }
}

struct str rem_ext(const struct rem_command *c, const char *key)
{
    struct str k = str_from(key);
    /* Search from the end, as the last of repeated keys wins. */
    for (uint32_t i = c->n_ext; i-- > 0;)
        if (str_eq(c->ext[i].key, k))
            return c->ext[i].value;
    return STR_NULL;
}

/* ---- copies ---- */

void rem_copy_begin(struct rem_copy *r, struct rem_frame *f, int32_t code)
{
    buf_clear(&r->text);
    r->code = code;
    rem_frame_begin(f, &r->text, code);
    r->fields = r->text.len;
}

bool rem_copy_end(struct rem_copy *r, struct str body)
{
    r->body = r->text.len;
    buf_add_str(&r->text, body);
    if (buf_ok(&r->text))
        return true;
    buf_free(&r->text);
    return false;
}

bool rem_copy_of(struct rem_copy *r, const struct rem_command *c)
{
    struct rem_frame f;
    rem_copy_begin(r, &f, c->code);
    rem_frame_fields_of(&f, c);
    return rem_copy_end(r, c->body);
}

struct str rem_copy_fields(const struct rem_copy *r)
{
    return str_make((const char *)r->text.data + r->fields, r->body - r->fields);
}

struct str rem_copy_body(const struct rem_copy *r)
{
    return str_skip(buf_str(&r->text), r->body);
}
