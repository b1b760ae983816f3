/* A replica under a controller, and those who call themselves its master. */
#include "broker/ha/epochs.h"
#include "client/peers.h"
#include "serve/ha/ha_replica.h"
#include "serve/ha/member.h"
#include "store/replica.h"
#include "wire/ha/ha_frame.h"

#include "unit/service/bare_send.h"
#include "unit/silent.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

enum { NOT_CUT = -1 };

static _Atomic int64_t cut;
static atomic_bool keeps; /* its messages are from elsewhere */

static bool may_follow(void *arg, const char *master, int64_t common_end, struct err *err)
{
    bool cuts = common_end < store_log_end(broker_store(bare.b));
    return !cuts || !atomic_load(&keeps) || err_set(err, EEXIST, "its messages are from elsewhere") == 0;
}

static void cut_at(void *arg, int64_t offset)
{
    atomic_store(&cut, offset);
}

static void begin_at(void *arg, int64_t offset)
{
    fail();
}

static void lost(void *arg)
{
}

static struct peers *peers;
static struct ha_replica *r;

static void end_replica(void)
{
    ha_replica_free(r);
    r = NULL;
}

static int start(void **state)
{
    peers = peers_new(1000);
    bare_start((const char *const[]){"enableControllerMode", "true", NULL});
    bare_topic("T");
    return 0;
}

static int start_with_sync_flush(void **state)
{
    peers = peers_new(1000);
    bare_start((const char *const[]){"enableControllerMode", "true", "flushDiskType", "SYNC_FLUSH", "syncFlushTimeout",
                                     "100", NULL});
    return 0;
}

static int stop(void **state)
{
    end_replica(); /* after a failed assertion; otherwise peers_free would abort before that is printed */
    int result = bare_teardown(state);
    peers_free(peers);
    return result;
}

/* ---- the disk ---- */

static atomic_bool disk_hangs;
static atomic_int disk_jolts; /* each ends the syncs that hang at that moment */

int fdatasync(int fd)
{
    int jolts = atomic_load(&disk_jolts);
    while (atomic_load(&disk_hangs) && jolts == atomic_load(&disk_jolts))
        usleep(1000);
    return fsync(fd);
}

/* ---- a master ---- */

static int listen_here(char address[32])
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&a, len) | listen(fd, 4), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    snprintf(address, 32, "127.0.0.1:%d", ntohs(a.sin_port));
    return fd;
}

/* Answers one replica as a master whose log ends at `end` and who was elected in these epochs; the connection. */
static int greet(int listener, int64_t end, const struct ha_epoch *epochs, uint32_t n)
{
    uint8_t bytes[HA_HELLO > HA_GREETING ? HA_HELLO : HA_GREETING];
    struct pollfd p = {.fd = listener, .events = POLLIN};
    assert_int_equal(poll(&p, 1, PATIENCE_MS), 1);
    int fd = accept(listener, NULL, NULL);
    assert_int_equal(recv(fd, bytes, HA_HELLO, MSG_WAITALL), HA_HELLO);
    ha_greeting_write(bytes, &(struct ha_greeting){end, epochs[n - 1].epoch, n});
    assert_int_equal(send(fd, bytes, HA_GREETING, MSG_NOSIGNAL), HA_GREETING);
    for (uint32_t i = 0; i < n; i++) {
        ha_epoch_write(bytes, &epochs[i]);
        assert_int_equal(send(fd, bytes, HA_EPOCH, MSG_NOSIGNAL), HA_EPOCH);
    }
    return fd;
}

static void until_it_hangs_up(int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    uint8_t bytes[64];
    do
        assert_int_equal(poll(&p, 1, PATIENCE_MS), 1);
    while (recv(fd, bytes, sizeof bytes, 0) > 0);
    close(fd);
}

