/*
 * Requests of clients that wait for each response, as calls of the broker's services on a machine that takes itself for
 * the master. For a fibre that belongs to no machine. False: refused, or no response in time; the request may still have
 * had its effect.
 */
#ifndef CROCKET_TESTS_GROUP_REQUESTS_H
#define CROCKET_TESTS_GROUP_REQUESTS_H

#include "broker/pop_records/popped_message.h"
#include "broker/transaction/transaction.h"
#include "machine.h"
#include "model/discard.h"

#define PRODUCER_GROUP "P"
#define LITE_NAME      "session"

enum { STATIC_FIRST_OFFSET = 100 }; /* of a static topic's queue, whose older messages were on another broker */

struct topic_settings {
    const char *attribute, *value; /* NULL: none */
    int32_t queues;                /* 0: one */
    bool is_static;
};

struct sent {
    int64_t log_offset, queue_offset;
    int32_t epoch;
    char recall_handle[200];
};

enum reader {
    READ_PULL, /* from the group's offset, which is then committed */
    READ_POP,
    READ_ORDERED,
    READ_LITE, /* pops the lite topic LITE_NAME */
    READ_KEY,
    READ_ALL, /* pulls the whole queue, and commits nothing */
};

struct reading {
    enum reader reader;
    const char *group;
    char topic[32];
    int32_t queue;        /* of a pull */
    int key;              /* of a look-up */
    int64_t invisible_ms; /* of a pop */
    bool is_default;    /* as Java's consumers: a pop asks for the end of a queue, a pull carries an offset to commit */
    struct machine *at; /* NULL: a master */
    struct popped_message *held; /* not NULL: a pop takes one message, and leaves its acknowledgement to the caller */
    /* Gets each message, on the broker's machine, with the number of the response. True: acknowledge it. */
    bool (*received)(const struct msg *m, unsigned response);
};

struct machine *requests_master(void); /* the newest; NULL: there is none now */
int32_t requests_epoch(void);          /* of the master that has responded last */
bool requests_had_replicas(void);      /* that master had enough of them, and could write */

bool request_topic(const char *name, const struct topic_settings *settings);
bool request_group(const char *name, bool lite); /* lite: bound to the topic of its name */
bool request_delete_topic(const char *name);
bool request_delete_group(const char *name); /* with its offsets */
bool request_reset(const char *group, const char *topic, int64_t offset);
bool request_discards(void (*fn)(void *arg, const struct discard_record *r));

bool request_send(const char *topic, struct str body, const char *properties, bool batch, struct sent *out);
bool request_recall(const char *topic, const struct sent *message);
bool request_end_transaction(const struct transaction_end *end);
/* Registers the client as a producer whom the broker asks about half messages. */
bool request_heartbeat(void (*asked)(const struct msg *half));

bool request_read(const struct reading *reading);
bool request_pull_from(const struct reading *reading, int64_t *offset); /* one pull; sets the offset of the next */
bool request_ack(const struct popped_message *message);
/* Of queue 0 of the topic that has the group's name. */
bool request_lock(const char *group, const char *client_id, bool *granted);
bool request_unlock(const char *group, const char *client_id);
bool request_send_back(const char *group, const struct sent *message, int32_t delay_level);

#endif
