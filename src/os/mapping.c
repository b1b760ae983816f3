/* The handler of SIGBUS for mapped files. It calls the kernel directly: the wrappers of sanitizers are not safe in a
 * signal handler. */
#include "os/mapping.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { HOLES = 64 };

/* A page of a mapping that is covered with zeros. */
struct zero_page {
    uintptr_t page;
    long original; /* address of a second mapping of the file's page, which is moved back later */
};

_Atomic uint32_t mapping_changes;

/* A spin lock is safe in the handler: the signal comes only from reading a mapping, which no holder of the lock does. */
static atomic_flag locked = ATOMIC_FLAG_INIT;
static struct zero_page holes[HOLES];
static size_t n_holes;
static uintptr_t page_size;
static struct sigaction previous;

static void lock(void)
{
    while (atomic_flag_test_and_set_explicit(&locked, memory_order_acquire))
        sched_yield();
}

static void unlock(void)
{
    atomic_flag_clear_explicit(&locked, memory_order_release);
}

/* Puts the files' pages back. One that the kernel refuses to move stays in the table. */
static void restore_all(void)
{
    size_t left = 0;
    for (size_t i = 0; i < n_holes; i++)
        if (syscall(SYS_mremap, holes[i].original, page_size, page_size, MREMAP_MAYMOVE | MREMAP_FIXED,
                    holes[i].page) == -1)
            holes[left++] = holes[i];
    n_holes = left;
}

/* Lays zeros over the page. False: it does not belong to a shared mapping, or the kernel has no room. */
static bool cover(uintptr_t page)
{
    for (size_t i = 0; i < n_holes; i++)
        if (holes[i].page == page)
            return true; /* another thread had the same fault */
    if (n_holes == HOLES)
        restore_all();
    /* With an old size of 0, mremap maps the same page of the file a second time. */
    long original = n_holes < HOLES ? syscall(SYS_mremap, page, 0L, page_size, MREMAP_MAYMOVE, 0L) : -1;
    if (original == -1)
        return false;
    holes[n_holes++] = (struct zero_page){page, original};
    atomic_store(&mapping_changes, (atomic_load(&mapping_changes) + 1) | 1); /* before anybody can see the zeros */
    return syscall(SYS_mmap, page, page_size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1L, 0L) != -1;
}

/* Leaves the signal to the handler that it had before. A fault repeats by itself. */
static void pass_on(siginfo_t *info, void *context)
{
    const bool was_sent = info->si_code <= 0;
    sigaction(SIGBUS, &previous, NULL);
    if (was_sent && previous.sa_flags & SA_SIGINFO)
        previous.sa_sigaction(SIGBUS, info, context); /* a new signal would not name the sender */
    else if (was_sent)
        raise(SIGBUS);
}

static void on_fault(int signal, siginfo_t *info, void *context)
{
    int saved = errno;
    bool covered = false;
    if (info->si_code == BUS_ADRERR) {
        lock();
        covered = cover((uintptr_t)info->si_addr & ~(page_size - 1));
        unlock();
    }
    if (!covered)
        pass_on(info, context);
    errno = saved;
}

static void install(void)
{
    const struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO};
    page_size = (uintptr_t)getpagesize();
    sigaction(SIGBUS, &action, &previous);
}

void mapping_guard(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, install);
}

uint32_t mapping_restore(void)
{
    lock();
    restore_all();
    uint32_t now = atomic_load(&mapping_changes);
    if (n_holes == 0 && now & 1)
        atomic_store(&mapping_changes, now + 1);
    unlock();
    /* If zeros are left, the counter stays odd, and this mark does not match it. */
    return now + (now & 1);
}

void mapping_unmap(void *map, size_t len)
{
    size_t left = 0;
    /* Forget the holes of this mapping: its addresses are about to be used for something else. */
    lock();
    for (size_t i = 0; i < n_holes; i++) {
        if (holes[i].page - (uintptr_t)map < len)
            syscall(SYS_munmap, holes[i].original, page_size);
        else
            holes[left++] = holes[i];
    }
    n_holes = left;
    unlock();
    munmap(map, len);
}

void mapping_note_fault(void)
{
    lock();
    atomic_fetch_add(&mapping_changes, 2);
    unlock();
}
