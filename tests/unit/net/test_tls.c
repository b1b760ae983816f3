/* TLS on ports and connections, with certificates that the test makes: who gets in, what arrives, new certificates. */
#include "net/tls/tls.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/conn.h"
#include "net/stream.h"
#include "net/tls/cert.h"
#include "net/tls/tls_internal.h"
#include "os/clock.h"
#include "unit/outcome.h"
#include "unit/patience.h"
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { WAIT_MS = 20000 };

static char dir[] = "/tmp/crocket-tls-XXXXXX";
static struct err err;

/* ---- a server that sends back what it gets, and what the file says for "F" ---- */

static atomic_int closed_count;
static int file_fd;

enum { FILE_BYTES = 3000000 };

static void released(void *arg)
{
}

static ptrdiff_t on_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    if (data[0] == 'F') {
        buf_add_lit(net_conn_out(c), "head");
        net_conn_written(c);
        net_conn_send_file(c, file_fd, 100, FILE_BYTES - 100, released, NULL);
        return (ptrdiff_t)len;
    }
    buf_add(net_conn_out(c), data, len);
    net_conn_written(c);
    return (ptrdiff_t)len;
}

static void on_closed(struct net_conn *c, const char *why)
{
    atomic_fetch_add(&closed_count, 1);
}

static const struct net_protocol echo = {.data = on_data, .closed = on_closed};

struct server {
    struct net_pool pool;
    struct net_listener *listener;
    char address[32];
};

static void start_at(struct server *s, const char *host, const struct net_protocol *p)
{
    assert_int_equal(net_pool_init(&s->pool, 1, &err), 0);
    assert_int_equal(net_listen(&s->listener, &s->pool, str_from(host), 0, p, s, &err), 0);
    assert_int_equal(net_pool_start(&s->pool, &err), 0);
    snprintf(s->address, sizeof s->address, "%s:%u", host, net_listener_port(s->listener));
}

static void start(struct server *s, const struct net_protocol *p)
{
    start_at(s, "127.0.0.1", p);
}

static void stop(struct server *s)
{
    net_pool_stop(&s->pool);
    net_listener_free(s->listener);
    net_pool_free(&s->pool);
    tls_end();
}

/* ---- settings and files ---- */

static const char *in_dir(const char *name)
{
    static char paths[8][80];
    static unsigned next;
    char *path = paths[next++ % 8];
    snprintf(path, sizeof paths[0], "%s/%s", dir, name);
    return path;
}

static void save(const char *name, const struct buf *text)
{
    FILE *f = fopen(in_dir(name), "w");
    assert_non_null(f);
    assert_int_equal(fwrite(text->data, 1, text->len, f), text->len);
    fclose(f);
}

static int days = 30; /* for which the next certificate is valid */

/* NAME.pem and NAME-key.pem. */
static void make(struct cert *out, const char *name, enum cert_use use, const struct cert *issuer)
{
    static const char *const hosts[] = {"127.0.0.1", "localhost"};
    const struct cert_wish wish = {.use = use,
                                   .name = name,
                                   .hosts = hosts,
                                   .host_count = use == CERT_SERVER ? 2 : 0,
                                   .days = days,
                                   .issuer = issuer};
    struct buf certificate = {0}, key = {0};
    char file[80];
    assert_int_equal(cert_make(out, &wish, &err), 0);
    assert_int_equal(cert_write(out, &certificate, &key, &err), 0);
    snprintf(file, sizeof file, "%s.pem", name);
    save(file, &certificate);
    snprintf(file, sizeof file, "%s-key.pem", name);
    save(file, &key);
    buf_free(&certificate);
    buf_free(&key);
}

