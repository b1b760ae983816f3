/* The sources that this program was built from. */
#ifndef CROCKET_TESTS_SOURCES_H
#define CROCKET_TESTS_SOURCES_H

/* Returns the path of a file in the source tree, for example "tests/harness/data/permissions.tsv". Valid until the next call. */
char *source_file(const char *name);

/* Returns the path of the cmake that configured this build. */
const char *cmake_program(void);

#endif
