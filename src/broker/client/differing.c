/*
 * For each topic a group keeps only the latest subscription, and one member that sent it. A member with another
 * subscription is recorded at each of its heartbeats, until the members agree or one of them is gone.
 */
#include "broker/client/differing.h"

#include "base/log.h"
#include "broker/group/subscription_group.h"
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { AGREED_MS = 90 * 1000 /* members count as agreeing after three heartbeats without a difference */ };

__attribute__((format(printf, 4, 5))) static void note(struct differing *d, const struct client_group *g,
                                                       int64_t now_ms, const char *fmt, ...)
{
    bool known = differing_text(d, now_ms) != NULL;
    char text[1024];
    va_list ap;
    d->seen_ms = now_ms;
    if (known)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    free(d->text);
    d->text = strdup(text);
    LOG(LOG_WARN, "broker",
        "the consumers of group %.*s have different subscriptions, so messages are held up or missed: %s. Use a group for each "
        "subscription",
        STR_ARG(g->name), text);
}

/* Returns the member that sent the group's subscription `there`; NULL if `client` did. NULL also for system groups,
 * whose members are independent tools. */
static const struct consumer_client *other_member(const struct client_group *g, const struct consumer_client *client,
                                                  const struct subscription *there)
{
    const struct consumer_client *other = client_group_find(g, there->by);
    return other && !str_eq(other->client_id, client->client_id) && !group_is_system(g->name) ? other : NULL;
}

void differing_compare(struct differing *d, const struct client_group *g, const struct consumer_client *client,
                       struct subscription *there, const struct subscription_data *data)
{
    const struct consumer_client *other = other_member(g, client, there);
    if (subscription_wants_same(there, data))
        there->by = client->conn;
    else if (other)
        note(d, g, client->last_update_ms, "topic %.*s: '%.*s' by client %.*s, '%.*s' by client %.*s",
             STR_ARG(there->topic), STR_ARG(there->expression), STR_ARG(other->client_id), STR_ARG(data->expression),
             STR_ARG(client->client_id));
}

/* Records a client that does not subscribe to a topic of its group. This concerns only clients with the Remoting
 * protocol, which get queues of topics to which they do not subscribe. */
void differing_left_out(struct differing *d, const struct client_group *g, const struct consumer_client *client,
                        const struct subscription *there)
{
    const struct consumer_client *other = other_member(g, client, there);
    if (other && client->face && strcmp(client->face->protocol, "remoting") == 0)
        note(d, g, client->last_update_ms, "topic %.*s: client %.*s subscribes to it, client %.*s does not",
             STR_ARG(there->topic), STR_ARG(other->client_id), STR_ARG(client->client_id));
}

const char *differing_text(const struct differing *d, int64_t now_ms)
{
    return d->text && now_ms - d->seen_ms < AGREED_MS ? d->text : NULL;
}
