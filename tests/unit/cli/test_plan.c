/* crocket plan: what people write, and the rules behind the table. */
#include "cli/plan/figures.h"
#include "cli/plan/prices.h"
#include "os/saved_text.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define ROWS(a) (sizeof(a) / sizeof *(a))

/* ---- amounts ---- */

static void amounts_are_read_as_people_write_them(void **state)
{
    static const struct {
        const char *text;
        enum amount_kind kind;
        double value;
    } rows[] = {
        {"5000000", AMOUNT_COUNT, 5e6},
        {"5M", AMOUNT_COUNT, 5e6},
        {"5,000,000", AMOUNT_COUNT, 5e6},
        {"5.000.000", AMOUNT_COUNT, 5e6},
        {"5 000 000", AMOUNT_COUNT, 5e6},
        {"5\xC2\xA0"
         "000",
         AMOUNT_COUNT, 5000},
        {"5,000", AMOUNT_COUNT, 5000},
        {"1.4 trillion", AMOUNT_COUNT, 1.4e12},
        {"1,4T", AMOUNT_COUNT, 1.4e12},
        {"500k/s", AMOUNT_COUNT, 5e5},
        {" 2 million messages/s ", AMOUNT_COUNT, 2e6},
        {"500\u4e07", AMOUNT_COUNT, 5e6},
        {"1,234.5k", AMOUNT_COUNT, 1234500},
        {"1.234,5k", AMOUNT_COUNT, 1234500},
        {"1K", AMOUNT_BYTES, 1024},
        {"1KiB", AMOUNT_BYTES, 1024},
        {"1 kB", AMOUNT_BYTES, 1000},
        {"4TB", AMOUNT_BYTES, 4e12},
        {"500MB/s", AMOUNT_BYTES, 5e8},
        {"1024", AMOUNT_BYTES, 1024},
        {"3d", AMOUNT_SECONDS, 259200},
        {"3 days", AMOUNT_SECONDS, 259200},
        {"72h", AMOUNT_SECONDS, 259200},
        {"10G", AMOUNT_BITS, 10e9},
        {"25 Gbit/s", AMOUNT_BITS, 25e9},
        {"10Gb/s", AMOUNT_BITS, 10e9},
        {"1GB/s", AMOUNT_BITS, 8e9},
        {"30%", AMOUNT_PART, 0.3},
        {"30 percent", AMOUNT_PART, 0.3},
    };
    struct err err;
    for (size_t i = 0; i < ROWS(rows); i++) {
        double value = -1;
        if (amount_read(rows[i].text, rows[i].kind, &value, &err))
            fail_msg("%s: %s", rows[i].text, err.text);
        if (fabs(value - rows[i].value) > rows[i].value * 1e-9)
            fail_msg("%s is %f, not %f", rows[i].text, value, rows[i].value);
    }
}

static void other_amounts_are_refused_with_an_example(void **state)
{
    static const struct {
        const char *text;
        enum amount_kind kind;
        const char *says;
    } rows[] = {
        {"", AMOUNT_COUNT, "5M"},
        {"many", AMOUNT_COUNT, "5M"},
        {"-5", AMOUNT_COUNT, "5M"},
        {"5X", AMOUNT_COUNT, "5M"},
        {"3", AMOUNT_SECONDS, "3d"},
        {"3 months", AMOUNT_SECONDS, "3d"},
        {"10", AMOUNT_BITS, "10G"},
        {"1,500K", AMOUNT_COUNT, "1500"},
        {"1,50,000", AMOUNT_COUNT, "not a number"},
        {"1.2.3", AMOUNT_BYTES, "not a number"},
        {"0.3", AMOUNT_PART, "30%"},
    };
    double value;
    struct err err;
    for (size_t i = 0; i < ROWS(rows); i++) {
        if (amount_read(rows[i].text, rows[i].kind, &value, &err) == 0)
            fail_msg("\"%s\" is %f", rows[i].text, value);
        if (strstr(err.text, rows[i].says) == NULL)
            fail_msg("\"%s\": %s", rows[i].text, err.text);
    }
}

