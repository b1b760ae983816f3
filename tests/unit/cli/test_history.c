/* "crocket history" against a server that has a past: half a day with a night in which it was away. */
#include "base/json/json.h"
#include "history/history.h"
#include "model/history.h"
#include "os/clock.h"
#include "unit/cli/own_server.h"
#include "unit/printed.h"

enum { MINUTE = 60000, HOUR = 60 * MINUTE };

static int exit_code;
static int64_t begin; /* 8 h ago */

/* ---- the past ---- */

static enum history_join join(struct str key)
{
    struct str name;
    str_split(&key, ' ', &name);
    return series_info[series_named(name)].minutes == SERIES_MOST ? HISTORY_MOST : HISTORY_MEAN;
}

/* Three hours with 1,200 messages a minute, two without any, one in which the broker was away, two with 300. */
static void add_minutes(struct history *h)
{
    static const int64_t sent[] = {1200, 1200, 1200, 0, 0, -1, 300, 300};
    struct err err;
    for (int i = 0; i < 8 * 60; i++) {
        const int64_t in = sent[i / 60], lag = i / 60 == 6 ? 54321 : 0;
        const struct history_value values[] = {{STR_LIT("broker.in 10.0.0.9:10911"), in},
                                               {STR_LIT("topic.in orders"), in},
                                               {STR_LIT("group.lag "), lag},
                                               {STR_LIT("group.lag mail"), lag}};
        if (in >= 0)
            assert_int_equal(history_add(h, begin + i * (int64_t)MINUTE, values, 4, true, &err), 0);
    }
}

static void add_events(struct history *h)
{
    struct err err;
    char line[64];
    assert_int_equal(history_event(h, begin + 6 * (int64_t)HOUR, STR_LIT("group-left\tmail"), &err), 0);
    for (int i = 0; i < 12; i++) {
        snprintf(line, sizeof line, "changed\tann\ttopic orders\tqueues=%d \xC2\x9B", i);
        assert_int_equal(history_event(h, begin + i * (int64_t)MINUTE, str_from(line), &err), 0);
    }
}

static int with_a_past(void **state)
{
    struct history *h;
    struct err err;
    char folder[128];
    if (server_setup(state))
        return -1;
    stop_server();
    begin = clock_wall_ms() / HOUR * HOUR - 8 * (int64_t)HOUR;
    snprintf(folder, sizeof folder, "%s/data/history", dir);
    const struct history_conf conf = {.fs = fs_real(), .dir = folder, .most_bytes = 8 << 20, .join = join};
    if (history_open(&h, &conf, clock_wall_ms(), &err))
        fail_msg("%s", err.text);
    add_minutes(h);
    add_events(h);
    history_close(h);
    start_server();
    return 0;
}

/* ---- the command ---- */

static const char *run(const char *line)
{
    char words[256];
    char *argv[16];
    int argc = 0;
    snprintf(words, sizeof words, "history %s", line);
    for (char *save, *word = strtok_r(words, " ", &save); word; word = strtok_r(NULL, " ", &save))
        argv[argc++] = word;
    const struct printed p = printed_begin(true);
    exit_code = cmd_history(argc, argv);
    return printed_end(&p);
}

static void has(const char *where, const char *what)
{
    if (strstr(where, what) == NULL)
        fail_msg("\"%s\" is not in:\n%s", what, where);
}

static void a_chart_shows_zeros_and_gaps(void **state)
{
    char from[64];
    snprintf(from, sizeof from, "-t orders --from %lld --to %lld", (long long)begin, (long long)begin + 8 * HOUR);
    setenv("LC_ALL", "C", 1);
    const char *shown = run(from);
    assert_int_equal(exit_code, 0);
    has(shown, "15 min for each bar");
    has(shown, "\nin                    ############________    ::::::::   1200/min    300/min\n");
    setenv("LC_ALL", "C.UTF-8", 1);
    has(run(from), "\nin                    ████████████▁▁▁▁▁▁▁▁    ▃▃▃▃▃▃▃▃   1200/min    300/min\n");
}

static void the_cluster_has_its_worst_groups_and_events(void **state)
{
    const char *shown = run("");
    assert_int_equal(exit_code, 0);
    has(shown, "\nlag of mail ");
    has(shown, " 54.3k ");
    has(shown, "  note  The group mail lost its last consumer\n                           Start its consumers");
    has(shown, " older ones: --events shows all\n");
    assert_null(strchr(shown, '\x1b'));
    assert_null(strstr(shown, "No answer"));
}

static void events_are_all_there_and_harmless(void **state)
{
    const char *shown = run("--events");
    has(shown, "ann changed topic orders: queues=0 \\xC2\\x9B\n");
    has(shown, "ann changed topic orders: queues=11 \\xC2\\x9B\n");
    assert_null(strstr(shown, "\nin "));
    assert_null(strstr(run("--events -g other"), "The group mail"));
}

static void json_has_what_the_api_has(void **state)
{
    struct arena arena = {0};
    struct err err;
    const struct json *all = json_parse(&arena, str_from(run("-g mail --json --last 9h")), &err);
    assert_non_null(all);
    const struct json *lag = json_get(all, "series")->first;
    assert_true(str_eqz(json_str(lag, "name"), "group.lag"));
    assert_true(str_eqz(json_str(lag, "subject"), "mail"));
    int64_t most = 0;
    JSON_EACH(value, json_get(lag, "values"))
        most = json_int(value, 0) > most ? json_int(value, 0) : most;
    assert_in_range(most, 54321 * 98 / 100, 54321 * 102 / 100); /* kept within 1.6 % */
    assert_int_equal(json_get(all, "silent")->count, 0);
    assert_true(json_get(all, "events")->count >= 13);
    arena_free(&arena);
}

static void wrong_words_are_told(void **state)
{
    has(run("-t a -g b"), "only one of --topic, --group and --broker");
    assert_int_equal(exit_code, 2);
    has(run("--last soon"), "write 90s, 15m, 2h, 7d or 2w");
    assert_int_equal(exit_code, 2);
    has(run("--from now --to 2h"), "before it ends");
    assert_int_equal(exit_code, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_chart_shows_zeros_and_gaps),
        cmocka_unit_test(the_cluster_has_its_worst_groups_and_events),
        cmocka_unit_test(events_are_all_there_and_harmless),
        cmocka_unit_test(json_has_what_the_api_has),
        cmocka_unit_test(wrong_words_are_told),
    };
    return cmocka_run_group_tests(tests, with_a_past, server_teardown);
}
