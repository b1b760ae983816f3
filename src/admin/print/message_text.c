#include "admin/print/message_text.h"

#include "admin/print/safe_text.h"
#include "admin/print/time_text.h"
#include "base/codec/base64.h"
#include "base/utf8.h"
#include "message/failure_reason.h"
#include "message/unpack.h"

#include <inttypes.h>

enum { BODY_MAX = 64 << 20 };

struct str message_id(const struct msg_view *v, char buffer[56])
{
    struct str id = msg_property(v->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    if (!str_is_null(id))
        return id;
    return str_make(buffer, msg_id_format(buffer, &v->m.store_host, v->m.physical_offset));
}

struct str message_body(const struct msg_view *v, struct buf *plain, const char **packed)
{
    static const char *const kinds[] = {
        [MSG_ZLIB_OF_OLD] = "ZLIB", [MSG_LZ4] = "LZ4", [MSG_ZSTD] = "ZSTD", [MSG_ZLIB] = "ZLIB"};
    size_t kind = (size_t)msg_compression(v->m.sys_flag);
    *packed = NULL;
    if (!(v->m.sys_flag & MSG_FLAG_COMPRESSED))
        return v->m.body;
    if (msg_unpack(&v->m, BODY_MAX, plain) == INFLATE_OK)
        return buf_str(plain);
    *packed = kind < sizeof kinds / sizeof kinds[0] ? kinds[kind] : "an unknown method";
    return v->m.body;
}

void message_body_text(struct buf *out, const struct msg_view *v)
{
    struct buf plain = {0};
    const char *packed;
    struct str body = message_body(v, &plain, &packed);
    if (packed && !is_utf8(body))
        buf_printf(out, "[%zu bytes packed with %s, which cannot be unpacked here]", body.len, packed);
    else
        safe_text(out, body, "\t\n");
    buf_free(&plain);
}

void message_brief_text(struct buf *out, const struct msg_view *v)
{
    struct str tag = msg_property(v->m.properties, STR_LIT(MSG_PROP_TAGS));
    struct str keys = msg_property(v->m.properties, STR_LIT(MSG_PROP_KEYS));
    struct str failure = failure_reason_of(v->m.properties);
    if (!str_is_null(tag))
        buf_add_lit(out, "  tag=");
    safe_text(out, tag, "");
    if (!str_is_null(keys))
        buf_add_lit(out, "  keys=");
    safe_text(out, keys, "");
    if (failure.len) {
        buf_add_lit(out, "  failure=[");
        safe_text(out, failure, "");
        buf_add_lit(out, "]");
    }
    buf_add_lit(out, "  ");
    message_body_text(out, v);
}

void message_properties_text(struct buf *out, struct str properties)
{
    struct str rest = properties, name, value;
    const char *between = "";
    buf_add_lit(out, "{");
    while (msg_property_next(&rest, &name, &value)) {
        buf_add_str(out, str_from(between));
        safe_text(out, name, "");
        buf_add_lit(out, "=");
        safe_text(out, value, "");
        between = ", ";
    }
    buf_add_lit(out, "}");
}

void message_line_text(struct buf *out, const struct msg_view *v, struct str broker_name)
{
    char offset_id[56], born[64], stored[64];
    msg_host_format(&v->m.born_host, born);
    msg_host_format(&v->m.store_host, stored);
    buf_printf(out,
               "MessageExt [brokerName=%.*s, queueId=%d, storeSize=%u, queueOffset=%" PRId64
               ", sysFlag=%d, bornTimestamp=%" PRId64 ", bornHost=/%s, storeTimestamp=%" PRId64
               ", storeHost=/%s, msgId=%.*s, commitLogOffset=%" PRId64
               ", bodyCRC=%u, reconsumeTimes=%d, preparedTransactionOffset=%" PRId64 ", toString()=Message{topic='%.*s'"
               ", flag=%d, properties=",
               STR_ARG(broker_name), v->m.queue_id, v->size, v->m.queue_offset, v->m.sys_flag, v->m.born_time, born,
               v->m.store_time, stored, (int)msg_id_format(offset_id, &v->m.store_host, v->m.physical_offset),
               offset_id, v->m.physical_offset, v->body_crc, v->m.reconsume_times, v->m.prepared_transaction_offset,
               STR_ARG(v->m.topic), v->m.flag);
    message_properties_text(out, v->m.properties);
    buf_add_lit(out, "}]");
}

static void print_text(struct buf *out, const char *title, struct str value)
{
    buf_printf(out, "%-20s ", title);
    safe_text(out, value, "");
    buf_add_lit(out, "\n");
}

static void print_number(struct buf *out, const char *title, int64_t value)
{
    buf_printf(out, "%-20s %" PRId64 "\n", title, value);
}

static void print_list(struct buf *out, const char *title, struct str value)
{
    buf_printf(out, "%-20s [", title);
    safe_text(out, str_is_null(value) ? STR_LIT("null") : value, "");
    buf_add_lit(out, "]\n");
}

void message_print(struct buf *out, const struct msg_view *v)
{
    char id[56], host[64], time[TIME_TEXT];
    print_text(out, "OffsetID:", str_make(id, msg_id_format(id, &v->m.store_host, v->m.physical_offset)));
    print_text(out, "Topic:", v->m.topic);
    print_list(out, "Tags:", msg_property(v->m.properties, STR_LIT(MSG_PROP_TAGS)));
    print_list(out, "Keys:", msg_property(v->m.properties, STR_LIT(MSG_PROP_KEYS)));
    print_number(out, "Queue ID:", v->m.queue_id);
    print_number(out, "Queue Offset:", v->m.queue_offset);
    print_number(out, "CommitLog Offset:", v->m.physical_offset);
    print_number(out, "Reconsume Times:", v->m.reconsume_times);
    print_text(out, "Born Timestamp:", str_from(time_text_ms(v->m.born_time, time)));
    print_text(out, "Store Timestamp:", str_from(time_text_ms(v->m.store_time, time)));
    msg_host_format(&v->m.born_host, host);
    print_text(out, "Born Host:", str_from(host));
    msg_host_format(&v->m.store_host, host);
    print_text(out, "Store Host:", str_from(host));
    print_number(out, "System Flag:", v->m.sys_flag);
    buf_printf(out, "%-20s ", "Properties:");
    message_properties_text(out, v->m.properties);
    buf_printf(out, "\n%-20s ", "Message Body:");
    message_body_text(out, v);
    buf_add_lit(out, "\n");
}

void message_json(struct jw *w, const struct msg_view *v, struct str broker_name)
{
    char id[56], host[64];
    struct str rest = v->m.properties, name, value;
    struct buf plain = {0}, coded = {0};
    const char *packed;
    struct str body = message_body(v, &plain, &packed);
    jw_begin_object(w);
    jw_members(w, JW("topic", v->m.topic), JW("brokerName", broker_name), JW("queueId", v->m.queue_id),
               JW("queueOffset", v->m.queue_offset), JW("msgId", message_id(v, id)),
               JW("offsetMsgId", str_make(id, msg_id_format(id, &v->m.store_host, v->m.physical_offset))),
               JW("commitLogOffset", v->m.physical_offset), JW("bornTimestamp", v->m.born_time),
               JW("storeTimestamp", v->m.store_time));
    msg_host_format(&v->m.born_host, host);
    jw_kstr(w, "bornHost", str_from(host));
    msg_host_format(&v->m.store_host, host);
    jw_members(w, JW("storeHost", host), JW("reconsumeTimes", v->m.reconsume_times), JW("sysFlag", v->m.sys_flag),
               JW("flag", v->m.flag));
    jw_kobject(w, "properties");
    while (msg_property_next(&rest, &name, &value)) {
        jw_key(w, name);
        jw_str(w, value);
    }
    jw_end_object(w);
    if (!is_utf8(v->m.properties)) { /* the object above cannot have these bytes */
        struct str own = msg_properties_own(v->m.properties);
        for (size_t i = 0; i < own.len; i++)
            buf_printf(&coded, "%02x", (unsigned char)own.ptr[i]);
        jw_kstr(w, "propertiesHex", buf_str(&coded));
        buf_clear(&coded);
    }
    if (packed)
        jw_kstr(w, "packed", str_from(packed));
    if (is_utf8(body)) {
        jw_kstr(w, "body", body);
    } else {
        base64_add(&coded, body);
        jw_kstr(w, "bodyBase64", buf_str(&coded));
    }
    jw_end_object(w);
    buf_free(&plain);
    buf_free(&coded);
}
