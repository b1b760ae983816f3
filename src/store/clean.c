#include "store/clean.h"

#include "base/minmax.h"
#include "base/str.h"
#include "model/disk_limits.h"
#include "store/room_rule.h"

/* Parts of the disk. */
#define OVERRUN         0.04 /* brokers that begin their files together pass both limits before one file can be deleted */
#define RESUME_MARGIN   0.005 /* usages are whole percents, so sends resume one percent below the limit */
#define FOR_TABLES      0.03  /* stays free for tables, controllers and the copies of one file */
#define FOR_MAKING_ROOM 0.06  /* due messages leave this much, or they could use up what making room needs */

double clean_ratio(int64_t total, int64_t usable)
{
    if (total <= 0 || usable < 0 || usable > total)
        return -1;
    double percent = (double)(total - usable) * 100.0 / (double)total;
    int64_t up = (int64_t)percent;
    up += percent > (double)up;
    return (double)up / 100.0;
}

double clean_disk_ratio(const struct fs *fs, const char *path)
{
    int64_t total, usable;
    return fs->space(fs, path, &total, &usable) ? -1 : clean_ratio(total, usable);
}

bool clean_is_hour(const char *delete_when, int hour)
{
    struct str rest = str_from(delete_when), piece;
    while (str_split(&rest, ';', &piece)) {
        int32_t h;
        if (str_to_i32(str_trim(piece), &h) && h == hour)
            return true;
    }
    return false;
}

static bool is_above(const struct clean_state *state, double limit)
{
    return state->log_ratio > limit || state->queue_ratio > limit;
}

bool clean_disk_lacks_room(const struct clean_rules *rules, const struct clean_state *state)
{
    return is_above(state, disk_limit_oldest(rules->forcibly_percent)) || state->no_room || state->is_tight;
}

bool clean_lacks_room(const struct clean_rules *rules, const struct clean_state *state)
{
    return clean_disk_lacks_room(rules, state) || state->share_ratio > rules->share_forcibly;
}

bool clean_may_force(const struct clean_rules *rules, const struct clean_state *state)
{
    double limit = disk_limit_oldest(rules->forcibly_percent);
    /* On a disk of a few files, a single one passes both limits. */
    bool next_is_above =
        state->is_tight && clean_ratio(state->total, max_i64(state->usable - state->file_size, 0)) > limit;
    return rules->may_force &&
           (is_above(state, limit) || state->no_room || next_is_above || state->share_ratio > rules->share_forcibly);
}

bool clean_is_expired(const struct clean_rules *rules, const struct clean_state *state, int64_t mtime)
{
    double used = disk_limit_expired(rules->max_used_percent);
    if (state->age_paused || state->now_ms - mtime < rules->reserved_hours * 3600 * 1000)
        return false;
    if (state->manual || clean_is_hour(rules->delete_when, state->hour))
        return true;
    if (clean_lacks_room(rules, state) || state->log_ratio < 0 || state->queue_ratio < 0)
        return true;
    return state->share_ratio > 0 ? state->share_ratio > used : is_above(state, used);
}

int64_t clean_headroom(const struct clean_rules *rules, const struct clean_state *state)
{
    double limit = disk_limit_refuses(rules->warning_percent) + OVERRUN;
    return (int64_t)((double)state->size * (1 - limit)) + state->stores * state->file_size;
}

/* Each store has an open log file and the next one, whose space cannot be freed whatever they contain. Where read messages
 * never go early, the limit is that at which all sends are refused. */
int64_t clean_capacity(const struct clean_rules *rules, const struct clean_state *state)
{
    double limit =
        rules->may_force ? disk_limit_oldest(rules->forcibly_percent) : disk_limit_refuses(rules->warning_percent);
    return (int64_t)((double)state->size * limit) - state->foreign - 2 * state->stores * state->file_size;
}

int64_t clean_share_capacity(const struct clean_rules *rules, const struct clean_state *state)
{
    return (int64_t)((double)state->share * rules->share_forcibly);
}

int64_t clean_unused(const struct clean_rules *rules, const struct clean_state *state)
{
    int64_t kept_free = (int64_t)((double)state->total * (1 - disk_limit_refuses(rules->warning_percent)));
    return state->usable - kept_free - state->file_size;
}

static bool may_refuse(int64_t stored, int64_t capacity, bool all_wait)
{
    return room_may_refuse(stored, capacity - (all_wait ? stored : 0));
}

bool clean_may_refuse(const struct clean_rules *rules, const struct clean_state *state, bool all_wait)
{
    if (state->size <= 0)
        return false;
    int64_t in_share = (int64_t)((double)state->share * state->share_ratio);
    if (state->share && may_refuse(in_share + state->coming, clean_share_capacity(rules, state), all_wait))
        return true;
    return state->replica_is_full || may_refuse(state->stored + state->coming, clean_capacity(rules, state), all_wait);
}

int64_t clean_soon_needed(const struct clean_rules *rules, const struct clean_state *state)
{
    int64_t limit = (int64_t)((double)state->total * disk_limit_oldest(rules->forcibly_percent));
    return state->total ? max_i64(state->total - state->usable + state->coming - limit, 0) : 0;
}

bool clean_is_full(const struct clean_rules *rules, const struct clean_state *state, bool makes_room)
{
    double limit = disk_limit_refuses(rules->warning_percent);
    if (state->was_full)
        return is_above(state, limit - RESUME_MARGIN);
    return is_above(state, limit + (makes_room ? OVERRUN : 0));
}

int64_t clean_reserve(const struct clean_state *state, bool for_room)
{
    return state->usable - (int64_t)((double)state->total * (for_room ? FOR_TABLES : FOR_MAKING_ROOM));
}
