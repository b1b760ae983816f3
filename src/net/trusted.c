/*
 * The list of trusted addresses. Addresses and ranges are read once. Host names are looked up at the start, and again
 * when a request comes from an unknown address: on a separate thread, since the resolver may hang, and at most once in
 * AGAIN_MS.
 *
 * So a trusted machine with a new address is refused until that look-up has ended. If a name cannot be resolved, its
 * last addresses stay valid.
 */
#include "net/trusted.h"

#include "os/clock.h"
#include "os/thread.h"
#include <ctype.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- looking up host names ---- */

enum { NAMES_MAX = 512, AGAIN_MS = 1000, REFRESH_MS = 3000 };

struct trusted_names {
    atomic_int users; /* users of the struct: the owner and the thread that looks up names; the last one frees it */
    pthread_mutex_t lock;
    bool looking;
    int64_t looked_ms;
    size_t count;
    struct {
        char host[256];
        struct net_addresses found; /* addresses of the name; count is 0 until it was resolved */
    } at[NAMES_MAX];
};

static bool is_name(struct str text)
{
    bool letter = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (!isalnum((unsigned char)c) && c != '-' && c != '.' && c != '_')
            return false;
        letter |= isalpha((unsigned char)c) != 0;
    }
    return letter && text.len < sizeof((struct trusted_names *)0)->at[0].host;
}

static void names_leave(struct trusted_names *n)
{
    if (n == NULL || atomic_fetch_sub(&n->users, 1) > 1)
        return;
    pthread_mutex_destroy(&n->lock);
    free(n);
}

static void end_lookup(struct trusted_names *n)
{
    pthread_mutex_lock(&n->lock);
    n->looking = false;
    n->looked_ms = clock_mono_ms();
    pthread_mutex_unlock(&n->lock);
}

static void look_up(struct trusted_names *n)
{
    for (size_t i = 0; i < n->count; i++) {
        struct net_addresses found;
        struct err err;
        char text[300];
        snprintf(text, sizeof text, "%s:0", n->at[i].host);
        if (net_addresses_parse(&found, str_from(text), &err))
            continue; /* keep the last known addresses */
        pthread_mutex_lock(&n->lock);
        n->at[i].found = found;
        pthread_mutex_unlock(&n->lock);
    }
    end_lookup(n);
}

static void look_up_again(void *names)
{
    look_up(names);
    names_leave(names);
}

static bool add_name(struct trusted *t, struct str name)
{
    struct trusted_names *n = t->names ? t->names : calloc(1, sizeof *n);
    if (n == NULL || n->count == NAMES_MAX)
        return false;
    if (t->names == NULL) {
        atomic_store(&n->users, 1);
        pthread_mutex_init(&n->lock, NULL);
        t->names = n;
    }
    memcpy(n->at[n->count++].host, name.ptr, name.len);
    return true;
}

static bool knows(const struct trusted_names *n, const struct net_address *a)
{
    for (size_t i = 0; i < n->count; i++)
        for (size_t k = 0; k < n->at[i].found.count; k++) {
            struct address_range one;
            char text[64];
            if (address_range_read(&one, net_address_host(&n->at[i].found.list[k], text)) && address_range_has(&one, a))
                return true;
        }
    return false;
}

static void refresh(struct trusted_names *n, int64_t older_than_ms)
{
    pthread_mutex_lock(&n->lock);
    bool look = !n->looking && clock_mono_ms() - n->looked_ms > older_than_ms;
    n->looking |= look;
    pthread_mutex_unlock(&n->lock);
    if (look) {
        atomic_fetch_add(&n->users, 1);
        if (thread_start_alone(look_up_again, n)) { /* on a separate thread, as the caller may be an event loop */
            end_lookup(n);
            names_leave(n);
        }
    }
}

static bool names_have(struct trusted_names *n, const struct net_address *a)
{
    pthread_mutex_lock(&n->lock);
    bool known = knows(n, a);
    pthread_mutex_unlock(&n->lock);
    if (!known)
        refresh(n, AGAIN_MS);
    return known;
}

void trusted_refresh(const struct trusted *t)
{
    if (t->names)
        refresh(t->names, REFRESH_MS);
}

/* ---- reading and searching the list ---- */

bool trusted_is_entry(struct str text)
{
    return address_range_read(&(struct address_range){0}, text) || is_name(text);
}

int trusted_read(struct trusted *t, const char *key, const char *text, struct err *err)
{
    struct str rest = str_from(text), one;
    *t = (struct trusted){0};
    if (text == NULL || str_blank(rest))
        return 0;
    t->list = malloc((rest.len / 2 + 1) * sizeof *t->list);
    if (t->list == NULL)
        return err_set(err, ENOMEM, "out of memory for %s", key);
    while (str_item(&rest, ',', &one)) {
        if (address_range_read(&t->list[t->count], one))
            t->count++;
        else if (!is_name(one) || !add_name(t, one))
            return err_set(err, EINVAL,
                           "%s: '%.*s' is not an address, a range like 10.0.0.0/8 or a host name; separate several "
                           "by commas",
                           key, STR_ARG(one));
    }
    if (t->names)
        look_up(t->names);
    return 0;
}

void trusted_free(struct trusted *t)
{
    free(t->list);
    names_leave(t->names);
    *t = (struct trusted){0};
}

struct str net_address_host(const struct net_address *a, char text[64])
{
    struct str host = str_make(text, net_address_format(a, text));
    while (host.len && host.ptr[host.len - 1] != ':')
        host.len--;
    host.len -= host.len > 0;
    return host.len > 2 && host.ptr[0] == '[' ? str_make(host.ptr + 1, host.len - 2) : host;
}

bool net_address_is_own(const struct net_address *a)
{
    struct ifaddrs *all;
    bool found = false;
    if (getifaddrs(&all))
        return false;
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
        struct net_address own = {0};
        struct address_range one;
        char text[64];
        if (i->ifa_addr == NULL || (i->ifa_addr->sa_family != AF_INET && i->ifa_addr->sa_family != AF_INET6))
            continue;
        own.len = i->ifa_addr->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
        memcpy(&own.sa, i->ifa_addr, own.len);
        found = address_range_read(&one, net_address_host(&own, text)) && address_range_has(&one, a);
    }
    freeifaddrs(all);
    return found;
}

bool trusted_has(const struct trusted *t, const struct net_address *a)
{
    return address_ranges_have(t->list, t->count, a) || net_address_is_loopback(a) || net_address_is_own(a) ||
           (t->names && names_have(t->names, a));
}

bool trusted_lists(const struct trusted *t, const struct net_address *a)
{
    return address_ranges_have(t->list, t->count, a) || (t->names && names_have(t->names, a));
}

bool trusted_is_empty(const struct trusted *t)
{
    return t->count == 0 && t->names == NULL;
}
