/*
 * A first machine reads the table in its own name server. A shard's machine fetches it, and keeps the hosts in a file for a
 * restart while the first machines are down.
 *
 * addShard writes a shard's row. The machines add what it lacks: their own --peers list when that has changed, and the list
 * of a shard that has no row, as one that an older release has admitted.
 */
#include "cli/server/shard_peers.h"

#include "base/log.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/shards.h"
#include "namesrv/namesrv.h"
#include "net/open_to.h"
#include "os/repeater.h"
#include "os/saved_file.h"
#include "serve/remoting/controller/face.h"

#include <errno.h>
#include <stdlib.h>

enum { TIMEOUT_MS = 1000 };

struct shard_peers {
    const struct server_process *process;
    char *first; /* the name servers of the first machines */
    char *shard; /* the name of this machine's shard; NULL on a first machine */
    char path[FS_PATH_SIZE];
    struct rmq_client client;
    struct repeater thread;
    struct buf served; /* the hosts that are in effect */
    size_t turn;       /* selects the broker to ask, so that a dead one delays a single round */
};

/* out->pairs is NULL if there is no such namespace. */
static int list_namespace(struct shard_peers *p, const char *space, struct kv_table *out, struct err *err)
{
    struct refusal no;
    if (p->shard)
        return rmq_list_kv(&p->client, space, out, err);
    if (kv_config_list(p->process->namesrv->kv, &p->client.arena, str_from(space), out, &no) ||
        no.code == REFUSED_QUERY_NOT_FOUND)
        return 0;
    return err_set(err, ENOMEM, "%s", no.text);
}

/* ---- serving the hosts ---- */

/* Operators can write rows too, and their typo must not lock the other hosts out. */
static int serve(struct str hosts, struct err *err)
{
    struct buf valid = {0};
    for (struct str one; str_item(&hosts, ',', &one);) {
        if (!trusted_is_entry(one))
            LOG(LOG_WARN, "server", "'%.*s' in the name servers' table " MACHINES_NAMESPACE " is not a host: ignored",
                STR_ARG(one));
        else if (!str_has_item(buf_str(&valid), ',', one))
            buf_printf(&valid, "%.*s,", STR_ARG(one));
    }
    buf_add_byte(&valid, '\0');
    int rc = buf_ok(&valid) ? open_to_set_shard_machines(buf_str(&valid).ptr, err)
                            : err_set(err, ENOMEM, "out of memory for the machines of the shards");
    buf_free(&valid);
    return rc;
}

static int serve_and_save(struct shard_peers *p, const struct buf *hosts, struct err *err)
{
    if (serve(buf_str(hosts), err))
        return -1;
    int e = p->shard ? saved_file_keeping(p->path, hosts) : 0;
    if (e)
        return err_sys(err, -e, "cannot write %s", p->path);
    buf_clear(&p->served);
    buf_add_str(&p->served, buf_str(hosts));
    return 0;
}

static int take_rows(struct shard_peers *p, const struct kv_table *rows, struct err *err)
{
    struct buf hosts = {0};
    int rc = 0;
    if (rows->pairs == NULL) /* a first machine with a new disk does not have the table yet */
        return 0;
    for (size_t i = 0; i < rows->pair_count; i++)
        buf_printf(&hosts, "%.*s,", STR_ARG(rows->pairs[i].value));
    buf_add_byte(&hosts, '\n');
    if (!buf_ok(&hosts))
        rc = err_set(err, ENOMEM, "out of memory for the machines of the shards");
    else if (!str_eq(buf_str(&hosts), buf_str(&p->served)))
        rc = serve_and_save(p, &hosts, err);
    buf_free(&hosts);
    return rc;
}

static int take_file(struct shard_peers *p, struct err *err)
{
    char *text = NULL;
    size_t len = 0;
    int e = fs_load_kept(fs_real(), p->path, SAVED_FILE_MAX, &text, &len);
    if (e)
        return e == -ENOENT ? 0 : err_sys(err, -e, "cannot read %s", p->path);
    buf_add_str(&p->served, str_make(text, len));
    int rc = serve(str_make(text, len), err);
    free(text);
    return rc;
}

/* ---- completing the table ---- */

/* Adds the addresses of the shard's brokers that a name server knows. After its restart, it has them from its disk. */
static void add_brokers(struct shard_peers *p, const char *namesrv, struct str shard, struct buf *out)
{
    struct gone_brokers all;
    const struct gone_broker *b;
    if (rmq_gone_brokers(&p->client, namesrv, &all, IGNORED))
        return;
    for (size_t i = 0; (b = i < all.running_count ? &all.running[i] : gone_broker_at(&all, i - all.running_count)); i++)
        if (str_eq(shard_of_broker(b->broker_name), shard))
            buf_printf(out, "%.*s;", STR_ARG(b->addr));
}

/* Returns the shard's controllers, or null if it does not respond. The address of a broker would not do: it is meant for
 * clients, and may be that of a gateway. */
