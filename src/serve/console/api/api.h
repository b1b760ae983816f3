/*
 * The API of the console: GET /api/... returns JSON, POST /api/... with JSON changes something. docs/api.yml describes
 * it for users.
 *
 * Each call asks name servers and brokers as the admin tools do, so a page shows the whole cluster, including Java's
 * brokers. If an item cannot be read, it has the member "error", and the others are returned as usual.
 *
 * Threads: the functions of the calls run on worker threads, which may block.
 */
#ifndef CROCKET_SERVE_HTTP_API_H
#define CROCKET_SERVE_HTTP_API_H

#include "base/json/json.h"
#include "client/change.h"
#include "client/message/query.h"
#include "model/json_fields.h"
#include "wire/http/server.h"

struct health_watch;
struct rem_signer;
struct rmq_progress;

/* A call of the API. Its function writes members of the JSON answer to `out`. If it returns -1, the answer is `err`
 * instead. */
struct api {
    struct rmq_client *client;
    struct str user;            /* the logged-in user; null: no login is needed */
    struct rem_signer *signer;  /* of that user's requests; NULL: the brokers have no users */
    bool is_limited;            /* the brokers have users, and this one is no administrator */
    struct rmq_brokers masters; /* which api_rights.c asks; empty until then */
    struct health_watch *health;
    const struct http_request *request;
    const struct json *given; /* JSON body of a request that changes something */
    struct jw out;
    struct http_answer *response; /* for a call that replaces the JSON with a file (http_as_file) */
    struct err err;
};

/* Parses the body of a request, with bounded memory. Returns NULL with err set, also if an object has a name twice with
 * different values. */
const struct json *api_parse_body(struct arena *arena, struct str body, struct err *err);
/* Sets a->given. Refuses a request that repeats a parameter or member with another value, as only one would count. */
int api_read_request(struct api *a);

/* Returns a decoded URL parameter, allocated in the client's arena; null if the request does not have it. */
struct str api_param(struct api *a, const char *name);
int64_t api_number(struct api *a, const char *name, int64_t absent, int64_t least, int64_t most);
/* Returns a required URL parameter. If it is missing, returns null and sets a->err. */
struct str api_needed(struct api *a, const char *name);

/* Returns a required member of the request's JSON body. If it is missing, returns null and sets a->err. */
struct str api_given(struct api *a, const char *name);
/* Returns whether the request's body has "preview": true. Then a->client sends no changes to the servers. */
bool api_is_preview(const struct api *a);

/* Returns the text of an error for a page, in the user's words. It is allocated in the client's arena. */
struct str api_error(struct api *a, const struct err *err);

/* ---- lists: ?q=TEXT&sort=-COLUMN&page=0&size=25 ---- */

/*
 * A list is filtered, sorted and paged first, and only the items of the page are read in detail. So it can be sorted
 * only by columns known for all items: the name, and the value that the caller stores in `by` if api_sorted_by returns
 * true.
 */
struct api_item {
    struct str name;
    int64_t by;
    const void *shared; /* what the caller has read once for the whole list; may be NULL */
};
struct api_item *api_items(struct api *a, const struct str *names, size_t n); /* NULL with a->err */
bool api_sorted_by(struct api *a, const char *column);
static inline int64_t api_rate_order(double per_second) /* a rate as the value `by` */
{
    return (int64_t)(per_second * 1000);
}
/* Writes {"items":[..],"total":N,"matched":N,"page":0,"size":25}; `write` writes an item. */
void api_list(struct api *a, struct api_item *items, size_t n, void (*write)(struct api *a, const struct api_item *i));

/* ---- what a limited user may see (api_rights.c) ---- */

/* Return the sorted names of the topics or groups that the user may look at, without those of the system. */
int api_own_topics(struct api *a, struct str **names, size_t *n);
int api_own_groups(struct api *a, struct str **names, size_t *n);
/* Call it before pulls. They are made as a group of the user, if the user may not use that of the tools. */
void api_choose_reader(struct api *a);

/* ---- brokers: pages send their names, never an address ---- */

/* Returns the queues of a topic for reading. Requests for those of a silent broker fail at once. */
int api_queues(struct api *a, struct str topic, struct rmq_queue **queues, size_t *n);

