/*
 * A day with the messages of every_kind.c, once for each call of its brokers that can fail: the n-th open, read, write, sync or
 * allocation, with each interruption. A run without a failure counts the calls; the same seed repeats them.
 *
 *   group --failures [--seed N] [INTERRUPTION [KIND]]   every call
 *   group --failures --places ...                       the first call from each place in the code
 *   group --failures --share ...                        a share of those; in "./dev test --long" every call
 *   group --failures --lasts MS ...                     all such calls of the broker then fail for so long
 *   group --failures ... INTERRUPTION KIND N            one run, telling what happens; N = 0: no call fails
 */
#include "failures.h"

#include "base/log.h"
#include "days.h"
#include "every_kind.h"
#include "failing_call.h"
#include "requests.h"
#include "share.h"
#include <fcntl.h>
#include <openssl/rand.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    EACH = 2,         /* acknowledged messages of each kind */
    RETRY_MS = 100,   /* after a refusal */
    CONSUME_MS = 700, /* between two rounds of the consumers */
    RESTART_MS = 300, /* of a broker that has ended, as by a service manager */
    REJOIN_MS = 1500, /* of a master after its failover */
    DAY_MS = 120000,
};
enum { JOBS = 64, RUN_SECONDS = 120, TOLD_MAX = 20 };

/* ---- a day ---- */

/* What happens to the master while the messages wait, and again when they come due. */
enum interruption {
    INTERRUPTION_NONE,
    INTERRUPTION_KILL,
    INTERRUPTION_STOP,
    INTERRUPTION_POWER,
    /* The others have one broker, these a replica group. */
    INTERRUPTION_FAILOVER,
    INTERRUPTION_HANDOVER,
    INTERRUPTIONS
};

static const char *interruption_name(enum interruption what)
{
    static const char *const names[] = {"none", "kill", "stop", "power", "failover", "handover"};
    return names[what];
}

static bool sent, finished;
static int64_t start_at[MACHINES]; /* a process that has ended is not started before this time */

static void interrupt(enum interruption what)
{
    struct machine *m;
    while ((m = requests_master()) == NULL)
        pause_ms(RETRY_MS);
    if (what == INTERRUPTION_KILL)
        machine_kill(m);
    if (what == INTERRUPTION_STOP)
        machine_stop(m);
    if (what == INTERRUPTION_POWER || what == INTERRUPTION_FAILOVER)
        machine_lose_power(m);
    if (what == INTERRUPTION_FAILOVER)
        start_at[m->number] = sim_now() + REJOIN_MS * MS;
    if (what == INTERRUPTION_HANDOVER)
        make_master(1 + (int64_t)(m->number - CONTROLLERS + 1) % 2);
}

static void supervise(void *arg)
{
    for (size_t i = world.alone ? CONTROLLERS : 0; i < CONTROLLERS + (world.alone ? 1u : 2u); i++)
        if (!world.machines[i].running && sim_now() >= start_at[i])
            machine_start(&world.machines[i]);
    sim_after(RESTART_MS * MS, supervise, NULL);
}

static void run_clients(void *arg)
{
    enum interruption what = *(const enum interruption *)arg;
    kinds_send(EACH);
    sent = true;
    int64_t due = sim_now() + KINDS_WAIT_MS * MS;
    pause_ms((int64_t)sim_random(1500));
    interrupt(what);
    fibre_wait(NULL, due + ((int64_t)sim_random(1000) - 300) * MS);
    interrupt(what);
    do {
        pause_ms(CONSUME_MS);
        kinds_consume();
        kinds_check_journal();
    } while (!kinds_are_delivered());
    /* A recalled message or a false record would be there by now. */
    failing_call_disarm();
    while (!kinds_check_journal())
        pause_ms(RETRY_MS);
    kinds_consume();
    finished = true;
}

static void every_kind_day(uint64_t seed, enum interruption what, const struct failing_call *call)
{
    world.seed = seed;
    world.alone = what < INTERRUPTION_FAILOVER;
    world.log_file_bytes = 4096;
    kinds_configure();
    /* Without synchronous flush or a replica nothing is promised for a power failure or a failed sync. */
    world.sync = what == INTERRUPTION_POWER || what == INTERRUPTION_FAILOVER || call->kind == CALL_SYNC || seed % 2;
    world.least_in_sync = world.alone ? 1 : 2;
    world.delay_ns = MS;
    sim_seed(seed);
    for (size_t i = 0; i < MACHINES; i++) {
        machine_make(i);
        machine_slow_down(&world.machines[i], 5, 3);
    }
    failing_call_arm(call);
    supervise(NULL);
    fibre_start(NULL, "clients", run_clients, &what);
    for (int64_t end = sim_now() + DAY_MS * MS; !finished && sim_now() < end;)
        sim_run(RETRY_MS * MS);
    CHECK(sent, "not every kind of message is acknowledged");
    kinds_must_be_delivered();
    CHECK(finished, "the discard journal cannot be read");
}

/* ---- all days ---- */

static struct sweep {
    uint64_t seed;
    int64_t lasts_ms;
    bool places, share;
    size_t jobs;
    unsigned runs, failed;
    struct run {
        pid_t pid;
        enum interruption what;
        struct failing_call call;
    } running[JOBS];
    char (*found)[SIM_FOUND_MAX]; /* for each job; shared with its process */
} sweep = {.seed = 1};

