#include "wire/remoting/relay.h"

#include "base/codec/base64.h"
#include "base/codec/hmac.h"
#include "base/json/json.h"
#include "wire/remoting/signature.h"

#include <arpa/inet.h>
#include <stdio.h>

static void add_signatures(struct buf *text, const struct rem_signer *s)
{
    uint8_t digests[REM_OTHER_SECRETS + 1][HMAC_SIZE];
    size_t count = 1 + atomic_load(&s->other_count);
    const struct str part = buf_str(text);
    for (size_t i = 0; i < count; i++)
        if (!hmac_sign_twice(i ? s->others[i - 1] : s->key, &part, 1, digests[i])) {
            text->failed = true;
            return;
        }
    buf_add_byte(text, ' ');
    for (size_t i = 0; i < count; i++)
        base64_add(text, str_make(digests[i], HMAC_SIZE));
    buf_add_byte(text, ' ');
    buf_add_str(text, s->access_key);
}

bool rem_relay_is_signed(const char *client)
{
    return *client && strcmp(client, REM_RELAY_SECRET_ONLY) != 0 && rem_own_signer();
}

void rem_frame_relay(struct rem_frame *f, const char *client, const char *nonce)
{
    struct buf text = {0}, *out = f->out;
    if (*client == '\0' || !buf_ok(out))
        return;
    buf_add_str(&text, str_from(client));
    if (*nonce && rem_relay_is_signed(client)) {
        buf_printf(&text, " %s", nonce);
        add_signatures(&text, rem_own_signer());
    }
    out->len--; /* the closing brace */
    buf_add_lit(out, ",\"relay\":");
    struct jw w = jw_to(out);
    jw_str(&w, buf_str(&text));
    buf_add_byte(out, '}');
    out->failed |= text.failed;
    if (buf_ok(out))
        put_be32(out->data + f->at + 4, (uint32_t)(out->len - f->at - 8));
    buf_free(&text);
}

void rem_relay_check_nonce(struct rem_command *request, const char *nonce)
{
    struct str rest = request->relay, address, given;
    if (str_split(&rest, ' ', &address) && !(nonce && str_split(&rest, ' ', &given) && str_eqz(given, nonce)))
        request->relay = address;
}

/* Takes numbers only: looking up a name would block. */
static bool read_address(struct str text, struct net_address *out)
{
    struct sockaddr_in *in = (struct sockaddr_in *)(void *)&out->sa;
    struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)(void *)&out->sa;
    char numbers[REM_RELAY_ADDRESS];
    struct str host;
    int32_t port;
    if (text.len >= sizeof numbers || !net_address_split(text, &host, &port))
        return false;
    snprintf(numbers, sizeof numbers, "%.*s", STR_ARG(host));
    bool is_v4 = inet_pton(AF_INET, numbers, &in->sin_addr) == 1;
    if (!is_v4 && inet_pton(AF_INET6, numbers, &in6->sin6_addr) != 1)
        return false;
    out->sa.ss_family = is_v4 ? AF_INET : AF_INET6;
    out->len = is_v4 ? sizeof *in : sizeof *in6;
    net_address_set_port(out, (uint16_t)port);
    return true;
}

bool rem_relay_read(struct str text, struct rem_relay *out)
{
    struct str rest = text, address, nonce, signatures;
    *out = (struct rem_relay){0};
    if (!str_split(&rest, ' ', &address) || !read_address(address, &out->client))
        return false;
    if (str_split(&rest, ' ', &nonce) && str_split(&rest, ' ', &signatures)) {
        out->signed_text = str_make(text.ptr, address.len + 1 + nonce.len);
        out->signatures = signatures;
        out->user = rest;
    }
    return true;
}
