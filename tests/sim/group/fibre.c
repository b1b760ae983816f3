#include "fibre.h"

#include "os/grace.h"
#include "ready.h"

#include <poll.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>

enum { FIBRES = 512, BUCKETS = 256, EVENTS = 1 << 16, STACK = 512 * 1024, SLICE_NS = 1000, SPIN = 200000 };

/* AddressSanitizer has to know whose stack is used. */
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#define LEAVE_STACK(mine, other, size) __sanitizer_start_switch_fiber(mine, other, size)
#define ENTER_STACK(mine, other, size) __sanitizer_finish_switch_fiber(mine, other, size)
#else
#define LEAVE_STACK(mine, other, size) ((void)(mine), (void)(other), (void)(size))
#define ENTER_STACK(mine, other, size) ((void)(mine), (void)(other), (void)(size))
#endif

struct fibre {
    ucontext_t context; /* it begins there */
    jmp_buf here;       /* and goes on there */
    void *stack, *asan;
    void *grace; /* of fibre_grace, while it waits */
    struct machine *machine;
    char name[16];
    void (*fn)(void *arg);
    void *arg;
    enum fibre_state { FREE, READY, WAITS, ENDED } state;
    bool begun;
    bool idle;  /* its function has returned: it can run another without a new context */
    bool alone; /* nobody waits for its end */
    short events;
    bool woken;
};

/* Of fibres, by their index. */
struct set {
    uint64_t words[FIBRES / 64];
};

struct event {
    int64_t due;
    uint64_t number; /* of two at one time the earlier made comes first */
    void (*fn)(void *arg);
    void *arg;
};

static struct {
    int64_t now;
    uint64_t random;
    struct fibre fibres[FIBRES];
    size_t count;
    /* What is looked at all the time is kept apart from them, in few cache lines. */
    struct {
        struct set ready, on_file;
        struct set on_what[BUCKETS]; /* by the hash of what they wait for */
        const void *what[FIBRES];    /* NULL: it does not wait, or not for that */
        int fd[FIBRES];
        /* A tournament tree: fibre i is at FIBRES + i, each node has the earlier time of its two children, and the root is at
         * 1. NEVER: it does not wait, or not for a time. */
        int64_t until[2 * FIBRES];
    } turns;
    struct fibre *current;
    struct machine *here;
    jmp_buf scheduler;
    void *asan;
    const void *stack; /* the scheduler's */
    size_t stack_size;
    bool touched;              /* a descriptor, since they were looked at */
    struct event heap[EVENTS]; /* from 1 */
    size_t heap_len;
    uint64_t events;
    struct {
        const struct machine *machine;
        int64_t until;
    } frozen[16];
    uint64_t spins;
} sim = {.now = 1000 * MS, .turns.until = {[0 ... 2 * FIBRES - 1] = NEVER}};

/* ---- time and chance ---- */

int64_t sim_now(void)
{
    return sim.now;
}

void sim_seed(uint64_t seed)
{
    sim.random = seed * 0x9E3779B97F4A7C15u + 1;
}

uint64_t sim_random(uint64_t below)
{
    uint64_t x = sim.random += 0x9E3779B97F4A7C15u;
    x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9u;
    x = (x ^ (x >> 27)) * 0x94D049BB133111EBu;
    x ^= x >> 31;
    return below ? x % below : 0;
}

static bool before(const struct event *a, const struct event *b)
{
    return a->due != b->due ? a->due < b->due : a->number < b->number;
}

void sim_after(int64_t ns, void (*fn)(void *arg), void *arg)
{
    const struct event e = {sim.now + ns, sim.events++, fn, arg};
    size_t i = ++sim.heap_len;
    if (i == EVENTS) {
        fprintf(stderr, "too many events\n");
        abort();
    }
    for (; i > 1 && before(&e, &sim.heap[i / 2]); i /= 2)
        sim.heap[i] = sim.heap[i / 2];
    sim.heap[i] = e;
}

static struct event take_event(void)
{
    const struct event first = sim.heap[1], last = sim.heap[sim.heap_len--];
    size_t i = 1;
    for (size_t child; (child = 2 * i) <= sim.heap_len; i = child) {
        if (child < sim.heap_len && before(&sim.heap[child + 1], &sim.heap[child]))
            child++;
        if (before(&last, &sim.heap[child]))
            break;
        sim.heap[i] = sim.heap[child];
    }
    sim.heap[i] = last;
    return first;
}

/* ---- who waits for what ---- */

static void put(struct set *s, size_t i, bool in)
{
    uint64_t bit = UINT64_C(1) << i % 64;
    s->words[i / 64] = in ? s->words[i / 64] | bit : s->words[i / 64] & ~bit;
}

/* The first member from there; end: there is none before it. */
static size_t next_in(const struct set *s, size_t from, size_t end)
{
    while (from < end) {
        uint64_t bits = s->words[from / 64] >> from % 64;
        if (bits) {
            from += (size_t)__builtin_ctzll(bits);
            break;
        }
        from = (from / 64 + 1) * 64;
    }
    return from < end ? from : end;
}

