/*
 * Frees the responses of a step of which nothing is kept, as a command that visits thousands of topics has to. The client's
 * earlier results stay valid. Threads as in client.h.
 */
#ifndef CROCKET_CLIENT_SCRATCH_H
#define CROCKET_CLIENT_SCRATCH_H

#include "client/client.h"

/* Gives the client an empty arena, and returns the former one. What is allocated in that outlives the step. */
static inline struct arena rmq_scratch_begin(struct rmq_client *c)
{
    const struct arena kept = c->arena;
    c->arena = (struct arena){0};
    return kept;
}

/* Frees all results since rmq_scratch_begin. */
static inline void rmq_scratch_end(struct rmq_client *c, const struct arena *kept)
{
    arena_free(&c->arena);
    c->arena = *kept;
}

#endif