/* A master that was away while another was elected does not know it yet: what its successor acknowledged must stay. */
static void only_a_newer_master_may_cut_the_log(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    struct err err;
    char address[32];
    bare_send("of the first master", "");
    int64_t second = store_log_end(bare.b->store);
    assert_int_equal(epochs_add(broker_epochs(bare.b), (struct epoch){1, 0}, &err), 0);
    assert_int_equal(epochs_add(broker_epochs(bare.b), (struct epoch){2, second}, &err), 0);
    bare_send("of the second", "");

    atomic_store(&cut, NOT_CUT);
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    until_it_hangs_up(greet(listener, second, (const struct ha_epoch[]){{1, 0}}, 1));
    assert_int_equal(atomic_load(&cut), NOT_CUT);
    atomic_store(&keeps, true);
    until_it_hangs_up(greet(listener, second, (const struct ha_epoch[]){{1, 0}, {3, second}}, 2));
    assert_int_equal(atomic_load(&cut), NOT_CUT);
    atomic_store(&keeps, false);
    until_it_hangs_up(greet(listener, second, (const struct ha_epoch[]){{1, 0}, {3, second}}, 2));
    assert_int_equal(atomic_load(&cut), second);
    end_replica();
    close(listener);
}

/* The old master may be silent and yet connected for long. */
static void goes_to_a_new_master_at_once(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}, {2, 0}};
    struct err err;
    char old[32], new[32];
    int old_listener = listen_here(old), new_listener = listen_here(new);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(old), STR_LIT(""));
    int silent = greet(old_listener, 0, epochs, 1);
    int64_t began = clock_mono_ms();
    ha_replica_master(r, str_from(new), STR_LIT(""));
    until_it_hangs_up(silent);
    assert_true(clock_mono_ms() - began < bare.store_conf.haHousekeepingInterval);
    int fd = greet(new_listener, 0, epochs, 2);
    end_replica();
    close(fd);
    close(old_listener);
    close(new_listener);
}

static void log_slowly(enum log_level level, const char *text)
{
    if (strstr(text, "its replication port"))
        usleep(1200 * 1000); /* meanwhile the replica looks for its master again */
}

static void keeps_a_connection_that_it_has_made_to_the_new_master(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    struct err err;
    char address[32];
    uint8_t bytes[HA_REPORT];
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    log_set_level(LOG_INFO);
    log_set_sink(log_slowly);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    log_set_level(LOG_ERROR);
    log_set_sink(NULL);
    int fd = greet(listener, 0, (const struct ha_epoch[]){{1, 0}}, 1);
    assert_int_equal(recv(fd, bytes, sizeof bytes, MSG_WAITALL), sizeof bytes);
    end_replica();
    close(fd);
    close(listener);
}

/* Its machine may have another address when it is back. */
static void connects_again_to_a_master_that_was_lost(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct err err;
    char address[32];
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    int old = greet(listener, 0, epochs, 1);
    fall_silent(old);
    int64_t began = clock_mono_ms();
    int fd = greet(listener, 0, epochs, 1);
    assert_true(clock_mono_ms() - began < bare.store_conf.haHousekeepingInterval);
    end_replica();
    close(old);
    close(fd);
    close(listener);
}

/* Its ordinary port takes connections and is silent, as that of a machine that hangs. */
static void takes_over_from_a_master_that_does_not_answer(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct err err;
    char log_port[32], port[32];
    int log_listener = listen_here(log_port), listener = listen_here(port);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(log_port), str_from(port));
    int fd = greet(log_listener, 0, epochs, 1);
    struct pollfd asked = {.fd = listener, .events = POLLIN};
    assert_int_equal(poll(&asked, 1, PATIENCE_MS), 1); /* for its tables, which takes 3 s */
    close(fd);
    int64_t began = clock_mono_ms();
    ha_replica_take_over(r, 1000);
    assert_true(clock_mono_ms() - began < 2000);
    end_replica();
    close(log_listener);
    close(listener);
}

