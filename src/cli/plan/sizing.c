/*
 * For each limit (CPU, network, disk, queues, append lock), the load of the whole cluster is divided by the capacity of
 * one machine, minus the requested headroom. If a zone is lost, the other machines must carry the whole load and may use
 * that headroom. Each message then has fewer replicas: lost ones are not replaced.
 */
#include "cli/plan/sizing.h"

#include <math.h>

static const double PROBE = 1e6; /* trial load in messages per second, to calculate what the given machines can carry */

const struct limit_row limit_rows[LIMITS] = {
    [BY_PROCESSOR] = {"processor cores", "processor", AMOUNT_COUNT},
    [BY_NETWORK_IN] = {"network in", "networkIn", AMOUNT_BITS},
    [BY_NETWORK_OUT] = {"network out", "networkOut", AMOUNT_BITS},
    [BY_DISK_WRITES] = {"disk writes a second", "diskWrites", AMOUNT_BYTES},
    [BY_DISK_SPACE] = {"disk space", "diskSpace", AMOUNT_BYTES},
    [BY_QUEUES] = {"queues", "queues", AMOUNT_COUNT},
    [BY_APPEND_LOCK] = {"messages/s of one log", "appendLock", AMOUNT_COUNT},
};

static double get(const struct figures *f, enum figure which)
{
    return f->all[which].value;
}

static double limit_of(const struct figures *f, enum machine_limit l)
{
    const double limits[LIMITS] = {
        [BY_PROCESSOR] = get(f, CORES),
        [BY_NETWORK_IN] = get(f, NETWORK),
        [BY_NETWORK_OUT] = get(f, NETWORK),
        [BY_DISK_WRITES] = get(f, DISK_SPEED),
        [BY_DISK_SPACE] = get(f, DISK) * get(f, DISK_FULL),
        [BY_QUEUES] = get(f, QUEUES_MOST),
        [BY_APPEND_LOCK] = 1e6 / get(f, LOCK_TIME),
    };
    return limits[l];
}

/* Returns the fraction of a machine's capacity that may be used. Disk space and queues may be used completely, as this
 * delays no request. */
static double allowed(const struct figures *f, enum machine_limit l, bool lost)
{
    if (l == BY_DISK_SPACE || l == BY_QUEUES)
        return 1;
    return lost ? fmax(get(f, ZONE_LOST_USE), 1 - get(f, HEADROOM)) : 1 - get(f, HEADROOM);
}

/* Returns the load of the whole cluster on one resource of the machines, with the given number of replicas of each
 * message. */
static double load_of(const struct figures *f, enum machine_limit l, double copies)
{
    double messages = get(f, MESSAGES), stored = get(f, SIZE) + get(f, STORED), groups = get(f, GROUPS);
    switch (l) {
    case BY_PROCESSOR:
        return messages / 1e6 * (get(f, SEND_COST) + (copies - 1) * get(f, COPY_COST) + groups * get(f, READ_COST));
    case BY_NETWORK_IN:
        return messages * 8 * (get(f, SIZE) + get(f, SENT) + (copies - 1) * stored);
    case BY_NETWORK_OUT:
        return messages * 8 * (copies - 1 + groups) * stored;
    case BY_DISK_WRITES:
        return messages * copies * stored * get(f, WRITTEN);
    case BY_DISK_SPACE:
        return get(f, PER_DAY) / 86400 * get(f, RETENTION) * copies * stored;
    case BY_APPEND_LOCK: /* each log has its own lock, so a master that moves adds nothing to the log of another one */
        return messages * copies / get(f, COPIES);
    default:
        return get(f, QUEUES) * copies;
    }
}

/* Returns the average number of replicas while a zone is lost. Groups whose only replica was in the zone accept no
 * messages. */
static double copies_lost(const struct figures *f)
{
    double zones = get(f, ZONES);
    return fmax(1, get(f, COPIES) * (zones - 1) / zones);
}

/* Returns the ratio of all machines to those that remain when the largest zone is lost; 0 if none remain. */
static double spare(const struct figures *f)
{
    double zones = get(f, ZONES), n = get(f, MACHINES), left = n - ceil(n / zones);
    if (f->all[MACHINES].source != FIGURE_ABSENT)
        return left > 0 ? n / left : 0;
    return zones > 1 ? zones / (zones - 1) : 0;
}

