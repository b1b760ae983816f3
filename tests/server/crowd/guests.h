/*
 * Clients that do not behave, each kind in a process of its own.
 *
 * Ownership: guests_leave ends what guests_come began. One thread.
 */
#ifndef CROCKET_CROWD_GUESTS_H
#define CROCKET_CROWD_GUESTS_H

#include "base/err.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct place {
    char broker[32], namesrv[32], filtersrv[32];
    int64_t idle, slow; /* how many connections of these kinds */
    const char *only;   /* a part of the names of those that come; NULL: all */
};

struct guests;

/* Returns when all of them are there. Their connections belong to them. */
struct guests *guests_come(const struct place *p, struct err *err);
void guests_pause(struct guests *g); /* they stay connected and do nothing */
void guests_go_on(struct guests *g);
/* -1: one of them did not get what he came for, such as an answer that says no. */
int guests_check(const struct guests *g, struct err *err);
/* "15000 idle, ..." */
void guests_describe(const struct guests *g, char *text, size_t size);
void guests_leave(struct guests *g);

#endif
