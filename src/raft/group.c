/* Drives libraft: each event is passed to it, and the resulting updates are processed at once, writes to the disk
 * first. */
#include "raft/group.h"

#include "base/log.h"
#include "os/clock.h"
#include "os/host.h"
#include "os/log_queue.h"
#include "os/thread.h"
#include "raft/message_int.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { ELECTION_MS = 1000, HEARTBEAT_MS = 100, SNAPSHOT_EVERY = 4096, ENTRIES_IN_FLIGHT = 1024, ROOM_MS = 100 };
/* Times in multiples of the election timeout. BEGIN_WAIT: how long a member without a log waits for the others before
 * it votes; enough for an orderly stop and a restart of a server with a broker. HERE: a member that sent a message
 * within this time is running. */
enum { BEGIN_WAIT = 20, HERE = 3 };

struct raft_group {
    struct raft raft;
    struct journal journal;
    struct raft_group_user user;
    char members[RAFT_GROUP_MAX][JOURNAL_NAME];
    size_t member_count, self;
    int64_t election_ms, heartbeat_ms, opened_ms;
    int64_t patience_ms; /* current election timeout: election_ms, or more on a slow disk */
    unsigned seed;
    unsigned snapshot_every;
    uint64_t applied;
    bool leader; /* this member has won the election */
    bool silent; /* this member leads, but has not written an entry since its election */
    /* index of the last log entry when this member became leader; user.leads is called once it is applied */
    uint64_t leads_at;
    bool leads; /* the last call of user.leads said that this member leads */
    bool applying;
    /* Send time of the newest request from each leader that this server followed, by the leader's clock. Valid only for
     * heard_term, as the clock of a machine starts again after a reboot. */
    int64_t heard[RAFT_GROUP_MAX];
    raft_term heard_term;
    int64_t acked[RAFT_GROUP_MAX]; /* send time of this leader's newest request that the member answered */
    int64_t taken[RAFT_GROUP_MAX]; /* send time of the newest request whose entries the member accepted */
    bool asked[RAFT_GROUP_MAX];    /* the member has requested a vote */
    bool has_log[RAFT_GROUP_MAX];  /* by that request */
    int64_t here[RAFT_GROUP_MAX];  /* time of the last message from the member; 0: none yet */
    /* Until it has caught up with a leader, a member that began without a log may lack entries that it had confirmed. */
    bool has_caught_up;
    bool requires_majority;
    struct raft_request_vote longest; /* of the requests for votes, that with the most recent log */
    struct buf out;
};

static void die(const struct raft_group *g, const char *what, int rc)
{
    LOG(LOG_ERROR, "controller", "stopping at once: cannot write the %s in %s: %s", what, g->journal.dir,
        strerror(-rc));
    log_queue_drain();
    _exit(1);
}

/* Waits a moment if a write failed because the disk is full, as that has damaged nothing. Returns false for any other
 * error. */
static bool wait_for_room(const struct raft_group *g, int rc)
{
    if (rc != -ENOSPC && rc != -EDQUOT)
        return false;
    LOG_LIMITED(LOG_ERROR, "controller", "the disk with %s is full: this controller waits until there is room",
                g->journal.dir);
    thread_sleep_ms(ROOM_MS);
    return true;
}

/* ---- members ---- */

/* Returns libraft's id of a member; its ids begin with 1. */
static raft_id id_of(size_t member)
{
    return member + 1;
}

static int member_named(const struct raft_group *g, struct str name)
{
    for (size_t i = 0; i < g->member_count; i++)
        if (str_eqz(name, g->members[i]))
            return (int)i;
    return -1;
}

/* Creates libraft's list of members. Every server takes it from its own configuration, never from the log, so the
 * configuration file decides after a restart. */
static int configuration(const struct raft_group *g, struct raft_configuration *out)
{
    raft_configuration_init(out);
    for (size_t i = 0; i < g->member_count; i++) {
        int rc = raft_configuration_add(out, id_of(i), g->members[i], RAFT_VOTER);
        if (rc)
            return rc;
    }
    return 0;
}

/* ---- becoming leader ---- */

