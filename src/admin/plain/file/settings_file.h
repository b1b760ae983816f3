/* The YAML files of "crocket apply" (docs/apply.md). Memory is that of the arena. Main thread only. */
#ifndef CROCKET_ADMIN_PLAIN_FILE_SETTINGS_FILE_H
#define CROCKET_ADMIN_PLAIN_FILE_SETTINGS_FILE_H

#include "admin/plain/words.h"

/* Words that only files have. */
#define WORD_START       "start" /* of a group; its lines become the words "start TOPIC" */
#define WORD_SECRET_ENV  "secret-env"
#define WORD_SECRET_FILE "secret-file"
#define WORD_KEEP_OLD    "keep-old"

/* A topic, group or user. */
struct file_entry {
    struct str name; /* ends with a NUL */
    enum plan_kind kind;
    const char *path;
    size_t line;
    struct kv_table words, lines; /* lines: of each word, as text */
};

struct file_entries {
    struct file_entry *entries;
    size_t count;
    bool has[PLAN_KINDS];         /* sections, also empty ones */
    const char *empty_path;       /* of a file without any section, whose entries may have been lost */
    bool has_unowned[PLAN_KINDS]; /* sections of files without entries */
    bool has_other_team;          /* an entry is outside --prefix */
};

/* Adds the entries of a text, which is UTF-8. Checks their form and the names of their words, but not the values. */
int settings_file_parse(struct arena *a, const char *path, struct str text, struct file_entries *out, struct err *err);
/* Sorts the entries by kind and name, and refuses a name that stands twice. */
int settings_file_sort(struct file_entries *f, struct err *err);
const struct file_entry *settings_file_find(const struct file_entries *f, enum plan_kind kind, struct str name);
/* Puts the place of a word before err's text. Returns -1. */
int file_entry_fail(const struct file_entry *e, struct str word, struct err *err);

/* Appends one entry as YAML. */
void settings_file_write(struct buf *out, enum plan_kind kind, struct str name, const struct kv_table *words);

#endif