/* Returns the address of the broker with this name and id (0: the master). On failure returns NULL and sets a->err. */
const char *api_broker(struct api *a, struct str name, int64_t id);

enum api_effect {
    API_READS,   /* GET with URL parameters; all others are POST with a JSON object */
    API_ACTS,    /* on a broker, client or message that the request names */
    API_CLUSTER, /* must reach every replica group (client/change.h) */
    API_TOPIC,   /* the same, in the clusters of its "topic" or "name" */
};

/* Table of the API's calls: X(path, function, effect). */
#define API_CALLS(X)                                                                                                   \
    X("/api/cluster", api_cluster, API_READS)                                                                          \
    X("/api/rights", api_rights, API_READS)                                                                            \
    X("/api/health", api_health, API_READS)                                                                            \
    X("/api/history", api_history, API_READS)                                                                          \
    X("/api/events", api_events, API_READS)                                                                            \
    X("/api/broker", api_replicas, API_READS)                                                                          \
    X("/api/broker/config", api_config, API_READS)                                                                     \
    X("/api/waiting", api_waiting, API_READS)                                                                          \
    X("/api/topics", api_topics, API_READS)                                                                            \
    X("/api/topic", api_topic, API_READS)                                                                              \
    X("/api/carriers", api_carriers, API_READS)                                                                        \
    X("/api/topics/carriers", api_all_carriers, API_READS)                                                             \
    X("/api/flow", api_flow, API_READS)                                                                                \
    X("/api/groups", api_groups, API_READS)                                                                            \
    X("/api/group", api_group, API_READS)                                                                              \
    X("/api/group/settings", api_group_settings, API_READS)                                                            \
    X("/api/group/holders", api_holders, API_READS)                                                                    \
    X("/api/messages", api_messages, API_READS)                                                                        \
    X("/api/dead-letter/resent", api_resent, API_READS)                                                                \
    X("/api/dead-letters", api_dead_reasons, API_READS)                                                                \
    X("/api/delayed", api_delayed, API_READS)                                                                          \
    X("/api/message/body", api_body, API_READS)                                                                        \
    X("/api/tail", api_tail, API_READS)                                                                                \
    X("/api/trace", api_trace, API_READS)                                                                              \
    X("/api/where", api_where, API_READS)                                                                              \
    X("/api/discards", api_discards, API_READS)                                                                        \
    X("/api/trash", api_trash, API_READS)                                                                              \
    X("/api/trash/restore", api_restore, API_CLUSTER)                                                                  \
    X("/api/broker/configure", api_configure, API_ACTS)                                                                \
    X("/api/topic/create", api_create_topic, API_CLUSTER)                                                              \
    X("/api/topic/change", api_change_topic, API_TOPIC)                                                                \
    X("/api/topic/purge", api_purge_topic, API_CLUSTER)                                                                \
    X("/api/topic/delete", api_delete_topic, API_CLUSTER)                                                              \
    X("/api/scale", api_scale, API_TOPIC)                                                                              \
    X("/api/drain", api_drain, API_ACTS)                                                                               \
    X("/api/share", api_share, API_ACTS)                                                                               \
    X("/api/group/create", api_create_group, API_CLUSTER)                                                              \
    X("/api/group/change", api_change_group, API_CLUSTER)                                                              \
    X("/api/group/retire", api_retire, API_ACTS)                                                                       \
    X("/api/group/skip", api_skip, API_ACTS)                                                                           \
    X("/api/group/delete", api_delete_group, API_CLUSTER)                                                              \
    X("/api/group/reset", api_reset_group, API_TOPIC)                                                                  \
    X("/api/message/send", api_send, API_ACTS)                                                                         \
    X("/api/message/consume", api_consume, API_ACTS)                                                                   \
    X("/api/dead-letter/resend", api_resend, API_ACTS)                                                                 \
    X("/api/dead-letters/resend", api_resend_selected, API_ACTS)                                                       \
    X("/api/dead-letters/drop", api_drop_selected, API_ACTS)                                                           \
    X("/api/delayed/cancel", api_cancel_delayed, API_ACTS)                                                             \
    X("/api/users", api_users, API_READS)                                                                              \
    X("/api/user/create", api_create_user, API_CLUSTER) /* body: name, secret, role, topics, groups */                 \
    X("/api/user/change", api_change_user, API_CLUSTER) /* body: name, secret */                                       \
    X("/api/user/lock", api_lock_user, API_CLUSTER)     /* body: name */                                               \
    X("/api/user/unlock", api_unlock_user, API_CLUSTER) /* body: name */                                               \
    X("/api/user/delete", api_delete_user, API_CLUSTER) /* body: name */                                               \
    X("/api/user/allow", api_allow, API_CLUSTER)        /* body: name, resource, actions, decision, sourceIps */       \
    X("/api/user/disallow", api_disallow, API_CLUSTER)  /* body: name, resource */

