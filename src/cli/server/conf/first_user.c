#include "cli/server/conf/server_conf_int.h"

#include "base/json/json.h"
#include "base/secret_text.h"
#include "broker/access/configured.h"
#include <errno.h>
#include <stdlib.h>

int first_user_read(config_set *set, void *arg, struct err *err)
{
    const char *text = getenv("CROCKET_ADMIN");
    struct str written = str_from(text ? text : ""), name = STR_NULL, secret;
    struct buf user = {0};
    if (text == NULL)
        return 0;
    str_split(&written, ':', &name);
    if (secret_text(name, "the name in the variable CROCKET_ADMIN", &name, err) ||
        secret_text(written, "the secret in the variable CROCKET_ADMIN", &secret, err))
        return -1;
    if (name.len == 0 || secret.len == 0)
        return err_set(err, EINVAL, "the environment variable CROCKET_ADMIN must be NAME:SECRET of the first user");
    struct jw w = jw_to(&user);
    jw_object(&w, JW("username", name), JW("password", secret),
              JW(CONFIGURED_AS_WRITTEN, secret.len == written.len ? STR_NULL : written));
    if (!buf_ok(&user)) {
        buf_free(&user);
        return err_set(err, ENOMEM, "out of memory for the user of CROCKET_ADMIN");
    }
    int rc = set(arg, STR_LIT("authenticationEnabled"), STR_LIT("true"), err) ||
                     set(arg, STR_LIT("authorizationEnabled"), STR_LIT("true"), err) ||
                     set(arg, STR_LIT("initAuthenticationUser"), buf_str(&user), err)
                 ? -1
                 : 0;
    buf_free(&user);
    return rc;
}