static void amounts_are_printed_with_their_unit(void **state)
{
    char out[AMOUNT_TEXT];
    assert_string_equal(amount_text(1.4e12, AMOUNT_COUNT, out), "1,400,000,000,000");
    assert_string_equal(amount_text(0.25, AMOUNT_COUNT, out), "0.25");
    assert_string_equal(amount_text(1024, AMOUNT_BYTES, out), "1 KiB");
    assert_string_equal(amount_text(259200, AMOUNT_SECONDS, out), "3 d");
    assert_string_equal(amount_text(2.5e9, AMOUNT_BITS, out), "2.5 Gbit/s");
}

/* ---- machines ---- */

/* A machine that can do nothing but what the test changes is without limits. */
static void begin(struct figures *f, double copies, double zones)
{
    figures_begin(f);
    figure_set(f, MESSAGES, 1e6, FIGURE_GIVEN, "test");
    figure_set(f, PER_DAY, 86400e6, FIGURE_GIVEN, "test");
    f->all[COPIES].value = copies;
    f->all[ZONES].value = zones;
    f->all[GROUPS].value = 0;
    f->all[HEADROOM].value = 0.5;
    f->all[CORES].value = f->all[NETWORK].value = f->all[DISK].value = f->all[DISK_SPEED].value = 1e18;
    f->all[LOCK_TIME].value = 1e-9;
    figures_end(f);
}

static void the_scarcest_limit_decides(void **state)
{
    static const struct {
        enum figure figure;
        double value;
        enum machine_limit decides;
        double machines;
    } rows[] = {
        {CORES, 1, BY_PROCESSOR, 12},                     /* 1M x 6 us = 6 cores, half used */
        {DISK_SPEED, 1324e6 / 3, BY_DISK_WRITES, 7},      /* 1M x (1024 + 300) bytes, and a page for each sync */
        {NETWORK, 1424e6 * 8, BY_NETWORK_IN, 2},          /* 1M x (1024 + 400) */
        {DISK, 1324e6 * 259200 / 0.75, BY_DISK_SPACE, 1}, /* which needs no headroom */
        {LOCK_TIME, 2, BY_APPEND_LOCK, 4},                /* 500,000 a second, half used, with any number of cores */
    };
    struct figures f;
    struct sizing s;
    for (size_t i = 0; i < ROWS(rows); i++) {
        begin(&f, 1, 1);
        f.all[rows[i].figure].value = rows[i].value;
        sizing_make(&s, &f);
        assert_int_equal(s.decides, rows[i].decides);
        assert_int_equal((int)s.machines, (int)rows[i].machines);
    }
}

static void small_syncs_write_more_than_they_store(void **state)
{
    static const struct {
        double messages, written; /* a second */
    } rows[] = {
        {100, 100 * (2 * 1324 + 4096)},
        {10000, 10000 * 2 * 1324 + 1000 * 4096},
        {100000, 100000 * 1324 + 1000 * 4096},
    };
    struct figures f;
    struct sizing s;
    for (size_t i = 0; i < ROWS(rows); i++) {
        begin(&f, 1, 1);
        f.all[MESSAGES].value = rows[i].messages;
        sizing_make(&s, &f);
        assert_true(fabs(s.limits[BY_DISK_WRITES].used - rows[i].written) < 1);
    }
}

static void consumers_and_replicas_fill_the_way_out(void **state)
{
    struct figures f;
    struct sizing s;
    begin(&f, 3, 1);
    f.all[GROUPS].value = 4;
    sizing_make(&s, &f);
    assert_true(fabs(s.limits[BY_NETWORK_OUT].used * s.machines - 6 * 1324e6 * 8) < 1);
    assert_true(fabs(s.limits[BY_NETWORK_IN].used * s.machines - (1424e6 + 2 * 1324e6) * 8) < 1);
}

