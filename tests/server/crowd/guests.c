#include "server/crowd/guests.h"

#include "base/buf.h"
#include "base/codec/crc.h"
#include "client/sync_client.h"
#include "net/conn.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"

#include <errno.h>
#include <libdeflate.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    ANSWER_MS = 30000,
    ARRIVE_MS = 120000,
    PAUSE_US = 20000, /* between two turns: they are there to be a nuisance, not to use up the processors themselves */
    HALF = 1 << 20,
    HALVES = 400,
    MANY = 100,
    DEEP = 1 << 20,
    BOMB = 1 << 28,
    TERMS = 1000,
};

/* What a guest tells the others. In memory that the processes share. */
struct guest {
    _Atomic int64_t connections, turns, refusals;
    atomic_bool is_there;
    char text[200]; /* of the last refusal, or what went wrong if it has failed */
    atomic_bool failed;
};

/* One kind: come() makes ready, turn() is called again and again. */
struct kind {
    const char *name;
    void (*run)(const struct place *p, struct guest *g);
};

static void fail(struct guest *g, const char *text)
{
    snprintf(g->text, sizeof g->text, "%s", text);
    atomic_store(&g->failed, true);
    atomic_store(&g->is_there, true);
    for (;;)
        pause();
}

/* From an address of its own: what it uses up is not its neighbours'. */
static int dial(const char *to, struct guest *g)
{
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
    struct net_address peer;
    struct err err;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), one = 1;
    setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &one, sizeof one);
    if (net_address_parse(&peer, str_from(to), &err))
        fail(g, err.text);
    if (fd < 0 || bind(fd, (struct sockaddr *)&own, sizeof own) || connect(fd, (struct sockaddr *)&peer.sa, peer.len))
        fail(g, strerror(errno));
    return fd;
}

/* ---- with connections that say little ---- */

static int *connect_many(const char *address, int64_t count, struct guest *g)
{
    int *all = calloc((size_t)count + 1, sizeof *all);
    for (int64_t i = 0; all && i < count; i++) {
        all[i] = dial(address, g);
        atomic_store(&g->connections, i + 1);
    }
    if (all == NULL)
        fail(g, "out of memory");
    atomic_store(&g->is_there, true);
    return all;
}

static void be_idle(const struct place *p, struct guest *g)
{
    connect_many(p->broker, p->idle, g);
    for (;;)
        pause();
}

/* The frame is sound; it will just never be there. */
static void be_slow(const struct place *p, struct guest *g)
{
    static const uint8_t frame[] = {0, 0, 4, 0, 0, 0, 3, 0, '{'};
    int *all = connect_many(p->broker, p->slow, g);
    for (size_t turn = 0;; turn++) {
        for (int64_t i = 0; i < p->slow; i++)
            if (send(all[i], turn < sizeof frame ? &frame[turn] : (const uint8_t *)" ", 1, MSG_NOSIGNAL) != 1)
                fail(g, "a connection that sends one byte a second was closed");
        atomic_fetch_add(&g->turns, 1);
        sleep(1);
    }
}

static bool is_closed(int fd, int ms)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    char byte;
    return poll(&p, 1, ms) == 1 && recv(fd, &byte, 1, 0) <= 0;
}

static void announce_2_gib(const struct place *p, struct guest *g)
{
    static const uint8_t frame[] = {0x7F, 0xFF, 0xFF, 0xFF, 0, 0, 0, 10, '{'};
    for (atomic_store(&g->is_there, true);; usleep(PAUSE_US)) {
        int fd = dial(p->broker, g);
        if (send(fd, frame, sizeof frame, MSG_NOSIGNAL) < 0 || !is_closed(fd, ANSWER_MS))
            fail(g, "a frame of 2 GiB was not refused");
        close(fd);
        atomic_fetch_add(&g->turns, 1);
    }
}