/* Returns the number of machines that the load on one resource needs, not rounded. */
static double needed_for(const struct figures *f, enum machine_limit l)
{
    double whole = load_of(f, l, get(f, COPIES)) / limit_of(f, l) / allowed(f, l, false);
    double left = load_of(f, l, copies_lost(f)) / limit_of(f, l) / allowed(f, l, true);
    return fmax(whole, left * spare(f));
}

static double needed(struct sizing *s, const struct figures *f)
{
    double most = 0;
    for (enum machine_limit l = 0; l < LIMITS; l++) {
        double n = needed_for(f, l);
        if (n > most) {
            most = n;
            s->decides = l;
        }
    }
    return most;
}

/* Each machine of a shard has one copy of all the shard's messages. */
static bool has_shards(const struct figures *f)
{
    return get(f, COPIES) == 3 || get(f, COPIES) == 5;
}

static void choose_machines(struct sizing *s, struct figures *f)
{
    double zones = get(f, ZONES), given = get(f, MACHINES);
    if (f->all[MACHINES].source == FIGURE_ABSENT) {
        s->per_zone = fmax(ceil(needed(s, f) / zones - 1e-9), ceil(get(f, COPIES) / zones));
        s->machines = s->per_zone * zones;
        if (has_shards(f)) {
            s->machines = ceil(s->machines / get(f, COPIES)) * get(f, COPIES);
            s->per_zone = ceil(s->machines / zones);
        }
        return;
    }
    s->machines = given;
    s->per_zone = ceil(given / zones);
    if (f->all[MESSAGES].source != FIGURE_ABSENT) {
        needed(s, f);
        return;
    }
    /* Everything except queues grows with the load. */
    double queues = get(f, QUEUES);
    f->all[QUEUES].value = 0;
    f->all[MESSAGES].value = PROBE;
    figures_end(f);
    double carries = floor(PROBE * given / needed(s, f));
    f->all[QUEUES].value = queues;
    f->all[PER_DAY].source = FIGURE_ABSENT;
    figure_set(f, MESSAGES, carries, FIGURE_COMPUTED, "computed: what these machines carry");
    figures_end(f);
}

/* Each sync of a log writes its last page again. While syncs are small, zeros are also written ahead of the log
 * (store/log/prewrite.c). The size of a sync follows from the machines that the load would need without all that. */
static void count_written(struct figures *f)
{
    enum { SYNCS_A_SECOND = 1000, PAGE = 4096, ZEROS_UNTIL = 64 << 10 };
    struct figures trial = *f;
    struct sizing s = {0};
    trial.all[WRITTEN].value = 1;
    choose_machines(&s, &trial);
    double messages = fmax(1, get(&trial, MESSAGES) / s.machines / SYNCS_A_SECOND);
    double bytes = messages * (get(f, SIZE) + get(f, STORED));
    bool has_zeros = bytes < ZEROS_UNTIL;
    figure_set(f, WRITTEN, 1 + has_zeros + PAGE / bytes, FIGURE_COMPUTED, "computed: a sync each millisecond%s",
               has_zeros ? ", and zeros ahead of the log" : "");
}

void sizing_make(struct sizing *s, struct figures *f)
{
    *s = (struct sizing){0};
    count_written(f);
    choose_machines(s, f);
    double zones = get(f, ZONES);
    s->shards = has_shards(f) && fmod(s->machines, get(f, COPIES)) == 0 ? s->machines / get(f, COPIES) : 0;
    s->messages = get(f, MESSAGES);
    s->machines_left = zones > 1 ? s->machines - s->per_zone : 0;
    s->copies_left = (int)(get(f, COPIES) - ceil(get(f, COPIES) / zones));
    for (enum machine_limit l = 0; l < LIMITS; l++)
        s->limits[l] = (struct limit_use){
            .limit = limit_of(f, l),
            .used = load_of(f, l, get(f, COPIES)) / s->machines,
            .used_lost = s->machines_left > 0 ? load_of(f, l, copies_lost(f)) / s->machines_left : 0,
            .machines = ceil(needed_for(f, l) - 1e-9),
        };
}
