/* Asks the servers for the permissions that plans need, so that a file does not fail halfway. */
#include "client/admin/group.h"
#include "client/admin/namesrv.h"
#include "client/admin/plan/plan_topic_int.h"
#include "client/client_int.h"
#include "model/lane.h"
#include "wire/remoting/headers/headers_namesrv.h"

enum { PLANS_A_REQUEST = 500 };

typedef void needs_fn(struct jw *w, const struct plan *p);

static void add(struct jw *w, const char *action, const char *type, struct str name)
{
    jw_object(w, JW("action", action), JW("type", type), JW("name", name));
}

static void add_deletion(struct jw *w, const struct plan *p)
{
    add(w, "Delete", plan_kind_names[p->kind], str_from(p->name));
    if (p->kind == PLAN_GROUP)
        add(w, "Delete", "Topic", rmq_dead_letter_topic(p->planner->client, str_from(p->name)));
}

/* For a setting that names another topic or group. */
static void add_named(struct jw *w, const struct plan *p, const char *key, const char *action, const char *type)
{
    const struct str name = kv_table_get(&p->wanted, str_from(key));
    if (name.len && (p->holders == 0 || plan_alters(p, key)))
        add(w, action, type, name);
}

static void needs_of_brokers(struct jw *w, const struct plan *p)
{
    const struct str name = str_from(p->name);
    if (p->kind == PLAN_USER)
        add(w, "Update", "Cluster", STR_NULL);
    else if (p->action == PLAN_DELETE)
        add_deletion(w, p);
    else if (plan_next_target(p, NULL))
        add(w, "Create", plan_kind_names[p->kind], name);
    if (p->needs_super)
        jw_object(w, JW("action", "Update"), JW("type", "Cluster"), JW("superUser", name));
    if (p->needs_delete)
        add(w, "Delete", "Topic", name);
    add_named(w, p, LANE_OF, "Create", "Group");
    add_named(w, p, "lite.bind.topic", "Sub|Create|Update", "Topic");
    for (const struct plan_start *s = p->starts; s; s = s->next) {
        add(w, "Sub|Update", "Group", name);
        add(w, "Sub|Update", "Topic", str_from(s->topic));
    }
}

static void needs_of_namesrvs(struct jw *w, const struct plan *p)
{
    if (p->kind != PLAN_USER && p->action == PLAN_DELETE)
        add_deletion(w, p);
    else if (topic_plan_orders(p) ||
             (plan_any_has(p, SET_ORDER, "true") && (plan_alters(p, SET_ORDER) || plan_alters(p, SET_QUEUES))))
        add(w, "Create", "Topic", str_from(p->name));
}

static int ask(const char *address, const struct plan *plans, size_t n, needs_fn *needs, struct err *err)
{
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < n; at += PLANS_A_REQUEST) {
        struct buf body = {0};
        struct jw w = jw_to(&body);
        jw_begin_array(&w);
        for (size_t i = at; i < n && i < at + PLANS_A_REQUEST; i++)
            needs(&w, &plans[i]);
        jw_end_array(&w);
        if (buf_ok(&body) && !str_eqz(buf_str(&body), "[]"))
            rc = rmq_ask(plans->planner->client, address, REQUEST_BODY(REQ_CHECK_PERMISSIONS, buf_str(&body)), NULL,
                         err);
        buf_free(&body);
    }
    return rc;
}

static int ask_namesrv(const char *address, const struct plan *plans, size_t n, struct err *err)
{
    if (ask(address, plans, n, needs_of_namesrvs, err) == 0)
        return 0;
    if (!rmq_is_unsupported(err) || plans->planner->is_preview)
        return -1;
    /* An older name server lets a user make all changes or none. */
    struct request *nothing = REQUEST(REQ_REGISTER_TOPIC_IN_NAMESRV, namesrv_topic_req, .topic = str_from(plans->name));
    nothing->body = STR_LIT("{\"queueDatas\":[]}");
    return planner_probe(plans->planner, address, nothing, err);
}

/* Other failures are left to the changes themselves. */
int plans_check_permissions(const struct plan *plans, size_t n, struct err *err)
{
    if (n == 0)
        return 0;
    const struct planner *r = plans->planner;
    struct str rest = str_from(r->client->namesrv);
    struct err why;
    for (size_t i = 0; i < r->masters.count; i++)
        if (ask(r->masters.items[i].address, plans, n, needs_of_brokers, &why) &&
            rmq_has_remark(&why, REMARK_LACKS_PERMISSION))
            return err_set(err, why.code, "%s", why.text);
    for (const char *address; (address = rmq_next_namesrv(r->client, &rest));)
        if (ask_namesrv(address, plans, n, &why) && rmq_failure_of(&why) == RMQ_FORBIDDEN)
            return err_set(err, why.code, "ordered topics and deletions change the name servers: %s", why.text);
    return 0;
}
