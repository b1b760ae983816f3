/* Requests of HTTP. Whoever sends one in pieces gets the same as who sends it at once, and its parts lie in what was sent. */
#include "unit/fuzz/must.h"
#include "wire/http/request.h"

enum { BODY_MAX = 1000, SIZE_MOST = 2 * (HTTP_REQUEST_MAX + BODY_MAX) };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must_lie_in(struct str part, struct str all)
{
    must(part.len == 0 || (part.ptr >= all.ptr && part.ptr + part.len <= all.ptr + all.len));
}

/* Returns the first result that is not "incomplete". */
static ptrdiff_t read_in_pieces(struct str all, struct http_request *r, int *status)
{
    struct http_progress progress = {0};
    const char *why;
    for (size_t len = 0;; len += 1 + len / 16) {
        len = len < all.len ? len : all.len;
        ptrdiff_t used = http_request_read(str_make(all.ptr, len), BODY_MAX, &progress, r, status, &why);
        if (used || len == all.len)
            return used;
        must(r->size == 0 || r->size > len);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char copy[SIZE_MOST];
    struct str all = str_make((const char *)data, size);
    struct http_request r, part;
    int status = 0, status_of_pieces = 0;
    const char *why = NULL;
    ptrdiff_t used = http_request_read(all, BODY_MAX, &(struct http_progress){0}, &r, &status, &why);
    must(read_in_pieces(all, &part, &status_of_pieces) == used && status == status_of_pieces);
    if (used < 0)
        must(status >= 400 && why);
    if (used <= 0)
        return 0;
    must((size_t)used <= size && used <= SIZE_MOST && str_eq(r.body, part.body));
    must(r.path.len && r.path.ptr[0] == '/');
    must(!r.is_chunked || str_is_null(http_header(&r, "content-length")));
    /* A connection waits for r.size bytes, so it must never be more than the request has. */
    for (size_t len = 0; len < (size_t)used; len += 1 + len / 16) {
        must(http_request_read(str_make(all.ptr, len), BODY_MAX, &(struct http_progress){0}, &part, &status, &why) ==
             0);
        must(part.size <= (size_t)used);
    }
    r = http_request_copy(&r, str_make(all.ptr, (size_t)used), copy);
    all = str_make(copy, (size_t)used);
    http_body_join(&r);
    must(r.body.len <= BODY_MAX);
    must_lie_in(r.method, all);
    must_lie_in(r.path, all);
    must_lie_in(r.query, all);
    must_lie_in(r.body, all);
    must_lie_in(http_header(&r, "host"), all);
    return 0;
}
