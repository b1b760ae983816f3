#include "broker/access/tickets.h"

#include "broker/access/access_int.h"
#include "net/legacy_servers.h"
#include "os/clock.h"
#include "os/host.h"
#include <errno.h>
#include <openssl/crypto.h>

enum { TICKET_MS = 30000 };

bool ticket_give(struct access *a, const struct access_proof *p, uint8_t out[TICKET_SIZE], struct refusal *no)
{
    const struct access_user *u = p->with_nonce ? access_signer(a, p) : NULL;
    bool may = u && (u->super || !a->authorization);
    access_release(u);
    if (!may)
        return refuse(no, REFUSED_NO_PERMISSION,
                      "only servers get tickets for the replication port: they sign with a nonce, as the user in "
                      "innerClientAuthenticationCredentials");
    host_random(out, TICKET_SIZE);
    pthread_mutex_lock(&a->signers_lock);
    struct ticket *t = &a->tickets[a->ticket_count++ % TICKETS_MAX];
    memcpy(t->bytes, out, TICKET_SIZE);
    t->until_ms = clock_mono_ms() + TICKET_MS;
    pthread_mutex_unlock(&a->signers_lock);
    return true;
}

static bool use_up(struct access *a, const uint8_t *ticket)
{
    bool found = false;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&a->signers_lock);
    for (struct ticket *t = a->tickets; t < a->tickets + TICKETS_MAX; t++)
        if (now < t->until_ms && CRYPTO_memcmp(t->bytes, ticket, TICKET_SIZE) == 0) {
            t->until_ms = 0;
            found = true;
        }
    pthread_mutex_unlock(&a->signers_lock);
    return found;
}

int ticket_check(struct access *a, const struct net_address *from, const uint8_t *ticket, struct err *err)
{
    char host[64];
    if (!a->authentication)
        return 0;
    if (ticket && use_up(a, ticket)) {
        legacy_servers_note_nonce(from); /* a replica may have another address at this port */
        return 0;
    }
    if (legacy_servers_let(from, access_is_other_trusted(a, from)) || legacy_servers_has_signed(from))
        return 0;
    return err_set(err, EPERM,
                   "%.*s may not copy the log: with authenticationEnabled=true it must sign as the user in "
                   "innerClientAuthenticationCredentials, or be in legacyServers",
                   STR_ARG(net_address_host(from, host)));
}
