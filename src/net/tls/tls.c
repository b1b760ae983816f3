/*
 * Encryption of one connection. OpenSSL never uses the socket: it gets received bytes from memory, and its output is
 * collected and sent with few calls. So no decrypted data stays inside OpenSSL, and no write has to be repeated.
 */
#include "net/tls/tls_internal.h"
#include <errno.h>
#include <openssl/err.h>
#include <openssl/sslerr.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { OVERHEAD = 8192 }; /* room for the overhead of TLS_PIECE bytes, including other TLS messages */

/* ---- memory BIO for OpenSSL ---- */

static int bio_read(BIO *b, char *to, size_t n, size_t *got)
{
    struct tls *t = BIO_get_data(b);
    BIO_clear_retry_flags(b);
    *got = n < t->in_len ? n : t->in_len;
    if (*got == 0) {
        BIO_set_retry_read(b);
        return 0;
    }
    memcpy(to, t->in, *got);
    t->in += *got;
    t->in_len -= *got;
    return 1;
}

static int bio_write(BIO *b, const char *data, size_t n, size_t *taken)
{
    struct tls *t = BIO_get_data(b);
    BIO_clear_retry_flags(b);
    *taken = n;
    if (t->out == NULL) {
        buf_add(&t->unsent, data, n);
        return buf_ok(&t->unsent);
    }
    if (n > t->out_room - t->out_len)
        return 0;
    memcpy(t->out + t->out_len, data, n);
    t->out_len += n;
    return 1;
}

static long bio_control(BIO *b, int command, long number, void *at)
{
    return command == BIO_CTRL_FLUSH;
}

static BIO_METHOD *method;

static void make_method(void)
{
    method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "connection");
    if (method == NULL || !BIO_meth_set_read_ex(method, bio_read) || !BIO_meth_set_write_ex(method, bio_write) ||
        !BIO_meth_set_ctrl(method, bio_control))
        method = NULL;
}

/* ---- start and end ---- */

bool tls_begin(struct tls *t, SSL *ssl)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_method);
    BIO *b = method ? BIO_new(method) : NULL;
    *t = (struct tls){.ssl = ssl};
    if (b == NULL) {
        SSL_free(ssl);
        t->ssl = NULL;
        return false;
    }
    BIO_set_data(b, t);
    BIO_set_init(b, 1);
    SSL_set_bio(ssl, b, b);
    ERR_clear_error();
    if (!SSL_is_server(ssl))
        SSL_do_handshake(ssl); /* creates the client's hello, which starts the handshake */
    return true;
}

void tls_finish(struct tls *t, int fd)
{
    if (t->ssl && t->ready && !tls_has_unsent(t)) {
        ERR_clear_error();
        SSL_shutdown(t->ssl);
        tls_flush(t, fd);
    }
    SSL_free(t->ssl);
    buf_free(&t->unsent);
    t->ssl = NULL;
}

/* ---- sending ---- */

