/*
 * The machines of the simulation: controllers and brokers, each with a disk, clocks and a process of its own. The code of both is
 * that of the server; only what is between them and their peers is simulated (network.c, calls.c).
 */
#ifndef CROCKET_TESTS_GROUP_MACHINE_H
#define CROCKET_TESTS_GROUP_MACHINE_H

#include "broker/broker_int.h"
#include "controller/controller.h"
#include "fibre.h"
#include "serve/ha/broker_server.h"
#include "sim/simdisk/fs_sim.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { CONTROLLERS = 3, BROKERS = 3, MACHINES = CONTROLLERS + BROKERS, QUEUES = 2 };
#define TOPIC "T"

/* Something that a controller is to do on its own thread. */
struct job {
    struct job *next;
    void (*fn)(struct machine *m, struct job *job);
};

struct machine {
    size_t number; /* the controllers first */
    struct fs_sim *disk;
    uint64_t slow_ms;      /* what a slow sync takes, at most */
    bool bad_disk;         /* a call fails soon */
    bool powered, running; /* running: its process */
    bool stopping;
    bool is_foreign;                     /* a machine of the second cluster has its address now (disks.c) */
    bool port_is_closed;                 /* nothing gets to its replication port or from there */
    bool unheard;                        /* what it asks other brokers gets lost; it still copies the log */
    int64_t log_lag_ns;                  /* it gets the log so much later */
    int64_t freezes_ns;                  /* it stands still for so long when a replica next asks for offsets */
    unsigned boots, losses;              /* processes so far, and how often the power was lost */
    int64_t mono_ns, wall_ns, drift_ppm; /* its clocks against the simulation's */

    struct controller *controller;
    struct job *jobs, **last_job;
    size_t applied; /* events of the controllers' log */

    struct broker_conf conf;
    struct store_conf store_conf;
    struct broker_server *server;
    struct broker *broker;       /* NULL: closed to clients */
    struct broker *for_servers;  /* the same, but also that of the second cluster, which clients leave alone */
    int workers;                 /* that use it */
    struct net_listener *copies; /* its replication port */
};

extern struct world {
    uint64_t seed;
    bool verbose, sync; /* sync: what was acknowledged outlives the power */
    struct machine machines[MACHINES];
    bool cut[MACHINES][MACHINES];     /* nothing gets from one to the other */
    int64_t delay_ns;                 /* at most, one way */
    bool lags;                        /* a letter may take seconds */
    int least_in_sync;                /* minInSyncReplicas */
    bool alone;                       /* brokers have no replicas and no controllers */
    bool delivers;                    /* all threads of brokers run, also those that have no part in replication */
    const char *const (*settings)[2]; /* more keys for brokers, with their values; the last is NULL */
    int32_t log_file_bytes;           /* 0: the usual size */
    bool expires;                     /* log files older than an hour may be deleted */
    bool lacks_trash;                 /* deleted topics are gone at once */
    bool clocks_differ;               /* wall clocks are seconds apart, and may step */
    bool logs_have_holes;             /* possibly: the power or a disk has failed */
    void (*changed)(void);            /* the controllers have agreed on something */
    void (*joins)(void); /* a master has chosen a new member of its in-sync set, and does not wait for it yet */
} world;

enum { SIM_FOUND_MAX = 4096 };
extern char *sim_found_text; /* why the seed failed; shared with the process that has started it */

/* Ends the seed, and tells why. */
_Noreturn void sim_fail(const char *file, int line, const char *format, ...) __attribute__((format(printf, 3, 4)));
#define FAIL(...) sim_fail(__FILE__, __LINE__, __VA_ARGS__)
#define CHECK(ok, ...)                                                                                                 \
    do {                                                                                                               \
        if (!(ok))                                                                                                     \
            FAIL(__VA_ARGS__);                                                                                         \
    } while (0)
#define SAY(...)                                                                                                       \
    do {                                                                                                               \
        if (world.verbose) {                                                                                           \
            printf("%7" PRId64 "  ", sim_now() / MS);                                                                  \
            printf(__VA_ARGS__);                                                                                       \
            printf("\n");                                                                                              \
        }                                                                                                              \
    } while (0)

_Noreturn void sim_exit(int code);

/* ---- machine.c ---- */

void machine_make(size_t number);
void machine_start(struct machine *m); /* its process; the power is on then */
void machine_kill(struct machine *m); /* the process dies: the kernel keeps what it was given, and closes connections */
void machine_stop(struct machine *m); /* a broker ends in good order, as on SIGTERM. It takes some time */
void machine_lose_power(struct machine *m);
void machine_replace(struct machine *m); /* it loses its power, and gets an empty disk */
/* Its process dies, and it gets this disk (NULL: an empty one). Returns the former one. */
struct fs_sim *machine_swap_disk(struct machine *m, struct fs_sim *disk);
void machine_slow_down(struct machine *m, uint64_t ms, uint64_t every); /* every n-th sync takes up to so long */
void controller_do(struct machine *m, struct job *job);
static inline bool is_broker(const struct machine *m)
{
    return m->number >= CONTROLLERS;
}

/* ---- network.c ---- */

int64_t network_delay(void);
/* fn once it has arrived; when the line is cut, after it is mended, or never. */
void network_send(const struct machine *from, struct machine *to, void (*fn)(void *arg), void *arg);
/* Not before the letter for which *last was given before. */
void network_send_behind(int64_t *last, const struct machine *from, struct machine *to, void (*fn)(void *arg),
                         void *arg);
void network_closed(struct machine *m, bool silently); /* its process is gone */
void network_powered(struct machine *m);
struct machine *machine_at(struct str address); /* "10.0.0.N:PORT" */
void machine_address(const struct machine *m, char out[64]);

#endif