/* Frames of 16 MiB of which only the beginning comes: together more than the server has. */
static void stop_in_the_middle(const struct place *p, struct guest *g)
{
    static const uint8_t head[] = {0, 0xF0, 0, 0, 0, 0, 0, 10, '{'};
    static uint8_t rest[HALF];
    int all[HALVES];
    atomic_store(&g->is_there, true);
    for (;; usleep(PAUSE_US)) {
        for (int i = 0; i < HALVES; i++) {
            all[i] = dial(p->broker, g);
            if (send(all[i], head, sizeof head, MSG_NOSIGNAL) > 0 &&
                send(all[i], rest, sizeof rest, MSG_NOSIGNAL | MSG_DONTWAIT) > 0)
                atomic_fetch_add(&g->turns, 1);
        }
        sleep(1);
        for (int i = 0; i < HALVES; i++)
            close(all[i]);
    }
}

/* ---- with requests ---- */

/* One request again and again. An answer of any code will do; none is a failure. */
struct request {
    int32_t code;
    struct str body;
    const char *const *fields;
};

static void ask_for_ever(const char *address, const struct request *list, size_t count, struct guest *g)
{
    struct sync_client *c = sync_client_new(ANSWER_MS);
    struct rem_command answer;
    struct err err;
    atomic_store(&g->is_there, true);
    if (c == NULL)
        fail(g, "out of memory");
    for (size_t i = 0;; i = (i + 1) % count, usleep(PAUSE_US)) {
        struct rem_frame f;
        sync_begin(c, &f, list[i].code);
        for (const char *const *name = list[i].fields; name && *name; name += 2)
            rem_frame_str(&f, name[0], str_from(name[1]));
        if (sync_call(c, address, &f, list[i].body, &answer, &err))
            fail(g, err.text);
        atomic_fetch_add(&g->turns, 1);
        if (answer.code != RESP_SUCCESS) {
            snprintf(g->text, sizeof g->text, "%.*s", STR_ARG(answer.remark));
            atomic_fetch_add(&g->refusals, 1);
        }
    }
    fail(g, "out of memory");
}

static struct str repeated(const char *first, const char *piece, size_t times, const char *last)
{
    struct buf b = {0};
    buf_add_str(&b, str_from(first));
    for (size_t i = 0; i < times; i++)
        buf_add_str(&b, str_from(piece));
    buf_add_str(&b, str_from(last));
    buf_add(&b, "", 1);
    b.len--;
    return buf_str(&b);
}

/* More requests at once than there are threads for them and memory for their copies. */
static void ask_without_waiting(const struct place *p, struct guest *g)
{
    struct str body = repeated("", "[", DEEP, "");
    struct rem_command answer;
    struct err err;
    atomic_store(&g->is_there, true);
    for (;; sleep(1)) {
        struct sync_client *c = sync_client_new(ANSWER_MS);
        for (int i = 0; c && i < MANY; i++) {
            struct rem_frame f;
            int32_t opaque;
            sync_begin(c, &f, REQ_HEART_BEAT);
            if (sync_post(c, p->broker, &f, body, &opaque, &err))
                fail(g, err.text);
        }
        for (int i = 0; c && i < MANY; i++) {
            if (sync_take(c, p->broker, ANSWER_MS, &answer, &err))
                fail(g, err.text);
            atomic_fetch_add(&g->turns, 1);
            atomic_fetch_add(&g->refusals, answer.code != RESP_SUCCESS);
        }
        sync_client_free(c);
    }
}

static void nest_json(const struct place *p, struct guest *g)
{
    const struct request all[] = {{REQ_HEART_BEAT, repeated("", "[", DEEP, ""), NULL},
                                  {REQ_HEART_BEAT, repeated("{\"clientID\":", "{\"a\":", DEEP / 8, ""), NULL},
                                  {REQ_LOCK_BATCH_MQ, repeated("", "[{\"a\":", DEEP / 8, ""), NULL}};
    ask_for_ever(p->broker, all, sizeof all / sizeof all[0], g);
}

