#include "sdk/error.h"

#include "client/failure.h"
#include "wire/remoting/command.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

static _Thread_local crocket_error last;

void error_refused(crocket_error *e, const char *who, const struct rem_command *answer)
{
    static const struct {
        int code;
        enum crocket_cause cause;
    } causes[] = {
        {RESP_NO_PERMISSION, CROCKET_DENIED},      {RESP_USER_NOT_EXIST, CROCKET_DENIED},
        {RESP_TOPIC_NOT_EXIST, CROCKET_NOT_FOUND}, {RESP_SUBSCRIPTION_GROUP_NOT_EXIST, CROCKET_NOT_FOUND},
        {RESP_QUERY_NOT_FOUND, CROCKET_NOT_FOUND}, {RESP_MESSAGE_ILLEGAL, CROCKET_INVALID},
        {RESP_INVALID_PARAMETER, CROCKET_INVALID}, {RESP_SUBSCRIPTION_PARSE_FAILED, CROCKET_INVALID},
    };
    *e = (crocket_error){
        .cause = CROCKET_REFUSED, .code = answer->code, .remedy = rem_remedy(answer->code, answer->remark)};
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++)
        if (causes[i].code == answer->code)
            e->cause = causes[i].cause;
    snprintf(e->text, sizeof e->text, "%s" RMQ_LIBRARY_REFUSED "%d: %.*s", who, answer->code,
             STR_ARG(str_is_null(answer->remark) ? STR_LIT("no reason given") : answer->remark));
}

/* ---- setting errors ---- */

__attribute__((format(printf, 4, 0))) static void set(crocket_error *e, enum crocket_cause cause, enum error_kind kind,
                                                      const char *fmt, va_list ap)
{
    char text[sizeof e->text]; /* written first to a buffer of its own, as an argument may point into e->text */
    vsnprintf(text, sizeof text, fmt, ap);
    *e = (crocket_error){.cause = cause, .remedy = kind};
    snprintf(e->text, sizeof e->text, "%s", text);
}

void error_set(crocket_error *e, enum crocket_cause cause, enum error_kind kind, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    set(e, cause, kind, fmt, ap);
    va_end(ap);
}

void error_from(crocket_error *e, const struct err *err)
{
    bool scarce = err->code == ENOMEM || err->code == EAGAIN || err->code == EMFILE || err->code == ENFILE;
    error_set(e, scarce ? CROCKET_NO_MEMORY : CROCKET_INVALID, scarce ? TEMPORARY : FOR_GOOD, "%s", err->text);
}

bool error_give(const crocket_error **out, const crocket_error *e)
{
    if (e && e != &last)
        last = *e;
    if (out)
        *out = e ? &last : NULL;
    return e == NULL;
}

bool fail(const crocket_error **out, enum crocket_cause cause, enum error_kind kind, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    set(&last, cause, kind, fmt, ap);
    va_end(ap);
    return error_give(out, &last);
}

/* ---- reading errors ---- */

enum crocket_cause crocket_error_cause(const crocket_error *e)
{
    return e->cause;
}

const char *crocket_error_text(const crocket_error *e)
{
    return e->text;
}

bool crocket_error_is_temporary(const crocket_error *e)
{
    return e->remedy & REM_AGAIN;
}

bool crocket_error_is_unsure(const crocket_error *e)
{
    return e->remedy & REM_PERHAPS_STORED;
}

int crocket_error_code(const crocket_error *e)
{
    return e->code;
}
