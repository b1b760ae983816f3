/*
 * What the housekeeping thread does. Each second: rereads changed account files, samples the statistics and lets lite
 * topics expire. Every flushConsumerOffsetInterval: saves consumer offsets and the state of pops. Every 10 s: drops
 * clients and filter servers without heartbeats. A failed save is logged and tried again after the next interval.
 */
#include "broker/life/background.h"

#include "base/conf/conf_line.h"
#include "base/log.h"
#include "broker/access/configured.h"
#include "broker/admin/mirror_lags.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/member_filters.h"
#include "broker/client/sdk_drain.h"
#include "broker/counts/health.h"
#include "broker/counts/own_troubles.h"
#include "broker/counts/stats.h"
#include "broker/filter/consumer_filter.h"
#include "broker/filter/filter_servers.h"
#include "broker/ha/copying.h"
#include "broker/ha/deletions.h"
#include "broker/ha/log_identity.h"
#include "broker/ha/table_origins.h"
#include "broker/life/claim_upkeep.h"
#include "broker/life/disk_forecast.h"
#include "broker/life/grants.h"
#include "broker/life/retention.h"
#include "broker/lite/lite.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/saved/saved_file.h"
#include "net/legacy_servers.h"
#include "os/clock.h"
#include "os/repeater.h"
#include "store/read/stalls.h"
#include <errno.h>
#include <stdlib.h>

enum {
    TICK_MS = 1000,
    EXPIRE_EVERY_MS = 10000,
    PRODUCER_TIMEOUT_MS = 120000,
    CLOCK_JUMP_MS = 10000,
    ALL_HEARD_MS = 60000, /* time in which every client sends at least one heartbeat: clients do so every 30 s */
    ALL_BACK_MS = 300000, /* time in which running consumers have found a new master */
};

struct background {
    struct broker *b;
    struct repeater repeater;
    struct disk_forecast forecast;
    struct claim_upkeep claims;
    int64_t next_persist, next_expire; /* monotonic times when offsets are saved and silent clients are removed next */
    int64_t next_limits;               /* and when limits of offsets expire next */
    int64_t apart;                     /* difference between wall clock and monotonic clock */
    bool tables_whole;                 /* no table was loaded incompletely, or an operator has seen to it */
};

/* Delays the expiry of clients after a jump of the clock. Times of heartbeats are wall clock times, so after the clock
 * was set ahead, or the machine was suspended, all clients seem to be silent until their next heartbeat. */
static void look_at_clock(struct background *bg, int64_t now)
{
    int64_t apart = clock_wall_ms() - now;
    if (apart - bg->apart > CLOCK_JUMP_MS)
        bg->next_expire = now + ALL_HEARD_MS;
    bg->apart = apart;
}

static void look_at_ignored(const struct broker *b)
{
    struct buf about = {0};
    for (const struct conf_ignored *line = b->ignored; line; line = line->next)
        if (line->table == &store_conf_table)
            conf_ignored_tell(line, b->store_conf, &about);
        else
            conf_ignored_tell(line, line->table == &broker_conf_table ? b->conf : line->conf, &about);
    buf_add_byte(&about, '\0');
    if (buf_ok(&about))
        own_trouble(b, TROUBLE_VALUE_IGNORED, about.len > 1 ? buf_str(&about).ptr : NULL);
    buf_free(&about);
}

/* Reports that the configuration still has an old secret, no users any more or ignored lines, and legacy servers. With --peers, all brokers of a machine have the same configuration, so only
 * the one whose home it is does that. */
static void look_at_secret(const struct broker *b)
{
    char about[SIGNS_TEXT];
    bool is_home = b->settings == NULL || b->conf->brokerElectionPriority == 0;
    if (is_home && access_signs_with_old(b->access, about))
        own_trouble(b, TROUBLE_SECRET_OLD, about);
    else
        own_trouble_is_over(b, TROUBLE_SECRET_OLD);
    char hosts[LEGACY_SERVERS_TEXT];
    own_trouble(b, TROUBLE_LEGACY_SERVER, is_home && legacy_servers_unlisted(hosts) ? hosts : NULL);
    own_trouble(b, TROUBLE_USERS_OFF, is_home ? legacy_servers_users_off() : NULL);
    if (is_home && b->ignored)
        look_at_ignored(b);
}

