/* The leases that a new master reads from the former one. What it has taken, it can pass on to the next one. */
#include "base/log.h"
#include "broker/broker.h"
#include "broker/life/leases.h"
#include "os/fs.h"
#include "unit/fuzz/must.h"
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct {
    char dir[256];
    struct broker_conf conf;
    struct store_conf store_conf;
    struct net_pool pool;
    struct broker *b;
} s;

static void stop(void)
{
    broker_drain(s.b);
    net_pool_stop(&s.pool);
    broker_free(s.b);
    net_pool_free(&s.pool);
    conf_free(&broker_conf_table, &s.conf);
    conf_free(&store_conf_table, &s.store_conf);
    must(fs_remove_tree(fs_real(), s.dir) == 0);
}

static void start(void)
{
    const char *tmp = getenv("TMPDIR");
    const char *const settings[][2] = {{"storePathRootDir", s.dir}, {"brokerName", "broker-a"},
                                       {"brokerIP1", "127.0.0.1"},  {"brokerRole", "SLAVE"},
                                       {"brokerId", "1"},           {"mappedFileSizeCommitLog", "1048576"},
                                       {"maxHashSlotNum", "1000"},  {"maxIndexNum", "4000"},
                                       {"enableLmq", "true"},       {"enableMultiDispatch", "true"}};
    const struct broker_options options = {.conf = &s.conf, .store_conf = &s.store_conf};
    struct err err;
    log_set_level(LOG_ERROR);
    snprintf(s.dir, sizeof s.dir, "%s/fuzz-leases-XXXXXX", tmp ? tmp : "/tmp");
    must(mkdtemp(s.dir) && conf_defaults(&broker_conf_table, &s.conf, &err) == 0 &&
         conf_defaults(&store_conf_table, &s.store_conf, &err) == 0);
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        const struct str key = str_from(settings[i][0]), value = str_from(settings[i][1]);
        must((conf_find(&broker_conf_table, key) ? conf_set(&broker_conf_table, &s.conf, key, value, &err)
                                                 : conf_set(&store_conf_table, &s.store_conf, key, value, &err)) == 0);
    }
    must(net_pool_init(&s.pool, 1, &err) == 0 && broker_create(&s.b, &options, &s.pool, &err) == 0 &&
         broker_set_address(s.b, 10911, &err) == 0 && broker_start(s.b, &err) == 0);
    atexit(stop);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct net_address peer;
    struct buf page = {0};
    struct refusal no;
    struct err err;
    int64_t next;
    if (s.b == NULL)
        start();
    (void)leases_take(s.b, str_make(data, size), true, &err);
    must(leases_read(s.b, &(struct caller){.peer = &peer}, 0, &page, &next, &no));
    must(leases_take(s.b, buf_str(&page), true, &err) == 0);
    leases_settle(s.b);
    buf_free(&page);
    return 0;
}
