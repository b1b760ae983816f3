/*
 * Format of config/access.json:
 * {"dataVersion":{..},"userTable":{"NAME":{"policies":[..],"secret":"..","userStatus":"..",
 * "userType":"..","oldSecrets":[{"secret":"..","until":..}],"whiteAddresses":[..]}},"whiteAddresses":[..],
 * "fromConfiguration":{"NAME":"SECRET"}}
 *
 * Older releases ignore the members that they do not know.
 */
#include "broker/access/access_int.h"

#include "broker/saved/saved_shape.h"
#include "model/json_fields.h"
#include <errno.h>
#include <openssl/crypto.h>
#include <stdlib.h>

static const struct saved_shape user_members[] = {
    {"secret", SAVED_TEXT, NULL},   {"userStatus", SAVED_TEXT, NULL}, {"userType", SAVED_TEXT, NULL},
    {"username", SAVED_TEXT, NULL}, {NULL, SAVED_TEXT, NULL},
};

static const struct saved_shape user_shape[] = {{NULL, SAVED_OBJECT, user_members}};

static const struct saved_shape document[] = {
    {"dataVersion", SAVED_OBJECT, saved_version_shape},
    {"userTable", SAVED_MAP, user_shape},
    {NULL, SAVED_TEXT, NULL},
};

static void write_white(struct jw *w, const struct white_list *white)
{
    char text[64];
    if (white->count == 0)
        return;
    jw_karray(w, "whiteAddresses");
    for (size_t i = 0; i < white->count; i++)
        jw_str(w, str_make(text, address_range_format(&white->list[i], text)));
    jw_end_array(w);
}

/* Reads the member "whiteAddresses". Returns false if out of memory, or if an address is invalid. */
static bool read_white(struct arena *arena, const struct json *json, struct white_list *out)
{
    const struct json *list = json_get(json, "whiteAddresses");
    struct address_range *ranges;
    *out = (struct white_list){0};
    if (!body_array(arena, list, sizeof *ranges, &ranges))
        return false;
    out->list = ranges;
    JSON_EACH(item, list)
        if (!address_range_read(&ranges[out->count++], json_text(item)))
            return false;
    return true;
}

static void write_secret(struct jw *w, const struct access *a, const char *key, struct str name, struct str secret)
{
    struct buf hidden = {0};
    if (!secret_hide(a->key, name, secret, &hidden))
        w->out->failed = true;
    jw_kstr(w, key, buf_str(&hidden));
    buf_free(&hidden);
}

static void write_old(struct jw *w, const struct access_user *u)
{
    if (u->info.old_count == 0)
        return;
    jw_karray(w, "oldSecrets");
    for (size_t i = 0; i < u->info.old_count; i++) {
        jw_begin_object(w);
        write_secret(w, u->access, "secret", u->info.username, u->info.old[i].secret);
        jw_ki64(w, "until", u->info.old[i].until);
        jw_end_object(w);
    }
    jw_end_array(w);
}

void access_write_user(struct jw *w, const void *user)
{
    const struct access_user *u = user;
    jw_begin_object(w);
    acl_policies_write(w, &u->acl);
    write_secret(w, u->access, "secret", u->info.username, u->info.password);
    jw_members(w, JW("userStatus", u->info.status), JW("userType", u->info.type), JW("username", u->info.username));
    write_old(w, u);
    write_white(w, &u->white);
    jw_end_object(w);
}

static void write_founders(struct jw *w, const struct access *a)
{
    jw_kobject(w, "fromConfiguration");
    for (const struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++)
        if (f->settled)
            write_secret(w, a, f->name, str_from(f->name), str_from(f->settled));
    jw_end_object(w);
}

static void write_document(void *arg, struct jw *w)
{
    struct access *a = arg;
    struct map_slot *sorted = map_sorted(&a->users);
    if (a->users.count && sorted == NULL)
        w->out->failed = true;
    write_white(w, &a->kept_white);
    write_founders(w, a);
    jw_kobject(w, "userTable");
    for (size_t i = 0; sorted && i < a->users.count; i++) {
        if (((const struct access_user *)sorted[i].value)->plain)
            continue;
        jw_key(w, sorted[i].key);
        access_write_user(w, sorted[i].value);
    }
    jw_end_object(w);
    free(sorted);
}

