#include "serve/console/api/api.h"

#include "base/codec/base64.h"
#include "client/message/pull.h"
#include "message/attempts.h"
#include "message/first_time.h"
#include "message/unpack.h"

#include <strings.h>

bool api_is_text(struct str body)
{
    for (size_t i = 0; i < body.len; i++) {
        unsigned char c = (unsigned char)body.ptr[i];
        if (c < 0x20 && c != '\n' && c != '\r' && c != '\t')
            return false;
    }
    return str_not_utf8(body) < 0;
}

/* Writes the body as "text", or as "binary" in base64. Cuts long bodies. */
static void write_body(struct jw *w, const struct msg *m, size_t most)
{
    struct buf plain = {0}, base64 = {0};
    struct str body = m->body;
    if ((m->sys_flag & MSG_FLAG_COMPRESSED) && msg_unpack(m, API_UNPACKED_MAX, &plain) == INFLATE_OK)
        body = buf_str(&plain);
    jw_ki64(w, "size", (int64_t)body.len);
    bool text = api_is_text(body);
    if (body.len > most) {
        jw_kbool(w, "cut", true);
        body.len = most;
        while (text && body.len && ((unsigned char)body.ptr[body.len] & 0xC0) == 0x80)
            body.len--; /* do not cut within a character */
    }
    if (text) {
        jw_kstr(w, "text", body.len ? body : STR_LIT(""));
    } else {
        base64_add(&base64, body);
        jw_kstr(w, "binary", buf_str(&base64));
    }
    buf_free(&plain);
    buf_free(&base64);
}

static void write_properties(struct jw *w, struct str properties)
{
    struct str name, value;
    jw_kobject(w, "properties");
    while (msg_property_next(&properties, &name, &value)) {
        jw_key(w, name);
        jw_str(w, value);
    }
    jw_end_object(w);
}

void api_write_message(struct jw *w, const struct msg *m, struct str broker, size_t most)
{
    char id[MSG_ID_MAX], host[64];
    jw_begin_object(w);
    jw_members(w, JW("id", msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY))),
               JW("offsetId", str_make(id, msg_id_format(id, &m->store_host, m->physical_offset))),
               JW("topic", m->topic), JW("broker", broker), JW("queue", m->queue_id), JW("offset", m->queue_offset),
               JW("stored", msg_first_time(m)), JW("born", m->born_time),
               JW("from", str_make(host, msg_host_format(&m->born_host, host))),
               JW("attempts", dead_letter_attempts(m)));
    write_properties(w, m->properties);
    write_body(w, m, most);
    jw_end_object(w);
}
