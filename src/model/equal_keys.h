/*
 * The settings that must be equal on all brokers of a cluster and of its shards, because they decide what is kept and who
 * may do what. Many other settings differ between machines for good reasons. A shard that differs in one is refused.
 */
#ifndef CROCKET_MODEL_EQUAL_KEYS_H
#define CROCKET_MODEL_EQUAL_KEYS_H

enum equal_key_kind {
    EQUAL_AT_START, /* a shard has to start with the value, even if a command has set it for the cluster */
    EQUAL_AT_JOIN,  /* addShard copies the value if a command has set it for the cluster */
    EQUAL_ALWAYS,   /* the same, and the doctor also reports a difference, which syncSettings repairs */
};

struct equal_key {
    const char *name;
    enum equal_key_kind kind;
};

extern const struct equal_key equal_keys[]; /* the last name is NULL */

#endif
