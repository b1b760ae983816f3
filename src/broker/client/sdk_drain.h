/*
 * A broker whose machine is about to stop leaves the lists of addresses that SDKs get (decision 29). Only its memory has that, so it
 * returns to them with its next start. Threads: any.
 */
#ifndef CROCKET_BROKER_CLIENT_SDK_DRAIN_H
#define CROCKET_BROKER_CLIENT_SDK_DRAIN_H

#include <stdbool.h>
#include <stdint.h>

struct broker;

void sdk_drain_begin(struct broker *b); /* or prolongs it */
bool sdk_drain_is_on(const struct broker *b);
int64_t sdk_drain_age_ms(const struct broker *b);        /* since the last sdk_drain_begin; -1: it is off */
void sdk_drain_expire(struct broker *b, int64_t now_ms); /* for a machine that has not stopped after all */

#endif
