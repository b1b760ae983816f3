/*
 * The port of a broker or proxy for sending and receiving over HTTP (docs/http.md): JSON, and the XML of Alibaba's SDKs.
 *
 * Threads: call the functions on the main thread. All accept NULL, which stands for a port that is off.
 */
#ifndef CROCKET_SERVE_HTTP_HTTP_FACE_H
#define CROCKET_SERVE_HTTP_HTTP_FACE_H

#include "base/err.h"

#include <stdint.h>

struct backend;
struct http_face;

/* Opens httpPort; leaves *out as it is if that is off. */
int http_face_open(struct http_face **out, struct backend *be, const char *listen_host, struct err *err);
uint16_t http_face_port(const struct http_face *f);
void http_face_drain(struct http_face *f); /* stops accepting connections */
void http_face_close(struct http_face *f); /* call it after backend_close */
void http_face_free(struct http_face *f);  /* call it after the broker was freed */

#endif
