#include "wire/http/xml.h"

#include "base/utf8.h"

#define SPACE " \t\r\n"

static bool take(struct str *rest, const char *text)
{
    bool has = str_starts(*rest, str_from(text));
    *rest = str_skip(*rest, has ? strlen(text) : 0);
    return has;
}

/* Takes all up to and with `end`. Returns what comes before it; null if there is no such end. */
static struct str take_until(struct str *rest, const char *end)
{
    ptrdiff_t at = str_find(*rest, str_from(end));
    struct str before = at < 0 ? STR_NULL : str_make(rest->ptr, (size_t)at);
    *rest = str_skip(*rest, at < 0 ? rest->len : (size_t)at + strlen(end));
    return before;
}

static void skip_space(struct str *rest)
{
    while (rest->len && rest->ptr[0] && strchr(SPACE, rest->ptr[0]))
        *rest = str_skip(*rest, 1);
}

static bool take_start(struct str *rest, struct str *name, bool *is_empty)
{
    size_t n = 0;
    if (!take(rest, "<"))
        return false;
    while (n < rest->len && strchr(SPACE "/<>!?", rest->ptr[n]) == NULL)
        n++;
    *name = str_make(rest->ptr, n);
    for (*rest = str_skip(*rest, n); n && rest->len && rest->ptr[0] != '<';) {
        if ((*is_empty = take(rest, "/>")) || take(rest, ">"))
            return true;
        if (take(rest, "\""))
            (void)take_until(rest, "\"");
        else if (take(rest, "'"))
            (void)take_until(rest, "'");
        else
            *rest = str_skip(*rest, 1);
    }
    return false;
}

static bool take_end(struct str *rest, struct str name)
{
    struct str found = take(rest, "</") ? take_until(rest, ">") : STR_NULL;
    return found.len && str_eq(str_trim(found), name);
}

/* Reads what follows an &. Returns the code point, or -1. */
static int32_t take_reference(struct str *rest)
{
    static const char *const names[] = {"amp;", "lt;", "gt;", "quot;", "apos;"};
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (take(rest, names[i]))
            return "&<>\"'"[i];
    int32_t base = take(rest, "#x") ? 16 : take(rest, "#") ? 10 : 0, cp = 0;
    struct str number = base ? take_until(rest, ";") : STR_NULL;
    for (size_t i = 0; i < number.len; i++) {
        char c = number.ptr[i];
        const char *digit = memchr(digits, c >= 'A' ? c | 0x20 : c, (size_t)base);
        if (digit == NULL || (cp = cp * base + (int32_t)(digit - digits)) > 0x10FFFF)
            return -1;
    }
    return number.len ? cp : -1;
}

/* Java 8 writes a character as two references, one for each surrogate. */
static int32_t take_character(struct str *rest)
{
    int32_t cp = take_reference(rest);
    if (cp < 0xD800 || cp > 0xDFFF)
        return cp;
    int32_t low = cp < 0xDC00 && take(rest, "&") ? take_reference(rest) : -1;
    return low >= 0xDC00 && low <= 0xDFFF ? 0x10000 + ((cp - 0xD800) << 10) + (low - 0xDC00) : -1;
}

/* Decodes text up to the next tag, to *at. It does not become longer. */
static const char *take_text(struct str *rest, char **at)
{
    while (rest->len) {
        size_t n = 0;
        while (n < rest->len && rest->ptr[n] != '<' && rest->ptr[n] != '&')
            n++;
        (void)str_put(at, str_make(rest->ptr, n));
        *rest = str_skip(*rest, n);
        if (take(rest, "<![CDATA[")) {
            (void)str_put(at, take_until(rest, "]]>"));
        } else if (take(rest, "&")) {
            int32_t cp = take_character(rest);
            if (cp < 0)
                return "an & begins neither a predefined entity nor a character reference";
            *at = str_put_utf8(*at, (uint32_t)cp);
        } else {
            break;
        }
    }
    return NULL;
}

const char *xml_read(struct arena *a, struct str document, const char *root, struct xml_element *out, size_t most,
                     size_t *n)
{
    struct str rest = document, name;
    char *at = arena_alloc(a, document.len + 1);
    bool is_empty, has_nothing;
    *n = 0;
    if (at == NULL)
        return "out of memory";
    (void)take(&rest, "\xEF\xBB\xBF");
    if (take(&rest, "<?xml"))
        (void)take_until(&rest, "?>");
    skip_space(&rest);
    if (str_starts(rest, STR_LIT("<!")))
        return "document types and comments are not accepted";
    if (!take_start(&rest, &name, &has_nothing) || !str_eqz(name, root))
        return "it does not begin with that element";
    for (skip_space(&rest); !has_nothing && !str_starts(rest, STR_LIT("</")); skip_space(&rest)) {
        if (*n == most)
            return "it has too many elements";
        struct xml_element *e = &out[(*n)++];
        if (!take_start(&rest, &e->name, &is_empty))
            return "there is something else where an element has to be";
        const char *begin = at, *why = is_empty ? NULL : take_text(&rest, &at);
        if (why || !(is_empty || take_end(&rest, e->name)))
            return why ? why : "an element is not closed, or has more in it than text";
        e->text = str_make(begin, (size_t)(at - begin));
    }
    return (has_nothing || take_end(&rest, name)) && str_blank(rest) ? NULL : "it does not end with that element";
}

bool xml_carries(uint32_t cp)
{
    return cp < 0x20 ? cp == '\t' || cp == '\n' || cp == '\r' : cp != 0xFFFE && cp != 0xFFFF;
}

void xml_add(struct buf *out, const char *name, struct str text)
{
    size_t plain = 0;
    buf_printf(out, "<%s>", name);
    for (size_t i = 0, n; i < text.len; i += n) {
        uint32_t cp = (uint8_t)text.ptr[i];
        n = cp < 0x80 ? 1 : utf8_decode(str_skip(text, i), &cp);
        /* Parsers turn a plain CR into LF. */
        const char *other = n == 0 || !xml_carries(cp) ? UTF8_REPLACEMENT
                            : cp == '&'                ? "&amp;"
                            : cp == '<'                ? "&lt;"
                            : cp == '>'                ? "&gt;"
                            : cp == '\r'               ? "&#13;"
                                                       : NULL;
        n = n ? n : 1;
        if (other) {
            buf_add(out, text.ptr + plain, i - plain);
            buf_add_str(out, str_from(other));
            plain = i + n;
        }
    }
    if (text.len)
        buf_add_str(out, str_skip(text, plain));
    buf_printf(out, "</%s>", name);
}
