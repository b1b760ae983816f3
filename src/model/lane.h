/* The attributes that make a consumer group a lane of another one, and what a broker reports of a lane (docs/consumer-groups.md). */
#ifndef CROCKET_MODEL_LANE_H
#define CROCKET_MODEL_LANE_H

#include "base/str.h"

#define LANE_OF       "lane.of"
#define LANE_PROPERTY "lane.property"
#define LANE_VALUE    "lane.value"
#define LANE_PERCENT  "lane.percent"
#define LANE_IDLE     "lane.idle"
enum { LANE_IDLE_DEFAULT = 60, LANE_IDLE_MAX = 86400 }; /* seconds */

/* How a broker's refusal ends if that is why a group does not exist. */
#define LANE_WAS_DELETED "it was a lane, and consumers do not create a deleted lane again"

/* One topic of a lane on one broker. */
struct lane_row {
    struct str lane, base;
    struct str topic;   /* empty: the lane has read none yet */
    struct str state;   /* "open", "closing" while its messages are handed over, or "closed" */
    struct str why;     /* why it is closed although it has members, or why its messages wait; may be empty */
    int64_t unfinished; /* messages that are unread, in flight, or wait for a retry */
};

#endif