static struct set *bucket_of(const void *what)
{
    return &sim.turns.on_what[((uintptr_t)what * 0x9E3779B97F4A7C15u >> 40) % BUCKETS];
}

static void set_until(size_t i, int64_t until)
{
    int64_t *tree = sim.turns.until;
    if (tree[FIBRES + i] == until)
        return;
    for (size_t at = FIBRES + i; at; at /= 2) {
        tree[at] = until;
        until = tree[at ^ 1] < until ? tree[at ^ 1] : until;
    }
}

static size_t first_due(void)
{
    size_t at = 1;
    while (at < FIBRES)
        at = 2 * at + (sim.turns.until[2 * at] != sim.turns.until[1]);
    return at - FIBRES;
}

/* ---- fibres ---- */

struct machine *sim_here(void)
{
    return sim.here;
}

struct machine *sim_as(struct machine *m)
{
    struct machine *before = sim.here;
    sim.here = m;
    return before;
}

bool sim_is_fibre(void)
{
    return sim.current != NULL;
}

static void become(struct fibre *f, enum fibre_state state)
{
    size_t i = (size_t)(f - sim.fibres);
    f->state = state;
    put(&sim.turns.ready, i, state == READY);
    put(&sim.turns.on_file, i, false);
    put(bucket_of(sim.turns.what[i]), i, false);
    sim.turns.what[i] = NULL;
    set_until(i, NEVER);
}

static void wake(struct fibre *f)
{
    become(f, READY);
    f->woken = true;
}

static void leave(void)
{
    struct fibre *self = sim.current;
    void *local = fibre_local(NULL);
    self->grace = fibre_grace(NULL);
    LEAVE_STACK(&self->asan, sim.stack, sim.stack_size);
    if (_setjmp(self->here) == 0)
        _longjmp(sim.scheduler, 1);
    ENTER_STACK(self->asan, &sim.stack, &sim.stack_size);
    fibre_local(local);
    fibre_grace(self->grace);
    self->grace = NULL;
}

/* A fibre that stayed in its grace period would keep all machines from freeing memory. */
static void end_grace(struct fibre *f)
{
    void *mine = fibre_grace(f->grace);
    grace_leave();
    fibre_grace(mine);
    f->grace = NULL;
}

static void begin(void)
{
    struct fibre *self = sim.current;
    ENTER_STACK(NULL, &sim.stack, &sim.stack_size);
    for (;;) {
        self->fn(self->arg);
        grace_leave();
        become(self, self->machine && !self->alone ? ENDED : FREE); /* nobody waits for one of the network either */
        fibre_wake(self, true);
        self->idle = true;
        leave();
    }
}

