/*
 * An export has the body as it is stored, as text or in hex. "crocket tail" has it decompressed unless it says "packed", as
 * text or in Base64; its sysFlag is still that of the stored record.
 */
#include "cli/messages/exported.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/codec/base64.h"
#include "base/json/json.h"
#include "base/need.h"
#include "broker/topic/topic_manager.h"
#include "message/resend.h"
#include "message/topic_names.h"

enum { READ_BYTES = 1 << 20 };

/* Reads bytes from a JSON object: from one member as text, or from the other as hex digits. Returns false if both are
 * missing, or if out of memory. */
static bool take_bytes(struct arena *a, const struct json *doc, const char *text_name, const char *hex_name,
                       struct str *out)
{
    const struct json *text = json_get(doc, text_name);
    struct str hex = json_str(doc, hex_name);
    if (text && text->kind == JSON_STRING) {
        *out = text->text;
        return true;
    }
    uint8_t *bytes = hex.len ? arena_alloc(a, hex.len / 2) : NULL;
    *out = str_make(bytes, hex.len / 2);
    return bytes && str_unhex(hex, bytes);
}

static bool take_body(struct arena *a, const struct json *doc, struct str *out)
{
    struct str coded = json_str(doc, "bodyBase64");
    struct buf body = {0};
    if (coded.len == 0)
        return take_bytes(a, doc, "body", "bodyHex", out);
    bool ok = base64_decode(&body, coded) && buf_ok(&body) && (*out = arena_str(a, buf_str(&body))).ptr;
    buf_free(&body);
    return ok;
}

static bool take_properties(struct arena *a, const struct json *doc, struct str *out)
{
    const struct json *object = json_get(doc, "properties");
    struct buf text = {0};
    if (object == NULL || object->kind != JSON_OBJECT || json_get(doc, "propertiesHex"))
        return take_bytes(a, doc, "properties", "propertiesHex", out);
    JSON_EACH(member, object)
        msg_property_add(&text, json_text(member->key), json_text(member));
    *out = arena_str(a, buf_str(&text));
    bool ok = buf_ok(&text) && (out->ptr || text.len == 0);
    buf_free(&text);
    return ok;
}

/* Parses a host and port, "1.2.3.4:5" or "[::1]:5". */
static bool take_host(const struct json *doc, const char *name, struct msg_host *out)
{
    char text[80];
    struct str given = json_str(doc, name);
    const char *colon = given.len ? memrchr(given.ptr, ':', given.len) : NULL;
    if (colon == NULL || given.len >= sizeof text ||
        !str_to_i32(str_skip(given, (size_t)(colon - given.ptr) + 1), &out->port))
        return false;
    bool v6 = given.ptr[0] == '[';
    if (v6 && colon < given.ptr + 2)
        return false;
    size_t len = (size_t)(colon - given.ptr) - 2 * v6;
    memcpy(text, given.ptr + v6, len);
    text[len] = '\0';
    out->addr_len = v6 ? 16 : 4;
    return inet_pton(v6 ? AF_INET6 : AF_INET, text, out->addr) == 1;
}

static bool take_message(struct arena *a, const struct json *doc, struct msg *m)
{
    *m = (struct msg){
        .queue_id = (int32_t)json_i64(doc, "queueId", -1),
        .flag = (int32_t)json_i64(doc, "flag", 0),
        .sys_flag = (int32_t)json_i64(doc, "sysFlag", 0),
        .reconsume_times = (int32_t)json_i64(doc, "reconsumeTimes", 0),
        .born_time = json_i64(doc, "bornTimestamp", 0),
    };
    return m->queue_id >= 0 && take_bytes(a, doc, "topic", "topicHex", &m->topic) && take_body(a, doc, &m->body) &&
           take_properties(a, doc, &m->properties) && take_host(doc, "bornHost", &m->born_host) &&
           take_host(doc, "storeHost", &m->store_host);
}

