/* The client for S3 with answers that are split, chunked, wrong, late or cut off. The server says what a row has, one connection at a time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "os/thread.h"
#include "tier/bucket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct row {
    const char *answer;
    bool closes; /* after the answer */
};

struct server {
    const struct row *rows;
    int count, at; /* answered so far */
    int listener;
    char endpoint[64];
    struct buf asked; /* a line for each request */
    struct thread thread;
    struct bucket *bucket;
    atomic_bool given_up;
};

/* Reads a request; false: the connection has ended. */
static bool take_request(struct server *s, int fd)
{
    char in[4096];
    size_t n = 0;
    while (n < sizeof in - 1) {
        ssize_t got = recv(fd, in + n, 1, 0);
        if (got <= 0)
            return false;
        n++;
        in[n] = '\0';
        if (n >= 4 && strcmp(in + n - 4, "\r\n\r\n") == 0)
            break;
    }
    const char *length = strstr(in, "Content-Length: ");
    for (long left = length ? atol(length + 16) : 0; left > 0; left--)
        if (recv(fd, in + n, 1, 0) != 1)
            return false;
    buf_printf(&s->asked, "%.*s\n", (int)strcspn(in, "\r"), in);
    return true;
}

static void serve(void *arg)
{
    struct server *s = arg;
    while (s->at < s->count) {
        int fd = accept(s->listener, NULL, NULL);
        if (fd < 0)
            return;
        while (s->at < s->count && take_request(s, fd)) {
            const struct row *r = &s->rows[s->at++];
            /* In two pieces, since heads and chunks may end anywhere. */
            size_t n = strlen(r->answer), half = n / 2;
            (void)!send(fd, r->answer, half, MSG_NOSIGNAL);
            thread_sleep_ms(2);
            (void)!send(fd, r->answer + half, n - half, MSG_NOSIGNAL);
            if (r->closes)
                break;
        }
        close(fd);
    }
}

static void begin(struct server *s, const struct row *rows, int count)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    struct err err = {0};
    memset(s, 0, sizeof *s);
    s->rows = rows;
    s->count = count;
    s->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(s->listener, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(s->listener, 8), 0);
    getsockname(s->listener, (struct sockaddr *)&at, &len);
    snprintf(s->endpoint, sizeof s->endpoint, "http://127.0.0.1:%d/", ntohs(at.sin_port));
    const struct bucket_s3 conf = {s->endpoint, "messages", "r", "the-key", "the-secret", .given_up = &s->given_up};
    s->bucket = bucket_s3(&conf, &err);
    if (s->bucket == NULL)
        fail_msg("%s", err.text);
    assert_int_equal(thread_start(&s->thread, "s3", serve, s), 0);
}

static void end(struct server *s)
{
    bucket_free(s->bucket);
    shutdown(s->listener, SHUT_RDWR);
    thread_join(&s->thread);
    close(s->listener);
    buf_free(&s->asked);
}

#define OK(length) "HTTP/1.1 200 OK\r\nContent-Length: " length "\r\n\r\n"

static void note_name(void *arg, struct str name, int64_t size)
{
    buf_printf(arg, "%.*s=%lld ", STR_ARG(name), (long long)size);
}

static void long_lists_come_in_pages_and_chunks(void **state)
{
    static const struct row rows[] = {
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
         "58\r\n<L><IsTruncated>true</IsTruncated><NextContinuationToken>a/b</NextContinuationToken><Con\r\n"
         "4d\r\ntents><Key>C/b&amp;c/log/1</Key><Size>12</Size></Contents></ListBucketResult>\r\n0\r\n\r\n"},
        {OK("71") "<L><Contents><Key>C/2</Key><Size>7</Size></Contents></ListBucketResult>"},
    };
    struct server s;
    struct buf names = {0};
    struct err err = {0};
    begin(&s, rows, 2);
    if (bucket_list(s.bucket, "C/b&c/log", note_name, &names, &err))
        fail_msg("%s", err.text);
    buf_add_byte(&names, 0);
    assert_string_equal((char *)names.data, "C/b&c/log/1=12 C/2=7 ");
    buf_add_byte(&s.asked, 0);
    assert_string_equal((char *)s.asked.data,
                        "GET /messages/?list-type=2&prefix=C%2Fb%26c%2Flog%2F HTTP/1.1\n"
                        "GET /messages/?continuation-token=a%2Fb&list-type=2&prefix=C%2Fb%26c%2Flog%2F "
                        "HTTP/1.1\n");
    buf_free(&names);
    end(&s);
}

#define UNTIL_CLOSED "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"
#define PAGE(truncated, key)                                                                                           \
    {                                                                                                                  \
        UNTIL_CLOSED "<ListBucketResult><IsTruncated>" truncated "</IsTruncated><Contents><Key>" key                   \
                     "</Key><Size>1</Size></Contents></ListBucketResult>",                                             \
            .closes = true                                                                                             \
    }

