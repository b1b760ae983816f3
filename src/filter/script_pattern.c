/*
 * string.find, match and gmatch for Lua's patterns (section 6.4.1 of its manual). Each comparison takes a step, so a
 * pattern that would search for hours ends at the script's limit.
 */
#include "filter/script_int.h"

#include <ctype.h>
#include <stdlib.h>

enum { CAPTURES_MAX = 32, DEPTH_MAX = 150, POSITION = -2, OPEN = -1, PLAIN_A_STEP = 64 };

struct pattern_capture {
    const char *at;
    ptrdiff_t len; /* length of the capture; OPEN: its closing bracket has not been reached; POSITION: an empty () */
};

/* State of a search. Positions in the pattern end at `stop`, those in the text at `end`. */
struct pattern_search {
    lua_State *L;
    const char *text, *end;
    const char *pattern, *stop;
    int captures, depth;
    struct pattern_capture capture[CAPTURES_MAX];
};

static const char *match_from(struct pattern_search *x, const char *s, const char *p);

static void __attribute__((noreturn)) fail(struct pattern_search *x, const char *why)
{
    luaL_error(x->L, "malformed pattern: %s", why);
    abort(); /* not reached: luaL_error does not return */
}

/* ---- one character ---- */

/* Returns the end of the set that begins with the [ at p. */
static const char *set_end(struct pattern_search *x, const char *p)
{
    p++;
    if (p < x->stop && *p == '^')
        p++;
    /* A ] in the first place is an ordinary character. */
    for (bool first = true; p < x->stop && (first || *p != ']'); first = false) {
        if (*p++ == '%' && p++ >= x->stop)
            break;
    }
    if (p >= x->stop)
        fail(x, "a [ without its ]");
    return p + 1;
}

/* Returns the end of the character class at p: a character, a %x or a set. */
static const char *class_end(struct pattern_search *x, const char *p)
{
    if (*p == '[')
        return set_end(x, p);
    if (*p == '%' && p + 1 >= x->stop)
        fail(x, "it ends with %");
    return p + (*p == '%' ? 2 : 1);
}

static int is_zero(int c)
{
    return c == 0;
}

static bool in_letter_class(unsigned char c, unsigned char letter)
{
    static int (*const tests[26])(int) = {
        /* NOLINTNEXTLINE(misc-redundant-expression): each row names its letter */
        ['a' - 'a'] = isalpha, ['c' - 'a'] = iscntrl,  ['d' - 'a'] = isdigit, ['g' - 'a'] = isgraph,
        ['l' - 'a'] = islower, ['p' - 'a'] = ispunct,  ['s' - 'a'] = isspace, ['u' - 'a'] = isupper,
        ['w' - 'a'] = isalnum, ['x' - 'a'] = isxdigit, ['z' - 'a'] = is_zero,
    };
    int lower = tolower(letter);
    if (lower < 'a' || lower > 'z' || tests[lower - 'a'] == NULL)
        return c == letter;
    return (tests[lower - 'a'](c) != 0) == (islower(letter) != 0);
}

/* Returns whether c is in the set p..end, which includes its brackets. */
static bool in_set(unsigned char c, const char *p, const char *end)
{
    bool wanted = true;
    p++;
    end--;
    if (*p == '^') {
        wanted = false;
        p++;
    }
    while (p < end) {
        if (*p == '%' && p + 1 < end) {
            if (in_letter_class(c, (unsigned char)p[1]))
                return wanted;
            p += 2;
        } else if (p + 2 < end && p[1] == '-') {
            if ((unsigned char)p[0] <= c && c <= (unsigned char)p[2])
                return wanted;
            p += 3;
        } else if ((unsigned char)*p++ == c) {
            return wanted;
        }
    }
    return !wanted;
}

static bool fits_class(unsigned char c, const char *p, const char *end)
{
    switch (*p) {
    case '.':
        return true;
    case '%':
        return in_letter_class(c, (unsigned char)p[1]);
    case '[':
        return in_set(c, p, end);
    default:
        return (unsigned char)*p == c;
    }
}

static bool fits(const struct pattern_search *x, const char *s, const char *p, const char *end)
{
    return s < x->end && fits_class((unsigned char)*s, p, end);
}

/* ---- repetitions ---- */

/* Matches a greedy repetition: tries as many as possible first, then fewer. */
static const char *most(struct pattern_search *x, const char *s, const char *p, const char *end)
{
    ptrdiff_t n = 0;
    while (fits(x, s + n, p, end))
        n++;
    script_spend(x->L, n);
    for (; n >= 0; n--) {
        const char *r = match_from(x, s + n, end + 1);
        if (r)
            return r;
    }
    return NULL;
}

/* Matches a lazy repetition: tries none first, then more. */
static const char *least(struct pattern_search *x, const char *s, const char *p, const char *end)
{
    for (;; s++) {
        const char *r = match_from(x, s, end + 1);
        if (r || !fits(x, s, p, end))
            return r;
    }
}

