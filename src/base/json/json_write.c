/*
 * Every key and every value begins with put_comma, which writes a comma or a new line where one is needed.
 *
 * No function fails: if memory runs out, the buffer remembers it (buf_ok), and bytes that are not UTF-8 become U+FFFD.
 */
#include "base/json/json.h"

#include "base/utf8.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

void jw_init(struct jw *w, struct buf *out)
{
    *w = jw_to(out);
}

static void new_line(struct jw *w)
{
    buf_add_byte(w->out, '\n');
    for (int i = 0; i < w->depth; i++)
        buf_add_byte(w->out, '\t');
}

static void put_comma(struct jw *w, bool own_line)
{
    if (w->after_key) {
        w->after_key = false;
        return;
    }
    if (!w->first)
        buf_add_byte(w->out, ',');
    w->first = false;
    if (own_line && w->pretty && w->depth > 0)
        new_line(w);
}

static void open_bracket(struct jw *w, char bracket)
{
    put_comma(w, true);
    buf_add_byte(w->out, (uint8_t)bracket);
    w->depth++;
    w->first = true;
}

static void close_bracket(struct jw *w, char bracket)
{
    w->depth--;
    if (w->pretty && !w->first)
        new_line(w);
    buf_add_byte(w->out, (uint8_t)bracket);
    w->first = false;
}

void jw_begin_object(struct jw *w)
{
    open_bracket(w, '{');
}

void jw_end_object(struct jw *w)
{
    close_bracket(w, '}');
}

void jw_begin_array(struct jw *w)
{
    open_bracket(w, '[');
}

void jw_end_array(struct jw *w)
{
    close_bracket(w, ']');
}

static void escape_unit(struct jw *w, uint32_t unit)
{
    static const char hex[] = "0123456789ABCDEF";
    char text[6] = {'\\', 'u', hex[unit >> 12 & 15], hex[unit >> 8 & 15], hex[unit >> 4 & 15], hex[unit & 15]};
    buf_add(w->out, text, sizeof text);
}

