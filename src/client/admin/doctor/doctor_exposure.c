/* Says who can connect to the brokers, and notes the servers that serve everybody without a login. */
#include "client/admin/doctor/doctor_int.h"
#include "client/admin/exposure.h"
#include "client/client_int.h"

static bool is_crocket(const struct look *l)
{
    return !str_is_null(rmq_config_value(l->config, OWN_KEY));
}

/* Java's broker reports a line openTo, and ignores it. */
static enum exposure in_effect(const struct look *l)
{
    enum exposure shown = exposure_of(l->config);
    if (is_crocket(l) || shown == EXPOSURE_LOCAL)
        return shown;
    return exposure_has_users(l->config) ? EXPOSURE_LOGIN : EXPOSURE_NOT_CHOSEN;
}

static const char *describe(struct doctor *d, const struct look *l)
{
    const char *login = exposure_has_users(l->config) ? "with a login" : "without a login";
    switch (in_effect(l)) {
    case EXPOSURE_LOCAL:
        return "only the servers' own machine";
    case EXPOSURE_LISTED:
        return arena_printf(d->arena, "the servers' machines and %.*s, %s",
                            STR_ARG(rmq_config_value(l->config, "openTo")), login);
    default:
        return arena_printf(d->arena, "every address, %s", login);
    }
}

/* Reports only the first such broker, since all of them usually have the same settings. */
static bool note_open(struct doctor *d, enum exposure wanted, enum trouble_id trouble)
{
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++)
        if (is_crocket(l) && exposure_of(l->config) == wanted &&
            exposure_predates_open_to(l->config) == (wanted == EXPOSURE_NOT_CHOSEN)) {
            doctor_finds(d, trouble, OF(l->address));
            return true;
        }
    return false;
}

/* A stranger can register a broker there, which then gets the messages. One that is reached at loopback does not say where
 * else it listens. */
static void note_open_namesrv(struct doctor *d)
{
    struct rem_command response;
    for (const struct look *l = d->namesrvs.items; l < d->namesrvs.items + d->namesrvs.count; l++)
        if (l->err.code == 0 && !doctor_is_here(l->address) && !doctor_disk_is_sick(d, str_from(l->address)) &&
            rmq_ask(&d->client, l->address, REQUEST_BODY(REQ_GET_NAMESRV_CONFIG, STR_NULL), &response, IGNORED) == 0 &&
            str_eqz(rem_ext(&response, "hasUsers"), "false") && exposure_of(response.body) == EXPOSURE_ANY) {
            doctor_finds(d, TROUBLE_OPEN_TO_ANY, OF(l->address));
            return;
        }
}

void doctor_checks_exposure(struct doctor *d)
{
    const struct look *widest = NULL, *const end = d->brokers.items + d->brokers.count;
    bool differ = false;
    bool is_noted = note_open(d, EXPOSURE_ANY, TROUBLE_OPEN_TO_ANY);
    note_open(d, EXPOSURE_NOT_CHOSEN, TROUBLE_OPEN_TO_MISSING);
    for (const struct look *l = d->brokers.items; l < end; l++)
        if (l->config.len && (widest == NULL || in_effect(l) > in_effect(widest)))
            widest = l;
    if (widest == NULL) /* only administrators may read the configuration */
        return;
    if (!is_noted)
        note_open_namesrv(d);
    const char *who = describe(d, widest);
    for (const struct look *l = d->brokers.items; who && !differ && l < end; l++)
        differ = l->config.len && !str_eqz(str_from(describe(d, l)), who);
    if (differ)
        who = arena_printf(d->arena, "%s, at %s; other brokers differ", who, widest->address);
    d->no_memory |= who == NULL;
    d->found.open_to = str_from(who);
}
