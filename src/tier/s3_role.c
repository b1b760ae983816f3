/*
 * Three sources have the keys of a role, tried in the order of the clouds' own SDKs:
 * - a pod exchanges the token of its service account for keys at the cloud's token service (STS);
 * - a container on AWS is told by its environment which address has them;
 * - a virtual machine queries the metadata server, first for the name of its role.
 *
 * The environment chooses one source. If that fails, the next is not tried: it would have another role.
 */
#include "tier/s3_role.h"

#include "base/arena.h"
#include "base/json/json.h"
#include "base/secret_text.h"
#include "base/time_read.h"
#include "os/clock.h"
#include "os/fs.h"
#include "tier/s3_sign.h"
#include "tier/s3_xml.h"
#include "wire/http/client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { RESPONSE_MS = 5000, FILE_MAX = 64 * 1024, CODE_MAX = 80 };

/* What a pod's environment says about its role. */
struct pod {
    struct str token, role, provider;
};

struct sts_request {
    const char *method;
    struct buf url, headers, body;
};

struct cloud {
    const char *name;
    const char *endpoint, *path;           /* of the metadata server */
    const char *token;                     /* header for its session token, which is fetched with PUT; NULL: none */
    const char *access, *secret, *session; /* members of responses */
    const char *token_variable, *role_variable, *provider_variable; /* of a pod's environment; the last may be NULL */
    void (*sts_url)(const struct s3_keys_conf *conf, struct buf *out);
    void (*sts_request)(const struct pod *pod, struct sts_request *r);
};

struct role_source {
    const struct cloud *cloud;
    const struct s3_keys_conf *conf;
};

/* Returns a variable of the environment, or NULL if it is unset or empty. */
static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value && *value ? value : NULL;
}

/* ---- the token services ---- */

static void add_url(struct buf *out, const char *endpoint)
{
    struct str text = str_trim(str_from(endpoint));
    text.len -= str_ends(text, STR_LIT("/"));
    buf_printf(out, "%s%.*s", strstr(endpoint, "://") ? "" : "https://", STR_ARG(text));
}

static void add_parameter(struct buf *out, const char *name, struct str value)
{
    buf_printf(out, "&%s=", name);
    s3_escape(out, value, true);
}

static void aws_url(const struct s3_keys_conf *conf, struct buf *out)
{
    const char *given = variable("AWS_ENDPOINT_URL_STS"), *region = variable("AWS_REGION");
    region = region ? region : conf->region;
    if (given)
        add_url(out, given);
    else
        buf_printf(out, "https://sts.%s.amazonaws.com%s", region, strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
}

static void aws_request(const struct pod *pod, struct sts_request *r)
{
    r->method = "GET";
    buf_add_lit(&r->url, "/?Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=crocket");
    add_parameter(&r->url, "RoleArn", pod->role);
    add_parameter(&r->url, "WebIdentityToken", pod->token);
}

static void alibaba_url(const struct s3_keys_conf *conf, struct buf *out)
{
    const char *given = variable("ALIBABA_CLOUD_STS_ENDPOINT"), *region = variable("ALIBABA_CLOUD_STS_REGION"),
               *vpc = variable("ALIBABA_CLOUD_VPC_ENDPOINT_ENABLED");
    if (given)
        add_url(out, given);
    else if (region)
        buf_printf(out, "https://sts%s.%s.aliyuncs.com", vpc && strcasecmp(vpc, "true") == 0 ? "-vpc" : "", region);
    else
        buf_add_lit(out, "https://sts.aliyuncs.com");
}

static void alibaba_request(const struct pod *pod, struct sts_request *r)
{
    char now[32];
    struct tm utc;
    strftime(now, sizeof now, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&(time_t){clock_wall_ms() / 1000}, &utc));
    r->method = "POST";
    buf_add_lit(&r->url, "/?Action=AssumeRoleWithOIDC&Version=2015-04-01&Format=JSON");
    add_parameter(&r->url, "Timestamp", str_from(now));
    buf_add_lit(&r->headers, "Content-Type: application/x-www-form-urlencoded\r\n");
    buf_add_lit(&r->body, "RoleSessionName=crocket");
    add_parameter(&r->body, "RoleArn", pod->role);
    add_parameter(&r->body, "OIDCProviderArn", pod->provider);
    add_parameter(&r->body, "OIDCToken", pod->token);
}

static void tencent_url(const struct s3_keys_conf *conf, struct buf *out)
{
    buf_add_lit(out, "https://sts.tencentcloudapi.com");
}

