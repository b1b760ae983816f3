/* The words for the settings of a consumer group. */
#include "admin/plain/words.h"

#include "base/time_read.h"
#include "model/attributes.h"
#include "model/hold.h"
#include "model/lane.h"
#include "model/retry_rule.h"

const char group_attribute_help[] =
    "attributes:\n"
    "  consume.rate, consume.window       --rate, --window\n"
    "  consume.filter.conflict            --filter-conflict\n"
    "  handover, handover.limit           --handover, --handover-limit\n"
    "  lane.of, lane.percent, lane.idle   --lane-of, --lane-percent, --lane-idle\n"
    "  lane.property, lane.value          --lane-match\n"
    "  retry.policy.applied               true or false: the delays of retries count for consumers that pull, too\n"
    "  retry.bound.times                  set by --retries: while it equals that number, it beats the defaults of clients\n"
    "  retry.bound.delays                 the same for --retry-delays, in ms: 1000/20000\n"
    "  priority.factor                    percentage of pops that go by priority (default 100)\n"
    "  lite.bind.topic                    the topic whose lite topics the group reads\n"
    "  lite.sub.model                     Shared, or Exclusive: a lite topic has one client at a time\n"
    "  lite.sub.reset.offset.exclusive    true: a client that takes a lite topic over begins at its start\n"
    "  lite.sub.reset.offset.unsubscribe  true: so does the next one after a client has unsubscribed\n"
    "  lite.sub.client.quota              lite topics that one client may subscribe to (default 2000)\n"
    "  lite.sub.client.max.event.cnt      notifications that may wait for one client\n"
    "  lite.sub.wildcard                  true: the group reads all lite topics of its topic\n";

static const char *read_rate(struct wording *w, const struct word *word, const char *text)
{
    size_t digits = strspn(text, "0123456789");
    int32_t n;
    bool is_rate = str_to_i32(str_make(text, digits), &n) && n > 0 &&
                   (text[digits] == '\0' || str_has_item(STR_LIT("/s,/min,/h"), ',', str_from(text + digits)));
    word_put(w, word->keys[0], is_rate ? text : NULL);
    return is_rate || word_is_off(text) ? NULL
                                        : "write 100/s, 20/min, 5/h or off. To stop a group: crocket pause group";
}

/* The second key makes the number beat the defaults of clients (model/retry_rule.h). */
static const char *read_retries(struct wording *w, const struct word *word, const char *text)
{
    bool is_default = strcmp(text, "default") == 0;
    const char *advice =
        word_read_number(w, word, is_default ? WORD_TEXT(w->arena, "%d", RETRIES_OF_CLIENTS).ptr : text);
    word_put(w, RETRY_BOUND_TIMES, is_default ? NULL : SETTING(&w->wanted, SET_RETRIES).ptr);
    return advice;
}

static struct str write_retries(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    bool is_default =
        kv_table_i64(settings, SET_RETRIES) == RETRIES_OF_CLIENTS && SETTING(settings, RETRY_BOUND_TIMES).len == 0;
    return is_default ? STR_NULL : SETTING(settings, SET_RETRIES);
}

static const char *read_delays(struct wording *w, const struct word *word, const char *text)
{
    struct str *delays;
    size_t n = strcmp(text, "default") == 0 ? 0 : arena_items(w->arena, str_from(text), ',', &delays);
    int64_t ms;
    for (size_t i = 0; i < n; i++) {
        if (!span_read(delays[i], &ms))
            return "write times such as 1s,20s,5m, or default";
        delays[i] = WORD_TEXT(w->arena, "%lld", (long long)ms);
    }
    word_put(w, SET_POLICY, n ? plan_policy_of(w->arena, arena_join(w->arena, ",", delays, n)).ptr : NULL);
    word_put(w, RETRY_BOUND_DELAYS, n ? arena_strz(w->arena, arena_join(w->arena, "/", delays, n)) : NULL);
    return NULL;
}

static struct str write_delays(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    struct str *delays;
    size_t n = arena_items(a, plan_delays_of(a, SETTING(settings, SET_POLICY)), ',', &delays);
    int64_t ms;
    for (size_t i = 0; i < n; i++)
        if (str_to_i64(delays[i], &ms))
            delays[i] = word_span(a, ms);
    return n ? arena_join(a, ",", delays, n) : STR_NULL;
}

static const char *read_handover(struct wording *w, const struct word *word, const char *text)
{
    word_put(w, "handover", word_is_off(text) ? NULL : text);
    if (word_is_off(text))
        word_put(w, "handover.limit", NULL);
    return word_is_off(text) || strcmp(text, "calm") == 0 ? NULL : "it must be calm or off";
}

static const char *read_conflict(struct wording *w, const struct word *word, const char *text)
{
    bool waits = strcmp(text, "wait") == 0;
    word_put(w, FILTER_CONFLICT, waits ? NULL : text);
    return waits || strcmp(text, "skip") == 0 ? NULL : "it must be wait or skip";
}

static const char *read_base(struct wording *w, const struct word *word, const char *text)
{
    word_put(w, LANE_OF, text);
    return words_check_name(str_from(text), IGNORED) ? "it must be the name of a group" : NULL;
}

static const char *read_match(struct wording *w, const struct word *word, const char *text)
{
    const char *equals = strchr(text, '=');
    if (equals ? equals == text || equals[1] == '\0' || strchr(text, ',') : !word_is_off(text))
        return "write KEY=VALUE without a comma, such as env=blue, or off";
    word_put(w, LANE_PROPERTY, equals ? WORD_TEXT(w->arena, "%.*s", (int)(equals - text), text).ptr : NULL);
    word_put(w, LANE_VALUE, equals ? equals + 1 : NULL);
    return NULL;
}

static struct str write_match(struct arena *a, const struct word *word, const struct kv_table *settings)
{
    const struct str property = SETTING(settings, LANE_PROPERTY);
    return property.len ? WORD_TEXT(a, "%.*s=%.*s", STR_ARG(property), STR_ARG(SETTING(settings, LANE_VALUE)))
                        : STR_NULL;
}

static const struct word words[] = {
    {"rate", {"consume.rate"}, read_rate, word_write_value, "off"},
    {"window", {"consume.window"}, word_read_number, word_write_value, "off", 1, CONSUME_WINDOW_MAX},
    {"retries", {SET_RETRIES, RETRY_BOUND_TIMES}, read_retries, write_retries, "default", 0, INT32_MAX},
    {"retry-delays", {SET_POLICY, RETRY_BOUND_DELAYS}, read_delays, write_delays, "default"},
    {"ordered", {SET_ORDERLY}, word_read_bool, word_write_true, "false"},
    {"handover", {"handover"}, read_handover, word_write_value, "off"},
    {"handover-limit", {"handover.limit"}, word_read_number, word_write_value, "default", 1, HANDOVER_MAX_S},
    {"filter-conflict", {FILTER_CONFLICT}, read_conflict, word_write_value, "wait"},
    {"lane-of", {LANE_OF}, read_base, word_write_value, ""},
    {"lane-match", {LANE_PROPERTY, LANE_VALUE}, read_match, write_match, "off"},
    {"lane-percent", {LANE_PERCENT}, word_read_number, word_write_value, "off", 0, 100},
    {"lane-idle", {LANE_IDLE}, word_read_number, word_write_value, "default", 1, LANE_IDLE_MAX},
    {"paused", {SET_PAUSED}, word_read_bool, word_write_true},
};
const struct vocabulary group_words = {"groups", "attributes", group_attribute_help, words,
                                       sizeof words / sizeof words[0]};