/* Matches %bxy; p is at x. */
static const char *balanced(struct pattern_search *x, const char *s, const char *p)
{
    if (x->stop - p < 2)
        fail(x, "%b wants two characters");
    if (s >= x->end || *s != *p)
        return NULL;
    int open = 1;
    for (const char *at = s + 1; at < x->end; at++) {
        script_spend(x->L, 1);
        if (*at == p[1] && --open == 0)
            return at + 1;
        if (*at == p[0] && p[0] != p[1])
            open++;
    }
    return NULL;
}

/* ---- captures ---- */

static const char *open_capture(struct pattern_search *x, const char *s, const char *p, ptrdiff_t len)
{
    if (x->captures >= CAPTURES_MAX)
        luaL_error(x->L, "a pattern with more than %d captures", CAPTURES_MAX);
    x->capture[x->captures++] = (struct pattern_capture){s, len};
    const char *r = match_from(x, s, p);
    if (r == NULL)
        x->captures--;
    return r;
}

static const char *close_capture(struct pattern_search *x, const char *s, const char *p)
{
    int i = x->captures - 1;
    while (i >= 0 && x->capture[i].len != OPEN)
        i--;
    if (i < 0)
        fail(x, "a ) without its (");
    x->capture[i].len = s - x->capture[i].at;
    const char *r = match_from(x, s, p);
    if (r == NULL)
        x->capture[i].len = OPEN;
    return r;
}

/* Matches %1 to %9: the text of an earlier capture. */
static const char *repeated(struct pattern_search *x, const char *s, char digit)
{
    int i = digit - '1';
    if (i < 0 || i >= x->captures || x->capture[i].len == OPEN)
        luaL_error(x->L, "malformed pattern: there is no capture %%%d", i + 1);
    ptrdiff_t len = x->capture[i].len == POSITION ? 0 : x->capture[i].len;
    script_spend(x->L, len / PLAIN_A_STEP);
    return x->end - s >= len && memcmp(x->capture[i].at, s, (size_t)len) == 0 ? s + len : NULL;
}

/* Matches %f[set]; p is at the set. */
static bool at_frontier(struct pattern_search *x, const char *s, const char *p, const char **behind)
{
    if (p >= x->stop || *p != '[')
        fail(x, "%f wants a [set]");
    const char *end = set_end(x, p);
    *behind = end;
    unsigned char before = s == x->text ? 0 : (unsigned char)s[-1], here = s < x->end ? (unsigned char)*s : 0;
    return !in_set(before, p, end) && in_set(here, p, end);
}

/* ---- the search ---- */

/* Matches a class with its repetition. Returns false if *out has the final result; otherwise *s and *p are after the
 * match. */
static bool single(struct pattern_search *x, const char **s, const char **p, const char **out)
{
    const char *end = class_end(x, *p);
    char how = end < x->stop ? *end : '\0';
    bool fit = fits(x, *s, *p, end);
    *out = NULL;
    if (how == '*' || (how == '+' && fit)) {
        *out = most(x, *s + (how == '+'), *p, end);
        return false;
    }
    if (how == '-') {
        *out = least(x, *s, *p, end);
        return false;
    }
    if (how == '?') {
        if (fit && (*out = match_from(x, *s + 1, end + 1)))
            return false;
        *p = end + 1;
        return true;
    }
    if (!fit || how == '+')
        return false;
    *s += 1;
    *p = end;
    return true;
}

/* Matches %b, %f and %1 to %9. Returns true if one of them is at *p; if it matched, *s and *p are after it. */
static bool special(struct pattern_search *x, const char **s, const char **p, bool *matched)
{
    const char *behind, *to;
    char kind = *p + 1 < x->stop ? (*p)[1] : '\0';
    if (**p != '%' || (kind != 'b' && kind != 'f' && !(kind >= '0' && kind <= '9')))
        return false;
    if (kind == 'f') {
        *matched = at_frontier(x, *s, *p + 2, &behind);
        *p = behind;
        return true;
    }
    to = kind == 'b' ? balanced(x, *s, *p + 2) : repeated(x, *s, kind);
    *matched = to != NULL;
    *p += kind == 'b' ? 4 : 2;
    if (to)
        *s = to;
    return true;
}

static const char *walk(struct pattern_search *x, const char *s, const char *p)
{
    const char *out;
    bool matched;
    while (p < x->stop) {
        script_spend(x->L, 1);
        if (*p == '(')
            return p + 1 < x->stop && p[1] == ')' ? open_capture(x, s, p + 2, POSITION)
                                                  : open_capture(x, s, p + 1, OPEN);
        if (*p == ')')
            return close_capture(x, s, p + 1);
        if (*p == '$' && p + 1 == x->stop)
            return s == x->end ? s : NULL;
        if (special(x, &s, &p, &matched)) {
            if (!matched)
                return NULL;
        } else if (!single(x, &s, &p, &out)) {
            return out;
        }
    }
    return s;
}

/* Matches the pattern from p on at s. Returns the end of the match, or NULL. */
static const char *match_from(struct pattern_search *x, const char *s, const char *p)
{
    if (++x->depth > DEPTH_MAX)
        luaL_error(x->L, "the pattern is too complex");
    script_spend(x->L, 1);
    const char *r = walk(x, s, p);
    x->depth--;
    return r;
}

