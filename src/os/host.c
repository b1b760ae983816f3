#include "os/host.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "os/clock.h"

/* ---- the address of this host ---- */

static bool is_private(const uint8_t *a)
{
    return a[0] == 10 || (a[0] == 172 && a[1] >= 16 && a[1] < 32) || (a[0] == 192 && a[1] == 168);
}

static bool is_link_local(const uint8_t *a)
{
    return a[0] == 169 && a[1] == 254;
}

/* Returns whether the address is link-local, or in the range that carriers and private overlay networks share
 * (100.64.0.0/10). */
static bool is_limited(const uint8_t *a)
{
    return is_link_local(a) || (a[0] == 100 && a[1] >= 64 && a[1] < 128);
}

/* Returns whether the interface belongs to containers or virtual machines. */
static bool is_of_containers(const char *name)
{
    static const char *const prefixes[] = {"docker",  "br-",          "veth",      "virbr",       "cni",
                                           "flannel", "cali",         "weave",     "podman",      "lxcbr",
                                           "lxdbr",   "vmnet",        "vboxnet",   "nerdctl",     "cilium_",
                                           "tunl",    "vxlan.calico", "kube-ipvs", "nodelocaldns"};
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

enum rank { UNUSABLE, ONLY_HERE, BRIDGE, PRIVATE, PUBLIC };

static enum rank rank_interface(const struct host_interface *i)
{
    if (i->loopback)
        return UNUSABLE;
    if (i->point_to_point || is_of_containers(i->name) || is_limited(i->ipv4))
        return ONLY_HERE;
    if (i->bridge)
        return BRIDGE;
    return is_private(i->ipv4) ? PRIVATE : PUBLIC;
}

const struct host_interface *host_best_interface(const struct host_interface *list, size_t count)
{
    const struct host_interface *best = NULL;
    for (size_t i = 0; i < count; i++)
        if (rank_interface(&list[i]) > (best ? rank_interface(best) : UNUSABLE))
            best = &list[i];
    return best;
}

static bool is_bridge(const char *name)
{
    char path[64];
    snprintf(path, sizeof path, "/sys/class/net/%s/bridge", name);
    return access(path, F_OK) == 0;
}

size_t host_interfaces(struct host_interface *out, size_t max)
{
    struct ifaddrs *all;
    size_t count = 0;
    if (getifaddrs(&all))
        return 0;
    for (struct ifaddrs *i = all; i && count < max; i = i->ifa_next) {
        if (i->ifa_addr == NULL || i->ifa_addr->sa_family != AF_INET || !(i->ifa_flags & IFF_UP))
            continue;
        struct sockaddr_in in;
        struct host_interface *o = &out[count++];
        memcpy(&in, i->ifa_addr, sizeof in);
        memcpy(o->ipv4, &in.sin_addr, 4);
        snprintf(o->name, sizeof o->name, "%s", i->ifa_name);
        o->loopback = i->ifa_flags & IFF_LOOPBACK;
        o->point_to_point = i->ifa_flags & IFF_POINTOPOINT;
        o->bridge = is_bridge(o->name);
    }
    freeifaddrs(all);
    return count;
}

void host_ipv4(uint8_t out[4])
{
    static const uint8_t loopback[4] = {127, 0, 0, 1};
    struct host_interface list[64];
    const struct host_interface *best = host_best_interface(list, host_interfaces(list, 64));
    memcpy(out, best ? best->ipv4 : loopback, 4);
}

/* A host without IPv4 may still have such addresses for its containers, or a link-local one as a pod on AWS does. */
static bool has_own_ipv4(void)
{
    struct host_interface list[64];
    for (size_t i = host_interfaces(list, 64); i-- > 0;)
        if (!list[i].loopback && !is_of_containers(list[i].name) && !is_link_local(list[i].ipv4))
            return true;
    return false;
}

static bool find_ipv6(char out[HOST_ADDRESS])
{
    struct ifaddrs *all;
    bool found = false;
    if (getifaddrs(&all))
        return false;
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
        struct sockaddr_in6 in;
        if (i->ifa_addr == NULL || i->ifa_addr->sa_family != AF_INET6 || !(i->ifa_flags & IFF_UP) ||
            (i->ifa_flags & IFF_LOOPBACK) || is_of_containers(i->ifa_name))
            continue;
        memcpy(&in, i->ifa_addr, sizeof in);
        found = !IN6_IS_ADDR_LINKLOCAL(&in.sin6_addr) && inet_ntop(AF_INET6, &in.sin6_addr, out, HOST_ADDRESS);
    }
    freeifaddrs(all);
    return found;
}

void host_address(char out[HOST_ADDRESS])
{
    uint8_t ipv4[4];
    if (!has_own_ipv4() && find_ipv6(out))
        return;
    host_ipv4(ipv4);
    inet_ntop(AF_INET, ipv4, out, HOST_ADDRESS);
}

/* ---- process, randomness, systemd ---- */

int32_t host_pid(void)
{
    return (int32_t)getpid();
}

void host_random(void *out, size_t n)
{
    if (getrandom(out, n, 0) == (ssize_t)n)
        return;
    /* The kernel's random numbers are not ready, or the call is missing. It is enough that each call gives different
     * bytes. */
    uint64_t x = (uint64_t)clock_mono_ns() * 0x9E3779B97F4A7C15u + (uint64_t)getpid();
    for (size_t i = 0; i < n; i++) {
        x ^= x >> 29;
        x *= 0xBF58476D1CE4E5B9u;
        ((uint8_t *)out)[i] = (uint8_t)(x >> 56);
    }
}

void host_boot_id(char out[40])
{
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? 0 : read(fd, out, 39);
    if (fd >= 0)
        close(fd);
    out[n > 0 ? n : 0] = '\0';
    out[strcspn(out, "\n")] = '\0';
}

void host_notify(const char *state)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    size_t n = path ? strlen(path) : 0;
    if (n == 0 || n >= sizeof to.sun_path || (path[0] != '/' && path[0] != '@'))
        return;
    memcpy(to.sun_path, path, n);
    if (path[0] == '@')
        to.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return;
    /* Ignore errors: if systemd does not listen, it does not need the notification. */
    (void)!sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&to,
                  (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n));
    close(fd);
}