static void tencent_request(const struct pod *pod, struct sts_request *r)
{
    const char *region = variable("TKE_REGION");
    struct jw w = jw_to(&r->body);
    r->method = "POST";
    buf_printf(&r->headers,
               "Content-Type: application/json\r\nAuthorization: SKIP\r\nX-TC-Action: AssumeRoleWithWebIdentity\r\n"
               "X-TC-Version: 2018-08-13\r\nX-TC-Timestamp: %lld\r\n",
               (long long)clock_wall_ms() / 1000);
    if (region)
        buf_printf(&r->headers, "X-TC-Region: %s\r\n", region);
    jw_object(&w, JW("ProviderId", pod->provider), JW("WebIdentityToken", pod->token), JW("RoleArn", pod->role),
              JW("RoleSessionName", "crocket"));
}

static const struct cloud clouds[] = {
    {"aws", "http://169.254.169.254", "/latest/meta-data/iam/security-credentials/", "X-aws-ec2-metadata-token",
     "AccessKeyId", "SecretAccessKey", "Token", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN", NULL, aws_url,
     aws_request},
    {"alibaba", "http://100.100.100.200", "/latest/meta-data/ram/security-credentials/", "X-aliyun-ecs-metadata-token",
     "AccessKeyId", "AccessKeySecret", "SecurityToken", "ALIBABA_CLOUD_OIDC_TOKEN_FILE", "ALIBABA_CLOUD_ROLE_ARN",
     "ALIBABA_CLOUD_OIDC_PROVIDER_ARN", alibaba_url, alibaba_request},
    {"tencent", "http://metadata.tencentyun.com", "/latest/meta-data/cam/security-credentials/", NULL, "TmpSecretId",
     "TmpSecretKey", "Token", "TKE_WEB_IDENTITY_TOKEN_FILE", "TKE_ROLE_ARN", "TKE_PROVIDER_ID", tencent_url,
     tencent_request},
};

const struct cloud *s3_role_cloud(const char *name, struct err *err)
{
    for (size_t i = 0; i < sizeof clouds / sizeof clouds[0]; i++)
        if (strcmp(name, clouds[i].name) == 0)
            return &clouds[i];
    err_fill(err, EINVAL, "objectStoreRole=%s: there are aws, alibaba and tencent", name);
    return NULL;
}

void s3_role_sts_url(const struct cloud *cloud, const struct s3_keys_conf *conf, struct buf *out)
{
    if (conf->sts_endpoint)
        add_url(out, conf->sts_endpoint);
    else
        cloud->sts_url(conf, out);
}

/* ---- responses ---- */

/* Returns the object that has the results. Tencent's STS wraps them in "Response". */
static const struct json *unwrapped(const struct json *all)
{
    const struct json *inner = json_get(all, "Response");
    return inner ? inner : all;
}