static bool is_internal(struct str topic)
{
    return topic_send_forbidden(topic) || str_starts(topic, STR_LIT(SYSTEM_TOPIC_PREFIX)) || topic_is_retry(topic);
}

int exported_check_target(const char *topic, struct err *err)
{
    const struct str name = str_from(topic);
    const char *why = is_internal(name) ? "belongs to the broker" : name_illegal(name, topic_name_max(name));
    return topic && why ? err_set(err, EINVAL, "nothing was imported: the topic '%s' %s", topic, why) : 0;
}

static bool is_left_out(const struct json *doc, const struct msg *m)
{
    int transaction = m->sys_flag & MSG_FLAG_TRANSACTION_MASK;
    return is_internal(m->topic) || transaction == MSG_FLAG_TRANSACTION_PREPARED ||
           transaction == MSG_FLAG_TRANSACTION_ROLLBACK || !json_bool(doc, "bodyCRCMatches", true);
}

enum exported exported_read(struct arena *arena, struct str line, int64_t number, struct msg *out, struct str *broker,
                            struct err *err)
{
    struct err why = {0};
    const struct json *doc = json_parse(arena, line, &why);
    if (doc == NULL || !take_message(arena, doc, out)) {
        err_set(err, EINVAL,
                "line %" PRId64
                " is not a message as \"crocket store export\" and \"crocket tail --json\" write them%s%s",
                number, doc ? "" : ": ", doc ? "" : why.text);
        return EXPORTED_WRONG;
    }
    if (out->sys_flag & MSG_FLAG_INNER_BATCH) { /* leaving it out would lose many messages behind one count */
        err_set(err, EINVAL,
                "line %" PRId64 " is a whole batch, which is damaged or was exported before release 0.7.0: export it "
                "again, or remove the line to give its messages up",
                number);
        return EXPORTED_WRONG;
    }
    if (broker)
        *broker = json_str(doc, "brokerName");
    bool left_out = is_left_out(doc, out);
    out->sys_flag &= MSG_RESEND_FLAGS;
    if (json_get(doc, "commitLogOffset") && json_get(doc, "packed") == NULL)
        out->sys_flag &= ~MSG_COMPRESSION_BITS;
    return left_out ? EXPORTED_LEFT_OUT : EXPORTED_MESSAGE;
}

bool exported_is_message(struct str line)
{
    static const char *const members[] = {"queueOffset", "msgId", "sysFlag", "storeTimestamp"};
    struct arena arena = {0};
    struct err why;
    struct msg m;
    const struct json *doc = json_parse(&arena, line, &why);
    bool is = doc && take_message(&arena, doc, &m);
    for (size_t i = 0; is && i < sizeof members / sizeof members[0]; i++)
        is = json_get(doc, members[i]) != NULL;
    arena_free(&arena);
    return is;
}

int exported_lines(struct arena *arena, exported_line_fn *take, exported_flush_fn *flush, void *arg, struct err *err)
{
    struct buf in = {0};
    int64_t number = 0;
    int rc = 0;
    for (ssize_t n = 1; n > 0 && rc == 0;) {
        need_ok(buf_reserve(&in, READ_BYTES));
        n = read(STDIN_FILENO, in.data + in.len, READ_BYTES);
        if (n < 0) {
            rc = err_sys(err, errno, "cannot read standard input");
            break;
        }
        in.len += (size_t)n;
        if (n > 0 && memchr(in.data + in.len - n, '\n', (size_t)n) == NULL)
            continue;
        struct str rest = buf_str(&in), line;
        while (rc == 0 && rest.len && (n == 0 || memchr(rest.ptr, '\n', rest.len)) && str_split(&rest, '\n', &line)) {
            number++;
            rc = str_blank(line) ? 0 : take(arg, str_trim(line), number, err);
        }
        if (flush && flush(arg, err)) /* also the lines in front of an invalid one; an error in them comes first */
            rc = -1;
        arena_reset(arena);
        if (rest.len)
            memmove(in.data, rest.ptr, rest.len);
        in.len = rest.len;
    }
    buf_free(&in);
    return rc;
}
