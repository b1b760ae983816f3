/*
 * The list of trusted addresses. Addresses and ranges are read once. Host names are looked up at the start, and then by
 * one thread for all lists of the process, since the resolver may hang: every REFRESH_MS, and after AGAIN_MS already if a
 * request has come from an unknown address.
 *
 * So a trusted machine with a new address is refused until that look-up has ended, and its old address is trusted until
 * then. If a name cannot be resolved, its last addresses stay valid.
 */
#include "net/trusted.h"

#include "os/thread.h"
#include <ctype.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>

/* ---- looking up host names ---- */

enum { NAMES_MAX = 512, HOST_SIZE = 256, AGAIN_MS = 1000, REFRESH_MS = 3000 };

struct known_name {
    struct known_name *next;
    int users; /* the lists that have it, and the thread while it looks it up; the last one frees it */
    char host[HOST_SIZE];
    struct address_range *found; /* any number, since one name can stand for all pods of a service */
    size_t count;
};

struct trusted_names {
    size_t count;
    struct known_name *at[NAMES_MAX];
};

static struct {
    pthread_mutex_t lock; /* guards the members below and those of the names; never held during a look-up */
    struct known_name *first;
    bool has_thread;
    struct waker waker; /* valid while there is a thread */
} known = {.lock = PTHREAD_MUTEX_INITIALIZER};

static bool is_name(struct str text)
{
    bool letter = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (!isalnum((unsigned char)c) && c != '-' && c != '.' && c != '_')
            return false;
        letter |= isalpha((unsigned char)c) != 0;
    }
    return letter && text.len < HOST_SIZE;
}

/* The caller holds the lock. */
static void leave(struct known_name *n)
{
    struct known_name **link = &known.first;
    if (--n->users > 0)
        return;
    while (*link != n)
        link = &(*link)->next;
    *link = n->next;
    free(n->found);
    free(n);
}

static void names_free(struct trusted_names *names)
{
    pthread_mutex_lock(&known.lock);
    for (size_t i = 0; names && i < names->count; i++)
        leave(names->at[i]);
    pthread_mutex_unlock(&known.lock);
    free(names);
}

static bool read_answer(struct address_range *out, const struct addrinfo *answer)
{
    struct net_address a = {.len = answer->ai_addrlen};
    char text[64];
    if ((answer->ai_family != AF_INET && answer->ai_family != AF_INET6) || a.len > sizeof a.sa)
        return false;
    memcpy(&a.sa, answer->ai_addr, a.len);
    return address_range_read(out, net_address_host(&a, text));
}

static void look_up(struct known_name *n)
{
    struct addrinfo *answers = NULL;
    size_t room = 1, count = 0;
    if (getaddrinfo(n->host, "0", &(const struct addrinfo){.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV},
                    &answers))
        return;
    for (const struct addrinfo *a = answers; a; a = a->ai_next)
        room++;
    struct address_range *found = malloc(room * sizeof *found);
    for (const struct addrinfo *a = answers; a && found; a = a->ai_next)
        count += read_answer(&found[count], a);
    freeaddrinfo(answers);
    if (count == 0) {
        free(found);
        return;
    }
    pthread_mutex_lock(&known.lock);
    free(n->found);
    n->found = found;
    n->count = count;
    pthread_mutex_unlock(&known.lock);
}

/* The caller holds the lock, which is free during each look-up. */
static void look_up_all(void)
{
    for (struct known_name *n = known.first, *next; n; n = next) {
        n->users++;
        pthread_mutex_unlock(&known.lock);
        look_up(n);
        pthread_mutex_lock(&known.lock);
        next = n->next;
        leave(n);
    }
}

/* The thread ends when no list has a name any more. */
static void follow_names(void *unused)
{
    pthread_mutex_lock(&known.lock);
    while (known.first) {
        pthread_mutex_unlock(&known.lock);
        thread_sleep_ms(AGAIN_MS);
        waker_wait(&known.waker, REFRESH_MS - AGAIN_MS);
        pthread_mutex_lock(&known.lock);
        look_up_all();
    }
    waker_free(&known.waker);
    known.has_thread = false;
    pthread_mutex_unlock(&known.lock);
}

/* Returns NULL when out of memory or threads. The caller holds the lock. */
static struct known_name *join(struct str host)
{
    struct known_name *n = known.first;
    if (!known.has_thread) {
        waker_init(&known.waker);
        if (thread_start_alone(follow_names, NULL)) {
            waker_free(&known.waker);
            return NULL;
        }
        known.has_thread = true;
    }
    while (n && !str_eqz(host, n->host))
        n = n->next;
    if (n == NULL) {
        if ((n = calloc(1, sizeof *n)) == NULL)
            return NULL;
        memcpy(n->host, host.ptr, host.len);
        n->next = known.first;
        known.first = n;
    }
    n->users++;
    return n;
}

static bool add_name(struct trusted *t, struct str host)
{
    if (t->names == NULL)
        t->names = calloc(1, sizeof *t->names);
    if (t->names == NULL || t->names->count == NAMES_MAX)
        return false;
    pthread_mutex_lock(&known.lock);
    struct known_name *n = join(host);
    pthread_mutex_unlock(&known.lock);
    if (n)
        t->names->at[t->names->count++] = n;
    return n != NULL;
}

static bool names_have(const struct trusted_names *names, const struct net_address *a)
{
    bool has = false;
    pthread_mutex_lock(&known.lock);
    for (size_t i = 0; i < names->count && !has; i++)
        has = address_ranges_have(names->at[i]->found, names->at[i]->count, a);
    if (!has && known.has_thread)
        waker_wake(&known.waker);
    pthread_mutex_unlock(&known.lock);
    return has;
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
    for (size_t i = 0; t->names && i < t->names->count; i++)
        look_up(t->names->at[i]);
    return 0;
}

void trusted_free(struct trusted *t)
{
    free(t->list);
    names_free(t->names);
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