/* Copies the error code of a response in XML or JSON; empty: none. Its message may repeat the token, so it is not used. */
static void read_code(struct str text, char out[CODE_MAX])
{
    struct arena arena = {0};
    const struct json *all = json_parse(&arena, text, &(struct err){0});
    const struct json *error = all ? json_get(unwrapped(all), "Error") : NULL;
    struct str code = all ? json_str(error ? error : all, "Code") : s3_xml_text(text, "Code");
    snprintf(out, CODE_MAX, "%.*s", STR_ARG(code));
    out[strspn(out, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._")] = '\0';
    arena_free(&arena);
}

/* Returns the time of a text, or 0. */
static int64_t time_of(struct str text)
{
    int64_t ms;
    return time_read(text, &ms) ? ms : 0;
}

static int take(struct s3_key_pair *out, struct str access, struct str secret, struct str token, int64_t until_ms,
                struct err *err)
{
    if (access.len == 0 || access.len >= S3_KEY_MAX || secret.len == 0 || secret.len >= S3_KEY_MAX ||
        token.len >= S3_TOKEN_MAX)
        return err_set(err, EPROTO, "the response has no keys");
    snprintf(out->access, sizeof out->access, "%.*s", STR_ARG(access));
    snprintf(out->secret, sizeof out->secret, "%.*s", STR_ARG(secret));
    snprintf(out->token, sizeof out->token, "%.*s", STR_ARG(token));
    out->until_ms = until_ms;
    return until_ms > 0 ? 0 : err_set(err, EPROTO, "the response does not say when the keys expire");
}

static int take_json(const struct cloud *c, struct str text, struct s3_key_pair *out, struct err *err)
{
    struct arena arena = {0};
    const struct json *all = json_parse(&arena, text, err);
    int rc = -1;
    if (all) {
        const struct json *top = unwrapped(all), *inner = json_get(top, "Credentials"), *keys = inner ? inner : top;
        int64_t until_ms = time_of(json_str(keys, "Expiration")), seconds = json_i64(top, "ExpiredTime", 0);
        if (until_ms == 0 && seconds > 0 && seconds < INT64_MAX / 1000)
            until_ms = seconds * 1000;
        rc = take(out, json_str(keys, c->access), json_str(keys, c->secret), json_str(keys, c->session), until_ms, err);
    }
    arena_free(&arena);
    return rc;
}

static int take_xml(struct str xml, struct s3_key_pair *out, struct err *err)
{
    return take(out, s3_xml_text(xml, "AccessKeyId"), s3_xml_text(xml, "SecretAccessKey"),
                s3_xml_text(xml, "SessionToken"), time_of(s3_xml_text(xml, "Expiration")), err);
}

/* ---- one request ---- */

/* Sends a request to a URL. Returns the body of a successful response in out, which the caller frees. */
static int request(const struct role_source *k, const char *url, struct http_call call, const struct http_proxy *proxy,
                   struct buf *out, struct err *err)
{
    char host[256], code[CODE_MAX];
    bool tls = strncmp(url, "https://", 8) == 0;
    const char *at = strstr(url, "://"), *path = at ? strchr(at + 3, '/') : NULL;
    if (at == NULL)
        return err_set(err, EINVAL, "%s is no URL", url);
    size_t len = path ? (size_t)(path - at) - 3 : strlen(at + 3);
    snprintf(host, sizeof host, "%.*s", (int)len, at + 3);
    struct http_client *c = http_client_new(host, tls, k->conf->given_up);
    if (c == NULL)
        return err_set(err, ENOMEM, "out of memory for a request to %s", host);
    struct http_result r;
    call.target = str_from(path ? path : "/");
    call.silence_ms = RESPONSE_MS;
    http_client_use_proxy(c, proxy);
    int rc = http_do(c, &call, &r, err);
    http_client_free(c);
    if (rc == 0 && r.status != 200) {
        read_code(buf_str(&r.text), code);
        rc = err_set(err, EACCES, "%s responds with HTTP status %d%s%s", host, r.status, *code ? ", " : "", code);
    }
    if (rc == 0)
        *out = r.text;
    else
        buf_free(&r.text);
    return rc;
}

/* Sends a request to a metadata server. Only this machine reaches it, so the proxy is not used. */
static int get(const struct role_source *k, const char *method, const char *url, struct str headers, struct buf *out,
               struct err *err)
{
    return request(k, url, (struct http_call){.method = method, .headers = headers}, NULL, out, err);
}

/* ---- the sources ---- */

/* Reads a file with a token, which its owner replaces from time to time. */
static int read_token(const char *path, struct buf *out, struct err *err)
{
    char *text = NULL;
    size_t len;
    int r = fs_load(fs_real(), path, FILE_MAX, &text, &len);
    if (r)
        return err_sys(err, -r, "cannot read the token in %s", path);
    struct str token;
    if ((r = secret_text(str_make(text, len), path, &token, err)) == 0)
        buf_add_str(out, token);
    free(text);
    return r;
}

/* Reads the keys from a response of STS with status 200, which at Tencent may be a refusal. */
static int take_sts(const struct cloud *c, struct str text, struct s3_key_pair *out, struct err *err)
{
    char code[CODE_MAX];
    if ((str_starts(str_trim(text), STR_LIT("<")) ? take_xml(text, out, err) : take_json(c, text, out, err)) == 0)
        return 0;
    read_code(text, code);
    return *code ? err_set(err, EACCES, "STS responds with %s", code) : -1;
}

static int exchange_token(const struct role_source *k, const struct pod *pod, struct s3_key_pair *out, struct err *err)
{
    struct sts_request r = {0};
    struct buf text = {0};
    struct err why;
    s3_role_sts_url(k->cloud, k->conf, &r.url);
    k->cloud->sts_request(pod, &r);
    buf_add_byte(&r.url, '\0');
    const struct http_call call = {.method = r.method, .headers = buf_str(&r.headers), .body = buf_str(&r.body)};
    int rc = buf_ok(&r.url) && buf_ok(&r.headers) && buf_ok(&r.body)
                 ? request(k, (char *)r.url.data, call, k->conf->proxy, &text, &why)
                 : err_set(&why, ENOMEM, "out of memory for a request");
    if (rc == 0)
        rc = take_sts(k->cloud, buf_str(&text), out, &why);
    if (rc)
        err_fill(err, why.code, "%s%s", why.text,
                 why.code == EACCES ? "; check that the role trusts the service account of this pod" : "");
    buf_free(&r.url);
    buf_free(&r.headers);
    buf_free(&r.body);
    buf_free(&text);
    return rc;
}

static int ask_sts(const struct role_source *k, struct s3_key_pair *out, struct err *err)
{
    const struct cloud *c = k->cloud;
    const char *provider = c->provider_variable ? variable(c->provider_variable) : "";
    struct buf token = {0};
    if (provider == NULL)
        return err_set(err, EINVAL, "the environment has %s, but lacks %s", c->token_variable, c->provider_variable);
    int rc = read_token(variable(c->token_variable), &token, err);
    if (rc == 0)
        rc = exchange_token(k, &(struct pod){buf_str(&token), str_from(variable(c->role_variable)), str_from(provider)},
                            out, err);
    buf_free(&token);
    return rc;
}

static int ask_container(const struct role_source *k, struct s3_key_pair *out, struct err *err)
{
    const char *url = getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
               *file = getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
               *token = getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    struct buf header = {0}, text = {0};
    char whole[300];
    int rc = 0;
    if (url == NULL) {
        snprintf(whole, sizeof whole, "http://169.254.170.2%s", getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"));
        url = whole;
    }
    if (file || token) {
        struct str given;
        buf_add_lit(&header, "Authorization: ");
        if (file)
            rc = read_token(file, &header, err);
        else if ((rc = secret_text(str_from(token), "the variable AWS_CONTAINER_AUTHORIZATION_TOKEN", &given, err)) ==
                 0)
            buf_add_str(&header, given);
        buf_add_lit(&header, "\r\n");
    }
    if (rc == 0 && (rc = get(k, "GET", url, buf_str(&header), &text, err)) == 0)
        rc = take_json(k->cloud, buf_str(&text), out, err);
    buf_free(&header);
    buf_free(&text);
    return rc;
}

static int ask_machine(const struct role_source *k, struct s3_key_pair *out, struct err *err)
{
    const struct cloud *c = k->cloud;
    const char *endpoint = k->conf->role_endpoint ? k->conf->role_endpoint : c->endpoint;
    struct buf header = {0}, name = {0}, text = {0};
    char url[600];
    if (c->token) {
        buf_printf(&header, "%s-ttl-seconds: 300\r\n", c->token);
        snprintf(url, sizeof url, "%s/latest/api/token", endpoint);
        struct err none; /* machines with the older way need no token */
        bool any = get(k, "PUT", url, buf_str(&header), &text, &none) == 0;
        buf_clear(&header);
        if (any)
            buf_printf(&header, "%s: %.*s\r\n", c->token, STR_ARG(buf_str(&text)));
        buf_free(&text);
    }
    snprintf(url, sizeof url, "%s%s", endpoint, c->path);
    int rc = get(k, "GET", url, buf_str(&header), &name, err);
    struct str role = str_trim(buf_str(&name));
    if (rc == 0 && role.len == 0)
        rc = err_set(err, EACCES, "this machine has no role: give it one that may use the bucket");
    snprintf(url, sizeof url, "%s%s%.*s", endpoint, c->path, STR_ARG(role));
    if (rc == 0 && (rc = get(k, "GET", url, buf_str(&header), &text, err)) == 0)
        rc = take_json(c, buf_str(&text), out, err);
    buf_free(&header);
    buf_free(&name);
    buf_free(&text);
    return rc;
}

int s3_role_fetch(const struct cloud *cloud, const struct s3_keys_conf *conf, struct s3_key_pair *out, struct err *err)
{
    struct err why;
    bool machine = conf->role_endpoint && !conf->sts_endpoint; /* the operator has chosen the metadata server */
    int (*source)(const struct role_source *, struct s3_key_pair *, struct err *) = ask_machine;
    if (!machine && variable(cloud->role_variable) && variable(cloud->token_variable))
        source = ask_sts;
    else if (!conf->role_endpoint && cloud == &clouds[0] &&
             (getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") || getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")))
        source = ask_container;
    if (source(&(struct role_source){cloud, conf}, out, &why) == 0)
        return 0;
    return err_set(err, EACCES, "no keys for the bucket from the role (objectStoreRole=%s): %s", cloud->name, why.text);
}
