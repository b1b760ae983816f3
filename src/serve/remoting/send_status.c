#include "serve/remoting/send_status.h"

#include "model/client_library.h"
#include "serve/backend/forward.h"
#include "wire/remoting/send_flags.h"

struct producer_traits producer_traits_of(const struct rem_command *request)
{
    if (!rem_is_send(request->code))
        return (struct producer_traits){0};
    /* All releases of Crocket name themselves so. RocketMQ's client for C++ reports 4.6.0. */
    bool is_crocket = request->language == REM_LANG_CPP && request->version == ROCKETMQ_VERSION;
    if (is_crocket || (request->flag & FORWARDED_FLAG))
        return (struct producer_traits){false, request->flag & (SEND_FAILS_AT_RISK | SEND_PROGRESS)};
    return (struct producer_traits){true, SEND_FAILS_AT_RISK};
}

bool status_mark(struct rem_frame *response, bool is_at_risk, struct producer_traits producer)
{
    rem_frame_bool(response, is_at_risk ? REM_AT_RISK : SEND_KEEPS_STATUS, true);
    return !is_at_risk || !(producer.flags & SEND_FAILS_AT_RISK);
}

void at_risk_refuse(const struct rem_token *t)
{
    struct rem_frame f;
    if (rem_token_begin(t, &f, RESP_SYSTEM_ERROR))
        rem_token_end(t, &f, STR_LIT(REM_AT_RISK_TEXT), STR_NULL);
}

void face_pass_response(const struct rem_token *t, struct producer_traits producer, const struct rem_command *response)
{
    if (producer.gets_error && rem_is_unconfirmed(response))
        at_risk_refuse(t);
    else
        rem_token_pass(t, response);
}
