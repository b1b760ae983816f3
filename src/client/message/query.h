/* Finds stored messages by their ids and keys. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_QUERY_H
#define CROCKET_CLIENT_QUERY_H

#include "client/route.h"
#include "message/message.h"

/* What a message waits for before it is stored in its topic. Until then its queue offset is -1. */
enum rmq_wait { WAITS_NOT, WAITS_FOR_TIME, WAITS_FOR_PRODUCER /* a half message, not committed yet */ };

struct rmq_found {
    struct msg_view v;      /* record, copied into the arena */
    struct str broker_name; /* broker that has the message; empty if unknown */
    const char *address;    /* where rmq_find_... found it; NULL if it was found otherwise */
    enum rmq_wait waits;
    int64_t due_ms;    /* approximate delivery time, for WAITS_FOR_TIME */
    bool is_recalled;  /* with WAITS_FOR_TIME: it will not be delivered */
    bool is_resent;    /* set by rmq_find_dead_letter */
    bool is_compacted; /* found in a compaction log, to which its log offset refers */
};

/* Returns the topic for which a record of a system topic waits; null for any other record. */
struct str rmq_waits_for_topic(const struct msg *m);

/* Returns whether a retry or dead letter of the group was made of this message. */
bool rmq_is_copy(const struct msg *copy, struct str group, const struct msg *original);

/* Copies a record into the arena, as the next request would overwrite it. */
struct rmq_found rmq_found_copy(struct arena *a, const struct msg_view *v, struct str broker_name);

/* Returns the record at an offset of the broker's log, as it is stored, also if it is purged or too old. It is a view
 * that is valid until the next request. */
int rmq_record_at(struct rmq_client *c, const char *address, int64_t offset, struct str *record, struct err *err);
/* Finds a message by its offset id, on the brokers that the name servers know. topic may be null. If no broker has the
 * message, or the id is none, *found is false and the call succeeds. It fails if the message may be on a broker that does not
 * answer. */
int rmq_find_offset_id(struct rmq_client *c, struct str topic, struct str id, struct rmq_found *out, bool *found,
                       struct err *err);
/* Asks the address in the id, whatever is there, but only if the client does not sign. Not for servers. Returns whether the
 * message was found. */
bool rmq_find_unregistered(struct rmq_client *c, struct str topic, struct str id, struct rmq_found *out);

struct rmq_key_query {
    struct str topic, key;
    bool unique;         /* whether the key is a UNIQ_KEY */
    struct str type;     /* "T": the key is a tag, for brokers since 5.4; null: the key is one of the message's KEYS */
    struct str last_key; /* last key of the previous answer, to continue; null: none */
    int64_t begin_ms, end_ms;
    int32_t max; /* maximum number of messages from each broker */
};
/* Finds messages by key on all brokers of the topic, also those that wait for their delivery there. Finding none is not
 * an error. */
int rmq_find_key(struct rmq_client *c, const struct rmq_key_query *q, struct rmq_found **out, size_t *count,
                 struct err *err);

/* Returns whether a search has failed because its topic is a stream topic, whose batches are not in the index. */
bool rmq_is_stream_search(const struct err *err);
/* Adds the messages with the key that one broker has in the topic. */
int rmq_find_key_on(struct rmq_client *c, const struct rmq_broker *b, const struct rmq_key_query *q,
                    struct rmq_found **out, size_t *count, struct err *err);
/* Adds those that wait there for the topic, and are not among *out yet; q->topic blank: for any but a retry topic. After an
 * error *out has those that could be found. */
int rmq_find_waiting_on(struct rmq_client *c, const struct rmq_broker *b, const struct rmq_key_query *q,
                        struct rmq_found **out, size_t *count, struct err *err);
/* Adds those of a compaction topic that have left the key index, which may repeat others. Searches for as long as the
 * client's timeout. Only Crocket's brokers can do that. */
int rmq_find_compacted_on(struct rmq_client *c, const struct rmq_broker *b, const struct rmq_key_query *q,
                          struct rmq_found **out, size_t *count, struct err *err);
/* Like rmq_find_key_on, for an address, and for an id that was stored alone: a stream topic can be searched for that. */
int rmq_find_key_at(struct rmq_client *c, const char *address, const struct rmq_key_query *q, struct rmq_found **out,
                    size_t *count, struct err *err);

/* Sends dead letters back to the consumers of their group. Memory, errors and threads as in client.h. */

/* The dead letters of a group on one broker that have been resent or dropped. */
struct rmq_resent {
    struct rmq_run {
        int64_t queue_id, from, to;
    } * runs; /* sorted; none if the broker does not remember them */
    size_t run_count;
    int64_t count;
};
int rmq_resent(struct rmq_client *c, struct str broker_name, struct str group, struct rmq_resent *out, struct err *err);
/* Call after the last letter of a broker: waits until its marks outlast a restart and a failover. */
int rmq_keep_resent(struct rmq_client *c, struct str broker_name, struct str group, struct err *err);
bool rmq_is_resent(const struct rmq_resent *r, const struct msg *dead);

/* A message that dies again keeps its id, so only the place tells its dead letters apart. */
struct rmq_letter_place {
    struct str broker;
    int32_t queue_id;
    int64_t offset;
};
/* Finds the newest dead letter of the group with that message id that has not been resent, or else the newest. at: only the one there; may be NULL. */
int rmq_find_dead_letter(struct rmq_client *c, struct str group, struct str id, const struct rmq_letter_place *at,
                         struct rmq_found *out, struct err *err);
/* Fails with EDOM if the group has no retry queues: its broker answers "done" to a retry, and drops it. */
int rmq_check_retries(struct rmq_client *c, const char *address, struct str group, struct err *err);
/*
 * Delivers a dead letter to the group again; one of its consumers must be connected. Other groups do not get the
 * message, and the dead letter stays in its queue, marked as resent. Consumers that pull get one more attempt, those that pop get all
 * attempts again.
 */
int rmq_resend(struct rmq_client *c, struct str group, const struct rmq_found *dead, struct err *err);
/* Like rmq_resend, but the caller has to mark the letter afterwards. */
int rmq_resend_unmarked(struct rmq_client *c, struct str group, const struct rmq_found *dead, struct err *err);
struct rmq_letters {
    struct str group;
    const struct rmq_queue *queue;
    const int64_t *offsets; /* ascending, and at least one */
    size_t count;
};
/* Releases up to 0.6 mark only the first letter. */
int rmq_mark_resent(struct rmq_client *c, const struct rmq_letters *which, struct err *err);
/* Returns when the marks and their record in the discard journal outlast a restart and a failover. */
int rmq_drop_letters(struct rmq_client *c, const struct rmq_letters *which, struct err *err);
/* Like rmq_resend, with another body. Consumers that pull get all attempts again, too. */
int rmq_resend_changed(struct rmq_client *c, struct str group, const struct rmq_found *dead, struct str body,
                       struct err *err);

/*
 * Message traces: which clients sent and consumed a message, as they reported it. Memory, errors and threads as in
 * client.h.
 */
struct rmq_trace_event {
    const char *what; /* "sent", "consumed", or "ended" for a transaction */
    struct str group, client;
    struct str result;        /* "success", "failed" or the state of a transaction; null: not reported yet */
    int64_t time_ms, took_ms; /* took_ms: duration; -1: not reported */
};

/* Returns the trace records of a message, oldest first. q->key is the message id; q->topic null: the default trace
 * topic. Finding none is not an error. */
int rmq_trace(struct rmq_client *c, const struct rmq_key_query *q, struct rmq_trace_event **out, size_t *count,
              struct err *err);

#endif