static void prepare(struct fibre *f)
{
    if (f->stack == NULL)
        f->stack = mmap(NULL, STACK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    f->begun = false;
    getcontext(&f->context);
    f->context.uc_stack.ss_sp = f->stack;
    f->context.uc_stack.ss_size = STACK;
    makecontext(&f->context, begin, 0);
}

struct fibre *fibre_start(struct machine *m, const char *name, void (*fn)(void *arg), void *arg)
{
    struct fibre *f = sim.fibres;
    while (f < sim.fibres + sim.count && f->state != FREE)
        f++;
    if (f == sim.fibres + FIBRES) {
        fprintf(stderr, "too many fibres\n");
        abort();
    }
    if (f == sim.fibres + sim.count)
        sim.count++;
    if (!f->idle)
        prepare(f);
    f->machine = m;
    f->fn = fn;
    f->arg = arg;
    f->idle = f->alone = false;
    snprintf(f->name, sizeof f->name, "%s", name);
    become(f, READY);
    return f;
}

void fibre_run(struct machine *m, const char *name, void (*fn)(void *arg), void *arg)
{
    fibre_start(m, name, fn, arg)->alone = true;
}

void fibre_join(struct fibre *f)
{
    while (f->state != ENDED)
        fibre_wait(f, NEVER);
    become(f, FREE);
}

void fibres_kill(struct machine *m)
{
    for (size_t i = 0; i < sim.count; i++)
        if (sim.fibres[i].machine == m) {
            become(&sim.fibres[i], FREE);
            end_grace(&sim.fibres[i]);
        }
    if (sim.current && sim.current->machine == m) {
        grace_leave();
        leave();
    }
}

void fibres_freeze(const struct machine *m, int64_t ns)
{
    size_t i = 0;
    while (sim.frozen[i].machine && sim.frozen[i].machine != m)
        i++;
    sim.frozen[i].machine = m;
    sim.frozen[i].until = sim.now + ns;
}

static int64_t frozen_until(const struct fibre *f)
{
    for (size_t i = 0; sim.frozen[i].machine; i++)
        if (sim.frozen[i].machine == f->machine)
            return sim.frozen[i].until;
    return 0;
}

static bool wait_here(const void *what, int fd, short events, int64_t until)
{
    struct fibre *self = sim.current;
    if (self == NULL) {
        fprintf(stderr, "the simulation itself would have to wait\n");
        abort();
    }
    size_t i = (size_t)(self - sim.fibres);
    become(self, WAITS);
    set_until(i, until);
    put(bucket_of(what), i, what != NULL);
    put(&sim.turns.on_file, i, fd >= 0);
    sim.turns.what[i] = what;
    sim.turns.fd[i] = fd;
    self->events = events;
    self->woken = false;
    leave();
    return self->woken;
}

bool fibre_wait(const void *what, int64_t until)
{
    return wait_here(what, -1, 0, until);
}

bool fibre_wait_file(int fd, short events, int64_t until)
{
    sim.touched |= ready_event_of(fd, NULL) || ready_maybe(fd, events);
    return wait_here(NULL, fd, events, until);
}

void fibre_wake(const void *what, bool all)
{
    for (size_t i = 0; (i = next_in(bucket_of(what), i, sim.count)) < sim.count; i++) {
        if (sim.turns.what[i] != what)
            continue;
        wake(&sim.fibres[i]);
        if (!all)
            return;
    }
}

/* ---- turns ---- */

static void run(struct fibre *f)
{
    if (++sim.spins > SPIN) {
        fprintf(stderr, "%s goes round in circles\n", f->name);
        abort();
    }
    grace_leave(); /* the simulation itself keeps no queue */
    sim.now += SLICE_NS;
    sim.current = f;
    sim.here = f->machine;
    /* Unlike swapcontext these do not ask the kernel for anything. */
    LEAVE_STACK(&sim.asan, f->stack, STACK);
    if (_setjmp(sim.scheduler) == 0) {
        if (f->begun)
            _longjmp(f->here, 1);
        f->begun = true;
        setcontext(&f->context);
    }
    ENTER_STACK(sim.asan, NULL, NULL);
    sim.current = NULL;
    sim.here = NULL;
}

static bool run_between(size_t from, size_t end)
{
    bool any = false;
    for (size_t i = from; (i = next_in(&sim.turns.ready, i, end)) < end; i++) {
        if (frozen_until(&sim.fibres[i]) > sim.now)
            continue;
        any = true;
        run(&sim.fibres[i]);
    }
    return any;
}

static bool run_ready(void)
{
    size_t n = sim.count, first = n ? sim_random(n) : 0;
    bool any = run_between(first, n);
    return run_between(0, first) || any;
}

void fibre_touched(void)
{
    sim.touched = true;
}

static bool look_at_files(void)
{
    bool any = false;
    if (!sim.touched)
        return false;
    sim.touched = false;
    for (size_t i = 0; (i = next_in(&sim.turns.on_file, i, sim.count)) < sim.count; i++) {
        struct fibre *f = &sim.fibres[i];
        struct pollfd p = {.fd = sim.turns.fd[i], .events = f->events};
        if (frozen_until(f) > sim.now) {
            sim.touched = true; /* for later */
            continue;
        }
        if (ready_ask(&p) == 0)
            continue;
        wake(f);
        any = true;
    }
    return any;
}

static bool all_move(void)
{
    for (size_t i = 0; sim.frozen[i].machine; i++)
        if (sim.frozen[i].until > sim.now)
            return false;
    return true;
}

/* The first time that a fibre waits for, while some machines stand still: theirs wait at least as long. */
static int64_t first_that_moves(void)
{
    int64_t first = NEVER;
    for (size_t i = 0; i < sim.count; i++) {
        const struct fibre *f = &sim.fibres[i];
        int64_t due = f->state == READY ? 0 : sim.turns.until[FIBRES + i];
        if (due >= first)
            continue;
        int64_t frozen = frozen_until(f);
        due = due < frozen ? frozen : due;
        first = due < first ? due : first;
    }
    return first;
}

/* When something happens next; who waited for this time is ready then. */
static int64_t next_time(void)
{
    int64_t next = sim.heap_len ? sim.heap[1].due : NEVER;
    int64_t first = all_move() ? sim.turns.until[1] : first_that_moves();
    return first < next ? first : next;
}

static void wake_due(void)
{
    while (sim.turns.until[1] <= sim.now)
        become(&sim.fibres[first_due()], READY);
}

void sim_run(int64_t ns)
{
    int64_t end = sim.now + ns;
    while (sim.now < end) {
        if (run_ready() || look_at_files())
            continue;
        int64_t next = next_time();
        if (next >= end) {
            sim.now = end;
            return;
        }
        if (next > sim.now) {
            sim.now = next;
            sim.spins = 0;
        }
        wake_due();
        while (sim.heap_len && sim.heap[1].due <= sim.now) {
            const struct event e = take_event();
            e.fn(e.arg);
        }
    }
}
