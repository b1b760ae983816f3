/* A consumer that commits to whichever broker it reaches. The master does not change meanwhile. */
#ifndef CROCKET_TESTS_GROUP_ROAMER_H
#define CROCKET_TESTS_GROUP_ROAMER_H

#include "machine.h"

void roamer_start(struct machine *master);
void roamer_stop(void);
void roamer_check(void); /* the master has its last position */

#endif
