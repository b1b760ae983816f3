/* The words for the settings of a topic. */
#include "admin/plain/words.h"

#include "base/time_read.h"
#include "model/retention.h"

#include <ctype.h>

enum { HOUR_S = 3600, QUEUES_MAX = 65535 };

/* Hours from which on brokers keep messages for ever, and which still fit into Java's milliseconds. */
#define FOR_EVER_HOURS "2000000000000"

const char topic_attribute_help[] =
    "attributes:\n"
    "  reserve.time           --retention in hours; 0 keeps the topic out of tiered storage\n"
    "  expire.after           --retention in seconds; the shorter of the two counts\n"
    "  key.hash               --key-hash\n"
    "  message.type           --type, in capitals\n"
    "  cleanup.policy         DELETE, or COMPACTION for --compact; cannot be changed\n"
    "  queue.type             SimpleCQ, or BatchCQ for batches; cannot be changed\n"
    "  stream                 true for --stream; cannot be changed\n"
    "  lite.topic.expiration  time after which its idle lite topics expire, up to 30d\n";

/* A number would also make unread queues readable. */
static struct str write_queues(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    /* That of read queues counts as 0 if masters differ in it. */
    bool hides = kv_table_i64(settings, SET_READ_QUEUES) < kv_table_i64(settings, SET_QUEUES);
    return hides ? STR_LIT(WORD_KEEP) : SETTING(settings, SET_QUEUES);
}

/* Sets one of the two attributes and removes the other, since the shorter time would count. */
static const char *read_retention(struct wording *w, const struct word *word, const char *text)
{
    bool is_for_ever = strcmp(text, "forever") == 0;
    int64_t s = 0;
    if (!is_for_ever && strcmp(text, "default") != 0 && (!span_read_as(str_from(text), 1000, &s) || s <= 0))
        return "write 90s, 15m, 12h, 30d, 1y, forever, or default to keep messages until they are read";
    bool in_hours = s % HOUR_S == 0;
    const char *number = s ? WORD_TEXT(w->arena, "%lld", (long long)(in_hours ? s / HOUR_S : s)).ptr : NULL;
    word_put(w, in_hours ? RESERVE_TIME : EXPIRE_AFTER, is_for_ever ? FOR_EVER_HOURS : number);
    word_put(w, in_hours ? EXPIRE_AFTER : RESERVE_TIME, NULL);
    return NULL;
}

static struct str write_retention(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    int32_t n;
    if (str_eqz(SETTING(settings, RESERVE_TIME), FOR_EVER_HOURS))
        return STR_LIT("forever");
    if (str_to_i32(SETTING(settings, EXPIRE_AFTER), &n))
        return n % HOUR_S ? word_span(a, n * INT64_C(1000)) : STR_NULL;
    return str_to_i32(SETTING(settings, RESERVE_TIME), &n) && n > 0 ? word_span(a, n * INT64_C(1000) * HOUR_S)
                                                                    : STR_NULL;
}

static const char *read_key_hash(struct wording *w, const struct word *word, const char *text)
{
    word_put(w, KEY_HASH, word_is_off(text) ? NULL : text);
    return word_is_off(text) || strcmp(text, KEY_HASH_JAVA) == 0 ? NULL : "it must be java or default";
}

/* A new ordered or FIFO topic would get it unless the words say otherwise. */
static struct str write_key_hash(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    bool keeps_order =
        str_eqz(SETTING(settings, SET_ORDER), "true") || str_eqz(SETTING(settings, "message.type"), "FIFO");
    bool lacks = SETTING(settings, KEY_HASH).len == 0 && keeps_order;
    return lacks ? STR_LIT("default") : SETTING(settings, KEY_HASH);
}

static const char *read_type(struct wording *w, const struct word *word, const char *text)
{
    static const char *const types[] = {"NORMAL", "FIFO", "DELAY", "TRANSACTION", "PRIORITY", "LITE", "MIXED", NULL};
    const char *const *type = types;
    while (*type && !str_ieq(str_from(text), str_from(*type)))
        type++;
    word_put(w, word->keys[0], *type);
    return *type || strcmp(text, "default") == 0
               ? NULL
               : "it must be normal, fifo, delay, transaction, priority, lite or mixed";
}

static struct str write_type(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    char *text = need(arena_printf(a, "%.*s", STR_ARG(SETTING(settings, "message.type"))));
    for (char *c = text; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return str_from(text);
}

static const char *read_compact(struct wording *w, const struct word *word, const char *text)
{
    const char *advice = word_read_bool(w, word, text);
    word_put(w, "cleanup.policy", str_eqz(SETTING(&w->wanted, "cleanup.policy"), "true") ? "COMPACTION" : NULL);
    return advice;
}

static struct str write_compact(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    return str_eqz(SETTING(settings, "cleanup.policy"), "COMPACTION") ? STR_LIT("true") : STR_NULL;
}

static const char *read_stream(struct wording *w, const struct word *word, const char *text)
{
    const char *advice = word_read_bool(w, word, text);
    if (str_eqz(SETTING(&w->wanted, TOPIC_STREAM), "true"))
        word_put(w, "queue.type", "BatchCQ");
    else
        word_put(w, TOPIC_STREAM, NULL);
    return advice;
}

static const struct word words[] = {
    {"queues", {SET_QUEUES}, word_read_number, write_queues, NULL, 1, QUEUES_MAX},
    {"retention", {RESERVE_TIME, EXPIRE_AFTER}, read_retention, write_retention, "default"},
    {"ordered", {SET_ORDER}, word_read_bool, word_write_true, "false"},
    {"key-hash", {KEY_HASH}, read_key_hash, write_key_hash},
    {"type", {"message.type"}, read_type, write_type, "default"},
    {"compact", {"cleanup.policy"}, read_compact, write_compact, "false"},
    {"stream", {TOPIC_STREAM}, read_stream, word_write_true, "false"},
    {"paused", {SET_PAUSED}, word_read_bool, word_write_true},
};
const struct vocabulary topic_words = {"topics", "attributes", topic_attribute_help, words,
                                       sizeof words / sizeof words[0]};
