/*
 * An HTTP/1.x server defined by a table: the caller gives rows {path, handler}. Rows that only show something answer
 * GET and HEAD. Rows that change something answer POST with a JSON body: browsers send that for a page of another
 * server only after asking this server, which never agrees.
 *
 * Ownership: the rows must exist as long as the server. Handlers run on workers, and may block.
 */
#ifndef CROCKET_WIRE_HTTP_SERVER_H
#define CROCKET_WIRE_HTTP_SERVER_H

#include "net/conn.h"
#include "wire/http/request.h"

struct http_job;
struct http_server;

/* Answer to a request. The body belongs to the server once the handler returns. */
struct http_answer {
    int status;       /* HTTP status; 200 unless the handler sets another one */
    const char *type; /* content type, such as "text/plain; charset=utf-8" */
    bool gzip;        /* the body is compressed; clients that do not accept that get it uncompressed */
    bool lasting;     /* content that never changes under this path, so it can be cached */
    bool wants_post;  /* with status 405: the path only accepts POST */
    char cookie[128]; /* "NAME=VALUE; ATTRIBUTES" for the browser to keep; empty: none */
    char file[200];   /* from http_as_file; empty: the body is no download */
    struct buf body;
    /* For http_send_part: returns whether to wait for the client no longer; NULL: never. */
    bool (*hurries)(const void *arg);
    const void *hurries_arg;
    struct http_job *job; /* the server's own */
};

/* Sends what the body contains so far, and empties it: for answers that are too large for memory. Call it for every 64
 * KiB or so; status, type and cookie cannot change any more. Waits until the client has taken the previous part. Returns
 * false if it does not, and the handler need not go on. */
bool http_send_part(struct http_answer *out);

struct http_row {
    const char *path;
    void (*fn)(void *role, const struct http_request *r, struct http_answer *out);
    const void *arg; /* passed to the handler in the request */
    bool changes;
    bool open;          /* served to anyone, without http_server_conf.admit */
    bool from_anywhere; /* in spite of http_server_conf.this_machine_only */
};

/* Has browsers save the body as a file, and never show it. The name may be any text: only its letters, digits, dots and
 * dashes are kept. */
void http_as_file(struct http_answer *out, struct str name);

/* Answers with an error: {"error":text}. */
void http_refuse(struct http_answer *out, int status, const char *text);

struct http_server_conf {
    void *role;
    const struct http_row *rows;
    size_t count;
    size_t body_max; /* largest body; 0 if no row accepts changes */
    /* Answer only requests from this machine, for pages that not everyone may see. Pages of other servers whose host
     * name was pointed at this machine (DNS rebinding) are refused as well. */
    bool this_machine_only;
    /* Called on the worker before each handler. Returns false if it has written a refusal. Required. */
    bool (*admit)(void *role, const struct http_request *r, struct http_answer *out);
};

struct http_server *http_server_new(const struct http_server_conf *conf, struct err *err);
const struct net_protocol *http_server_protocol(const struct http_server *s);
/* Frees the server and waits for its workers; call it after the loops have stopped. */
void http_server_free(struct http_server *s);

#endif
