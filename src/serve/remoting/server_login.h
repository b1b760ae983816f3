/*
 * Admission at ports that have no users of their own. They know the users of the configuration (founders.h), and those of
 * the brokers in the same process (local_users.h). Threads: any.
 */
#ifndef CROCKET_SERVE_REMOTING_SERVER_LOGIN_H
#define CROCKET_SERVE_REMOTING_SERVER_LOGIN_H

#include "wire/remoting/server.h"

struct founders;

/* Returns whether a user who has the permission has signed the request. with_brokers: their users count, too. */
bool server_login(struct rem_request *rq, const struct founders *f, bool with_brokers);
/* Returns whether the request is for a topic's route or pinned queues, and is signed by a user of this process's brokers
 * who may change that topic. */
bool topic_owner_login(struct rem_request *rq);
/* Logs and answers a request that server_login has not let in. also: who else would be let in. Returns false. */
bool server_login_refuse(struct rem_request *rq, const char *also);
/* Admission function of a filter server beside a broker with users. It pulls with the server's own signature, so its
 * clients must have the permissions for their pulls. */
bool filter_server_login(struct rem_request *rq);
bool filter_server_without_users(struct rem_request *rq);

#endif
