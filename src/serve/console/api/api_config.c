/* Shows the configuration of a broker, and changes single keys of it. */
#include "broker/broker_conf.h"
#include "client/admin/broker.h"
#include "serve/console/api/api.h"
#include "store/store_conf.h"

#include <errno.h>

int api_config(struct api *a)
{
    struct str name = api_needed(a, "name"), text, line, key;
    const char *address = str_is_null(name) ? NULL : api_broker(a, name, api_number(a, "id", 0, 0, INT64_MAX));
    if (address == NULL || rmq_broker_config(a->client, address, &text, &a->err))
        return -1;
    jw_karray(&a->out, "items");
    while (str_split(&text, '\n', &line)) {
        if (!str_split(&line, '=', &key) || str_blank(key))
            continue;
        jw_object(&a->out, JW("key", str_trim(key)), JW("value", line.len ? str_trim(line) : STR_LIT("")));
    }
    jw_end_array(&a->out);
    return 0;
}

/* A preview does not reach the broker. It only warns, since a broker of another release may accept other values. */
static void write_warning(struct api *a, struct str key, struct str value)
{
    const struct conf_table *table = conf_find(&broker_conf_table, key) ? &broker_conf_table : &store_conf_table;
    const struct conf_key *k = conf_find(table, key);
    struct err why;
    if (k && conf_check(table, key, value, &why))
        body_write_texts(&a->out, "warnings", (struct str[]){str_from(why.text)}, 1);
    else if (k && k->subject == ABOUT_ADDRESSES) /* clients may no longer find the broker */
        body_write_texts(&a->out, "warnings", (struct str[]){str_from(k->doc)}, 1);
}

/* Changes one configuration key of a broker, which checks the value. "note" in the answer says when the change takes
 * effect. */
int api_configure(struct api *a)
{
    struct str name = api_given(a, "name"), key = api_given(a, "key"), value = json_str(a->given, "value");
    struct str text, note = STR_NULL;
    if (str_is_null(name) || str_is_null(key))
        return -1;
    if (str_is_null(value) || memchr(value.ptr, '\n', value.len))
        return err_set(&a->err, EINVAL, "%.*s needs \"value\", one line", STR_ARG(a->request->path));
    const char *address = api_broker(a, name, json_i64(a->given, "id", 0));
    if (address == NULL || rmq_broker_config(a->client, address, &text, &a->err))
        return -1;
    struct str old = rmq_config_value(text, arena_strz(&a->client->arena, key));
    if (str_is_null(old))
        return err_set(&a->err, ENOENT, "broker %.*s has no key %.*s", STR_ARG(name), STR_ARG(key));
    const char *k = arena_strz(&a->client->arena, key), *v = arena_strz(&a->client->arena, value);
    if (rmq_update_broker_config(a->client, address, k, v, &note, &a->err))
        return -1;
    api_changes_begin(a);
    api_change(a, name, k, old, value, NULL);
    api_changes_end(a);
    if (api_is_preview(a))
        write_warning(a, key, value);
    else
        jw_kstr(&a->out, "note", note);
    return 0;
}
