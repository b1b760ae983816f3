/* Usual values let a request pass the first checks; odd ones are at the limits of their type, or of another field's. */
#include "unit/fuzz/handlers/handlers.h"

#include "os/clock.h"
#include <ctype.h>
#include <stdio.h>

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))
#define LONG_16     "abcdefghijklmnop"
#define LONG_128    LONG_16 LONG_16 LONG_16 LONG_16 LONG_16 LONG_16 LONG_16 LONG_16

/* clang-format off */
static const int64_t odd_numbers[] = {
    0, 1, -1, 2, -2, 3, 4, 8, 12, 16, 33, 255, 999, 1024, 65535, 65536, INT32_MAX, INT32_MIN, INT64_C(1) << 32,
    INT64_C(1) << 53, INT64_C(1) << 60, -(INT64_C(1) << 60), INT64_MAX / 1000, INT64_MAX - 1, INT64_MAX, INT64_MIN};

static const struct str odd_texts[] = {
    {NULL, 0}, STR_LIT(""), STR_LIT(" "), STR_LIT("h\xF6st"), STR_LIT("\xED\xA0\x80"), STR_LIT("a\0b"),
    STR_LIT("\x1B[31m\n"), STR_LIT("%s%n"), STR_LIT("../x"), STR_LIT("\"\\"), STR_LIT("a,b;c@d+e"), STR_LIT("*"),
    STR_LIT("||"), STR_LIT("\xE4\xB8\xAD"), STR_LIT(LONG_128), STR_LIT(LONG_128 LONG_128 LONG_128), STR_LIT("T"),
    STR_LIT("L"), STR_LIT("G"), STR_LIT("other"), STR_LIT("%RETRY%"), STR_LIT("%RETRY%G"), STR_LIT("%RETRY%G_T"),
    STR_LIT("%DLQ%G"), STR_LIT("%LMQ%"), STR_LIT("%LMQ%$L$a"), STR_LIT("TBW102"), STR_LIT("rmq_sys_wheel_timer"),
    STR_LIT("RMQ_SYS_TRANS_HALF_TOPIC"), STR_LIT("true"), STR_LIT("SQL92"), STR_LIT("a > 1"), STR_LIT(":"),
    STR_LIT("127.0.0.1:2"), STR_LIT("[::1]:65535"), STR_LIT("7F00000100002A9F7FFFFFFFFFFFFFFF"),
    STR_LIT("7F00000100002A9F8000000000000000.-1.broker-a"), STR_LIT("+message.type=FIFO"),
    STR_LIT("+mirror.role=standby,+mirror.peer=127.0.0.1:2/c/b/2147483647"), STR_LIT("-message.type,+"),
    STR_LIT("0 9223372036854775807 9223372036854775807 0 0 broker-a 0 0 0"),
    STR_LIT("9223372036854775807 1152921504606846976 1152921504606846976 0 0 broker-a 0 0 9223372036854775807"),
    STR_LIT("-9223372036854775808 -1152921504606846976 -1152921504606846976 999 0 broker-a 0 0 -1"),
    STR_LIT("0 1152921504606846976 1 0 1 broker-a 2147483647 9223372036854775807 0"),
    STR_LIT("TIMER_DELIVER_MS\0019223372036854775807\2"), STR_LIT("TIMER_DELAY_SEC\0019223372036854775807\2"),
    STR_LIT("TIMER_DELAY_MS\1-9223372036854775808\2"), STR_LIT("DELAY\0012147483647\2"), STR_LIT("DELAY\1-1\2"),
    STR_LIT("TRAN_MSG\1true\2PGROUP\1\xF6\2CHECK_IMMUNITY_TIME_IN_SECONDS\0019223372036854775807\2"),
    STR_LIT("__LITE_TOPIC\1\xF6\2"), STR_LIT("INNER_MULTI_DISPATCH\1,%LMQ%,\2"), STR_LIT("RETRY_TOPIC\1\xF6\2"),
    STR_LIT("_SYS_MSG_PRIORITY_\0012147483647\2"), STR_LIT("RECONSUME_TIME\0012147483647\2"), STR_LIT("\1\2\2\1"),
    STR_LIT("M"), STR_LIT("UNIQ_KEY\1ID\2REAL_QID\00165535\2MIRRORED_QUEUE\0012147483647\2MIRRORED_DISPATCH\1%LMQ%\2"),
    STR_LIT("UNIQ_KEY\1ID\2MIRRORED_RETRY\0012:9223372036854775807:M\2"), STR_LIT("MIRRORED_TIME\1-9223372036854775808\2")};

