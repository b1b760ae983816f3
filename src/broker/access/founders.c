/*
 * The users in initAuthenticationUser and innerClientAuthenticationCredentials are read when the server starts. A value without name or secret is ignored.
 */
#include "broker/access/founders.h"

#include "base/codec/hmac.h"
#include "base/json/json.h"
#include "base/log.h"
#include "broker/access/configured.h"
#include "broker/broker_conf.h"
#include <errno.h>
#include <stdlib.h>

enum { FOUNDERS = 2 };

struct founders {
    struct arena arena;
    struct {
        struct str name;
        struct hmac_key *key;
        struct hmac_key *as_written; /* see CONFIGURED_AS_WRITTEN; NULL: none */
    } users[FOUNDERS];
};

/* Returns false if out of memory. */
static bool read_all(struct founders *f, const struct broker_conf *c)
{
    const struct {
        const char *key, *text, *name, *secret;
    } from[FOUNDERS] = {
        {"initAuthenticationUser", c->initAuthenticationUser, "username", "password"},
        {"innerClientAuthenticationCredentials", c->innerClientAuthenticationCredentials, "accessKey", "secretKey"}};
    for (int i = 0; i < FOUNDERS; i++) {
        struct err why = {0};
        if (str_blank(str_from(from[i].text)))
            continue;
        const struct json *json = json_parse(&f->arena, arena_str(&f->arena, str_from(from[i].text)), &why);
        struct str secret = json_str(json, from[i].secret);
        f->users[i].name = json_str(json, from[i].name);
        bool is_user = !str_blank(f->users[i].name) && !str_blank(secret);
        if (!arena_ok(&f->arena) || why.code == ENOMEM || (is_user && (f->users[i].key = hmac_key_new(secret)) == NULL))
            return false;
        const struct str written = json_str(json, CONFIGURED_AS_WRITTEN);
        if (is_user && written.len && (f->users[i].as_written = hmac_key_new(written)) == NULL)
            return false;
        if (!is_user)
            LOG(LOG_WARN, "server",
                "no user can be read from %s: it must look like this: {\"%s\":\"NAME\",\"%s\":\"SECRET\"}", from[i].key,
                from[i].name, from[i].secret);
    }
    return true;
}

int founders_new(struct founders **out, const struct broker_conf *c, struct err *err)
{
    *out = NULL;
    if (!c->authenticationEnabled)
        return 0;
    struct founders *f = calloc(1, sizeof *f);
    if (f == NULL || !read_all(f, c)) {
        founders_free(f);
        return err_set(err, ENOMEM, "out of memory for the users of the configuration");
    }
    *out = f;
    return 0;
}

void founders_free(struct founders *f)
{
    if (f == NULL)
        return;
    for (int i = 0; i < FOUNDERS; i++) {
        hmac_key_free(f->users[i].key);
        hmac_key_free(f->users[i].as_written);
    }
    arena_free(&f->arena);
    free(f);
}

bool founders_exist(const struct founders *f)
{
    return f->users[0].key || f->users[1].key;
}

bool founders_have_signed(const struct founders *f, const struct access_proof *p)
{
    for (int i = 0; i < FOUNDERS; i++) {
        const struct hmac_key *key = f->users[i].key, *as_written = f->users[i].as_written;
        if (key == NULL || !str_eq(f->users[i].name, p->name))
            continue;
        if (access_has_signed(key, p) || (as_written && access_has_signed(as_written, p)))
            return true;
    }
    return false;
}
