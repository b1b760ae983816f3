/*
 * The broker's housekeeping thread: samples statistics, saves consumer offsets, removes clients without heartbeats.
 * Threads: start and stop from the main thread.
 */
#ifndef CROCKET_BROKER_LIFE_BACKGROUND_H
#define CROCKET_BROKER_LIFE_BACKGROUND_H

#include "base/err.h"

struct broker;
struct background;

int background_start(struct broker *b, struct err *err); /* sets b->background */
void background_stop(struct broker *b);                  /* does nothing if it does not run */
void background_step(struct background *bg);             /* does the housekeeping that is due; called every second */

#endif