/* A registration of topics that grows a thousand times when it is unpacked. */
static void blow_up(const struct place *p, struct guest *g)
{
    static const char *const fields[] = {
        "brokerName",   "crowd",       "brokerAddr", "127.0.0.1:9", "clusterName", "crowd", "brokerId", "0",
        "haServerAddr", "127.0.0.1:9", "compressed", "true",        "bodyCrc32",   "0",     NULL};
    struct libdeflate_compressor *z = libdeflate_alloc_compressor(1);
    void *zeros = calloc(1, BOMB), *packed = malloc(BOMB / 100);
    size_t n = z && zeros && packed ? libdeflate_zlib_compress(z, zeros, BOMB, packed, BOMB / 100) : 0;
    free(zeros);
    const struct request all[] = {{REQ_REGISTER_BROKER, str_make(packed, n), fields}};
    if (n == 0)
        fail(g, "cannot make a compressed body");
    ask_for_ever(p->namesrv, all, 1, g);
}

static void ask_in_sql(const struct place *p, struct guest *g)
{
    const char *deep = repeated("", "(", DEEP / 8, "").ptr, *many = repeated("a > 1", " OR a > 1", TERMS, "").ptr;
    struct buf check = {0};
    buf_printf(&check,
               "{\"clientId\":\"c\",\"group\":\"crowd\",\"subscriptionData\":{\"topic\":\"crowd\",\"expressionType\":"
               "\"SQL92\",\"subString\":\"%s\"}}",
               deep);
#define PULL(expression)                                                                                               \
    (const char *const[])                                                                                              \
    {                                                                                                                  \
        "consumerGroup", "crowd", "topic", "crowd", "queueId", "0", "queueOffset", "0", "maxMsgNums", "32", "sysFlag", \
            "4", "commitOffset", "0", "suspendTimeoutMillis", "0", "subVersion", "0", "expressionType", "SQL92",       \
            "subscription", expression, NULL                                                                           \
    }
    const struct request all[] = {{REQ_CHECK_CLIENT_CONFIG, buf_str(&check), NULL},
                                  {REQ_PULL_MESSAGE, STR_NULL, PULL(deep)},
                                  {REQ_PULL_MESSAGE, STR_NULL, PULL(many)}};
    ask_for_ever(p->broker, all, sizeof all / sizeof all[0], g);
}

static void run_for_ever(const struct place *p, struct guest *g)
{
    static const struct str source = STR_LIT("return function(message) while true do end end");
    static const struct str consumer =
        STR_LIT("{\"clientID\":\"c\",\"producerDataSet\":[],\"consumerDataSet\":[{\"consumeFromWhere\":"
                "\"CONSUME_FROM_FIRST_OFFSET\",\"consumeType\":\"CONSUME_PASSIVELY\",\"groupName\":\"lua\","
                "\"messageModel\":\"CLUSTERING\",\"subscriptionDataSet\":[{\"classFilterMode\":true,\"codeSet\":[],"
                "\"expressionType\":\"TAG\",\"subString\":\"Endless.lua\",\"subVersion\":7,\"tagsSet\":[],"
                "\"topic\":\"crowd\"}]}]}");
    struct sync_client *c = sync_client_new(ANSWER_MS); /* stays: he is a member of the group */
    struct rem_command answer;
    struct rem_frame f;
    struct err err;
    sync_begin(c, &f, REQ_HEART_BEAT);
    if (sync_call_ok(c, p->broker, &f, consumer, &answer, &err))
        fail(g, err.text);
    char crc[20];
    snprintf(crc, sizeof crc, "%d", (int32_t)crc32_message(source.ptr, source.len));
    const struct request all[] = {
        {REQ_REGISTER_MESSAGE_FILTER_CLASS, source,
         (const char *const[]){"consumerGroup", "lua", "topic", "crowd", "className", "Endless.lua", "classCRC", crc,
                               NULL}},
        {REQ_PULL_MESSAGE, STR_NULL,
         (const char *const[]){"consumerGroup", "lua", "topic", "crowd", "queueId", "0", "queueOffset", "0",
                               "maxMsgNums", "32", "sysFlag", "8", "commitOffset", "0", "suspendTimeoutMillis", "0",
                               "subVersion", "7", NULL}}};
    ask_for_ever(p->filtersrv, all, sizeof all / sizeof all[0], g);
}

