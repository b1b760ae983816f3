/*
 * What a broker still has of a topic, or of all topics, and whether that may leave (docs/adr/0009). Brokers, commands and the
 * console all decide with these functions: nothing leaves while a message waits for a consumer, and a message within its
 * retention leaves only with the user's consent.
 *
 * Thread-safe. Strings are views.
 */
#ifndef CROCKET_MODEL_REMAINS_H
#define CROCKET_MODEL_REMAINS_H

#include "base/json/json.h"

#define DISCARD_READ     "discard-read" /* the names of these options in all commands */
#define DISCARD_RETAINED "discard-retained"

enum remains_kind {
    /* Only the user can give these up. */
    REMAINS_GIVEN_UP,  /* transactions that recheckTransactions can bring back */
    REMAINS_RETAINED,  /* dead letters, and messages within their topic's own retention, read or not */
    REMAINS_BROADCAST, /* within their retention, while a group broadcasts; they also count as read or retained */
    REMAINS_READ,      /* read, and within fileReservedTime or the time of tiered storage */
    /* No option gives these up. */
    REMAINS_UNREAD,    /* a group has not consumed them */
    REMAINS_UNCLAIMED, /* no group reads them, and they are within their retention */
    REMAINS_RETRIES,
    REMAINS_POPPED,
    REMAINS_DELAYED, /* with a delay level or a delivery time */
    REMAINS_UNDECIDED,
    REMAINS_KINDS
};

struct remains_part {
    int64_t messages;
    int64_t until_ms;        /* when the last of them is due or expires; 0: that does not end by itself */
    struct str topic, group; /* of one of them; empty if there is none */
};

struct remains {
    struct remains_part of[REMAINS_KINDS];
};

/* What the user gives up. */
struct remains_consent {
    bool read;
    bool retained; /* includes `read` */
    bool risks;    /* broadcasting consumers may miss messages */
};

void remains_add(struct remains *r, enum remains_kind kind, struct remains_part more);
/* Returns whether messages of this kind keep their topic or broker from leaving. */
bool remains_hold(const struct remains *r, enum remains_kind kind, struct remains_consent c);
/* Returns the first kind that holds, or REMAINS_KINDS if all may leave. */
enum remains_kind remains_obstacle(const struct remains *r, struct remains_consent c);
/* Returns the first kind that needs the user's consent and does not end within minutes, or REMAINS_KINDS. A command stops for
 * it, and waits for the others. */
enum remains_kind remains_question(const struct remains *r, struct remains_consent c, int64_t now_ms);
/* Returns the number of messages that are delivered later: retries, and popped, delayed and half messages. */
int64_t remains_to_come(const struct remains *r);

const char *remains_name(enum remains_kind kind); /* such as "delayed messages" */
enum { REMAINS_TEXT = 700 };
/* Formats how many messages there are, until when, and what ends that, as a continuation of "BROKER has ". */
const char *remains_text(const struct remains *r, enum remains_kind kind, char out[REMAINS_TEXT]);

void remains_write(struct jw *w, const struct remains *r); /* writes members */
/* Returns false if a kind is missing: a response that is not understood must not count as "nothing". */
bool remains_read(const struct json *json, struct remains *out);

#endif
