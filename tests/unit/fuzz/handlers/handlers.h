/* The parts of fuzz_handlers.c. */
#ifndef CROCKET_TESTS_FUZZ_HANDLERS_H
#define CROCKET_TESTS_FUZZ_HANDLERS_H

#include "base/buf.h"

enum port { PORT_BROKER, PORT_NAMESRV, PORT_CONTROLLER, PORT_GRPC, PORT_ADMIN, PORTS };

/* ---- servers.c: real servers in this process, on loopback ---- */

void servers_start(void);
void servers_stop(void);
const char *server_address(enum port p);

/* ---- values.c ---- */

enum { ODD_FIELDS = 3 };

/* One request of the input. Its fields have usual values, except up to three. */
struct request {
    uint8_t variant; /* the low bits choose the port; see the functions below for the others */
    uint8_t row;
    struct {
        uint8_t field, value; /* value 0: none */
    } odd[ODD_FIELDS];
};

static inline bool is_second_client(const struct request *r)
{
    return r->variant & 0x08;
}

static inline bool is_consumer(const struct request *r)
{
    return r->variant & 0x10;
}

/* Which of the usual topics, groups and messages the request is about. */
enum usual { USUAL_PLAIN, USUAL_LITE, USUAL_ORDERED, USUAL_LATER, USUALS };

static inline enum usual usual_of(const struct request *r)
{
    return (enum usual)(r->variant >> 5 & 3);
}

/* Chooses the values of a request's fields, one after the other. */
struct chooser {
    const struct request *request;
    unsigned at, count; /* count: of all fields; 0 while they are counted */
};

uint8_t choose_odd(struct chooser *c); /* returns 0 if the next field has its usual value */
/* name: in any spelling. The text is valid until the next call; null: leave the field out. */
struct str text_for(const struct request *r, struct str name, uint8_t odd);
int64_t number_for(const struct request *r, struct str name, uint8_t odd);

/* ---- remoting.c, grpc.c: the clients ---- */

/* Creates the usual topics, groups and replicas, unless they are there. Ends the process if a server does not answer. */
void remoting_prepare(void);
void remoting_send(enum port p, const struct request *r);
void remoting_close(void);
void grpc_send(enum port p, const struct request *r);
void grpc_close(void);

enum { ANSWER_MS = 20 }; /* a later answer is not waited for: some requests wait, and some have no answer */

#endif
