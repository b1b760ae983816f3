/*
 * Journal of changes to a table (topics, subscription groups, offsets) that its JSON file does not have yet:
 * FILE.changes beside the file, with one JSON object per line. A change is written to the journal before the client
 * gets an answer, so it survives the death of this process although the whole file is rewritten only occasionally.
 * Java's broker does not know FILE.changes; if it changes FILE, the journal becomes invalid.
 *
 *   {"base":{dataVersion},"crc":N}                 the state on which the first change is based; crc: of FILE, for
 *                                                  files whose version alone does not reveal changes by another
 *                                                  program
 *   {"version":{dataVersion},"item":{..}}          an item was created or changed
 *   {"version":{dataVersion},"deleted":"NAME"}
 *   {"version":{dataVersion}}                      only the version changed
 *
 * Ownership: the manager of the table owns the journal. Threads: the functions do not lock; the caller does.
 */
#ifndef CROCKET_BROKER_SAVED_SAVED_JOURNAL_H
#define CROCKET_BROKER_SAVED_SAVED_JOURNAL_H

#include "base/json/json.h"
#include "model/data_version.h"

struct saved_journal;

struct saved_journal *saved_journal_new(const char *file_path);
void saved_journal_free(struct saved_journal *j);

/* Writes one change to the journal. before, after: version of the table before and after the change. write: writes the
 * item; NULL if none was created or changed. deleted: name of a deleted item, or null. A failure is only logged,
 * because the next save writes the whole file. */
void saved_journal_add(struct saved_journal *j, const struct data_version *before, const struct data_version *after,
                       void (*write)(struct jw *w, const void *item), const void *item, struct str deleted);
/* The next three functions write many changes with one system call: begin, then put for each change, then commit. */
void saved_journal_begin(struct saved_journal *j, const struct data_version *before);
void saved_journal_put(struct saved_journal *j, const struct data_version *after,
                       void (*write)(struct jw *w, const void *item), const void *item, struct str deleted);
void saved_journal_commit(struct saved_journal *j);
/* The next two functions make the journal durable in two steps. saved_journal_handle needs the caller's lock.
 * saved_journal_sync takes as long as the disk does and needs no lock, but only one thread at a time may call it; it
 * covers all changes written before saved_journal_handle. It returns 0 or a negative errno value. */
int saved_journal_handle(const struct saved_journal *j);
int saved_journal_sync(struct saved_journal *j, int handle);
/* Records a failed sync. The content of the journal is then unknown, and it is not used until the whole table is
 * saved. */
void saved_journal_broken(struct saved_journal *j, int error);
/* Returns whether a write or sync has failed, so that the whole file has to be saved. */
bool saved_journal_failed(const struct saved_journal *j);
/* Empties the journal after the whole file was saved. */
void saved_journal_clear(struct saved_journal *j);
/* Records the text of the file on which the next changes are based. If the file has another text at the next start,
 * another program has changed it, and these changes are ignored. */
void saved_journal_follow(struct saved_journal *j, struct str text);
/* Returns whether the journal accepts changes, and has less than this size. */
bool saved_journal_is_shorter(const struct saved_journal *j, size_t bytes);
/* Returns whether it is enough to write changes to the journal. That is so for large files, until the journal is half
 * as long as the file. file_bytes: size of the file. */
bool saved_journal_suffices(const struct saved_journal *j, size_t file_bytes);

/* Applies one change again after a start. item: NULL if none was created or changed; deleted: name of a deleted item,
 * or null. The arena is freed after the call. */
typedef bool (*saved_journal_fn)(void *arg, struct arena *a, const struct data_version *version,
                                 const struct json *item, struct str deleted);
/* Calls fn for the changes that the file does not have yet. have: version of the file; NULL if there is none. Returns
 * the number of changes, or a negative errno value if the journal cannot be read or fn has failed; then the table must
 * not be used. Changes based on another version are ignored. */
int64_t saved_journal_replay(struct saved_journal *j, const struct data_version *have, saved_journal_fn fn, void *arg);

#endif
