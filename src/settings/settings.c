/*
 * The table has sections of entries. Machines exchange those of SHARED_NAMES. Each target has a local one with what is in
 * its file, and takes an entry of the cluster that is newer. A target's file is written before the table, so after a crash
 * settings_attach finds the difference.
 */
#include "settings/settings.h"

#include "base/log.h"
#include "base/map_value.h"
#include "os/clock.h"
#include "os/fs.h"
#include "os/host.h"
#include "os/saved_file.h"
#include "os/thread.h"
#include "settings/entries.h"
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* Section `kind` has the cluster's entries. Section ALIKE + kind has "MACHINE KEY" if all targets of that machine have one
 * value that was not set for the cluster. */
static const char *const SHARED_NAMES[] = {"namesrv", "broker", "kv", "namesrvAlike", "brokerAlike"};
enum { ALIKE = SETTINGS_KINDS, SHARED = sizeof SHARED_NAMES / sizeof *SHARED_NAMES, ALIKE_KEY = 512, RETRY_MS = 5000 };

struct settings_target {
    struct settings_target *next;
    struct settings *table;
    enum settings_kind kind;
    bool (*spreads)(struct str key);
    struct map *has;
    struct waker *wake;
    atomic_bool behind;
    struct err failure; /* of the last settings_apply */
    char name[32];
};

struct settings {
    struct settings_machine machine;
    pthread_mutex_t lock;
    struct map shared[SHARED];
    struct map local;  /* name -> struct map */
    struct map *peers; /* any entry means that this machine has met another one */
    struct settings_target *targets;
    int64_t clock_us;  /* what the clock of versions is ahead of the monotonic one */
    int64_t new_until; /* a machine without any saved keys: the version at its start; otherwise 0 */
    int64_t first_sequence, sequence, retry_ms;
    bool unsaved;
};

static int no_memory(struct err *err)
{
    return err_set(err, ENOMEM, "out of memory for the settings of the cluster");
}

/* ---- versions ---- */

static void advance_clock(struct settings *s, int64_t version)
{
    int64_t mono_us = clock_mono_ns() / 1000;
    if (version > mono_us + s->clock_us && version < SETTING_VERSION_MAX)
        s->clock_us = version - mono_us;
}

static int64_t next_version(struct settings *s)
{
    advance_clock(s, clock_wall_ms() * 1000);
    return clock_mono_ns() / 1000 + ++s->clock_us;
}

/* ---- changes; false means out of memory ---- */

static void remind(struct settings_target *t)
{
    t->behind = true;
    if (t->wake)
        waker_wake(t->wake);
}

static bool put_local(struct settings *s, struct map *m, struct str key, struct setting e)
{
    advance_clock(s, e.version);
    s->unsaved = true;
    return setting_put(m, key, e) >= 0;
}

static bool put_shared(struct settings *s, unsigned section, struct str key, struct setting e)
{
    e.sequence = s->sequence + 1;
    advance_clock(s, e.version);
    int put = setting_put(&s->shared[section], key, e);
    if (put <= 0)
        return put == 0;
    s->sequence++;
    s->unsaved = true;
    for (struct settings_target *t = s->targets; t; t = t->next)
        if (t->kind == section)
            remind(t);
    return true;
}

static bool spreads(const struct settings_target *t, struct str key)
{
    return t->spreads == NULL || t->spreads(key);
}

static bool record(struct settings_target *t, struct str key, struct setting e, bool for_cluster)
{
    return !spreads(t, key) ||
           ((!for_cluster || put_shared(t->table, t->kind, key, e)) && put_local(t->table, t->has, key, e));
}

/* ---- keys that all servers have, though none was told that they are for the cluster ---- */

/* Returns whether the other entry has the same value; *e then gets the older version. */
static bool agrees(struct setting *e, const struct setting *other)
{
    if (other == NULL || !setting_has_value(other, e->value))
        return false;
    e->version = other->version < e->version ? other->version : e->version;
    return true;
}

static struct str alike_key(char out[ALIKE_KEY], struct str machine, struct str key)
{
    snprintf(out, ALIKE_KEY, "%.*s %.*s", STR_ARG(machine), STR_ARG(key));
    return str_from(out);
}

