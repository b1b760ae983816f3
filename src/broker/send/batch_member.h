/*
 * Which message of a batch a consumer sends back. The request names the log offset, which all messages of a record share,
 * so its id decides. A frontend, whose receipt handles have no id, gives the queue offset in its place. Any thread.
 */
#ifndef CROCKET_BROKER_SEND_BATCH_MEMBER_H
#define CROCKET_BROKER_SEND_BATCH_MEMBER_H

#include "message/message.h"
#include "model/refusal.h"

struct store;

/* *v is a record in `record`. If that is a batch, replaces both by the message with this id. Refuses if the id names none
 * or several; a Remoting consumer then sends its message to the retry topic itself. */
bool batch_member_pick(struct store *s, struct str id, struct buf *record, struct msg_view *v, struct refusal *no);
/* The code of that refusal if there is no id. A code reaches a frontend from another broker too. */
#define BATCH_MEMBER_UNNAMED REFUSED_INVALID_PARAMETER

enum { BATCH_MEMBER_ID_SIZE = 24 };
/* Returns the id that stands for the message with this queue offset. */
struct str batch_member_at(char id[BATCH_MEMBER_ID_SIZE], int64_t queue_offset);

#endif