static struct str ask_for_controllers(struct shard_peers *p, const struct shard_entry *e)
{
    struct rmq_client *c = &p->client;
    struct buf brokers = {0};
    struct str rest = str_from(c->namesrv), config;
    for (const char *namesrv; brokers.len == 0 && (namesrv = rmq_next_namesrv(c, &rest));)
        add_brokers(p, namesrv, e->name, &brokers);
    const char *address = brokers.len ? arena_strz(&c->arena, str_item_in_turn(buf_str(&brokers), ';', p->turn)) : NULL;
    buf_free(&brokers);
    if (address == NULL || rmq_broker_config(c, address, &config, IGNORED) ||
        !str_eq(rmq_config_value(config, "shardName"), e->name))
        return STR_NULL;
    return rmq_config_value(config, "controllerAddr");
}

static int complete(struct shard_peers *p, const struct rmq_shards *all, const struct kv_table *rows, struct err *err)
{
    const struct shard_entry own = {str_from(p->shard ? p->shard : FIRST_SHARD),
                                    controller_face_cluster_id(p->process->controller)};
    const struct shard_entry *listed = rmq_shard(all, own.name);
    const bool is_member = p->shard ? listed && listed->id == own.id : all->count && own.id;
    if (is_member &&
        rmq_add_shard_hosts(&p->client, &own, rmq_shard_hosts(rows, &own), str_from(p->process->conf->peers), err))
        return -1;
    for (size_t i = 0; i < all->count && !repeater_stopping(&p->thread); i++) {
        const struct shard_entry *e = &all->items[i];
        if (e == listed || rmq_shard_hosts(rows, e).len)
            continue;
        const struct str controllers = e->controllers.len ? e->controllers : ask_for_controllers(p, e);
        if (rmq_add_shard_hosts(&p->client, e, STR_NULL, controllers, err))
            return -1;
    }
    p->turn++;
    return 0;
}

/* ---- the thread ---- */

static int follow_table(struct shard_peers *p, struct err *err)
{
    struct kv_table entries, rows;
    struct rmq_shards all;
    /* The brokers report it if the first machines do not respond, or do not serve this machine yet. */
    if (list_namespace(p, SHARD_NAMESPACE, &entries, IGNORED) || list_namespace(p, MACHINES_NAMESPACE, &rows, IGNORED))
        return 0;
    if (take_rows(p, &rows, err) || rmq_shards_of_table(&p->client, &entries, &all, err))
        return -1;
    return complete(p, &all, &rows, err);
}

static int64_t follow_step(void *arg)
{
    struct shard_peers *p = arg;
    struct err err;
    if (follow_table(p, &err) && !rmq_is_unanswered(&err) && !repeater_stopping(&p->thread))
        LOG_LIMITED(LOG_WARN, "server", "the machines of the shards may refuse each other: %s; trying again", err.text);
    rmq_forget(&p->client);
    return MACHINES_READ_MS;
}

/* ---- start and end ---- */

static int take_saved(struct shard_peers *p, struct err *err)
{
    struct kv_table rows;
    if (p->shard)
        return take_file(p, err);
    return list_namespace(p, MACHINES_NAMESPACE, &rows, err) ? -1 : take_rows(p, &rows, err);
}

int shard_peers_open(struct server_process *s, struct err *err)
{
    const struct server_conf *c = s->conf;
    const bool is_shard = cluster_first_machines(c) != NULL;
    struct err why;
    struct shard_peers *p = s->shard_peers = calloc(1, sizeof *p);
    if (p == NULL)
        return err_set(err, ENOMEM, "out of memory for the machines of the shards");
    p->process = s;
    repeater_init(&p->thread);
    p->first = strdup(c->broker.namesrvAddr);
    p->shard = is_shard ? strdup(c->broker.shardName) : NULL;
    if (p->first == NULL || (is_shard && p->shard == NULL))
        return err_set(err, ENOMEM, "out of memory for the machines of the shards");
    if (fs_path(p->path, "%s/namesrv/shardMachines", c->data))
        return err_set(err, ENAMETOOLONG, "the path of the data directory is too long");
    if (rmq_init(&p->client, p->first, TIMEOUT_MS, err))
        return -1;
    if (take_saved(p, &why)) { /* the thread tries again */
        LOG(LOG_WARN, "server", "refusing the machines of other shards for now: %s", why.text);
        buf_clear(&p->served);
    }
    return 0;
}

int shard_peers_start(struct shard_peers *p, struct err *err)
{
    return repeater_start(&p->thread, "shard-peers", follow_step, p, err);
}

void shard_peers_end(struct shard_peers *p)
{
    if (p)
        repeater_end(&p->thread);
}

void shard_peers_free(struct shard_peers *p)
{
    if (p == NULL)
        return;
    repeater_free(&p->thread);
    rmq_free(&p->client);
    buf_free(&p->served);
    free(p->first);
    free(p->shard);
    free(p);
}