static void look_at_reads(const struct broker *b)
{
    char where[STORE_STALL_TEXT];
    own_trouble(b, TROUBLE_READS_FAIL, store_is_stalled(b->store, READ_UNREADABLE, where) ? where : NULL);
    own_trouble(b, TROUBLE_READS_WAIT, store_is_stalled(b->store, READ_NOT_YET, where) ? where : NULL);
}

/* Such copies are made only at a start, so the folder is listed again only while there is one. */
static void look_at_tables(struct background *bg)
{
    char kept[FS_PATH_SIZE];
    if (bg->tables_whole)
        return;
    bg->tables_whole = !saved_file_find_kept(bg->b->config_dir, kept);
    own_trouble(bg->b, TROUBLE_TABLE_INCOMPLETE, bg->tables_whole ? NULL : kept);
}

static bool drop_unused_limits(void *arg, const struct offset_row *row)
{
    struct broker *b = arg;
    struct consumer_group_info info;
    if (!consumer_group_live(b->consumers, row->group, &info) || info.type == CONSUME_POP)
        offset_drop_limits(b->offsets, row->group, row->topic);
    return offset_any_reset(b->offsets);
}

/* A paused or slow consumer may not pull for hours, so only its absence ends the limit after a lost end of the log. */
static void expire_limits(struct background *bg, int64_t now)
{
    struct broker *b = bg->b;
    if (offset_any_reset(b->offsets) && broker_leads(b) && now - atomic_load(&b->master_since_ms) >= ALL_BACK_MS &&
        clock_due(now, &bg->next_limits, ALL_BACK_MS))
        offset_each_row(b->offsets, drop_unused_limits, b);
}

void background_step(struct background *bg)
{
    struct broker *b = bg->b;
    int64_t now = clock_mono_ms();
    struct err err;
    struct store_stats st;
    look_at_clock(bg, now);
    access_refresh(b->access);
    look_at_secret(b);
    look_at_reads(b);
    look_at_tables(bg);
    mirror_lags_judge(b);
    store_stats(b->store, &st);
    stats_sample(b->stats, clock_wall_ms());
    stats_sample_gets(b->stats, st.gets_found, st.gets_missed, clock_wall_ms());
    if (health_has_unsaved(b) && broker_keep_all(b, &err) < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
    if (clock_due(now, &bg->next_persist, b->conf->flushConsumerOffsetInterval)) {
        if (deletions_save_offsets(b, &err) < 0) {
            health_note_unsaved(b, &err);
            LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
        }
        if (pop_state_persist(b, &err) < 0)
            LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
    }
    if (clock_due(now, &bg->next_expire, EXPIRE_EVERY_MS)) {
        consumer_expire(b->consumers, clock_wall_ms(), b->conf->channelExpiredTimeout);
        producer_expire(b->producers, clock_wall_ms(), PRODUCER_TIMEOUT_MS);
        if (filter_servers_expire(b->filter_servers, clock_mono_ms()))
            broker_register_soon(b);
        if (consumer_filters_persist(b->filters, b->conf->filterDataCleanTimeSpan, &err) < 0)
            LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
    }
    member_filters_expire(b->member_filters);
    filter_record_save(b->member_filters);
    sdk_drain_expire(b, now);
    expire_limits(bg, now);
    claim_upkeep_step(&bg->claims, b);
    grants_read_masters(b);
    grants_step(b);
    retention_step(b);
    table_origins_save(b, false);
    (void)log_identity_refresh(b);
    lite_step(b->lite);
    disk_forecast_step(&bg->forecast, b);
}

static int64_t step(void *arg)
{
    background_step(arg);
    return TICK_MS;
}

int background_start(struct broker *b, struct err *err)
{
    struct background *bg = b->background = calloc(1, sizeof *bg);
    if (bg == NULL)
        return err_set(err, ENOMEM, "out of memory for the housekeeping thread");
    bg->b = b;
    bg->next_persist = clock_mono_ms() + b->conf->flushConsumerOffsetInterval;
    bg->next_expire = clock_mono_ms() + EXPIRE_EVERY_MS;
    bg->apart = clock_wall_ms() - clock_mono_ms();
    repeater_init(&bg->repeater);
    return repeater_start(&bg->repeater, "background", step, bg, err);
}

void background_stop(struct broker *b)
{
    if (b->background == NULL)
        return;
    repeater_free(&b->background->repeater);
    claim_upkeep_end(&b->background->claims);
    disk_forecast_end(&b->background->forecast);
    free(b->background);
    b->background = NULL;
}
