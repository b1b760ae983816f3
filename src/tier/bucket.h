/*
 * Storage for objects: a folder, or a bucket of an S3-compatible server. Names are paths with '/' between their parts.
 *
 * An object appears as a whole or not at all, and replaces an older one with the same name. Calls may take as long as
 * the network does, but each ends: a server that is silent for too long counts as dead.
 *
 * Ownership: call bucket_free after all calls have returned. Thread-safe, but calls block.
 */
#ifndef CROCKET_TIER_BUCKET_H
#define CROCKET_TIER_BUCKET_H

#include "base/buf.h"
#include "base/err.h"
#include "os/fs.h"

#include <stdatomic.h>

/* Ends the names of files in a folder that are no objects yet: bucket_list leaves them out, bucket_tidy removes them. */
#define BUCKET_UNFINISHED ".unfinished"

struct bucket;

/* Data of an object to put. Any range can be requested, even repeatedly. */
struct bucket_source {
    void *arg;
    uint64_t size;
    bool (*read)(void *arg, uint64_t at, void *to, size_t n); /* false: the put fails, and no object appears */
    /* The folder of the object is known to exist. So if it is missing, its file system is not mounted, and the folder
     * must not be created. */
    bool existing;
};

typedef void (*bucket_name_fn)(void *arg, struct str name, int64_t size);

struct bucket_kind {
    int (*put)(struct bucket *b, const char *name, const struct bucket_source *from, struct err *err);
    int (*get)(struct bucket *b, const char *name, int64_t at, void *to, size_t n, struct err *err);
    int (*list)(struct bucket *b, const char *folder, bucket_name_fn fn, void *arg, struct err *err);
    int (*remove)(struct bucket *b, const char *name, struct err *err);
    int (*tidy)(struct bucket *b, const char *folder, struct err *err);
    void (*free)(struct bucket *b);
};

struct bucket {
    const struct bucket_kind *kind;
};

/* Uses a folder as bucket. The path has to exist, since otherwise its file system may not be mounted. */
struct bucket *bucket_folder(const struct fs *fs, const char *path, struct err *err);

struct bucket_s3 {
    const char *endpoint; /* http://host:port or https://host; without a scheme https */
    const char *bucket, *region, *access_key, *secret_key;
    const char *session_token, *role, *role_endpoint; /* for temporary keys (s3_keys.h); each may be NULL */
    const atomic_bool *given_up;                      /* set to true to end calls in progress soon */
    const char *sts_endpoint, *proxy;                 /* URLs; each may be NULL */
};
/* Returns a bucket on a server, without connecting yet. NULL with err if a setting is missing or wrong. */
struct bucket *bucket_s3(const struct bucket_s3 *conf, struct err *err);

void bucket_free(struct bucket *b); /* accepts NULL */

/* Puts an object. Like the functions below, returns 0, or -1 with err, whose code is ENOENT if there is no such
 * object. */
static inline int bucket_put(struct bucket *b, const char *name, const struct bucket_source *from, struct err *err)
{
    return b->kind->put(b, name, from, err);
}
/* Reads exactly n bytes from `at` on. */
static inline int bucket_get(struct bucket *b, const char *name, int64_t at, void *to, size_t n, struct err *err)
{
    return b->kind->get(b, name, at, to, n, err);
}
/* Lists all objects below the folder, in any order, with their full names. Fails unless the list is complete. */
static inline int bucket_list(struct bucket *b, const char *folder, bucket_name_fn fn, void *arg, struct err *err)
{
    return b->kind->list(b, folder, fn, arg, err);
}
/* Removes an object. Returns 0 also if there is none. */
static inline int bucket_remove(struct bucket *b, const char *name, struct err *err)
{
    return b->kind->remove(b, name, err);
}
/* Removes what unfinished puts have left below the folder. Nobody else may put objects there meanwhile. */
static inline int bucket_tidy(struct bucket *b, const char *folder, struct err *err)
{
    return b->kind->tidy(b, folder, err);
}

#endif
