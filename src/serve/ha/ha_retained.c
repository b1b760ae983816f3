/* Fetches retained messages (tier/retained.h), and the trash items of their topics, from another member of the group. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "broker/ha/long_lived.h"
#include "broker/ha/trash_copies.h"
#include "client/admin/replica_data.h"
#include "serve/ha/ha_compare.h"

static int read_part(void *arg, struct str name, int64_t at, void *to, size_t n, struct err *err)
{
    struct comparison *c = arg;
    struct str got;
    if (at == 0) { /* a look at a footer does not make this replica incomplete */
        c->completeness = FETCHES;
        snprintf(c->lack, LACK_TEXT, "it fetches messages that outlive the log from %s", c->member->address);
    }
    if (c->completeness == FETCHES && !c->repairs(c->arg, c))
        return err_set(err, ECANCELED, "the broker stops");
    for (size_t done = 0; done < n; done += got.len) {
        rmq_forget(c->client);
        if (rmq_retained(c->client, c->member->address, &(struct retained_req){name, at + (int64_t)done}, &got, err))
            return -1;
        if (got.len == 0)
            return err_set(err, EPROTO, "it sends nothing");
        got.len = got.len < n - done ? got.len : n - done;
        memcpy((char *)to + done, got.ptr, got.len);
    }
    return 0;
}

int ha_fetch_retained(struct comparison *c, struct err *err)
{
    const struct comparison before = *c;
    struct buf list = {0};
    struct str got;
    if (long_lived_parts(c->broker) == NULL)
        return 0;
    if (rmq_retained(c->client, c->member->address, &(struct retained_req){STR_NULL}, &got, err))
        return -1;
    buf_add_str(&list, got);
    int n = buf_ok(&list) ? trash_copies_fetch(c->broker, buf_str(&list), read_part, c, err)
                          : err_set(err, ENOMEM, "out of memory");
    buf_free(&list);
    rmq_forget(c->client);
    *c = before;
    if (n > 0)
        LOG(LOG_INFO, "ha", "fetched %d parts with retained messages from %s", n, c->member->address);
    if (n >= 0 || err->code == EAGAIN)
        return n < 0 ? -1 : 0;
    /* Without room it will not get better soon, and the replica is still of use for new messages. */
    c->completeness = err->code == ENOSPC && c->completeness != FETCHES ? DIFFERS : FETCHES;
    snprintf(c->lack, LACK_TEXT, "it cannot fetch messages that outlive the log from %.64s: %.190s", c->member->address,
             err->text);
    LOG_LIMITED(LOG_WARN, "ha", "%s", c->lack);
    return 0;
}