static void begin_search(struct pattern_search *x, lua_State *L, int text, int pattern)
{
    size_t len;
    x->L = L;
    x->captures = x->depth = 0;
    x->text = luaL_checklstring(L, text, &len);
    x->end = x->text + len;
    x->pattern = luaL_checklstring(L, pattern, &len);
    x->stop = x->pattern + len;
    if (x->text == NULL || x->pattern == NULL)
        fail(x, "not a string"); /* not reached: luaL_checklstring does not return, but the analyzer cannot know that */
}

static void push_capture(const struct pattern_search *x, int i)
{
    const struct pattern_capture *c = &x->capture[i];
    if (c->len == OPEN)
        luaL_error(x->L, "malformed pattern: a ( without its )");
    else if (c->len == POSITION)
        lua_pushinteger(x->L, c->at - x->text + 1);
    else
        lua_pushlstring(x->L, c->at, (size_t)c->len);
}

/* Pushes the captures; without any, and with `whole`, the text from..to. Returns how many. */
static int push_captures(const struct pattern_search *x, const char *from, const char *to, bool whole)
{
    if (x->captures == 0 && whole) {
        lua_pushlstring(x->L, from, (size_t)(to - from));
        return 1;
    }
    luaL_checkstack(x->L, x->captures, "too many captures");
    for (int i = 0; i < x->captures; i++)
        push_capture(x, i);
    return x->captures;
}

/* ---- the functions ---- */

/* Returns where the search starts: argument 3, which counts from the end if negative. */
static size_t first_place(lua_State *L, size_t len)
{
    lua_Integer at = luaL_optinteger(L, 3, 1);
    if (at > 0)
        return (size_t)at - 1;
    if (at == 0 || at < -(lua_Integer)len)
        return 0;
    return len + (size_t)at;
}

static int find_plain(struct pattern_search *x, size_t at)
{
    size_t text = (size_t)(x->end - x->text), wanted = (size_t)(x->stop - x->pattern);
    script_spend(x->L, (int64_t)((text - at + wanted) / PLAIN_A_STEP));
    const char *found = wanted ? memmem(x->text + at, text - at, x->pattern, wanted) : x->text + at;
    if (found == NULL) {
        lua_pushnil(x->L);
        return 1;
    }
    lua_pushinteger(x->L, found - x->text + 1);
    lua_pushinteger(x->L, found - x->text + (ptrdiff_t)wanted);
    return 2;
}

static bool has_specials(const struct pattern_search *x)
{
    for (const char *p = x->pattern; p < x->stop; p++)
        if (*p && strchr("^$*+?.([%-", *p))
            return true;
    return false;
}

static int search(lua_State *L, bool find)
{
    struct pattern_search x;
    begin_search(&x, L, 1, 2);
    size_t at = first_place(L, (size_t)(x.end - x.text));
    if (at > (size_t)(x.end - x.text)) {
        lua_pushnil(L);
        return 1;
    }
    if (find && (lua_toboolean(L, 4) || !has_specials(&x)))
        return find_plain(&x, at);
    const char *p = x.pattern;
    bool anchored = p < x.stop && *p == '^';
    for (const char *s = x.text + at; s <= x.end; s++) {
        x.captures = 0;
        const char *to = match_from(&x, s, p + anchored);
        if (to && find) {
            lua_pushinteger(L, s - x.text + 1);
            lua_pushinteger(L, to - x.text);
            return push_captures(&x, s, to, false) + 2;
        }
        if (to)
            return push_captures(&x, s, to, true);
        if (anchored)
            break;
    }
    lua_pushnil(L);
    return 1;
}

static int pattern_find(lua_State *L)
{
    return search(L, true);
}

static int match(lua_State *L)
{
    return search(L, false);
}

/* Returns the next match for gmatch. Upvalues: text, pattern, where to continue, end of the last match. */
static int next_match(lua_State *L)
{
    struct pattern_search x;
    begin_search(&x, L, lua_upvalueindex(1), lua_upvalueindex(2));
    const char *last = x.text + lua_tointeger(L, lua_upvalueindex(4));
    for (const char *s = x.text + lua_tointeger(L, lua_upvalueindex(3)); s <= x.end; s++) {
        x.captures = 0;
        const char *to = match_from(&x, s, x.pattern);
        /* Skip an empty match directly after another one. */
        if (to == NULL || to == last)
            continue;
        lua_pushinteger(L, to - x.text);
        lua_copy(L, -1, lua_upvalueindex(3));
        lua_replace(L, lua_upvalueindex(4));
        return push_captures(&x, s, to, true);
    }
    return 0;
}

static int gmatch(lua_State *L)
{
    luaL_checkstring(L, 1);
    luaL_checkstring(L, 2);
    lua_settop(L, 2);
    lua_pushinteger(L, 0);
    lua_pushinteger(L, -1);
    lua_pushcclosure(L, next_match, 4);
    return 1;
}

void script_open_patterns(lua_State *L)
{
    static const luaL_Reg functions[] = {{"find", pattern_find}, {"match", match}, {"gmatch", gmatch}, {NULL, NULL}};
    luaL_setfuncs(L, functions, 0);
}
