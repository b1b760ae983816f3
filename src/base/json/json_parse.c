/*
 * A recursive-descent parser. The nodes come from the caller's arena, and a string without escapes is a view of the
 * text. References are collected on the way, and resolved when the tree is complete (json_ref.c).
 *
 * The first error sets err, with line and column, and every function up to json_parse returns NULL or false. The limits
 * on depth and nodes protect stack and memory.
 *
 * Skimming (json_skim.h) runs the same functions, but all nodes of one depth share a slot, and nothing is converted.
 */
#include "base/json/json_ref.h"

#include "base/bytes.h"
#include "base/json/json_skim.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define BAD_ESCAPE "unknown or incomplete escape in a string"

struct json_parser {
    const char *p, *end, *start;
    struct arena *arena;
    struct err *err;
    size_t nodes, most;
    unsigned depth;
    bool ignores_case;
    struct json_ref *refs, *last_ref; /* references {"$ref":path}, in the order of the text */
    struct json *slots;               /* one for each depth, while skimming; otherwise NULL */
};

static struct json *parse_value(struct json_parser *ps);

/* Sets err; returns NULL so that a parsing function can return it. */
static void *fail_at(struct json_parser *ps, const char *at, int code, const char *what)
{
    size_t line = 1;
    const char *line_start = ps->start;
    for (const char *c = ps->start; c < at; c++) {
        if (*c == '\n') {
            line++;
            line_start = c + 1;
        }
    }
    err_set(ps->err, code, "JSON line %zu, column %zu (byte %zu): %s", line, (size_t)(at - line_start) + 1,
            (size_t)(at - ps->start), what);
    return NULL;
}

static void *fail_expected(struct json_parser *ps, const char *expected)
{
    char what[160];
    unsigned char c = ps->p < ps->end ? (unsigned char)*ps->p : 0;
    if (ps->p >= ps->end)
        snprintf(what, sizeof what, "expected %s, found the end of the text", expected);
    else if (c > ' ' && c < 0x7F)
        snprintf(what, sizeof what, "expected %s, found '%c'", expected, c);
    else
        snprintf(what, sizeof what, "expected %s, found byte 0x%02X", expected, c);
    return fail_at(ps, ps->p, EINVAL, what);
}

static void *out_of_memory(struct json_parser *ps)
{
    err_set(ps->err, ENOMEM, "out of memory while reading a JSON text of %zu bytes", (size_t)(ps->end - ps->start));
    return NULL;
}

static struct json *new_node(struct json_parser *ps, enum json_kind kind)
{
    if (++ps->nodes > ps->most) {
        char what[64];
        snprintf(what, sizeof what, "more values than the limit of %zu", ps->most);
        return fail_at(ps, ps->p, E2BIG, what);
    }
    struct json *node = ps->slots ? &ps->slots[ps->depth] : arena_alloc(ps->arena, sizeof *node);
    if (node == NULL)
        return out_of_memory(ps);
    *node = (struct json){.kind = kind};
    return node;
}

static bool skip_comment(struct json_parser *ps)
{
    const char *start = ps->p;
    size_t left = (size_t)(ps->end - start);
    const char *last = NULL;
    if (left >= 2 && start[1] == '/') {
        while (ps->p < ps->end && *ps->p != '\n' && *ps->p != '\r')
            ps->p++;
        return true;
    }
    if (left >= 2 && start[1] == '*')
        last = memmem(start + 2, left - 2, "*/", 2);
    if (last == NULL) {
        fail_at(ps, start, EINVAL, left >= 2 && start[1] == '*' ? "comment without an end" : "unexpected '/'");
        return false;
    }
    ps->p = last + 2;
    return true;
}

/* Skips white space and comments. Returns false, with the error set, if a comment is malformed. */
static bool skip_space(struct json_parser *ps)
{
    while (ps->p < ps->end) {
        char c = *ps->p;
        if (c == '/') {
            if (!skip_comment(ps))
                return false;
        } else if (c == ' ' || (c >= '\t' && c <= '\r')) {
            ps->p++;
        } else {
            break;
        }
    }
    return true;
}

/* Returns the value of n (2 or 4) hex digits at p; -1 if they are missing. */
static int32_t hex_value(const char *p, const char *end, int n)
{
    uint8_t bytes[2];
    if (end - p < n || !str_unhex(str_make(p, (size_t)n), bytes))
        return -1;
    return n == 2 ? bytes[0] : get_be16(bytes);
}

