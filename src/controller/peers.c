/*
 * Splits controllerDLegerPeers into a table and finds this controller in it by its id, which a single controller may
 * leave out. Every mistake is an error that says how to write the key.
 */
#include "controller/peers.h"

#include <errno.h>
#include <stdio.h>

/* Reads "n0-host:9878". The host may contain dashes, too. */
static int read_peer(struct controller_peer *out, struct str text, struct err *err)
{
    ptrdiff_t dash = str_find(text, STR_LIT("-"));
    struct str address = dash > 0 ? str_skip(text, (size_t)dash + 1) : STR_NULL, port = STR_NULL;
    int32_t number = 0;
    for (size_t i = 0; i < address.len; i++)
        if (address.ptr[i] == ':')
            port = str_skip(address, i + 1);
    if (address.len <= port.len + 1 || !str_to_i32(port, &number) || number <= 0 || number > 65535 ||
        (size_t)dash >= sizeof out->id || address.len >= sizeof out->address)
        return err_set(err, EINVAL,
                       "controllerDLegerPeers has \"%.*s\"; write each controller as ID-HOST:PORT, such as "
                       "n0-192.168.0.10:9878",
                       STR_ARG(text));
    snprintf(out->id, sizeof out->id, "%.*s", (int)dash, text.ptr);
    snprintf(out->address, sizeof out->address, "%.*s", STR_ARG(address));
    out->port = (uint16_t)number;
    return 0;
}

static int add_peer(struct controller_peers *p, struct str text, struct err *err)
{
    struct controller_peer peer;
    if (read_peer(&peer, text, err) < 0)
        return -1;
    for (size_t i = 0; i < p->count; i++)
        if (strcmp(p->list[i].id, peer.id) == 0)
            return err_set(err, EINVAL, "controllerDLegerPeers has two controllers with the id %s", peer.id);
    if (p->count == RAFT_GROUP_MAX)
        return err_set(err, EINVAL, "controllerDLegerPeers has more than %d controllers: three or five are enough",
                       RAFT_GROUP_MAX);
    p->list[p->count++] = peer;
    return 0;
}

int peers_read(struct controller_peers *out, const struct controller_conf *conf, struct err *err)
{
    struct str rest = str_from(conf->controllerDLegerPeers), self = str_trim(str_from(conf->controllerDLegerSelfId)),
               text;
    *out = (struct controller_peers){0};
    while (str_item(&rest, ';', &text))
        if (add_peer(out, text, err) < 0)
            return -1;
    if (out->count == 0)
        return err_set(err, EINVAL,
                       "controllerDLegerPeers is empty: list the controllers as ID-HOST:PORT;ID-HOST:PORT");
    if (self.len == 0 && out->count == 1)
        return 0;
    for (out->self = 0; out->self < out->count; out->self++)
        if (str_eqz(self, out->list[out->self].id))
            return 0;
    return err_set(
        err, EINVAL,
        "controllerDLegerSelfId=%.*s is not in controllerDLegerPeers=%s: set it to the id of this controller",
        STR_ARG(self), conf->controllerDLegerPeers);
}

int peers_find_id(const struct controller_peers *p, struct str id)
{
    for (size_t i = 0; i < p->count; i++)
        if (str_eqz(id, p->list[i].id))
            return (int)i;
    return -1;
}

int peers_find_address(const struct controller_peers *p, struct str address)
{
    for (size_t i = 0; i < p->count; i++)
        if (str_eqz(address, p->list[i].address))
            return (int)i;
    return -1;
}

void peers_swap_addresses(struct controller_peers *p, size_t a, size_t b)
{
    const struct controller_peer was = p->list[a];
    memcpy(p->list[a].address, p->list[b].address, sizeof was.address);
    p->list[a].port = p->list[b].port;
    memcpy(p->list[b].address, was.address, sizeof was.address);
    p->list[b].port = was.port;
}

/* Converts the keys of JRaft. They list each controller twice, as JRaft has a port of its own: as a member, and with
 * the address for brokers. */
int peers_from_jraft(const struct controller_conf *conf, struct buf *peers, struct buf *self, struct err *err)
{
    struct str members = str_from(conf->jRaftInitConf), addresses = str_from(conf->jRaftControllerRPCAddr),
               own = str_trim(str_from(conf->jRaftServerId)), member, address;
    int i = 0;
    while (str_split(&members, ',', &member)) {
        if (!str_split(&addresses, ',', &address) || str_blank(address))
            return err_set(
                err, EINVAL,
                "jRaftControllerRPCAddr has fewer controllers than jRaftInitConf: list the same ones in the same "
                "order, as HOST:PORT,HOST:PORT");
        buf_printf(peers, "%sn%d-%.*s", i ? ";" : "", i, STR_ARG(str_trim(address)));
        if (str_eq(str_trim(member), own))
            buf_printf(self, "n%d", i);
        i++;
    }
    if (self->len == 0)
        return err_set(err, EINVAL, "jRaftServerId=%.*s is not in jRaftInitConf=%s: set it to this controller's entry",
                       STR_ARG(own), conf->jRaftInitConf);
    buf_add_byte(peers, '\0');
    buf_add_byte(self, '\0');
    return buf_ok(peers) && buf_ok(self) ? 0 : err_set(err, ENOMEM, "out of memory while reading jRaftInitConf");
}