/* "key=value" each, NULL at the end; file names are those in the test's folder. */
static void use(const char *const *settings)
{
    struct tls_conf conf = {0};
    assert_int_equal(tls_conf_load(&conf, &err), 0);
    for (; *settings; settings++) {
        const char *equals = strchr(*settings, '='), *value = equals + 1;
        struct str key = str_make(*settings, (size_t)(equals - *settings));
        if (strstr(*settings, "Path="))
            value = in_dir(value);
        if (tls_conf_set(&conf, key, str_from(value), &err))
            fail_msg("%s", err.text);
    }
    if (tls_use(&conf, &err))
        fail_msg("%s", err.text);
    conf_free(&tls_conf_table, &conf);
}
#define USE(...) use((const char *const[]){__VA_ARGS__, NULL})

/* ---- clients ---- */

/* Sends n bytes and gets them back, reading while it writes. */
static bool exchange(struct net_stream *s, size_t n)
{
    uint8_t *data = malloc(n), *back = malloc(n + 65536);
    size_t sent = 0, got = 0;
    int64_t end = clock_mono_ms() + WAIT_MS;
    bool good = true;
    for (size_t i = 0; i < n; i++)
        data[i] = (uint8_t)(i * 7 + i / 256);
    while (good && got < n && clock_mono_ms() < end) {
        ssize_t k = sent < n || net_stream_waits(s) ? net_stream_send(s, data + sent, n - sent) : 0;
        good = k >= 0 || errno == EAGAIN;
        sent += k > 0 ? (size_t)k : 0;
        k = net_stream_wait(s, k > 0 ? 0 : 10) ? net_stream_receive(s, back + got, n + 65536 - got) : -2;
        good = good && (k > 0 || k == -2 || (k == -1 && (errno == EAGAIN || errno == EINTR)));
        got += k > 0 ? (size_t)k : 0;
    }
    good = good && got == n && memcmp(data, back, n) == 0;
    free(data);
    free(back);
    return good;
}

/* Whether a connection as configured, or a plain one, gets an answer. */
static bool answers(const struct server *s, enum net_stream_kind kind)
{
    struct net_stream c;
    if (net_stream_open(&c, s->address, kind, clock_mono_ms() + WAIT_MS, &err))
        return false;
    bool good = exchange(&c, 10);
    net_stream_close(&c);
    return good;
}

static int dial(const struct server *s)
{
    int fd = net_dial(s->address, clock_mono_ms() + WAIT_MS, &err);
    struct timeval limit = {.tv_sec = WAIT_MS / 1000};
    assert_true(fd >= 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    assert_int_equal(fcntl(fd, F_SETFL, 0), 0);
    return fd;
}

/* ---- tests ---- */

static void plain_and_tls_on_one_port(void **state)
{
    static const size_t sizes[] = {1, 100, 16384, 70000, 5000000, 3};
    struct server s;
    USE("tls.enable=true");
    start(&s, &echo);
    for (int kind = NET_STREAM_AS_CONFIGURED; kind <= NET_STREAM_PLAIN; kind++) {
        struct net_stream c;
        assert_int_equal(net_stream_open(&c, s.address, (enum net_stream_kind)kind, clock_mono_ms() + WAIT_MS, &err),
                         0);
        assert_int_equal(c.tls == NULL, kind == NET_STREAM_PLAIN);
        for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++)
            assert_true(exchange(&c, sizes[i]));
        net_stream_close(&c);
    }
    stop(&s);
}

/* What is known after one byte must not need the others at once. */
static void the_hello_may_come_in_pieces(void **state)
{
    static const size_t ends[] = {1, 3, 5, 6, 40, SIZE_MAX};
    struct server s;
    start(&s, &echo);
    SSL_CTX *x = SSL_CTX_new(TLS_client_method());
    SSL *ssl = SSL_new(x);
    BIO *in = BIO_new(BIO_s_mem()), *out = BIO_new(BIO_s_mem());
    SSL_set_bio(ssl, in, out);
    SSL_set_connect_state(ssl);
    int fd = dial(&s);
    for (size_t piece = 0; SSL_do_handshake(ssl) != 1; piece++) {
        char *hello, answer[4096];
        size_t len = (size_t)BIO_get_mem_data(out, &hello);
        for (size_t i = 0, at = 0; at < len; i++) {
            size_t end = piece == 0 && ends[i] < len ? ends[i] : len;
            assert_int_equal(send(fd, hello + at, end - at, 0), end - at);
            at = end;
            usleep(2000);
        }
        BIO_reset(out);
        ssize_t n = recv(fd, answer, sizeof answer, 0);
        assert_true(n > 0);
        BIO_write(in, answer, (int)n);
    }
    assert_string_equal(SSL_get_version(ssl), "TLSv1.3");
    close(fd);
    SSL_free(ssl);
    SSL_CTX_free(x);
    stop(&s);
}

