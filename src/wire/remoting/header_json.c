/*
 * Parser for the JSON header. It reads the text in one pass and builds no tree: known members go to their fields, the
 * members of extFields to the field array, all else is skipped. Escaped strings are unescaped in place. Numbers,
 * booleans and whole objects are accepted as field values and kept as their text, since some clients send them.
 */
#include "model/client_library.h"
#include "wire/remoting/command.h"

#include "base/bytes.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

struct header_reader {
    char *at;
    char *end;
    const char *why;
};

enum { MAX_DEPTH = 32 };

static bool fail(struct header_reader *r, const char *why)
{
    if (r->why == NULL)
        r->why = why;
    return false;
}

static inline void skip_space(struct header_reader *r)
{
    while (r->at < r->end && (unsigned char)*r->at <= ' ')
        r->at++;
}

static inline bool take_char(struct header_reader *r, char c)
{
    if (r->at < r->end && *r->at == c) { /* fast path: clients send no white space */
        r->at++;
        return true;
    }
    skip_space(r);
    if (r->at == r->end || *r->at != c)
        return false;
    r->at++;
    return true;
}

/* Returns the first quote or backslash at or after p. */
static inline char *find_quote(char *p, char *end)
{
#if defined(__SSE2__)
    const __m128i quote = _mm_set1_epi8('"'), slash = _mm_set1_epi8('\\');
    for (; end - p >= 16; p += 16) {
        __m128i v = _mm_loadu_si128((const __m128i *)(const void *)p);
        int mask = _mm_movemask_epi8(_mm_or_si128(_mm_cmpeq_epi8(v, quote), _mm_cmpeq_epi8(v, slash)));
        if (mask)
            return p + __builtin_ctz((unsigned)mask);
    }
#endif
    while (p < end && *p != '"' && *p != '\\')
        p++;
    return p;
}

static int hex4(const char *p)
{
    uint8_t bytes[2];
    return str_unhex(str_make(p, 4), bytes) ? get_be16(bytes) : -1;
}

/* Decodes the escape at r->at, after the backslash, and writes its character to `to`, which never overtakes r->at. */
static char *unescape_rare(struct header_reader *r, char *to)
{
    if (r->at == r->end)
        return NULL;
    char c = *r->at++;
    switch (c) {
    case 'n':
        *to++ = '\n';
        return to;
    case 't':
        *to++ = '\t';
        return to;
    case 'r':
        *to++ = '\r';
        return to;
    case 'b':
        *to++ = '\b';
        return to;
    case 'f':
        *to++ = '\f';
        return to;
    case 'v':
        *to++ = '\v';
        return to;
    case 'u': {
        if (r->end - r->at < 4)
            return NULL;
        int cp = hex4(r->at);
        if (cp < 0)
            return NULL;
        r->at += 4;
        if (cp >= 0xD800 && cp < 0xDC00 && r->end - r->at >= 6 && r->at[0] == '\\' && r->at[1] == 'u') {
            int low = hex4(r->at + 2);
            if (low >= 0xDC00 && low < 0xE000) {
                r->at += 6;
                cp = 0x10000 + ((cp - 0xD800) << 10) + (low - 0xDC00);
            }
        }
        return str_put_utf8(to, cp >= 0xD800 && cp < 0xE000 ? 0xFFFD : (unsigned)cp);
    }
    default: /* \" \\ \/ \' stand for the character itself */
        *to++ = c;
        return to;
    }
}

/* Unescapes a character. Nearly all escapes are the separators of message properties, \u0001 and \u0002, so they have a
 * fast path. */
static inline char *unescape(struct header_reader *r, char *to)
{
    if (r->end - r->at >= 5 && memcmp(r->at, "u000", 4) == 0 && (unsigned char)(r->at[4] - '0') < 10) {
        *to = (char)(r->at[4] - '0');
        r->at += 5;
        return to + 1;
    }
    return unescape_rare(r, to);
}