/* Nothing but a sign of life, which says how much is safe. */
static void send_beat(int fd, int64_t confirmed)
{
    uint8_t bytes[HA_CHUNK];
    ha_chunk_write(bytes, true, &(struct ha_chunk){.offset = confirmed, .epoch = {1, 0}, .confirmed = confirmed});
    assert_int_equal(send(fd, bytes, sizeof bytes, MSG_NOSIGNAL), sizeof bytes);
}

static bool says_that_it_lost_its_power(struct member *m)
{
    struct rmq_heartbeat h;
    member_log(m, &h);
    return h.lost_power;
}

static void turn_slave_without_power(void)
{
    static const char of_another_boot[] = "1 00000000-0000-0000-0000-000000000000";
    char path[300];
    bare_close();
    snprintf(path, sizeof path, "%s/abort", bare.dir.path);
    assert_int_equal(fs_replace(fs_real(), path, of_another_boot, sizeof of_another_boot - 1), 0);
    bare.store_conf.brokerRole = ROLE_SLAVE;
    bare.store_conf.minInSyncReplicas = 2;
    bare.store_conf.flushDiskType = FLUSH_ASYNC;
    bare_open();
}

/* Its master is gone before it has copied them again: it must not be elected alone. */
static void may_lack_messages_until_it_has_what_its_master_had(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct member m;
    struct err err;
    char first[32], next[32];
    assert_int_equal(epochs_add(broker_epochs(bare.b), (struct epoch){1, 0}, &err), 0);
    bare_send("m", "");
    turn_slave_without_power();
    int64_t end = store_log_end(bare.b->store);
    int listener = listen_here(first), next_listener = listen_here(next);
    member_init(&m, &bare.store_conf);
    member_check_store(&m, bare.b->store);
    member_set(&m, bare.b);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(first), STR_LIT(""));
    int fd = greet(listener, end + 1000, epochs, 1);
    send_beat(fd, end);
    for (int64_t until = clock_mono_ms() + PATIENCE_MS; store_confirmed(bare.b->store) < end; usleep(1000))
        assert_true(clock_mono_ms() < until);
    assert_true(says_that_it_lost_its_power(&m));

    ha_replica_master(r, str_from(next), STR_LIT(""));
    int next_fd = greet(next_listener, end, epochs, 1);
    send_beat(next_fd, end);
    for (int64_t until = clock_mono_ms() + PATIENCE_MS; says_that_it_lost_its_power(&m); usleep(1000))
        assert_true(clock_mono_ms() < until);
    member_set(&m, NULL);
    end_replica();
    member_free(&m);
    close(fd);
    close(next_fd);
    close(listener);
    close(next_listener);
}

/* The master takes the first report as safe, too. */
static void does_not_count_on_a_disk_that_hangs(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct msg m = {.body = STR_LIT("m"), .born_host.addr_len = 4, .store_host.addr_len = 4};
    struct put_result put;
    struct err err;
    char address[32];
    uint8_t bytes[HA_REPORT];
    int64_t said;
    assert_int_equal(epochs_add(broker_epochs(bare.b), (struct epoch){1, 0}, &err), 0);
    atomic_store(&disk_hangs, true);
    assert_int_equal(broker_put(bare.b, bare_topic("T"), &m, &put), PUT_FLUSH_DISK_TIMEOUT);
    int64_t end = store_log_end(bare.b->store);
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    int fd = greet(listener, end, epochs, 1);
    ssize_t early = recv(fd, bytes, sizeof bytes, MSG_WAITALL);
    close(fd);
    atomic_store(&disk_hangs, false);
    assert_int_equal(early, 0);
    fd = greet(listener, end, epochs, 1);
    assert_int_equal(recv(fd, bytes, sizeof bytes, MSG_WAITALL), sizeof bytes);
    assert_true(ha_report_read(&said, bytes, true));
    assert_int_equal(said, end);
    end_replica();
    close(fd);
    close(listener);
}

