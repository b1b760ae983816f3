#include "net/open_to.h"

#include "base/buf.h"
#include "base/log.h"
#include "net/trusted.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct addition {
    struct addition *next;
    struct trusted addresses;
};

static struct {
    atomic_bool is_limited;
    pthread_mutex_t lock; /* guards `added` and `shards`; never held during a look-up */
    struct addition *added;
    struct trusted shards;
    pthread_mutex_t adding; /* guards `entries` */
    struct buf entries;     /* all that were added, so that no name is looked up twice */
} state = {.lock = PTHREAD_MUTEX_INITIALIZER, .adding = PTHREAD_MUTEX_INITIALIZER};

void open_to_limit(void)
{
    atomic_store(&state.is_limited, true);
}

void open_to_end(void)
{
    for (struct addition *a; (a = state.added); free(a)) {
        state.added = a->next;
        trusted_free(&a->addresses);
    }
    trusted_free(&state.shards);
    buf_free(&state.entries);
    atomic_store(&state.is_limited, false);
}

static int add_entries(const char *key, const char *list, struct err *err)
{
    struct addition *a = malloc(sizeof *a);
    if (a == NULL)
        return err_set(err, ENOMEM, "out of memory for %s", key);
    if (trusted_read(&a->addresses, key, list, err)) {
        trusted_free(&a->addresses);
        free(a);
        return -1;
    }
    buf_add_str(&state.entries, str_from(list));
    pthread_mutex_lock(&state.lock);
    a->next = state.added;
    state.added = a;
    pthread_mutex_unlock(&state.lock);
    return 0;
}

int open_to_add(const char *key, const char *list, struct err *err)
{
    struct buf fresh = {0};
    int rc = 0;
    if (!atomic_load(&state.is_limited))
        return 0;
    pthread_mutex_lock(&state.adding);
    for (struct str rest = str_from(list), one; str_item(&rest, ',', &one);)
        if (!str_has_item(buf_str(&state.entries), ',', one) && !str_has_item(buf_str(&fresh), ',', one))
            buf_printf(&fresh, "%.*s,", STR_ARG(one));
    buf_add_byte(&fresh, '\0');
    if (!buf_ok(&fresh))
        rc = err_set(err, ENOMEM, "out of memory for %s", key);
    else if (fresh.len > 1)
        rc = add_entries(key, buf_str(&fresh).ptr, err);
    pthread_mutex_unlock(&state.adding);
    buf_free(&fresh);
    return rc;
}

int open_to_set_shard_machines(const char *hosts, struct err *err)
{
    struct trusted fresh;
    if (!atomic_load(&state.is_limited))
        return 0;
    if (trusted_read(&fresh, "the machines of the shards", hosts, err)) {
        trusted_free(&fresh);
        return -1;
    }
    pthread_mutex_lock(&state.lock);
    struct trusted former = state.shards;
    state.shards = fresh;
    pthread_mutex_unlock(&state.lock);
    trusted_free(&former);
    return 0;
}

static bool is_listed(const struct net_address *from)
{
    pthread_mutex_lock(&state.lock);
    bool found = false;
    for (const struct addition *a = state.added; a && !found; a = a->next)
        found = trusted_lists(&a->addresses, from);
    found = found || trusted_lists(&state.shards, from);
    pthread_mutex_unlock(&state.lock);
    return found;
}

bool open_to_allows(const struct net_address *from)
{
    return !atomic_load(&state.is_limited) || net_address_is_loopback(from) || is_listed(from) ||
           net_address_is_own(from);
}

bool open_to_admits(const struct net_address *from)
{
    char text[64];
    if (open_to_allows(from))
        return true;
    LOG_LIMITED(LOG_WARN, "net",
                "refused a connection from %.*s, which is not in openTo; to serve it, add its address or range to that "
                "setting and restart this server",
                STR_ARG(net_address_host(from, text)));
    return false;
}