/* Moves the plain characters from r->at up to the next quote or backslash to `to`. */
static inline char *move_plain(struct header_reader *r, char *to)
{
    char *p = r->at, *end = r->end;
#if defined(__SSE2__)
    const __m128i quote = _mm_set1_epi8('"'), slash = _mm_set1_epi8('\\');
    for (; end - p >= 16; p += 16, to += 16) {
        __m128i v = _mm_loadu_si128((const __m128i *)(const void *)p);
        if (_mm_movemask_epi8(_mm_or_si128(_mm_cmpeq_epi8(v, quote), _mm_cmpeq_epi8(v, slash))))
            break;
        _mm_storeu_si128((__m128i *)(void *)to, v);
    }
#endif
    while (p < end && *p != '"' && *p != '\\')
        *to++ = *p++;
    r->at = p;
    return to;
}

/* Reads a string after its opening quote. */
static inline bool string_rest(struct header_reader *r, struct str *out)
{
    char *start = r->at;
    char *p = find_quote(start, r->end);
    if (__builtin_expect(p == r->end, 0))
        return fail(r, "unterminated string");
    if (*p == '"') {
        *out = str_make(start, (size_t)(p - start));
        r->at = p + 1;
        return true;
    }
    char *to = p;
    r->at = p;
    do {
        r->at++; /* skips the backslash */
        to = unescape(r, to);
        if (to == NULL)
            return fail(r, "bad escape in a string");
        to = move_plain(r, to);
        if (r->at == r->end)
            return fail(r, "unterminated string");
    } while (*r->at != '"');
    r->at++;
    *out = str_make(start, (size_t)(to - start));
    return true;
}

/* Reads a value that is not a string. *text: its source text; *is_null: whether it is null. */
static bool other_value(struct header_reader *r, struct str *text, bool *is_null)
{
    if (r->at == r->end)
        return fail(r, "missing value");
    char *start = r->at;
    if (*r->at == '{' || *r->at == '[') {
        int depth = 0;
        while (r->at < r->end) {
            char c = *r->at++;
            if (c == '"') {
                while (r->at < r->end && *r->at != '"')
                    r->at += *r->at == '\\' && r->end - r->at > 1 ? 2 : 1;
                if (r->at == r->end)
                    return fail(r, "unterminated string");
                r->at++;
            } else if (c == '{' || c == '[') {
                if (++depth > MAX_DEPTH)
                    return fail(r, "nested too deeply");
            } else if (c == '}' || c == ']') {
                if (--depth == 0) {
                    *text = str_make(start, (size_t)(r->at - start));
                    return true;
                }
            }
        }
        return fail(r, "unterminated object or array");
    }
    while (r->at < r->end && *r->at != ',' && *r->at != '}' && *r->at != ']' && (unsigned char)*r->at > ' ')
        r->at++;
    *text = str_make(start, (size_t)(r->at - start));
    if (text->len == 0)
        return fail(r, "missing value");
    *is_null = str_eq(*text, STR_LIT("null"));
    return true;
}

/* Reads any value. *text: its source text, for a string the unescaped content; *is_null: whether it is null. */
static inline bool value(struct header_reader *r, struct str *text, bool *is_null)
{
    *is_null = false;
    if (take_char(r, '"'))
        return string_rest(r, text);
    return other_value(r, text, is_null);
}

static inline bool key(struct header_reader *r, struct str *out)
{
    if (!take_char(r, '"'))
        return fail(r, "missing member name");
    if (!string_rest(r, out))
        return false;
    return take_char(r, ':') || fail(r, "missing colon");
}

enum fields_state { NEXT_FIELD, BEHIND_FIELD, FIELDS_CLOSED, FIELDS_BAD };

/*
 * Fast path for fields as every known client writes them: "key":"value", no white space, no escapes in the key. It uses
 * a local pointer, which takes half the time of the general path, and stops at the first field that looks different.
 */