/* ---- receiving ---- */

static int start_with_short_times(void **state)
{
    peers = peers_new(1000);
    bare_start((const char *const[]){"enableControllerMode", "true", "haSendHeartbeatInterval", "100",
                                     "haHousekeepingInterval", "1500", NULL});
    bare_topic("T");
    return 0;
}

/* Returns the next offset that the replica reports; -1: it has closed the connection. */
static int64_t next_report(int fd)
{
    uint8_t bytes[HA_REPORT];
    int64_t said = -1;
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, PATIENCE_MS), 1);
    if (recv(fd, bytes, sizeof bytes, MSG_WAITALL) == sizeof bytes)
        assert_true(ha_report_read(&said, bytes, true));
    return said;
}

/* Sends the header of a piece that has the bytes [from, to) of the log, and `sent` of these. */
static void send_piece(int fd, const uint8_t *log, size_t from, size_t to, size_t sent)
{
    uint8_t head[HA_CHUNK];
    ha_chunk_write(head, true, &(struct ha_chunk){(int64_t)from, (uint32_t)(to - from), {1, 0}, 0});
    assert_int_equal(send(fd, head, sizeof head, MSG_NOSIGNAL), sizeof head);
    assert_int_equal(send(fd, log + from, sent, MSG_NOSIGNAL), sent);
}

/* It reports whole records only, and goes on reporting until it gives up a master that has stopped within a piece. */
static void stores_records_that_are_split_among_pieces(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct msg m = {.topic = STR_LIT("T"), .body = STR_LIT("m"), .born_host.addr_len = 4, .store_host.addr_len = 4};
    size_t size = msg_record_size(&m);
    uint8_t log[1000];
    struct err err;
    char address[32];
    int64_t said;
    int beats = 0;
    for (size_t i = 0; i < 3; i++) {
        msg_encode(log + i * size, &m);
        msg_patch(log + i * size, (int64_t)i, (int64_t)(i * size), clock_wall_ms());
    }
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    int fd = greet(listener, 3 * (int64_t)size, epochs, 1);
    send_piece(fd, log, 0, size + 5, size + 5);
    while ((said = next_report(fd)) == 0)
        continue;
    assert_int_equal(said, size);
    send_piece(fd, log, size + 5, size + 5, 0);
    send_piece(fd, log, size + 5, 2 * size + 40, size + 35);
    send_piece(fd, log, 2 * size + 40, 3 * size, size - 41);
    while ((said = next_report(fd)) >= 0) {
        assert_true(said == (int64_t)size || said == 2 * (int64_t)size);
        beats += said == 2 * (int64_t)size;
    }
    assert_true(beats >= 3);
    close(fd);
    fd = greet(listener, 3 * (int64_t)size, epochs, 1);
    assert_int_equal(next_report(fd), 2 * size);
    send_piece(fd, log, 2 * size, 3 * size, size);
    while ((said = next_report(fd)) == 2 * (int64_t)size)
        continue;
    assert_int_equal(said, 3 * size);
    end_replica();
    close(fd);
    close(listener);
}

static _Atomic int64_t begun;

static void note_begin(void *arg, int64_t offset)
{
    atomic_store(&begun, offset);
}

/* A master with smaller files has deleted its first one. */
static void begins_again_only_where_one_of_its_files_can_begin(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = note_begin, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    const int64_t file = bare.store_conf.mappedFileSizeCommitLog;
    const int64_t offered[] = {file / 2, file}, taken[] = {0, file};
    struct err err;
    char address[32];
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    for (int i = 0; i < 2; i++) {
        int fd = greet(listener, 2 * file, epochs, 1);
        assert_int_equal(next_report(fd), 0);
        send_beat(fd, offered[i]);
        until_it_hangs_up(fd);
        assert_int_equal(atomic_load(&begun), taken[i]);
    }
    end_replica();
    close(listener);
}

