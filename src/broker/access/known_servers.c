/* Remembers the addresses from which other servers have signed, and decides which replicas need not sign. */
#include "broker/access/access_int.h"

#include "broker/access/known_servers.h"
#include "net/legacy_servers.h"
#include <stdio.h>

bool access_is_other_trusted(const struct access *a, const struct net_address *from)
{
    static const struct trusted own_machine;
    return trusted_lists(&a->administration.trusted, from) && !trusted_has(&own_machine, from);
}

static bool is_bound_to_addresses(struct access *a, struct str user)
{
    const struct access_user *u = a->authentication && user.len ? access_find(a, user) : NULL;
    bool is_bound = u && (u->white.count || (!u->super && rules_name_addresses(u->rules)));
    access_release(u);
    return is_bound;
}

bool access_favours_others(struct access *a, struct str user, const struct net_address *from)
{
    const struct trusted *t = &a->administration.trusted;
    if ((!trusted_is_empty(t) && !trusted_has(t, from)) || is_bound_to_addresses(a, user))
        return true;
    pthread_rwlock_rdlock(&a->file.lock);
    bool has_list = a->authentication && a->white.count + a->kept_white.count > 0;
    bool is_listed = address_ranges_have(a->white.list, a->white.count, from) ||
                     address_ranges_have(a->kept_white.list, a->kept_white.count, from);
    pthread_rwlock_unlock(&a->file.lock);
    return has_list && !is_listed;
}

static bool has_host(char list[][64], size_t count, struct str host)
{
    for (size_t i = 0; i < count; i++)
        if (str_eqz(host, list[i]))
            return true;
    return false;
}

/* Returns whether a server outside of trustedAddresses has signed a request from this address. add: remembers the
 * address. */
static bool has_server(struct access *a, const struct net_address *from, bool add)
{
    char text[64];
    struct str host = net_address_host(from, text);
    pthread_mutex_lock(&a->signers_lock);
    bool found = map_get(&a->servers, host) != NULL;
    if (!found && add && a->servers.count == SERVERS_MAX)
        map_clear(&a->servers, NULL);
    if (!found && add)
        (void)map_put(&a->servers, host, a, NULL);
    pthread_mutex_unlock(&a->signers_lock);
    return found;
}

/* Returns whether a server has signed a request from this address; true for all addresses once `signers` is full. add:
 * remembers the address. */
static bool has_signer(struct access *a, const struct net_address *from, bool add)
{
    char text[64];
    struct str host = net_address_host(from, text);
    pthread_mutex_lock(&a->signers_lock);
    bool found = a->signer_count == SIGNERS_MAX || has_host(a->signers, a->signer_count, host);
    if (!found && add)
        snprintf(a->signers[a->signer_count++], sizeof a->signers[0], "%.*s", STR_ARG(host));
    pthread_mutex_unlock(&a->signers_lock);
    return found;
}

static bool is_of_servers(const struct access *a, const struct access_user *u)
{
    return u->kind == USER_KNOWN && u->super && a->servers_user && str_eqz(u->info.username, a->servers_user);
}

/* Records an address from which a server has signed a request. Signatures of command-line tools do not count: such a
 * tool can sign on a machine whose servers have no user yet. */
void access_note_signer(struct access *a, const struct access_user *u, const struct net_address *from)
{
    if (is_of_servers(a, u) && !trusted_is_empty(&a->administration.trusted) && !has_signer(a, from, false) &&
        access_is_other_trusted(a, from))
        (void)has_signer(a, from, true);
}

void access_note_server(struct access *a, const struct access_user *u, const struct access_proof *p, bool only_replicas)
{
    if (is_of_servers(a, u) && !trusted_has(&a->administration.trusted, p->from))
        (void)has_server(a, p->from, true);
    if (p->with_nonce) {
        if (access_is_super(u))
            legacy_servers_note_nonce(p->from);
        return;
    }
    /* An earlier release let in more replicas than can be told from tools and from clients on a white list. */
    bool as_before = is_of_servers(a, u) || (only_replicas && (u->kind == USER_UNASKED || access_is_super(u)));
    if ((only_replicas && is_of_servers(a, u)) || (as_before && legacy_servers_upgraded_store()))
        legacy_servers_note_signature(p->from);
}

const struct access_user *access_replica(struct access *a, const struct access_proof *p)
{
    bool may = str_is_null(p->name) &&
               legacy_servers_let(p->from, access_is_other_trusted(a, p->from) && !has_signer(a, p->from, false));
    return may ? &a->no_one[USER_UNASKED] : NULL;
}

bool access_knows_server(const struct access *a, const struct net_address *from)
{
    return !a->authentication || trusted_has(&a->administration.trusted, from) ||
           has_server((struct access *)(uintptr_t)a, from, false);
}
