/* Requests to one broker: state, configuration, cleaning. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_BROKER_H
#define CROCKET_CLIENT_ADMIN_BROKER_H

#include "client/route.h"
#include "model/topic_list.h"

#define RMQ_CLOSED_KEY   "startAcceptSendRequestTimeStamp" /* the setting that closes a broker, and its value then */
#define RMQ_CLOSED_VALUE "253402214400000"

/* Returns the broker's runtime information: version, rates, disk usage ... */
int rmq_runtime_info(struct rmq_client *c, const char *address, struct kv_table *out, struct err *err);
/* Takes a broker out of the SDKs' lists. *longest_ms: age of the oldest delivery that it renews, or 0; -1 if it is in no list. */
int rmq_drain_sdks(struct rmq_client *c, const char *address, int64_t *longest_ms, struct err *err);

/* Finds a machine that may not connect to the broker, by its openTo. machines: addresses with ports, separated by
 * semicolons; host names are looked up here. *host is empty if all may. */
int rmq_refused_host(struct rmq_client *c, const char *address, struct str machines, struct str *host, struct err *err);

/* Returns the configuration as lines of key=value. */
int rmq_broker_config(struct rmq_client *c, const char *address, struct str *out, struct err *err);
/* Returns the value of a key in a configuration of key=value lines; a null view if the key is missing. */
struct str rmq_config_value(struct str config, const char *key);
/* Changes a setting. *note says when the change takes effect; Java's brokers leave it empty. */
int rmq_update_broker_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                             struct str *note, struct err *err);

/* Returns how reads of cold data (no longer in memory) are limited, as JSON. */
int rmq_cold_data_info(struct rmq_client *c, const char *address, struct str *out, struct err *err);
/* Sets how many bytes of cold data the group may read. limit NULL removes the group's own limit. */
int rmq_limit_cold_data(struct rmq_client *c, const char *address, const char *group, const char *limit,
                        struct err *err);

/* Sets how the commit log is read ahead: "0" is the default, "1" suits random reads. */
int rmq_set_read_ahead(struct rmq_client *c, const char *address, const char *mode, struct err *err);

/* Java's brokers can keep consume queues in RocksDB. rmq_check_queues makes such a broker compare them with the queues
 * in files, in the background. */
enum rmq_queue_check { RMQ_QUEUES_GOOD = 0, RMQ_QUEUES_BAD = 1, RMQ_QUEUES_BUSY = 2, RMQ_QUEUES_ERROR = 3 };
struct rmq_queue_checked {
    int32_t status; /* value of enum rmq_queue_check */
    struct str text;
};
int rmq_check_queues(struct rmq_client *c, const char *address, struct str topic, int64_t from_ms,
                     struct rmq_queue_checked *out, struct err *err);
/* Makes the broker write tables to JSON files on its own disk. types: "topics;subscriptionGroups;consumerOffsets". */
int rmq_export_tables(struct rmq_client *c, const char *address, struct str types, struct err *err);

enum rmq_cleaning { RMQ_CLEAN_EXPIRED_QUEUES, RMQ_CLEAN_EXPIRED_LOG, RMQ_CLEAN_UNUSED_TOPICS };
int rmq_clean_broker(struct rmq_client *c, const char *address, enum rmq_cleaning what, struct err *err);

struct rmq_replica {
    struct str address;
    int64_t acked_offset, behind, bytes_per_second, sent_from;
    bool in_sync;
};
struct rmq_ha_status {
    int64_t log_end, in_sync;
    int64_t tables; /* version of the topics, groups and other tables that slaves copy; 0: unknown */
    bool awaits;    /* replicas are about to connect, so it accepts messages with too few of them for a moment */
    bool is_replica;
    struct rmq_replica *replicas;
    size_t count;
};
/* Returns a table that slaves copy, such as the topics, in the broker's own format. code: code of the request. */
int rmq_table(struct rmq_client *c, const char *address, int32_t code, struct str *out, struct err *err);

/* A page of a table: first everything, then what has changed since the last page. */
struct rmq_changes {
    struct str items; /* JSON array (broker/saved/change_page.h) */
    struct str next;  /* names the next page */
    bool whole;       /* the page begins with the start of the table, even if another one was asked for */
    bool more;        /* there are more pages now */
    int64_t log_end;  /* offsets in the page refer to messages before this offset of the log */
    int64_t origin;   /* changes when the broker has lost the table; 0: it is of an older release */
};
/* Reads a page. code: GET_TOPIC_CHANGES, or another such request. since: the member `next` of the last page; null: the
 * first page. Only Crocket's brokers have these requests. */
int rmq_table_changes(struct rmq_client *c, const char *address, int32_t code, struct str since,
                      struct rmq_changes *out, struct err *err);
/* Gives a master a page of a table that it has lost. It adds the items that it lacks. */
int rmq_return_table(struct rmq_client *c, const char *address, const char *table, struct str page, struct err *err);
int rmq_ha_status(struct rmq_client *c, const char *address, struct rmq_ha_status *out, struct err *err);

/* Rates of one of the broker's counters, for example TOPIC_PUT_NUMS of "topic" or GROUP_GET_NUMS of "topic@group". */
struct rmq_rate {
    double tps;    /* messages per second in the last minute */
    int64_t today; /* messages in the last day; in the last hour or minute if a day is not recorded */
};
int rmq_broker_rate(struct rmq_client *c, const char *address, const char *name, struct str key, struct rmq_rate *out,
                    struct err *err);
/* Adds up a counter over several brokers. Brokers without the counter have had no messages and count as 0. */
struct rmq_rate rmq_rate_of(struct rmq_client *c, const struct rmq_brokers *brokers, const char *name, struct str key);

struct rmq_queue_entry {
    int64_t physical_offset, tags_code;
    int32_t size;
    bool wanted; /* whether the group's filter matches the message */
};
struct rmq_queue_entries {
    int64_t min_index, max_index;
    struct rmq_queue_entry *items;
    size_t count;
};
/* Returns entries of a consume queue, starting at an index. group null: without a filter. */
int rmq_queue_entries(struct rmq_client *c, const struct rmq_queue *q, int64_t from, int32_t count, struct str group,
                      struct rmq_queue_entries *out, struct err *err);

/* ---- requests that only Java's servers answer ---- */

/* Start and stop a broker in a BrokerContainer, a process that runs several brokers. config_file is a path on the
 * container's machine. */
int rmq_add_broker(struct rmq_client *c, const char *container, const char *config_file, struct err *err);
int rmq_remove_broker(struct rmq_client *c, const char *container, struct str cluster, struct str broker, int64_t id,
                      struct err *err);

/* Tells a slave that its master is back, and where. It has then stopped to act for the master. */
int rmq_master_returns(struct rmq_client *c, const char *slave, struct str ha_address, struct str address,
                       int64_t log_end, struct err *err);
/* Sets the offset up to which a slave that acts as master treats the master's log as flushed. */
int rmq_reset_master_flush(struct rmq_client *c, const char *address, int64_t offset, struct err *err);
/* Sets the storage for timed messages: "F" for files, "R" for RocksDB. */
int rmq_switch_timer_engine(struct rmq_client *c, const char *address, const char *engine, struct err *err);
/* Makes the broker copy its records of popped messages from RocksDB to the commit log. */
int rmq_export_pops(struct rmq_client *c, const char *address, struct err *err);

/* Asks a master with users for a ticket that opens its replication port once. Only servers get one. */
int rmq_replication_ticket(struct rmq_client *c, const char *master, struct str *ticket, struct err *err);

#endif
