/* The parameters in the address of a call of the console, and the list that they filter, sort and page. */
#include "serve/console/api/api.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_item(struct api *a, const struct api_item *i)
{
    jw_str(&a->out, i->name);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct str names[] = {STR_LIT("orders"), STR_LIT("Mail"), STR_LIT(""), STR_LIT("%RETRY%g")};
    const struct http_request request = {.path = STR_LIT("/api/topics"), .query = str_make(data, size)};
    const struct msg message = {.body = STR_LIT("hello"), .properties = STR_LIT("TAGS\1a\2KEYS\1k l\2")};
    struct rmq_client client = {0};
    struct buf out = {0};
    struct api a = {.client = &client, .request = &request, .out = jw_to(&out)};
    (void)api_read_request(&a);
    int64_t id = api_number(&a, "id", 0, -1, 7);
    must(id >= -1 && id <= 7 && api_needed(&a, "name").len <= size);
    const struct api_wish wish = api_wish(&a);
    (void)api_is_wanted(&wish, &message);
    jw_begin_object(&a.out);
    api_list(&a, api_items(&a, names, 4), 4, write_item);
    jw_end_object(&a.out);
    const struct json *answer = json_parse(&client.arena, buf_str(&out), NULL);
    must(answer && json_get(answer, "items")->count <= (size_t)json_i64(answer, "matched", -1));
    buf_free(&out);
    arena_free(&client.arena);
    return 0;
}
