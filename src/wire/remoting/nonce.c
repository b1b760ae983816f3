#include "wire/remoting/nonce.h"

#include "base/codec/base64.h"
#include "base/codec/hmac.h"
#include "base/log.h"
#include "net/legacy_servers.h"
#include "net/trusted.h"
#include "os/host.h"
#include "wire/remoting/requests.h"
#include <stdio.h>

/* Each part has its length before it, so that no two requests have the same text. */
static void add_part(struct buf *out, struct str part)
{
    buf_add_i64(out, (int64_t)part.len);
    buf_add_byte(out, ':');
    buf_add_str(out, part);
}

void rem_nonce_signed_head(const struct rem_command *request, struct str nonce, struct buf *out)
{
    add_part(out, nonce);
    buf_printf(out, "%d,%d,", request->code, request->flag);
    add_part(out, request->remark);
    for (uint32_t i = 0; i < request->n_ext; i++)
        if (!str_eqz(request->ext[i].key, REM_SERVER_SIGNATURES)) {
            add_part(out, request->ext[i].key);
            add_part(out, request->ext[i].value);
        }
    buf_add_byte(out, ';');
}

/* ---- the sender ---- */

const struct rem_signer *rem_signer_for(const struct rem_signer *s, int32_t code)
{
    const struct rem_request_info *info = s && s->with_nonce ? rem_request_info(code) : NULL;
    return info && info->permission == REM_FOR_ANYONE ? NULL : s;
}

void rem_nonce_ask(struct buf *out, int32_t opaque)
{
    struct rem_frame f;
    rem_frame_begin(&f, out, REQ_GET_NONCE);
    rem_frame_header_end(&f, 0, opaque, STR_NULL);
    rem_frame_finish(&f, 0);
}

bool rem_nonce_is_due(const struct net_address *to, int32_t code)
{
    /* These codes came with RocketMQ 5, whose servers answer unknown requests. */
    enum { FIRST_OF_VERSION_5 = 900 };
    return legacy_servers_gave_nonce(to) || (code >= FIRST_OF_VERSION_5 && !legacy_servers_get_signature(to));
}

void rem_nonce_take(struct rem_nonce *n, const struct rem_command *answer)
{
    struct str text = rem_ext(answer, "nonce");
    if (answer->code == RESP_SUCCESS && text.len == REM_NONCE_TEXT)
        memcpy(n->text, text.ptr, text.len);
}

static bool add_signature(struct buf *out, const struct hmac_key *key, const struct str parts[2])
{
    uint8_t digest[HMAC_SIZE];
    if (!hmac_sign_twice(key, parts, 2, digest))
        return false;
    base64_add(out, str_make(digest, sizeof digest));
    return buf_ok(out);
}

static bool sign(struct rem_frame *f, const struct rem_signer *s, struct rem_nonce *n, const struct rem_rest *rest)
{
    struct rem_command cmd = {0};
    struct buf header = {0}, head = {0}, text = {0};
    rem_frame_str(f, "AccessKey", s->access_key);
    rem_frame_i64(f, REM_SEQUENCE, ++n->sequence);
    bool done = rem_frame_read_back(f, &header, &cmd);
    cmd.flag = rest->flag;
    cmd.remark = rest->remark;
    if (done)
        rem_nonce_signed_head(&cmd, str_from(n->text), &head);
    const struct str parts[] = {buf_str(&head), rest->body};
    done = done && buf_ok(&head) && add_signature(&text, s->key, parts);
    for (size_t i = 0, others = atomic_load(&s->other_count); done && i < others; i++)
        done = add_signature(&text, s->others[i], parts);
    if (done)
        rem_frame_str(f, REM_SERVER_SIGNATURES, buf_str(&text));
    buf_free(&header);
    buf_free(&head);
    buf_free(&text);
    return done;
}

void rem_frame_sign_for(struct rem_frame *f, const struct rem_signer *s, struct rem_nonce *n,
                        const struct net_address *to, const struct rem_rest *rest)
{
    char host[64];
    if (n->text[0] && n->sequence == 0)
        legacy_servers_note_port(to);
    if (n->text[0])
        f->out->failed |= !sign(f, s, n, rest);
    else if (legacy_servers_get_signature(to))
        rem_frame_sign(f, s, rest->body);
    else
        LOG_LIMITED(
            LOG_INFO, "audit",
            "the server at %.*s gives no nonce, so requests to it are not signed; if it is Java's or an earlier "
            "release, and has users, add it to legacyServers",
            STR_ARG(net_address_host(to, host)));
}

/* ---- the receiver ---- */

void rem_nonce_make(struct rem_nonce *n)
{
    uint8_t bytes[REM_NONCE_TEXT / 2];
    host_random(bytes, sizeof bytes);
    for (size_t i = 0; i < sizeof bytes; i++)
        snprintf(n->text + 2 * i, 3, "%02x", bytes[i]);
}

bool rem_nonce_is_next(struct rem_nonce *n, const struct rem_command *request)
{
    int64_t sequence;
    if (!str_to_i64(rem_ext(request, REM_SEQUENCE), &sequence) || sequence <= n->sequence)
        return false;
    n->sequence = sequence;
    return true;
}

void rem_nonce_unsign(struct rem_command *request)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < request->n_ext; i++) {
        struct str key = request->ext[i].key;
        if (!str_eqz(key, "AccessKey") && !str_eqz(key, REM_SEQUENCE) && !str_eqz(key, REM_SERVER_SIGNATURES))
            request->ext[kept++] = request->ext[i];
    }
    request->n_ext = kept;
}
