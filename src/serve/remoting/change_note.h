/* Records in the history and the log what a request has changed of a topic or group. Memory is in the request's arena. */
#ifndef CROCKET_SERVE_REMOTING_CHANGE_NOTE_H
#define CROCKET_SERVE_REMOTING_CHANGE_NOTE_H

#include "base/json/json.h"

struct rem_request;

enum { NOTED_MOST = 100 }; /* items of a list with a note of their own; note_change sums up the rest */

enum noted_kind { NOTED_TOPIC, NOTED_GROUP };
struct noted_config {
    enum noted_kind kind;
    struct str name;
    bool exists;
    const struct json *json; /* the defaults if it does not exist; NULL: out of memory */
};

/* Call the first before the change, and the second after it has succeeded. Without a difference there is no event. */
struct noted_config noted_config(struct rem_request *rq, enum noted_kind kind, struct str name);
void note_config_change(struct rem_request *rq, const struct noted_config *before);

#endif
