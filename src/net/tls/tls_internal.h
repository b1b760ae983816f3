/* Internals of TLS: the contexts of the process, and the encryption between a connection's socket and its plain
 * bytes. */
#ifndef CROCKET_NET_TLS_INTERNAL_H
#define CROCKET_NET_TLS_INTERNAL_H

#include "net/conn.h"
#include "net/tls/tls.h"
#include <openssl/ssl.h>

enum {
    TLS_HELLO = 0x16,                      /* the first byte of a TLS connection */
    TLS_RECORD = SSL3_RT_MAX_PLAIN_LENGTH, /* most bytes that decrypting one record yields */
    TLS_PIECE = 64 * 1024,     /* bytes encrypted or received at a time; small enough for the processor's cache */
    TLS_ROOM = 2 * TLS_RECORD, /* room that tls_receive needs */
    TLS_HANDSHAKE_MS = 10000,  /* limit for the handshake, from its first byte on */
};

/* ---- settings and contexts (tls_context.c) ---- */

enum tls_mode tls_mode(void);
bool tls_enabled(void); /* returns whether outgoing connections use TLS */
/* Return the state of a new connection, or NULL with err if there is no certificate or no memory. */
SSL *tls_new_server(const char *speaks, struct err *err); /* speaks: as in struct net_protocol; must stay valid */
/* Returns the TLS state of a new outgoing connection. own: settings for this connection; NULL: those of the process. */
SSL *tls_new_client(struct tls_client *own, const char *host, struct err *err);
/* Sets the checks for a server that is not part of the cluster, whatever the tls.client settings say about others: its
 * certificate has to name the host, and to come from an authority of the system or of the settings' files. */
int tls_expect_public(SSL *s, const char *host, struct err *err);
/* Checks that the file can be read and, if `certificates` is set, contains certificates. */
int tls_try_file(const char *path, bool certificates, struct err *err);
int64_t tls_until_ms(const X509 *x);                  /* returns when the certificate expires; INT64_MAX if x is NULL */
bool tls_certificate_names(X509 *x, struct str host); /* names.c; the host may have brackets */
bool tls_certificate_is_generated(X509 *x);           /* names.c; a server without one of its own has made it up */
/* Returns OpenSSL's reason for the last failure on this thread. */
const char *tls_reason(void);

/* ---- encryption of one connection (tls.c) ---- */

struct tls {
    SSL *ssl;
    const uint8_t *in; /* received bytes that are not decrypted yet, while tls_receive runs */
    size_t in_len;
    uint8_t *out; /* destination of encrypted bytes while tls_send runs; at other times they go to unsent */
    size_t out_len, out_room;
    struct buf unsent; /* encrypted bytes that the full socket did not accept */
    size_t unsent_pos;
    bool ready;    /* the handshake is over */
    bool ended;    /* the peer has ended the TLS session */
    char why[200]; /* reason for the error EPROTO */
};

/* Starts TLS on a connection and takes over ssl. Returns false when out of memory. */
bool tls_begin(struct tls *t, SSL *ssl);
void tls_finish(struct tls *t, int fd); /* tells the peer that the session ends, if the socket accepts it at once */
/* Receives like recv; room is at least TLS_ROOM. EINTR: bytes arrived, but there is no data to return yet. No decrypted
 * data is held back, so polling the socket is enough. EPROTO: t->why has the reason. */
ssize_t tls_receive(struct tls *t, int fd, void *to, size_t room);
/* Sends like send. Accepted data may still wait in t->unsent: see tls_has_unsent, tls_flush. */
ssize_t tls_send(struct tls *t, int fd, const void *data, size_t len, bool more);
ssize_t tls_send_file(struct tls *t, int fd, int file, int64_t offset, size_t len);
int tls_flush(struct tls *t, int fd); /* returns 0, or -1 with errno: EAGAIN when the socket is full */
static inline bool tls_has_unsent(const struct tls *t)
{
    return t->unsent.len > t->unsent_pos;
}

#endif
