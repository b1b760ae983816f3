#include "wire/remoting/requests.h"

#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/headers/headers_namesrv.h"

/* Check at compile time that rows are consistent. */
#define REQUEST(number, name, header, effect, proxied, forwarded, permission)                                          \
    _Static_assert(REM_FORWARDED_##forwarded == REM_FORWARDED_NEVER || REM_PROXIED_##proxied == REM_PROXIED_ONE ||     \
                       REM_PROXIED_##proxied == REM_PROXIED_READER || REM_PROXIED_##proxied == REM_PROXIED_NONE,       \
                   #name ": only one broker is the master, so a proxy must ask ONE, READER or NONE");                  \
    _Static_assert(REM_FORWARDED_##forwarded != REM_FORWARDED_ALWAYS || REM_##effect == REM_USES,                      \
                   #name ": slaves forward only what clients do");                                                     \
    _Static_assert(REM_PROXIED_##proxied == REM_PROXIED_NONE || REM_##effect == REM_READS || REM_##effect == REM_USES, \
                   #name ": proxies forward only what clients do");                                                    \
    _Static_assert((REM_##effect == REM_UNSERVED) == (REM_FOR_##permission == REM_FOR_NOBODY),                         \
                   #name ": a request that is served needs a permission, and no other has one");                       \
    _Static_assert(REM_FOR_##permission != REM_FOR_ANYONE || REM_##effect == REM_READS || REM_##effect == REM_USES ||  \
                       REM_##effect == REM_CHANGES,                                                                    \
                   #name ": the configuration, files and users of a server are not for anyone");
#include "wire/remoting/requests.def"
#undef REQUEST

#define none_schema (*(struct rem_schema *)NULL)

/* Returns the row of a request. If a number occurs twice, the switch does not compile. */
const struct rem_request_info *rem_request_info(int32_t code)
{
    switch (code) {
#define REQUEST(number, request, header_, effect_, proxied_, forwarded_, permission_)                                  \
    case number: {                                                                                                     \
        static const struct rem_request_info info = {.name = #request,                                                 \
                                                     .header = &header_##_schema,                                      \
                                                     .effect = REM_##effect_,                                          \
                                                     .proxied = REM_PROXIED_##proxied_,                                \
                                                     .forwarded = REM_FORWARDED_##forwarded_,                          \
                                                     .permission = REM_FOR_##permission_};                             \
        return &info;                                                                                                  \
    }
#include "wire/remoting/requests.def"
#undef REQUEST
    default:
        return NULL;
    }
}