/* The oldest version changes no server that exists, only those that come later. */
static void share_if_alike(struct settings *s, enum settings_kind kind, struct str key, struct setting e)
{
    char name[ALIKE_KEY];
    for (const struct settings_target *t = s->targets; t; t = t->next)
        if (t->kind == kind && spreads(t, key) && !agrees(&e, map_get(t->has, key)))
            return;
    if (!setting_is_newer(&e, map_get(&s->shared[kind], key)))
        return;
    put_shared(s, ALIKE + kind, alike_key(name, str_from(s->machine.self), key), e);
    for (struct str rest = str_from(s->machine.all), one; str_item(&rest, ';', &one);)
        if (!agrees(&e, map_get(&s->shared[ALIKE + kind], alike_key(name, one, key))))
            return;
    put_shared(s, kind, key, e);
}

/* A new machine has no say in what was set before it came. One other machine is not enough: its keys may be its own. */
static void share_if_others_alike(struct settings *s, enum settings_kind kind, struct str key, struct setting e)
{
    char name[ALIKE_KEY];
    size_t others = 0;
    if (e.version >= s->new_until)
        return;
    for (struct str rest = str_from(s->machine.all), one; str_item(&rest, ';', &one);) {
        if (str_eqz(one, s->machine.self))
            continue;
        if (!agrees(&e, map_get(&s->shared[ALIKE + kind], alike_key(name, one, key))))
            return;
        others++;
    }
    if (others > 1)
        put_shared(s, kind, key, e);
}

/* ---- file ---- */

static void write_shared(const struct settings *s, int64_t from, struct jw *w)
{
    for (unsigned i = 0; i < SHARED; i++) {
        jw_key(w, str_from(SHARED_NAMES[i]));
        setting_write_all(w, &s->shared[i], from);
    }
}

static bool read_shared(struct settings *s, const struct json *json)
{
    struct setting e;
    for (unsigned i = 0; i < SHARED; i++) {
        const struct json *section = json_get(json, SHARED_NAMES[i]);
        JSON_EACH(member, section)
            if (setting_read(member, &e) && !put_shared(s, i, json_text(member->key), e))
                return false;
    }
    return true;
}

static bool read_local(struct settings *s, const struct json *local)
{
    struct setting e;
    JSON_EACH(section, local) {
        struct map *m = map_value(&s->local, json_text(section->key), sizeof *m);
        JSON_EACH(member, section)
            if (m == NULL || (setting_read(member, &e) && !put_local(s, m, json_text(member->key), e)))
                return false;
    }
    return true;
}

static int load(struct settings *s, struct err *err)
{
    struct arena arena = {0};
    struct err why = {0};
    char *text;
    size_t len;
    int rc = fs_load_kept(fs_real(), s->machine.path, SAVED_FILE_MAX, &text, &len);
    if (rc)
        return rc == -ENOENT ? 0 : err_sys(err, -rc, "cannot read %s", s->machine.path);
    const struct json *json = json_parse_own(&arena, str_make(text, len), &why);
    if (why.code == ENOMEM || !read_shared(s, json) || !read_local(s, json_get(json, "local")))
        rc = no_memory(err);
    else if (json == NULL)
        LOG(LOG_WARN, "server", "%s is damaged: %s. It is rebuilt from the other files and machines", s->machine.path,
            why.text);
    s->unsaved = false;
    arena_free(&arena);
    free(text);
    return rc;
}

static int save(struct settings *s, struct err *err)
{
    struct buf text = {0};
    struct jw w = jw_to(&text);
    setting_prune(&s->shared[SETTINGS_KV]);
    jw_begin_object(&w);
    write_shared(s, 0, &w);
    jw_kobject(&w, "local");
    for (struct map_slot *at = NULL; (at = map_next(&s->local, at));) {
        setting_prune(at->value);
        jw_key(&w, at->key);
        setting_write_all(&w, at->value, 0);
    }
    jw_end_object(&w);
    jw_end_object(&w);
    int rc = saved_file_write(s->machine.path, &text, err);
    s->unsaved = rc != 0;
    buf_free(&text);
    return rc;
}

/* Ends a change. Callers without a client ignore the error: it is logged, and settings_retry saves again. */
static int commit(struct settings *s, struct err *err)
{
    for (const struct settings_target *t = s->targets; t; t = t->next)
        for (struct map_slot *at = NULL; t->kind != SETTINGS_KV && (at = map_next(t->has, at));)
            share_if_alike(s, t->kind, at->key, *(const struct setting *)at->value);
    for (unsigned section = ALIKE; section < SHARED; section++)
        for (struct map_slot *at = NULL; (at = map_next(&s->shared[section], at));) {
            struct str key = at->key, machine;
            if (str_split(&key, ' ', &machine))
                share_if_others_alike(s, section - ALIKE, key, *(const struct setting *)at->value);
        }
    if (!s->unsaved)
        return 0;
    s->machine.changed(s->machine.arg);
    return save(s, err);
}

