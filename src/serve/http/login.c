/* Reads the credentials of a request, for serve/backend/admission.c: Basic, or the signature of Alibaba's SDKs. */
#include "broker/access/users.h"
#include "serve/http/face_int.h"

#include "base/codec/base64.h"
#include "os/clock.h"

#include <ctype.h>
#include <stdlib.h>
#include <time.h>

enum { DATE_OFF_S = 15 * 60, SIGNED_HEADERS_MAX = 16 };

struct http_credentials {
    struct str name, secret, signature; /* null: not given */
};

static struct http_credentials credentials_of(struct port_call *c)
{
    struct http_credentials out = {0};
    struct str rest = c->headers.authorization, scheme = str_word(&rest);
    struct buf plain = {0};
    rest = str_trim(rest);
    const char *colon = rest.len ? memrchr(rest.ptr, ':', rest.len) : NULL;
    if (str_eqz(scheme, "MQ") && colon) {
        out.name = str_make(rest.ptr, (size_t)(colon - rest.ptr));
        out.signature = str_skip(rest, out.name.len + 1);
    } else if (str_ieq(scheme, STR_LIT("Basic")) && base64_decode(&plain, rest)) {
        out.secret = arena_str(&c->arena, buf_str(&plain));
        (void)str_split(&out.secret, ':', &out.name);
    }
    buf_free(&plain);
    /* The name goes to the audit log. */
    for (size_t i = 0; i < out.name.len; i++)
        if ((uint8_t)out.name.ptr[i] < ' ')
            return (struct http_credentials){0};
    return out;
}

struct str call_login_name(struct port_call *c)
{
    return credentials_of(c).name;
}

/* Appends the headers x-mq-*, sorted and with their names in lower case. */
static void add_signed_headers(struct port_call *c, struct buf *out)
{
    struct http_property all[SIGNED_HEADERS_MAX], h;
    size_t n = 0;
    for (struct str rest = c->request.headers; n < SIGNED_HEADERS_MAX && http_header_next(&rest, &h.name, &h.value);) {
        char *name = arena_strz(&c->arena, h.name);
        for (char *at = name; at && *at; at++)
            *at = (char)tolower((uint8_t)*at);
        if (str_starts(str_from(name), STR_LIT("x-mq-")))
            all[n++] = (struct http_property){str_from(name), h.value};
    }
    qsort(all, n, sizeof all[0], str_order);
    for (size_t i = 0; i < n; i++)
        buf_printf(out, "%.*s:%.*s\n", STR_ARG(all[i].name), STR_ARG(all[i].value));
}

static struct str target_of(const struct http_request *r)
{
    return str_make(r->path.ptr, r->path.len + (str_is_null(r->query) ? 0 : 1 + r->query.len));
}

/* Some SDKs sign the target before their HTTP library escapes the names in it. */
enum target_form { AS_SENT, PATH_UNESCAPED, NAMES_UNESCAPED };

struct signed_request {
    struct port_call *call;
    enum target_form form;
};

static size_t signed_text(const void *request, bool others, struct str *parts, size_t most)
{
    const struct signed_request *s = request;
    struct port_call *c = s->call;
    const struct http_request *r = &c->request;
    struct buf text = {0};
    buf_printf(&text, "%.*s\n%.*s\n%.*s\n%.*s\n", STR_ARG(r->method), STR_ARG(c->headers.md5), STR_ARG(c->headers.type),
               STR_ARG(c->headers.date));
    add_signed_headers(c, &text);
    if (s->form == AS_SENT)
        buf_add_str(&text, target_of(r));
    else
        call_add_unescaped_target(c, s->form == NAMES_UNESCAPED, &text);
    parts[0] = buf_keep(&text, &c->arena);
    return 1;
}