/* A server that is slow has many of these before it. */
static void who_has_given_up_costs_no_handshake(void **state)
{
    struct server s;
    char *hello, answer[64];
    assert_int_equal(net_pool_init(&s.pool, 1, &err), 0);
    assert_int_equal(net_listen(&s.listener, &s.pool, STR_LIT("127.0.0.1"), 0, &echo, &s, &err), 0);
    snprintf(s.address, sizeof s.address, "127.0.0.1:%u", net_listener_port(s.listener));
    SSL_CTX *x = SSL_CTX_new(TLS_client_method());
    SSL *ssl = SSL_new(x);
    BIO *out = BIO_new(BIO_s_mem());
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), out);
    SSL_set_connect_state(ssl);
    SSL_do_handshake(ssl);
    size_t len = (size_t)BIO_get_mem_data(out, &hello);
    int fd = dial(&s);
    assert_int_equal(send(fd, hello, len, 0), len);
    shutdown(fd, SHUT_WR);
    assert_int_equal(net_pool_start(&s.pool, &err), 0);
    assert_true(recv(fd, answer, sizeof answer, 0) <= 0);
    close(fd);
    SSL_free(ssl);
    SSL_CTX_free(x);
    stop(&s);
}

static void a_file_is_sent_encrypted(void **state)
{
    struct server s;
    struct net_stream c;
    uint8_t *expected = malloc(FILE_BYTES), *got = malloc(FILE_BYTES + 65536);
    FILE *f = tmpfile();
    for (size_t i = 0; i < FILE_BYTES; i++)
        expected[i] = (uint8_t)(i * 31 + i / 1000);
    fwrite(expected, 1, FILE_BYTES, f);
    fflush(f);
    file_fd = fileno(f);
    USE("tls.enable=true");
    start(&s, &echo);
    assert_int_equal(net_stream_open(&c, s.address, NET_STREAM_AS_CONFIGURED, clock_mono_ms() + WAIT_MS, &err), 0);
    assert_int_equal(net_stream_write(&c, "F", 1, clock_mono_ms() + WAIT_MS), 0);
    usleep(50000); /* a slow reader: the socket is full meanwhile */
    size_t n = 0;
    while (n < FILE_BYTES - 96 && net_stream_wait(&c, WAIT_MS)) {
        ssize_t k = net_stream_receive(&c, got + n, n % 3 ? 1000 : FILE_BYTES + 65536 - n);
        assert_true(k > 0 || errno == EAGAIN || errno == EINTR);
        n += k > 0 ? (size_t)k : 0;
    }
    assert_int_equal(n, FILE_BYTES - 96);
    assert_memory_equal(got, "head", 4);
    assert_memory_equal(got + 4, expected + 100, FILE_BYTES - 100);
    net_stream_close(&c);
    stop(&s);
    fclose(f);
    free(expected);
    free(got);
}

enum { MUCH = 100000, SMALL_STACK = 64 * 1024 };

static void *write_much(void *stream)
{
    void *data = calloc(1, MUCH);
    bool ok = net_stream_write(stream, data, MUCH, clock_mono_ms() + WAIT_MS) == 0;
    free(data);
    return ok ? stream : NULL;
}

