#include "client/failure.h"

#include "client/client_int.h"
#include "message/transaction.h"
#include "model/lane.h"
#include "model/mirrored.h"
#include "model/topic_retention.h"
#include "wire/remoting/headers/headers_admin.h"

#include <errno.h>
#include <stdio.h>

/* The first row that fits counts. Released brokers send these remarks. */
static const struct {
    enum err_code code;
    const char *remark;
    enum rmq_failure failure;
} failures[] = {
    {ECONNREFUSED, "", RMQ_NOT_SENT},
    {EDESTADDRREQ, "", RMQ_NOT_SENT}, /* net/dial.c: the name does not resolve */
    {ETIMEDOUT, "cannot connect to ", RMQ_NOT_CONNECTED},
    {ETIMEDOUT, "", RMQ_SILENT},
    {EHOSTUNREACH, "", RMQ_SILENT},
    {ENETUNREACH, "", RMQ_SILENT},
    {EPIPE, "", RMQ_BROKEN},
    {ENOMEM, "", RMQ_BROKEN},
    {EPROTO, "", RMQ_UNREADABLE},
    {ERR_RESP(SYSTEM_ERROR), "this broker is a slave", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_ERROR), "offset in slave broker", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_ERROR), "has no master at the moment", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_ERROR), "the master changed meanwhile", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_ERROR), "not all replicas in sync have copied it", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_BUSY), "the master has changed", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_BUSY), "the disk or the replicas lack the newest messages", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_BUSY), "the deletion cannot be written to the commit log", RMQ_NOT_MASTER},
    {ERR_RESP(SYSTEM_BUSY), "", RMQ_BUSY},
    {ERR_RESP(REQUEST_CODE_NOT_SUPPORTED), "", RMQ_UNSUPPORTED},
    {ERR_RESP(NO_PERMISSION), "", RMQ_FORBIDDEN},
};

enum rmq_failure rmq_failure_of(const struct err *err)
{
    for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++)
        if (failures[i].code == err->code && strstr(err->text, failures[i].remark))
            return failures[i].failure;
    if (rem_response_in(err->code) >= 0)
        return RMQ_REFUSED;
    return err->code >= ENOTSOCK && err->code <= EHWPOISON ? RMQ_BROKEN : RMQ_LOCAL; /* those of sockets and TLS */
}

bool rmq_is_unreached(const struct err *err)
{
    return rmq_failure_of(err) <= RMQ_SILENT;
}

bool rmq_is_lost(const struct err *err)
{
    return rmq_failure_of(err) <= RMQ_BROKEN;
}

bool rmq_is_unanswered(const struct err *err)
{
    return rmq_failure_of(err) <= RMQ_UNREADABLE;
}

unsigned rmq_remedy(const struct err *err)
{
    if (!rmq_is_lost(err))
        return rem_remedy(rem_response_in(err->code), STR_NULL);
    return REM_AGAIN | REM_OTHER_BROKER | (rmq_failure_of(err) == RMQ_NOT_SENT ? 0 : REM_PERHAPS_STORED);
}

bool rmq_is_unsupported(const struct err *err)
{
    return rmq_failure_of(err) == RMQ_UNSUPPORTED;
}

bool rmq_may_be_unsupported(const struct err *err)
{
    return rmq_is_unsupported(err) || rmq_failure_of(err) == RMQ_FORBIDDEN;
}

bool rmq_confirm_unsupported(struct rmq_client *c, const char *address, struct str topic, struct err *err)
{
    if (rmq_failure_of(err) != RMQ_FORBIDDEN)
        return rmq_is_unsupported(err);
    return rmq_ask(c, address, REQUEST(REQ_GET_TOPIC_CONFIG, topic_req, .topic = topic), NULL, err) == 0 ||
           err->code == ERR_RESP(TOPIC_NOT_EXIST);
}