static void look_at_role(struct raft_group *g)
{
    bool leader = raft_state(&g->raft) == RAFT_LEADER;
    if (leader && !g->leader) {
        /* A new leader must write an entry of its own: otherwise an entry that only the previous leader has would be
         * committed if that server led again. libraft writes one only if older entries are not committed yet. */
        g->silent = g->member_count > 1 && raft_last_index(&g->raft) == raft_commit_index(&g->raft);
        g->leads_at = raft_last_index(&g->raft) + g->silent;
        memset(g->acked, 0, sizeof g->acked);
        memset(g->taken, 0, sizeof g->taken);
    }
    g->leader = leader;
    if (!leader && g->leads) {
        g->leads = false;
        g->user.leads(g->user.arg, false);
    }
}

/* Returns whether this member certainly leads. A member that follows a leader votes for no other until the election
 * timeout has passed since the leader's last request. */
bool raft_group_is_sure(const struct raft_group *g, int64_t now_ms)
{
    size_t sure = 1;
    if (!g->leads)
        return false;
    for (size_t i = 0; i < g->member_count; i++)
        if (i != g->self && g->acked[i] && now_ms - g->acked[i] < g->election_ms * 9 / 10)
            sure++;
    return sure > g->member_count / 2;
}

bool raft_group_all_follow(const struct raft_group *g, int64_t now_ms)
{
    for (size_t i = 0; i < g->member_count; i++)
        if (i != g->self && (g->acked[i] == 0 || now_ms - g->acked[i] >= HERE * g->election_ms))
            return false;
    return g->leads;
}

static enum raft_log log_ending_with(uint64_t index, uint64_t term)
{
    if (index <= 1)
        return RAFT_LOG_EMPTY;
    return index == RAFT_SEED_INDEX && term == RAFT_SEED_TERM ? RAFT_LOG_SEEDED : RAFT_LOG_SHARED;
}

enum raft_log raft_group_log(const struct raft_group *g)
{
    const struct journal_entry *last = journal_at(&g->journal, journal_last(&g->journal));
    return log_ending_with(journal_last(&g->journal), last ? last->term : g->journal.snapshot_term);
}

void raft_group_require_majority(struct raft_group *g)
{
    g->requires_majority = true;
}

int raft_group_leader(struct raft_group *g)
{
    raft_id id;
    const char *address;
    raft_leader(&g->raft, &id, &address);
    return (int)id - 1;
}

/* ---- updates from libraft ---- */

/* Writes term and vote to the disk. Returns the time at which the successful write began. */
static int64_t save_vote(struct raft_group *g)
{
    raft_id vote = raft_voted_for(&g->raft);
    int64_t began;
    int rc;
    do {
        began = clock_mono_ms();
        rc = journal_set_vote(&g->journal, raft_current_term(&g->raft), vote ? g->members[vote - 1] : "");
    } while (wait_for_room(g, rc));
    if (rc < 0)
        die(g, "vote", rc);
    return began;
}

/* Returns the election timeout for a disk on which a write has just taken from this time until now. A candidate wins
 * only after it and the others have written their votes, so on a slow disk an election needs more time. A longer
 * timeout is safe: a member that follows a leader just refuses to vote for others for longer. It grows by steps, so that
 * one write that has hung for minutes does not delay the next attempt for even longer. */
static int64_t patience_for(const struct raft_group *g, int64_t began)
{
    int64_t took = clock_mono_ms() - began;
    int64_t need = 4 * (took < g->patience_ms ? took : g->patience_ms);
    return need > g->election_ms ? need : g->election_ms;
}

static void set_patience(struct raft_group *g, int64_t need)
{
    if (need == g->patience_ms)
        return;
    g->patience_ms = need;
    raft_set_election_timeout(&g->raft, (unsigned)need);
}

