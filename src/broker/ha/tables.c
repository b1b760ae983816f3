#include "broker/ha/tables.h"

#include "base/log.h"
#include "broker/access/access.h"
#include "broker/broker_int.h"
#include "broker/counts/health.h"
#include "broker/group/request_mode.h"
#include "broker/ha/deletions.h"
#include "broker/saved/saved_table.h"
#include "broker/topic/topic_manager.h"

#define OPS_PAGES(...)  OPS_NAMED
#define OPS_WHOLE(...)  OPS_NONE
#define OPS_SEE(...)    OPS_NONE
#define OPS_NOT(...)    OPS_NONE
#define OPS_NAMED(name) &name##_table_ops
#define OPS_NONE(name)  NULL
const struct table_ops *const table_ops_of[COPIED_TABLES] = {
#define STATE(id, name, item, saved, replicated, ...) OPS_##replicated(name),
#include "model/state_kinds.def"
};

/* ---- saving ---- */

typedef int file_fn(struct broker *b, enum copied_table t, struct err *err);

static bool survives_power_failure(const struct broker *b)
{
    return store_sync_flush(b->store) || b->epochs;
}

static int load_table(struct broker *b, enum copied_table t, struct err *err)
{
    return saved_table_load(copied_saved_table(b, t), err);
}

static int keep_table(struct broker *b, enum copied_table t, struct err *err)
{
    return saved_table_keep(copied_saved_table(b, t), survives_power_failure(b), err);
}

static int save_table(struct broker *b, enum copied_table t, struct err *err)
{
    return saved_table_save(copied_saved_table(b, t), err);
}

static int keep_topics(struct broker *b, enum copied_table t, struct err *err)
{
    return topic_keep(b->topics, survives_power_failure(b), err);
}

static int save_topics(struct broker *b, enum copied_table t, struct err *err)
{
    return topic_persist(b->topics, err);
}

static int keep_users(struct broker *b, enum copied_table t, struct err *err)
{
    return access_sync(b->access, err);
}

static int load_offsets(struct broker *b, enum copied_table t, struct err *err)
{
    return offset_manager_load(b->offsets, err);
}

/* The journal may still take the changes when the whole file cannot be written. */
static int save_offsets(struct broker *b, enum copied_table t, struct err *err)
{
    int r = offset_persist(b->offsets, err);
    return deletions_save_offsets(b, err) ? -1 : r;
}

#define FILES_AS_TABLE             load_table, keep_table, save_table
#define FILES_BY(load, keep, save) load, keep, save
#define FILES_SEE(where)           NULL
static const struct {
    file_fn *load, *keep, *save;
} files[COPIED_TABLES] = {
#define STATE(id, name, item, saved, ...) {FILES_##saved},
#include "model/state_kinds.def"
};

int tables_load(struct broker *b, struct err *err)
{
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        if (files[t].load && files[t].load(b, t, err) < 0)
            return -1;
    return 0;
}

static int note_unsaved(struct broker *b, const struct err *why)
{
    health_note_unsaved(b, why);
    return -1;
}

int broker_keep_tables(struct broker *b, struct err *err)
{
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        if (files[t].keep && files[t].keep(b, t, err))
            return note_unsaved(b, err);
    return 0;
}

int broker_keep_all(struct broker *b, struct err *err)
{
    if (deletions_save_offsets(b, err))
        return note_unsaved(b, err);
    if (broker_keep_tables(b, err))
        return -1;
    health_note_unsaved(b, NULL);
    return 0;
}

bool tables_save(struct broker *b)
{
    struct err err;
    bool all = true;
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        if (files[t].save && files[t].save(b, t, &err) < 0) {
            LOG(LOG_ERROR, "broker", "%s", err.text);
            all = false;
        }
    return all;
}

/* ---- what goes and comes back with a topic or group. A lack of memory shows in the arena ---- */

static void delete_modes(struct broker *b, struct arena *a, struct str topic, struct str group)
{
    struct group_request_mode *all;
    for (size_t n = request_modes_of(b->request_modes, topic, group, a, &all); n-- > 0;)
        request_modes_delete(b->request_modes, arena_join(a, "@", (struct str[]){all[n].topic, all[n].group}, 2));
}

static void describe_modes(struct broker *b, struct arena *a, struct str topic, struct jw *w)
{
    struct group_request_mode *all;
    for (size_t n = request_modes_of(b->request_modes, topic, STR_NULL, a, &all); n-- > 0;)
        request_mode_write(w, &all[n]);
}

#define HOOK_BY(function) function
#define HOOK_SEE(where)   NULL
#define HOOK_NOT(why)     NULL
static const struct {
    void (*remove)(struct broker *b, struct arena *a, struct str topic, struct str group);
    void (*describe)(struct broker *b, struct arena *a, struct str topic, struct jw *w); /* as items of a page */
} hooks[COPIED_TABLES] = {
#define STATE(id, name, item, saved, replicated, compared, copied, mirrored, deleted, restored)                        \
    {HOOK_##deleted, HOOK_##restored},
#include "model/state_kinds.def"
};

bool tables_delete(struct broker *b, struct str topic, struct str group, struct refusal *no)
{
    struct arena a = {0};
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        if (hooks[t].remove)
            hooks[t].remove(b, &a, topic, group);
    bool ok = arena_ok(&a);
    arena_free(&a);
    return ok || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the settings to delete; repeat the command");
}

void tables_describe(struct broker *b, struct arena *a, struct str topic, struct jw *w)
{
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        if (hooks[t].describe) {
            jw_karray(w, table_ops_of[t]->name);
            hooks[t].describe(b, a, topic, w);
            jw_end_array(w);
        }
}

int tables_restore(struct broker *b, struct arena *a, const struct json *description, struct err *err)
{
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        if (hooks[t].describe && table_ops_of[t]->take_page(b, a, json_get(description, table_ops_of[t]->name), err))
            return -1;
    return 0;
}