/* Writes a character for which is_plain is false. Returns its length in the source. */
static size_t write_special(struct jw *w, const unsigned char *p, size_t left)
{
    static const char letters[] = {
        ['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f', ['\r'] = 'r', ['"'] = '"', ['/'] = '/', ['\\'] = '\\'};
    if (p[0] < sizeof letters && letters[p[0]]) {
        char text[2] = {'\\', letters[p[0]]};
        buf_add(w->out, text, 2);
        return 1;
    }
    if (p[0] < 0x80) {
        escape_unit(w, p[0]);
        return 1;
    }
    uint32_t cp;
    size_t n = utf8_decode(str_make(p, left), &cp);
    if (n == 0) {
        /* The output must be valid UTF-8, whatever bytes a name has. Java's decoder puts the same character in their
         * place. */
        cp = 0xFFFD;
        p = (const unsigned char *)UTF8_REPLACEMENT;
    }
    if (!w->escape_non_ascii && !utf8_is_control(cp)) {
        buf_add(w->out, p, n ? n : 3);
    } else if (cp < 0x10000) {
        escape_unit(w, cp);
    } else {
        escape_unit(w, 0xD800 + ((cp - 0x10000) >> 10));
        escape_unit(w, 0xDC00 + ((cp - 0x10000) & 0x3FF));
    }
    return n ? n : 1;
}

/* Returns whether a character needs no escape. With escape_non_ascii a slash needs one too, as in fastjson's format
 * BrowserCompatible. */
static bool is_plain(const struct jw *w, unsigned char c)
{
    return c >= ' ' && c < 0x7F && c != '"' && c != '\\' && (c != '/' || !w->escape_non_ascii);
}

static void write_quoted(struct jw *w, struct str s)
{
    const unsigned char *p = (const unsigned char *)s.ptr;
    size_t i = 0;
    buf_add_byte(w->out, '"');
    while (i < s.len) {
        size_t start = i;
        while (i < s.len && is_plain(w, p[i]))
            i++;
        buf_add(w->out, p + start, i - start);
        if (i < s.len)
            i += write_special(w, p + i, s.len - i);
    }
    buf_add_byte(w->out, '"');
}

static void after_name(struct jw *w)
{
    buf_add_byte(w->out, ':');
    w->after_key = true;
}

void jw_key(struct jw *w, struct str key)
{
    put_comma(w, true);
    write_quoted(w, key);
    after_name(w);
}

void jw_key_i64(struct jw *w, int64_t key, bool quoted)
{
    /* fastjson's pretty format starts a new line only for quoted keys. */
    put_comma(w, quoted);
    if (quoted)
        buf_add_byte(w->out, '"');
    buf_add_i64(w->out, key);
    if (quoted)
        buf_add_byte(w->out, '"');
    after_name(w);
}

void jw_key_object_begin(struct jw *w)
{
    put_comma(w, false);
    w->after_key = true;
}

void jw_key_object_end(struct jw *w)
{
    after_name(w);
}

void jw_str(struct jw *w, struct str value)
{
    put_comma(w, true);
    if (str_is_null(value))
        buf_add_lit(w->out, "null");
    else
        write_quoted(w, value);
}

void jw_i64(struct jw *w, int64_t value)
{
    put_comma(w, true);
    buf_add_i64(w->out, value);
}

void jw_double(struct jw *w, double value)
{
    char text[40];
    if (!isfinite(value)) {
        jw_null(w);
        return;
    }
    put_comma(w, true);
    /* Use the fewest digits that give the same number when read back. */
    for (int digits = 15; digits <= 17; digits++) {
        snprintf(text, sizeof text, "%.*g", digits, value);
        if (strtod(text, NULL) == value)
            break;
    }
    size_t mantissa = strcspn(text, "e");
    buf_add(w->out, text, mantissa);
    if (memchr(text, '.', mantissa) == NULL)
        buf_add_lit(w->out, ".0");
    buf_add(w->out, text + mantissa, strlen(text + mantissa));
}

void jw_bool(struct jw *w, bool value)
{
    put_comma(w, true);
    buf_add_str(w->out, value ? STR_LIT("true") : STR_LIT("false"));
}

void jw_null(struct jw *w)
{
    put_comma(w, true);
    buf_add_lit(w->out, "null");
}

void jw_raw(struct jw *w, struct str json)
{
    put_comma(w, true);
    buf_add_str(w->out, json);
}

static void node_key(struct jw *w, const struct json *key)
{
    if (key->kind == JSON_OBJECT) {
        jw_key_object_begin(w);
        jw_node(w, key);
        jw_key_object_end(w);
    } else if (key->kind == JSON_INT) {
        jw_key_i64(w, key->i, false);
    } else {
        jw_key(w, key->text);
    }
}

void jw_node(struct jw *w, const struct json *node)
{
    switch (node->kind) {
    case JSON_OBJECT:
        jw_begin_object(w);
        JSON_EACH(member, node) {
            if (member->kind == JSON_NULL)
                continue;
            node_key(w, member->key);
            jw_node(w, member);
        }
        jw_end_object(w);
        break;
    case JSON_ARRAY:
        jw_begin_array(w);
        JSON_EACH(child, node)
            jw_node(w, child);
        jw_end_array(w);
        break;
    case JSON_STRING:
        jw_str(w, node->text);
        break;
    default:
        jw_raw(w, node->text);
    }
}

void jw_kstr(struct jw *w, const char *key, struct str value)
{
    if (str_is_null(value))
        return;
    jw_key(w, str_from(key));
    jw_str(w, value);
}

void jw_ki64(struct jw *w, const char *key, int64_t value)
{
    jw_key(w, str_from(key));
    jw_i64(w, value);
}

void jw_kdouble(struct jw *w, const char *key, double value)
{
    jw_key(w, str_from(key));
    jw_double(w, value);
}

void jw_kbool(struct jw *w, const char *key, bool value)
{
    jw_key(w, str_from(key));
    jw_bool(w, value);
}

void jw_kobject(struct jw *w, const char *key)
{
    jw_key(w, str_from(key));
    jw_begin_object(w);
}

void jw_karray(struct jw *w, const char *key)
{
    jw_key(w, str_from(key));
    jw_begin_array(w);
}

void jw_put_members(struct jw *w, const struct jw_member *members, size_t n)
{
    for (const struct jw_member *m = members; m < members + n; m++)
        if (m->kind == JW_IS_TEXT)
            jw_kstr(w, m->key, m->text);
        else if (m->kind == JW_IS_NUMBER)
            jw_ki64(w, m->key, m->number);
        else if (m->kind == JW_IS_DOUBLE)
            jw_kdouble(w, m->key, m->real);
        else
            jw_kbool(w, m->key, m->number);
}

void jw_put_object(struct jw *w, const struct jw_member *members, size_t n)
{
    jw_begin_object(w);
    jw_put_members(w, members, n);
    jw_end_object(w);
}

bool jw_same(void (*write)(struct jw *w, const void *item), const void *x, const void *y)
{
    struct buf a = {0}, b = {0};
    struct jw to_a = jw_to(&a), to_b = jw_to(&b);
    write(&to_a, x);
    write(&to_b, y);
    bool same = buf_ok(&a) && buf_ok(&b) && str_eq(buf_str(&a), buf_str(&b));
    buf_free(&a);
    buf_free(&b);
    return same;
}