/* Waits for a run to end. Returns its place, or NULL if none is running. */
static struct run *end_run(void)
{
    int status;
    pid_t pid = wait(&status);
    struct run *r = sweep.running;
    if (pid < 0)
        return NULL;
    while (r->pid != pid)
        r++;
    r->pid = 0;
    if (status == 0 || ++sweep.failed > TOLD_MAX)
        return r;
    const char *text = WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : sweep.found[r - sweep.running];
    printf("FAILED group --failures --seed %" PRIu64 " --lasts %" PRId64 " %s %s %u: %.*s\n", sweep.seed,
           sweep.lasts_ms, interruption_name(r->what), call_kind_name(r->call.kind), r->call.n,
           (int)strcspn(text, "\n"), text);
    return r;
}

static void start_run(enum interruption what, struct failing_call call)
{
    struct run *r = sweep.running;
    while (r < sweep.running + sweep.jobs && r->pid)
        r++;
    if (r == sweep.running + sweep.jobs)
        r = end_run();
    sim_found_text = sweep.found[r - sweep.running];
    snprintf(sim_found_text, SIM_FOUND_MAX, "the process ends");
    *r = (struct run){fork(), what, call};
    sweep.runs++;
    if (r->pid)
        return;
    alarm(RUN_SECONDS);
    dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO); /* the failures are meant */
    RAND_bytes((unsigned char[1]){0}, 1); /* reseeds after the fork, with allocations that must not count */
    every_kind_day(sweep.seed, what, &call);
    sim_exit(0);
}

static void end_all(void)
{
    while (end_run())
        ;
}

static void sweep_calls(enum interruption what, enum call_kind kind, struct call_census *census)
{
    unsigned before = sweep.failed, places = 0, runs;
    unsigned every = sweep.share ? test_share() * INTERRUPTIONS : 1;
    memset(census->count, 0, sizeof census->count);
    start_run(what, (struct failing_call){.kind = kind, .census = census});
    end_all();
    runs = sweep.runs;
    uint32_t calls = sweep.failed == before ? census->count[kind] : 0;
    for (uint32_t n = 1; n <= calls; n++) {
        bool is_first = census->is_first[kind][n - 1];
        places += is_first;
        if (!sweep.places || (is_first && (places + sweep.seed + what * test_share()) % every == 0))
            start_run(what, (struct failing_call){kind, n, sweep.lasts_ms, NULL});
    }
    end_all();
    printf("%-8s %-10s %6u calls from %4u places, %6u runs, %u failed\n", interruption_name(what), call_kind_name(kind),
           census->count[kind], places, sweep.runs - runs, sweep.failed - before);
}

/* Returns the number of the name; exits if there is none. */
static int find_name(const char *name, bool is_kind)
{
    for (int i = 0; i < (is_kind ? CALL_KINDS : INTERRUPTIONS); i++)
        if (strcmp(name, is_kind ? call_kind_name((enum call_kind)i) : interruption_name((enum interruption)i)) == 0)
            return i;
    fprintf(stderr, "%s is no %s\n", name, is_kind ? "kind of call" : "interruption");
    sim_exit(2);
}

static void *shared(size_t size)
{
    return mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

int failures_main(int argc, char **argv)
{
    int at = 0;
    for (; at < argc && argv[at][0] == '-'; at++) {
        sweep.share |= strcmp(argv[at], "--share") == 0 && test_share() > 1;
        sweep.places |= sweep.share || strcmp(argv[at], "--places") == 0;
        if (strcmp(argv[at], "--seed") == 0 && at + 1 < argc)
            sweep.seed = strtoull(argv[++at], NULL, 10);
        else if (strcmp(argv[at], "--lasts") == 0 && at + 1 < argc)
            sweep.lasts_ms = strtoll(argv[++at], NULL, 10);
    }
    int only = at < argc ? find_name(argv[at], false) : -1, kind = at + 1 < argc ? find_name(argv[at + 1], true) : -1;
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    sweep.jobs = cores < 1 ? 1 : cores > JOBS ? JOBS : (size_t)cores;
    sweep.found = shared(JOBS * sizeof *sweep.found);
    RAND_bytes((unsigned char *)sweep.found[0], 1); /* makes the library ready, once for all processes */
    log_set_level(LOG_INFO);
    if (at + 2 < argc) {
        const struct failing_call call = {(enum call_kind)kind, (uint32_t)atoi(argv[at + 2]), sweep.lasts_ms, NULL};
        world.verbose = true;
        sim_found_text = sweep.found[0];
        every_kind_day(sweep.seed, (enum interruption)only, &call);
        sim_exit(0);
    }
    struct call_census *census = shared(sizeof *census);
    for (int what = 0; what < INTERRUPTIONS; what++)
        for (int k = 0; k < CALL_KINDS; k++)
            if ((only < 0 || what == only) && (kind < 0 || k == kind))
                sweep_calls((enum interruption)what, (enum call_kind)k, census);
    printf("%u runs, %u failed\n", sweep.runs, sweep.failed);
    return sweep.failed > 0;
}