/* By a part of the field's name, in lower case; the first row that fits counts. Other fields get "x". */
static const struct {
    const char *part, *text[USUALS]; /* a missing text is the first one */
} usual_texts[] = {
    {"litetopic", {"", "a", "", ""}}, {"defaulttopic", {"TBW102"}}, {"filtertype", {"SINGLE_TAG"}},
    {"mirrored", {"M", "%RETRY%G_M", "T"}},
    {"producergroup", {"P"}}, {"messagegroup", {"key"}}, {"topic", {"T", "L"}}, {"group", {"G", "GL", "GO"}},
    {"namespace", {""}}, {"cluster", {"DefaultCluster"}}, {"brokername", {"broker-a", "broker-b"}}, {"bname", {"broker-a"}},
    {"broker", {"broker-a"}}, {"client", {"client"}}, {"exptype", {"TAG"}}, {"expressiontype", {"TAG"}}, {"exp", {"*"}},
    {"subs", {"*"}}, {"attributes", {""}}, {"messageid", {"ID"}}, {"msgid", {"7F00000100002A9F0000000000000000"}},
    {"transactionid", {"7F00000100002A9F0000000000000000.0"}}, {"subject", {"User:x"}}, {"resource", {"Topic:T"}},
    {"properties", {"TAGS\1a\2KEYS\1x\2UNIQ_KEY\1ID\2", "__LITE_TOPIC\1a\2", "TRAN_MSG\1true\2PGROUP\1P\2UNIQ_KEY\1ID\2",
                    "TIMER_DELAY_MS\0011\2"}}};

/* Other numbers are 0. */
static const struct {
    const char *part;
    int64_t number;
} usual_numbers[] = {{"invisible", 10000}, {"nums", 2},    {"maxmsgnum", 2}, {"maxnum", 2},   {"batchsize", 2},
                     {"perm", 6},          {"count", 2},   {"brokerid", 1},  {"epoch", 1},    {"timeout", 5},
                     {"endtime", INT64_MAX}, {"maxmsgbytes", 65536}, {"kind", 1}};
/* clang-format on */

uint8_t choose_odd(struct chooser *c)
{
    unsigned at = c->at++;
    for (size_t i = 0; c->count && i < ODD_FIELDS; i++)
        if (c->request->odd[i].value && c->request->odd[i].field % c->count == at)
            return c->request->odd[i].value;
    return 0;
}

static bool has_part(struct str name, const char *part)
{
    char plain[64];
    size_t n = 0;
    for (size_t i = 0; i < name.len && n + 1 < sizeof plain; i++)
        if (name.ptr[i] != '_')
            plain[n++] = (char)tolower((unsigned char)name.ptr[i]);
    plain[n] = '\0';
    return strstr(plain, part) != NULL;
}

int64_t number_for(const struct request *r, struct str name, uint8_t odd)
{
    if (odd)
        return odd_numbers[odd % COUNT(odd_numbers)];
    if (has_part(name, "born") || has_part(name, "poptime"))
        return clock_wall_ms();
    if (has_part(name, "sysflag") && usual_of(r) == USUAL_ORDERED)
        return 4; /* a half message, or a pull with its subscription */
    for (size_t i = 0; i < COUNT(usual_numbers); i++)
        if (has_part(name, usual_numbers[i].part))
            return usual_numbers[i].number;
    return 0;
}

struct str text_for(const struct request *r, struct str name, uint8_t odd)
{
    static char text[100];
    if (odd > 2 * COUNT(odd_texts)) {
        snprintf(text, sizeof text, "%lld", (long long)number_for(r, name, odd));
        return str_from(text);
    }
    if (odd)
        return odd_texts[odd % COUNT(odd_texts)];
    if (has_part(name, "extrainfo") || has_part(name, "receipt")) {
        snprintf(text, sizeof text, "0 %lld 10000 %d 0 broker-a 0 0 0", (long long)clock_wall_ms(),
                 usual_of(r) == USUAL_PLAIN ? 0 : 999);
        return str_from(text);
    }
    if (has_part(name, "addr"))
        return STR_LIT("127.0.0.1:1");
    for (size_t i = 0; i < COUNT(usual_texts); i++)
        if (has_part(name, usual_texts[i].part)) {
            const char *own = usual_texts[i].text[usual_of(r)];
            return str_from(own ? own : usual_texts[i].text[0]);
        }
    return STR_LIT("x");
}