bool rmq_remark_is(struct str text, enum rmq_remark remark)
{
    /* A second text is that of RocketMQ 4, or of another cause with the same effect. */
    static const char *const texts[][2] = {
        [REMARK_UNKNOWN_ATTRIBUTE] = {"unsupported key"},
        [REMARK_NO_RECORD] = {"can not find message by the offset"},
        [REMARK_NO_PART] = {"no such part"},
        [REMARK_NO_SQL] = {"SQL92"},
        [REMARK_DELETED_LANE] = {LANE_WAS_DELETED},
        [REMARK_USER_EXISTS] = {"The user is existed"},
        [REMARK_NO_POLICY] = {"The acl is not exist"},
        [REMARK_UNSIGNED] = {"username cannot be null"},
        [REMARK_NO_USER] = {" is not found.", " is disabled."},
        [REMARK_WRONG_SIGNATURE] = {"check signature failed", "Check signature failed"},
        [REMARK_LACKS_PERMISSION] = {" has no permission to access ", "Need admin permission"},
        [REMARK_NO_RESERVE_MARK] = {RESERVE_APPLIED},
        [REMARK_AWAY] = {"[REJECTREQUEST]", MIRROR_NO_CONSUMERS},
        [REMARK_DECIDED_BEFORE] = {TRANSACTION_DECIDED_BEFORE},
    };
    const char *const *forms = texts[remark];
    return str_find(text, str_from(forms[0])) >= 0 || (forms[1] && str_find(text, str_from(forms[1])) >= 0);
}

bool rmq_has_remark(const struct err *err, enum rmq_remark remark)
{
    return rmq_remark_is(str_from(err->text), remark);
}

struct str rmq_refused_attribute(const struct err *err)
{
    static const struct str remarks[] = {STR_LIT("attempt to delete a nonexistent key: "),
                                         STR_LIT("attempt to update an unchangeable attribute. key: ")};
    for (size_t i = 0; i < sizeof remarks / sizeof remarks[0]; i++) {
        const char *at = strstr(err->text, remarks[i].ptr);
        if (at)
            return str_make(at + remarks[i].len, strcspn(at + remarks[i].len, " ;,"));
    }
    return STR_NULL;
}

/* ---- refusals in the user's words ---- */

enum { PARTS = 4 };

#define NO_POLICY "no matched policies. Needed: "
#define NO_GROUP                                                                                                       \
    "user $1 has no permission to use group $2 from $3. An administrator can allow it: crocket set user $1 --group $2"

/* The first row that fits counts. In a remark, * stands for a word; $1 is the first of them, and $t that one as a time
 * in ms. What follows the remark stays. */
static const struct {
    const char *remark, *plain;
} rows[] = {
    {"User:* has no permission to access Topic:* from *, " NO_POLICY "Pub",
     "user $1 has no permission to send to topic $2 from $3. An administrator can allow it: crocket set user $1 --produce $2 (or --topic $2, if it also consumes)"},
    {"User:* has no permission to access Topic:* from *, " NO_POLICY "Sub",
     "user $1 has no permission to read topic $2 from $3. An administrator can allow it: crocket set user $1 --consume $2 (or --topic $2, if it also sends)"},
    {"User:* has no permission to access Group:* from *, " NO_POLICY "Sub or Get", NO_GROUP},
    {"User:* has no permission to access Group:* from *, " NO_POLICY "Sub", NO_GROUP},
    {"User:* has no permission to access * from *, no matched policies.",
     "user $1 has no permission for $2 from $3. Ask an administrator."},
    {"User:* has no permission to access * from *, the decision is deny.",
     "user $1 has no permission for $2 from $3: a rule denies it. Ask an administrator."},
    {"username cannot be null." RMQ_SIGN_IN, "this cluster requires a login." RMQ_SIGN_IN},
    {"username cannot be null.", "this cluster requires a login." RMQ_SIGN_IN},
    {"check signature failed.", "the secret is wrong: check ROCKETMQ_SECRET_KEY, or the keys of your context"},
    {"User:* is not found.", "there is no user $1: check ROCKETMQ_ACCESS_KEY, or the keys of your context"},
    {"User:* is disabled.", "user $1 is paused. An administrator can end that: crocket resume user $1"},
    {"The specified * contains illegal characters, allowing only ^[%|a-zA-Z0-9_-]+$",
     "invalid $1 name: use only letters, digits, _ and -"},
    {"The specified * is longer than topic max length.", "the $1 name is too long"},
    {"topic[*] not exist, apply first please!", "there is no topic $1. To create it: crocket create topic $1"},
    {"subscription group [*] does not exist,", "there is no group $1. To create it: crocket create group $1"},
    {"subscription group no permission, *: its base group * is paused", "the base group $2 of lane $1 is paused"},
    {"subscription group no permission, *", "group $1 is paused"},
    {"the topic[*] sending message is forbidden", "topic $1 is paused. To end that: crocket resume topic $1"},
    {"Sending message to topic[*] is forbidden.", "topic $1 belongs to the broker: send to another one"},
    {REM_AT_RISK_TEXT, REM_AT_RISK_TEXT ". It may be stored, so consumers may then get it twice"},
    {"Required message key is missing", "a message for a compacted topic needs a key"},
    {"the message is illegal, maybe msg body or properties length not matched. msg body length limit *B, msg properties "
     "length limit 32KB.",
     "the message is too large or malformed: the limit is $1 bytes (maxMessageSize), and 32 KiB for its properties"},
    {"timer message illegal, the delay time should not be bigger than the max delay *ms; or if set del msg, the delay "
     "time should be bigger than the current time",
     "the delay is invalid, or longer than the maximum of $t (timerMaxDelaySec)"},
    {"The broker does not support consumer to filter message by SQL92 (enablePropertyFilter=false)",
     "SQL filters are off: start the server with --set enablePropertyFilter=true"},
    {"MIXED message type is not supported.", "the type mixed needs enableMixedMessageType=true on the brokers"},
    {"parse the consumer's subscription failed", "invalid filter"},
};

