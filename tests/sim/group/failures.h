/* "group --failures ...": messages of every kind wait, and one call of a broker fails. */
#ifndef CROCKET_TESTS_GROUP_FAILURES_H
#define CROCKET_TESTS_GROUP_FAILURES_H

int failures_main(int argc, char **argv);

#endif
