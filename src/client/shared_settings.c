#include "client/shared_settings.h"

#include "client/client_int.h"
#include "wire/remoting/headers/headers_namesrv.h"

static const struct json *ask_state(struct rmq_client *c, const char *namesrv, struct str server, const char *key,
                                    struct err *err)
{
    return rmq_ask_json(
        c, namesrv, REQUEST(REQ_GET_SETTINGS_STATE, settings_state_req, .server = server, .key = str_from(key)), err);
}

bool rmq_will_deliver(struct rmq_client *c, struct str server, const char *key)
{
    return json_bool(ask_state(c, NULL, server, key, IGNORED), "delivers", false);
}

struct str rmq_settings_trouble(struct rmq_client *c, const char *namesrv, struct str *ignored_lines)
{
    const struct json *state = ask_state(c, namesrv, STR_NULL, NULL, IGNORED);
    *ignored_lines = json_str(state, "ignoredLines");
    return json_str(state, "trouble");
}

bool rmq_may_ignore_line(struct rmq_client *c, const char *namesrv, const char *key)
{
    struct err err = {0};
    const struct json *keys = json_get(ask_state(c, namesrv, STR_NULL, NULL, &err), "ignoredKeys");
    return keys ? json_get(keys, key) != NULL : !rmq_is_lost(&err);
}

int rmq_update_cluster_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                              struct str *note, struct err *err)
{
    return rmq_change_config(c, address, REQUEST(REQ_UPDATE_BROKER_CONFIG, update_config_req, .for_cluster = true), key,
                             value, note, err);
}

const struct json *rmq_shared_settings(struct rmq_client *c, const char *namesrv, const char *self, int64_t own,
                                       int64_t known, struct err *err)
{
    return rmq_ask_json(
        c, namesrv,
        REQUEST(REQ_GET_SHARED_SETTINGS, shared_settings_req, .sender = str_from(self), .own = own, .known = known),
        err);
}
