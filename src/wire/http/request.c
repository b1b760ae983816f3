/*
 * An incomplete request is parsed from its beginning again when more of it has arrived, except for its chunks.
 *
 * Once the empty line after the headers is there, the first line and each header are checked, then the framing of the
 * body. All that a proxy in front could frame in another way is refused (request smuggling): lines that do not end with
 * CRLF, control characters, a second Content-Length or Transfer-Encoding, both together, and chunks in HTTP/1.0.
 */
#include "wire/http/request.h"

#define END STR_LIT("\r\n\r\n")

enum {
    CHUNK_LINE_MAX = 1024, /* a size with its extensions, or a trailer */
    FRAMING_SHARE = 8,     /* sizes and trailers may add this part of the longest body, and HTTP_REQUEST_MAX */
};

static ptrdiff_t refuse(int code, const char *text, int *status, const char **why)
{
    *status = code;
    *why = text;
    return -1;
}

/* Returns whether the text is a valid name of a method or header. */
static bool is_token(struct str s)
{
    static const char others[] = "!#$%&'*+-.^_`|~";
    for (size_t i = 0; i < s.len; i++) {
        char c = s.ptr[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || char_is_digit(c);
        if (!letter && (c == '\0' || strchr(others, c) == NULL))
            return false;
    }
    return s.len > 0;
}

static bool has_control(struct str s, bool allows_tabs)
{
    for (size_t i = 0; i < s.len; i++)
        if (((unsigned char)s.ptr[i] < 0x20 && !(allows_tabs && s.ptr[i] == '\t')) || s.ptr[i] == 0x7F)
            return true;
    return false;
}

/* Takes the first line from *rest. */
static struct str next_line(struct str *rest)
{
    ptrdiff_t end = str_find(*rest, STR_LIT("\r\n"));
    struct str line = str_make(rest->ptr, end < 0 ? rest->len : (size_t)end);
    *rest = end < 0 ? str_skip(*rest, rest->len) : str_skip(*rest, (size_t)end + 2);
    return line;
}

static bool split_header(struct str line, struct str *name, struct str *value)
{
    const char *colon = memchr(line.ptr, ':', line.len);
    if (colon == NULL || has_control(line, true))
        return false;
    *name = str_make(line.ptr, (size_t)(colon - line.ptr));
    *value = str_trim(str_skip(line, name->len + 1));
    return is_token(*name);
}

/* The lines were checked when the request was read. */
bool http_header_next(struct str *rest, struct str *name, struct str *value)
{
    if (rest->len == 0)
        return false;
    *value = next_line(rest);
    (void)str_split(value, ':', name);
    *value = str_is_null(*value) ? STR_LIT("") : str_trim(*value);
    return true;
}

/* Takes the value of the next header of that name from *rest. */
static bool next_named(struct str *rest, const char *wanted, struct str *value)
{
    struct str name;
    while (http_header_next(rest, &name, value))
        if (str_ieq(name, str_from(wanted)))
            return true;
    return false;
}

struct str http_header(const struct http_request *r, const char *name)
{
    struct str rest = r->headers, value;
    return next_named(&rest, name, &value) ? value : STR_NULL;
}

bool http_header_lists(const struct http_request *r, const char *name, const char *item)
{
    struct str rest = r->headers, list, one, word;
    while (next_named(&rest, name, &list))
        while (str_item(&list, ',', &one))
            if (str_split(&one, ';', &word) && str_ieq(str_trim(word), str_from(item)))
                return true;
    return false;
}

struct str http_cookie(const struct http_request *r, const char *name)
{
    struct str rest = r->headers, list, one, key;
    while (next_named(&rest, "cookie", &list))
        while (str_split(&list, ';', &one))
            if (str_split(&one, '=', &key) && str_eqz(str_trim(key), name))
                return str_trim(one);
    return STR_NULL;
}

bool http_path_matches(struct str path, const char *pattern, struct str *variable)
{
    const char *star = strchr(pattern, '*');
    if (str_ends(path, STR_LIT("/")))
        path.len--;
    if (star == NULL)
        return str_eqz(path, pattern);
    struct str before = str_make(pattern, (size_t)(star - pattern)), after = str_from(star + 1);
    if (path.len <= before.len + after.len || !str_starts(path, before) || !str_ends(path, after))
        return false;
    *variable = str_make(path.ptr + before.len, path.len - before.len - after.len);
    return memchr(variable->ptr, '/', variable->len) == NULL;
}

struct str http_unescape(struct arena *a, struct str text)
{
    char *out = arena_alloc(a, text.len + 1);
    size_t n = 0;
    for (size_t i = 0; out && i < text.len; i++) {
        uint8_t byte;
        bool coded = text.ptr[i] == '%' && i + 2 < text.len && str_unhex(str_make(text.ptr + i + 1, 2), &byte);
        out[n++] = coded ? (char)byte : text.ptr[i] == '+' ? ' ' : text.ptr[i];
        i += coded ? 2 : 0;
    }
    return str_make(out, out ? n : 0);
}

static bool read_target(struct str line, struct http_request *out, struct str *version)
{
    struct str target;
    if (!str_split(&line, ' ', &out->method) || !str_split(&line, ' ', &target) || str_is_null(line))
        return false;
    *version = line;
    const char *mark = memchr(target.ptr, '?', target.len);
    out->path = mark ? str_make(target.ptr, (size_t)(mark - target.ptr)) : target;
    out->query = mark ? str_skip(target, out->path.len + 1) : STR_NULL;
    return is_token(out->method) && out->path.len && out->path.ptr[0] == '/';
}

/* ---- the head ---- */

/* Headers that are no lists, and that some port reads. Of two values one would have to be dropped. */
enum { LENGTH, CODING };
static const struct {
    struct str name;
    const char *why;
} singles[] = {
#define SINGLE(name)                                                                                                   \
    {                                                                                                                  \
        {name, sizeof name - 1}, "the request has the header " name " twice: send it once"                             \
    }
    [LENGTH] = SINGLE("Content-Length"),
    [CODING] = SINGLE("Transfer-Encoding"),
    SINGLE("Authorization"),
    SINGLE("Content-MD5"),
    SINGLE("Content-Type"),
    SINGLE("Date"),
    SINGLE("Host"),
    SINGLE("Sec-Fetch-Site"),
#undef SINGLE
};
enum { SINGLES = sizeof singles / sizeof singles[0] };

/* Returns what is wrong with the header lines, or NULL. */
static const char *read_headers(struct str rest, struct str values[SINGLES])
{
    struct str name, value;
    while (rest.len) {
        if (!split_header(next_line(&rest), &name, &value))
            return "a header line of the request cannot be read";
        for (size_t i = 0; i < SINGLES; i++) {
            if (name.len != singles[i].name.len || !str_ieq(name, singles[i].name))
                continue;
            if (!str_is_null(values[i]) && (i <= CODING || !str_eq(values[i], value)))
                return singles[i].why;
            values[i] = value;
        }
    }
    return NULL;
}

/* Reads how the body is framed. Returns what is wrong with that, or NULL. */
static const char *read_framing(const struct str values[SINGLES], struct http_request *out, int64_t *length)
{
    struct str text = values[LENGTH];
    out->is_chunked = !str_is_null(values[CODING]);
    if (out->is_chunked && !str_is_null(text))
        return "a request has either Content-Length or Transfer-Encoding";
    if (out->is_chunked && (out->old || !str_ieq(values[CODING], STR_LIT("chunked"))))
        return "Transfer-Encoding can only be chunked, and only in HTTP/1.1";
    if (str_is_null(text) || (text.len && char_is_digit(text.ptr[0]) && str_to_i64(text, length)))
        return NULL;
    return "Content-Length is not a number of bytes";
}

static ptrdiff_t refuse_size(size_t body_max, int *status, const char **why)
{
    return refuse(413, body_max ? "the body is too long" : "requests to this port cannot have a body", status, why);
}

/* Returns the offset of the body; otherwise as http_request_read. out->size is without chunks. */
static ptrdiff_t read_head(struct str bytes, size_t body_max, struct http_request *out, int *status, const char **why)
{
    struct str most = str_make(bytes.ptr, bytes.len < HTTP_REQUEST_MAX ? bytes.len : HTTP_REQUEST_MAX);
    struct str version, values[SINGLES] = {0};
    ptrdiff_t end = str_find(most, END);
    int64_t length = 0;
    if (end < 0)
        return bytes.len < HTTP_REQUEST_MAX
                   ? 0
                   : refuse(431, "the headers of the request have more than 16 KiB", status, why);
    out->headers = str_make(bytes.ptr, (size_t)end + 2);
    struct str line = next_line(&out->headers);
    if (has_control(line, false) || !read_target(line, out, &version))
        return refuse(400, "this is not an HTTP request", status, why);
    out->old = str_eqz(version, "HTTP/1.0");
    if (!out->old && !str_eqz(version, "HTTP/1.1"))
        return refuse(505, "use HTTP/1.1", status, why);
    const char *wrong = read_headers(out->headers, values);
    if (wrong || (wrong = read_framing(values, out, &length)))
        return refuse(400, wrong, status, why);
    if ((uint64_t)length > body_max)
        return refuse_size(body_max, status, why);
    out->size = (size_t)end + 4 + (size_t)length;
    return end + 4;
}

/* ---- chunks ---- */

/* Reads "SIZE;extensions". A size beyond any limit becomes one that still can be added to. */
static bool read_chunk_size(struct str line, size_t *size)
{
    size_t n = 0;
    uint8_t digit;
    for (*size = 0; n < line.len && str_unhex(str_make((const char[]){'0', line.ptr[n]}, 2), &digit); n++)
        *size = *size > SIZE_MAX / 64 ? SIZE_MAX / 2 : *size * 16 + digit;
    struct str more = str_skip(line, n);
    return n > 0 && !has_control(more, true) && (str_blank(more) || str_trim(more).ptr[0] == ';');
}

/* Moves past a line and the data that it announces. Returns whether it is the line that has to come. */
static bool take_chunk_line(struct http_progress *p, struct str line)
{
    struct str name, value;
    size_t size;
    p->next += line.len + 2;
    if (p->at == HTTP_AT_TRAILER)
        return split_header(line, &name, &value);
    if (p->at == HTTP_AT_CHUNK_END) {
        p->at = HTTP_AT_SIZE;
        return line.len == 0;
    }
    if (!read_chunk_size(line, &size))
        return false;
    p->next += size;
    p->data += size;
    p->at = size ? HTTP_AT_CHUNK_END : HTTP_AT_TRAILER;
    return true;
}

/* Checks the chunks that have come since the last call. Extensions and trailers are ignored. Returns as
 * http_request_read. */
static ptrdiff_t check_chunks(struct str bytes, size_t body_max, struct http_progress *p, int *status, const char **why)
{
    while (p->next < bytes.len) {
        struct str rest = str_skip(bytes, p->next);
        const char *end = memchr(rest.ptr, '\n', rest.len < CHUNK_LINE_MAX ? rest.len : CHUNK_LINE_MAX);
        if (end == NULL && rest.len < CHUNK_LINE_MAX)
            break;
        if (end == NULL || end == rest.ptr || end[-1] != '\r')
            return refuse(400, "a line between the chunks does not end with CRLF within 1 KiB", status, why);
        struct str line = str_make(rest.ptr, (size_t)(end - rest.ptr) - 1);
        if (p->at == HTTP_AT_TRAILER && line.len == 0)
            return (ptrdiff_t)p->next + 2;
        if (!take_chunk_line(p, line))
            return refuse(400, "a chunk does not have the size that it announces, or a trailer cannot be read", status,
                          why);
        if (p->data > body_max)
            return refuse_size(body_max, status, why);
        if (p->next - p->begin - p->data > body_max / FRAMING_SHARE + HTTP_REQUEST_MAX)
            return refuse(400, "the body has too many chunks or trailers: send larger chunks", status, why);
    }
    return 0;
}

/* Takes a line with a size from chunks that have been checked. The search for its end is bounded, because sanitizers
 * check all the bytes that a search is given. */
static size_t take_chunk_size(struct str *rest)
{
    struct str near = str_make(rest->ptr, rest->len < CHUNK_LINE_MAX ? rest->len : CHUNK_LINE_MAX);
    struct str line = next_line(&near);
    size_t size;
    *rest = str_skip(*rest, line.len + 2);
    return read_chunk_size(line, &size) ? size : 0;
}

void http_body_join(struct http_request *r)
{
    if (!r->is_chunked)
        return;
    struct str rest = r->body;
    char *to = (char *)(uintptr_t)r->body.ptr;
    r->body.len = 0;
    r->is_chunked = false;
    for (size_t size; (size = take_chunk_size(&rest)) > 0; rest = str_skip(rest, size + 2)) {
        memmove(to + r->body.len, rest.ptr, size);
        r->body.len += size;
    }
}

/* ---- the whole request ---- */

/* Returns where the request with chunks ends; otherwise as http_request_read. */
static ptrdiff_t read_chunks(struct str bytes, size_t body_max, struct http_progress *p, struct http_request *out,
                             int *status, const char **why)
{
    ptrdiff_t end = check_chunks(bytes, body_max, p, status, why);
    size_t least = p->next + strlen(p->at == HTTP_AT_TRAILER ? "\r\n" : "0\r\n\r\n");
    out->size = end > 0 ? (size_t)end : least > bytes.len ? least : bytes.len + 1;
    return end;
}

ptrdiff_t http_request_read(struct str bytes, size_t body_max, struct http_progress *progress, struct http_request *out,
                            int *status, const char **why)
{
    *out = (struct http_request){0};
    /* Until the chunks end, the head is not read again. */
    ptrdiff_t end = progress->begin ? read_chunks(bytes, body_max, progress, out, status, why) : 0;
    if (progress->begin && end <= 0)
        return end;
    ptrdiff_t begin = read_head(bytes, body_max, out, status, why);
    if (begin <= 0)
        return begin;
    if (out->is_chunked && progress->begin == 0) {
        *progress = (struct http_progress){.begin = (size_t)begin, .next = (size_t)begin};
        end = read_chunks(bytes, body_max, progress, out, status, why);
    } else if (!out->is_chunked && bytes.len >= out->size) {
        end = (ptrdiff_t)out->size;
    }
    if (end <= 0) {
        out->expects = bytes.len == (size_t)begin && http_header_lists(out, "expect", "100-continue");
        return end;
    }
    *progress = (struct http_progress){0};
    out->size = (size_t)end;
    out->body = str_make(bytes.ptr + begin, (size_t)(end - begin));
    out->keep_alive =
        out->old ? http_header_lists(out, "connection", "keep-alive") : !http_header_lists(out, "connection", "close");
    out->reads_to_end = !out->keep_alive;
    return end;
}

struct http_request http_request_copy(const struct http_request *r, struct str bytes, char *copy)
{
    struct http_request out = *r;
    struct str *parts[] = {&out.method, &out.path, &out.query, &out.headers, &out.body};
    memcpy(copy, bytes.ptr, bytes.len);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        if (!str_is_null(*parts[i]))
            parts[i]->ptr = copy + (parts[i]->ptr - bytes.ptr);
    return out;
}