static void save_entries(struct raft_group *g, const struct raft_update *u)
{
    struct journal_entry *entries = calloc(u->entries.n, sizeof *entries);
    int64_t began = clock_mono_ms();
    int rc = entries ? 0 : -ENOMEM;
    for (unsigned i = 0; rc == 0 && i < u->entries.n; i++) {
        const struct raft_entry *e = &u->entries.batch[i];
        entries[i] = (struct journal_entry){e->term, (enum journal_kind)e->type, str_make(e->buf.base, e->buf.len)};
    }
    if (rc == 0)
        do
            rc = journal_append(&g->journal, u->entries.index, entries, u->entries.n);
        while (wait_for_room(g, rc));
    free(entries);
    if (rc < 0)
        die(g, "log", rc);
    /* One stall during a vote must not delay the next election, which may be days later. */
    int64_t need = patience_for(g, began);
    set_patience(g, need < g->patience_ms ? need : g->patience_ms);
}

static void save_snapshot(struct raft_group *g, const struct raft_snapshot_metadata *m, struct str data,
                          uint64_t keep_from)
{
    int rc;
    do
        rc = journal_set_snapshot(&g->journal, m->index, m->term, data, keep_from);
    while (wait_for_room(g, rc));
    if (rc < 0)
        die(g, "snapshot", rc);
}

static void take_snapshot_of_leader(struct raft_group *g, const struct raft_update *u)
{
    const struct raft_snapshot_metadata *m = &u->snapshot.metadata;
    struct str data = str_make(u->snapshot.chunk.base, u->snapshot.chunk.len);
    if (!g->user.load(g->user.arg, data))
        die(g, "snapshot of the leader", -EPROTO);
    save_snapshot(g, m, data, UINT64_MAX);
    g->applied = m->index;
}

static void send_messages(struct raft_group *g, const struct raft_update *u, int64_t now)
{
    for (unsigned i = 0; i < u->messages.n; i++) {
        size_t to = (size_t)u->messages.batch[i].server_id - 1;
        int64_t heard = g->heard_term == raft_current_term(&g->raft) ? g->heard[to] : 0;
        struct raft_letter letter = {str_from(g->members[g->self]), now, heard, u->messages.batch[i]};
        struct raft_request_vote_result *vote = &letter.message.request_vote_result;
        /* libraft answers a pre-vote with the candidate's own term. A candidate with a low term and the longest log
         * would never learn why it is refused, and there would be no winner. */
        if (letter.message.type == RAFT_REQUEST_VOTE_RESULT && !vote->vote_granted &&
            vote->term < raft_current_term(&g->raft))
            vote->term = raft_current_term(&g->raft);
        buf_clear(&g->out);
        raft_letter_write(&g->out, &letter, &g->journal);
        if (buf_ok(&g->out))
            g->user.send(g->user.arg, to, buf_str(&g->out));
    }
}

/* Passes an event to libraft. Returns its error code. Messages are sent only after the changes of the step are on
 * disk. */
static int step(struct raft_group *g, struct raft_event *e, int64_t now)
{
    struct raft_update u;
    e->time = (raft_time)now;
    int rc = raft_step(&g->raft, e, &u);
    if (rc)
        return rc;
    if (u.flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR)))
        set_patience(g, patience_for(g, save_vote(g)));
    if (u.flags & (RAFT_UPDATE_ENTRIES))
        save_entries(g, &u);
    if (u.flags & (RAFT_UPDATE_SNAPSHOT))
        take_snapshot_of_leader(g, &u);
    look_at_role(g);
    if (u.flags & (RAFT_UPDATE_MESSAGES))
        send_messages(g, &u, now);
    if (u.flags & (RAFT_UPDATE_SNAPSHOT)) {
        struct raft_event done = {.type = RAFT_PERSISTED_SNAPSHOT};
        done.persisted_snapshot.metadata = u.snapshot.metadata;
        done.persisted_snapshot.last = true;
        raft_free(u.snapshot.chunk.base);
        rc = step(g, &done, now);
    }
    if (rc == 0 && (u.flags & (RAFT_UPDATE_ENTRIES))) {
        struct raft_event done = {.type = RAFT_PERSISTED_ENTRIES};
        done.persisted_entries.index = u.entries.index + u.entries.n - 1;
        raft_free(u.entries.batch[0].batch);
        rc = step(g, &done, now);
    }
    return rc;
}

/* ---- applying entries ---- */