/* Sets the form of the target that the signature fits, if there is one. */
static void find_form(struct access *users, const struct access_proof *proof, struct signed_request *s)
{
    if (proof->signature.len == 0 || str_find(target_of(&s->call->request), STR_LIT("%")) < 0)
        return;
    for (s->form = NAMES_UNESCAPED; s->form != AS_SENT; s->form--) {
        const struct access_user *signer = access_signer(users, proof);
        if (signer) {
            access_release(signer);
            return;
        }
    }
}

/* Limits the time in which a recorded request can be sent again. */
static bool is_recent(struct port_call *c)
{
    const char *date = arena_strz(&c->arena, c->headers.date);
    struct tm t = {0};
    return date && strptime(date, "%a, %d %b %Y %H:%M:%S", &t) &&
           llabs(clock_wall_ms() / 1000 - (int64_t)timegm(&t)) <= DATE_OFF_S;
}

static const struct access_user *login(struct admission *a, struct access *users, struct refusal *no)
{
    struct port_call *c = a->request;
    const struct http_credentials given = credentials_of(c);
    struct signed_request request = {c, AS_SENT};
    const struct access_proof proof = {.from = a->peer,
                                       .name = given.name,
                                       .signature = given.signature,
                                       .signed_text = signed_text,
                                       .request = &request};
    const struct access_user *user = NULL;
    if (given.signature.len && !is_recent(c)) {
        refuse(no, REFUSED_NO_PERMISSION, "a signed request needs a Date within 15 minutes of the server's time");
    } else if (str_is_null(given.secret)) {
        find_form(users, &proof, &request);
        if ((user = access_login(users, &proof, no)) == NULL && str_is_null(given.name))
            refuse(no, REFUSED_NO_PERMISSION,
                   "username cannot be null: this server has users, so send credentials, as with curl -u USER:SECRET");
    } else if (!c->request.encrypted && !trusted_has(&c->face->balancers, a->peer)) {
        refuse(no, REFUSED_NO_PERMISSION, "Basic authentication shows the secret to the network: use https");
        call_refused(c, no);
    } else if ((user = access_login_with_secret(users, given.name, given.secret)) == NULL) {
        access_refuse_login(users, no, "user %.*s does not exist, is disabled, or has another secret",
                            STR_ARG(given.name));
    }
    return user;
}

static void find_sender(const struct admission *a, struct str *topic, struct str *user)
{
    struct port_call *c = a->request;
    *topic = c->topic;
    *user = call_login_name(c);
}

bool call_admit(struct port_call *c, struct net_conn *conn)
{
    static const struct admission_ops ops = {login, find_sender};
    enum http_action action = c->route->action;
    enum operation operation = action == HTTP_SEND ? OP_SEND : action == HTTP_RECEIVE ? OP_POP : OP_CONSUMER_STATE;
    struct admission a = {
        &ops, c, action_name(action), operation, NULL, c->exchange.conn, conn, &c->request.from, .reconnects = true};
    struct refusal no;
    enum admitted result = admit(c->face->backend, &a, &no);
    c->needs.who.user = a.user;
    return result == ADMITTED ||
           (result == ADMIT_NO_LOGIN ? call_fail(c, FAILED_LOGIN, "%s", no.text) : call_refused(c, &no));
}

/* Only this header ties the body to the signature. SDKs encode the hex digits of the digest, others its bytes. */
bool call_check_digest(struct port_call *c)
{
    struct buf given = {0};
    char hex[MD5_TEXT];
    uint8_t sum[MD5_TEXT / 2];
    bool is_right =
        c->headers.md5.len == 0 ||
        (base64_decode(&given, c->headers.md5) && body_md5(c->request.body, hex) &&
         str_unhex(str_make(hex, sizeof hex), sum) &&
         (str_ieq(buf_str(&given), str_make(hex, sizeof hex)) || str_eq(buf_str(&given), str_make(sum, sizeof sum))));
    buf_free(&given);
    return is_right || call_fail(c, FAILED_ARGUMENT, "Content-MD5 is not that of the body");
}