/* As applications have them, on whose threads clients send. */
static void a_small_stack_is_enough_to_send(void **state)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip_because("sanitizers need a larger stack");
#endif
    struct server s;
    struct net_stream c;
    pthread_attr_t small;
    pthread_t thread;
    void *written = NULL;
    USE("tls.enable=true");
    start(&s, &echo);
    assert_int_equal(net_stream_open(&c, s.address, NET_STREAM_AS_CONFIGURED, clock_mono_ms() + WAIT_MS, &err), 0);
    pthread_attr_init(&small);
    assert_int_equal(pthread_attr_setstacksize(&small, SMALL_STACK), 0);
    assert_int_equal(pthread_create(&thread, &small, write_much, &c), 0);
    pthread_join(thread, &written);
    pthread_attr_destroy(&small);
    assert_non_null(written);
    net_stream_close(&c);
    stop(&s);
}

static void modes_decide_who_gets_in(void **state)
{
    static const struct {
        const char *mode;
        bool plain, tls;
    } rows[] = {{"tls.server.mode=disabled", true, false},
                {"tls.server.mode=permissive", true, true},
                {"tls.server.mode=enforcing", false, true}};
    for (size_t i = 0; i < 3; i++) {
        struct server s;
        USE("tls.enable=true", rows[i].mode);
        start(&s, &echo);
        assert_int_equal(answers(&s, NET_STREAM_PLAIN), rows[i].plain);
        assert_int_equal(answers(&s, NET_STREAM_AS_CONFIGURED), rows[i].tls);
        stop(&s);
    }
}

static void certificates_decide_who_gets_in(void **state)
{
    static const struct {
        const char *settings[4];
        const char *why; /* NULL: it gets in */
    } rows[] = {
        {{"tls.client.trustCertPath=ca.pem", "tls.client.certPath=alice.pem", "tls.client.keyPath=alice-key.pem",
          "tls.client.checkHost=true"},
         NULL},
        {{"tls.client.trustCertPath=other.pem", "tls.client.certPath=alice.pem", "tls.client.keyPath=alice-key.pem"},
         "unable to get local issuer certificate"},
        {{"tls.client.certPath=mallory.pem", "tls.client.keyPath=mallory-key.pem"}, ""},
        {{"tls.client.authServer=false"}, ""},
    };
    struct cert ca, other, c;
    make(&ca, "ca", CERT_AUTHORITY, NULL);
    make(&other, "other", CERT_AUTHORITY, NULL);
    make(&c, "broker", CERT_SERVER, &ca);
    cert_free(&c);
    make(&c, "alice", CERT_CLIENT, &ca);
    cert_free(&c);
    make(&c, "mallory", CERT_CLIENT, &other);
    cert_free(&c);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct server s;
        const char *const *a = rows[i].settings;
        USE("tls.enable=true", "tls.server.certPath=broker.pem", "tls.server.keyPath=broker-key.pem",
            "tls.server.trustCertPath=ca.pem", "tls.server.need.client.auth=require", a[0], a[1], a[2], a[3]);
        start(&s, &echo);
        err.text[0] = '\0';
        assert_int_equal(answers(&s, NET_STREAM_AS_CONFIGURED), rows[i].why == NULL);
        if (rows[i].why && strstr(err.text, rows[i].why) == NULL)
            fail_msg("%s lacks %s", err.text, rows[i].why);
        stop(&s);
    }
    cert_free(&ca);
    cert_free(&other);
}

static bool is_in_days(int64_t until_ms, int n)
{
    return llabs(until_ms - clock_wall_ms() - n * INT64_C(86400000)) < 60000;
}

static void a_certificate_that_has_expired_is_told_as_such(void **state)
{
    struct server s;
    struct net_stream c;
    struct tls_expiry x;
    struct cert ca, own;
    make(&ca, "ca", CERT_AUTHORITY, NULL);
    for (days = 3; days > -2; days -= 4) {
        make(&own, "old", CERT_SERVER, &ca);
        cert_free(&own);
        USE("tls.enable=true", "tls.server.certPath=old.pem", "tls.server.keyPath=old-key.pem",
            "tls.client.trustCertPath=ca.pem");
        start(&s, &echo);
        assert_true(tls_expires(true, &x));
        assert_false(tls_expires(false, &(struct tls_expiry){0}));
        assert_string_equal(x.path, in_dir("old.pem"));
        assert_true(is_in_days(x.until_ms, days));
        int r = net_stream_open(&c, s.address, NET_STREAM_AS_CONFIGURED, clock_mono_ms() + WAIT_MS, &err);
        assert_int_equal(r, days > 0 ? 0 : -1);
        if (r == 0)
            assert_true(is_in_days(net_stream_expires_ms(&c), days));
        else
            assert_int_equal(err.code, EKEYEXPIRED);
        net_stream_close(&c);
        stop(&s);
    }
    days = 30;
    cert_free(&ca);
}