static void without_a_zone_the_others_carry_everything(void **state)
{
    struct figures f;
    struct sizing s;
    begin(&f, 3, 3);
    f.all[HEADROOM].value = 0; /* so it is the lost zone that decides */
    f.all[CORES].value = 1;
    sizing_make(&s, &f);
    const struct limit_use *cpu = &s.limits[BY_PROCESSOR];
    assert_int_equal((int)s.machines % 3, 0);
    assert_int_equal((int)s.machines_left, (int)(s.machines / 3 * 2));
    assert_int_equal(s.copies_left, 2);
    assert_true(cpu->used <= 1 && cpu->used_lost <= 1);
    f.all[ZONES].value = 2;
    sizing_make(&s, &f);
    assert_int_equal(s.copies_left, 1);
}

static void a_lost_zone_fills_other_logs_only_without_replicas(void **state)
{
    struct figures f;
    struct sizing s;
    const struct limit_use *log = &s.limits[BY_APPEND_LOCK];
    begin(&f, 3, 3);
    sizing_make(&s, &f);
    assert_true(fabs(log->used - 1e6 / 3) < 1 && fabs(log->used_lost - 1e6 / 3) < 1);
    begin(&f, 1, 3);
    sizing_make(&s, &f);
    assert_true(fabs(log->used - 1e6 / 3) < 1 && fabs(log->used_lost - 1e6 / 2) < 1);
}

static void given_machines_carry_what_needs_them(void **state)
{
    struct figures f;
    struct sizing s;
    begin(&f, 1, 1);
    f.all[CORES].value = 1;
    f.all[MESSAGES].source = f.all[PER_DAY].source = FIGURE_ABSENT;
    f.all[MESSAGES].value = f.all[PER_DAY].value = 0;
    figure_set(&f, MACHINES, 5, FIGURE_GIVEN, "test");
    figures_end(&f);
    sizing_make(&s, &f);
    assert_int_equal((int)s.messages, 416666); /* 5 cores, half used, 6 us each */
    assert_int_equal(f.all[MESSAGES].source, FIGURE_COMPUTED);
}

/* ---- measurements ---- */

static const char *const one_machine =
    "warming up\n"
    "{\"work\":\"produce\",\"connections\":16,\"inflight\":32,\"size\":1024,\"messages_per_second\":400000.0,\"mib_per_second\":"
    "390.6,\"server_cpu_s_per_million\":3.000,\"append_lock_s_per_million\":0.500,"
    "\"time\":\"2026-01-02T03:04:05Z\",\"host\":\"b1\",\"cores\":4}\n"
    "{\"work\":\"consume\",\"connections\":4,\"inflight\":1,\"size\":1024,\"messages_per_second\":1000000.0,\"mib_per_second\":"
    "1200.0,\"cores\":4}\n"
    "{\"work\":\"disk\",\"size\":1048576,\"messages_per_second\":300.0,\"mib_per_second\":300.0,\"disk_bytes\":2000000000000}\n";

static void measurements_replace_what_is_assumed(void **state)
{
    struct figures f;
    struct err err;
    figures_begin(&f);
    assert_int_equal(measured_read(&f, str_from(one_machine), "m.json", &err), 0);
    assert_true(fabs(f.all[SEND_COST].value - 3) < 1e-9);
    assert_true(fabs(f.all[LOCK_TIME].value - 0.5) < 1e-9);
    assert_true(fabs(f.all[READ_COST].value - 4) < 1e-9); /* 4 cores were busy with 1M a second */
    assert_true(f.all[CORES].value == 4 && f.all[DISK].value == 2e12);
    assert_true(fabs(f.all[DISK_SPEED].value - 300.0 * (1 << 20)) < 1);
    assert_non_null(strstr(f.all[SEND_COST].from, "produce 16 x 32, 1 KiB, on b1, 2026-01-02T03:04:05Z, in m.json"));
}

static void larger_messages_cost_more_and_smaller_ones_as_much(void **state)
{
    struct figures f;
    struct err err;
    figures_begin(&f);
    f.all[SIZE].value = 4096;
    measured_read(&f, str_from(one_machine), "m.json", &err);
    assert_true(fabs(f.all[SEND_COST].value - 12) < 1e-9);
    assert_true(fabs(f.all[LOCK_TIME].value - 2) < 1e-9);
    figures_begin(&f);
    f.all[SIZE].value = 100;
    measured_read(&f, str_from(one_machine), "m.json", &err);
    assert_true(fabs(f.all[SEND_COST].value - 3) < 1e-9);
}

