/* The first bytes of a connection decide whether it speaks TLS. Without TLS all of them arrive; with it, nothing that a
 * handshake did not protect. */
#include "net/tls/tls_internal.h"
#include "unit/fuzz/feed.h"
#include <string.h>

enum { MOST = 64 * 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static ptrdiff_t on_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    buf_add(net_conn_user(c), data, len);
    return (ptrdiff_t)len;
}

static void on_closed(struct net_conn *c, const char *why)
{
}

static const struct net_protocol gather = {.data = on_data, .closed = on_closed};

/* data[0]: how many bytes are sent at a time. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct net_loop *l;
    struct buf got = {0};
    if (size < 2 || size > MOST)
        return 0;
    if (l == NULL)
        l = net_loop_new(0, NULL);
    feed(l, &gather, &got, str_make(data + 1, size - 1), data[0] ? data[0] : size);
    if (data[1] == TLS_HELLO ? got.len != 0 : got.len != size - 1 || memcmp(got.data, data + 1, got.len) != 0)
        abort();
    buf_free(&got);
    return 0;
}