static void snapshot(struct raft_group *g, int64_t now)
{
    struct raft_event e = {.type = RAFT_SNAPSHOT};
    struct raft_snapshot_metadata *m = &e.snapshot.metadata;
    unsigned trailing = g->snapshot_every / 4;
    uint64_t keep_from = g->applied > trailing ? g->applied - trailing + 1 : 0;
    m->index = g->applied;
    m->term = journal_at(&g->journal, g->applied)->term;
    m->configuration_index = 1;
    e.snapshot.trailing = trailing;
    buf_clear(&g->out);
    g->user.save(g->user.arg, &g->out);
    if (!buf_ok(&g->out))
        die(g, "snapshot", -ENOMEM);
    save_snapshot(g, m, buf_str(&g->out), keep_from);
    if (configuration(g, &m->configuration) || step(g, &e, now))
        die(g, "snapshot", -ENOMEM);
}

/* Applies committed entries. If user.apply submits a new entry, that is only queued, and applied here when its turn
 * comes. */
static void settle(struct raft_group *g, int64_t now)
{
    if (g->applying)
        return;
    g->applying = true;
    for (;;) {
        while (g->applied < raft_commit_index(&g->raft)) {
            const struct journal_entry *e = journal_at(&g->journal, ++g->applied);
            if (e->kind == JOURNAL_COMMAND)
                g->user.apply(g->user.arg, e->data);
        }
        if (!g->leader || g->leads || g->applied < g->leads_at)
            break;
        g->leads = true;
        g->user.leads(g->user.arg, true);
    }
    if (g->applied - g->journal.snapshot_index >= g->snapshot_every)
        snapshot(g, now);
    g->applying = false;
}

/* Writes an empty entry, which invalidates all entries that other members have in its place. */
static int write_barrier(struct raft_group *g, int64_t now)
{
    struct raft_entry barrier = {.term = raft_current_term(&g->raft), .type = RAFT_BARRIER};
    struct raft_event e = {.type = RAFT_SUBMIT};
    g->silent = false;
    barrier.buf.len = sizeof(uint64_t);
    barrier.batch = barrier.buf.base = raft_calloc(1, barrier.buf.len);
    if (barrier.batch == NULL)
        return RAFT_NOMEM;
    e.submit.entries = &barrier;
    e.submit.n = 1;
    return step(g, &e, now);
}

static void run_event(struct raft_group *g, struct raft_event *e, int64_t now)
{
    int rc = step(g, e, now);
    if (rc == 0 && g->leader && g->silent)
        rc = write_barrier(g, now);
    if (rc) {
        LOG(LOG_ERROR, "controller",
            "stopping at once: the log in %s and that of the leader cannot be brought together: %s", g->journal.dir,
            raft_strerror(rc));
        log_queue_drain();
        _exit(1);
    }
    settle(g, now);
}

void raft_group_tick(struct raft_group *g, int64_t now_ms)
{
    if (now_ms < raft_group_due(g))
        return;
    struct raft_event e = {.type = RAFT_TIMEOUT};
    run_event(g, &e, now_ms);
}

int64_t raft_group_due(const struct raft_group *g)
{
    return (int64_t)raft_timeout(&g->raft);
}

bool raft_group_submit(struct raft_group *g, int64_t now_ms, struct str entry)
{
    char *copy = g->leader ? raft_malloc(entry.len + 1) : NULL;
    if (copy == NULL)
        return false;
    memcpy(copy, entry.ptr, entry.len);
    struct raft_entry e = {
        .term = raft_current_term(&g->raft), .type = RAFT_COMMAND, .buf = {copy, entry.len}, .batch = copy};
    struct raft_event submit = {.type = RAFT_SUBMIT};
    submit.submit.entries = &e;
    submit.submit.n = 1;
    run_event(g, &submit, now_ms);
    return true;
}

/* ---- state of libraft, from the files ---- */

static int init_core(struct raft_group *g)
{
    int rc = raft_init(&g->raft, NULL, NULL, id_of(g->self), g->members[g->self]);
    if (rc)
        return rc;
    raft_seed(&g->raft, g->seed);
    g->patience_ms = g->election_ms;
    raft_set_election_timeout(&g->raft, (unsigned)g->election_ms);
    raft_set_heartbeat_timeout(&g->raft, (unsigned)g->heartbeat_ms);
    raft_set_max_inflight_entries(&g->raft, ENTRIES_IN_FLIGHT);
    /* A snapshot is small, and comes in one message. */
    raft_set_install_snapshot_timeout(&g->raft, (unsigned)g->election_ms);
    raft_set_pre_vote(&g->raft, true);
    return 0;
}

