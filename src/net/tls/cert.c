/*
 * Creates certificates with OpenSSL. A new one gets a random serial number, its dates, subject, permitted uses and
 * hosts, and is signed last. Renewing replaces only serial number, dates and signature.
 *
 * If a step fails, the incomplete certificate is freed and err has OpenSSL's reason; cert_renew keeps the old one.
 */
#include "net/tls/cert.h"

#include "net/tls/tls_internal.h"
#include <arpa/inet.h>
#include <errno.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

enum { EARLY_SECONDS = 3600 }; /* certificates are valid from this long ago, as clocks differ */

void cert_free(struct cert *c)
{
    X509_free(c->certificate);
    EVP_PKEY_free(c->key);
    *c = (struct cert){0};
}

static bool add_extension(X509 *x, X509 *issuer, int what, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, x, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &context, what, value);
    bool good = e && X509_add_ext(x, e, -1);
    X509_EXTENSION_free(e);
    return good;
}

/* Adds the hosts one by one: in the text form of the extension, a comma in a name could add another name. */
static bool add_hosts(X509 *x, const struct cert_wish *w)
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    bool good = names != NULL;
    for (size_t i = 0; good && i < w->host_count; i++) {
        unsigned char ip[16];
        int size = inet_pton(AF_INET, w->hosts[i], ip) == 1 ? 4 : inet_pton(AF_INET6, w->hosts[i], ip) == 1 ? 16 : 0;
        ASN1_STRING *text = size ? ASN1_OCTET_STRING_new() : ASN1_IA5STRING_new();
        GENERAL_NAME *name = GENERAL_NAME_new();
        good = text && name && ASN1_STRING_set(text, size ? (void *)ip : (const void *)w->hosts[i], size ? size : -1) &&
               sk_GENERAL_NAME_push(names, name);
        if (good)
            GENERAL_NAME_set0_value(name, size ? GEN_IPADD : GEN_DNS, text);
        else
            GENERAL_NAME_free(name);
    }
    good = good && (w->host_count == 0 || X509_add1_ext_i2d(x, NID_subject_alt_name, names, 0, 0));
    GENERAL_NAMES_free(names);
    return good;
}

static bool set_time(X509 *x, int days)
{
    unsigned char serial[16];
    BIGNUM *number = RAND_bytes(serial, sizeof serial) == 1 ? BN_bin2bn(serial, sizeof serial - 1, NULL) : NULL;
    bool good = number && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(x)) &&
                X509_gmtime_adj(X509_getm_notBefore(x), -EARLY_SECONDS) &&
                X509_time_adj_ex(X509_getm_notAfter(x), days, 0, NULL);
    BN_free(number);
    return good;
}

