/* A new machine of --peers applies a value that is not in the plain form only if its cluster does (conf/understood.c). */
#include "cli/server/server_run_int.h"

#include "base/conf/conf_line.h"
#include "base/log.h"
#include "client/shared_settings.h"

#include <stdlib.h>

enum { TIMEOUT_MS = 3000 };

/* Machines that are away do not count: this one has its number, so members respond, or the cluster is new. */
static bool is_unapplied(const struct machines *m, struct rmq_client *client, const char *key)
{
    for (size_t i = 0; i < m->count; i++) {
        const char *address = arena_printf(&client->arena, "%s:%d", m->list[i].host, m->list[i].port);
        if (i != m->self && (address == NULL || rmq_may_ignore_line(client, address, key)))
            return true;
    }
    return false;
}

int understood_follow_peers(struct server_conf *c, struct err *err)
{
    struct rmq_client client;
    if (!c->asks_peers)
        return 0;
    if (rmq_init(&client, NULL, TIMEOUT_MS, err))
        return -1;
    for (struct conf_ignored **at = &c->ignored, *line; (line = *at);) {
        if (line->plain[0] == '\0' || is_unapplied(&c->machines, &client, line->key->name) ||
            !server_conf_apply(c, line)) {
            LOG(LOG_WARN, "server", "%s", line->about);
            at = &line->next;
            continue;
        }
        *at = line->next;
        free(line);
    }
    rmq_free(&client);
    return 0;
}
