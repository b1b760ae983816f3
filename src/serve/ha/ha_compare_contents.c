/*
 * Compares the records of a replica's log with its master's, one piece at a time. The position stays at a piece that
 * differs, so the finding lasts as long as the difference. Nothing is repaired: both have intact records, and nothing
 * tells which are right.
 */
#include "serve/ha/ha_compare.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "broker/broker.h"
#include "client/admin/replica_data.h"

/* The master may have lost its role, and cut its log, since it sent its digest. */
enum { DIFFERS_AFTER = 2 };

static bool ask_master(struct comparison *c, const struct log_range *piece, struct log_contents *out)
{
    struct digest_req h = {.log_begin = c->range.begin,
                           .log_end = c->range.end,
                           .contents_begin = piece->begin,
                           .contents_end = piece->end};
    struct err err;
    const struct json *doc = rmq_digest(c->client, c->member->address, &h, &err);
    if (doc == NULL)
        LOG(LOG_DEBUG, "ha", "cannot compare the log with that of %s: %s", c->member->address, err.text);
    bool known = doc && log_contents_read(doc, out);
    rmq_forget(c->client);
    return known;
}

static void compare_piece(struct comparison *c, struct compared_contents *m, int64_t file_size)
{
    struct log_contents own, theirs;
    const struct log_range rest = {m->next, c->range.end};
    enum read_verdict verdict = store_digest_contents(broker_store(c->broker), &rest, &own);
    if (own.end == m->next) {
        if (verdict == READ_DAMAGED) /* no copy has it; the next place where a record surely begins is the next file */
            *m = (struct compared_contents){.begun = true, .next = m->next - m->next % file_size + file_size};
        return;
    }
    if (!ask_master(c, &(struct log_range){m->next, own.end}, &theirs))
        return;
    if (own.end == theirs.end && own.sum == theirs.sum) {
        *m = (struct compared_contents){.begun = true, .next = own.end};
        return;
    }
    m->differs_to = own.end;
    m->times++;
}

bool ha_compare_contents(struct comparison *c, char about[LACK_TEXT])
{
    struct compared_contents *m = &c->member->contents;
    int64_t file_size = broker_store_configuration(c->broker)->mappedFileSizeCommitLog;
    if (!m->begun) /* logs part at their ends */
        *m = (struct compared_contents){.begun = true, .next = c->range.end - c->range.end % file_size};
    /* A record surely begins where a file does. */
    if (m->next < c->range.begin || m->next >= c->range.end)
        *m =
            (struct compared_contents){.begun = true, .next = (c->range.begin + file_size - 1) / file_size * file_size};
    compare_piece(c, m, file_size);
    c->differs |= m->times > 0 && m->times < DIFFERS_AFTER;
    snprintf(about, LACK_TEXT, "between the log offsets %" PRId64 " and %" PRId64 ", compared with %s", m->next,
             m->differs_to, c->member->address);
    return m->times >= DIFFERS_AFTER;
}
