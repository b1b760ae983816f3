/* This host: address, process id, randomness. Thread-safe. */
#ifndef CROCKET_OS_HOST_H
#define CROCKET_OS_HOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An IPv4 address of an interface that is up. */
struct host_interface {
    char name[32];
    uint8_t ipv4[4];
    bool loopback, point_to_point, bridge;
};
size_t host_interfaces(struct host_interface *out, size_t max); /* returns their number */
/* Returns the interface by which others most likely reach this host: the first with a public address, else with a
 * private one, else a bridge, else one that only this host and its overlay networks reach (tunnels, container
 * networks). NULL if the list is empty. */
const struct host_interface *host_best_interface(const struct host_interface *list, size_t count);
/* Gets the address of this host's best interface, or 127.0.0.1 without one. */
void host_ipv4(uint8_t out[4]);
/* Gets that address as text, or an IPv6 address without brackets if others cannot reach this host over IPv4. */
enum { HOST_ADDRESS = 46 };
void host_address(char out[HOST_ADDRESS]);
int32_t host_pid(void);
/* Gets the id of this boot of the machine: a new id means that everything in memory was lost. "" if unknown. */
void host_boot_id(char out[40]);
void host_random(void *out, size_t n);
/* Returns a positive random number, so that 0 can stand for "no id". */
static inline int64_t host_random_id(void)
{
    int64_t id;
    host_random(&id, sizeof id);
    return (id & INT64_MAX) | 1;
}
/* Notifies systemd ($NOTIFY_SOCKET), with a state such as "READY=1". Does nothing when systemd did not start the
 * process. */
void host_notify(const char *state);

#endif
