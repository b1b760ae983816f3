/*
 * Storing messages that the broker itself creates: delayed messages that are due, retries, replies, returned half
 * messages. put_batch.h stores many at once. Clients' sends go through send/. Threads: any; broker_put may block.
 */
#ifndef CROCKET_BROKER_LOOP_PUT_H
#define CROCKET_BROKER_LOOP_PUT_H

#include "broker/access/caller.h"
#include "message/message.h"
#include "model/refusal.h"
#include "net/conn.h"
#include "store/store.h"

struct broker;
struct topic;

/* Stores m in the queue of t with m's queue id, which must exist, and counts it in the statistics. */
enum put_status broker_put(struct broker *b, struct topic *t, struct msg *m, struct put_result *r);
/* Like broker_put, for a message that the broker has accepted before (store_msg.accepted). */
enum put_status broker_put_again(struct broker *b, struct topic *t, const struct msg *m, struct put_result *r);
/* The same, but it does not wait for the disk. The caller's progress counts only once it is confirmed (saved/confirmed.h). */
enum put_status broker_put_again_unsynced(struct broker *b, struct topic *t, const struct msg *m, struct put_result *r);

/* Returns the topic that a retry or dead letter was first sent to; `otherwise` if it names none that exists. */
struct topic *put_origin(struct broker *b, struct topic *otherwise, struct str properties);
/* Counts a message that has become a dead letter in t, once it is in the log. Copies of a dead letter do not count. */
void put_count_dead_letter(struct broker *b, const struct topic *t, struct str origin);

/* Fills in the refusal for a message that could not be stored. Always returns false. */
bool put_refuse(const struct broker *b, enum put_status status, struct refusal *no);

/* Converts an address to the form stored in messages: IPv4 mapped into IPv6 becomes IPv4. */
void msg_host_from(struct msg_host *out, const struct net_address *a);
/* Returns the born host of messages from this caller. */
struct msg_host caller_host(const struct caller *c);

#endif
