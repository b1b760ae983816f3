/*
 * RocketMQ's replication protocol (HA): big-endian, without framing. It has two dialects: classic pairs, and groups
 * that a controller leads ("auto switch"), where replicas identify themselves and epochs are compared.
 *
 *   classic  replica: i64 end of its copy of the log; the first one is where it wants to begin
 *            master:  i64 offset, i32 length, bytes of the log; length 0 is a heartbeat
 *   epochs   replica: i32 HANDSHAKE, i16 from the last file, i16 learner, i64 broker id; later i32 TRANSFER, i64 offset
 *            master:  i32 HANDSHAKE, i32 bytes of epochs, i64 end of its log, i32 last epoch, epochs of i32 epoch and
 *                     i64 start; later i32 TRANSFER, i32 length, i64 offset, i32 epoch, i64 start of the epoch,
 *                     i64 confirmed offset, bytes of the log
 *
 *   tables   Crocket's brokers also exchange versions of the master's tables (topics, groups, ...). A version is sent
 *            in place of an offset, as -1 minus the version. The master sends its own version with length 0; a replica
 *            sends the version that it has copied, HA_NO_TABLES at first. A replica asks for versions in its
 *            HANDSHAKE, by 2 in "from the last file". A classic replica asks by its second message, if the master's
 *            status (GET_BROKER_HA_STATUS) has a tablesVersion
 *   digests  travel over the port for clients. By 4 in "from the last file", a replica announces that it will send
 *            REPORT_DIGEST_RESULT there, and should not join the in-sync set before
 *   tickets  with users, a Crocket replica begins with HA_TICKET_MARK and the 16 bytes of a ticket, in both dialects
 *
 * Plain functions over the caller's memory.
 */
#ifndef CROCKET_WIRE_HA_HA_FRAME_H
#define CROCKET_WIRE_HA_HA_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HA_CLASSIC_REPORT = 8,
    HA_CLASSIC_CHUNK = 12,
    HA_HELLO = 16,
    HA_REPORT = 12,
    HA_GREETING = 20,
    HA_EPOCH = 12,
    HA_CHUNK = 36,
    HA_HEAD_MAX = HA_CHUNK,
};

/* Neither an offset, as it is negative, nor a handshake. It is no longer than either. */
#define HA_TICKET_MARK "\xC0TICKET1"
enum { HA_TICKET_MARK_SIZE = 8 };

/* The first message of a replica. */
struct ha_hello {
    bool from_last_file; /* an empty replica wants only the newest file */
    bool learner;        /* never a member of the in-sync set */
    bool tables;         /* the replica understands versions of the master's tables */
    bool fetches;        /* it may lack what outlives the commit log, and will report when it has it */
    int64_t broker_id;
};

/* The master's answer to a replica's first message. The epochs follow, as many as `epochs` says. */
struct ha_greeting {
    int64_t log_end;
    int32_t last_epoch;
    uint32_t epochs;
};

struct ha_epoch {
    int32_t epoch;
    int64_t start;
};

/* Header before each piece of the log that the master sends. The classic dialect has no epochs: only offset and len are
 * used. */
struct ha_chunk {
    int64_t offset;
    uint32_t len;
    struct ha_epoch epoch;
    int64_t confirmed;
};

void ha_hello_write(uint8_t out[HA_HELLO], const struct ha_hello *h);
bool ha_hello_read(struct ha_hello *h, const uint8_t in[HA_HELLO]); /* returns false if the bytes are not a handshake */
void ha_greeting_write(uint8_t out[HA_GREETING], const struct ha_greeting *g);
bool ha_greeting_read(struct ha_greeting *g, const uint8_t in[HA_GREETING]);
void ha_epoch_write(uint8_t out[HA_EPOCH], const struct ha_epoch *e);
void ha_epoch_read(struct ha_epoch *e, const uint8_t in[HA_EPOCH]);

/* Reported by a replica that has no version of the master's tables yet; versions begin with 2. */
enum { HA_NO_TABLES = 1 };

/* Converts a version of the tables to the offset that stands for it, and back. */
static inline int64_t ha_tables_version(int64_t offset_or_version)
{
    return -1 - offset_or_version;
}

/* Return the size of the message in which a replica reports its offset, and of the header before a piece of the log.
 * epochs: in the dialect with epochs. */
static inline size_t ha_report_size(bool epochs)
{
    return epochs ? HA_REPORT : HA_CLASSIC_REPORT;
}
static inline size_t ha_chunk_size(bool epochs)
{
    return epochs ? HA_CHUNK : HA_CLASSIC_CHUNK;
}
void ha_report_write(uint8_t *out, bool epochs, int64_t offset);
bool ha_report_read(int64_t *offset, const uint8_t *in, bool epochs);
void ha_chunk_write(uint8_t *out, bool epochs, const struct ha_chunk *c);
bool ha_chunk_read(struct ha_chunk *c, const uint8_t *in, bool epochs);

#endif