/* Reads an escape \uXXXX from its letter u on, and moves *p past it. Half a surrogate pair becomes U+FFFD. */
static int32_t unicode_escape(const char **p, const char *end)
{
    int32_t cp = hex_value(*p + 1, end, 4);
    if (cp < 0)
        return -1;
    *p += 5;
    if (cp < 0xD800 || cp > 0xDFFF)
        return cp;
    if (cp < 0xDC00 && end - *p >= 6 && (*p)[0] == '\\' && (*p)[1] == 'u') {
        int32_t low = hex_value(*p + 2, end, 4);
        if (low >= 0xDC00 && low <= 0xDFFF) {
            *p += 6;
            return 0x10000 + ((cp - 0xD800) << 10) + (low - 0xDC00);
        }
    }
    return 0xFFFD;
}

/* Reads an escape from the letter after the backslash on. Returns its code point; -1 if it is unknown or incomplete. */
static int32_t escape(const char **p, const char *end)
{
    static const char letters[] = "\"\\/'bfnrtvF";
    static const char values[] = "\"\\/'\b\f\n\r\t\v\f";
    char c = **p;
    if (c == 'u')
        return unicode_escape(p, end);
    if (c == 'x') {
        int32_t v = hex_value(*p + 1, end, 2);
        *p += v < 0 ? 0 : 3;
        return v;
    }
    ++*p;
    if (c >= '0' && c <= '7')
        return c - '0';
    const char *at = c ? strchr(letters, c) : NULL;
    return at ? values[at - letters] : -1;
}

static bool unescape(struct json_parser *ps, const char *from, const char *to, struct str *out)
{
    /* The text needs no more room than its escapes, as no escape is shorter than its character. */
    char *text = arena_alloc(ps->arena, (size_t)(to - from));
    if (text == NULL) {
        out_of_memory(ps);
        return false;
    }
    char *o = text;
    for (const char *p = from; p < to;) {
        const char *stop = memchr(p, '\\', (size_t)(to - p));
        size_t plain = (size_t)((stop ? stop : to) - p);
        memcpy(o, p, plain);
        o += plain;
        p += plain;
        if (stop == NULL)
            break;
        p++;
        int32_t cp = escape(&p, to);
        if (cp < 0) {
            fail_at(ps, stop, EINVAL, BAD_ESCAPE);
            return false;
        }
        o = str_put_utf8(o, (uint32_t)cp);
    }
    *out = str_make(text, (size_t)(o - text));
    return true;
}

static bool check_escapes(struct json_parser *ps, const char *from, const char *to)
{
    for (const char *at; (at = memchr(from, '\\', (size_t)(to - from)));) {
        from = at + 1;
        if (escape(&from, to) < 0) {
            fail_at(ps, at, EINVAL, BAD_ESCAPE);
            return false;
        }
    }
    return true;
}

enum { LONG_STRING = 64 };

/* The same as find_special, for long strings, where memchr is faster. The window keeps a string with many escapes from
 * being searched to its end for each. */
static const char *find_special_far(const char *p, const char *end, char quote)
{
    enum { WINDOW = 1024 };
    for (size_t n; p < end; p += n) {
        n = end - p < WINDOW ? (size_t)(end - p) : WINDOW;
        const char *closing = memchr(p, quote, n), *slash = memchr(p, '\\', closing ? (size_t)(closing - p) : n);
        if (slash || closing)
            return slash ? slash : closing;
    }
    return end;
}

/* Returns the first quote or backslash from p on, or end. Checks eight bytes at a time. */
static const char *find_special(const char *p, const char *end, char quote)
{
    const uint64_t ones = 0x0101010101010101u, highs = 0x8080808080808080u;
    const uint64_t quotes = ones * (unsigned char)quote, slashes = ones * (unsigned char)'\\';
    for (const char *begin = p; end - p >= 8;) {
        uint64_t w;
        if (p - begin == LONG_STRING)
            return find_special_far(p, end, quote);
        memcpy(&w, p, 8);
        uint64_t q = w ^ quotes, s = w ^ slashes;
        if ((((q - ones) & ~q) | ((s - ones) & ~s)) & highs)
            break;
        p += 8;
    }
    while (p < end && *p != quote && *p != '\\')
        p++;
    return p;
}

