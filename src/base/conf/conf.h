/*
 * Configuration as a table: one row for each key, with its type, default, limits, what it does and when a change takes
 * effect. From the same rows come the members of a struct (base/conf/conf_members.h), the table (struct conf_table),
 * the reading of .properties files and --set key=value, changes while a server runs, and docs/configuration.md.
 *
 * The rows are in a file of their own, such as broker/broker_conf.def:
 *
 *     BOOL(key, default, WHEN, SUBJECT, "What it does.")
 *     I32(key, default, min, max, "unit", WHEN, SUBJECT, "What it does.")   I64 likewise
 *     STR(key, default or NULL, WHEN, SUBJECT, "What it does.")
 *     ENUM(key, default, words, WHEN, SUBJECT, "What it does.")             words: NULL-terminated array of names
 *
 * WHEN a change takes effect: AT_ONCE, AT_ONCE_WITHIN_LIMITS (a number beyond them becomes the limit, and the answer
 * says so), AT_ONCE_BY(function), AT_RESTART (SECRET_AT_RESTART for a value that is never shown, GUARD_AT_RESTART for a
 * boolean that a typing error must not turn to false), or NEVER for a key without effect that is read and printed for
 * compatibility with Java (SECRET_NEVER). NOT_BUILT(part) is for a key that needs a missing part: only its default is accepted.
 * NOT_BUILT_BUT(part, "value;value", "effect") accepts these values too, and reports that effect unless it is NULL.
 * When the part is built, its rows get another WHEN. A default outside its limits does not compile.
 *
 * Tables are static; strings set into a struct belong to it (conf_free). Numbers may change while other threads read
 * them. The caller locks: one thread at a time changes a struct, and strings only while nobody reads them.
 */
#ifndef CROCKET_BASE_CONF_H
#define CROCKET_BASE_CONF_H

#include "base/buf.h"
#include "base/err.h"
#include "base/similar.h"
#include <stdatomic.h>

/* Rows of keys without effect, for many keys with one reason. Define REASON before the rows: #define REASON subject,
 * "why" */
#define IDLE_ROW(row, ...)        row(__VA_ARGS__)
#define IDLE_BOOL(key, value)     IDLE_ROW(BOOL, key, value, NEVER, REASON)
#define IDLE_I32(key, value)      IDLE_ROW(I32, key, value, INT32_MIN, INT32_MAX, "", NEVER, REASON)
#define IDLE_I64(key, value)      IDLE_ROW(I64, key, value, INT64_MIN, INT64_MAX, "", NEVER, REASON)
#define IDLE_STR(key, value)      IDLE_ROW(STR, key, value, NEVER, REASON)
#define IDLE_SECRET(key)          IDLE_SECRET_ROW(key, REASON)
#define IDLE_SECRET_ROW(key, ...) STR(key, NULL, SECRET_NEVER, __VA_ARGS__)

typedef atomic_bool conf_bool;
typedef _Atomic int32_t conf_i32;
typedef _Atomic int64_t conf_i64;
typedef atomic_int conf_enum; /* index into the list of words that the key allows */

enum conf_type { CONF_BOOL, CONF_I32, CONF_I64, CONF_STR, CONF_ENUM };

enum conf_when { CONF_AT_ONCE, CONF_AT_RESTART, CONF_NEVER };

/* Subject of a key: a chapter of docs/configuration.md, in the order of the chapters. */
enum conf_subject {
    ABOUT_ADDRESSES,
    ABOUT_REGISTRATION,
    ABOUT_ROUTES,
    ABOUT_TOPICS,
    ABOUT_SENDING,
    ABOUT_PULLING,
    ABOUT_POPPING,
    ABOUT_GRPC,
    ABOUT_FILTERING,
    ABOUT_FILTER_SERVERS,
    ABOUT_DELAYS,
    ABOUT_TRANSACTIONS,
    ABOUT_TRACING,
    ABOUT_FILES,
    ABOUT_FLUSHING,
    ABOUT_DISK_SPACE,
    ABOUT_RECOVERY,
    ABOUT_INDEX,
    ABOUT_COMPACTION,
    ABOUT_TIERED_STORAGE,
    ABOUT_LIGHT_QUEUES,
    ABOUT_REPLICATION,
    ABOUT_RESOURCES,
    ABOUT_ACCESS,
    ABOUT_TLS,
    ABOUT_ADMINISTRATION,
    CONF_SUBJECTS
};

