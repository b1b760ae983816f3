/* What "crocket doctor" notes of the retention of topics, and of purges. May block. */
#ifndef CROCKET_BROKER_LIFE_RETENTION_NOTES_H
#define CROCKET_BROKER_LIFE_RETENTION_NOTES_H

#include <stdbool.h>
#include <stdint.h>

struct broker;

/* From what the note on topics was last made; zeros at first. */
struct retention_notes {
    uint64_t changes; /* topic_limits_changes */
    bool as_master;
};

void retention_notes_update(struct broker *b, struct retention_notes *last);

#endif
