#include "cli/server/conf/server_conf_int.h"

#include "base/json/json.h"
#include "base/log_output.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int first_user_read(config_set *set, void *arg, struct err *err)
{
    const char *text = getenv("CROCKET_ADMIN");
    struct str secret = str_from(text ? text : ""), name;
    struct buf user = {0};
    if (text == NULL)
        return 0;
    if (!str_split(&secret, ':', &name) || str_blank(name) || str_blank(secret))
        return err_set(err, EINVAL, "the environment variable CROCKET_ADMIN must be NAME:SECRET of the first user");
    if (secret.ptr[secret.len - 1] == '\n')
        log_print(STDERR_FILENO, "crocket: the secret in CROCKET_ADMIN ends with a line end, which is a part of it\n");
    struct jw w = jw_to(&user);
    jw_object(&w, JW("username", str_trim(name)), JW("password", secret));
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
