#include "sdk/client_conf.h"

#include "base/json/json.h"
#include "net/tls/tls_conf.h"

static const char *const compression_names[] = {
    [COMPRESS_ZLIB] = "ZLIB", [COMPRESS_LZ4] = "LZ4", [COMPRESS_ZSTD] = "ZSTD", NULL};

static const char *const model_names[] = {"BROADCASTING", "CLUSTERING", NULL}; /* in the order of enum message_model */
static const char *const start_names[] = {"CONSUME_FROM_LAST_OFFSET", "CONSUME_FROM_FIRST_OFFSET",
                                          "CONSUME_FROM_TIMESTAMP", NULL};
static const char *const orderly_names[] = {"false", "true", "key", NULL};
static const char *const strategy_names[] = {"AVG", "AVG_BY_CIRCLE", NULL};

static const struct conf_key keys[] = {
#define CONF_KEYS   "sdk/client_conf.def"
#define CONF_STRUCT struct client_conf
#include "base/conf/conf_rows.h"
};

const struct conf_table client_conf_table = {"client", keys, sizeof keys / sizeof keys[0]};

const char *client_conf_word(const char *name, int value)
{
    return conf_find(&client_conf_table, str_from(name))->words[value];
}

bool client_conf_has_tls(struct str name)
{
    static const char *const others[] = {"tls.test.mode.enable", "tls.replication.enable"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (str_eqz(name, others[i]))
            return false;
    return str_starts(name, STR_LIT("tls.")) && !str_starts(name, STR_LIT("tls.server."));
}

static void describe(struct jw *w, const struct conf_key *k)
{
    static const char *const types[] = {"true or false", "number", "number", "text", "word"};
    jw_begin_object(w);
    jw_members(w, JW("name", k->name), JW("type", types[k->type]));
    if (k->type == CONF_BOOL)
        jw_kbool(w, "default", k->def != 0);
    else if (k->type == CONF_STR)
        jw_kstr(w, "default", str_from(k->def_text));
    else if (k->type == CONF_ENUM)
        jw_kstr(w, "default", str_from(k->words[k->def]));
    else
        jw_ki64(w, "default", k->def);
    if (k->type == CONF_I32 || k->type == CONF_I64)
        jw_members(w, JW("min", k->min), JW("max", k->max), JW("unit", k->unit));
    if (k->type == CONF_ENUM) {
        jw_karray(w, "words");
        for (size_t i = 0; k->words[i]; i++)
            jw_str(w, str_from(k->words[i]));
        jw_end_array(w);
    }
    jw_kstr(w, "doc", str_from(k->doc));
    jw_end_object(w);
}

void client_conf_describe(struct buf *out)
{
    struct jw w = jw_to(out);
    jw_begin_array(&w);
    for (size_t i = 0; i < client_conf_table.count; i++)
        describe(&w, &client_conf_table.keys[i]);
    for (size_t i = 0; i < tls_conf_table.count; i++)
        if (client_conf_has_tls(str_from(tls_conf_table.keys[i].name)))
            describe(&w, &tls_conf_table.keys[i]);
    jw_end_array(&w);
    buf_add_byte(out, '\0');
}
