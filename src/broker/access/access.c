/* Creates access control from its configuration, and loads and saves its files. */
#include "broker/access/access_int.h"

#include "broker/saved/saved_file.h"
#include "os/fs.h"
#include <errno.h>
#include <openssl/crypto.h>
#include <stdlib.h>

/* ---- creating and freeing ---- */

static int read_codes(struct code_list *out, const char *key, const char *text, struct err *err)
{
    struct str rest = str_from(text), one;
    if (text == NULL || str_blank(rest))
        return 0;
    out->codes = malloc((rest.len / 2 + 1) * sizeof *out->codes);
    if (out->codes == NULL)
        return err_set(err, ENOMEM, "out of memory for %s", key);
    while (str_item(&rest, ',', &one)) {
        if (str_starts(one, STR_LIT("apache.")))
            continue; /* skips names of gRPC requests, which have no codes */
        if (!str_to_i32(one, &out->codes[out->count++]))
            return err_set(err, EINVAL, "%s: '%.*s' is not a request code; write numbers separated by commas", key,
                           STR_ARG(one));
    }
    return 0;
}

static int read_conf(struct access *a, const struct access_conf *c, struct err *err)
{
    if (c->authorization && !c->authentication)
        return err_set(
            err, EINVAL,
            "authorizationEnabled=true needs authenticationEnabled=true: without it anyone can claim to be any user");
    a->authentication = c->authentication;
    a->authorization = c->authorization;
    a->administration.open = c->administered_from_anywhere;
    if (read_codes(&a->without_login, "authenticationWhitelist", c->authentication_whitelist, err) ||
        read_codes(&a->without_permission, "authorizationWhitelist", c->authorization_whitelist, err) ||
        trusted_read(&a->administration.trusted, "trustedAddresses", c->trusted, err))
        return -1;
    char path[FS_PATH_SIZE];
    int r =
        c->key_file ? fs_path(path, "%s", c->key_file) : fs_path(path, "%s/access.key", c->folder ? c->folder : ".");
    a->cluster = strdup(c->cluster ? c->cluster : "");
    a->plain_folder = c->plain_folder ? strdup(c->plain_folder) : NULL;
    a->key_file = r ? NULL : strdup(path);
    if (r)
        return err_sys(err, -r, "accessKeyFile");
    return a->cluster && a->key_file && (c->plain_folder == NULL || a->plain_folder)
               ? 0
               : err_set(err, ENOMEM, "out of memory for access control");
}

struct access *access_new(const struct access_conf *conf, struct err *err)
{
    struct access *a = calloc(1, sizeof *a);
    if (a == NULL) {
        err_set(err, ENOMEM, "out of memory for access control");
        return NULL;
    }
    pthread_mutex_init(&a->changing, NULL);
    pthread_mutex_init(&a->signers_lock, NULL);
    for (int i = 0; i < USER_KINDS_OF_NO_ONE; i++)
        a->no_one[i] = (struct access_user){.access = a, .kind = (enum user_kind)i};
    if (!saved_table_init(&a->file, &access_file, a, conf->folder, "access.json"))
        err_set(err, ENOMEM, "out of memory for access control");
    else if (read_conf(a, conf, err) == 0)
        return a;
    access_free(a);
    return NULL;
}

void access_free(struct access *a)
{
    if (a == NULL)
        return;
    saved_table_end(&a->file);
    access_free_users(a);
    pthread_mutex_destroy(&a->changing);
    map_free(&a->servers, NULL);
    pthread_mutex_destroy(&a->signers_lock);
    access_free_founders(a);
    free(a->cluster);
    free(a->key_file);
    free(a->plain_folder);
    free(a->servers_user);
    arena_free(&a->plain);
    arena_free(&a->kept);
    administration_end(&a->administration);
    free(a->without_login.codes);
    free(a->without_permission.codes);
    OPENSSL_cleanse(a->key, sizeof a->key);
    free(a);
}

/* ---- loading and saving ---- */

/* Returns whether a server has run with this folder. A first start that was killed leaves neither of these files. */
static bool has_run(const char *dir)
{
    static const char *const traces[] = {"topics.json", "delayOffset.json"};
    char path[FS_PATH_SIZE];
    for (size_t i = 0; i < sizeof traces / sizeof traces[0]; i++)
        if (fs_path(path, "%s/%s", dir, traces[i]) == 0 && saved_file_exists(path))
            return true;
    return false;
}

/* Refuses to open a folder to everybody that a Java broker has kept closed. */
static int look_at_folder(struct access *a, bool *is_new, struct err *err)
{
    const struct fs *fs = fs_real();
    char dir[FS_PATH_SIZE], path[FS_PATH_SIZE];
    if (!fs_parent(a->file.path, dir, sizeof dir) || fs_path(path, "%s/users/CURRENT", dir))
        return err_sys(err, ENAMETOOLONG, "%s", a->file.path);
    bool java = fs_exists(fs, path), known = saved_file_exists(a->file.path);
    if (java && !known && !a->authentication)
        return err_set(
            err, EPERM,
            "%s/users has the users of a Java broker, and without authenticationEnabled=true every client could do "
            "everything. Set it, and initAuthenticationUser, and take the others over from the running Java "
            "broker: crocket admin copyUser and copyAcl. Or remove that folder",
            dir);
    *is_new = !known && !has_run(dir);
    return 0;
}

static int load_accounts(struct access *a, struct err *err)
{
    struct err why;
    return a->plain_folder && access_read_plain(a, &why) ? err_set(err, why.code, "aclEnable=true: %s", why.text) : 0;
}

int access_save(struct access *a, struct err *err)
{
    return saved_table_save(&a->file, err);
}

int access_sync(struct access *a, struct err *err)
{
    return saved_table_sync(&a->file, err);
}

/* Writes access.json to a new folder, durably with the folder itself. A folder in use gets none: it may have lost its users,
 * and an empty table would pass for them (ha/table_origins.c). */
static int begin_folder(struct access *a, struct err *err)
{
    char dir[FS_PATH_SIZE];
    pthread_rwlock_wrlock(&a->file.lock);
    saved_table_changed(&a->file, NULL, NULL, STR_NULL);
    pthread_rwlock_unlock(&a->file.lock);
    if (saved_table_save(&a->file, err))
        return -1;
    int r = fs_parent(a->file.path, dir, sizeof dir) ? fs_sync_name(fs_real(), dir) : -ENAMETOOLONG;
    return r ? err_sys(err, -r, "cannot make the folder %s durable", dir) : 0;
}

int access_prepare(const char *folder, struct err *err)
{
    const struct access_conf conf = {.folder = folder};
    char path[FS_PATH_SIZE];
    if (has_run(folder) || (fs_path(path, "%s/access.json", folder) == 0 && saved_file_exists(path)))
        return 0;
    struct access *a = access_new(&conf, err);
    int r = a ? access_load(a, err) : -1;
    access_free(a);
    return r;
}

int access_load(struct access *a, struct err *err)
{
    bool is_new = false;
    if (look_at_folder(a, &is_new, err) ||
        secret_key_load(a->key_file, !saved_file_exists(a->file.path), a->key, err) ||
        saved_table_load(&a->file, err) || load_accounts(a, err))
        return -1;
    return is_new ? begin_folder(a, err) : 0;
}