/* A part of RocketMQ that is not implemented, and that some keys need. */
struct conf_part {
    const char *name;   /* name of a part of RocketMQ that is missing, such as "reading RocksDB" */
    const char *effect; /* what would go wrong if the server started without the missing part */
    const char *advice; /* what the operator should do */
};

struct conf_key {
    const char *name; /* name of the key in RocketMQ's files, and of the struct's member */
    enum conf_type type;
    /* offset of the key's member in the configuration struct; the member is a conf_bool, conf_i32, conf_i64, char * or
     * conf_enum */
    size_t offset;
    int64_t def; /* default value, except for strings */
    const char *def_text;
    int64_t min, max;
    const char *unit; /* unit of a number, such as "ms"; "" if it has none */
    const char *const *words;
    enum conf_when when;
    bool secret;                  /* the value is never shown */
    bool guards;                  /* anything but true and false is refused, not taken for false */
    bool within_limits;           /* numbers beyond the limits are set to the limit */
    void (*apply)(void *server);  /* updates the server's copies of the value; NULL if there are none */
    const struct conf_part *part; /* missing part of RocketMQ that the key needs, or NULL */
    const char *harmless;         /* values besides the default that do not need `part`, separated by semicolons */
    const char *harmless_effect;  /* what to report about the values in `harmless`; NULL: nothing */
    enum conf_subject subject;
    const char *doc;
};

struct conf_table {
    const char *what; /* kind of server, such as "broker", for messages */
    const struct conf_key *keys;
    size_t count;
};

/* Sets all keys to their defaults. The configuration struct must be zeroed before its first use with a table. Returns
 * -1 when out of memory. */
int conf_defaults(const struct conf_table *t, void *s, struct err *err);
/* Makes *to a copy with strings of its own, without freeing the old content of *to. Returns -1 when out of memory;
 * there is nothing to free then. */
int conf_copy(const struct conf_table *t, void *to, const void *from, struct err *err);
void conf_free(const struct conf_table *t, void *s);
const struct conf_key *conf_find(const struct conf_table *t, struct str name);
/* Returns the key whose name is most similar, or NULL if every name differs by *edits or more. *edits begins as
 * SIMILAR_NOT and becomes the difference of the returned key. */
const struct conf_key *conf_similar(const struct conf_table *t, struct str name, unsigned *edits);
/* Sets one key. Returns -1 if the value is not valid, with key, value and what is allowed in err; the old value stays.
 * err->code: ENOENT if the table has no such key (the text names the most similar one); ERANGE for a number outside the
 * key's limits; EINVAL for a value of the wrong type, but ENOTSUP if it seems to ask for a part of RocketMQ that is not
 * implemented, or to turn on a protection (GUARD_AT_RESTART). */
int conf_set(const struct conf_table *t, void *s, struct str name, struct str value, struct err *err);
/* Checks a value for a running server. Fails as conf_set does, and with ENOTSUP if the value needs a part that is not
 * implemented. */
int conf_check(const struct conf_table *t, struct str name, struct str value, struct err *err);
/* Returns -1 with ENOTSUP if a value of the struct needs a part of RocketMQ that is not implemented. Unless notes is
 * NULL, adds a line to it for each key that works differently because such a part is missing. */
int conf_check_parts(const struct conf_table *t, const void *s, struct buf *notes, struct err *err);
/* Returns whether the number is beyond the key's limits and counts as the limit; *note says so. */
bool conf_counts_as_limit(const struct conf_table *t, struct str name, struct str value, struct err *note);
/* Makes a changed key take effect in the running server, by its apply function. */
void conf_apply(const struct conf_key *k, void *server);
/* Returns whether commands must not change this key: some keys never, others if black_list names them ("a;b", the value
 * of configBlackList). */
bool conf_is_protected(const char *black_list, struct str name);
/* Appends the value of a key as Java prints it. */
void conf_print_value(const struct conf_key *k, const void *s, struct buf *out);
/* Appends all keys as "key=value\n", in the order of the table. Unset strings and secrets are left out. */
void conf_print(const struct conf_table *t, const void *s, struct buf *out);

#endif