static bool parse_string(struct json_parser *ps, struct str *out)
{
    const char *start = ps->p + 1;
    char quote = *ps->p;
    bool escaped = false;
    const char *p = find_special(start, ps->end, quote);
    while (p < ps->end && *p == '\\') {
        escaped = true;
        p = ps->end - p < 2 ? ps->end : find_special(p + 2, ps->end, quote);
    }
    if (p >= ps->end) {
        fail_at(ps, ps->p, EINVAL, "string without a closing quote");
        return false;
    }
    ps->p = p + 1;
    *out = str_make(start, (size_t)(p - start));
    return !escaped || (ps->slots ? check_escapes(ps, start, p) : unescape(ps, start, p, out));
}

static bool is_digit(const char *p, const char *end)
{
    return p < end && char_is_digit(*p);
}

static bool to_double(struct json_parser *ps, struct str text, double *out)
{
    /* strtod needs a NUL after the digits. */
    char small[64];
    char *z = small;
    if (text.len < sizeof small) {
        memcpy(small, text.ptr, text.len);
        small[text.len] = '\0';
    } else if ((z = arena_strz(ps->arena, text)) == NULL) {
        out_of_memory(ps);
        return false;
    }
    *out = strtod(z, NULL);
    return true;
}

static struct json *parse_number(struct json_parser *ps)
{
    struct json *node = new_node(ps, JSON_INT);
    if (node == NULL)
        return NULL;
    const char *start = ps->p;
    if (*ps->p == '-')
        ps->p++;
    else if (*ps->p == '+')
        start = ++ps->p;
    if (!is_digit(ps->p, ps->end))
        return fail_expected(ps, "a digit");
    while (is_digit(ps->p, ps->end))
        ps->p++;
    node->text = str_make(start, (size_t)(ps->p - start));
    bool fraction = ps->p < ps->end && *ps->p == '.';
    if (fraction && !is_digit(++ps->p, ps->end))
        return fail_expected(ps, "a digit");
    while (fraction && is_digit(ps->p, ps->end))
        ps->p++;
    bool exponent = ps->p < ps->end && (*ps->p == 'e' || *ps->p == 'E');
    if (exponent) {
        ps->p++;
        if (ps->p < ps->end && (*ps->p == '+' || *ps->p == '-'))
            ps->p++;
        if (!is_digit(ps->p, ps->end))
            return fail_expected(ps, "a digit");
    }
    while (exponent && is_digit(ps->p, ps->end))
        ps->p++;
    if (!fraction && !exponent && str_to_i64(node->text, &node->i))
        return node;
    node->kind = JSON_DOUBLE;
    node->text = str_make(start, (size_t)(ps->p - start));
    return ps->slots || to_double(ps, node->text, &node->d) ? node : NULL;
}

/* Reads an unquoted name or literal, with the characters that Java allows in identifiers. */
static struct str take_word(struct json_parser *ps)
{
    const char *start = ps->p;
    for (; ps->p < ps->end; ps->p++) {
        unsigned char c = (unsigned char)*ps->p;
        bool letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
        bool digit = char_is_digit(c) && ps->p > start;
        if (!letter && !digit && c != '_' && c != '$' && c < 0x80)
            break;
    }
    return str_make(start, (size_t)(ps->p - start));
}

static struct json *parse_literal(struct json_parser *ps)
{
    const char *start = ps->p;
    struct json *node = new_node(ps, JSON_NULL);
    if (node == NULL)
        return NULL;
    struct str word = node->text = take_word(ps);
    if (str_eqz(word, "true") || str_eqz(word, "false")) {
        node->kind = JSON_BOOL;
        node->b = word.len == 4;
        return node;
    }
    if (str_eqz(word, "null") || str_eqz(word, "NaN") || str_eqz(word, "undefined"))
        return node;
    ps->p = start;
    return fail_expected(ps, "a value");
}