static enum fields_state plain_fields(struct header_reader *r, struct rem_command *c)
{
    char *p = r->at, *end = r->end;
    uint32_t n = c->n_ext;
    enum fields_state state = NEXT_FIELD;
    while (state == NEXT_FIELD && n < REM_MAX_EXT && end - p > 6 && *p == '"') {
        char *k = p + 1;
        char *q = k[1] == '"' && k[0] != '\\' ? k + 1 : find_quote(k, end);
        if (end - q < 4 || q[0] != '"' || q[1] != ':' || q[2] != '"')
            break;
        char *v = q + 3;
        char *e = find_quote(v, end);
        struct str text = str_make(v, (size_t)(e - v));
        if (e < end && *e == '\\') {
            r->at = v;
            if (!string_rest(r, &text))
                return FIELDS_BAD;
            e = r->at - 1;
        }
        if (end - e < 2)
            break;
        c->ext[n].key = str_make(k, (size_t)(q - k));
        c->ext[n++].value = text;
        p = e + 2;
        if (e[1] == '}') {
            state = FIELDS_CLOSED;
        } else if (e[1] != ',') {
            p = e + 1;
            state = BEHIND_FIELD;
        }
    }
    r->at = p;
    c->n_ext = n;
    return state;
}

static bool any_field(struct header_reader *r, struct rem_command *c)
{
    if (c->n_ext == REM_MAX_EXT)
        return fail(r, "too many header fields");
    struct rem_field *f = &c->ext[c->n_ext];
    bool is_null;
    if (!key(r, &f->key) || !value(r, &f->value, &is_null))
        return false;
    if (is_null)
        f->value = STR_NULL;
    c->n_ext++;
    return true;
}

static bool ext_fields(struct header_reader *r, struct rem_command *c)
{
    if (!take_char(r, '{')) {
        struct str ignored;
        bool is_null;
        return value(r, &ignored, &is_null); /* null, or a value that Java ignores */
    }
    c->has_ext = true;
    if (take_char(r, '}'))
        return true;
    enum fields_state state = plain_fields(r, c);
    if (state == FIELDS_CLOSED || state == FIELDS_BAD)
        return state == FIELDS_CLOSED;
    for (;;) {
        if (state == NEXT_FIELD && !any_field(r, c))
            return false;
        if (take_char(r, '}'))
            return true;
        if (!take_char(r, ','))
            return fail(r, "missing comma");
        state = NEXT_FIELD;
    }
}

static uint8_t language(struct str name)
{
    int32_t ordinal;
    if (str_eq(name, STR_LIT("JAVA")))
        return REM_LANG_JAVA;
    for (uint8_t i = 0; strcmp(library_language(i), "OTHER") != 0 || i == 7; i++)
        if (str_eqz(name, library_language(i)))
            return i;
    return str_to_i32(name, &ordinal) && ordinal >= 0 && ordinal < REM_LANG_UNKNOWN ? (uint8_t)ordinal
                                                                                    : REM_LANG_UNKNOWN;
}

static bool number(struct header_reader *r, struct str text, int32_t *out)
{
    return str_to_i32(text, out) || fail(r, "malformed number");
}

static bool member(struct header_reader *r, struct rem_command *c)
{
    struct str name, text;
    bool is_null;
    if (!key(r, &name))
        return false;
    if (str_eq(name, STR_LIT("extFields")))
        return ext_fields(r, c);
    if (!value(r, &text, &is_null))
        return false;
    if (is_null)
        return true;
    switch (name.len) {
    case 4:
        if (memcmp(name.ptr, "code", 4) == 0)
            return number(r, text, &c->code);
        if (memcmp(name.ptr, "flag", 4) == 0)
            return number(r, text, &c->flag);
        return true;
    case 5:
        if (memcmp(name.ptr, "relay", 5) == 0)
            c->relay = text;
        return true;
    case 6:
        if (memcmp(name.ptr, "opaque", 6) == 0)
            return number(r, text, &c->opaque);
        if (memcmp(name.ptr, "remark", 6) == 0)
            c->remark = text;
        return true;
    case 7:
        return memcmp(name.ptr, "version", 7) != 0 || number(r, text, &c->version);
    case 8:
        if (memcmp(name.ptr, "language", 8) == 0)
            c->language = language(text);
        return true;
    default:
        return true;
    }
}

bool rem_decode_json_header(char *text, size_t len, struct rem_command *out, const char **why)
{
    struct header_reader r = {text, text + len, NULL};
    bool ok = take_char(&r, '{') || fail(&r, "the header is not a JSON object");
    if (ok && !take_char(&r, '}')) {
        do
            ok = member(&r, out);
        while (ok && take_char(&r, ','));
        ok = ok && (take_char(&r, '}') || fail(&r, "unterminated header"));
    }
    *why = r.why;
    return ok;
}
