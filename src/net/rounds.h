/*
 * Rounds of event loops end by time, so that no connection and no kind of work keeps others waiting.
 *
 * What is left of a round is done in the next ones, in turn: first the other connections that epoll has reported, then
 * one turn for each connection with requests that were received but not handled (net_turn_is_over). Only after that the
 * loop asks epoll again. Each round writes its messages and sends its answers.
 *
 * A single request is never interrupted: one that takes long belongs on a worker thread.
 */
#ifndef CROCKET_NET_ROUNDS_H
#define CROCKET_NET_ROUNDS_H

#include "base/spread.h"

#include <stdbool.h>

struct net_conn;
struct net_loop;

/* Returns whether the connection's turn is over. The protocol then returns from `data` with *want = 0, and gets the
 * bytes that it has not used again later. Call only from `data`, after it has used some bytes, with complete requests
 * left. */
bool net_turn_is_over(struct net_conn *c);

/* Returns the histogram of the processor time of the loop's rounds, in µs. Any thread. */
const struct spread *net_loop_rounds(const struct net_loop *l);

/* Reason for closing the connections of a loop that has no further round: open no other one then. */
extern const char net_stopping[];

#endif
