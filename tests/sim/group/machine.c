#include "calls.h"

#include "broker/topic/topic_manager.h"
#include "disk_faults.h"
#include "operators.h"
#include "os/clock.h"
#include "serve/backend/backend.h"
#include "serve/remoting/broker_face.h"
#include "wheel/timers.h"
#include <errno.h>

enum { SLOW_MS = 150, WHEEL_SLOTS = 1024 };

struct world world;

/* It could not start. */
static void give_up(struct machine *m, const struct err *err)
{
    CHECK(m->bad_disk, "machine %zu does not start: %s", m->number, err->text);
    machine_kill(m);
}

/* ---- controllers ---- */

void controller_do(struct machine *m, struct job *job)
{
    if (!m->running)
        return;
    job->next = NULL;
    *m->last_job = job;
    m->last_job = &job->next;
    fibre_wake(&m->jobs, true);
}

static void set_controller(struct machine *m, struct controller_conf *conf)
{
    char id[8];
    struct err err;
    snprintf(id, sizeof id, "c%zu", m->number);
    CHECK(conf_defaults(&controller_conf_table, conf, &err) == 0, "%s", err.text);
    conf->controllerDLegerPeers = strdup("c0-10.0.0.1:9878;c1-10.0.0.2:9878;c2-10.0.0.3:9878");
    conf->controllerDLegerSelfId = strdup(id);
    conf->controllerStorePath = strdup("/controller");
    conf->masterReturnsAfter = 3000;
}

static void run_controller(void *arg)
{
    struct machine *m = arg;
    struct controller_conf conf = {0};
    const struct controller_link link = {m, calls_send, calls_role_changed};
    struct err err;
    set_controller(m, &conf);
    m->applied = 0;
    m->controller = controller_create(&conf, &link, &err);
    if (m->controller == NULL)
        give_up(m, &err);
    for (;;) {
        struct job *job = m->jobs;
        int64_t left = controller_due(m->controller) - clock_mono_ms();
        if (job == NULL && left > 0) {
            fibre_wait(&m->jobs, sim_now() + left * MS);
            continue;
        }
        if (job) {
            m->jobs = job->next;
            if (m->jobs == NULL)
                m->last_job = &m->jobs;
            job->fn(m, job);
        }
        if (controller_due(m->controller) <= clock_mono_ms())
            controller_tick(m->controller);
    }
}

/* ---- brokers ---- */

static void set(struct machine *m, const char *key, const char *value)
{
    struct err err;
    const struct conf_table *t = conf_find(&broker_conf_table, str_from(key)) ? &broker_conf_table : &store_conf_table;
    void *conf = t == &broker_conf_table ? (void *)&m->conf : (void *)&m->store_conf;
    CHECK(conf_set(t, conf, str_from(key), str_from(value), &err) == 0, "%s", err.text);
}