#define API_CALL(path, fn, effect) int fn(struct api *a);
API_CALLS(API_CALL)
#undef API_CALL

/*
 * Cache for the problems that the health check of the cluster has found. Open pages ask for them every few seconds, and
 * each check costs every server some requests. The cache has an entry for each user, with only what this user may see.
 *
 * Threads: the functions may be called on any thread that may block.
 */
struct health_watch *health_new(void);
void health_free(struct health_watch *h); /* accepts NULL; call it when no request is running */

/* Most bytes of a message body in the API's answers: in a list of messages, and for a single message. */
enum { API_BODY = 64 * 1024, API_BODY_WHOLE = 8 << 20 };
enum { API_UNPACKED_MAX = 16 << 20 }; /* a larger compressed body is shown and searched as it is stored */

/* Writes a message as JSON. The body is the member "text", or "binary" in base64 if it is not text. If it is longer
 * than `most` bytes, only its beginning is written, with "cut": true. */
void api_write_message(struct jw *w, const struct msg *m, struct str broker, size_t most);

bool api_is_text(struct str body); /* UTF-8 without control characters */

/* Writes how fast a group consumes: "lag", "out", "growing" and, if all brokers measure it, "acked". */
void api_write_progress(struct jw *w, const struct rmq_progress *p);

/* Filter for messages, from the URL parameters ?tag=, ?key=, ?text= (a part of the uncompressed body) and ?field=
 * (customer.id=17: a value in a JSON body; without "=" any value). */
struct api_wish {
    const char *tag; /* tags, separated by "||"; NULL: any tag */
    struct str key, text, field;
};
struct api_wish api_wish(struct api *a);
bool api_has_wish(const struct api_wish *wish);
bool api_is_wanted(const struct api_wish *wish, const struct msg *m);

/* Finds the offset of the first message that was stored at this time or later; without one, the end of the queue. */
int api_offset_since(struct api *a, const struct rmq_queue *q, int64_t time_ms, int64_t *out, struct err *err);

/* Finds a message by its offset id or the client's id. If several have the id, takes the newest. Returns -1 and sets
 * a->err if there is none. */
int api_find_message(struct api *a, struct str topic, struct str id, struct rmq_found *out);

/*
 * Writes the answer to a change: old and new values, and the consumer groups and clients that it affects. If the
 * request has "preview": true, nothing is changed, and the answer shows what would be:
 *
 * {"preview":true,"changes":[{"where":"broker-a","what":"perm","from":"6","to":"4"}],"groups":["mail"],"clients":2}
 */
void api_changes_begin(struct api *a);
/* Writes one changed value. `from` is null if the value is new, `to` if it is deleted. failed: why the change failed;
 * NULL if it did not. */
void api_change(struct api *a, struct str where, const char *what, struct str from, struct str to,
                const struct err *failed);
void api_changes_end(struct api *a);

/* Writes the consumer groups that a change affects, and the number of their clients. */
void api_concerned(struct api *a, const struct str *groups, size_t n);
void api_concerned_by_topic(struct api *a, struct str topic); /* no groups if the brokers do not answer */

void api_write_retired(struct api *a, struct str group, bool is_calm);

void api_write_attributes(struct api *a, const struct kv_pair *pairs, size_t n);

struct str api_text(struct api *a, int64_t n); /* formats a number for api_change */

#endif
