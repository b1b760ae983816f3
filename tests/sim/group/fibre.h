/*
 * Threads that the simulation runs in turn, on one thread: each runs until it would wait, and time passes only when all of them
 * do. So the unchanged code of a server runs, and the same seed brings the same again.
 *
 * A fibre belongs to a machine, whose disk and clock it sees. One that ends suddenly leaves its memory behind, as a killed
 * process does: each seed runs in a process of its own.
 */
#ifndef CROCKET_TESTS_GROUP_FIBRE_H
#define CROCKET_TESTS_GROUP_FIBRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fibre;
struct machine;

#define MS    INT64_C(1000000) /* the simulation counts in nanoseconds */
#define NEVER INT64_MAX

int64_t sim_now(void);
uint64_t sim_random(uint64_t below);
void sim_seed(uint64_t seed);
void sim_after(int64_t ns, void (*fn)(void *arg), void *arg); /* on no machine: must not wait */
void sim_run(int64_t ns);

struct machine *sim_here(void); /* whose code runs now; NULL: the simulation's own */
/* The code that follows is this machine's; returns whose it was. */
struct machine *sim_as(struct machine *m);
bool sim_is_fibre(void);

struct fibre *fibre_start(struct machine *m, const char *name, void (*fn)(void *arg), void *arg);
void fibre_run(struct machine *m, const char *name, void (*fn)(void *arg), void *arg); /* nobody waits for its end */
void fibre_join(struct fibre *f);                        /* waits until it has ended, and frees it */
void fibres_kill(struct machine *m);                     /* none of them runs again, also the one that calls */
void fibres_freeze(const struct machine *m, int64_t ns); /* they stand still, while time passes */

/* Until somebody wakes who waits for this, or the time has come (sim_now). False: the latter. */
bool fibre_wait(const void *what, int64_t until);
static inline void pause_ms(int64_t ms)
{
    fibre_wait(NULL, sim_now() + ms * MS);
}
void fibre_wake(const void *what, bool all);
/* The same for a descriptor; events as for poll. */
bool fibre_wait_file(int fd, short events, int64_t until);
void fibre_touched(void); /* some descriptor may be ready now */

/* What the server keeps for each thread: changes it, and returns what it was. event_loop.c */
void *fibre_local(void *other);
void *fibre_grace(void *other); /* the same for its grace period */

#endif