static void a_certificate_is_for_its_hosts(void **state)
{
    struct cert ca, c;
    static const char *const hosts[] = {"127.0.0.1", "127.0.0.2"};
    struct server s;
    make(&ca, "ca", CERT_AUTHORITY, NULL);
    make(&c, "broker", CERT_SERVER, &ca);
    cert_free(&c);
    cert_free(&ca);
    for (size_t i = 0; i < 2; i++) {
        USE("tls.enable=true", "tls.server.certPath=broker.pem", "tls.server.keyPath=broker-key.pem",
            "tls.client.trustCertPath=ca.pem", "tls.client.checkHost=true");
        start_at(&s, hosts[i], &echo);
        assert_int_equal(answers(&s, NET_STREAM_AS_CONFIGURED), i == 0);
        stop(&s);
    }
    assert_non_null(strstr(err.text, "IP address mismatch"));
}

/* The issuer of the certificate that new connections are shown. */
static void issuer_of(const struct server *s, char out[80])
{
    SSL_CTX *x = SSL_CTX_new(TLS_client_method());
    SSL *ssl = SSL_new(x);
    int fd = dial(s);
    SSL_set_fd(ssl, fd);
    assert_int_equal(SSL_connect(ssl), 1);
    X509 *c = SSL_get1_peer_certificate(ssl);
    X509_NAME_get_text_by_NID(X509_get_issuer_name(c), NID_commonName, out, 80);
    X509_free(c);
    SSL_free(ssl);
    SSL_CTX_free(x);
    close(fd);
}

static void new_certificates_are_taken_when_they_fit(void **state)
{
    struct cert ca, other, c;
    struct server s;
    struct net_stream old;
    char issuer[80];
    make(&ca, "ca", CERT_AUTHORITY, NULL);
    make(&other, "other", CERT_AUTHORITY, NULL);
    make(&c, "broker", CERT_SERVER, &ca);
    cert_free(&c);
    USE("tls.enable=true", "tls.server.certPath=broker.pem", "tls.server.keyPath=broker-key.pem");
    assert_int_equal(tls_watch(&err), 0);
    start(&s, &echo);
    assert_int_equal(net_stream_open(&old, s.address, NET_STREAM_AS_CONFIGURED, clock_mono_ms() + WAIT_MS, &err), 0);

    make(&c, "new", CERT_SERVER, &other);
    cert_free(&c);
    assert_int_equal(rename(in_dir("new.pem"), in_dir("broker.pem")), 0);
    usleep(1500000); /* it looks each second */
    issuer_of(&s, issuer);
    assert_string_equal(issuer, "ca");

    assert_int_equal(rename(in_dir("new-key.pem"), in_dir("broker-key.pem")), 0);
    for (int64_t end = clock_mono_ms() + WAIT_MS; strcmp(issuer, "other") != 0; usleep(20000)) {
        assert_true(clock_mono_ms() < end);
        issuer_of(&s, issuer);
    }
    assert_true(exchange(&old, 1000));
    net_stream_close(&old);
    stop(&s);
    cert_free(&ca);
    cert_free(&other);
}

/* The issuer of the certificate that the next connection would show. */
static void issuer_of_next(struct tls_client *client, char out[80])
{
    SSL *ssl = tls_new_client(client, "127.0.0.1", &err);
    assert_non_null(ssl);
    X509_NAME_get_text_by_NID(X509_get_issuer_name(SSL_get_certificate(ssl)), NID_commonName, out, 80);
    SSL_free(ssl);
}

