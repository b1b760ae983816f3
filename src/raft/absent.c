/* Replaces group.c and message.c in a build without libraft. */
#include "raft/group.h"

#include <errno.h>

struct raft_group *raft_group_open(const struct raft_group_conf *conf, int64_t now_ms, struct err *err)
{
    err_set(err, ENOTSUP,
            "this executable was built without a controller, which needs libraft: build it again with \"./dev build\", "
            "and without CROCKET_CONTROLLER=OFF");
    return NULL;
}

void raft_group_close(struct raft_group *g)
{
}

int64_t raft_group_due(const struct raft_group *g)
{
    return INT64_MAX;
}

bool raft_group_all_follow(const struct raft_group *g, int64_t now_ms)
{
    return false;
}

enum raft_log raft_group_log(const struct raft_group *g)
{
    return RAFT_LOG_EMPTY;
}

void raft_group_require_majority(struct raft_group *g)
{
}

void raft_group_tick(struct raft_group *g, int64_t now_ms)
{
}

bool raft_group_receive(struct raft_group *g, int64_t now_ms, struct str message)
{
    return false;
}

bool raft_group_submit(struct raft_group *g, int64_t now_ms, struct str entry)
{
    return false;
}

bool raft_group_is_sure(const struct raft_group *g, int64_t now_ms)
{
    return false;
}

int raft_group_leader(struct raft_group *g)
{
    return -1;
}

const char *raft_library_version(void)
{
    return NULL;
}
