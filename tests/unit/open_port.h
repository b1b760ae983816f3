/* Admission function for servers that a test makes as the peer of the code under test. */
#ifndef CROCKET_TESTS_UNIT_OPEN_PORT_H
#define CROCKET_TESTS_UNIT_OPEN_PORT_H

#include "wire/remoting/server.h"

static inline bool admit_anyone(struct rem_request *rq)
{
    return true;
}

#endif