/* ---- start and end ---- */

struct settings *settings_open(const struct settings_machine *m, struct err *err)
{
    struct settings *s = calloc(1, sizeof *s);
    if (s == NULL) {
        no_memory(err);
        return NULL;
    }
    s->machine = *m;
    s->first_sequence = s->sequence = (int64_t)((uint64_t)host_random_id() >> 2) + 1;
    pthread_mutex_init(&s->lock, NULL);
    s->peers = map_value(&s->local, STR_LIT("peers"), sizeof *s->peers);
    if ((s->peers ? load(s, err) : no_memory(err)) == 0)
        return s;
    settings_free(s);
    return NULL;
}

static void free_section(void *m)
{
    map_free(m, free);
    free(m);
}

void settings_free(struct settings *s)
{
    if (s == NULL)
        return;
    for (struct settings_target *t; (t = s->targets); free(t))
        s->targets = t->next;
    for (unsigned i = 0; i < SHARED; i++)
        map_free(&s->shared[i], free);
    map_free(&s->local, free_section);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* The time of the file is the latest at which the key can have changed. That will do for a key which stays with its
 * server. Entries of the key-value table spread, so they must lose against every later command: seconds are below all
 * versions of commands, and still prefer the newer file. */
static bool import_key(struct settings_target *t, struct str key, struct str value, int64_t changed_ms)
{
    const struct setting *had = map_get(t->has, key);
    struct setting e = {value, t->kind == SETTINGS_KV ? changed_ms / 1000 + 1 : changed_ms * 1000};
    if (had && had->version >= e.version)
        e.version = had->version + 1;
    return setting_has_value(had, value) || record(t, key, e, t->kind == SETTINGS_KV);
}

/* Servers ignore spaces around a configuration value. */
static struct str value_of(const struct settings_target *t, const struct property *p)
{
    return t->kind == SETTINGS_KV ? p->value : str_blank(p->value) ? STR_LIT("") : str_trim(p->value);
}

static bool import_file(struct settings_target *t, const struct settings_file *f)
{
    struct map keys = {0}; /* key -> its last line; NULL if it has gone from the file */
    bool good = true;
    if (f->changed_ms == 0) /* a lost file deletes nothing */
        map_clear(t->has, free);
    for (struct map_slot *at = NULL; good && (at = map_next(t->has, at));)
        good = map_put(&keys, at->key, NULL, NULL);
    for (size_t i = 0; good && i < f->saved.count; i++)
        good = map_put(&keys, f->saved.items[i].key, &f->saved.items[i], NULL);
    for (struct map_slot *at = NULL; good && (at = map_next(&keys, at));)
        good = import_key(t, at->key, at->value ? value_of(t, at->value) : STR_NULL, f->changed_ms);
    map_free(&keys, NULL);
    return good;
}

struct settings_target *settings_attach(struct settings *s, const struct settings_file *f, struct err *err)
{
    struct map *has = map_value(&s->local, str_from(f->name), sizeof *has);
    struct settings_target *t = has ? malloc(sizeof *t) : NULL;
    if (t) {
        *t = (struct settings_target){s->targets, s, f->kind, f->spreads, has, .behind = true};
        snprintf(t->name, sizeof t->name, "%s", f->name);
        s->targets = t;
        s->unsaved |= f->changed_ms == 0 && has->count;
    }
    if (t && import_file(t, f))
        return t;
    no_memory(err);
    return NULL;
}

void settings_start(struct settings *s)
{
    bool is_new = s->peers->count == 0;
    for (const struct settings_target *t = s->targets; t; t = t->next)
        is_new &= t->has->count == 0;
    s->new_until = is_new ? next_version(s) : 0;
    commit(s, &(struct err){0});
}

/* ---- for targets ---- */

void settings_begin(struct settings_target *t)
{
    if (t)
        pthread_mutex_lock(&t->table->lock);
}

int settings_end(struct settings_target *t, const struct properties *done, bool for_cluster, struct err *err)
{
    int rc = 0;
    if (t == NULL)
        return 0;
    for (size_t i = 0; done && i < done->count; i++) {
        const struct setting e = {value_of(t, &done->items[i]), next_version(t->table)};
        if (!record(t, done->items[i].key, e, for_cluster))
            rc = no_memory(err);
    }
    if (done && commit(t->table, err))
        rc = -1;
    pthread_mutex_unlock(&t->table->lock);
    return rc;
}

static void find_lacking(struct settings_target *t, struct properties *out)
{
    for (struct map_slot *at = NULL; (at = map_next(&t->table->shared[t->kind], at));) {
        const struct setting *e = at->value, *has = map_get(t->has, at->key);
        if (!setting_is_newer(e, has) || !spreads(t, at->key))
            continue;
        if (setting_has_value(has, e->value))
            setting_put(t->has, at->key, *e);
        else if (t->kind == SETTINGS_KV || !str_is_null(e->value)) /* no command unsets a configuration key */
            out->items[out->count++] = (struct property){at->key, e->value};
    }
}

static void set_keys(struct settings_target *t, const struct properties *p, settings_set_fn *set, void *arg)
{
    struct err why;
    if (set(arg, p, &why)) {
        err_fill(&t->failure, EINVAL, "%s cannot take %.*s: %s", t->name, STR_ARG(p->items[0].key), why.text);
        LOG_LIMITED(LOG_WARN, "server", "%s; trying again", t->failure.text);
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        const struct setting *e = map_get(&t->table->shared[t->kind], p->items[i].key);
        if (!put_local(t->table, t->has, p->items[i].key, *e))
            no_memory(&t->failure);
    }
}

void settings_apply(struct settings_target *t, settings_set_fn *set, void *arg)
{
    if (t == NULL || !t->behind)
        return;
    struct settings *s = t->table;
    pthread_mutex_lock(&s->lock);
    struct properties lacking = {calloc(s->shared[t->kind].count + 1, sizeof *lacking.items)};
    t->failure.code = 0;
    if (lacking.items)
        find_lacking(t, &lacking);
    else
        no_memory(&t->failure);
    /* A configuration may refuse one key, which must not hold up the others. */
    size_t step = t->kind == SETTINGS_KV ? lacking.count : 1;
    for (size_t i = 0; i < lacking.count; i += step)
        set_keys(t, &(struct properties){lacking.items + i, step}, set, arg);
    t->behind = false;
    if (lacking.count)
        commit(s, &(struct err){0});
    pthread_mutex_unlock(&s->lock);
    free(lacking.items);
}

void settings_notify(struct settings_target *t, struct waker *w)
{
    if (t == NULL)
        return;
    pthread_mutex_lock(&t->table->lock);
    t->wake = w;
    pthread_mutex_unlock(&t->table->lock);
}

void settings_await(struct settings_target *t)
{
    if (t)
        t->table->machine.await(t->table->machine.arg);
}

/* ---- between machines ---- */

int64_t settings_sequence(struct settings *s)
{
    pthread_mutex_lock(&s->lock);
    int64_t sequence = s->sequence;
    pthread_mutex_unlock(&s->lock);
    return sequence;
}

void settings_write(struct settings *s, int64_t known, struct jw *w)
{
    pthread_mutex_lock(&s->lock);
    if (known != s->sequence)
        write_shared(s, known >= s->first_sequence && known < s->sequence ? known + 1 : 0, w);
    jw_members(w, JW("sequence", s->sequence), JW("clock", next_version(s)));
    pthread_mutex_unlock(&s->lock);
}

int settings_merge(struct settings *s, const struct json *theirs, int64_t *known, struct err *err)
{
    pthread_mutex_lock(&s->lock);
    int64_t before = s->sequence;
    advance_clock(s, json_i64(theirs, "clock", 0));
    bool good = read_shared(s, theirs);
    if (good)
        *known = json_i64(theirs, "sequence", 0);
    if (s->sequence != before)
        commit(s, &(struct err){0});
    pthread_mutex_unlock(&s->lock);
    return good ? 0 : no_memory(err);
}

void settings_end_newness(struct settings *s)
{
    pthread_mutex_lock(&s->lock);
    if (s->peers->count == 0 &&
        put_local(s, s->peers, STR_LIT("met"), (struct setting){STR_LIT("true"), next_version(s)}))
        save(s, &(struct err){0});
    pthread_mutex_unlock(&s->lock);
}

void settings_retry(struct settings *s)
{
    pthread_mutex_lock(&s->lock);
    if (clock_due(clock_mono_ms(), &s->retry_ms, RETRY_MS)) {
        for (struct settings_target *t = s->targets; t; t = t->next)
            if (t->failure.code)
                remind(t);
        commit(s, &(struct err){0});
    }
    pthread_mutex_unlock(&s->lock);
}

int settings_check(struct settings *s, struct err *err)
{
    int rc = 0;
    pthread_mutex_lock(&s->lock);
    for (const struct settings_target *t = s->targets; t; t = t->next)
        if (t->failure.code)
            rc = err_set(err, t->failure.code, "%s", t->failure.text);
    pthread_mutex_unlock(&s->lock);
    return rc;
}
