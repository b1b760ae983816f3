/*
 * The parser keeps no state between calls: an incomplete request is parsed from its beginning again when more of it has
 * arrived.
 *
 * Once the empty line after the headers is there, the first line and each header are checked, then the length of the
 * body. Control characters, a second Content-Length and any Transfer-Encoding are refused, with a status and a reason.
 */
#include "wire/http/request.h"

#define END STR_LIT("\r\n\r\n")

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

static bool has_control(struct str s)
{
    for (size_t i = 0; i < s.len; i++)
        if ((unsigned char)s.ptr[i] < 0x20 || s.ptr[i] == 0x7F)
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
    if (colon == NULL)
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

struct str http_header(const struct http_request *r, const char *wanted)
{
    struct str rest = r->headers, name, value;
    while (http_header_next(&rest, &name, &value))
        if (str_ieq(name, str_from(wanted)))
            return value;
    return STR_NULL;
}

bool http_path_matches(struct str path, const char *pattern, struct str *variable)
{
    const char *star = strchr(pattern, '*');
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

/* Reads Content-Length. Returns false if a body of this length is not accepted. */
static bool read_length(struct str text, size_t most, size_t *out)
{
    int64_t n;
    bool number = text.len > 0 && char_is_digit(text.ptr[0]) && str_to_i64(text, &n);
    *out = number ? (size_t)n : 0;
    return number && *out <= most;
}

struct str http_cookie(const struct http_request *r, const char *name)
{
    struct str rest = http_header(r, "cookie"), one, key;
    while (str_split(&rest, ';', &one))
        if (str_split(&one, '=', &key) && str_eqz(str_trim(key), name))
            return str_trim(one);
    return STR_NULL;
}

ptrdiff_t http_request_read(struct str bytes, size_t body_max, struct http_request *out, int *status, const char **why)
{
    struct str most = str_make(bytes.ptr, bytes.len < HTTP_REQUEST_MAX ? bytes.len : HTTP_REQUEST_MAX);
    ptrdiff_t end = str_find(most, END);
    struct str version, name, value;
    size_t length = 0;
    bool lengths = false;
    if (end < 0)
        return bytes.len < HTTP_REQUEST_MAX
                   ? 0
                   : refuse(431, "the headers of the request have more than 16 KiB", status, why);
    struct str head = str_make(bytes.ptr, (size_t)end + 2), line = next_line(&head);
    *out = (struct http_request){.headers = head};
    if (has_control(line) || !read_target(line, out, &version))
        return refuse(400, "this is not an HTTP request", status, why);
    bool old = out->old = str_eqz(version, "HTTP/1.0");
    if (!old && !str_eqz(version, "HTTP/1.1"))
        return refuse(505, "use HTTP/1.1", status, why);
    for (struct str rest = head; rest.len;) {
        line = next_line(&rest);
        if (has_control(str_trim(line)) || !split_header(line, &name, &value))
            return refuse(400, "a header line of the request cannot be read", status, why);
        if (str_ieq(name, STR_LIT("transfer-encoding")))
            return refuse(411, "send the body in one piece, with its Content-Length", status, why);
        if (!str_ieq(name, STR_LIT("content-length")))
            continue;
        if (lengths || !read_length(value, body_max, &length))
            return refuse(413, body_max ? "the body is too long" : "requests to this port cannot have a body", status,
                          why);
        lengths = true;
    }
    size_t begin = (size_t)end + 4;
    out->size = begin + length;
    if (bytes.len - begin < length) {
        out->expects = bytes.len == begin && str_ieq(http_header(out, "expect"), STR_LIT("100-continue"));
        return 0;
    }
    out->body = str_make(bytes.ptr + begin, length);
    struct str connection = http_header(out, "connection");
    out->keep_alive = old ? str_ieq(connection, STR_LIT("keep-alive")) : !str_ieq(connection, STR_LIT("close"));
    out->reads_to_end = !out->keep_alive;
    return (ptrdiff_t)(begin + length);
}
