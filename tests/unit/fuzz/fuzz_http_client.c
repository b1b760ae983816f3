/* Answers to the HTTP client, and what tiered storage reads in them: XML of buckets, and the keys of a role. No connection is
 * opened: each gets the next part of the input, up to a NUL, from a socket pair. */
#include "base/log.h"
#include "net/stream.h"
#include "tier/s3_keys.h"
#include "tier/s3_xml.h"
#include "unit/fuzz/must.h"
#include "wire/http/client.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int __wrap_net_stream_open(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                           struct err *err);

enum { MOST = 32 * 1024 };

static struct str answers;
static int server = -1;

int __wrap_net_stream_open(struct net_stream *s, const char *address, enum net_stream_kind kind, int64_t deadline_ms,
                           struct err *err)
{
    struct str answer;
    int pair[2];
    *s = (struct net_stream){.fd = -1};
    if (!str_split(&answers, '\0', &answer))
        return err_set(err, ECONNREFUSED, "the input has ended");
    must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
    must(write(pair[1], answer.ptr, answer.len) == (ssize_t)answer.len && shutdown(pair[1], SHUT_WR) == 0);
    if (server >= 0)
        close(server);
    server = pair[1];
    s->fd = pair[0];
    return 0;
}

static void read_xml(struct str xml)
{
    struct buf text = {0};
    for (struct str rest = xml, one; !str_is_null(one = s3_xml_next(&rest, "Contents"));)
        s3_xml_unescape(&text, s3_xml_text(one, "Key"));
    must(text.len <= xml.len);
    buf_free(&text);
}

static void call(void)
{
    uint8_t into[5];
    struct http_client *c = http_client_new("127.0.0.1:1", false, NULL);
    const struct http_call get = {.method = "GET", .target = STR_LIT("/"), .into = into, .into_len = sizeof into};
    struct http_result r;
    struct err err;
    if (http_do(c, &get, &r, &err) == 0) {
        must(memchr(r.etag, '\0', sizeof r.etag) != NULL);
        read_xml(buf_str(&r.text));
    }
    buf_free(&r.text);
    http_client_free(c);
}

static void get_keys(void)
{
    static struct s3_key_pair pair;
    struct err err;
    struct s3_keys *k = s3_keys_new(&(struct s3_keys_conf){.role = "aws", .role_endpoint = "http://127.0.0.1:1"}, &err);
    must(k != NULL);
    if (s3_keys_get(k, &pair, &err) == 0)
        must(memchr(pair.token, '\0', sizeof pair.token) != NULL);
    s3_keys_free(k);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > MOST)
        return 0;
    log_set_level(LOG_ERROR);
    answers = str_make(data, size);
    call();
    answers = str_make(data, size);
    get_keys();
    return 0;
}
