/*
 * The words for settings, which the options of plain commands and the files of "crocket apply" share: "retention: 30d".
 * They are read into the planner's settings (client/admin/plan/plan.h), and written from them. Main thread only.
 */
#ifndef CROCKET_ADMIN_PLAIN_WORDS_H
#define CROCKET_ADMIN_PLAIN_WORDS_H

#include "base/conf/args.h"
#include "base/need.h"
#include "client/admin/plan/plan.h"

#define WORD_KEEP "keep" /* in a file: the setting stays as it is */
/* Begins a word that is the key of a setting itself: an attribute, or the resource of a permission. */
#define WORD_RAW '='

/* Words on their way to settings. */
struct wording {
    struct arena *arena;
    const char *dashes;      /* before words in errors: "--" on a command line, "" in a file */
    struct kv_table words;   /* lists have commas; options without a value are "true" or "false" */
    struct kv_table wanted;  /* the result */
    struct str at;           /* the word that an error is about */
    const struct plan *plan; /* has the settings that WORD_KEEP stands for; NULL outside files */
};

struct word {
    const char *name;
    const char *keys[2]; /* the settings that it stands for */
    /* Adds to w->wanted. Returns what the text must be like if it is wrong; else NULL. */
    const char *(*read)(struct wording *w, const struct word *word, const char *text);
    /* Returns the text for these settings; null: none is needed, or there is none. */
    struct str (*write)(struct arena *a, const struct word *word, const struct kv_table *settings);
    const char *unnamed; /* what a file means by leaving it out; NULL: WORD_KEEP */
    int64_t min, max;    /* of a number */
};

struct vocabulary {
    const char *plural;   /* "topics" */
    const char *raw_name; /* in a file, of the words with WORD_RAW: "attributes" */
    const char *raw_help; /* the first column of its lines lists them; NULL: any */
    const struct word *words;
    size_t count;
    /* Reads what belongs to several words, after each one's own function. May be NULL. */
    int (*read_all)(struct wording *w, struct err *err);
    void (*write_all)(struct arena *a, const struct kv_table *settings, struct kv_table *words);
};
extern const struct vocabulary topic_words, group_words, user_words, *const vocabularies[PLAN_KINDS];
extern const char topic_attribute_help[], group_attribute_help[];

#define WORD_TEXT(arena, ...) str_from(need(arena_printf(arena, __VA_ARGS__)))

/* ---- words.c ---- */

const struct word *word_find(const struct vocabulary *v, struct str name); /* NULL: none */
/* Takes the words of a command line. */
int words_of_args(struct wording *w, const struct vocabulary *v, const struct args *args, struct err *err);
/* Fills w->wanted with what the words name. */
int words_read(struct wording *w, const struct vocabulary *v, struct err *err);
/* The same for a file, where what is not named has its default, also if the masters of the plan have it. */
int words_read_whole(struct wording *w, const struct plan *p, struct err *err);
/* Returns the words that give exactly these settings, with WORD_KEEP for what none can say. */
struct kv_table words_write(struct arena *a, enum plan_kind kind, const struct kv_table *settings);
/* Returns the words for what all holders have, with WORD_KEEP where they differ. */
struct kv_table words_of_plan(const struct plan *p);

/* By the names of words and attributes; an empty value is the default. */
struct word_changes {
    struct kv_table old, new;
};
/* Adds the words in which the settings differ, unless `out` has them. now NULL: it does not exist yet. */
void words_compare(struct arena *a, enum plan_kind kind, const struct kv_table *now, const struct kv_table *then,
                   struct word_changes *out);

/* Fails if no topic or group can have this name. */
int words_check_name(struct str name, struct err *err);

/* ---- for the tables of words ---- */

void word_put(struct wording *w, const char *key, const char *value); /* value NULL: the default */
/* For what can be turned off. Times take only "default", since "off" would read as "no limit". */
bool word_is_off(const char *text);
/* Returns a number of ms with the largest unit, up to days, that fits. */
struct str word_span(struct arena *a, int64_t ms);
const char *word_read_bool(struct wording *w, const struct word *word, const char *text);
/* A whole number, or for attributes of time a length of time with its unit. */
const char *word_read_number(struct wording *w, const struct word *word, const char *text);
struct str word_write_true(struct arena *a, const struct word *word, const struct kv_table *settings);
struct str word_write_value(struct arena *a, const struct word *word, const struct kv_table *settings);

#endif
