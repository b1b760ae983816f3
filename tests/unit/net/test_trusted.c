/* Trusted machines by name: one that has another address after a while is trusted there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/trusted.h"
#include "unit/outcome.h"
#include "unit/patience.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>

static char hosts[] = "/tmp/crocket-hosts-XXXXXX";

enum { PODS = 40 };

static void write_hosts(const char *address)
{
    FILE *f = fopen(hosts, "w");
    assert_non_null(f);
    fprintf(f, "127.0.0.1 localhost\n%s moving-machine\n", address);
    for (int i = 1; i <= PODS; i++)
        fprintf(f, "203.0.113.%d pods\n", i);
    fclose(f);
}

static struct net_address address(const char *text)
{
    struct net_address a;
    struct err err;
    assert_int_equal(net_address_parse(&a, str_from(text), &err), 0);
    return a;
}

static void check_all_addresses_of_a_name(void)
{
    struct trusted t;
    struct err err;
    char text[32];
    assert_int_equal(trusted_read(&t, "openTo", "pods,moving-machine", &err), 0);
    for (int i = 1; i <= PODS + 1; i++) {
        snprintf(text, sizeof text, "203.0.113.%d:1", i);
        const struct net_address pod = address(text);
        assert_int_equal(trusted_lists(&t, &pod), i <= PODS);
    }
    trusted_free(&t);
}

static void a_name_is_looked_up_again(void **state)
{
    const struct net_address first = address("192.0.2.7:1"), second = address("192.0.2.8:1");
    struct trusted t;
    struct err err;
    int fd = mkstemp(hosts);
    assert_true(fd >= 0);
    close(fd);
    write_hosts("192.0.2.7");
    /* Other processes keep their /etc/hosts. */
    if (unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
        mount(hosts, "/etc/hosts", NULL, MS_BIND, NULL)) {
        unlink(hosts);
        skip_because("it needs root, to mount a hosts file");
    }
    assert_int_equal(trusted_read(&t, "trustedAddresses", "198.51.100.0/24,moving-machine", &err), 0);
    assert_true(trusted_has(&t, &first));
    assert_false(trusted_has(&t, &second));
    check_all_addresses_of_a_name();
    write_hosts("192.0.2.8");
    AWAIT(trusted_has(&t, &second));
    assert_true(trusted_has(&t, &second));
    assert_false(trusted_has(&t, &first));
    write_hosts("192.0.2.9");
    AWAIT(!trusted_has(&t, &second)); /* no unknown address has asked */
    assert_false(trusted_has(&t, &second));
    trusted_free(&t);
    unlink(hosts);
}

static void other_texts_are_refused(void **state)
{
    static const char *const wrong[] = {"10.0.0.300", "10.0.0.0/99", "node 2", "http://node-2"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct trusted t;
        struct err err;
        assert_int_equal(trusted_read(&t, "trustedAddresses", wrong[i], &err), -1);
        assert_non_null(strstr(err.text, wrong[i]));
        trusted_free(&t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_is_looked_up_again),
        cmocka_unit_test(other_texts_are_refused),
    };
    setenv("RESOLV_MULTI", "on", 1); /* or glibc takes only a name's first line of the hosts file */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