static int begin_group(struct raft_group *g, int64_t now, struct err *err)
{
    const struct journal *j = &g->journal;
    struct raft_event e = {.type = RAFT_START};
    struct raft_snapshot_metadata snapshot = {
        .index = j->snapshot_index, .term = j->snapshot_term, .configuration_index = 1};
    struct raft_configuration conf;
    struct raft_buffer members = {NULL, 0};
    struct raft_entry *entries = calloc(j->count + 1, sizeof *entries);
    int vote = member_named(g, str_from(j->vote));
    int rc = entries ? configuration(g, &conf) : RAFT_NOMEM;
    if (rc == 0)
        rc = raft_configuration_encode(&conf, &members);
    for (size_t i = 0; rc == 0 && i < j->count; i++) {
        const struct journal_entry *from = &j->entries[i];
        bool command = from->kind != JOURNAL_MEMBERS;
        entries[i] = (struct raft_entry){.term = from->term, .type = (enum raft_entry_type)from->kind};
        entries[i].buf = command ? (struct raft_buffer){(void *)(uintptr_t)from->data.ptr, from->data.len} : members;
    }
    e.start.term = j->term;
    e.start.voted_for = vote < 0 ? 0 : id_of((size_t)vote);
    e.start.start_index = j->first;
    e.start.entries = entries;
    e.start.n_entries = (unsigned)j->count;
    if (j->snapshot_index) {
        snapshot.configuration = conf;
        e.start.metadata = &snapshot;
    }
    if (rc == 0)
        rc = step(g, &e, now);
    if (j->snapshot_index == 0)
        raft_configuration_close(&conf);
    raft_free(members.base);
    free(entries);
    return rc ? err_set(err, EIO, "the log in %s cannot be used: %s", j->dir, raft_strerror(rc)) : 0;
}

/* Restarts libraft because a member lost its disk. libraft would wait forever for entries that the member once had:
 * only a newly elected leader asks again what the others have. */
static void stop_leading(struct raft_group *g, size_t member, int64_t now)
{
    struct err err;
    LOG(LOG_WARN, "controller", "%s has lost its log: it gets everything again after an election", g->members[member]);
    raft_close(&g->raft, NULL);
    if (init_core(g) || begin_group(g, now, &err) < 0)
        die(g, "log", -ENOMEM);
}

/* ---- messages from other members ---- */

static void drop(struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.n_entries)
        raft_free(m->append_entries.entries[0].batch);
    if (m->type == RAFT_APPEND_ENTRIES)
        raft_free(m->append_entries.entries);
    if (m->type == RAFT_INSTALL_SNAPSHOT)
        raft_free(m->install_snapshot.data.base);
}

static bool has_longer_log(const struct raft_request_vote *a, const struct raft_request_vote *b)
{
    return a->last_log_term != b->last_log_term ? a->last_log_term > b->last_log_term
                                                : a->last_log_index > b->last_log_index;
}

static bool majority_has_lost_log(const struct raft_group *g)
{
    size_t with_log = raft_group_log(g) != RAFT_LOG_EMPTY;
    if (!g->requires_majority ||
        log_ending_with(g->longest.last_log_index, g->longest.last_log_term) == RAFT_LOG_SEEDED)
        return false;
    for (size_t i = 0; i < g->member_count; i++)
        with_log += g->has_log[i];
    return with_log < (g->member_count + 1) / 2; /* half of an even number overlap every majority, too */
}

/* Returns whether to consider the request for a vote. A member that is new, or has lost its disk, cannot tell by its own log
 * whether a candidate has all committed entries. So it votes only for the one with the most recent log, and only when all
 * members have requested votes, or the missing ones have been silent for long enough. */