/* Reads the old secrets of a user, decrypted into the arena. Returns false if one cannot be read. */
static bool read_old(const struct access *a, struct arena *arena, const struct json *json, struct user_info *u)
{
    bool whole = true;
    JSON_EACH(item, json_get(json, "oldSecrets")) {
        struct buf secret = {0};
        whole &= u->old_count < OLD_SECRETS_MAX && secret_show(a->key, u->username, json_str(item, "secret"), &secret);
        if (whole)
            u->old[u->old_count++] =
                (struct old_secret){arena_str(arena, buf_str(&secret)), json_i64(item, "until", 0)};
        buf_free(&secret);
    }
    return whole;
}

/* Adds a user from access.json. Returns -1 if the entry is invalid, with the reason in err. */
static int take_user(struct access *a, struct arena *arena, const struct json *json, struct str name, struct err *err)
{
    struct buf password = {0};
    struct acl_info read, acl = {0};
    struct white_list white;
    struct refusal no;
    bool ok = secret_show(a->key, name, json_str(json, "secret"), &password);
    if (!ok)
        err_set(
            err, EINVAL,
            "the secret of user %.*s in %s was not encrypted with the key %s: put the original key back, or remove the user there and create it again",
            STR_ARG(name), a->file.path, a->key_file);
    else if (!acl_info_read(arena, json, &read) || !read_white(arena, json, &white))
        ok = err_set(err, ENOMEM, "out of memory for the users of %s", a->file.path) == 0;
    else if (read.policy_count && !policies_normalize(arena, &read, &acl, &no))
        ok = err_set(err, EINVAL, "the policies of user %.*s in %s: %s", STR_ARG(name), a->file.path, no.text) == 0;
    struct access_user *u = NULL;
    if (ok) {
        struct user_info info = {name, buf_str(&password), json_str(json, "userType"), json_str(json, "userStatus")};
        if (read_old(a, arena, json, &info))
            u = access_make_user(a, &info, &acl, &white);
        if (u == NULL || !access_put(a, u))
            ok = err_set(err, ENOMEM, "out of memory for the users of %s", a->file.path) == 0;
    }
    OPENSSL_cleanse(password.data, password.cap);
    buf_free(&password);
    return ok ? 0 : -1;
}

/* Returns false if out of memory. */
static bool take_founder(struct access *a, struct str name, struct str hidden)
{
    struct buf secret = {0};
    struct founder *f = access_founder(a, name);
    bool whole = f == NULL || f->name;
    if (f && whole && f->settled == NULL && secret_show(a->key, name, hidden, &secret))
        whole = (f->settled = str_dupz(buf_str(&secret))) != NULL;
    whole &= buf_ok(&secret);
    buf_free(&secret);
    return whole;
}

static int take_document(void *arg, struct arena *arena, const struct json *doc, struct err *err)
{
    struct access *a = arg;
    if (!read_white(&a->kept, doc, &a->kept_white))
        return err_set(err, EINVAL, "whiteAddresses of %s has an entry that is not an address", a->file.path);
    JSON_EACH(member, json_get(doc, "fromConfiguration"))
        if (!take_founder(a, json_text(member->key), json_text(member)))
            return err_set(err, ENOMEM, "out of memory for the users of %s", a->file.path);
    JSON_EACH(member, json_get(doc, "userTable"))
        if (member->kind == JSON_OBJECT && take_user(a, arena, member, json_text(member->key), err))
            return -1;
    return 0;
}

static bool change_again(void *arg, struct arena *arena, const struct json *item, struct str deleted)
{
    struct access *a = arg;
    struct err err;
    if (!str_is_null(deleted))
        access_drop(a, deleted);
    return item == NULL || take_user(a, arena, item, json_str(item, "username"), &err) == 0;
}

const struct saved_table_kind access_file = {"users",        "save-users",  document,
                                             write_document, take_document, change_again};
