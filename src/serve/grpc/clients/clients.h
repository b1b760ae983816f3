/*
 * Clients that have a telemetry stream: their settings, and the connection for reaching them.
 *
 * A client whose stream has ended is *away*. It keeps its settings and its messages for some seconds, since most such
 * clients have only lost a connection and come back with the same id. Some SDKs open the stream again only minutes
 * later, so any call counts as a sign of life: the server removes the client only when no other call has come for
 * CLIENT_SILENT_MS, which is longer than the interval of heartbeats.
 *
 * Ownership: the gRPC port creates and frees this table. Threads: the functions may be called on any thread.
 */
#ifndef CROCKET_SERVE_GRPC_CLIENTS_H
#define CROCKET_SERVE_GRPC_CLIENTS_H

#include "broker/client/client_face.h"
#include "serve/grpc/face_int.h"

enum {
    /* Time in which a client has to return after its telemetry stream has ended; docs/grpc.md promises 10 s. */
    CLIENT_AWAY_MS = 12000,
    /* Longest time between calls of a client without a stream; the SDKs send a heartbeat every 10 s. */
    CLIENT_SILENT_MS = 35000,
};

struct clients;

/* A broken connection of a client, with the times (monotonic) at which the client last asked for messages: answers sent
 * since then may be lost. */
struct client_break {
    struct net_ref stream;                /* telemetry stream on the broken connection */
    int64_t asked_ms, asked_elsewhere_ms; /* last requests for messages: over the broken connection, and over others */
    bool silent; /* the connection gave no error when it broke, so the break was noticed later */
};

/* Checks names and sizes of the properties in the settings. */
bool client_properties_check(const struct pb_settings *s, struct answer_status *status);
/* Returns the properties as a JSON object, in the arena; null: there are none, or out of memory. */
struct str client_properties_text(const struct pb_settings *s, struct arena *a);

struct clients *clients_new(void);
void clients_free(struct clients *cs);
/* Clients choose their ids. If the id of the call is that of another user's client, this replaces it by ID@USER, so that
 * the call cannot end, replace or use that client's registration. Handlers call it before they look a client up. */
void clients_use_own_id(struct grpc_call *c);
/* Stores the settings that a client has sent on its telemetry stream. user: its name; null: none. Returns false when out of memory.
 * Without has_stream the client is away, `stream` only identifies it, and settings that came on an open stream stay. */
bool clients_put(struct clients *cs, struct str id, struct str user, struct net_ref stream,
                 const struct net_address *peer, const struct pb_settings *s, bool has_stream);
/* Returns the client's type (enum pb_client_type), and sets *stream to its telemetry stream. Returns
 * PB_CLIENT_UNSPECIFIED if the client is unknown. */
int32_t clients_type(struct clients *cs, struct str id, struct net_ref *stream);
bool clients_is_new(struct clients *cs, struct str id); /* its settings have come within CLIENT_SILENT_MS */
/* Notes the retry rule of the settings that the client is about to get. Returns whether its last ones had another. */
bool clients_note_rule(struct clients *cs, struct str id, struct str rule);
/* Notes that a producer sends half messages to a topic. Returns whether that is new. */
bool clients_note_half(struct clients *cs, struct str id, struct str topic, bool has_namespace);
/* Lists those topics in the arena, with room for `more`; NULL if out of memory. Sets *has_namespace if they have one. */
struct str *clients_half_topics(struct clients *cs, struct str id, size_t more, struct arena *a, size_t *n,
                                bool *has_namespace);
/* A client for lists. */
struct client_listed {
    struct str id;
    const struct pb_settings *settings;
    struct net_address peer;
};
/* Lists the consumers of a group, in the arena. Returns false when out of memory. */
bool clients_of_group(struct clients *cs, struct str group, struct arena *a, struct client_listed **out, size_t *n);
bool clients_any_consumer(struct clients *cs);
/* Counts producers and consumers. */
void clients_count(struct clients *cs, int64_t *producers, int64_t *consumers);
/* Returns the client's settings in the arena, or NULL if the client is unknown. *away becomes true if it has no
 * telemetry stream at the moment. */
const struct pb_settings *clients_get(struct clients *cs, struct str id, struct arena *a, struct net_ref *stream,
                                      bool *away);