static void a_server_without_tokens_is_asked_by_name(void **state)
{
    static const struct row rows[] = {PAGE("true", "C/1"), PAGE("false", "C/2")};
    struct server s;
    struct buf names = {0};
    struct err err = {0};
    begin(&s, rows, 2);
    if (bucket_list(s.bucket, "C", note_name, &names, &err))
        fail_msg("%s", err.text);
    assert_true(str_eqz(buf_str(&names), "C/1=1 C/2=1 "));
    assert_true(str_ends(buf_str(&s.asked), STR_LIT("GET /messages/?marker=C%2F1&prefix=C%2F HTTP/1.1\n")));
    buf_free(&names);
    end(&s);
}

static void an_incomplete_list_is_an_error(void **state)
{
    static const struct row rows[] = {
        {UNTIL_CLOSED "<html>Welcome</html>", .closes = true},
        {UNTIL_CLOSED "<ListBucketResult><Contents><Key>C/1</Key><Size>1</Size></Contents>", .closes = true},
        {UNTIL_CLOSED "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", .closes = true},
        {UNTIL_CLOSED "<ListBucketResult><Contents><Key>C/1</Key></Contents></ListBucketResult>", .closes = true},
        PAGE("true", "C/1"), /* and the same page again */
        PAGE("true", "C/1"),
    };
    struct server s;
    struct buf names = {0};
    begin(&s, rows, 6);
    for (int i = 0; i < 5; i++) {
        struct err err = {0};
        assert_int_equal(bucket_list(s.bucket, "C", note_name, &names, &err), -1);
        assert_non_null(strstr(err.text, "no complete list"));
    }
    buf_free(&names);
    end(&s);
}

static void what_passes_is_asked_again(void **state)
{
    static const struct row rows[] = {
        {OK("4") "abcd", .closes = true},                        /* an idle connection is closed */
        {"HTTP/1.1 503 Slow Down\r\nContent-Length: 0\r\n\r\n"}, /* too much to do */
        {"HTTP/1.1 206 Partial Content\r\nContent-Length: 4\r\n\r\nab", .closes = true}, /* a broken one */
        {"HTTP/1.1 206 Partial Content\r\ncontent-length:4\r\n\r\nefgh"},
    };
    struct server s;
    struct err err = {0};
    char got[5] = "";
    begin(&s, rows, 4);
    assert_int_equal(bucket_get(s.bucket, "x", 0, got, 4, &err), 0);
    assert_string_equal(got, "abcd");
    thread_sleep_ms(20);
    assert_int_equal(bucket_get(s.bucket, "x", 4, got, 4, &err), 0);
    assert_string_equal(got, "efgh");
    end(&s);
}

static void refusals_say_what_to_do_without_secrets(void **state)
{
    static const struct {
        struct row row;
        int code;
        const char *text;
    } cases[] = {
        {{"HTTP/1.1 403 Forbidden\r\nContent-Length: 78\r\n\r\n"
          "<Error><Code>SignatureDoesNotMatch</Code><Message>the-secret</Message></Error>"},
         EACCES,
         "objectStoreSecretKey"},
        {{"HTTP/1.1 404 Not Found\r\nContent-Length: 40\r\n\r\n<Error><Code>NoSuchBucket</Code></Error>"},
         ENODEV,
         "create the bucket"},
        {{"HTTP/1.1 404 Not Found\r\nContent-Length: 37\r\n\r\n<Error><Code>NoSuchKey</Code></Error>"}, ENOENT, "404"},
        {{OK("3") "abc"}, EPROTO, "does not give 4 bytes"},
        {{"nonsense\r\n\r\n"}, EPROTO, "rotocol"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct row rows[4] = {cases[i].row, cases[i].row, cases[i].row, cases[i].row};
        struct server s;
        struct err err = {0};
        char got[4];
        for (int k = 0; k < 4; k++)
            rows[k].closes = true;
        begin(&s, rows, 4);
        assert_int_equal(bucket_get(s.bucket, "x", 0, got, 4, &err), -1);
        if (err.code != cases[i].code || strstr(err.text, cases[i].text) == NULL || strstr(err.text, "the-secret"))
            fail_msg("case %zu: %d, %s", i, err.code, err.text);
        end(&s);
    }
}

static void wrong_settings_are_refused(void **state)
{
    static const struct bucket_s3 wrong[] = {
        {"", "b", "r", "k", "s"},
        {"https://host/path", "b", "r", "k", "s"},
        {"https://host", NULL, "r", "k", "s"},
        {"https://host", "b", "r", "k", NULL},
    };
    struct err err;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_null(bucket_s3(&wrong[i], &err));
        assert_non_null(strstr(err.text, "objectStore"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_lists_come_in_pages_and_chunks),
        cmocka_unit_test(a_server_without_tokens_is_asked_by_name),
        cmocka_unit_test(an_incomplete_list_is_an_error),
        cmocka_unit_test(what_passes_is_asked_again),
        cmocka_unit_test(refusals_say_what_to_do_without_secrets),
        cmocka_unit_test(wrong_settings_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