static bool may_vote(struct raft_group *g, size_t from, const struct raft_request_vote *v, int64_t now)
{
    size_t known = 1;
    bool will_ask = false;
    if (g->has_caught_up)
        return true;
    g->asked[from] = true;
    g->has_log[from] = v->last_log_index > 1;
    if (has_longer_log(v, &g->longest))
        g->longest = *v;
    if (has_longer_log(&g->longest, v)) {
        LOG_LIMITED(
            LOG_WARN, "controller",
            "waiting for a controller that was here and knows more than the others; if it is lost for good, start "
            "%s again",
            g->members[g->self]);
        return false;
    }
    for (size_t i = 0; i < g->member_count; i++) {
        known += i != g->self && g->asked[i];
        will_ask |= !g->asked[i] && g->here[i] && now - g->here[i] < HERE * g->election_ms;
    }
    if (known == g->member_count)
        return true;
    return !majority_has_lost_log(g) && !will_ask && now - g->opened_ms >= BEGIN_WAIT * g->election_ms;
}

/* Returns whether libraft can handle the message. */
static bool is_wanted(struct raft_group *g, size_t from, const struct raft_message *m, int64_t now)
{
    raft_term term = raft_current_term(&g->raft);
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        /* A restarted member has forgotten that it followed a leader, which still relies on that for the election
         * timeout. */
        return may_vote(g, from, &m->request_vote, now) && (g->journal.fresh || now - g->opened_ms >= g->election_ms);
    /* There is only one leader in a term: a second one is not a member of this group. */
    case RAFT_APPEND_ENTRIES:
        return !g->leader || m->append_entries.term != term;
    case RAFT_INSTALL_SNAPSHOT:
        return !g->leader || m->install_snapshot.term != term;
    default:
        return true;
    }
}

/* Processes a member's answer to its leader. Returns false if libraft must not get it. */
static bool take_result(struct raft_group *g, size_t from, const struct raft_letter *l, int64_t now)
{
    const struct raft_append_entries_result *r = &l->message.append_entries_result;
    raft_index has;
    if (!g->leader || r->term != raft_current_term(&g->raft) || raft_match_index(&g->raft, id_of(from), &has))
        return true;
    if (l->heard_ms > g->acked[from])
        g->acked[from] = l->heard_ms;
    if (r->rejected == 0 && l->heard_ms > g->taken[from])
        g->taken[from] = l->heard_ms;
    if (r->rejected == 0 || r->rejected > has)
        return true;
    /* The member refuses entries that it had: a later answer has overtaken this one, or the member has lost them. */
    if (l->heard_ms > g->taken[from])
        stop_leading(g, from, now);
    return false;
}

/* Removes committed entries from a request, as they are the same on all members. libraft would refuse entries after one
 * that this server has only in its snapshot, and the leader would send them again and again. */
static void skip_known(const struct raft_group *g, struct raft_append_entries *a)
{
    const struct journal_entry *last = journal_at(&g->journal, g->applied);
    if (a->term < raft_current_term(&g->raft) || a->prev_log_index >= g->applied)
        return;
    uint64_t known = g->applied - a->prev_log_index;
    if (a->n_entries && known >= a->n_entries) {
        raft_free(a->entries[0].batch);
        a->n_entries = 0;
    } else if (a->n_entries) {
        a->n_entries -= (unsigned)known;
        a->entries += known;
    }
    a->prev_log_index = g->applied;
    a->prev_log_term = last ? last->term : g->journal.snapshot_term;
}

static void note_request(struct raft_group *g, size_t from, raft_term term, int64_t sent_ms)
{
    if (term > g->heard_term)
        memset(g->heard, 0, sizeof g->heard);
    g->heard_term = term;
    if (sent_ms > g->heard[from])
        g->heard[from] = sent_ms;
}

