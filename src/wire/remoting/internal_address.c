#include "wire/remoting/internal_address.h"

#include "base/map.h"
#include "net/lookup.h"
#include "net/trusted.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/signature.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#define LIST_FIELD    "internalAddresses" /* "ADVERTISED=INTERNAL;..." */
#define OWN_NAME_HOST "127.0.1.1"         /* to which Debian resolves a machine's own name */

enum { BROKERS_MAX = 4096, REMEMBER_MS = 60000 };

struct broker_addresses {
    char advertised[NET_HOST_PORT], internal[INTERNAL_ADDRESS]; /* "": the entry is unused */
    bool is_loopback, is_own;                                   /* of the internal address */
    bool is_registered;                                         /* with a name server of this process, */
    char machine[INTERNAL_ADDRESS];                             /* from this host; "": from this machine */
    bool distrusts; /* and the advertised address has not been tried since */
    int64_t learned_ms, avoided_until_ms, needed_until_ms;
};

static const struct trusted own_machine;
static char peer_host[NET_HOST_PORT];
static bool is_enabled;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct broker_addresses brokers[BROKERS_MAX];
static struct map by_advertised; /* the entries in use */
static atomic_size_t count;      /* while it is 0, nobody takes the lock */

/* ---- a broker's own address ---- */

void internal_set_peer_host(const char *host)
{
    snprintf(peer_host, sizeof peer_host, "%s", host);
}

static bool resolve(const char *host, uint16_t port, struct net_address *out, char text[INTERNAL_ADDRESS])
{
    char name[NET_HOST_PORT + 8];
    snprintf(name, sizeof name, "%s:%u", host, port);
    return net_address_parse(out, str_from(name), NULL) == 0 && net_address_format(out, text);
}

bool internal_choose(const char *ip1, const char *ip2, const char *listen_host, uint16_t port,
                     char out[INTERNAL_ADDRESS])
{
    char advertised[INTERNAL_ADDRESS];
    struct net_address a;
    const char *host = ip2 && *ip2 && strcmp(ip1, ip2) != 0 ? ip2 : peer_host;
    *out = '\0';
    if (!is_enabled || !resolve(ip1, port, &a, advertised))
        return false;
    if (*host == '\0' && trusted_has(&own_machine, &a))
        host = ip1;
    else if (*host == '\0')
        host = net_is_wildcard(str_from(listen_host)) ? "127.0.0.1" : listen_host;
    return resolve(host, port, &a, out) && strcmp(out, advertised) != 0;
}

/* ---- the table; find and put need the lock ---- */

static struct broker_addresses *find(struct str advertised)
{
    return map_get(&by_advertised, advertised);
}

static void clear(struct broker_addresses *b)
{
    map_del(&by_advertised, str_from(b->advertised));
    *b = (struct broker_addresses){0};
}

static struct broker_addresses *oldest(void)
{
    struct broker_addresses *found = brokers;
    for (struct broker_addresses *b = brokers; b < brokers + count; b++)
        if (b->learned_ms < found->learned_ms)
            found = b;
    return found;
}

/* Returns NULL, and forgets the broker, unless `internal` is a numeric address. */
static struct broker_addresses *put(struct str advertised, struct str internal)
{
    struct broker_addresses *b = find(advertised);
    struct net_addresses to;
    if (b == NULL || !str_eqz(internal, b->internal)) {
        if (b)
            clear(b);
        if (advertised.len == 0 || advertised.len >= NET_HOST_PORT || !net_addresses_begin(&to, internal) || !to.count)
            return NULL;
        if (b == NULL)
            b = count < BROKERS_MAX ? &brokers[count++] : oldest();
        clear(b);
        if (!map_put(&by_advertised, advertised, b, NULL))
            return NULL;
        *b = (struct broker_addresses){.is_loopback = net_address_is_loopback(to.list),
                                       .is_own = trusted_has(&own_machine, to.list)};
        memcpy(b->advertised, advertised.ptr, advertised.len);
        net_address_format(to.list, b->internal);
    }
    b->learned_ms = clock_mono_ms();
    return b;
}

static struct str machine_of(const struct net_address *a, char text[INTERNAL_ADDRESS])
{
    return trusted_has(&own_machine, a) ? STR_LIT("") : net_address_host(a, text);
}

static bool is_reachable(const struct broker_addresses *b, struct str machine)
{
    return b->internal[0] && (!b->is_loopback || str_eqz(machine, b->machine));
}

void internal_register(struct str advertised, struct str internal, const struct net_address *from)
{
    char text[INTERNAL_ADDRESS];
    if (count == 0 && internal.len == 0)
        return;
    const struct str machine = machine_of(from, text);
    char seen[2 * INTERNAL_ADDRESS];
    if (machine.len && str_starts(internal, STR_LIT(OWN_NAME_HOST ":"))) {
        snprintf(seen, sizeof seen, "%.*s%.*s", STR_ARG(machine), STR_ARG(str_skip(internal, strlen(OWN_NAME_HOST))));
        internal = str_from(seen);
    }
    pthread_mutex_lock(&lock);
    struct broker_addresses *b = put(advertised, internal);
    if (b) {
        b->is_registered = true;
        snprintf(b->machine, sizeof b->machine, "%.*s", STR_ARG(machine));
    }
    pthread_mutex_unlock(&lock);
}

