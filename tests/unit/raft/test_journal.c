/* The files of a member: the power fails in each single change of the disk, and bytes go bad. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "raft/journal.h"
#include "sim/simdisk/fs_sim.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static const char dir[] = "/controller";

/* What was acknowledged. */
struct known {
    uint64_t term, last, snapshot;
};

static struct journal_entry entry(uint64_t term, uint64_t index)
{
    static char text[32];
    return (struct journal_entry){term, JOURNAL_COMMAND,
                                  str_make(text, (size_t)snprintf(text, sizeof text, "%d.%d", (int)term, (int)index))};
}

/* Some of all that happens to a journal; false: a change failed. */
static bool work(struct journal *j, struct known *k)
{
    for (uint64_t index = 2; index < 40; index++) {
        struct journal_entry e = entry(k->term, index);
        if (journal_append(j, index, &e, 1) < 0)
            return false;
        k->last = index;
        if (index % 10 == 0) {
            if (journal_set_vote(j, k->term + 1, "n1") < 0)
                return false;
            k->term++;
        }
        if (index % 15 == 0) {
            if (journal_set_snapshot(j, index, journal_at(j, index)->term, STR_LIT("all"), index - 3) < 0)
                return false;
            k->snapshot = index;
        }
    }
    /* A new leader replaces the end. */
    struct journal_entry e = entry(k->term, 35);
    if (journal_append(j, 35, &e, 1) < 0)
        return false;
    k->last = 35;
    return true;
}

static void check(const struct journal *j, const struct known *k)
{
    assert_true(j->term >= k->term);
    assert_true(j->snapshot_index >= k->snapshot);
    assert_true(journal_last(j) >= k->last || k->last == 0);
    assert_true(j->first <= j->snapshot_index + 1);
    for (uint64_t i = j->first > 1 ? j->first : 2; i <= journal_last(j); i++) {
        struct journal_entry want = entry(journal_at(j, i)->term, i);
        assert_true(str_eq(journal_at(j, i)->data, want.data));
    }
    if (j->snapshot_index)
        assert_true(str_eqz(j->snapshot, "all"));
}

static void what_was_acknowledged_survives_any_loss_of_power(void **state)
{
    bool done = false;
    for (uint64_t at = 1; !done; at++) {
        struct fs_sim *disk = fs_sim_new(at);
        struct journal j;
        struct known k = {.term = 1};
        struct err err = {0};
        fs_sim_power_off_after(disk, at);
        done = journal_open(&j, fs_sim_fs(disk), dir, &err) == 0 && work(&j, &k);
        journal_close(&j);
        fs_sim_crash(disk);
        if (journal_open(&j, fs_sim_fs(disk), dir, &err) < 0)
            fail_msg("after a loss of power in change %d: %s", (int)at, err.text);
        check(&j, &k);
        journal_close(&j);
        fs_sim_free(disk);
    }
}

static void damage_is_told(void **state)
{
    static const char *const files[] = {"/controller/vote", "/controller/snapshot", "/controller/log"};
    for (size_t i = 0; i < 3; i++) {
        struct fs_sim *disk = fs_sim_new(1);
        const struct fs *fs = fs_sim_fs(disk);
        struct journal j;
        struct known k = {.term = 1};
        struct err err = {0};
        char byte;
        assert_int_equal(journal_open(&j, fs, dir, &err), 0);
        assert_true(work(&j, &k));
        journal_close(&j);
        int fd = fs->open(fs, files[i], FS_WRITE);
        int at = i == 0 ? 0 : 12;
        assert_int_equal(fs_read_all(fs, fd, &byte, 1, at), 0);
        byte ^= 1;
        assert_int_equal(fs_write_all(fs, fd, &byte, 1, at), 0);
        fs->close(fs, fd);
        assert_int_equal(journal_open(&j, fs, dir, &err), -1);
        assert_non_null(strstr(err.text, "is damaged"));
        journal_close(&j);
        fs_sim_free(disk);
    }
}

