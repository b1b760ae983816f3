/* Producers and consumers, who talk to any broker that answers, and what they were told. */
#ifndef CROCKET_TESTS_GROUP_CLIENTS_H
#define CROCKET_TESTS_GROUP_CLIENTS_H

#include "machine.h"

void clients_start(void);
void clients_send_foreign(struct machine *m); /* a message that must never show up in the first cluster */
void clients_stop(void);                      /* they send no more */
void clients_pause(bool pauses);              /* the same for a time */
void clients_route(struct machine *master);   /* producers give up what is under way, and send there */
void clients_expire(void);                    /* what they have sent so far may be deleted for its age */
void clients_rest(
    int64_t most_ms); /* between two messages of a producer; they have enough for 13 minutes with the usual 40 ms */

size_t clients_acknowledged(void);
size_t clients_reads(void); /* how many pulls have brought messages */
/* Compares the log of this broker with what clients were told. On one of its fibres. */
void clients_check(struct machine *m);
/* After all were checked: nothing that was acknowledged or seen is missing, and all had the same. */
void clients_check_all(void);

#endif
