/* What the discard journals say of one message, for where.h. A broker without a journal, or one that refuses the request,
 * says nothing. Memory and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_WHERE_DISCARDS_H
#define CROCKET_CLIENT_ADMIN_WHERE_DISCARDS_H

#include "client/message/query.h"
#include "model/delivery.h"

/* Returns the record of a message that waited for its time or its transaction, and was not delivered; NULL: none. */
const struct discard_record *rmq_discard_of_waiting(struct rmq_client *c, const struct rmq_found *f);
/* Looks for the record of a message that cannot be read, by its id or offset id. *findings: number of open findings that
 * name no id, so that the message may be among theirs. */
const struct discard_record *rmq_discard_by_id(struct rmq_client *c, struct str id, size_t *findings);

#endif
