#include "client/readiness.h"

#include "client/client_int.h"
#include <stdio.h>

int rmq_readiness(struct rmq_client *c, const char *namesrv, struct readiness_report *out, struct err *err)
{
    const struct json *json = rmq_ask_json(c, namesrv, REQUEST_BODY(REQ_GET_READINESS, STR_NULL), err);
    if (json == NULL)
        return -1;
    struct health_report *report = &out->machine.report;
    struct str disk = json_str(json, "disk");
    int64_t wait_ms = json_i64(json, "diskWaitMillis", 0);
    out->readiness = readiness_by_name(json_str(json, "readiness"));
    out->machine.has_served = json_bool(json, "hasServed", false);
    *report = (struct health_report){.verdict = health_by_name(json_str(json, "health")),
                                     .disk_wait_ms = wait_ms > 0 && wait_ms < INT32_MAX ? (int32_t)wait_ms : 0,
                                     .disk_is_nearly_full = json_bool(json, "diskNearlyFull", false)};
    if (disk.len)
        snprintf(report->disk, sizeof report->disk, "%.*s", STR_ARG(disk));
    return 0;
}