static bool fill_certificate(struct cert *c, const struct cert_wish *w)
{
    X509 *x = c->certificate, *issuer = w->issuer ? w->issuer->certificate : x;
    bool authority = w->use == CERT_AUTHORITY;
    X509_NAME *subject = X509_get_subject_name(x);
    return X509_set_version(x, X509_VERSION_3) && set_time(x, w->days) && X509_set_pubkey(x, c->key) &&
           X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const unsigned char *)w->name, -1, -1, 0) &&
           X509_set_issuer_name(x, X509_get_subject_name(issuer)) &&
           add_extension(x, issuer, NID_basic_constraints,
                         authority ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE") &&
           add_extension(x, issuer, NID_key_usage,
                         authority ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature") &&
           (authority || add_extension(x, issuer, NID_ext_key_usage,
                                       w->use == CERT_SERVER ? "serverAuth,clientAuth" : "clientAuth")) &&
           add_extension(x, issuer, NID_subject_key_identifier, "hash") &&
           add_extension(x, issuer, NID_authority_key_identifier, "keyid") && add_hosts(x, w) &&
           X509_sign(x, w->issuer ? w->issuer->key : c->key, EVP_sha256());
}

int cert_make(struct cert *out, const struct cert_wish *wish, struct err *err)
{
    ERR_clear_error();
    *out = (struct cert){X509_new(), wish->key ? wish->key : EVP_EC_gen("P-256")};
    if (wish->key)
        EVP_PKEY_up_ref(wish->key);
    if (out->certificate && out->key && fill_certificate(out, wish))
        return 0;
    cert_free(out);
    return err_set(err, EINVAL, "cannot make a certificate for %s: %s", wish->name, tls_reason());
}

int cert_renew(struct cert *c, const struct cert *issuer, int days, struct err *err)
{
    ERR_clear_error();
    X509 *x = X509_dup(c->certificate);
    if (x == NULL || !set_time(x, days) || !X509_sign(x, issuer ? issuer->key : c->key, EVP_sha256())) {
        X509_free(x);
        return err_set(err, EINVAL, "cannot renew the certificate: %s", tls_reason());
    }
    X509_free(c->certificate);
    c->certificate = x;
    return 0;
}

int cert_days_left(const struct cert *c, char until[DATE_TEXT])
{
    struct tm t = {0};
    int days = 0, seconds = 0;
    const ASN1_TIME *end = X509_get0_notAfter(c->certificate);
    ASN1_TIME_to_tm(end, &t);
    date_text(until, (int64_t)timegm(&t) * 1000);
    ASN1_TIME_diff(&days, &seconds, NULL, end);
    return seconds < 0 ? days - 1 : days;
}

bool cert_is_from(const struct cert *c, const struct cert *issuer)
{
    return X509_check_issued(issuer->certificate, c->certificate) == X509_V_OK &&
           X509_verify(c->certificate, X509_get0_pubkey(issuer->certificate)) == 1;
}

/* OpenSSL calls it only for an encrypted key. It asks on the terminal. */
static int ask_password(char *to, int size, int writing, void *is_encrypted)
{
    *(bool *)is_encrypted = true;
    return PEM_def_callback(to, size, writing, NULL);
}

int cert_read(struct cert *out, const char *certificate_path, const char *key_path, struct err *err)
{
    ERR_clear_error();
    *out = (struct cert){0};
    BIO *c = BIO_new_file(certificate_path, "r"), *k = c ? BIO_new_file(key_path, "r") : NULL;
    const char *path = c ? key_path : certificate_path;
    bool is_encrypted = false;
    if (k) {
        out->certificate = PEM_read_bio_X509(c, NULL, NULL, NULL);
        path = out->certificate ? key_path : certificate_path;
        out->key = out->certificate ? PEM_read_bio_PrivateKey(k, NULL, ask_password, &is_encrypted) : NULL;
    }
    BIO_free(c);
    BIO_free(k);
    if (out->key && X509_check_private_key(out->certificate, out->key) == 1)
        return 0;
    bool lacks_password = is_encrypted && out->key == NULL;
    cert_free(out);
    if (lacks_password)
        return err_set(err, EINVAL, "the key %s is encrypted: run the command in a terminal, and type its password",
                       path);
    return err_set(err, EINVAL, "cannot use %s: %s", path, tls_reason());
}

static bool take_pem(BIO *b, struct buf *out)
{
    char *data;
    long n = BIO_get_mem_data(b, &data);
    buf_add(out, data, n > 0 ? (size_t)n : 0);
    BIO_free(b);
    return n > 0 && buf_ok(out);
}

int cert_write(const struct cert *c, struct buf *certificate, struct buf *key, struct err *err)
{
    BIO *to_certificate = BIO_new(BIO_s_mem()), *to_key = BIO_new(BIO_s_mem());
    bool good = to_certificate && to_key && PEM_write_bio_X509(to_certificate, c->certificate) &&
                PEM_write_bio_PKCS8PrivateKey(to_key, c->key, NULL, NULL, 0, NULL, NULL);
    good = take_pem(to_certificate, certificate) && good;
    good = take_pem(to_key, key) && good;
    return good ? 0 : err_set(err, ENOMEM, "out of memory for a certificate");
}
