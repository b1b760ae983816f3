/*
 * Finds the servers in whose place Crocket would not start, or would be refused by the others. RocketMQ's servers report all
 * lines of the file that they have started with, also an openTo, but not a line that was added since.
 */
#include "cli/migrate/migrate.h"

#include "base/need.h"
#include "client/route.h"

#include <errno.h>
#include <stdio.h>

bool start_needs_open_to(const struct fleet_server *s)
{
    const struct str config = s->look->config;
    enum exposure now = exposure_of(config);
    /* Only a broker reads the accounts of aclEnable. */
    if (s->is_namesrv && now == EXPOSURE_LOGIN && rmq_config_value(config, "openTo").len == 0)
        return !str_ieq(rmq_config_value(config, "authenticationEnabled"), STR_LIT("true"));
    return now == EXPOSURE_NOT_CHOSEN;
}

void find_strangers(struct migrate_findings *f, const struct fleet *fleet)
{
    struct shown_names open = {0};
    char name[256];
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++)
        if (!s->changed && start_needs_open_to(s))
            shown_names_add(&open, str_from(server_text(s, name)));
    if (open.count)
        finding(f, true, "Name the networks of your clients and servers with --open-to, as in --open-to 10.0.0.0/8",
                "Crocket does not start without users or openTo, which these lack: %s", shown_names_end(&open));
}

void find_untrusted(struct migrate_findings *f, const struct fleet *fleet)
{
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++)
        if (!s->changed && !s->is_namesrv && !exposure_has_users(s->look->config) &&
            exposure_of(s->look->config) != EXPOSURE_LOCAL &&
            rmq_config_value(s->look->config, "trustedAddresses").len == 0) {
            finding(f, false, "List their machines in trustedAddresses in each file, also for a directory of RocketMQ",
                    "without users, a broker serves only the administrators and replicas that it trusts");
            return;
        }
}

static void check_certificate(struct migrate_findings *f, const char *address, struct str host)
{
    struct err why;
    if (exposure_check_certificate(address, host, &why))
        finding(f, true, why.code == EKEYREJECTED ? EXPOSURE_NAME_REMEDY : "Run this command again", "%s", why.text);
}

/* The brokers may know a name server by another name than this command does. */
static void check_namesrvs(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet)
{
    struct map seen = {0};
    for (size_t i = 0; i < fleet->brokers.count; i++) {
        struct str rest = rmq_config_value(fleet->brokers.items[i].config, "namesrvAddr"), one;
        while (str_item(&rest, ';', &one)) {
            struct err why;
            if (map_get(&seen, one))
                continue;
            need_ok(map_put(&seen, one, f, NULL));
            const char *address = need(arena_strz(&c->arena, one));
            /* This machine need not reach that name. */
            if (!fleet_find(fleet, address) && exposure_check_certificate(address, address_host(one), &why) &&
                why.code == EKEYREJECTED)
                finding(f, true, EXPOSURE_NAME_REMEDY, "%s", why.text);
        }
    }
    map_free(&seen, NULL);
}

void find_certificates(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet)
{
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++) {
        const struct str host = address_host(str_from(s->look->address));
        const struct str second = rmq_config_value(s->look->config, "brokerIP2");
        check_certificate(f, s->look->address, host);
        if (s->is_master && fleet_has_slave(fleet, s->look->name) && !str_eq(second, host))
            check_certificate(f, s->look->address, second);
    }
    check_namesrvs(f, c, fleet);
}

void find_failed_checks(struct migrate_findings *f, const struct fleet *fleet, const char *command)
{
    struct err why;
    for (const struct fleet_server *s = fleet->servers; s < fleet->servers + fleet->count; s++) {
        fflush(stdout); /* the command prints, too */
        if (!s->changed && change_run(command, s, fleet->back, &why))
            finding(f, true, "Fix what the command of --check has reported", "%s", why.text);
    }
}
