#include "sdk/consumer/keys.h"

#include <assert.h>
#include <stdlib.h>

enum { BUCKETS = 256 }; /* a queue holds about a thousand messages */

/* Messages have the hash of their key, since a handler may change the key itself. Two keys with the same hash would merely
 * wait for each other. */
struct keys {
    struct list buckets[BUCKETS]; /* struct held_message, oldest first */
};

struct keys *keys_new(void)
{
    struct keys *keys = malloc(sizeof *keys);
    for (size_t i = 0; keys && i < BUCKETS; i++)
        list_init(&keys->buckets[i]);
    return keys;
}

static struct list *bucket_of(const struct held_message *h)
{
    return &h->q->keys->buckets[h->key % BUCKETS];
}

/* Returns the first message from `node` on that has the same key as h; NULL if there is none. */
static struct held_message *find_same(const struct held_message *h, struct list *node)
{
    for (; node != bucket_of(h); node = node->next)
        if (LIST_ENTRY(node, struct held_message, key_node)->key == h->key)
            return LIST_ENTRY(node, struct held_message, key_node);
    return NULL;
}

void keys_add(struct held_message *h)
{
    const char *key = crocket_message_get(h->m, CROCKET_SHARDING_KEY);
    h->key = str_hash(str_from(key ? key : ""));
    if (find_same(h, bucket_of(h)->next))
        h->state = HELD_BEHIND;
    list_add_tail(bucket_of(h), &h->key_node);
}

struct held_message *keys_remove(struct held_message *h)
{
    if (h->key_node.next == NULL)
        return NULL;
    struct held_message *next = h->state == HELD_BEHIND ? NULL : find_same(h, h->key_node.next);
    list_del(&h->key_node);
    if (next) {
        assert(next->state == HELD_BEHIND);
        next->state = HELD_WAITING;
    }
    return next;
}
