/*
 * Reads the TLS settings. Later sources override earlier ones: defaults, -Dtls. options in JAVA_OPT, the file that
 * tls.config.file names, and once more the two -Dtls. options that decide whether TLS is used.
 *
 * All mistakes have the code ENOTSUP: a server's configuration file skips lines with other bad values, but a bad TLS
 * setting has to fail the start.
 */
#include "net/tls/tls_conf.h"

#include "base/conf/properties.h"
#include "base/log.h"
#include "net/tls/tls_internal.h"
#include "os/fs.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DEFAULT_FILE "/etc/rocketmq/tls.properties"

enum { FILE_MAX = 1 << 20 };

static const char *const modes[] = {
    [TLS_DISABLED] = "disabled", [TLS_PERMISSIVE] = "permissive", [TLS_ENFORCING] = "enforcing", NULL};
static const char *const client_auths[] = {
    [TLS_CLIENT_NONE] = "none", [TLS_CLIENT_OPTIONAL] = "optional", [TLS_CLIENT_REQUIRE] = "require", NULL};
static const char *const checks[] = {
    [TLS_CHECK_AUTO] = "auto", [TLS_CHECK_YES] = "true", [TLS_CHECK_NO] = "false", NULL};

#define ROW(key, member, text)                                                                                         \
    .name = (key), .offset = offsetof(struct tls_conf, member), .when = CONF_AT_RESTART, .subject = ABOUT_TLS,         \
    .doc = (text)
#define SWITCH(key, member, value, text)                                                                               \
    {                                                                                                                  \
        ROW(key, member, text), .type = CONF_BOOL, .def = (value)                                                      \
    }
#define WORD(key, member, value, words_, text)                                                                         \
    {                                                                                                                  \
        ROW(key, member, text), .type = CONF_ENUM, .def = (value), .words = words_                                     \
    }
#define TEXT(key, member, value, text)                                                                                 \
    {                                                                                                                  \
        ROW(key, member, text), .type = CONF_STR, .def_text = (value)                                                  \
    }
#define SECRET(key, member, text)                                                                                      \
    {                                                                                                                  \
        ROW(key, member, text), .type = CONF_STR, .secret = true                                                       \
    }

static const struct conf_key keys[] = {
    WORD("tls.server.mode", mode, TLS_PERMISSIVE, modes,
         "Which connections the server accepts. permissive: TLS and plain connections. enforcing: only TLS. disabled: "
         "only plain connections."),
    SWITCH("tls.enable", enable, false, "Use TLS for outgoing connections."),
    SWITCH(
        "tls.replication.enable", replication, true,
        "Apply tls.server.mode and tls.enable to replication too. false: replicate without TLS, as Apache RocketMQ's "
        "brokers do. Crocket only."),
    SWITCH("tls.test.mode.enable", test_mode, true,
           "A server without a certificate creates its own at the first TLS connection. false: the server needs "
           "tls.server.certPath."),
    TEXT("tls.server.certPath", server.cert, NULL,
         "File with the server's certificate (PEM), followed by the certificates of intermediate authorities."),
    TEXT("tls.server.keyPath", server.key, NULL, "File with the private key of tls.server.certPath (PEM)."),
    SECRET("tls.server.keyPassword", server.password, "Password of tls.server.keyPath, if it is encrypted."),
    TEXT("tls.server.trustCertPath", server.trust, NULL,
         "File with the certificates of the authorities whose clients may connect (PEM)."),
    WORD("tls.server.need.client.auth", client_auth, TLS_CLIENT_NONE, client_auths,
         "Ask clients for a certificate: none, optional, or require, which refuses clients without one."),
    WORD("tls.server.authClient", server.check, TLS_CHECK_AUTO, checks,
         "Check the certificates of clients. auto: only if tls.server.trustCertPath is set. With true and without that "
         "file, the system's authorities are trusted."),
    TEXT("tls.client.certPath", client.cert, NULL,
         "File with the certificate to show to servers that ask for one (PEM)."),
    TEXT("tls.client.keyPath", client.key, NULL, "File with the private key of tls.client.certPath (PEM)."),
    SECRET("tls.client.keyPassword", client.password, "Password of tls.client.keyPath, if it is encrypted."),
    TEXT("tls.client.trustCertPath", client.trust, NULL,
         "File with the certificates of the authorities whose servers are trusted (PEM)."),
    WORD("tls.client.authServer", client.check, TLS_CHECK_AUTO, checks,
         "Check the certificates of servers. auto: only if tls.client.trustCertPath is set."),
    WORD(
        "tls.client.checkHost", check_host, TLS_CHECK_AUTO, checks,
        "Require that a server's certificate, if it is checked, names the host or address that was connected to. auto: "
        "yes, except on loopback connections that use the TLS settings of a server. Crocket only."),
    TEXT("tls.public.trustCertPath", public_trust, NULL,
         "File with the authorities (PEM) of servers outside the cluster: buckets and collectors of metrics. The "
         "system's authorities and tls.client.trustCertPath are trusted too. Crocket only."),
    TEXT("tls.protocols", protocols, NULL, "Versions to allow: TLSv1.2,TLSv1.3. Older versions are never used."),
    TEXT("tls.ciphers", ciphers, NULL, "Cipher suites, separated by commas, by Java's or OpenSSL's names."),
    TEXT(
        "tls.config.file", file, DEFAULT_FILE,
        "File with TLS settings. A file that you name must exist. Servers and commands also read the default file if it "
        "exists; Crocket's clients do not."),
};

const struct conf_table tls_conf_table = {"TLS", keys, sizeof keys / sizeof keys[0]};

static int read_file(struct tls_conf *c, const char *path, struct err *err);

