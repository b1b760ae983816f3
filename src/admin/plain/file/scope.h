/* What "crocket apply" and "crocket export" cover: the files of -f, and the names of --prefix. Main thread only. */
#ifndef CROCKET_ADMIN_PLAIN_FILE_SCOPE_H
#define CROCKET_ADMIN_PLAIN_FILE_SCOPE_H

#include "admin/plain/file/settings_file.h"
#include "admin/plain/plain.h"

#define OPT_PREFIX                                                                                                     \
    NULL, "prefix", "TEXT", false, "only topics, groups and users whose names begin with this; repeatable"

int scope_check(const struct admin *a, struct err *err);
/* A group's topics of retries and dead letters count by the name of the group. */
bool scope_has(const struct admin *a, struct str name);
/* Reads the entries in scope, sorted, and warns of the others. */
int scope_read_files(struct admin *a, struct file_entries *out, struct err *err);

#endif
