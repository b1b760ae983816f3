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
    /* The same, but not for brokers of RocketMQ and of 0.6.0: their defaults or meanings differ, and nobody has chosen that. */
    EQUAL_ONCE_UPGRADED,
};

struct equal_key {
    const char *name;
    enum equal_key_kind kind;
};

extern const struct equal_key equal_keys[]; /* the last name is NULL */

#endif
