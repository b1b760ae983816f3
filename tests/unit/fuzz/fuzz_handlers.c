/*
 * Behind the parsers: sequences of well-formed requests with odd values, to the real handlers of a broker, its gRPC port and
 * Admin service, a name server and a controller. Requests and fields come from the servers' own tables. After each
 * sequence all servers have to answer.
 *
 * The servers keep their state for many inputs, so a finding may need more than the input that is saved with it.
 */
#include "unit/fuzz/handlers/handlers.h"

#include "base/log.h"
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { REQUESTS_MAX = 16, INPUTS_PER_START = 1000 };

static void stop(void)
{
    remoting_close();
    servers_stop();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum port ports[8] = {PORT_BROKER,     PORT_BROKER, PORT_BROKER, PORT_NAMESRV,
                                       PORT_CONTROLLER, PORT_GRPC,   PORT_GRPC,   PORT_ADMIN};
    static unsigned inputs;
    if (inputs % INPUTS_PER_START == 0) {
        if (inputs)
            stop();
        servers_start();
        remoting_prepare();
    }
    if (inputs++ == 0)
        atexit(stop);
    for (size_t i = 0; i < REQUESTS_MAX && (i + 1) * sizeof(struct request) <= size; i++) {
        struct request r;
        memcpy(&r, data + i * sizeof r, sizeof r);
        enum port p = ports[r.variant % 8];
        (p >= PORT_GRPC ? grpc_send : remoting_send)(p, &r);
    }
    grpc_close();
    remoting_prepare();
    return 0;
}
