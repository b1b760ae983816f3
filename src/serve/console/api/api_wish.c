/* The filter of searches and of live messages: by tag, keys, text and a value in a JSON body. */
#include "serve/console/api/api.h"

#include "base/json/json_skim.h"
#include "client/message/pull.h"
#include "message/unpack.h"

enum { FIELD_NODES_MAX = 100000 };

struct api_wish api_wish(struct api *a)
{
    struct str tag = str_trim(api_param(a, "tag"));
    return (struct api_wish){.tag = tag.len ? arena_strz(&a->client->arena, tag) : NULL,
                             .key = str_trim(api_param(a, "key")),
                             .text = api_param(a, "text"),
                             .field = str_trim(api_param(a, "field"))};
}

bool api_has_wish(const struct api_wish *wish)
{
    return wish->tag || wish->key.len || wish->text.len || wish->field.len;
}

/* ---- values in JSON ---- */

struct wanted_value {
    struct str text;         /* as it was typed; null: any value */
    const struct json *json; /* the same text as JSON; NULL if it is none */
};

static bool has_fraction(const struct json *node)
{
    return node->kind == JSON_DOUBLE && memchr(node->text.ptr, '.', node->text.len);
}

static double number_of(const struct json *node)
{
    return node->kind == JSON_INT ? (double)node->i : node->d;
}

static bool is_number(const struct json *node)
{
    return node->kind == JSON_INT || node->kind == JSON_DOUBLE;
}

/* Whole numbers are compared as texts, since a double cannot tell long ids apart. */
static bool is_value(const struct json *node, const struct wanted_value *w)
{
    if (str_is_null(w->text) || str_eq(node->text, w->text))
        return true;
    if (w->json == NULL)
        return false;
    if (w->json->kind == JSON_STRING)
        return node->kind == JSON_STRING && str_eq(node->text, w->json->text);
    return is_number(node) && is_number(w->json) && (has_fraction(node) || has_fraction(w->json)) &&
           !(number_of(node) < number_of(w->json) || number_of(node) > number_of(w->json));
}

static bool ends_step(char c)
{
    return c == '.' || c == '[' || c == ']';
}

/* Takes the next step of a path such as items.0.sku or items[0].sku. */
static bool next_step(struct str *path, struct str *step)
{
    while (path->len && ends_step(*path->ptr))
        *path = str_skip(*path, 1);
    size_t len = 0;
    while (len < path->len && !ends_step(path->ptr[len]))
        len++;
    *step = str_trim(str_make(path->ptr, len));
    *path = str_skip(*path, len);
    return len > 0;
}

/* Where the path names no index of an array, any of its items may have the value. */
static bool has_value(const struct json *node, struct str path, const struct wanted_value *w)
{
    struct str rest = path, step;
    const bool has_step = next_step(&rest, &step);
    if (!has_step && is_value(node, w))
        return true;
    int64_t index = 0, wanted_index = 0;
    const bool has_index = has_step && str_to_i64(step, &wanted_index);
    JSON_EACH(child, node) {
        bool is_on_path = true;
        if (node->kind == JSON_OBJECT)
            is_on_path = has_step && str_eq(json_text(child->key), step);
        else if (has_index)
            is_on_path = index++ == wanted_index;
        const bool takes_step = node->kind == JSON_OBJECT || has_index || str_eqz(step, "*");
        if (is_on_path && has_value(child, takes_step ? rest : path, w))
            return true;
    }
    return false;
}

static bool has_field(struct str body, struct str field)
{
    struct arena arena = {0};
    struct wanted_value w = {0};
    struct str path = field;
    const ptrdiff_t equals = str_find(field, STR_LIT("="));
    if (equals >= 0) {
        path.len = (size_t)equals;
        w.text = str_trim(str_skip(field, (size_t)equals + 1));
        w.json = json_parse_within(&arena, w.text, FIELD_NODES_MAX, IGNORED);
    }
    const struct json *root = json_parse_within(&arena, body, FIELD_NODES_MAX, IGNORED);
    const bool has = root && has_value(root, path, &w);
    arena_free(&arena);
    return has;
}

/* ---- messages ---- */

/* Spaces separate the keys of a message, so one that was sent with "order 99" has two. */
static bool has_keys(struct str properties, struct str keys)
{
    for (struct str one; str_item(&keys, ' ', &one);)
        if (!msg_has_key(properties, one))
            return false;
    return true;
}

bool api_is_wanted(const struct api_wish *wish, const struct msg *m)
{
    struct buf plain = {0};
    if (wish->tag && !msg_tag_wanted(str_from(wish->tag), m->properties))
        return false;
    if (!has_keys(m->properties, wish->key))
        return false;
    if (wish->text.len == 0 && wish->field.len == 0)
        return true;
    bool packed = (m->sys_flag & MSG_FLAG_COMPRESSED) && msg_unpack(m, API_UNPACKED_MAX, &plain) == INFLATE_OK;
    const struct str body = packed ? buf_str(&plain) : m->body;
    bool wanted = (wish->text.len == 0 || str_find(body, wish->text) >= 0) &&
                  (wish->field.len == 0 || has_field(body, wish->field));
    buf_free(&plain);
    return wanted;
}
