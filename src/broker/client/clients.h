/*
 * Heartbeats of clients, and notices to the members of consumer groups. Any thread; no function blocks.
 */
#ifndef CROCKET_BROKER_CLIENT_CLIENTS_H
#define CROCKET_BROKER_CLIENT_CLIENTS_H

#include "broker/access/caller.h"
#include "model/heartbeat.h"

struct broker;
struct consumer_client; /* defined in consumer_manager.h */

/* A heartbeat with more bytes has hundreds of topics or groups. It takes so long that it should be processed on a
 * worker thread, not on a loop. */
enum { CLIENT_LONG_HEARTBEAT = 16 * 1024 };

/* Returns the sender of a heartbeat as the tables of consumers and producers store it. */
struct consumer_client client_calling(const struct caller *c, struct str client_id);

/* Registers the client with its groups, or renews the registration. *again: the client has to send its subscriptions
 * with the next heartbeat. Groups that do not exist and may not be created are skipped. */
bool client_heartbeat(struct broker *b, const struct caller *c, const struct heartbeat *h, bool *again,
                      struct refusal *no);

/* Creates a group's retry topic at a master, as a heartbeat does. Returns whether it was missing, and exists now. */
bool client_retry_topic_create(struct broker *b, struct str group);

bool client_is_consumer(struct broker *b, struct str group, struct str client_id);

/* Removes the client from the groups; a null name: no group. */
bool client_unregister(struct broker *b, const struct caller *c, struct str client_id, struct str producer_group,
                       struct str consumer_group, struct refusal *no);

/* Checks whether a filter is valid, for a consumer that starts. */
bool client_check_filter(struct broker *b, const struct caller *c, struct str group, const struct subscription_data *s,
                         struct refusal *no);

/* Notifies a member of a consumer group that others have joined or left. */
void tell_consumer_ids_changed(struct broker *b, struct str group, const struct consumer_client *member);

#endif
