/* What the source files of the HTTP port share. */
#ifndef CROCKET_SERVE_HTTP_FACE_INT_H
#define CROCKET_SERVE_HTTP_FACE_INT_H

#include "net/trusted.h"
#include "os/workers.h"
#include "serve/backend/admission.h"
#include "serve/backend/client_checks.h"
#include "serve/backend/needs.h"
#include "serve/backend/receive.h"
#include "wire/http/exchange.h"

enum {
    HTTP_ITEMS_MAX = 256,        /* messages or handles in a request */
    HTTP_RECEIVE_MAX = 16,       /* messages in a response */
    HTTP_ON_LOOP_MAX = 64 << 10, /* more bytes are decoded and encoded by a worker */
};

struct http_face {
    struct http_service service;
    struct backend *backend;
    struct net_protocol protocol;
    struct net_frame_limit frames;
    _Atomic int64_t at_workers; /* bytes of the requests that wait for one */
    struct trusted balancers;
    struct net_listener *listener;
    struct workers *workers, *letters;
};

/* ---- failures ---- */

/* clang-format off */
#define HTTP_FAILURES(F)                                                     \
    /*                 status  code                    for the metrics */    \
    F(NONE,            200,    "",                     NOT)                  \
    F(ARGUMENT,        400,    "InvalidArgument",      INVALID_PARAMETER)    \
    F(HANDLE,          400,    "ReceiptHandleError",   INVALID_PARAMETER)    \
    F(LOGIN,           401,    "Unauthorized",         NO_PERMISSION)        \
    F(DENIED,          403,    "AccessDenied",         NO_PERMISSION)        \
    F(PATH,            404,    "NotFound",             INVALID_PARAMETER)    \
    F(TOPIC,           404,    "TopicNotExist",        TOPIC_NOT_EXIST)      \
    F(GROUP,           404,    "GroupNotExist",        SUBSCRIPTION_GROUP_NOT_EXIST) \
    F(NO_MESSAGE,      404,    "MessageNotExist",      POLLING_TIMEOUT)      \
    F(METHOD,          405,    "MethodNotAllowed",     INVALID_PARAMETER)    \
    F(CONFLICT,        409,    "Conflict",             ILLEGAL_OPERATION)    \
    F(EXPIRED,         410,    "ReceiptHandleExpired", NO_MESSAGE)           \
    F(SIZE,            413,    "TooLarge",             MESSAGE_ILLEGAL)      \
    F(TYPE,            415,    "UnsupportedMediaType", INVALID_PARAMETER)    \
    F(BUSY,            429,    "TooManyRequests",      SYSTEM_BUSY)          \
    F(UNAVAILABLE,     503,    "Unavailable",          SERVICE_NOT_AVAILABLE)
/* clang-format on */

enum failure_kind {
#define NAME(name, ...) FAILED_##name,
    HTTP_FAILURES(NAME)
#undef NAME
};

struct http_failure {
    enum failure_kind kind;
    struct str text;
};
const char *failure_code(enum failure_kind kind);

/* ---- a request ---- */

enum http_action { HTTP_SEND, HTTP_RECEIVE, HTTP_ACKNOWLEDGE, HTTP_CHANGE, HTTP_HEALTH, HTTP_READY };

/* Returns whether it is a check of a load balancer, which needs no login and is not counted. */
static inline bool is_probe(enum http_action action)
{
    return action == HTTP_HEALTH || action == HTTP_READY;
}

struct http_property {
    struct str name, value;
};

/* A message as both dialects have it, in either direction. */
struct http_message {
    struct str body, tag, sharding_key;
    int64_t deliver_at; /* 0: at once */
    /* Of a received one: */
    struct str keys; /* separated by spaces */
    struct http_property *properties;
    size_t property_count;
    struct str id, handle, failure_reason;
    int64_t sent_at, first_received_at, visible_at;
    int32_t attempt;
    bool is_compressed, is_percent_encoded;
};

/* One of the messages or handles of a request, and its result. */
struct http_item {
    struct port_call *call;
    struct http_failure failure;
    struct http_message message; /* for a handle: `handle` and `visible_at` */
    union {
        struct {
            struct send_op op;
            struct str properties; /* as they are stored */
            char id[32], md5[MD5_TEXT];
            bool has_empty_property;
        } send;
        struct {
            struct pop_ack_op op;
            struct receipt receipt;
        } ack;
    };
};