static void a_client_takes_new_certificates_too(void **state)
{
    struct cert ca, other, c;
    struct tls_conf conf = {0};
    char issuer[80];
    make(&ca, "ca", CERT_AUTHORITY, NULL);
    make(&other, "other", CERT_AUTHORITY, NULL);
    make(&c, "alice", CERT_CLIENT, &ca);
    cert_free(&c);
    assert_int_equal(conf_defaults(&tls_conf_table, &conf, &err), 0);
    assert_int_equal(tls_conf_set(&conf, STR_LIT("tls.client.certPath"), str_from(in_dir("alice.pem")), &err), 0);
    assert_int_equal(tls_conf_set(&conf, STR_LIT("tls.client.keyPath"), str_from(in_dir("alice-key.pem")), &err), 0);
    struct tls_client *client = tls_client_new(&conf, &err);
    assert_non_null(client);
    conf_free(&tls_conf_table, &conf);
    issuer_of_next(client, issuer);
    assert_string_equal(issuer, "ca");

    make(&c, "new", CERT_CLIENT, &other);
    cert_free(&c);
    assert_int_equal(rename(in_dir("new.pem"), in_dir("alice.pem")), 0);
    issuer_of_next(client, issuer); /* its key is still to come */
    assert_string_equal(issuer, "ca");
    assert_int_equal(rename(in_dir("new-key.pem"), in_dir("alice-key.pem")), 0);
    issuer_of_next(client, issuer);
    assert_string_equal(issuer, "other");
    tls_client_free(client);
    cert_free(&ca);
    cert_free(&other);
}

static void a_handshake_has_to_end(void **state)
{
    struct net_protocol hasty = echo;
    struct server s;
    char byte;
    hasty.handshake_ms = 50;
    atomic_store(&closed_count, 0);
    start(&s, &hasty);
    int fd = dial(&s);
    assert_int_equal(send(fd, "\x16\x03\x01\x02", 4, 0), 4);
    assert_int_equal(recv(fd, &byte, 1, 0), 0);
    assert_int_equal(atomic_load(&closed_count), 1);
    close(fd);
    stop(&s);
}

/* ---- connections of a loop ---- */

struct dialling {
    struct net_task task;
    struct net_addresses to;
    atomic_int got;
};

static ptrdiff_t take_answer(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    atomic_fetch_add(&((struct dialling *)net_conn_user(c))->got, (int)len);
    return (ptrdiff_t)len;
}

static void ask(struct net_conn *c)
{
    buf_add_lit(net_conn_out(c), "question");
    net_conn_written(c);
}

static const struct net_protocol asking = {.opened = ask, .data = take_answer, .closed = on_closed};

static void connect_now(struct net_loop *l, struct net_task *t)
{
    struct dialling *d = LIST_ENTRY(t, struct dialling, task);
    assert_non_null(net_connect(l, &d->to, &asking, d, &err));
}

static void a_loop_connects_with_tls(void **state)
{
    struct server s;
    struct dialling d = {.task = {.fn = connect_now}};
    USE("tls.enable=true", "tls.server.mode=enforcing");
    start(&s, &echo);
    assert_int_equal(net_addresses_parse(&d.to, str_from(s.address), &err), 0);
    net_loop_post(s.pool.loops[0], &d.task);
    AWAIT(atomic_load(&d.got) == 8);
    assert_int_equal(atomic_load(&d.got), 8);
    stop(&s);
}

/* ---- settings ---- */