static void a_file_without_measurements_is_refused(void **state)
{
    struct figures f;
    struct err err;
    figures_begin(&f);
    assert_int_equal(measured_read(&f, STR_LIT("hello\n{}\n"), "m.json", &err), -1);
    assert_non_null(strstr(err.text, "m.json has no measurement"));
}

/* ---- prices ---- */

static void prices_are_read_as_spreadsheets_save_them(void **state)
{
    static const struct {
        const char *bytes;
        size_t len;
    } files[] = {
#define BYTES(s) {s, sizeof(s) - 1}
        BYTES("currency,EUR\nmachine,1410.50\ndisk,18\n"),
        BYTES("\xEF\xBB\xBFWhat it costs;;\r\n\r\nItem;Price;Note\r\nMachine;1.410,50 EUR;16 cores\r\nDisk;18,00;\r\n"),
        BYTES("machine\t1410,50 EUR\rdisk\t18\r"),
        BYTES("\"machine\",\"1,410.50\",\"with, comma\"\n\"disk\",18.00\n\"Currency\",\"EUR\"\n"),
        BYTES("machine;EUR\xC2\xA0"
              "1410,50\ndisk;18\n"),
#undef BYTES
    };
    for (size_t i = 0; i < ROWS(files); i++) {
        struct prices p;
        struct err err;
        struct buf text = {0};
        if (saved_text_add(&text, str_make(files[i].bytes, files[i].len), "p.csv", &err) ||
            prices_read(&p, buf_str(&text), "p.csv", &err))
            fail_msg("file %zu: %s", i, err.text);
        if (fabs(p.price[PRICE_MACHINE] - 1410.5) > 1e-9 || p.price[PRICE_DISK] != 18 || p.known[PRICE_TRAFFIC] ||
            strcmp(p.currency, "EUR") != 0)
            fail_msg("file %zu: machine %f, disk %f, currency %s", i, p.price[PRICE_MACHINE], p.price[PRICE_DISK],
                     p.currency);
        buf_free(&text);
    }
}

static void unclear_prices_are_refused_with_their_line(void **state)
{
    static const struct {
        const char *text, *says;
    } rows[] = {
        {"machine,410,50\n", "line 1: \"machine\" 410 has a comma in its price"},
        {"disk;18\nmachine;1.410\n", "line 2: \"machine\" 1.410 can be 1410 or 1.410"},
        {"machines;410\n", "\"machines\" 410 is not an item"},
        {"machine;free\n", "has no price"},
        {"machine;-5\n", "below 0"},
        {"hello\n", "p.csv has no price"},
    };
    for (size_t i = 0; i < ROWS(rows); i++) {
        struct prices p;
        struct err err = {0};
        assert_int_equal(prices_read(&p, str_from(rows[i].text), "p.csv", &err), -1);
        if (strstr(err.text, rows[i].says) == NULL)
            fail_msg("%s: %s", rows[i].text, err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(amounts_are_read_as_people_write_them),
        cmocka_unit_test(other_amounts_are_refused_with_an_example),
        cmocka_unit_test(amounts_are_printed_with_their_unit),
        cmocka_unit_test(the_scarcest_limit_decides),
        cmocka_unit_test(small_syncs_write_more_than_they_store),
        cmocka_unit_test(consumers_and_replicas_fill_the_way_out),
        cmocka_unit_test(without_a_zone_the_others_carry_everything),
        cmocka_unit_test(a_lost_zone_fills_other_logs_only_without_replicas),
        cmocka_unit_test(given_machines_carry_what_needs_them),
        cmocka_unit_test(measurements_replace_what_is_assumed),
        cmocka_unit_test(larger_messages_cost_more_and_smaller_ones_as_much),
        cmocka_unit_test(a_file_without_measurements_is_refused),
        cmocka_unit_test(prices_are_read_as_spreadsheets_save_them),
        cmocka_unit_test(unclear_prices_are_refused_with_their_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