/* Returns the end of the remark in a text that begins with it; otherwise NULL. */
static const char *match(const char *text, const char *remark, struct str parts[PARTS])
{
    for (;;) {
        size_t len = strcspn(remark, "*");
        if (strncmp(text, remark, len) != 0)
            return NULL;
        text += len;
        if (remark[len] == '\0')
            return text;
        remark += len + 1;
        const size_t word = strcspn(text, " ;"), next = strcspn(remark, "*");
        len = 0;
        while (len < word && (next == 0 || strncmp(text + len, remark, next) != 0))
            len++;
        *parts++ = str_make(text, len);
        text += len;
    }
}

static void add(char out[PLAIN_ERROR], struct str text)
{
    const size_t len = strlen(out);
    snprintf(out + len, PLAIN_ERROR - len, "%.*s", STR_ARG(text));
}

static void add_time(char out[PLAIN_ERROR], struct str ms)
{
    enum { DAY_MS = 86400000 };
    char text[48];
    int64_t n = 0;
    const bool in_days = str_to_i64(ms, &n) && n > DAY_MS && n % DAY_MS == 0;
    snprintf(text, sizeof text, "%lld %s", (long long)(n / (in_days ? DAY_MS : 1000)), in_days ? "days" : "seconds");
    add(out, str_from(text));
}

/* Adds the plain form of the remark with which the text begins, and returns the rest of the text; NULL: it has none. */
static const char *add_plain(char out[PLAIN_ERROR], const char *text)
{
    struct str parts[PARTS] = {0};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *rest = match(text, rows[i].remark, parts);
        if (rest == NULL || str_starts(str_from(rest), STR_LIT(" or "))) /* one of several permissions would do */
            continue;
        for (const char *at = rows[i].plain; *at; at++) {
            if (*at != '$')
                add(out, str_make(at, 1));
            else if (*++at == 't')
                add_time(out, parts[0]);
            else
                add(out, parts[*at - '1']);
        }
        return rest;
    }
    return NULL;
}

/* Adds the text without the link to RocketMQ's FAQ, which explains none of this. */
static void add_rest(char out[PLAIN_ERROR], const char *text)
{
    struct str parts[PARTS];
    const char *link = strstr(text, "See https://rocketmq.apache.org/");
    const char *end = link ? match(link, "See * for further details.", parts) : NULL;
    if (end) {
        while (link > text && strchr(" \n", link[-1]))
            link--;
        add(out, str_make(text, (size_t)(link - text)));
    }
    add(out, str_from(end ? end : text));
}

/* Works on the text, because callers wrap a refusal in their own words, and some keep only those. */
const char *rmq_plain_error(const char *text, char out[PLAIN_ERROR])
{
    char plain[PLAIN_ERROR] = "";
    struct str parts[PARTS];
    const char *verb = strstr(text, RMQ_TOOL_REFUSED);
    if (verb == NULL)
        verb = strstr(text, RMQ_LIBRARY_REFUSED);
    const char *remark = verb ? match(verb, " * with code *: ", parts) : NULL;
    if (remark == NULL)
        return text;
    const char *rest = add_plain(plain, remark), *server = verb;
    while (server > text && server[-1] != ' ')
        server--;
    /* An error does not always mean that the server has refused: a send may be stored all the same.
     * Any server would give a known remark, so its address goes, unless that is part of a longer subject. */
    const bool is_subject = server == text || (server - text > 1 && server[-2] == ':');
    if (rest && is_subject)
        snprintf(out, PLAIN_ERROR, "%.*s", (int)(server - text), text);
    else
        snprintf(out, PLAIN_ERROR, "%.*s responds: ", (int)(verb - text), text);
    add(out, str_from(plain));
    add_rest(out, rest ? rest : remark);
    return out;
}
