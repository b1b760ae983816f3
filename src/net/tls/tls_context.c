/* Settings and certificates of the process; reads them again when files change. */
#include "base/log.h"
#include "net/tls/authorities.h"
#include "net/tls/cert.h"
#include "net/tls/names.h"
#include "net/tls/tls_internal.h"
#include "net/tls/watched.h"
#include "os/clock.h"
#include "os/repeater.h"
#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

enum { LOOK_MS = 1000, LOOKS_A_DAY = 86400 * 1000 / LOOK_MS };

/* TLS context for accepted connections (server) or for opened ones (client). */
struct side {
    SSL_CTX *context;
    struct watched_files files;
};

struct tls_client {
    struct side side;
    struct tls_conf conf;
};

static struct {
    pthread_mutex_t lock;
    struct tls_conf conf;
    struct side server, client;
    struct authorities strangers; /* authorities of servers that are not part of the cluster */
    struct repeater thread;
    unsigned looks;
} all = {.lock = PTHREAD_MUTEX_INITIALIZER,
         .conf = {.mode = TLS_PERMISSIVE, .test_mode = true, .replication = true},
         .strangers = {.lock = PTHREAD_MUTEX_INITIALIZER}};

enum tls_mode tls_mode(void)
{
    return (enum tls_mode)all.conf.mode;
}

