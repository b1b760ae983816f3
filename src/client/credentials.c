/*
 * The access key and the secret key come from the environment if it has both, otherwise from tools.yml. Without that
 * file, or if a key is blank, requests are not signed. A file that exists but cannot be read is an error.
 */
#include "client/credentials.h"

#include "base/json/json.h"
#include "base/secret_text.h"
#include "os/fs.h"
#include "wire/remoting/signature.h"
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

enum { FILE_MAX = 64 * 1024 };

/* Returns whether a comment begins here: a # at the start of the text or after white space. */
static bool is_comment(struct str s, size_t at)
{
    return s.ptr[at] == '#' && (at == 0 || isspace((unsigned char)s.ptr[at - 1]));
}

/* Returns a value without its quotes and without a comment after it. */
static struct str read_value(struct str v)
{
    char quote = v.len && (*v.ptr == '"' || *v.ptr == '\'') ? *v.ptr : '\0';
    for (size_t i = 1; quote && i < v.len; i++) {
        struct str rest = str_trim(str_skip(v, i + 1));
        if (v.ptr[i] == quote && (rest.len == 0 || is_comment(v, (size_t)(rest.ptr - v.ptr))))
            return str_make(v.ptr + 1, i - 1);
    }
    for (size_t i = 0; i < v.len; i++)
        if (is_comment(v, i))
            return str_trim(str_make(v.ptr, i));
    return v;
}

/* Returns the value of "key: value" or "key=value". The last one counts, as in Java's tools. */
static struct str value_of(struct str text, const char *key)
{
    struct str lines, line, found = STR_NULL;
    while (str_split(&text, '\n', &lines))
        while (str_split(&lines, '\r', &line)) {
            size_t end = 0;
            while (end < line.len && line.ptr[end] != ':' && line.ptr[end] != '=')
                end++;
            if (end < line.len && str_eqz(secret_text_trim(str_make(line.ptr, end)), key))
                found = read_value(secret_text_trim(str_skip(line, end + 1)));
        }
    return found;
}

static int sign_as(struct str access_key, struct str secret_key, struct err *err)
{
    if (str_blank(access_key) || str_blank(secret_key) || rem_sign_as(access_key, secret_key))
        return 0;
    return err_set(err, ENOMEM, "out of memory for the access key");
}

int rmq_credentials_use(struct str access_key, struct str secret_key, struct err *err)
{
    struct str name = secret_text_trim(access_key), secret = secret_text_trim(secret_key);
    if (sign_as(name, secret, err))
        return -1;
    if (secret.len && secret.len != secret_key.len)
        rem_sign_also(name, secret_key);
    return 0;
}

int rmq_credentials_load(const char *path, struct arena *a, struct str *access_key, struct str *secret_key,
                         struct err *err)
{
    struct str ignored;
    char *data;
    size_t n;
    int r = fs_load(fs_real(), path, FILE_MAX, &data, &n);
    if (r)
        return err_sys(err, -r, "cannot read the access key from %s", path);
    struct str text = str_make(data, n);
    *access_key = arena_str(a, value_of(text, "accessKey"));
    *secret_key = arena_str(a, value_of(text, "secretKey"));
    /* Comments may be in any code page. In UTF-16 and UTF-32, which have zero bytes, no key is found at all. */
    bool refused = (str_find(text, STR_LIT("\0")) >= 0 && secret_text(text, path, &ignored, err)) ||
                   secret_text(*access_key, path, &ignored, err) || secret_text(*secret_key, path, &ignored, err);
    free(data);
    if (refused)
        return -1;
    return arena_ok(a) ? 0 : err_set(err, ENOMEM, "out of memory for the access key");
}

int rmq_credentials(struct err *err)
{
    struct str name = str_from(getenv("ROCKETMQ_ACCESS_KEY")), secret = str_from(getenv("ROCKETMQ_SECRET_KEY")),
               ignored;
    const char *home = getenv("ROCKETMQ_HOME");
    struct arena a = {0};
    char path[FS_PATH_SIZE];
    if (!str_is_null(name) && !str_is_null(secret)) {
        if (secret_text(name, "the variable ROCKETMQ_ACCESS_KEY", &ignored, err) ||
            secret_text(secret, "the variable ROCKETMQ_SECRET_KEY", &ignored, err))
            return -1;
        return rmq_credentials_use(name, secret, err);
    }
    if (home == NULL || fs_path(path, "%s/conf/tools.yml", home))
        return 0;
    int r = rmq_credentials_load(path, &a, &name, &secret, err);
    if (r == 0)
        r = rmq_credentials_use(name, secret, err);
    else if (err->code == ENOENT)
        r = 0;
    arena_free(&a);
    return r;
}

int rmq_credentials_take(const char *json, struct err *err)
{
    struct arena a = {0};
    struct err why;
    if (json == NULL || str_blank(str_from(json)))
        return 0;
    const struct json *doc = json_parse(&a, arena_str(&a, str_from(json)), &why);
    int r = sign_as(json_str(doc, "accessKey"), json_str(doc, "secretKey"), err);
    arena_free(&a);
    return r;
}
