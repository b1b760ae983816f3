/* Changes by administrators on a broker whose disk refuses to save them: none is answered with success. */
#ifndef CROCKET_TESTS_GROUP_UNSAVED_H
#define CROCKET_TESTS_GROUP_UNSAVED_H

#include "machine.h"

void unsaved_changes(struct machine *m);

#endif
