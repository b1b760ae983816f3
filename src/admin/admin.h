/* The administration commands, with mqadmin's names and options. Main thread only. */
#ifndef CROCKET_ADMIN_ADMIN_H
#define CROCKET_ADMIN_ADMIN_H

#include "client/client.h"

/* Runs the command named by argv[1]. Returns the exit code: 0, or 1 after an error message on stderr. */
int admin_main(int argc, char **argv);
/* Runs a plain command, such as "create topic orders": argv[0] is the verb. Returns the exit code. */
int admin_plain_main(int argc, char **argv);
/* "crocket apply" and "crocket export". */
int admin_apply_main(int argc, char **argv);
int admin_export_main(int argc, char **argv);
bool admin_has(const char *command);
/* Names the replica groups that are away on standard error. topic: only those that may have it; may be null. */
void admin_warn_if_partial(struct rmq_client *c, struct str topic);

#endif
