/*
 * Queries of stored messages by key and by position in the log. The functions read the disk.
 */
#ifndef CROCKET_BROKER_ADMIN_MESSAGE_QUERY_H
#define CROCKET_BROKER_ADMIN_MESSAGE_QUERY_H

#include "base/buf.h"
#include "broker/access/caller.h"
#include "model/subscription.h"
#include "store/store.h"

struct broker;

struct message_query {
    struct str topic, key;
    bool unique;  /* key is a UNIQ_KEY; defaultQueryMaxNum then replaces `max` */
    bool is_tags; /* key is compared with the tags of the messages */
    int64_t begin_ms, end_ms;
    int32_t max;
    bool with_hidden; /* also finds messages below the floor of their queue, to explain them */
};

/* End of the key index at the time of the query. */
struct index_reach {
    int64_t time_ms, physical_offset;
};

/* Appends the records found to *records, oldest first; refused if there are none. *end is set in any case. */
bool messages_query(struct broker *b, const struct caller *c, const struct message_query *q, struct buf *records,
                    struct index_reach *end, struct refusal *no);

/* Appends the record that begins at this log offset. */
bool message_view(struct broker *b, const struct caller *c, int64_t physical_offset, bool with_hidden,
                  struct buf *record, struct refusal *no);

/* Arguments of queue_entries, which shows the entries of a consume queue and whether a group's filter selects them, to
 * find out why a message did not arrive. */
struct queue_entries_args {
    struct str topic;
    int32_t queue_id;
    int64_t index;    /* index of the first entry */
    int32_t count;    /* maximum number of entries; the broker may return fewer */
    struct str group; /* null: no filter is applied */
};

/* Result of queue_entries, in the arena. */
struct queue_entries {
    int64_t min_index, max_index;
    struct store_entry *entries;
    size_t count;
    struct subscription_data *subscription; /* NULL: the group is not subscribed, or no group was given */
    struct str filter;                      /* ConsumerFilterData as JSON; null: a subscription by tags, or none */
};

/* Reads entries of a queue. If args->index is outside of the queue, the request is refused with REFUSED_NOT: there is
 * no entry. */
bool queue_entries(struct broker *b, const struct caller *c, const struct queue_entries_args *args, struct arena *a,
                   struct queue_entries *out, struct refusal *no);

#endif