static int start_with_patient_sync_flush(void **state)
{
    peers = peers_new(1000);
    bare_start((const char *const[]){"enableControllerMode", "true", "flushDiskType", "SYNC_FLUSH", "syncFlushTimeout",
                                     "600000", "mappedFileSizeCommitLog", "8388608", NULL});
    bare_topic("T");
    return 0;
}

static int stop_with_working_disk(void **state)
{
    atomic_store(&disk_hangs, false);
    return stop(state);
}

enum { LARGE_BODY = 50000 };

/* Sends record number n as one piece. Returns the end of the record, or -1 if the socket has no room for all of it. */
static int64_t offer_record(int fd, int64_t n)
{
    static uint8_t body[LARGE_BODY], piece[HA_CHUNK + LARGE_BODY + 200];
    struct msg m = {
        .topic = STR_LIT("T"), .body = str_make(body, sizeof body), .born_host.addr_len = 4, .store_host.addr_len = 4};
    int64_t size = (int64_t)msg_record_size(&m);
    ha_chunk_write(piece, true, &(struct ha_chunk){n * size, (uint32_t)size, {1, 0}, 0});
    msg_encode(piece + HA_CHUNK, &m);
    msg_patch(piece + HA_CHUNK, n, n * size, clock_wall_ms());
    ssize_t sent = send(fd, piece, (size_t)(HA_CHUNK + size), MSG_NOSIGNAL | MSG_DONTWAIT);
    return sent == HA_CHUNK + size ? (n + 1) * size : -1;
}

static void stores_all_that_has_arrived_before_it_waits_for_its_disk(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct err err;
    char address[32];
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    int fd = greet(listener, 0, epochs, 1);
    int64_t first = offer_record(fd, 0);
    while (next_report(fd) < first)
        continue;
    atomic_store(&disk_hangs, true);
    int64_t second = offer_record(fd, 1), end = second;
    AWAIT(store_flushing_ms(bare.b->store) > 50);
    for (int64_t n = 2, next; n < 100 && (next = offer_record(fd, n)) > 0; n++)
        end = next;
    atomic_fetch_add(&disk_jolts, 1);
    AWAIT(store_log_end(bare.b->store) == end);
    assert_int_equal(store_log_end(bare.b->store), end);
    struct pollfd reports = {.fd = fd, .events = POLLIN};
    while (poll(&reports, 1, 0) == 1)
        assert_true(next_report(fd) <= second);
    atomic_store(&disk_hangs, false);
    for (int64_t said = 0; said != end;) {
        said = next_report(fd);
        assert_in_range(said, first, end);
    }
    end_replica();
    close(fd);
    close(listener);
}

/* The master gives up a replica that is silent. */
static void reports_while_heartbeats_come_without_a_pause(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = lost};
    const struct ha_epoch epochs[] = {{1, 0}};
    struct err err;
    char address[32];
    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    int fd = greet(listener, 0, epochs, 1);
    int64_t until = clock_mono_ms() + PATIENCE_MS;
    for (int reports = 0; reports < 4; reports++) {
        for (; poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 10) == 0; send_beat(fd, 0))
            assert_true(clock_mono_ms() < until);
        assert_int_equal(next_report(fd), 0);
    }
    end_replica();
    close(fd);
    close(listener);
}

/* ---- while the queues are rebuilt ---- */

static int start_with_slow_rebuild(void **state)
{
    peers = peers_new(1000);
    bare_start((const char *const[]){"rebuildInBackgroundFrom", "1", "rebuildMaxBytesPerSecond", "1", NULL});
    return 0;
}

static int start_under_controllers_with_slow_rebuild(void **state)
{
    peers = peers_new(1000);
    bare_start((const char *const[]){"enableControllerMode", "true", "rebuildInBackgroundFrom", "1",
                                     "rebuildMaxBytesPerSecond", "1", NULL});
    return 0;
}