static struct json *parse_key(struct json_parser *ps)
{
    char c = ps->p < ps->end ? *ps->p : 0;
    if (c == '{')
        return parse_value(ps);
    if (c == '-' || char_is_digit(c)) {
        struct json *key = parse_number(ps);
        /* A number too large for an int64 can still be a name. */
        if (key && key->kind == JSON_DOUBLE)
            key->kind = JSON_STRING;
        return key;
    }
    struct json *key = new_node(ps, JSON_STRING);
    if (key == NULL)
        return NULL;
    if (c == '"' || c == '\'')
        return parse_string(ps, &key->text) ? key : NULL;
    key->text = take_word(ps);
    return key->text.len ? key : fail_expected(ps, "a name or '}'");
}

static struct json *parse_member(struct json_parser *ps)
{
    struct json *key = parse_key(ps);
    if (key && ps->last_ref && ps->last_ref->node == key)
        ps->last_ref->is_key = true;
    if (key == NULL || !skip_space(ps))
        return NULL;
    if (ps->p >= ps->end || *ps->p != ':')
        return fail_expected(ps, "':' behind a name");
    ps->p++;
    struct json *value = skip_space(ps) ? parse_value(ps) : NULL;
    if (value)
        value->key = key;
    return value;
}

static bool note_reference(struct json_parser *ps, struct json *object)
{
    const struct json *only = object->first;
    if (object->count != 1 || only->kind != JSON_STRING || only->key->kind != JSON_STRING ||
        !str_eqz(only->key->text, "$ref"))
        return true;
    struct json_ref *ref = arena_alloc(ps->arena, sizeof *ref);
    if (ref == NULL) {
        out_of_memory(ps);
        return false;
    }
    *ref = (struct json_ref){.node = object, .path = only->text, .depth = ps->depth};
    if (ps->last_ref)
        ps->last_ref->next = ref;
    else
        ps->refs = ref;
    ps->last_ref = ref;
    return true;
}

/* Returns whether another member follows directly, because the comma was forgotten. */
static bool at_member(const struct json_parser *ps)
{
    if (ps->p >= ps->end)
        return false;
    unsigned char c = (unsigned char)*ps->p, before = (unsigned char)ps->p[-1];
    bool word = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
    return c == '"' || c == '\'' || ((word || is_digit(ps->p, ps->end) || c == '_') && strchr(" \t\r\n/\"'}]", before));
}

/* Skips the comma after a child. Returns false, with the error set, if neither a comma nor the end follows. */
static bool skip_comma(struct json_parser *ps, bool object, char close)
{
    bool comma = ps->p < ps->end && *ps->p == ',';
    if (comma)
        ps->p++;
    while (comma && object && skip_space(ps) && ps->p < ps->end && *ps->p == ',')
        ps->p++;
    if (comma || (ps->p < ps->end && *ps->p == close) || (object && at_member(ps)))
        return true;
    fail_expected(ps, object ? "',' or '}'" : "',' or ']'");
    return false;
}

/* Reads the children of an array or object, and its closing bracket. */
static bool parse_children(struct json_parser *ps, struct json *parent)
{
    bool object = parent->kind == JSON_OBJECT;
    char close = object ? '}' : ']';
    struct json **tail = &parent->first;
    ps->p++;
    for (;;) {
        if (!skip_space(ps))
            return false;
        if (ps->p < ps->end && *ps->p == close)
            break;
        struct json *child = object ? parse_member(ps) : parse_value(ps);
        if (child == NULL || !skip_space(ps))
            return false;
        *tail = child;
        tail = &child->next;
        parent->count++;
        if (!skip_comma(ps, object, close))
            return false;
    }
    ps->p++;
    return true;
}

static struct json *parse_container(struct json_parser *ps, enum json_kind kind)
{
    const char *start = ps->p;
    struct json *node = new_node(ps, kind);
    if (node == NULL)
        return NULL;
    if (ps->depth == JSON_DEPTH_MAX)
        return fail_at(ps, start, E2BIG, "more than 64 levels deep");
    node->ignores_case = ps->ignores_case;
    ps->depth++;
    bool good = parse_children(ps, node);
    node->text = str_make(start, (size_t)(ps->p - start));
    good = good && (kind != JSON_OBJECT || ps->slots || note_reference(ps, node));
    ps->depth--;
    return good ? node : NULL;
}

static struct json *parse_value(struct json_parser *ps)
{
    char c = ps->p < ps->end ? *ps->p : 0;
    if (c == '{')
        return parse_container(ps, JSON_OBJECT);
    if (c == '[')
        return parse_container(ps, JSON_ARRAY);
    if (c == '-' || c == '+' || char_is_digit(c))
        return parse_number(ps);
    if (c != '"' && c != '\'')
        return parse_literal(ps);
    struct json *node = new_node(ps, JSON_STRING);
    return node && parse_string(ps, &node->text) ? node : NULL;
}

