#include "model/equal_keys.h"

#include <stddef.h>

const struct equal_key equal_keys[] = {
    {"brokerClusterName", EQUAL_AT_START},       {"authenticationEnabled", EQUAL_AT_START},
    {"authorizationEnabled", EQUAL_AT_START},    {"aclEnable", EQUAL_AT_START},
    {"tieredStoreEnable", EQUAL_AT_START},       {"flushDiskType", EQUAL_AT_JOIN},
    {"allAckInSyncStateSet", EQUAL_AT_JOIN},     {"failUnconfirmedSends", EQUAL_AT_JOIN},
    {"cleanFileForciblyEnable", EQUAL_AT_JOIN},  {"diskSpaceCleanForciblyRatio", EQUAL_AT_JOIN},
    {"messageDelayLevel", EQUAL_AT_JOIN},        {"enableLmq", EQUAL_AT_JOIN},
    {"enableMultiDispatch", EQUAL_AT_JOIN},      {"enablePropertyFilter", EQUAL_AT_JOIN},
    {"fileReservedTime", EQUAL_ALWAYS},          {"tieredStoreFileReservedTime", EQUAL_ALWAYS},
    {"deleteGraceHours", EQUAL_ALWAYS},          {"maxMessageSize", EQUAL_ALWAYS},
    {"timerMaxDelaySec", EQUAL_ALWAYS},          {"transactionCheckMax", EQUAL_ALWAYS},
    {"autoCreateTopicEnable", EQUAL_ALWAYS},     {"autoCreateSubscriptionGroup", EQUAL_ALWAYS},
    {"defaultMessageRequestMode", EQUAL_ALWAYS}, {NULL},
};
