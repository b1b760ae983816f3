/* Internals of a copy of the master's tables, shared by the files table_copy*.c. */
#ifndef CROCKET_SERVE_HA_TABLE_COPY_INT_H
#define CROCKET_SERVE_HA_TABLE_COPY_INT_H

#include "client/admin/broker.h"
#include "serve/ha/table_copy.h"

/* One copy. */
struct copying {
    struct table_copy *c;
    struct rmq_client *client;
    const char *master;
    bool last;     /* called by table_copy_stop or table_copy_last */
    bool accepted; /* the master's log continues this one */
    bool refused;  /* the master has refused the last request */
};

/* Call these two with `taking` held. */
int copying_take_table(struct copying *y, enum copied_table table, struct str text, struct err *err);
int copying_take_page(struct copying *y, enum copied_table table, const struct rmq_changes *page, struct err *err);
/* Returns whether tables may still be changed. Call with `taking` held. */
bool copying_may_take(const struct copying *y, struct err *err);
/* Changes table_copy.serves if it is `from`, and returns whether it was. */
bool copying_learn(struct table_copy *c, enum master_serves from, enum master_serves to);
/* Notes that the table has all items of the master's. If that may have lost some, first returns them to it. */
void copying_table_complete(struct copying *y, enum copied_table table, int64_t origin);
/* since: empty for the first page. */
int copying_ask_page(struct copying *y, enum copied_table table, const char *since, struct rmq_changes *page,
                     struct err *err);
/* Copies offsets and the progress of deliveries from a master that has stepped down. Returns -1 with err, and takes over
 * nothing, if its log ends elsewhere than this one. */
int copying_last_progress(struct copying *y, struct err *err);
/* Exchanges the discard journal with the master, if that has one. */
int copying_discards(struct copying *y, struct err *err);

/* ---- table_copy_held.c ---- */

/* What the master has sent of its progress at one end of its log. */
struct progress_page {
    struct copy_id id;
    struct rmq_changes offsets;
    bool is_table;            /* offsets.items is the whole table of a master without pages */
    struct str delays, timer; /* null: the page comes without */
};

/* Sets the place from which on to ask for offsets. Returns false if no more pages fit. */
bool copying_has_room(struct table_copy *c, char since[CHANGE_PLACES_TEXT]);
int copying_hold(struct copying *y, const struct progress_page *page, struct err *err); /* copies the page */
int copying_apply_held(struct copying *y, struct err *err);
/* Returns whether there were any. The master is asked for them again. Call with `taking` held. */
bool copying_drop_held(struct table_copy *c);

#endif
