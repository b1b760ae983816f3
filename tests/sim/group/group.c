/*
 * Groups on bad days: three controllers and three brokers, the server's own code, on simulated disks, clocks and lines. Processes
 * die, machines lose their power, stand still or are cut off. Then all are well again, and everything is compared with what
 * clients were told.
 *
 *   group [SEEDS [FIRST]]            that many seeds (default 100)
 *   group --go-on --jobs N ...       tells every seed that fails, not only the first; N at a time
 *   group --seed N                   one, telling what happens
 *   group --share [--cases] SEEDS    the share of them that tests run (tests/share.h)
 *   group --cases [SEEDS]            each day of cases.c with that many seeds; --case NAME: only that one
 *   group --failures ...             each open, read, write, sync and allocation fails once (failures.c)
 */
#include "days.h"
#include "every_kind.h"
#include "failures.h"

#include "base/log.h"
#include "share.h"
#include <malloc.h>
#include <openssl/rand.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { SEEDS = 100, PROGRESS_S = 30, JOBS = 64, HEAP = 1 << 30, MMAP_FROM = 32 << 20 };

char *sim_found_text;

_Noreturn void __real__exit(int code);

_Noreturn void sim_exit(int code)
{
    fflush(NULL);
    __real__exit(code);
}

void sim_fail(const char *file, int line, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    snprintf(sim_found_text, SIM_FOUND_MAX,
             "seed %" PRIu64 " fails at %" PRId64 " ms: %s\n(%s:%d; again: ./dev search group --seed %" PRIu64 ")",
             world.seed, sim_now() / MS, text, file, line, world.seed);
    if (world.verbose)
        fprintf(stderr, "%s\n", sim_found_text);
    sim_exit(1);
}

/* ---- a day ---- */

static const struct group_case *the_case; /* NULL: random days */

/* A heap that grows once, in huge pages, and never shrinks saves most page faults. A sanitizer's allocator ignores it. */
static void reserve_heap(void)
{
#ifdef M_TOP_PAD
    mallopt(M_TOP_PAD, HEAP);
    mallopt(M_TRIM_THRESHOLD, -1);
    mallopt(M_MMAP_THRESHOLD, MMAP_FROM);
    char *end = sbrk(0);
    void *volatile block = malloc(MMAP_FROM / 2);
    madvise(end, (size_t)((char *)sbrk(0) - end), MADV_HUGEPAGE);
    free(block);
#endif
}

static void run_seed(uint64_t seed, bool verbose)
{
    reserve_heap();
    world.seed = seed;
    world.verbose = verbose;
    world.sync = the_case ? the_case->sync : seed % 2;
    world.least_in_sync = the_case ? the_case->least_in_sync : seed % 4 == 3 ? 1 : 2;
    world.delay_ns = (1 + (int64_t)(seed / 2 % 3) * 3) * MS;
    world.lags = !the_case && seed / 8 % 2;
    world.clocks_differ = the_case ? !the_case->every_kind : seed / 16 % 3 == 0;
    world.expires = !the_case && seed / 16 % 3 == 1;
    if (the_case == NULL || the_case->every_kind)
        kinds_configure();
    sim_seed(seed);
    for (size_t i = 0; i < MACHINES; i++)
        machine_make(i);
    watch_locks(NULL);
    if (the_case)
        the_case->day();
    else
        random_day();
    everything_is_there();
}

/* ---- many seeds, on all cores ---- */

static struct course {
    uint64_t first, seeds;
    size_t jobs;
    bool goes_on;
    struct job_of {
        pid_t pid;
        uint64_t seed;
    } running[JOBS];
} course;

/* What a killed process leaves behind ends with the seed's own. */
static void start_job(struct job_of *j, uint64_t seed)
{
    *j = (struct job_of){fork(), seed};
    if (j->pid == 0) {
        run_seed(seed, false);
        sim_exit(0);
    }
}

/* Waits for one of them; false: it found something. */
static bool end_job(struct job_of **free_place)
{
    int status;
    pid_t pid = wait(&status);
    struct job_of *j = course.running;
    while (j->pid != pid)
        j++;
    if (WIFSIGNALED(status))
        snprintf(sim_found_text, SIM_FOUND_MAX, "seed %" PRIu64 " ends by signal %d", j->seed, WTERMSIG(status));
    *free_place = j;
    j->pid = 0;
    return status == 0;
}