/* ---- all of them ---- */

/* clang-format off */
static const struct kind kinds[] = {
    {"idle connections", be_idle},
    {"connections that send a byte a second", be_slow},
    {"frames of 2 GiB", announce_2_gib},
    {"frames that stop in the middle", stop_in_the_middle},
    {"long requests all at once", ask_without_waiting},
    {"deeply nested JSON", nest_json},
    {"bodies that blow up", blow_up},
    {"SQL without end", ask_in_sql},
    {"Lua without end", run_for_ever},
};
/* clang-format on */
enum { KINDS = sizeof kinds / sizeof kinds[0] };

struct guests {
    struct guest *each; /* shared with their processes */
    pid_t pids[KINDS];  /* 0: did not come */
};

static pid_t begin(const struct kind *k, const struct place *p, struct guest *g)
{
    struct rlimit files;
    pid_t pid = fork();
    if (pid)
        return pid;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    setpriority(PRIO_PROCESS, 0, 19);
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    k->run(p, g);
    _exit(0);
}

struct guests *guests_come(const struct place *p, struct err *err)
{
    struct guests *g = calloc(1, sizeof *g);
    void *each = mmap(NULL, sizeof *g->each * KINDS, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (g == NULL || each == MAP_FAILED) {
        free(g);
        err_set(err, ENOMEM, "out of memory for the guests");
        return NULL;
    }
    g->each = each;
    for (int i = 0; i < KINDS; i++) {
        if (p->only == NULL || strstr(kinds[i].name, p->only))
            g->pids[i] = begin(&kinds[i], p, &g->each[i]);
        else
            g->each[i].is_there = true;
    }
    for (int i = 0; i < KINDS; i++)
        for (int64_t until = clock_mono_ms() + ARRIVE_MS; !atomic_load(&g->each[i].is_there);) {
            usleep(1000);
            if (clock_mono_ms() < until)
                continue;
            err_set(err, ETIMEDOUT, "%s: only %lld connections came to be", kinds[i].name,
                    (long long)g->each[i].connections);
            guests_leave(g);
            return NULL;
        }
    return g;
}

static void signal_all(struct guests *g, int signal)
{
    for (int i = 0; i < KINDS; i++)
        if (g->pids[i] > 0)
            kill(g->pids[i], signal);
}

void guests_pause(struct guests *g)
{
    signal_all(g, SIGSTOP);
}

void guests_go_on(struct guests *g)
{
    signal_all(g, SIGCONT);
}

int guests_check(const struct guests *g, struct err *err)
{
    for (int i = 0; i < KINDS; i++)
        if (atomic_load(&g->each[i].failed))
            return err_set(err, ECONNABORTED, "%s: %s", kinds[i].name, g->each[i].text);
    return 0;
}

void guests_describe(const struct guests *g, char *text, size_t size)
{
    size_t n = 0;
    text[0] = '\0';
    for (int i = 0; i < KINDS && n < size; i++) {
        if (g->pids[i] == 0)
            continue;
        long long connections = g->each[i].connections, turns = g->each[i].turns, refusals = g->each[i].refusals;
        n += (size_t)snprintf(text + n, size - n, "  %s: %lld", kinds[i].name, connections ? connections : turns);
        if (n < size)
            n += (size_t)snprintf(text + n, size - n, refusals ? ", %lld refused: %.190s\n" : "\n", refusals,
                                  g->each[i].text);
    }
}

void guests_leave(struct guests *g)
{
    signal_all(g, SIGKILL);
    for (int i = 0; i < KINDS; i++)
        if (g->pids[i] > 0)
            waitpid(g->pids[i], NULL, 0);
    munmap(g->each, sizeof *g->each * KINDS);
    free(g);
}
