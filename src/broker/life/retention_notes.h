/* What "crocket doctor" notes of the retention of topics, and of purges. May block. */
#ifndef CROCKET_BROKER_LIFE_RETENTION_NOTES_H
#define CROCKET_BROKER_LIFE_RETENTION_NOTES_H

struct broker;

void retention_notes_update(struct broker *b);

#endif
