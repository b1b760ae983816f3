/* What the store says about a disk that hangs, fills up or fails. */
#include "unit/store/store_fixture.h"

#include "os/clock.h"
#include "os/standstill.h"
#include <errno.h>

static struct fs odd_fs;
static int syncs, sync_error, used_percent;

static int odd_datasync(const struct fs *fs, int fd)
{
    syncs++;
    return sync_error ? sync_error : fs_real()->datasync(fs, fd);
}

static int odd_space(const struct fs *fs, const char *path, int64_t *total, int64_t *usable)
{
    *total = (int64_t)100 << 30;
    *usable = (int64_t)(100 - used_percent) << 30;
    return 0;
}

static void make(struct fixture *f, int flush)
{
    fixture_make(f);
    odd_fs = *fs_real();
    odd_fs.datasync = odd_datasync;
    odd_fs.space = odd_space;
    sync_error = used_percent = 0;
    f->fs = &odd_fs;
    f->conf.flushDiskType = flush;
    fixture_open(f, false);
}

/* Also forgets the real calls so far, which take long on a busy machine. */
static void has_begun(struct store *s, struct disk_timer *t, int64_t ago_ms)
{
    s->disk.append = s->disk.sync = s->disk.probe = (struct disk_timer){0};
    disk_timer_begin(t, clock_mono_ms() - ago_ms);
}

static struct disk_facts facts(const struct fixture *f)
{
    struct disk_facts out;
    store_disk_facts(f->s, &out);
    return out;
}

static void a_sync_is_overdue_sooner_if_sends_wait_for_it(void **state)
{
    for (int flush = 0; flush < 2; flush++) {
        struct fixture f;
        make(&f, flush ? FLUSH_SYNC : FLUSH_ASYNC);
        has_begun(f.s, &f.s->disk.sync, 2000);
        assert_int_equal(facts(&f).is_overdue, flush);
        assert_true(facts(&f).wait_ms >= 2000);
        has_begun(f.s, &f.s->disk.sync, 5000);
        assert_true(facts(&f).is_overdue);
        has_begun(f.s, &f.s->disk.append, 2000);
        assert_true(facts(&f).is_overdue);
        assert_true(facts(&f).append_ms >= 2000);
        disk_timer_end(&f.s->disk.append, clock_mono_ms());
        fixture_free(&f);
    }
}

static void a_hang_is_remembered_for_a_while(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    has_begun(f.s, &f.s->disk.append, 100000);
    disk_timer_end(&f.s->disk.append, clock_mono_ms());
    assert_true(facts(&f).is_overdue);
    assert_int_equal(facts(&f).append_ms, 0);
    has_begun(f.s, &f.s->disk.append, 100000);
    disk_timer_end(&f.s->disk.append, clock_mono_ms() - 17000);
    assert_false(facts(&f).is_overdue);
    fixture_free(&f);
}

static void an_idle_store_tries_its_disk(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    assert_int_equal(store_mark_running(f.s, &(struct err){0}), 0);
    int before = syncs;
    disk_probe_step(f.s);
    assert_int_equal(syncs, before); /* a single server does not */
    store_probe_disk(f.s);
    disk_probe_step(f.s);
    before = syncs;
    f.s->disk.synced_ms = clock_mono_ms() + 60000;
    disk_probe_step(f.s);
    assert_int_equal(syncs, before); /* nor one that syncs its log */
    f.s->disk.synced_ms = 0;
    sync_error = -EROFS;
    disk_probe_step(f.s);
    assert_true(facts(&f).fails && !facts(&f).is_full);
    sync_error = -ENOSPC;
    disk_probe_step(f.s);
    assert_true(!facts(&f).fails && facts(&f).is_full);
    sync_error = 0;
    disk_probe_step(f.s);
    assert_true(!facts(&f).fails && !facts(&f).is_full);
    fixture_free(&f);
}

static void the_probe_measures_how_full_the_disk_is(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    store_probe_disk(f.s);
    used_percent = 86; /* where a disk stays that deletes early */
    disk_probe_step(f.s);
    assert_false(facts(&f).is_nearly_full);
    used_percent = 88;
    disk_probe_step(f.s);
    assert_true(facts(&f).is_nearly_full);
    assert_false(facts(&f).is_full);
    used_percent = 91;
    disk_probe_step(f.s);
    assert_true(facts(&f).is_full);
    fixture_free(&f);
}

/* Runs last, since the process keeps the standstill. */
static void a_standstill_of_the_process_is_no_hang(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    struct disk_timer *append = &f.s->disk.append;
    const int64_t later_ms = clock_mono_ms() + 3600000; /* so that a slow machine adds no time of its own */
    has_begun(f.s, append, 100000);
    disk_timer_end(append, clock_mono_ms());
    disk_timer_begin(&f.s->disk.probe, clock_mono_ms() - 100000);
    standstill_tick(later_ms - 60000);
    standstill_tick(later_ms - 60000 + STANDSTILL_TICK_MS);
    assert_true(facts(&f).is_overdue);
    standstill_tick(later_ms);
    assert_false(facts(&f).is_overdue);
    disk_timer_end(&f.s->disk.probe, later_ms);
    assert_false(facts(&f).is_overdue);
    disk_timer_begin(append, later_ms);
    disk_timer_end(append, later_ms + 5000);
    assert_true(facts(&f).is_overdue);
    fixture_free(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sync_is_overdue_sooner_if_sends_wait_for_it),
        cmocka_unit_test(a_hang_is_remembered_for_a_while),
        cmocka_unit_test(an_idle_store_tries_its_disk),
        cmocka_unit_test(the_probe_measures_how_full_the_disk_is),
        cmocka_unit_test(a_standstill_of_the_process_is_no_hang),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
