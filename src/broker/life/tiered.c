#include "broker/life/tiered.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/ha/log_identity.h"
#include "broker/ha/long_lived.h"
#include "broker/loop/queue_read.h"
#include "broker/topic/topic_manager.h"
#include "os/fs.h"
#include "tier/retained_files.h"
#include "tier/tier.h"

#include <errno.h>

enum { READERS = 8 };

static bool is_master(void *arg)
{
    const struct broker *b = arg;
    return broker_is_master(b) || b->restores;
}

static int64_t keep_ms(void *arg, struct str topic)
{
    struct retention_defaults d = long_lived_defaults(arg);
    d.log_ms = 0; /* the log has its own copy for that time */
    return long_lived_kept_ms(arg, topic, &d);
}

static bool is_compacted(void *arg, struct str topic)
{
    const struct broker *b = arg;
    const struct topic *t = topic_settings(b->topics, topic);
    return t && atomic_load(&t->compacted);
}

static struct log_ids ids(void *arg)
{
    return log_identity_refresh(arg);
}

/* A bucket takes over the retained messages, but cannot serve lite topics: their subscribers would skip what they have not read. */
static int check_retained(const struct broker *b, struct err *err)
{
    const char *root = b->store_conf->storePathRootDir;
    int r = retained_files_have_light(fs_real(), root, err);
    if (r <= 0)
        return r;
    return err_set(err, ENOTSUP,
                   "%s/retained has messages of lite topics, which tiered storage cannot serve. Start without "
                   "tieredStoreEnable until they are read and have expired, or delete their topic",
                   root);
}

int tiered_open(struct broker *b, struct err *err)
{
    const struct broker_conf *c = b->conf;
    const struct tier_conf conf = {
        .cluster = c->brokerClusterName,
        .broker = c->brokerName,
        .folder = c->tieredStoreFilePath,
        .endpoint = c->objectStoreEndpoint,
        .bucket = c->objectStoreBucket,
        .region = c->objectStoreRegion,
        .access_key = c->objectStoreAccessKey,
        .secret_key = c->objectStoreSecretKey,
        .session_token = c->objectStoreSessionToken,
        .role = c->objectStoreRole,
        .role_endpoint = c->objectStoreRoleEndpoint,
        .sts_endpoint = c->objectStoreStsEndpoint,
        .proxy = c->objectStoreProxy,
        .store = b->store_conf,
        .save_every_ms = &c->tieredStoreGroupCommitTimeout,
        .memory = c->tieredStoreReadMemory,
    };
    const struct tier_host host = {b,
                                   is_master,
                                   keep_ms,
                                   is_compacted,
                                   ids,
                                   long_lived_each_claim,
                                   long_lived_is_known,
                                   long_lived_expires_unread};
    if (!c->tieredStoreEnable)
        return 0;
    if (check_retained(b, err))
        return -1;
    b->tier = tier_new(&conf, &host, fs_real(), err);
    int r = b->tier ? tier_restore(b->tier, b->restores, err) : -1;
    b->restores = false;
    return r;
}

void tiered_opened(struct broker *b)
{
    struct store_stats st;
    store_stats(b->store, &st);
    if (b->tier) {
        tier_attach(b->tier, b->store);
        return;
    }
    b->left_in_tier = tier_left_behind(b->store_conf, fs_real(), st.log_min);
    if (b->left_in_tier)
        LOG(LOG_WARN, "broker",
            "consumers cannot read the oldest %lld MiB of messages, which only tiered storage has: tieredStoreEnable is "
            "off. Set it again, or remove the folder %s/tier to give these messages up",
            (long long)(b->left_in_tier >> 20) + 1, b->store_conf->storePathRootDir);
}

int broker_lacks_log(struct broker *b, struct err *err)
{
    /* With an epoch it has been master or has copied one, and its tables are newer than the saved ones. */
    return b->tier && store_log_end(b->store) == 0 ? tier_can_restore(b->tier, broker_epoch(b) == 0, err) : 0;
}

int tiered_start(struct broker *b, struct err *err)
{
    if (b->tier == NULL)
        return 0;
    b->far = cold_readers_new(READERS, err);
    return b->far ? tier_start(b->tier, err) : -1;
}

void tiered_stop(struct broker *b)
{
    if (b->tier)
        tier_stop(b->tier);
    workers_stop(b->far);
}
