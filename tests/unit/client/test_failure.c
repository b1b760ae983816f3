/* The classes of failed calls. */
#include "client/failure.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "wire/remoting/codes.h"

static void each_error_has_its_class(void **state)
{
    static const struct {
        struct err err;
        enum rmq_failure failure;
    } rows[] = {
        {{EDESTADDRREQ}, RMQ_NOT_SENT},
        {{ETIMEDOUT, "cannot connect to a:1: Connection timed out"}, RMQ_NOT_CONNECTED},
        {{ETIMEDOUT, "no answer from a:1"}, RMQ_SILENT},
        {{ECONNRESET}, RMQ_BROKEN},
        {{EPROTO}, RMQ_UNREADABLE},
        {{ERR_RESP(SYSTEM_BUSY), "a:1 answered with code 2: the master has changed"}, RMQ_NOT_MASTER},
        {{ERR_RESP(SYSTEM_BUSY)}, RMQ_BUSY},
        {{ERR_RESP(REQUEST_CODE_NOT_SUPPORTED)}, RMQ_UNSUPPORTED},
        {{ERR_RESP(NO_PERMISSION)}, RMQ_FORBIDDEN},
        {{ERR_RESP(QUERY_NOT_FOUND)}, RMQ_REFUSED},
        /* These have the numbers of the four refusals. */
        {{ENOENT}, RMQ_LOCAL},
        {{ESRCH}, RMQ_LOCAL},
        {{EBUSY}, RMQ_LOCAL},
        {{EINVAL}, RMQ_LOCAL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(rmq_failure_of(&rows[i].err), rows[i].failure);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_error_has_its_class)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
