/*
 * Reads a table in pages: first everything, then what has changed since the last page. A page is a JSON array. An item
 * that was created or has changed is an object there, a deleted one {"deleted":NAME}. Readers may get items that have
 * not changed.
 *
 * A table has one or more parts, each with its own lock and order of changes. A lock is held for some items only, so
 * that event loops do not wait.
 */
#ifndef CROCKET_BROKER_SAVED_CHANGE_PAGE_H
#define CROCKET_BROKER_SAVED_CHANGE_PAGE_H

#include "base/json/json.h"
#include "broker/saved/change_order.h"

enum { CHANGE_PARTS = 16, CHANGE_PLACES_TEXT = CHANGE_PARTS * 32 + 1 };

struct change_page {
    struct change_place at[CHANGE_PARTS]; /* before reading: where the page begins; after: where the next one does */
    size_t max;                           /* the page ends when it has this many bytes */
    bool whole; /* the page begins from the start, because the reader is new or does not know all deletions */
    bool more;  /* there is another page */
};

/* How the parts of a table are read. */
struct change_source {
    void *arg;
    size_t parts;
    struct change_order *(*lock)(void *arg, size_t part);
    void (*unlock)(void *arg, size_t part);
    void (*write)(void *arg, struct jw *w, const struct change_mark *item); /* writes an item, or nothing */
    /* Writes what stands for a deletion, whose name may exist again. NULL: change_deletion_write. */
    void (*write_deletion)(void *arg, struct jw *w, size_t part, struct str name);
};

/* Sets the places from a text that change_places_write has made. An invalid text stands for a new reader. */
void change_places_read(struct change_page *p, struct str text);
/* Writes the places of all parts as text, with a NUL. */
void change_places_write(const struct change_page *p, char out[CHANGE_PLACES_TEXT]);

void change_deletion_write(struct jw *w, struct str name);
/* Appends the page to `out`. */
void change_page_write(struct change_page *p, const struct change_source *s, struct buf *out);

#endif
