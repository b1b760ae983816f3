#include "net/tls/names.h"

#include "net/tls/tls_internal.h"
#include <arpa/inet.h>
#include <errno.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <strings.h>

enum { HOST_TEXT = 256 };

static bool is_set(const char *text)
{
    return text && *text;
}

bool tls_verifies_servers(const struct tls_conf *c)
{
    return c->client.check == TLS_CHECK_YES || (c->client.check == TLS_CHECK_AUTO && is_set(c->client.trust));
}

static const char *without_brackets(struct str host, char out[HOST_TEXT])
{
    if (host.len >= 2 && host.ptr[0] == '[')
        host = str_make(host.ptr + 1, host.len - 2);
    snprintf(out, HOST_TEXT, "%.*s", (int)host.len, host.len ? host.ptr : "");
    return out;
}

bool tls_host_is_loopback(struct str given)
{
    char text[HOST_TEXT];
    const char *host = without_brackets(given, text);
    struct in_addr four;
    struct in6_addr six;
    if (inet_pton(AF_INET, host, &four) == 1)
        return ntohl(four.s_addr) >> 24 == 127;
    if (inet_pton(AF_INET6, host, &six) == 1)
        return IN6_IS_ADDR_LOOPBACK(&six);
    return strcasecmp(host, "localhost") == 0;
}

bool tls_checks_name(const struct tls_conf *c, const char *host)
{
    if (c->check_host != TLS_CHECK_AUTO)
        return c->check_host == TLS_CHECK_YES;
    /* The roles of a server reach each other over loopback, and so do the probes that run with its settings. Public
     * authorities do not put such addresses into a certificate. */
    return !(is_set(c->server.cert) && tls_host_is_loopback(str_from(host)));
}

bool tls_certificate_names(X509 *x, struct str host)
{
    char text[HOST_TEXT];
    const char *name = without_brackets(host, text);
    int found = X509_check_ip_asc(x, name, 0);
    return (found == -2 ? X509_check_host(x, name, 0, 0, NULL) : found) == 1; /* -2: it is no address */
}

bool tls_certificate_is_generated(X509 *x)
{
    /* Crocket's own name, and those of Netty's versions. */
    static const char names[] = "crocket,localhost,example.com";
    char name[HOST_TEXT] = "";
    const X509_NAME *subject = X509_get_subject_name(x);
    int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    const ASN1_STRING *text = at < 0 ? NULL : X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    if (text)
        snprintf(name, sizeof name, "%.*s", ASN1_STRING_length(text), (const char *)ASN1_STRING_get0_data(text));
    return X509_NAME_cmp(subject, X509_get_issuer_name(x)) == 0 && str_has_item(STR_LIT(names), ',', str_from(name));
}

int tls_check_own_name(const struct tls_conf *c, struct str host, const char *source, struct err *err)
{
    if (!c->enable || !tls_verifies_servers(c) || c->check_host == TLS_CHECK_NO || !is_set(c->server.cert) ||
        c->mode == TLS_DISABLED)
        return 0;
    BIO *b = BIO_new_file(c->server.cert, "r");
    X509 *x = b ? PEM_read_bio_X509(b, NULL, NULL, NULL) : NULL;
    BIO_free(b);
    if (x == NULL)
        return err_set(err, EINVAL, "cannot use the certificate %s: %s", c->server.cert, tls_reason());
    bool names = tls_certificate_names(x, host);
    X509_free(x);
    if (names)
        return 0;
    return err_set(
        err, EINVAL,
        "the certificate %s does not name %.*s (%s), so servers and clients would refuse it: create it again "
        "with all of its hosts (crocket cert server), or set tls.client.checkHost=false on all of them",
        c->server.cert, STR_ARG(host), source);
}