void tls_stays_until_the_end(void)
{
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

bool tls_enabled(void)
{
    return all.conf.enable;
}

bool tls_names_are_off(void)
{
    return all.conf.check_host == TLS_CHECK_NO;
}

bool tls_covers_replication(void)
{
    return all.conf.replication;
}

const char *tls_reason(void)
{
    unsigned long first = ERR_peek_error(), last = ERR_peek_last_error();
    const char *reason = last ? ERR_reason_error_string(last) : NULL;
    return ERR_SYSTEM_ERROR(first) ? strerror(ERR_GET_REASON(first)) : reason ? reason : "no reason is known";
}

static bool is_set(const char *text)
{
    return text && *text;
}

/* ---- a context from settings ---- */

int tls_try_file(const char *path, bool certificates, struct err *err)
{
    ERR_clear_error();
    BIO *b = BIO_new_file(path, "r");
    if (b == NULL)
        return err_set(err, EINVAL, "cannot read %s: %s", path, tls_reason());
    X509 *first = certificates ? PEM_read_bio_X509(b, NULL, NULL, NULL) : NULL;
    BIO_free(b);
    X509_free(first);
    return certificates && first == NULL ? err_set(err, EINVAL, "%s has no certificate in PEM form", path) : 0;
}

struct key_password {
    const char *text;
    bool was_asked; /* OpenSSL asks only for an encrypted key */
};

static int give_password(char *to, int size, int writing, void *arg)
{
    struct key_password *p = arg;
    p->was_asked = true;
    int len = snprintf(to, (size_t)size, "%s", p->text ? p->text : "");
    return len < size ? len : -1;
}

/* side: "server" or "client", as in the names of the settings. */
static EVP_PKEY *read_key(const struct tls_side *s, const char *side, struct err *err)
{
    struct key_password password = {.text = s->password};
    BIO *b = BIO_new_file(s->key, "r");
    if (b == NULL) {
        err_set(err, EINVAL, "cannot use the key %s: %s", s->key, tls_reason());
        return NULL;
    }
    EVP_PKEY *key = PEM_read_bio_PrivateKey(b, NULL, give_password, &password);
    BIO_free(b);
    if (key)
        return key;
    if (!password.was_asked)
        err_set(err, EINVAL, "%s has no private key in PEM form: check tls.%s.keyPath", s->key, side);
    else if (is_set(s->password))
        err_set(err, EINVAL, "the key %s is encrypted, and tls.%s.keyPassword is not its password", s->key, side);
    else
        err_set(err, EINVAL, "the key %s is encrypted: set tls.%s.keyPassword to its password", s->key, side);
    return NULL;
}

static int use_certificate(SSL_CTX *x, const struct tls_side *s, const char *side, struct err *err)
{
    if (!is_set(s->cert) && !is_set(s->key))
        return 0;
    if (!is_set(s->cert) || !is_set(s->key))
        return err_set(err, EINVAL, "%s has no %s: set both certPath and keyPath", is_set(s->cert) ? s->cert : s->key,
                       is_set(s->cert) ? "key" : "certificate");
    if (SSL_CTX_use_certificate_chain_file(x, s->cert) != 1)
        return err_set(err, EINVAL, "cannot use the certificate %s: %s", s->cert, tls_reason());
    EVP_PKEY *key = read_key(s, side, err);
    if (key == NULL)
        return -1;
    int rc = 0;
    if (SSL_CTX_use_PrivateKey(x, key) != 1)
        rc = err_set(err, EINVAL, "cannot use the key %s with the certificate %s: %s", s->key, s->cert, tls_reason());
    EVP_PKEY_free(key);
    return rc;
}

static int load_authorities(SSL_CTX *x, const struct tls_side *s, struct err *err)
{
    if (is_set(s->trust) ? SSL_CTX_load_verify_file(x, s->trust) : authorities_of_system(SSL_CTX_get_cert_store(x)))
        return 0;
    return err_set(err, EINVAL, "cannot use the authorities in %s: %s", is_set(s->trust) ? s->trust : "the system",
                   tls_reason());
}

static int set_protocols(SSL_CTX *x, const char *list, struct err *err)
{
    struct str rest = str_from(list), word;
    bool old = false, new = false;
    while (is_set(list) && str_split(&rest, ',', &word)) {
        word = str_trim(word);
        old |= str_eqz(word, "TLSv1.2");
        new |= str_eqz(word, "TLSv1.3");
        if (!str_eqz(word, "TLSv1.2") && !str_eqz(word, "TLSv1.3"))
            return err_set(err, EINVAL, "tls.protocols has \"%.*s\"; there are TLSv1.2 and TLSv1.3", STR_ARG(word));
    }
    SSL_CTX_set_min_proto_version(x, new && !old ? TLS1_3_VERSION : TLS1_2_VERSION);
    SSL_CTX_set_max_proto_version(x, old && !new ? TLS1_2_VERSION : TLS1_3_VERSION);
    return 0;
}

/* Sets the cipher list. It mixes Java's and OpenSSL's names for both versions of TLS; OpenSSL needs its own names, in
 * one list for each version. */
static int set_ciphers(SSL_CTX *x, const char *list, struct err *err)
{
    struct str rest = str_from(list), word;
    struct buf old = {0}, new = {0};
    if (!is_set(list))
        return 0;
    while (str_split(&rest, ',', &word)) {
        char name[80];
        word = str_trim(word);
        snprintf(name, sizeof name, "%.*s", STR_ARG(word));
        bool is_new = str_starts(word, STR_LIT("TLS_AES_")) || str_starts(word, STR_LIT("TLS_CHACHA20_"));
        const char *own = is_new ? name : OPENSSL_cipher_name(name);
        struct buf *to = is_new ? &new : &old;
        buf_printf(to, "%s%s", to->len ? ":" : "", strcmp(own, "(NONE)") == 0 ? name : own);
    }
    buf_add_byte(&old, '\0');
    buf_add_byte(&new, '\0');
    bool good = buf_ok(&old) && buf_ok(&new) && SSL_CTX_set_ciphersuites(x, (char *)new.data) &&
                (old.len == 1 || SSL_CTX_set_cipher_list(x, (char *)old.data));
    if (good && old.len == 1)
        SSL_CTX_set_min_proto_version(x, TLS1_3_VERSION);
    if (good && new.len == 1)
        SSL_CTX_set_max_proto_version(x, TLS1_2_VERSION);
    buf_free(&old);
    buf_free(&new);
    return good ? 0 : err_set(err, EINVAL, "tls.ciphers=%s: %s", list, tls_reason());
}

static int take_any(X509_STORE_CTX *store, void *arg)
{
    return 1;
}

static int ask_clients(SSL_CTX *x, const struct tls_conf *c, struct err *err)
{
    bool check = c->server.check == TLS_CHECK_YES || (c->server.check == TLS_CHECK_AUTO && is_set(c->server.trust));
    if (c->client_auth == TLS_CLIENT_NONE)
        return 0;
    if (c->client_auth == TLS_CLIENT_REQUIRE && !check && c->server.check == TLS_CHECK_AUTO)
        return err_set(
            err, EINVAL,
            "tls.server.need.client.auth=require: which clients? Set tls.server.trustCertPath to a file with "
            "the authorities of their certificates, or tls.server.authClient=false to take any certificate");
    SSL_CTX_set_verify(
        x, SSL_VERIFY_PEER | (c->client_auth == TLS_CLIENT_REQUIRE ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), NULL);
    if (!check) {
        SSL_CTX_set_cert_verify_callback(x, take_any, NULL);
        return 0;
    }
    if (is_set(c->server.trust))
        SSL_CTX_set_client_CA_list(x, SSL_load_client_CA_file(c->server.trust));
    return load_authorities(x, &c->server, err);
}

static SSL_CTX *new_context(const SSL_METHOD *m, const struct tls_conf *c, struct err *err)
{
    ERR_clear_error();
    SSL_CTX *x = SSL_CTX_new(m);
    if (x == NULL) {
        err_set(err, ENOMEM, "cannot initialise TLS: %s", tls_reason());
        return NULL;
    }
    /* Connections live long, so do not resume sessions, and release the buffers of idle connections. */
    SSL_CTX_set_mode(x, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_session_cache_mode(x, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(x, 0);
    SSL_CTX_set_options(x, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                               SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_dh_auto(x, 1);
    SSL_CTX_set_ciphersuites(x, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
    if (set_protocols(x, c->protocols, err) == 0 && set_ciphers(x, c->ciphers, err) == 0)
        return x;
    SSL_CTX_free(x);
    return NULL;
}

/* Selects the protocol in the TLS handshake (ALPN): gRPC clients require HTTP/2, and browsers prefer it. */
static int choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_len, const unsigned char *offered,
                           unsigned offered_len, void *arg)
{
    const char *speaks = SSL_get_app_data(ssl);
    struct str name = str_from(speaks ? speaks : "");
    for (unsigned i = 0; name.len && i < offered_len; i += 1 + offered[i])
        if (i + 1 + offered[i] <= offered_len && str_eq(name, str_make(offered + i + 1, offered[i]))) {
            *out = offered + i + 1;
            *out_len = offered[i];
            return SSL_TLSEXT_ERR_OK;
        }
    return SSL_TLSEXT_ERR_NOACK;
}

static SSL_CTX *server_context(const struct tls_conf *c, struct err *err)
{
    SSL_CTX *x = new_context(TLS_server_method(), c, err);
    struct cert own = {0};
    if (x == NULL)
        return NULL;
    SSL_CTX_set_alpn_select_cb(x, choose_protocol, NULL);
    int rc = ask_clients(x, c, err);
    if (rc == 0 && (is_set(c->server.cert) || is_set(c->server.key)))
        rc = use_certificate(x, &c->server, "server", err);
    else if (rc == 0 && cert_make(&own, &(struct cert_wish){.use = CERT_SERVER, .name = "crocket", .days = 3650}, err))
        rc = -1;
    if (own.certificate &&
        (SSL_CTX_use_certificate(x, own.certificate) != 1 || SSL_CTX_use_PrivateKey(x, own.key) != 1))
        rc = err_set(err, EINVAL, "cannot use a new certificate: %s", tls_reason());
    cert_free(&own);
    if (rc == 0)
        return x;
    SSL_CTX_free(x);
    return NULL;
}

static SSL_CTX *client_context(const struct tls_conf *c, struct err *err)
{
    bool check = tls_verifies_servers(c);
    SSL_CTX *x = new_context(TLS_client_method(), c, err);
    if (x == NULL)
        return NULL;
    SSL_CTX_set_verify(x, check ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, NULL);
    if (use_certificate(x, &c->client, "client", err) == 0 && (!check || load_authorities(x, &c->client, err) == 0))
        return x;
    SSL_CTX_free(x);
    return NULL;
}

/* ---- reading changed files ---- */

/* Returns whether the files have changed since the last look. */
static bool look_at_files(struct side *s, const struct tls_side *paths)
{
    return watched_changed(&s->files, (const char *const[WATCHED_FILES]){paths->cert, paths->key, paths->trust});
}

static void tell_expiry(const struct side *s, const char *path)
{
    const X509 *x = s->context ? SSL_CTX_get0_certificate(s->context) : NULL;
    int days = 0, seconds = 0;
    if (x == NULL || !is_set(path) || !ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(x)) ||
        days >= TLS_SOON_DAYS)
        return;
    if (days < 0 || seconds < 0)
        LOG(LOG_ERROR, "tls", "the certificate %s has expired: clients that check it are refused", path);
    else
        LOG(LOG_WARN, "tls", "the certificate %s expires in %d days; a new file is taken without a restart", path,
            days);
}

int64_t tls_until_ms(const X509 *x)
{
    int days = 0, seconds = 0;
    return x && ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(x))
               ? clock_wall_ms() + (days * INT64_C(86400) + seconds) * 1000
               : INT64_MAX;
}

bool tls_expires(bool server, struct tls_expiry *out)
{
    const struct side *s = server ? &all.server : &all.client;
    pthread_mutex_lock(&all.lock);
    const X509 *x = s->context ? SSL_CTX_get0_certificate(s->context) : NULL;
    *out = (struct tls_expiry){tls_until_ms(x), server ? all.conf.server.cert : all.conf.client.cert};
    pthread_mutex_unlock(&all.lock);
    return x && is_set(out->path);
}

/* Loads changed certificate files. Certificate and key are written one after the other, so new files are used only once
 * they match. */
static void look_for_new_files(struct side *s, const struct tls_conf *conf, bool server)
{
    const struct tls_side *paths = server ? &conf->server : &conf->client;
    struct err err;
    if (!look_at_files(s, paths))
        return;
    SSL_CTX *x = server ? server_context(conf, &err) : client_context(conf, &err), *old;
    if (x == NULL) {
        LOG(LOG_WARN, "tls", "keeping the old certificate: %s", err.text);
        return;
    }
    pthread_mutex_lock(&all.lock);
    old = s->context;
    s->context = x;
    pthread_mutex_unlock(&all.lock);
    SSL_CTX_free(old);
    LOG(LOG_INFO, "tls", "new connections %s use the new certificate %s", server ? "from clients" : "to others",
        paths->cert ? paths->cert : paths->trust);
    tell_expiry(s, paths->cert);
}

/* Returns whether there is a TLS context for this direction. Contexts that are not needed at the start are created on
 * first use. */
static bool is_used(const struct side *s)
{
    pthread_mutex_lock(&all.lock);
    bool used = s->context != NULL;
    pthread_mutex_unlock(&all.lock);
    return used;
}

static int64_t watch_files(void *arg)
{
    if (is_used(&all.server))
        look_for_new_files(&all.server, &all.conf, true);
    if (is_used(&all.client))
        look_for_new_files(&all.client, &all.conf, false);
    if (++all.looks % LOOKS_A_DAY == 0)
        tell_expiry(&all.server, all.conf.server.cert);
    return LOOK_MS;
}

/* ---- settings of the process ---- */

static int make_both(const struct tls_conf *c, struct side *server, struct side *client, struct err *err)
{
    bool has_certificate = is_set(c->server.cert) || is_set(c->server.key);
    if (!has_certificate && !c->test_mode && c->mode == TLS_ENFORCING)
        return err_set(err, EINVAL,
                       "tls.server.mode=enforcing needs a certificate: set tls.server.certPath and tls.server.keyPath");
    look_at_files(server, &c->server);
    look_at_files(client, &c->client);
    if (c->mode != TLS_DISABLED && (has_certificate || c->test_mode) &&
        (server->context = server_context(c, err)) == NULL)
        return -1;
    if (c->enable && (client->context = client_context(c, err)) == NULL) {
        SSL_CTX_free(server->context);
        return -1;
    }
    return 0;
}

int tls_try(const struct tls_conf *conf, struct err *err)
{
    struct side server = {0}, client = {0};
    if (make_both(conf, &server, &client, err))
        return -1;
    SSL_CTX_free(server.context);
    SSL_CTX_free(client.context);
    return 0;
}

int tls_use(const struct tls_conf *conf, struct err *err)
{
    struct side server = {0}, client = {0};
    struct tls_conf copy = {0};
    if (make_both(conf, &server, &client, err))
        return -1;
    if (conf_copy(&tls_conf_table, &copy, conf, err)) {
        SSL_CTX_free(server.context);
        SSL_CTX_free(client.context);
        return -1;
    }
    tls_end();
    all.conf = copy;
    all.server = server;
    all.client = client;
    return 0;
}

int tls_watch(struct err *err)
{
    tell_expiry(&all.server, all.conf.server.cert); /* before the thread can replace the context */
    repeater_init(&all.thread);
    return repeater_start(&all.thread, "tls-files", watch_files, NULL, err) ? -1 : 0;
}

void tls_end(void)
{
    if (all.thread.thread.running)
        repeater_free(&all.thread);
    SSL_CTX_free(all.server.context);
    SSL_CTX_free(all.client.context);
    authorities_free(&all.strangers);
    conf_free(&tls_conf_table, &all.conf);
    all.server = all.client = (struct side){0};
    all.conf = (struct tls_conf){.mode = TLS_PERMISSIVE, .test_mode = true, .replication = true};
}

/* ---- connections ---- */

SSL *tls_new_server(const char *speaks, struct err *err)
{
    SSL *s = NULL;
    pthread_mutex_lock(&all.lock);
    if (all.server.context == NULL && all.conf.test_mode)
        all.server.context = server_context(&all.conf, err);
    else if (all.server.context == NULL)
        err_set(err, ENOENT, "there is no certificate; set tls.server.certPath and tls.server.keyPath");
    if (all.server.context) {
        s = SSL_new(all.server.context);
        if (s == NULL)
            err_set(err, ENOMEM, "out of memory");
    }
    pthread_mutex_unlock(&all.lock);
    if (s) {
        SSL_set_app_data(s, (void *)(uintptr_t)speaks);
        SSL_set_accept_state(s);
    }
    return s;
}

static bool is_ip(const char *host)
{
    struct in6_addr ip;
    return inet_pton(AF_INET, host, &ip) == 1 || inet_pton(AF_INET6, host, &ip) == 1;
}

/* Requires that the certificate names the host. */
static bool check_host(SSL *s, const char *host)
{
    return is_ip(host) ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(s), host) : SSL_set1_host(s, host);
}

static bool expect_host(SSL *s, const char *host, bool check)
{
    char name[256];
    snprintf(name, sizeof name, "%s", host);
    if (!is_ip(host) && !SSL_set_tlsext_host_name(s, name))
        return false;
    return !check || check_host(s, host);
}

int tls_expect_public(SSL *s, const char *host, struct err *err)
{
    /* A bucket in one's own house often has a certificate of the cluster's authority. */
    const char *const own[] = {all.conf.public_trust, all.conf.client.trust};
    X509_STORE *authorities = authorities_take(&all.strangers, own, err);
    if (authorities == NULL)
        return -1;
    SSL_set_verify(s, SSL_VERIFY_PEER, NULL);
    bool ok = SSL_set1_verify_cert_store(s, authorities) && check_host(s, host);
    X509_STORE_free(authorities);
    return ok ? 0 : err_set(err, ENOMEM, "out of memory for the certificates of authorities");
}

/* Creates the TLS state of a connection with the settings of the process. *usable is true if they are valid: a failure
 * then means out of memory. */
static SSL *new_of_process(bool *usable, struct err *err)
{
    pthread_mutex_lock(&all.lock);
    if (all.client.context == NULL)
        all.client.context = client_context(&all.conf, err);
    *usable = all.client.context != NULL;
    SSL *s = *usable ? SSL_new(all.client.context) : NULL;
    pthread_mutex_unlock(&all.lock);
    return s;
}

/* Creates the TLS state of a connection with the settings of one client. Its certificates may have been replaced since
 * the last connection, so check the files first. */
static SSL *new_of_client(struct tls_client *c)
{
    look_for_new_files(&c->side, &c->conf, false);
    return SSL_new(c->side.context);
}

SSL *tls_new_client(struct tls_client *own, const char *host, struct err *err)
{
    bool usable = true;
    SSL *s = own ? new_of_client(own) : new_of_process(&usable, err);
    if (s && expect_host(s, host, tls_checks_name(own ? &own->conf : &all.conf, host))) {
        SSL_set_connect_state(s);
        return s;
    }
    if (usable)
        err_set(err, ENOMEM, "out of memory");
    SSL_free(s);
    return NULL;
}

struct tls_client *tls_client_new(const struct tls_conf *conf, struct err *err)
{
    struct tls_client *c = calloc(1, sizeof *c);
    if (c == NULL || conf_copy(&tls_conf_table, &c->conf, conf, err)) {
        free(c);
        err_set(err, ENOMEM, "out of memory for TLS");
        return NULL;
    }
    look_at_files(&c->side, &c->conf.client);
    c->side.context = client_context(&c->conf, err);
    if (c->side.context)
        return c;
    tls_client_free(c);
    return NULL;
}

void tls_client_free(struct tls_client *c)
{
    if (c == NULL)
        return;
    SSL_CTX_free(c->side.context);
    conf_free(&tls_conf_table, &c->conf);
    free(c);
}