/* A disk may have any piece of what was written last, and not the first. */
static void the_rest_of_a_torn_append_is_dropped(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(disk);
    struct journal j;
    struct known k = {.term = 1};
    struct err err = {0};
    char piece[100] = {0};
    struct fs_stat st;
    memset(piece + 60, 'x', 40);
    assert_int_equal(journal_open(&j, fs, dir, &err), 0);
    assert_true(work(&j, &k));
    journal_close(&j);
    int fd = fs->open(fs, "/controller/log", FS_WRITE);
    assert_int_equal(fs->fstat(fs, fd, &st), 0);
    assert_int_equal(fs_write_all(fs, fd, piece, sizeof piece, st.size), 0);
    fs->close(fs, fd);
    assert_int_equal(journal_open(&j, fs, dir, &err), 0);
    check(&j, &k);
    journal_close(&j);
    fs_sim_free(disk);
}

/* Other members may count on the last append: if all its bytes are there, it was not torn but has changed. */
static void damage_of_the_last_append_is_told(void **state)
{
    for (int back = 1; back <= 34; back++) {
        struct fs_sim *disk = fs_sim_new(1);
        const struct fs *fs = fs_sim_fs(disk);
        struct journal j;
        struct err err = {0};
        struct journal_entry e = entry(1, 200);
        char byte;
        assert_int_equal(journal_open(&j, fs, dir, &err), 0);
        assert_int_equal(journal_append(&j, 2, &e, 1), 0);
        assert_int_equal(fs_read_all(fs, j.fd, &byte, 1, j.end - back), 0);
        byte ^= 4;
        assert_int_equal(fs_write_all(fs, j.fd, &byte, 1, j.end - back), 0);
        journal_close(&j);
        assert_int_equal(journal_open(&j, fs, dir, &err), -1);
        assert_non_null(strstr(err.text, "is damaged"));
        journal_close(&j);
        fs_sim_free(disk);
    }
}

static void a_missing_log_is_told(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(disk);
    struct journal j;
    struct known k = {.term = 1};
    struct err err = {0};
    assert_int_equal(journal_open(&j, fs, dir, &err), 0);
    assert_true(work(&j, &k));
    journal_close(&j);
    assert_int_equal(fs->unlink(fs, "/controller/log"), 0);
    assert_int_equal(journal_open(&j, fs, dir, &err), -1);
    assert_non_null(strstr(err.text, "is missing"));
    journal_close(&j);
    fs_sim_free(disk);
}

/* The process ends after the failed sync, and the next one finds the append in the page cache. */
static void what_follows_a_failed_sync_survives_a_loss_of_power(void **state)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct fs_sim *disk = fs_sim_new(seed);
        const struct fs *fs = fs_sim_fs(disk);
        static const char text[2000] = "x";
        const struct journal_entry e = {1, JOURNAL_COMMAND, str_make(text, sizeof text)};
        struct journal j;
        struct err err = {0};
        assert_int_equal(journal_open(&j, fs, dir, &err), 0);
        fs_sim_fail(disk, FS_SIM_SYNC, 1, EIO);
        assert_int_equal(journal_append(&j, 2, &e, 1), -EIO);
        journal_close(&j);
        assert_int_equal(journal_open(&j, fs, dir, &err), 0);
        uint64_t last = journal_last(&j) + 1;
        assert_int_equal(journal_append(&j, last, &e, 1), 0);
        journal_close(&j);
        fs_sim_crash(disk);
        assert_int_equal(journal_open(&j, fs, dir, &err), 0);
        assert_int_equal(journal_last(&j), last);
        journal_close(&j);
        fs_sim_free(disk);
    }
}

static void a_folder_has_one_user(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    struct journal j, other;
    struct err err = {0};
    assert_int_equal(journal_open(&j, fs_sim_fs(disk), dir, &err), 0);
    assert_int_equal(journal_open(&other, fs_sim_fs(disk), dir, &err), -1);
    assert_int_equal(err.code, EAGAIN);
    journal_close(&other);
    journal_close(&j);
    fs_sim_free(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_acknowledged_survives_any_loss_of_power),
        cmocka_unit_test(damage_is_told),
        cmocka_unit_test(the_rest_of_a_torn_append_is_dropped),
        cmocka_unit_test(damage_of_the_last_append_is_told),
        cmocka_unit_test(a_missing_log_is_told),
        cmocka_unit_test(what_follows_a_failed_sync_survives_a_loss_of_power),
        cmocka_unit_test(a_folder_has_one_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