int __real_clock_gettime(clockid_t id, struct timespec *out);

static int64_t seconds(void)
{
    struct timespec now;
    __real_clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec;
}

static void show_progress(uint64_t good)
{
    static int64_t said;
    if (said == 0)
        said = seconds();
    if (seconds() - said < PROGRESS_S)
        return;
    said = seconds();
    printf("%" PRIu64 " of %" PRIu64 " groups so far\n", good, course.seeds);
}

/* How many were good; all, unless one found something. */
static uint64_t run_all(void)
{
    uint64_t good = 0, begun = 0;
    size_t running = 0;
    bool found = false;
    struct job_of *place = course.running;
    for (; running || (begun < course.seeds && !found);) {
        if (begun < course.seeds && !found && running < course.jobs) {
            while (place->pid)
                place++;
            start_job(place, course.first + begun++);
            running++;
            place = course.running;
            continue;
        }
        running--;
        if (end_job(&place))
            show_progress(++good);
        else if (course.goes_on)
            printf("%.*s\n", (int)strcspn(sim_found_text, "\n"), sim_found_text);
        else
            found = true;
    }
    return good;
}

static int run_cases(void)
{
    int bad = 0;
    for (size_t i = 0; i < group_case_count; i++) {
        the_case = &group_cases[i];
        if (the_case->takes_long)
            continue;
        bool good = run_all() == course.seeds;
        printf("%s %s%s%s\n", good ? "good  " : "FAILED", the_case->name, good ? "" : ": ", good ? "" : sim_found_text);
        bad += !good;
    }
    return bad > 0;
}

static int run_seeds(void)
{
    int64_t begin = seconds();
    uint64_t good = run_all();
    if (good < course.seeds) {
        fprintf(stderr, "%s\n", sim_found_text);
        if (course.goes_on)
            printf("%" PRIu64 " of %" PRIu64 " groups failed\n", course.seeds - good, course.seeds);
        return 1;
    }
    printf("%" PRIu64 " groups kept their promises, in %ld s\n", good, (long)(seconds() - begin));
    return 0;
}

static const struct group_case *find_case(const char *name)
{
    for (size_t i = 0; i < group_case_count; i++)
        if (strcmp(group_cases[i].name, name) == 0)
            return &group_cases[i];
    fprintf(stderr, "there is no case %s\n", name);
    exit(2);
}

static void tell_line(enum log_level level, const char *text)
{
    SAY("  %d: %s", sim_here() ? (int)sim_here()->number : -1, text);
}

static uint64_t number(const char *text)
{
    return strtoull(text, NULL, 10);
}

int main(int argc, char **argv)
{
    int (*all)(void) = run_seeds;
    int at = 1;
    bool share = false;
    uint64_t one = 0;
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc > 1 && strcmp(argv[1], "--failures") == 0)
        return failures_main(argc - 2, argv + 2);
    for (; at < argc && argv[at][0] == '-'; at++) {
        if (strcmp(argv[at], "--share") == 0)
            share = true;
        else if (strcmp(argv[at], "--go-on") == 0)
            course.goes_on = true;
        else if (strcmp(argv[at], "--jobs") == 0 && at + 1 < argc)
            cores = (long)number(argv[++at]);
        else if (strcmp(argv[at], "--cases") == 0)
            all = run_cases;
        else if (strcmp(argv[at], "--case") == 0 && at + 1 < argc)
            the_case = find_case(argv[++at]);
        else if (strcmp(argv[at], "--seed") == 0 && at + 1 < argc)
            one = number(argv[++at]);
    }
    sim_found_text = mmap(NULL, SIM_FOUND_MAX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (one) {
        log_set_level(getenv("GROUP_INFO") ? LOG_INFO : LOG_WARN);
        log_set_sink(tell_line);
        run_seed(one, true);
        sim_exit(0);
    }
    RAND_bytes((unsigned char *)sim_found_text, 1); /* makes the library ready, once for all processes */
    *sim_found_text = '\0';
    course.seeds = at < argc ? number(argv[at]) : SEEDS;
    course.seeds = share ? share_of((unsigned)course.seeds) : course.seeds;
    course.first = at + 1 < argc ? number(argv[at + 1]) : 1;
    course.jobs = cores < 1 ? 1 : cores > JOBS ? JOBS : (size_t)cores;
    log_set_fd(-1); /* the failures are meant */
    return all();
}
