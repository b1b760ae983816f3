/*
 * Records of grants. A grant is what keeps other consumers out of a queue: a lock, or the messages in flight of an ordered
 * or lite pop. A record is a message whose body has lines of JSON, a head and then entries:
 *
 *   {"from":40,"grantsSince":700,"offsetsSince":1}
 *   {"lock":"0@orders@broker-a","group":"G","v":701,"client":"10.0.0.1@7","age":0}
 *   {"pop":"orders","group":"G","queue":0,"v":702,"logEnd":4096,"offset":7,"order":{...}}
 *   {"flight":"%LMQ%$chat$42","group":"G","v":703,"logEnd":4096,"offset":8}
 *
 * An entry is a line of life/leases.h, and has the whole state of its key: the members in front of "v". Without "client"
 * or "order" the grant has ended. "offset" is the group's. Event loops append in any order, so of the entries of a key the
 * one with the highest version "v" counts.
 *
 * Parsed entries are views into their input. Threads: any.
 */
#ifndef CROCKET_BROKER_GRANT_GRANT_RECORD_H
#define CROCKET_BROKER_GRANT_GRANT_RECORD_H

#include "base/json/json.h"

/* Clients cannot send to it, since their topics have no dot. Apache RocketMQ and older releases store the records like
 * any message. */
#define GRANT_TOPIC "rmq_sys_consumer.grants"

struct grant_head {
    int64_t from;          /* queue offset of the first record that a new master has to read */
    int64_t grants_since;  /* version from which on all grants have an entry; older entries give only offsets */
    int64_t offsets_since; /* older entries give no offsets, since one may have been moved back */
    bool is_last;          /* a master without controllers has stopped; member "last", written only if true */
};

struct grant_entry {
    struct str line, key;
    int64_t version;
};

void grant_head_write(const struct grant_head *h, struct buf *out);
/* Takes the head off a record's body. Returns false if it is invalid, or if out of memory. */
bool grant_head_read(struct str *body, struct arena *a, struct grant_head *out);
/* Takes the next entry off the body; invalid lines are passed. Returns false at the end. */
bool grant_entry_next(struct str *body, struct grant_entry *out);

#endif