bool raft_group_receive(struct raft_group *g, int64_t now_ms, struct str message)
{
    struct raft_letter l;
    struct raft_event e = {.type = RAFT_RECEIVE};
    struct raft_message *m = &l.message;
    bool good = raft_letter_read(message, &l);
    int from = good ? member_named(g, l.from) : -1;
    if (from >= 0)
        g->here[from] = now_ms;
    if (from < 0 || (size_t)from == g->self || !is_wanted(g, (size_t)from, m, now_ms) ||
        (m->type == RAFT_APPEND_ENTRIES_RESULT && !take_result(g, (size_t)from, &l, now_ms))) {
        if (from < 0)
            LOG_LIMITED(
                LOG_WARN, "controller", "a message of \"%.*s\" is dropped: %s", STR_ARG(l.from),
                good ? "it is not in the list of controllers here. If it is new, restart this one with the new list"
                     : "it cannot be read");
        if (good)
            drop(m);
        return false;
    }
    m->server_id = id_of((size_t)from);
    m->server_address = g->members[from];
    raft_term term = 0;
    if (m->type == RAFT_REQUEST_VOTE)
        m->request_vote.candidate_id = m->server_id;
    if (m->type == RAFT_INSTALL_SNAPSHOT && configuration(g, &m->install_snapshot.conf))
        die(g, "snapshot", -ENOMEM);
    if (m->type == RAFT_APPEND_ENTRIES)
        term = m->append_entries.term;
    /* Note the time of the leader's request first, since step() sends the answer, which contains it. Requests of older
     * terms do not count: their sender no longer leads. */
    if (term && term >= raft_current_term(&g->raft))
        note_request(g, (size_t)from, term, l.sent_ms);
    struct raft_entry *entries = m->type == RAFT_APPEND_ENTRIES ? m->append_entries.entries : NULL;
    if (m->type == RAFT_APPEND_ENTRIES)
        skip_known(g, &m->append_entries);
    raft_index committed = term ? m->append_entries.leader_commit : 0;
    e.receive.message = m;
    run_event(g, &e, now_ms);
    g->has_caught_up |= g->leader || (committed > 1 && g->applied >= committed);
    raft_free(entries);
    return true;
}

/* ---- opening and closing ---- */

static int open_files(struct raft_group *g, const struct raft_group_conf *conf, struct err *err)
{
    if (journal_open(&g->journal, conf->fs, conf->dir, err) < 0)
        return -1;
    if (g->journal.snapshot_index && !g->user.load(g->user.arg, g->journal.snapshot))
        return err_set(err, EIO, "the snapshot in %s cannot be read: was it written by a later release?", conf->dir);
    g->applied = g->journal.snapshot_index;
    g->has_caught_up = g->journal.snapshot_index || journal_last(&g->journal) > 1;
    return 0;
}

struct raft_group *raft_group_open(const struct raft_group_conf *conf, int64_t now_ms, struct err *err)
{
    struct raft_group *g = calloc(1, sizeof *g);
    if (g == NULL) {
        err_set(err, ENOMEM, "out of memory for the controller's log");
        return NULL;
    }
    g->user = conf->user;
    g->member_count = conf->member_count;
    g->self = conf->self;
    g->opened_ms = now_ms;
    g->election_ms = conf->election_ms ? conf->election_ms : ELECTION_MS;
    g->snapshot_every = conf->snapshot_every ? conf->snapshot_every : SNAPSHOT_EVERY;
    for (size_t i = 0; i < conf->member_count; i++)
        strncpy(g->members[i], conf->members[i], JOURNAL_NAME - 1);
    g->heartbeat_ms = conf->heartbeat_ms ? conf->heartbeat_ms : HEARTBEAT_MS;
    g->seed = conf->seed;
    if (g->seed == 0)
        host_random(&g->seed, sizeof g->seed);
    if (init_core(g)) {
        free(g);
        err_set(err, ENOMEM, "out of memory for the controller's log");
        return NULL;
    }
    if (open_files(g, conf, err) < 0 || begin_group(g, now_ms, err) < 0) {
        raft_group_close(g);
        return NULL;
    }
    settle(g, now_ms);
    return g;
}

void raft_group_close(struct raft_group *g)
{
    if (g == NULL)
        return;
    raft_close(&g->raft, NULL);
    journal_close(&g->journal);
    buf_free(&g->out);
    free(g);
}

const char *raft_library_version(void)
{
    static char text[24];
    int v = raft_version_number();
    snprintf(text, sizeof text, "%d.%d.%d", v / 10000, v / 100 % 100, v % 100);
    return text;
}
