/*
 * What the master sends is compared with the slave's own tables, and only differences are changed and saved. It is
 * either a page of changes (change_page.h) or, from masters that have no pages, a whole table. Items that are missing in
 * a complete copy are deleted at its end.
 */
#include "broker/ha/copying.h"

#include "base/arena.h"
#include "base/json/json.h"
#include "broker/access/users.h"
#include "broker/broker_int.h"
#include "broker/ha/progress_copy.h"
#include "broker/ha/tables.h"
#include "broker/saved/saved_table.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "store/replica.h"
#include <errno.h>

ssize_t broker_copy_log(struct broker *b, int64_t offset, struct str log, bool sure, struct err *err)
{
    b->takes_unknown = sure;
    ssize_t used = store_take(b->store, offset, (const uint8_t *)log.ptr, log.len, err);
    timer_notice(b->timer);
    if (sure)
        topics_renew(b->topics);
    return used;
}

static int take_policies(struct broker *b, struct arena *a, const struct json *list, struct err *err)
{
    return access_follow_acls(b->access, a, list, err);
}

const char *copied_table_name(enum copied_table t)
{
    return table_ops_of[t] ? table_ops_of[t]->name : NULL;
}

struct saved_table *copied_saved_table(const struct broker *b, enum copied_table t)
{
    return table_ops_of[t]->saved(b);
}

static int take_text(struct broker *b, table_take_fn *take, struct str text, struct err *err)
{
    struct arena a = {0};
    const struct json *json = json_parse(&a, text, err);
    int r = json ? take(b, &a, json, err) : -1;
    arena_free(&a);
    return r;
}

int broker_copy_table(struct broker *b, enum copied_table t, struct str text, struct err *err)
{
    const struct table_ops *c = table_ops_of[t];
    if (t == COPY_TIMER_CHECKPOINT)
        return b->timer == NULL || timer_follow(b->timer, text)
                   ? 0
                   : err_set(err, EPROTO, "the master's timer checkpoint cannot be read");
    if ((t == COPY_POLICIES || t == COPY_USERS) && text.len == 0) /* a master without users sends no body */
        text = STR_LIT("[]");
    if (c == NULL)
        return take_text(b, t == COPY_POLICIES ? take_policies : progress_take_delay_offsets, text, err);
    c->begin_copy(b);
    int r = take_text(b, c->take_whole, text, err);
    if (r == 0)
        c->end_copy(b);
    return r;
}

int broker_copy_page(struct broker *b, enum copied_table t, const struct copied_page *p, struct err *err)
{
    const struct table_ops *c = table_ops_of[t];
    if (p->first)
        c->begin_copy(b);
    int r = t == COPY_CONSUMER_OFFSETS ? progress_take_offsets_at(b, p->text, p->log_end, err)
                                       : take_text(b, c->take_page, p->text, err);
    if (r == 0 && p->last)
        c->end_copy(b);
    return r;
}

void broker_copy_place(struct broker *b, enum copied_table t, char next[CHANGE_PLACES_TEXT])
{
    struct change_page p = {0};
    if (t == COPY_CONSUMER_OFFSETS)
        offset_places(b->offsets, &p);
    else
        p.at[0] = saved_table_place(copied_saved_table(b, t));
    change_places_write(&p, next);
}

void broker_copy_reached(struct broker *b, enum copied_table t, struct str next)
{
    struct change_page theirs = {0};
    change_places_read(&theirs, next);
    if (t == COPY_CONSUMER_OFFSETS)
        offset_reached(b->offsets, &theirs);
    else
        saved_table_follow(copied_saved_table(b, t), &theirs.at[0]);
}

bool broker_copy_strayed(struct broker *b, enum copied_table t)
{
    return t != COPY_CONSUMER_OFFSETS && saved_table_strayed(copied_saved_table(b, t));
}
