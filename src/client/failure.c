#include "client/failure.h"

#include "client/client_int.h"
#include "model/lane.h"
#include "wire/remoting/headers/headers_admin.h"

#include <errno.h>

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
    /* A second text is that of RocketMQ 4. */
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