/* As "crocket server --peers" sets them, with small files. */
static void configure(struct machine *m)
{
    char ip[32];
    struct err err;
    m->conf = (struct broker_conf){0}; /* the last process has its texts */
    m->store_conf = (struct store_conf){0};
    CHECK(conf_defaults(&broker_conf_table, &m->conf, &err) == 0 &&
              conf_defaults(&store_conf_table, &m->store_conf, &err) == 0,
          "%s", err.text);
    snprintf(ip, sizeof ip, "10.0.0.%zu", m->number + 1);
    set(m, "storePathRootDir", "/store");
    m->store_conf.mappedFileSizeCommitLog = world.log_file_bytes ? world.log_file_bytes : 32768;
    set(m, "mappedFileSizeConsumeQueue", "20000");
    set(m, "messageIndexEnable", "false");
    set(m, "timerWheelEnable", "false");
    set(m, "grpcServerPort", "-1");
    set(m, "historyEnable", "false");
    set(m, "flushDiskType", world.sync ? "SYNC_FLUSH" : "ASYNC_FLUSH");
    set(m, "brokerName", "broker-a");
    set(m, "brokerIP1", ip);
    set(m, "brokerIP2", ip);
    set(m, "fileReservedTime", world.expires ? "1" : "72");
    set(m, "cleanResourceInterval", world.expires ? "500" : "10000");
    set(m, "namesrvAddr", "10.0.0.1:9876");
    set(m, "controllerAddr", "10.0.0.1:9878;10.0.0.2:9878;10.0.0.3:9878");
    set(m, "enableControllerMode", world.alone ? "false" : "true");
    set(m, "brokerHeartbeatInterval", "300");
    set(m, "controllerHeartBeatTimeoutMills", "1500");
    set(m, "haSendHeartbeatInterval", "500");
    set(m, "haMaxTimeSlaveNotCatchup", "3000");
    set(m, "haHousekeepingInterval", "5000");
    set(m, "allAckInSyncStateSet", "true");
    m->store_conf.minInSyncReplicas = world.least_in_sync;
    m->conf.brokerElectionPriority = (int32_t)(m->number - CONTROLLERS);
    if (world.lacks_trash)
        set(m, "deleteGraceHours", "0");
    for (size_t i = 0; world.settings && world.settings[i][0]; i++)
        set(m, world.settings[i][0], world.settings[i][1]);
}

int __real_timers_open(struct timers **out, const struct timers_conf *conf, const struct fs *fs, int64_t now_ms,
                       struct err *err);

/* A wheel for 14 days has 38 MB, which each start would read. With this one a full stop lasts several of its turns. */
int __wrap_timers_open(struct timers **out, const struct timers_conf *conf, const struct fs *fs, int64_t now_ms,
                       struct err *err)
{
    struct timers_conf small = *conf;
    small.slots = WHEEL_SLOTS;
    return __real_timers_open(out, &small, fs, now_ms, err);
}

static void run_broker(void *arg)
{
    struct machine *m = arg;
    const struct broker_options options = {.conf = &m->conf, .store_conf = &m->store_conf};
    struct err err;
    struct machine *before = sim_as(NULL); /* no allocation fails here */
    configure(m);
    sim_as(before);
    if (broker_server_open(&m->server, &options, "0.0.0.0", 1, &err))
        give_up(m, &err);
}

/* ---- life and death ---- */

/* Others work while a sync takes its time. */
static void slow_sync(void *arg)
{
    const struct machine *m = arg;
    if (sim_is_fibre())
        fibre_wait(NULL, sim_now() + (int64_t)sim_random(m->slow_ms) * MS);
}

void machine_slow_down(struct machine *m, uint64_t ms, uint64_t every)
{
    m->slow_ms = ms;
    fs_sim_during_sync(m->disk, every, slow_sync, m);
}

/* Store times are the disk's clock. Whoever delivers messages compares them with the machine's. */
static int64_t disk_follows_clock(const struct fs *fs)
{
    fs_sim_clock(sim_here()->disk, clock_wall_ms());
    return clock_wall_ms();
}

static void give_disk(struct machine *m)
{
    m->disk = fs_sim_new(world.seed * MACHINES + m->number);
    m->slow_ms = 0;
    const struct fs *fs = fs_sim_fs(m->disk);
    fs->mkdir(fs, "/store");
    fs->sync_dir(fs, "/");
    if (world.delivers)
        ((struct fs *)(uintptr_t)fs)->now_ms = disk_follows_clock;
    disk_faults_attach(m);
}

void machine_make(size_t number)
{
    struct machine *m = &world.machines[number];
    m->number = number;
    m->mono_ns = (int64_t)sim_random(1000000) * MS;
    m->drift_ppm = (int64_t)sim_random(2000) - 1000;
    m->wall_ns = world.clocks_differ ? ((int64_t)sim_random(20000) - 10000) * MS : 0;
    give_disk(m);
}