static void settings_that_cannot_work_are_refused(void **state)
{
    static const struct {
        const char *key, *value, *why;
    } rows[] = {
        {"tls.server.mode", "enforced", "permissive"},
        {"tls.server.certPat", "x", "did you mean tls.server.certPath"},
        {"tls.server.certPath", "/does/not/exist.pem", "cannot read /does/not/exist.pem: No such file"},
        {"tls.config.file", "/does/not/exist.properties", "cannot read the TLS settings in /does/not/exist.properties"},
    };
    static const struct {
        const char *key, *value, *why;
    } together[] = {
        {"tls.protocols", "TLSv1.1", "there are TLSv1.2 and TLSv1.3"},
        {"tls.ciphers", "TLS_NO_SUCH_THING", "tls.ciphers"},
        {"tls.server.need.client.auth", "require", "which clients?"},
    };
    struct tls_conf conf = {0};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(tls_conf_load(&conf, &err), 0);
        assert_int_equal(tls_conf_set(&conf, str_from(rows[i].key), str_from(rows[i].value), &err), -1);
        if (strstr(err.text, rows[i].why) == NULL)
            fail_msg("%s lacks %s", err.text, rows[i].why);
        conf_free(&tls_conf_table, &conf);
    }
    for (size_t i = 0; i < sizeof together / sizeof together[0]; i++) {
        assert_int_equal(tls_conf_load(&conf, &err), 0);
        assert_int_equal(tls_conf_set(&conf, str_from(together[i].key), str_from(together[i].value), &err), 0);
        assert_int_equal(tls_try(&conf, &err), -1);
        if (strstr(err.text, together[i].why) == NULL)
            fail_msg("%s lacks %s", err.text, together[i].why);
        conf_free(&tls_conf_table, &conf);
    }
}

static void a_key_that_cannot_be_read_is_explained(void **state)
{
    static const struct {
        const char *file, *password, *why;
    } rows[] = {
        {"locked-key.pem", "", "is encrypted: set tls.server.keyPassword"},
        {"locked-key.pem", "close-me", "tls.server.keyPassword is not its password"},
        {"locked.pem", "", "has no private key in PEM form"},
        {"locked-key.pem", "open-me", NULL},
    };
    struct cert own;
    make(&own, "locked", CERT_SERVER, NULL);
    BIO *b = BIO_new_file(in_dir("locked-key.pem"), "w");
    assert_true(PEM_write_bio_PKCS8PrivateKey(b, own.key, EVP_aes_256_cbc(), "open-me", 7, NULL, NULL));
    BIO_free(b);
    cert_free(&own);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct tls_conf conf = {0};
        assert_int_equal(tls_conf_load(&conf, &err), 0);
        assert_int_equal(tls_conf_set(&conf, STR_LIT("tls.server.certPath"), str_from(in_dir("locked.pem")), &err), 0);
        assert_int_equal(tls_conf_set(&conf, STR_LIT("tls.server.keyPath"), str_from(in_dir(rows[i].file)), &err), 0);
        assert_int_equal(tls_conf_set(&conf, STR_LIT("tls.server.keyPassword"), str_from(rows[i].password), &err), 0);
        assert_int_equal(tls_try(&conf, &err), rows[i].why ? -1 : 0);
        if (rows[i].why && strstr(err.text, rows[i].why) == NULL)
            fail_msg("%s lacks %s", err.text, rows[i].why);
        conf_free(&tls_conf_table, &conf);
    }
}

static void java_options_are_taken(void **state)
{
    struct tls_conf conf = {0};
    struct buf text = {0};
    char options[200];
    buf_add_lit(&text, "# as for Java\ntls.server.mode=disabled\ntls.client.authServer=true\nother=1\n");
    save("java.properties", &text);
    buf_free(&text);
    snprintf(options, sizeof options, "-Xmx1g -Dtls.enable=true -Dtls.server.mode=enforcing -Dtls.config.file=%s -Dx=y",
             in_dir("java.properties"));
    setenv("JAVA_OPT", options, 1);
    assert_int_equal(tls_conf_load(&conf, &err), 0);
    assert_true(conf.enable);
    assert_int_equal(conf.mode, TLS_ENFORCING); /* stronger than the file */
    assert_int_equal(conf.client.check, TLS_CHECK_YES);
    conf_free(&tls_conf_table, &conf);

    snprintf(options, sizeof options, "-Dtls.enable=true\n-Dtls.config.file=%s\n", in_dir("java.properties"));
    setenv("JAVA_OPT", options, 1); /* as a block of text in a compose file */
    if (tls_conf_load(&conf, &err))
        fail_msg("%s", err.text);
    assert_true(conf.enable);
    assert_int_equal(conf.mode, TLS_DISABLED);
    conf_free(&tls_conf_table, &conf);
    unsetenv("JAVA_OPT");
}