static bool ends_with(struct str s, struct str end)
{
    return s.len >= end.len && str_eq(str_skip(s, s.len - end.len), end);
}

int tls_conf_set(struct tls_conf *c, struct str key, struct str value, struct err *err)
{
    const struct conf_key *k = conf_find(&tls_conf_table, key);
    struct err why;
    /* Published examples have the value "required". Java does not know it and requests no certificate, but the intent
     * is clear. */
    if (str_eqz(key, "tls.server.need.client.auth") && str_ieq(value, STR_LIT("required"))) {
        LOG(LOG_WARN, "tls", "tls.server.need.client.auth=required means require here: clients need a certificate");
        value = STR_LIT("require");
    }
    if (conf_set(&tls_conf_table, c, key, value, &why))
        return err_set(err, ENOTSUP, "%s", why.text);
    const char *path = k->type == CONF_STR ? *(char **)((char *)c + k->offset) : NULL;
    if (path == NULL || *path == '\0')
        return 0;
    if (str_eqz(key, "tls.config.file"))
        return read_file(c, path, err);
    if (ends_with(key, STR_LIT("Path")) && tls_try_file(path, !ends_with(key, STR_LIT("keyPath")), &why))
        return err_set(err, ENOTSUP, "%s: %s", k->name, why.text);
    return 0;
}

/* ---- the file tls.properties ---- */

/* The paths in a folder of certificates are wrong after it has been moved. So a file that is missing is looked for beside the
 * settings. */
static struct str path_or_beside(struct arena *a, const char *settings, struct str value)
{
    const char *path = arena_strz(a, value), *slash = strrchr(settings, '/');
    if (path == NULL || *path == '\0' || access(path, F_OK) == 0 || errno != ENOENT)
        return value;
    const char *name = strrchr(path, '/');
    const char *beside =
        arena_printf(a, "%.*s%s", slash ? (int)(slash + 1 - settings) : 0, settings, name ? name + 1 : path);
    return beside && access(beside, F_OK) == 0 ? str_from(beside) : value;
}

static int take_file(struct tls_conf *c, const char *path, struct str text, struct err *err)
{
    struct arena arena = {0};
    struct properties p;
    struct err why;
    int rc = properties_parse(&arena, text, &p, &why);
    if (rc)
        err_set(err, ENOTSUP, "%s: %s", path, why.text);
    for (size_t i = 0; rc == 0 && i < p.count; i++) {
        struct str key = str_trim(p.items[i].key);
        if (!str_starts(key, STR_LIT("tls.")) || str_eqz(key, "tls.config.file"))
            continue;
        struct str value = str_trim(p.items[i].value);
        if (str_starts(key, STR_LIT("tls.client.")) && str_ends(key, STR_LIT("Path")))
            value = path_or_beside(&arena, path, value);
        rc = tls_conf_set(c, key, value, &why);
        if (rc)
            err_set(err, ENOTSUP, "%s, line %zu: %s", path, p.items[i].line, why.text);
    }
    arena_free(&arena);
    return rc;
}

static int read_file(struct tls_conf *c, const char *path, struct err *err)
{
    char *text = NULL;
    size_t len = 0;
    int rc = fs_load(fs_real(), path, FILE_MAX, &text, &len);
    if (rc == -ENOENT && strcmp(path, DEFAULT_FILE) == 0)
        return 0;
    if (rc) {
        err_sys(err, -rc, "cannot read the TLS settings in %s", path);
        if (err)
            err->code = ENOTSUP;
        return -1;
    }
    rc = take_file(c, path, str_make(text, len), err);
    free(text);
    return rc;
}

/* ---- JAVA_OPT ---- */

/* Reads words of the form -Dtls.KEY=VALUE. only_switches: read only the two options that decide whether there is
 * TLS. */
static int take_java_options(struct tls_conf *c, const char *variable, bool only_switches, struct err *err)
{
    struct str rest = str_from(getenv(variable)), word;
    struct err why;
    while (!str_is_null(word = str_word(&rest))) {
        ptrdiff_t equals = str_find(word, STR_LIT("="));
        if (!str_starts(word, STR_LIT("-Dtls.")) || equals < 0)
            continue;
        struct str key = str_make(word.ptr + 2, (size_t)equals - 2), value = str_skip(word, (size_t)equals + 1);
        bool is_switch = str_eqz(key, "tls.enable") || str_eqz(key, "tls.server.mode");
        if (only_switches && !is_switch)
            continue;
        if (tls_conf_set(c, key, value, &why))
            return err_set(err, ENOTSUP, "the environment variable %s has %.*s: %s", variable, STR_ARG(word), why.text);
    }
    return 0;
}

static int take_environment(struct tls_conf *c, bool only_switches, struct err *err)
{
    return take_java_options(c, "JAVA_OPT", only_switches, err) ||
                   take_java_options(c, "JAVA_OPT_EXT", only_switches, err)
               ? -1
               : 0;
}

int tls_conf_load(struct tls_conf *c, struct err *err)
{
    return conf_defaults(&tls_conf_table, c, err) || take_environment(c, false, err) || read_file(c, c->file, err) ||
                   take_environment(c, true, err)
               ? -1
               : 0;
}

int tls_conf_load_tool(struct tls_conf *c, bool wanted, const char *file, struct err *err)
{
    if (conf_defaults(&tls_conf_table, c, err) || take_environment(c, true, err))
        return -1;
    wanted |= c->enable || file;
    if (!wanted)
        return 0;
    conf_free(&tls_conf_table, c);
    if (tls_conf_load(c, err) || (file && read_file(c, file, err)))
        return -1;
    c->enable = true;
    return 0;
}