/* Records a sign of life: any request from the client. */
void clients_heard(struct clients *cs, struct str id);
/* Records that the client requests messages on the connection of `stream`. This shows that it has received all earlier
 * answers there. Returns whether it has a telemetry stream. */
bool clients_ask(struct clients *cs, struct str id, struct net_ref stream);
/* Returns whether an answer sent at `sent_ms` may be lost: the client had no telemetry stream, whose end would have
 * shown that the connection broke, and has not requested messages since. */
bool clients_may_have_missed(struct clients *cs, struct str id, int64_t sent_ms);

/* Records that a telemetry stream has ended. Returns the id of its client in the arena, or null if no client used this
 * stream. */
struct str clients_leave(struct clients *cs, struct net_ref stream, struct arena *a, struct client_break *out);
/* Records that a client has opened a telemetry stream. Returns true if it still had one on another connection: that
 * connection is broken, and *out describes it. */
bool clients_come_back(struct clients *cs, struct str id, struct net_ref stream, struct client_break *out);
/* Removes one client that has been away for too long. Returns its id in the arena, or null if there is none. */
struct str clients_take_gone(struct clients *cs, struct arena *a, struct net_ref *stream);
/* Removes a client that has called NotifyClientTermination, and sets *stream to its telemetry stream. Returns false if
 * the client is unknown. */
bool clients_sign_off(struct clients *cs, struct str id, struct net_ref *stream);

/* Stores a question, that is, a command that the client has to answer, until the answer arrives. */
void clients_keep_question(struct clients *cs, struct list *question);
/* Removes a question that clients_keep_question has stored. Returns false if it was removed before. */
bool clients_forget_question(struct clients *cs, struct list *question);
/* Removes and returns the first question for which `fits` is true. */
struct list *clients_find_question(struct clients *cs, bool (*fits)(struct list *question, const void *arg),
                                   const void *arg);
/* Handles a client's answer to a command of the broker. */
void client_has_answered(struct grpc_face *f, const struct pb_telemetry_command *command);
/* Ends the commands that wait for an answer on a stream that has closed. On the stream's loop. */
void client_cannot_answer(struct grpc_face *f, struct net_ref stream);

/* Registers a consumer without a telemetry stream by what it asks for. */
void client_learn(const struct grpc_call *c, const struct pb_receive_message_request *rq, bool lite);
/* Registers the sender of a half message for checks in its topic, which its settings need not name. */
void client_sends_half(struct grpc_call *c, const struct pb_resource *topic);
/* Sends the settings again if the client may have missed them. */
void client_repeat_settings(struct grpc_call *c);
void telemetry_closed(void *face, struct net_ref stream, bool lost); /* callback grpc_server_conf.closed */

/* Functions with which the broker sends commands to SDK clients; grpc_namespace_face is for producers with a
 * namespace. */
extern const struct client_face grpc_client_face, grpc_namespace_face;

/* ---- settings that a client gets from the server ---- */

/* Returns the settings that a client has sent, completed by those of the server and of its consumer group. They are
 * allocated in the arena; NULL when out of memory. */
const struct pb_settings *settings_for(const struct grpc_face *f, const struct pb_settings *asked, struct arena *a);

/* Returns the pause before a message is delivered again to a group, after delivery number `attempt` (counted from 1)
 * was not acknowledged. */
int64_t group_retry_delay_ms(const struct grpc_face *f, struct str group, int32_t attempt);

/*
 * Reasons for refused client settings, kept for a few seconds. After a refusal the Java SDK requests its routes again,
 * but cannot send its settings a second time: its user would only see "Stream is already completed, no further calls
 * are allowed". So the request for the route is refused too, with the reason.
 */
struct refused_settings *refused_settings_new(void);
void refused_settings_free(struct refused_settings *r);
void refused_settings_put(struct refused_settings *r, struct str client_id, const struct answer_status *why,
                          int64_t now_ms);
/* Removes the reason for a refusal, because newer settings of the client were accepted. */
void refused_settings_forget(struct refused_settings *r, struct str client_id);
/* Finds the reason why a client's settings were refused. Returns false if they were not refused lately. */
bool refused_settings_find(struct refused_settings *r, struct str client_id, int64_t now_ms, struct answer_status *why);

#endif