static void end_list(struct rem_frame *f, struct buf *list)
{
    if (list->len && buf_ok(list))
        rem_frame_str(f, LIST_FIELD, buf_str(list));
    buf_free(list);
}

void internal_write(struct rem_frame *f, const struct net_address *to, const struct trusted *trusted, bool is_broker)
{
    char text[INTERNAL_ADDRESS];
    struct buf list = {0};
    if (count == 0)
        return;
    const struct str machine = machine_of(to, text);
    bool is_member = is_broker || machine.len == 0 || trusted_lists(trusted, to);
    pthread_mutex_lock(&lock);
    for (const struct broker_addresses *b = brokers; b < brokers + count; b++)
        is_member |= str_eqz(machine, b->machine);
    for (const struct broker_addresses *b = brokers; is_member && b < brokers + count; b++)
        if (b->is_registered && is_reachable(b, machine))
            buf_printf(&list, "%s=%s;", b->advertised, b->internal);
    pthread_mutex_unlock(&lock);
    end_list(f, &list);
}

void internal_write_own(struct rem_frame *f)
{
    struct buf list = {0};
    if (count == 0)
        return;
    pthread_mutex_lock(&lock);
    for (const struct broker_addresses *b = brokers; b < brokers + count; b++)
        if (b->is_own && !b->is_loopback)
            buf_printf(&list, "%s=%s;", b->advertised, b->internal);
    pthread_mutex_unlock(&lock);
    end_list(f, &list);
}

void internal_enable(void)
{
    is_enabled = true;
}

void internal_learn(const struct rem_command *from)
{
    struct str rest = rem_ext(from, LIST_FIELD), internal, advertised;
    while (is_enabled && str_item(&rest, ';', &internal) && str_split(&internal, '=', &advertised)) {
        pthread_mutex_lock(&lock);
        const struct broker_addresses *b = find(advertised);
        if (b == NULL || !b->is_registered)
            put(advertised, internal);
        pthread_mutex_unlock(&lock);
    }
}

/* ---- choosing ---- */

bool internal_find(struct str advertised, char out[INTERNAL_ADDRESS])
{
    if (count == 0)
        return false;
    pthread_mutex_lock(&lock);
    const struct broker_addresses *b = find(advertised);
    bool is_found = b && is_reachable(b, STR_LIT("")) && clock_mono_ms() >= b->avoided_until_ms;
    if (is_found)
        memcpy(out, b->internal, INTERNAL_ADDRESS);
    pthread_mutex_unlock(&lock);
    return is_found;
}

void internal_greet(struct buf *out, struct str advertised, const struct rem_signer *signer, int32_t opaque)
{
    struct rem_frame f;
    rem_frame_begin(&f, out, REQ_GET_NONCE);
    rem_frame_str(&f, INTERNAL_EXPECTED_FIELD, advertised);
    if (signer)
        rem_frame_str(&f, INTERNAL_USER_FIELD, signer->access_key);
    rem_frame_header_end(&f, 0, opaque, STR_NULL);
    rem_frame_finish(&f, 0);
}

bool internal_is_confirmed(struct str advertised, const struct rem_command *response)
{
    int32_t identity;
    if (response->code != RESP_SUCCESS || !str_to_i32(rem_ext(response, INTERNAL_IDENTITY_FIELD), &identity))
        return false;
    if (identity != IDENTITY_DISTRUSTS)
        return identity == IDENTITY_TRUSTS;
    pthread_mutex_lock(&lock);
    struct broker_addresses *b = find(advertised);
    bool is_needed = b && clock_mono_ms() < b->needed_until_ms;
    if (b)
        b->distrusts = !is_needed;
    pthread_mutex_unlock(&lock);
    return is_needed;
}

bool internal_note(struct str advertised, enum advertised_outcome outcome)
{
    if (count == 0)
        return false;
    const int64_t now = clock_mono_ms();
    pthread_mutex_lock(&lock);
    struct broker_addresses *b = find(advertised);
    if (b) {
        if (outcome != ADVERTISED_CONNECTS)
            b->avoided_until_ms = outcome == ADVERTISED_IS_BETTER ? now + REMEMBER_MS : 0;
        if (outcome != ADVERTISED_FAILS)
            b->needed_until_ms = 0;
        else if (b->distrusts)
            b->needed_until_ms = now + REMEMBER_MS;
        b->distrusts = false;
    }
    bool is_needed = b && now < b->needed_until_ms;
    pthread_mutex_unlock(&lock);
    return is_needed;
}