void machine_replace(struct machine *m)
{
    machine_lose_power(m);
    SAY("machine %zu gets an empty disk", m->number);
    give_disk(m);
}

struct fs_sim *machine_swap_disk(struct machine *m, struct fs_sim *disk)
{
    struct fs_sim *former = m->disk;
    machine_kill(m);
    m->disk = disk;
    m->slow_ms = 0;
    if (disk == NULL)
        give_disk(m);
    else
        disk_faults_attach(m);
    return former;
}

void machine_start(struct machine *m)
{
    SAY("machine %zu starts", m->number);
    network_powered(m);
    m->boots++;
    m->powered = m->running = true;
    m->jobs = NULL;
    m->last_job = &m->jobs;
    if (m->slow_ms == 0)
        machine_slow_down(m, 1 + sim_random(SLOW_MS), 1 + sim_random(sim_random(2) ? 4 : 40));
    fibre_start(m, "main", is_broker(m) ? run_broker : run_controller, m);
}

static void end_process(struct machine *m, bool silently)
{
    m->running = m->stopping = false;
    m->workers = 0;
    m->broker = m->for_servers = NULL;
    m->controller = NULL;
    m->server = NULL;
    network_closed(m, silently);
    if (!silently && is_broker(m))
        calls_process_ended(m);
}

void machine_kill(struct machine *m)
{
    if (!m->running)
        return;
    SAY("machine %zu: its process dies", m->number);
    end_process(m, false);
    fs_sim_die(m->disk);
    fibres_kill(m);
}

static void stop_broker(void *arg)
{
    struct machine *m = arg;
    calls_heartbeats_end(m);
    broker_server_close(m->server);
    SAY("machine %zu has stopped", m->number);
    machine_kill(m);
}

void machine_stop(struct machine *m)
{
    if (!m->running || !is_broker(m) || m->server == NULL || m->stopping)
        return;
    SAY("machine %zu is asked to stop", m->number);
    m->stopping = true;
    fibre_run(m, "stop", stop_broker, m);
}

void machine_lose_power(struct machine *m)
{
    SAY("machine %zu loses its power", m->number);
    if (m->running)
        end_process(m, true);
    m->powered = false;
    m->losses++;
    world.logs_have_holes = true;
    operators_power_lost(m);
    fs_sim_crash(m->disk);
    /* The monotonic clock begins anew. */
    m->mono_ns = (int64_t)sim_random(10000) * MS - sim_now() - sim_now() / 1000000 * m->drift_ppm;
    fibres_kill(m);
}

/* ---- in the place of serve/remoting/broker_face.c: clients.c calls the services ---- */

struct broker_face {
    struct machine *machine;
    struct broker *broker;
};

int broker_face_open(struct broker_face **out, struct backend *be, const char *listen_host, struct err *err)
{
    struct broker *b = be->broker;
    struct broker_face *f = malloc(sizeof *f);
    *f = (struct broker_face){sim_here(), b};
    *out = f;
    return broker_set_address(b, 10911, err) ||
                   topic_ensure(b->topics, STR_LIT(TOPIC), QUEUES, PERM_READ | PERM_WRITE, 0, err) == NULL
               ? -1
               : 0;
}

int broker_face_register(struct broker_face *f, struct err *err)
{
    f->machine->for_servers = f->broker;
    f->machine->broker = f->machine->is_foreign ? NULL : f->broker;
    return 0;
}

/* operators.c waits for replicas itself. */
void broker_face_on_change(struct broker_face *f, bool (*fn)(void *arg, struct rem_request *rq, struct rem_held *h),
                           void *arg)
{
}

void broker_face_drain(struct broker_face *f)
{
    if (f)
        f->machine->broker = f->machine->for_servers = NULL;
}

void broker_face_close(struct broker_face *f)
{
    while (f && f->machine->workers)
        fibre_wait(&f->machine->workers, NEVER);
}

void broker_face_free(struct broker_face *f)
{
    free(f);
}
