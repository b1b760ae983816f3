/*
 * Addresses with more rights than others, such as changing a server's configuration: those of the server's own machine,
 * and a list. Host names in the list are looked up at the start, and again every few seconds, since a machine may
 * come back with a new address.
 *
 * Ownership: trusted_free frees the list. Thread-safe after trusted_read.
 */
#ifndef CROCKET_NET_TRUSTED_H
#define CROCKET_NET_TRUSTED_H

#include "base/str.h"
#include "net/conn.h"

struct trusted {
    struct address_range *list;
    size_t count;
    struct trusted_names *names; /* host names to resolve; NULL if there are none */
};

/* Reads the list from the value of a configuration key: "10.0.0.7,192.168.0.0/16,node-2"; NULL: an empty list. */
int trusted_read(struct trusted *t, const char *key, const char *text, struct err *err);
void trusted_free(struct trusted *t);
bool trusted_is_entry(struct str text); /* returns whether the text is an address, a range or a host name */
bool trusted_has(const struct trusted *t, const struct net_address *a);
/* Returns whether the address is in the list. The server's own machine does not count. */
bool trusted_lists(const struct trusted *t, const struct net_address *a);
bool trusted_is_empty(const struct trusted *t); /* returns whether the list is empty */
/* Returns the address without its port, as text. */
struct str net_address_host(const struct net_address *a, char text[64]);
bool net_address_is_own(const struct net_address *a); /* returns whether an interface of this machine has it */

/*
 * Rules for who may change a server's configuration if it does not check users: the server's own machine, the addresses
 * in its configuration, or everyone.
 *
 * Ownership: administration_end frees the struct's memory. Thread-safe after administration_begin.
 */
struct administration_conf {
    const char *folder;    /* data folder of the server */
    bool from_anywhere;    /* value of administrationFromAnywhere */
    const char *addresses; /* value of trustedAddresses; NULL if it is empty */
};

struct administration {
    struct trusted trusted;
    bool open;
};

int administration_begin(struct administration *a, const struct administration_conf *c, struct err *err);
void administration_end(struct administration *a);
/* Returns 0 if the address may change the configuration, or -1 with the reason and what to do in err. */
int administration_check(const struct administration *a, const struct net_address *from, struct err *err);

/* Ranges of addresses: a single address, or all with the same first bits ("10.0.0.0/8"). Plain values. Thread-safe. */
struct address_range {
    uint8_t first[16]; /* IPv4 as ::ffff:a.b.c.d */
    uint8_t bits;      /* length of the common prefix, of 128 bits */
};

/* Reads ADDRESS or ADDRESS/BITS. Returns false for any other text. */
bool address_range_read(struct address_range *out, struct str text);
/* Writes "10.0.0.0/8", or the address alone. Returns the length. */
size_t address_range_format(const struct address_range *r, char out[64]);
bool address_range_has(const struct address_range *r, const struct net_address *a);
/* Returns whether any range of the list contains the address. */
bool address_ranges_have(const struct address_range *list, size_t count, const struct net_address *a);

#endif
