/* Which version of its tables a master has; 0: it is a slave. Apart from tables.c, as controllers have a struct replica of their own. */
#ifndef CROCKET_TESTS_GROUP_TABLES_VERSION_H
#define CROCKET_TESTS_GROUP_TABLES_VERSION_H

#include <stdint.h>

struct broker;

int64_t tables_version(struct broker *b);

#endif