static struct json_parser parser_of(struct str text, struct arena *arena, size_t most, struct err *err)
{
    if (text.ptr == NULL)
        text = STR_LIT("");
    return (struct json_parser){
        .p = text.ptr, .end = text.ptr + text.len, .start = text.ptr, .arena = arena, .err = err, .most = most};
}

static bool skip_to_root(struct json_parser *ps)
{
    if (str_starts(str_make(ps->p, (size_t)(ps->end - ps->p)), STR_LIT("\xEF\xBB\xBF")))
        ps->p += 3;
    return skip_space(ps);
}

static bool skip_to_end(struct json_parser *ps)
{
    if (!skip_space(ps))
        return false;
    if (ps->p < ps->end)
        fail_expected(ps, "the end of the text");
    return ps->p == ps->end;
}

static struct json *parse_text(struct json_parser ps)
{
    struct json *root = skip_to_root(&ps) ? parse_value(&ps) : NULL;
    if (root == NULL || !skip_to_end(&ps))
        return NULL;
    size_t most = ps.most == SIZE_MAX ? ps.nodes + JSON_NODES_MAX : ps.most;
    return json_refs_resolve(root, ps.refs, ps.nodes, most, ps.start, ps.err) < 0 ? NULL : root;
}

struct json *json_parse_within(struct arena *arena, struct str text, size_t nodes, struct err *err)
{
    return parse_text(parser_of(text, arena, nodes, err));
}

struct json *json_parse_request(struct arena *arena, struct str text, struct err *err)
{
    struct json_parser ps = parser_of(text, arena, JSON_NODES_MAX, err);
    ps.ignores_case = true;
    return parse_text(ps);
}

struct json *json_parse(struct arena *arena, struct str text, struct err *err)
{
    return json_parse_within(arena, text, JSON_NODES_MAX, err);
}

struct json *json_parse_own(struct arena *arena, struct str text, struct err *err)
{
    return json_parse_within(arena, text, SIZE_MAX, err);
}

/* ---- skimming ---- */

static bool skim(struct json_parser *ps, struct json *(*parse)(struct json_parser *), struct json_span *out)
{
    struct json slots[JSON_DEPTH_MAX + 1];
    const char *start = ps->p;
    ps->slots = slots;
    const struct json *node = parse(ps);
    ps->slots = NULL;
    if (node && out)
        *out = (struct json_span){node->kind, node->count, node->kind == JSON_INT ? node->i : 0,
                                  str_make(start, (size_t)(ps->p - start))};
    return node != NULL;
}

bool json_skim(struct str text, struct json_span *root, struct err *err)
{
    struct json_parser ps = parser_of(text, NULL, SIZE_MAX, err);
    return skip_to_root(&ps) && skim(&ps, parse_value, root) && skip_to_end(&ps);
}

struct json_children json_children_of(const struct json_span *parent)
{
    return (struct json_children){str_skip(parent->source, 1), parent->count, parent->kind == JSON_OBJECT};
}

/* The text is well-formed, so there is no need to check where commas and colons are. */
static void skip_separators(struct json_parser *ps)
{
    while (skip_space(ps) && (*ps->p == ',' || *ps->p == ':'))
        ps->p++;
}

bool json_child_next(struct json_children *all, struct json_span *key, struct json_span *value)
{
    struct json_parser ps = parser_of(all->rest, NULL, SIZE_MAX, NULL);
    if (all->left == 0)
        return false;
    all->left--;
    skip_separators(&ps);
    if (all->have_keys && !skim(&ps, parse_key, key))
        return false;
    skip_separators(&ps);
    bool is_read = skim(&ps, parse_value, value);
    all->rest = str_make(ps.p, (size_t)(ps.end - ps.p));
    return is_read;
}

struct str json_span_text(struct arena *arena, const struct json_span *value)
{
    struct json_parser ps = parser_of(value->source, arena, 0, NULL);
    struct str text = value->source;
    bool is_quoted = *ps.p == '"' || *ps.p == '\'';
    return !is_quoted || parse_string(&ps, &text) ? text : STR_NULL;
}
