#include "model/equal_keys.h"

#include <stddef.h>

const struct equal_key equal_keys[] = {
    {"brokerClusterName", EQUAL_AT_START},
    {"authenticationEnabled", EQUAL_AT_START},
    {"authorizationEnabled", EQUAL_AT_START},
    {"aclEnable", EQUAL_AT_START},
    {"tieredStoreEnable", EQUAL_AT_START},
    {"flushDiskType", EQUAL_AT_JOIN},        /* the doctor names each broker that does not sync */
    {"allAckInSyncStateSet", EQUAL_AT_JOIN}, /* its default depends on how a replica group is set up */
    {"failUnconfirmedSends", EQUAL_ONCE_UPGRADED},
    {"cleanFileForciblyEnable", EQUAL_ONCE_UPGRADED},
    {"diskSpaceCleanForciblyRatio", EQUAL_ONCE_UPGRADED},
    {"messageDelayLevel", EQUAL_ONCE_UPGRADED},
    {"timerWheelEnable", EQUAL_ONCE_UPGRADED},
    {"enableLmq", EQUAL_ONCE_UPGRADED},
    {"enableMultiDispatch", EQUAL_ONCE_UPGRADED},
    {"enablePropertyFilter", EQUAL_ONCE_UPGRADED},
    {"enableRetryTopicV2", EQUAL_ONCE_UPGRADED},
    {"transactionCheckMax", EQUAL_ONCE_UPGRADED},
    {"fileReservedTime", EQUAL_ALWAYS},
    {"tieredStoreFileReservedTime", EQUAL_ALWAYS},
    {"deleteGraceHours", EQUAL_ALWAYS},
    {"maxMessageSize", EQUAL_ALWAYS},
    {"timerMaxDelaySec", EQUAL_ALWAYS},
    {"autoCreateTopicEnable", EQUAL_ALWAYS},
    {"autoCreateSubscriptionGroup", EQUAL_ALWAYS},
    {"defaultMessageRequestMode", EQUAL_ALWAYS},
    {NULL},
};