/* The headers that count; null: absent. */
struct http_headers {
    struct str authorization, type, md5, date, version, origin, fetch_site, agent;
};

struct port_call;
typedef void http_step(struct port_call *c);

struct port_call {
    struct http_face *face;
    struct http_exchange exchange;
    struct http_request request;
    struct http_headers headers;
    const struct http_dialect *dialect;
    const struct http_route *route;
    struct caller caller;
    struct request_needs needs; /* has the reference to the user */
    int64_t since_ms;
    char id[32];
    struct arena arena;
    /* From the path and the query: */
    struct str topic, group, tags;
    int64_t max, wait_s, invisible_s;
    bool order, suspend;
    struct http_message plain; /* all but the body of a plain message */
    /* From the body: */
    struct http_item *items;
    size_t count, left;
    bool is_list;
    struct str reason;           /* why the messages have failed */
    struct buf properties, keys; /* of the message that is being read */
    /* The response: */
    struct http_failure failure;
    int status; /* 0: that of the failure or the route */
    struct buf out;
    struct receiving *receiving;
    /* For call_aside: */
    struct work work;
    struct net_task task;
    http_step *aside, *then;
};

struct http_route {
    const char *method, *path;
    enum http_action action;
    const char *parameters; /* the names that it accepts, separated by spaces */
    http_step *read;        /* sets items and count from the body, or fails the call. Any thread. May be NULL */
};

struct http_dialect {
    const char *content_type;
    const struct http_route *routes; /* ends with one without a method */
    int64_t invisible_s, ordered_invisible_s;
    /* Returns whether a character is delivered as it is. in_property: otherwise in a tag or an id. */
    bool (*carries)(uint32_t code_point, bool in_property);
    /* Any thread, as is the next. */
    void (*write_message)(struct port_call *c, const struct http_message *m);
    /* Writes the failure or the results, around the messages that are in `out`. May set the status. */
    http_step *write_response;
};
extern const struct http_dialect json_dialect, xml_dialect;

/* ---- call.c ---- */

/* These record the first failure of the call or of an item, and return false. */
bool call_fail(struct port_call *c, enum failure_kind kind, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
bool call_refused(struct port_call *c, const struct refusal *no);
bool call_faulty(struct port_call *c, const struct refusal *no); /* for serve/backend/client_checks.h */
bool call_lacks_memory(struct port_call *c);
struct http_failure failure_of(struct port_call *c, const struct refusal *no);

bool call_make_items(struct port_call *c, size_t n);
/* Runs `aside` on a worker, and `then` on the loop. If too much waits, only `then` runs, and the call has failed. */
void call_aside(struct port_call *c, http_step *aside, http_step *then);
void call_item_done(struct port_call *c); /* ends the call when none is `left` */
void call_end(struct port_call *c);       /* responds, and frees the call */
void call_free(struct port_call *c);

/* ---- the steps of a call ---- */

void call_read_headers(struct port_call *c);
/* Chooses the route, and reads the path and the query. */
bool call_read_target(struct port_call *c);
/* Appends the target as an SDK may have signed it, before its HTTP library escaped the names in the path, or also those in
 * the query. */
void call_add_unescaped_target(struct port_call *c, bool also_query, struct buf *out);
const char *action_name(enum http_action action);
struct str call_login_name(struct port_call *c); /* null: the request has no credentials */
bool call_admit(struct port_call *c, struct net_conn *conn);
bool call_check_digest(struct port_call *c);

http_step http_body_read, http_send_begin, http_receive_begin, http_handles_begin;

/* ---- for reading a body or a query. These fail the call if they return false ---- */

/* Repeated keys and properties are joined; a value that would replace a different one is refused. */
bool message_set(struct port_call *c, struct str name, struct str *member, struct str value);
bool message_set_time(struct port_call *c, struct http_message *m, int64_t value, bool is_delay);
bool message_add_keys(struct port_call *c, struct str keys); /* separated by spaces */
bool message_add_key(struct port_call *c, struct str key);
bool message_add_property(struct port_call *c, struct str name, struct str value);
/* Checks the message that was read into the item, and writes its stored properties. */
bool message_end(struct port_call *c, struct http_item *i);
/* A malformed handle fails only its item, unless it is too long to be repeated in the response. */
bool handle_read(struct port_call *c, struct http_item *i, struct str handle);
http_step json_read_messages, json_read_plain, json_read_handles, json_read_nothing;

struct str handle_write(struct arena *a, const struct receipt *r);

#endif
