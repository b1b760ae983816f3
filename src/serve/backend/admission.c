#include "serve/backend/admission.h"

#include "base/log.h"
#include "broker/access/rebuilding.h"
#include "broker/ha/table_origins.h"
#include "broker/send/send_busy.h"
#include "net/limits/limit_rates.h"
#include "net/trusted.h"

static const struct {
    bool quota, overload, whole_queues;
    enum rem_forwarded forwarded;
} rows[] = {
#define ROW(name, quota, overload, whole_queues, forwarded) {quota, overload, whole_queues, REM_FORWARDED_##forwarded},
    OPERATIONS(ROW)
#undef ROW
};

static bool is_overloaded(struct backend *be, const struct admission *a)
{
    struct broker_loop *bl = broker_loop_of(be->broker, a->ref.loop);
    struct str topic, user;
    if (__builtin_expect(!send_may_be_refused(bl), 1))
        return false;
    a->ops->sender(a, &topic, &user);
    /* Without users, names are not checked, so they must not be used to tell senders apart. */
    if (!send_is_refused(bl, topic, access_asks(be->access, false) ? user : STR_NULL, a->ref))
        return false;
    send_refused(bl, REFUSED_SYSTEM_BUSY, STR_LIT(SEND_BUSY));
    return true;
}

enum admitted admit_load(struct backend *be, struct admission *a, struct refusal *no)
{
    struct err err;
    if (a->conn == NULL || be->broker == NULL)
        return ADMITTED;
    if (rows[a->operation].quota && quota_refuses(a->conn, &err)) {
        refuse(no, REFUSED_SYSTEM_BUSY, "%s", err.text);
        return ADMIT_OVER_QUOTA;
    }
    if (rows[a->operation].overload && is_overloaded(be, a)) {
        refuse(no, REFUSED_SYSTEM_BUSY, "%s", SEND_BUSY);
        return ADMIT_OVERLOADED;
    }
    return ADMITTED;
}

/* Requests for the server's own configuration, files and users are checked even if no users are configured. */
static bool needs_login(const struct backend *be, const struct rem_request_info *row)
{
    return access_asks(be->access, row && (row->effect == REM_CONFIGURES || row->effect == REM_READS_USERS));
}

static enum admitted log_in(struct backend *be, struct admission *a, struct refusal *no)
{
    static const unsigned of_cluster[] = {
        [REM_FOR_CLUSTER_GET] = MAY_GET, [REM_FOR_CLUSTER_UPDATE] = MAY_UPDATE, [REM_FOR_SERVER] = MAY_UPDATE};
    enum rem_permission permission = a->row ? a->row->permission : REM_FOR_OBJECT;
    char host[64];
    if (permission == REM_FOR_ANYONE || a->operation == OP_UNSERVED) {
        a->user = access_nobody(be->access);
        return ADMITTED;
    }
    if ((a->user = a->ops->login(a, be->access, no)) == NULL) {
        LOG_LIMITED(LOG_WARN, "audit", "%.*s refused: %s: %s", STR_ARG(net_address_host(a->peer, host)), a->name,
                    no->text);
        return no->code == REFUSED_SERVICE_NOT_AVAILABLE ? ADMIT_NO_USERS_YET : ADMIT_NO_LOGIN;
    }
    if (a->conn)
        quota_set_user(a->conn, access_user_name(a->user));
    /* The permission in the row holds even if a service forgets it. */
    unsigned needed = of_cluster[permission];
    return needed == 0 || access_may(a->user, a->peer, needed, RESOURCE_CLUSTER, STR_NULL, no) ? ADMITTED
                                                                                               : ADMIT_REFUSED;
}

static bool is_over_quota_at_once(const struct backend *be, const struct admission *a, struct refusal *no)
{
    struct err err;
    return a->conn && be->broker && rows[a->operation].quota && quota_refuses_at_once(a->conn, &err) &&
           !refuse(no, REFUSED_SYSTEM_BUSY, "%s", err.text);
}

/* A new replica must not tell consumers that their topic or group does not exist, and above all not that they have no offset:
 * they would go on at the end of the queue. What it may answer for an absent master is about such state. */
static bool is_ready(struct broker *b, enum operation operation, enum rem_forwarded forwarded, struct refusal *no)
{
    if (rows[operation].whole_queues && !broker_whole_queues(b, no))
        return false;
    if (forwarded == REM_FORWARDED_IF_ANSWERED)
        return table_is_here(b, COPY_CONSUMER_OFFSETS, no);
    return operation != OP_PULL || (table_is_here(b, COPY_TOPICS, no) && table_is_here(b, COPY_GROUPS, no));
}

enum admitted admit(struct backend *be, struct admission *a, struct refusal *no)
{
    enum admitted result = a->load_is_admitted ? ADMITTED : admit_load(be, a, no);
    if (result != ADMITTED || be->access == NULL)
        return result;
    if (__builtin_expect(!needs_login(be, a->row), 1))
        a->user = access_guest(be->access);
    else if ((result = log_in(be, a, no)) != ADMITTED)
        return result;
    if (a->reconnects && is_over_quota_at_once(be, a, no))
        return ADMIT_OVER_QUOTA;
    /* After the login, because an unknown sender must not even learn that queues are being rebuilt. */
    enum rem_forwarded forwarded = a->row ? a->row->forwarded : rows[a->operation].forwarded;
    bool may = be->broker == NULL || is_ready(be->broker, a->operation, forwarded, no) ||
               backend_goes_to_master(be, forwarded);
    return may ? ADMITTED : ADMIT_REFUSED;
}
