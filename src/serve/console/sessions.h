/*
 * Sessions of the console, and addresses with too many failed logins. A session ends after twelve hours without a
 * request, or when the server stops.
 *
 * Threads: the functions may be called on any thread.
 */
#ifndef CROCKET_SERVE_HTTP_SESSIONS_H
#define CROCKET_SERVE_HTTP_SESSIONS_H

#include "base/arena.h"
#include "net/conn.h"
#include "wire/http/server.h"

enum { SESSION_TOKEN = 33, SESSION_WAIT_S = 60 };

struct session_user {
    struct str name, secret;
    bool administrator; /* permission to read and change users */
    bool changes;       /* permission to change anything, not only to read */
};

struct sessions;

struct sessions *sessions_new(void); /* returns NULL if out of memory */
void sessions_free(struct sessions *s);

/* Creates a session for a user. `token` becomes its random token, which is sent as a cookie. Returns false if out of
 * memory. */
bool sessions_add(struct sessions *s, const struct session_user *u, char token[SESSION_TOKEN]);
/* Finds a session by its token, and copies the user's strings into the arena. Returns false if there is none. */
bool sessions_find(struct sessions *s, struct str token, struct arena *a, struct session_user *out);
void sessions_remove(struct sessions *s, struct str token);

/* Returns whether the address may try to log in. After five failures it has to wait for SESSION_WAIT_S. */
bool sessions_may_try(struct sessions *s, const struct net_address *from);
/* Counts a wrong secret. Only time resets the count: with a good login, a user could guess the secrets of others for ever. */
void sessions_failed(struct sessions *s, const struct net_address *from);

/*
 * Logins to the console with the name and secret of a broker's user. The user's requests are signed with this secret,
 * so brokers check the permissions; the console has no rules of its own.
 *
 * Ownership: *namesrv is read at each login. Call login_free after the handlers have ended. Threads: the functions run
 * on worker threads.
 */
struct login;
struct peers;

/* Creates the object that handles logins. needed: whether pages require a login, because the server has users. */
struct login *login_new(struct peers *peers, char *const *namesrv, bool needed);
/* Requires a login as CONSOLE_USER with the secret in this file, instead of a broker's user. A missing file is created
 * with a random secret. Call it before the first request. */
int login_use_secret_file(struct login *l, const char *path, struct err *err);
void login_free(struct login *l); /* accepts NULL */
/* Sets the port, which is part of the cookie's name, because browsers share cookies between the ports of a machine. */
void login_set_port(struct login *l, uint16_t port);

/* Finds the logged-in user of a request. Without a valid login returns false, with the answer in *refused. If the
 * server needs no login, returns true, and the strings of *out are null. */
bool login_admits(struct login *l, const struct http_request *r, struct arena *a, struct session_user *out,
                  struct http_answer *refused);
/* The same, but it also asks a broker, and ends the session of a user who was locked, deleted or has a new secret. */
bool login_holds(struct login *l, const struct http_request *r, struct arena *a, struct session_user *out,
                 struct http_answer *refused);

/* HTTP handlers for logins. */
void login_show(struct login *l, const struct http_request *r, struct http_answer *out); /* returns the current user */
/* Logs in with the JSON body {"name","secret"}. */
void login_begin(struct login *l, const struct http_request *r, struct http_answer *out);
void login_end(struct login *l, const struct http_request *r, struct http_answer *out);

#endif