/* Stores messages, and opens the broker again as a replica without its queues. Returns the end of the log. */
static int64_t lose_queues(void)
{
    char body[4000] = "", path[300];
    memset(body, 'm', sizeof body - 1);
    for (int i = 0; i < 50; i++)
        bare_put(bare_topic("T"), body, "");
    int64_t end = store_log_end(bare.b->store);
    store_confirm(bare.b->store, end);
    bare_close();
    snprintf(path, sizeof path, "%s/consumequeue", bare.dir.path);
    assert_int_equal(fs_remove_tree(fs_real(), path), 0);
    bare.store_conf.brokerRole = ROLE_SLAVE;
    bare_open();
    return end;
}

/* Otherwise its heartbeats would name a false end, and an election would begin an epoch there. */
static void knows_its_end_when_it_opens_under_controllers(void **state)
{
    int64_t end = lose_queues();
    assert_false(store_rebuilding(bare.b->store));
    assert_int_equal(store_log_end(bare.b->store), end);
}

static atomic_int losses;

static void count_loss(void *arg)
{
    atomic_fetch_add(&losses, 1);
}

/* Until then the store takes the end of its last file for the end of its log. */
static void reports_its_end_only_when_its_queues_are_rebuilt(void **state)
{
    const struct ha_replica_events events = {
        .begin_at = begin_at, .cut_at = cut_at, .may_follow = may_follow, .lost = count_loss};
    char address[32];
    uint8_t report[8];
    struct err err;
    int64_t end = lose_queues();
    assert_true(store_rebuilding(bare.b->store));

    int listener = listen_here(address);
    assert_int_equal(ha_replica_start(&r, bare.b, peers, &events, &err), 0);
    ha_replica_master(r, str_from(address), STR_LIT(""));
    assert_int_equal(poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 500), 0);
    assert_int_equal(atomic_load(&losses), 0);

    assert_int_equal(store_update_conf(bare.b->store, STR_LIT("rebuildMaxBytesPerSecond"), STR_LIT("0"), &err), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, PATIENCE_MS), 1);
    int fd = accept(listener, NULL, NULL);
    assert_int_equal(recv(fd, report, sizeof report, MSG_WAITALL), sizeof report);
    assert_int_equal(get_be64(report), end);
    end_replica();
    close(fd);
    close(listener);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(knows_its_end_when_it_opens_under_controllers,
                                        start_under_controllers_with_slow_rebuild, stop),
        cmocka_unit_test_setup_teardown(only_a_newer_master_may_cut_the_log, start, stop),
        cmocka_unit_test_setup_teardown(goes_to_a_new_master_at_once, start, stop),
        cmocka_unit_test_setup_teardown(keeps_a_connection_that_it_has_made_to_the_new_master, start, stop),
        cmocka_unit_test_setup_teardown(connects_again_to_a_master_that_was_lost, start, stop),
        cmocka_unit_test_setup_teardown(may_lack_messages_until_it_has_what_its_master_had, start, stop),
        cmocka_unit_test_setup_teardown(does_not_count_on_a_disk_that_hangs, start_with_sync_flush, stop),
        cmocka_unit_test_setup_teardown(takes_over_from_a_master_that_does_not_answer, start, stop),
        cmocka_unit_test_setup_teardown(stores_records_that_are_split_among_pieces, start_with_short_times, stop),
        cmocka_unit_test_setup_teardown(begins_again_only_where_one_of_its_files_can_begin, start, stop),
        cmocka_unit_test_setup_teardown(stores_all_that_has_arrived_before_it_waits_for_its_disk,
                                        start_with_patient_sync_flush, stop_with_working_disk),
        cmocka_unit_test_setup_teardown(reports_while_heartbeats_come_without_a_pause, start_with_short_times, stop),
        cmocka_unit_test_setup_teardown(reports_its_end_only_when_its_queues_are_rebuilt, start_with_slow_rebuild,
                                        stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
