/*
 * The cluster id of a controller, in the file clusterId beside its log. The log does not do: a controller needs the id
 * before it accepts the first message, and snapshots of older releases lack it. The functions block.
 */
#ifndef CROCKET_CONTROLLER_ID_FILE_H
#define CROCKET_CONTROLLER_ID_FILE_H

#include "base/err.h"
#include "os/fs.h"

int id_file_load(const struct fs *fs, const char *dir, int64_t *id, struct err *err); /* *id 0: there is no file */
int id_file_save(const struct fs *fs, const char *dir, int64_t id, struct err *err);
void id_file_remove(const struct fs *fs, const char *dir);

#endif