static void ciphers_have_java_names_too(void **state)
{
    struct server s;
    USE("tls.enable=true", "tls.ciphers=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,ECDHE-RSA-AES128-GCM-SHA256");
    start(&s, &echo);
    assert_true(answers(&s, NET_STREAM_AS_CONFIGURED));
    stop(&s);
}

/* Opens a connection as to a bucket or a collector. Returns whether the server is trusted. */
static bool trusts(const struct server *s)
{
    struct net_stream c;
    if (net_stream_open(&c, s->address, NET_STREAM_TLS_HTTP2, clock_mono_ms() + WAIT_MS, &err))
        return false;
    net_stream_close(&c);
    return true;
}

static void authorities_of_strangers_are_those_of_system_and_settings(void **state)
{
    static const struct {
        const char *system, *setting;
        bool trusted;
    } cases[] = {
        {"ca.pem", "tls.client.authServer=false", true},
        {"other.pem", "tls.client.authServer=false", false},
        {"other.pem", "tls.public.trustCertPath=ca.pem", true},
        {"other.pem", "tls.client.trustCertPath=ca.pem", true},
        {"ca.pem", "tls.client.trustCertPath=other.pem", true},
        {"other.pem", "tls.public.trustCertPath=other.pem", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct server s;
        setenv("SSL_CERT_FILE", in_dir(cases[i].system), 1);
        USE("tls.server.certPath=broker.pem", "tls.server.keyPath=broker-key.pem", cases[i].setting);
        start(&s, &echo);
        if (trusts(&s) != cases[i].trusted)
            fail_msg("case %zu: %s", i, err.text);
        stop(&s);
    }
    unsetenv("SSL_CERT_FILE");
}

/* A collector of metrics is given a token: not by everybody who answers at its address. */
static void servers_of_others_are_checked(void **state)
{
    struct server s;
    start(&s, &echo); /* with a certificate of its own making */
    assert_false(trusts(&s));
    assert_non_null(strstr(err.text, "certificate"));
    stop(&s);
    USE("tls.client.authServer=false"); /* that is about other brokers */
    start(&s, &echo);
    assert_false(trusts(&s));
    assert_non_null(strstr(err.text, "tls.public.trustCertPath"));
    stop(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_and_tls_on_one_port),
        cmocka_unit_test(the_hello_may_come_in_pieces),
        cmocka_unit_test(who_has_given_up_costs_no_handshake),
        cmocka_unit_test(a_file_is_sent_encrypted),
        cmocka_unit_test(a_small_stack_is_enough_to_send),
        cmocka_unit_test(modes_decide_who_gets_in),
        cmocka_unit_test(certificates_decide_who_gets_in),
        cmocka_unit_test(a_certificate_that_has_expired_is_told_as_such),
        cmocka_unit_test(a_certificate_is_for_its_hosts),
        cmocka_unit_test(servers_of_others_are_checked),
        cmocka_unit_test(authorities_of_strangers_are_those_of_system_and_settings),
        cmocka_unit_test(new_certificates_are_taken_when_they_fit),
        cmocka_unit_test(a_client_takes_new_certificates_too),
        cmocka_unit_test(a_handshake_has_to_end),
        cmocka_unit_test(a_loop_connects_with_tls),
        cmocka_unit_test(settings_that_cannot_work_are_refused),
        cmocka_unit_test(a_key_that_cannot_be_read_is_explained),
        cmocka_unit_test(java_options_are_taken),
        cmocka_unit_test(ciphers_have_java_names_too),
    };
    char command[80];
    unsetenv("JAVA_OPT");
    unsetenv("JAVA_OPT_EXT");
    if (mkdtemp(dir) == NULL)
        return 1;
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    snprintf(command, sizeof command, "rm -r %s", dir);
    return system(command) || rc;
}
