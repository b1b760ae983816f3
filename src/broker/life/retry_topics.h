/*
 * The broker creates a retry or dead-letter topic just before it stores its first message. After a crash or a failover
 * the log can have that message although the table of topics lacks the topic; no consumer would ever be given it.
 */
#ifndef CROCKET_BROKER_LIFE_RETRY_TOPICS_H
#define CROCKET_BROKER_LIFE_RETRY_TOPICS_H

#include "base/err.h"

struct broker;

/* Creates those that have messages but no configuration. Call when the broker becomes master. */
int retry_topics_restore(struct broker *b, struct err *err);

#endif
