#include "broker/ha/unconfirmed.h"

#include "broker/broker_int.h"
#include "broker/ha/replicas_int.h"

void unconfirmed_note_status(const struct broker *b, int64_t end)
{
    pthread_mutex_lock(&b->replicas->lock);
    if (end > b->replicas->status_end)
        b->replicas->status_end = end;
    pthread_mutex_unlock(&b->replicas->lock);
}

int64_t unconfirmed_status_end(const struct broker *b)
{
    return b->replicas->status_end;
}
