/* Why a call to another server has failed. Callers decide by this, and not by errno values or remarks. Thread-safe. */
#ifndef CROCKET_CLIENT_FAILURE_H
#define CROCKET_CLIENT_FAILURE_H

#include "base/err.h"
#include "base/str.h"

struct rmq_client;

enum rmq_failure {
    RMQ_NOT_SENT,      /* the server is away: its name is unknown, or nothing listens there */
    RMQ_NOT_CONNECTED, /* nothing was sent either, but the server may run behind a broken link */
    /* With these three the outcome is unknown. */
    RMQ_SILENT,
    RMQ_BROKEN,     /* the connection has ended, or cannot be used */
    RMQ_UNREADABLE, /* the response */
    /* The server has refused. */
    RMQ_NOT_MASTER, /* or not for sure: a failover is going on */
    RMQ_BUSY,
    RMQ_UNSUPPORTED,
    RMQ_FORBIDDEN,
    RMQ_REFUSED,
    RMQ_LOCAL, /* no call has failed */
};

enum rmq_failure rmq_failure_of(const struct err *err);
bool rmq_is_unreached(const struct err *err);  /* up to RMQ_SILENT */
bool rmq_is_lost(const struct err *err);       /* up to RMQ_BROKEN: no response has come */
bool rmq_is_unanswered(const struct err *err); /* up to RMQ_UNREADABLE: it is unknown what the server has */
/* Returns what the caller may do after the error: bits of enum rem_remedy. */
unsigned rmq_remedy(const struct err *err);

/* ---- older releases and Java's servers ---- */

bool rmq_is_unsupported(const struct err *err);
/* Older brokers with users refuse an unknown request as forbidden, so this is also true if the user lacks a permission. */
bool rmq_may_be_unsupported(const struct err *err);
/* Tells those two apart, by asking for a topic that the user may read. That can replace *err. */
bool rmq_confirm_unsupported(struct rmq_client *c, const char *address, struct str topic, struct err *err);

/* Refusals that only their remarks tell apart. */
enum rmq_remark {
    REMARK_UNKNOWN_ATTRIBUTE,
    REMARK_NO_RECORD,
    REMARK_NO_PART,
    REMARK_NO_SQL,
    REMARK_DELETED_LANE,
    REMARK_USER_EXISTS,
    REMARK_NO_POLICY,
    REMARK_UNSIGNED,
    REMARK_NO_USER, /* the signer is unknown or locked */
    REMARK_WRONG_SIGNATURE,
    REMARK_LACKS_PERMISSION, /* the signature was accepted */
    REMARK_NO_RESERVE_MARK,  /* with REMARK_UNKNOWN_ATTRIBUTE: the attribute is RESERVE_APPLIED */
    REMARK_AWAY,             /* the master or the primary region is changing */
    REMARK_DECIDED_BEFORE,   /* the transaction has ended the other way */
};
bool rmq_remark_is(struct str text, enum rmq_remark remark);
bool rmq_has_remark(const struct err *err, enum rmq_remark remark);
/* Brokers refuse to delete an attribute that is gone, and to set a fixed one again, also if an earlier attempt of the same
 * request is the reason. Returns the attribute that such an error names, as a view of it; null for other errors. */
struct str rmq_refused_attribute(const struct err *err);

/* ---- errors for people; programs, JSON and "crocket admin" keep the server's own code and remark ---- */

/* The error for a refusal is the server, one of these, the code, ": " and the remark. */
#define RMQ_TOOL_REFUSED    " answered with code "
#define RMQ_LIBRARY_REFUSED " refuses with code "
#define RMQ_SIGN_IN         " Sign in with ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET_KEY" /* follows REMARK_UNSIGNED */

enum { PLAIN_ERROR = 1024 };
/* Returns the text of an error with a server's refusal in the user's words: without the numeric code, and with advice in
 * place of the remarks that clients match. The result is `out`, or the text itself if it has no refusal. */
const char *rmq_plain_error(const char *text, char out[PLAIN_ERROR]);

#endif
