/*
 * The console: pages for a browser, and their API (api.h).
 *
 * Ownership: *conf.namesrv is read at each call, so it must outlive the console. Call console_close after the loops
 * have stopped. Threads: call the functions on the main thread.
 */
#ifndef CROCKET_SERVE_HTTP_CONSOLE_H
#define CROCKET_SERVE_HTTP_CONSOLE_H

#include "net/loop.h"

#define CONSOLE_USER "admin" /* the name for a login with the console's own secret */

struct console;
struct metrics_page;

struct console_conf {
    char *const *namesrv;
    const char *listen_host;
    uint16_t port;
    bool has_users; /* true: pages need a login, and any machine may open them; false: only this machine may */
    /* Without users: file with the console's own secret, which is created if missing. Pages then need a login, and any
     * machine may open them. NULL: none. */
    const char *secret_file;
};

int console_open(struct console **out, struct net_pool *pool, const struct console_conf *conf, struct err *err);
/* Fails if console_open would refuse this secret_file. Does not create a missing one. */
int console_check_secret_file(const char *path, struct err *err);
/* Sets the brokers of /metrics. Returns when the former ones are no longer in use. c may be NULL. */
void console_show_metrics(struct console *c, const struct metrics_page *page);
uint16_t console_port(const struct console *c);
bool console_has_secret(const struct console *c); /* returns whether logins use secret_file */
void console_stop(struct console *c);             /* stops accepting connections; accepts NULL, as console_close does */
void console_close(struct console *c);

#endif