/* Sends bytes from *sent on, and updates *sent. Returns 0 or an errno value. */
static int send_all(int fd, const uint8_t *data, size_t len, size_t *sent, int flags)
{
    while (*sent < len) {
        ssize_t n = send(fd, data + *sent, len - *sent, MSG_NOSIGNAL | flags);
        if (n < 0 && errno != EINTR)
            return errno;
        *sent += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

int tls_flush(struct tls *t, int fd)
{
    if (!tls_has_unsent(t))
        return 0;
    int error = send_all(fd, t->unsent.data, t->unsent.len, &t->unsent_pos, 0);
    errno = error;
    if (error)
        return -1;
    buf_free(&t->unsent);
    t->unsent_pos = 0;
    return 0;
}

static ssize_t fail_tls(struct tls *t)
{
    bool untrusted = ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_CERTIFICATE_VERIFY_FAILED;
    long doubt = untrusted ? SSL_get_verify_result(t->ssl) : X509_V_OK;
    bool lacks_name = doubt == X509_V_ERR_HOSTNAME_MISMATCH || doubt == X509_V_ERR_IP_ADDRESS_MISMATCH;
    snprintf(t->why, sizeof t->why, "%s%s%s%s", tls_reason(), untrusted ? ": " : "",
             untrusted ? X509_verify_cert_error_string(doubt) : "",
             lacks_name ? "; the server's certificate has to name this host (see tls.client.checkHost)" : "");
    errno = EPROTO;
    return -1;
}

/* Encrypts data into `bytes`, and sends it. */
static ssize_t encrypt_and_send(struct tls *t, int fd, struct str data, bool more, uint8_t *bytes, size_t room)
{
    size_t taken = 0, sent = 0;
    t->out = bytes;
    t->out_len = 0;
    t->out_room = room;
    ERR_clear_error();
    int ok = SSL_write_ex(t->ssl, data.ptr, data.len, &taken);
    t->out = NULL;
    if (!ok)
        return fail_tls(t);
    int error = send_all(fd, bytes, t->out_len, &sent, more ? MSG_MORE : 0);
    if (error && error != EAGAIN) {
        errno = error;
        return -1;
    }
    buf_add(&t->unsent, bytes + sent, t->out_len - sent);
    errno = ENOMEM;
    return buf_ok(&t->unsent) ? (ssize_t)taken : -1;
}

/* Sends data. The buffer is not on the stack: clients send on threads of the application, whose stacks may be small. */
ssize_t tls_send(struct tls *t, int fd, const void *data, size_t len, bool more)
{
    size_t piece = len < TLS_PIECE ? len : TLS_PIECE;
    if (tls_flush(t, fd))
        return -1;
    if (!t->ready) {
        errno = EAGAIN;
        return -1;
    }
    uint8_t *bytes = malloc(piece + OVERHEAD);
    if (bytes == NULL)
        return -1;
    ssize_t n = encrypt_and_send(t, fd, str_make(data, piece), more, bytes, piece + OVERHEAD);
    int error = errno;
    free(bytes);
    errno = error;
    return n;
}

ssize_t tls_send_file(struct tls *t, int fd, int file, int64_t offset, size_t len)
{
    uint8_t bytes[TLS_PIECE];
    if (tls_flush(t, fd))
        return -1;
    ssize_t n = pread(file, bytes, len < sizeof bytes ? len : sizeof bytes, offset);
    return n <= 0 ? n : tls_send(t, fd, bytes, (size_t)n, (size_t)n < len);
}

/* ---- receiving ---- */

/* Decrypts all of t->in into `to`. Returns false on failure, with the reason in t->why. */
static bool decrypt(struct tls *t, uint8_t *to, size_t room, size_t *got)
{
    size_t n;
    int result;
    ERR_clear_error();
    while ((result = SSL_read_ex(t->ssl, to + *got, room - *got, &n)) == 1)
        *got += n;
    result = SSL_get_error(t->ssl, result);
    t->ready = SSL_is_init_finished(t->ssl);
    if (result == SSL_ERROR_WANT_READ)
        return true;
    t->ended = true;
    return result == SSL_ERROR_ZERO_RETURN || fail_tls(t) == 0;
}

ssize_t tls_receive(struct tls *t, int fd, void *to, size_t room)
{
    uint8_t bytes[TLS_PIECE];
    size_t got = 0, asked;
    ssize_t n;
    int wait = 0; /* a blocking socket waits for the first bytes only */
    if (t->ended)
        return 0;
    do {
        asked = room - got - TLS_RECORD < sizeof bytes ? room - got - TLS_RECORD : sizeof bytes;
        n = recv(fd, bytes, asked, wait);
        if (n <= 0 && wait == 0)
            return n;
        if (n <= 0)
            break; /* the next call returns the error */
        wait = MSG_DONTWAIT;
        t->in = bytes;
        t->in_len = (size_t)n;
        bool good = decrypt(t, to, room, &got);
        int error = errno;
        if (tls_has_unsent(t) && tls_flush(t, fd) && errno != EAGAIN && good)
            return -1;
        errno = error;
        if (!good)
            return -1;
    } while ((size_t)n == asked && !t->ended && room - got > TLS_RECORD);
    errno = EINTR;
    return got || t->ended ? (ssize_t)got : -1;
}
