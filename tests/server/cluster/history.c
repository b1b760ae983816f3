#include "server/cluster/history.h"

#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { QUEUES_MAX = 64, WRITERS_MAX = 64, PARTIES_MAX = 16, GROUP_SIZE = 32, LINE_SIZE = 200 };

/* What is known to stand at an offset. */
struct place {
    int32_t writer, number; /* writer -1: nothing yet */
    bool acknowledged, seen;
};

struct queue {
    char group[GROUP_SIZE];
    int id;
    struct place *places;
    int64_t room;
    int64_t known;               /* below this offset something was acknowledged or seen */
    int64_t read[PARTIES_MAX];   /* by reader: its next offset */
    int64_t stored[PARTIES_MAX]; /* by replica */
    int64_t end;                 /* -1: nobody has read it at the end yet */
};

struct sent {
    struct queue *queue; /* NULL: not sent */
    int64_t offset;      /* -1: not known */
    int64_t from;        /* it cannot stand before this one */
};

struct writer {
    struct sent *sent;
    int64_t room;
};

struct check {
    struct queue queues[QUEUES_MAX];
    int queue_count;
    struct queue anywhere; /* queue of a packed message that was not acknowledged or seen yet */
    struct writer writers[WRITERS_MAX];
    struct history_counts *counts;
    struct err *err;
    int64_t line;
};

static bool grow(void **items, int64_t *room, int64_t index, size_t size, int fill)
{
    int64_t more = *room ? *room : 1024;
    while (more <= index)
        more *= 2;
    if (index < *room)
        return true;
    char *p = realloc(*items, (size_t)more * size);
    if (p == NULL)
        return false;
    memset(p + (size_t)*room * size, fill, (size_t)(more - *room) * size);
    *items = p;
    *room = more;
    return true;
}

static struct queue *queue_of(struct check *c, const char *group, int id)
{
    for (int i = 0; i < c->queue_count; i++)
        if (c->queues[i].id == id && strcmp(c->queues[i].group, group) == 0)
            return &c->queues[i];
    if (c->queue_count == QUEUES_MAX)
        return NULL;
    struct queue *q = &c->queues[c->queue_count++];
    *q = (struct queue){.id = id, .end = -1};
    snprintf(q->group, sizeof q->group, "%s", group);
    return q;
}

static struct sent *sent_of(struct check *c, int writer, int number)
{
    if (writer < 0 || writer >= WRITERS_MAX || number < 0 || number >= c->writers[writer].room)
        return NULL;
    struct sent *s = &c->writers[writer].sent[number];
    return s->queue ? s : NULL;
}

static int bad_line(struct check *c)
{
    return err_set(c->err, EINVAL, "line %" PRId64 " of the history cannot be understood", c->line);
}

/* Somebody says that this message stands there. */
static struct place *put(struct check *c, struct queue *q, int64_t offset, int writer, int number)
{
    struct sent *s = sent_of(c, writer, number);
    if (offset < 0 || !grow((void **)&q->places, &q->room, offset, sizeof *q->places, -1)) {
        bad_line(c);
        return NULL;
    }
    struct place *p = &q->places[offset];
    if (s && s->queue == &c->anywhere)
        s->queue = q;
    if (s == NULL || s->queue != q)
        err_set(c->err, EILSEQ, "%s queue %d offset %" PRId64 ": nobody sent message %d:%d there", q->group, q->id,
                offset, writer, number);
    else if (p->writer >= 0 && (p->writer != writer || p->number != number))
        err_set(c->err, EILSEQ, "%s queue %d offset %" PRId64 " CHANGED: message %d:%d was %s, now it is %d:%d",
                q->group, q->id, offset, p->writer, p->number, p->acknowledged ? "acknowledged there" : "seen there",
                writer, number);
    else if (s->offset >= 0 && s->offset != offset)
        err_set(c->err, EEXIST, "%s queue %d: message %d:%d is there TWICE, at %" PRId64 " and %" PRId64, q->group,
                q->id, writer, number, s->offset, offset);
    else if (offset < s->from)
        err_set(c->err, EILSEQ,
                "%s queue %d: message %d:%d stands at %" PRId64 ", BEFORE %" PRId64
                ", which was known when it was sent",
                q->group, q->id, writer, number, offset, s->from - 1);
    else {
        if (p->writer < 0)
            *p = (struct place){.writer = writer, .number = number};
        s->offset = offset;
        return p;
    }
    return NULL;
}

static int take_send(struct check *c, const char *line)
{
    char group[GROUP_SIZE];
    int writer, number, id;
    struct queue *q = NULL;
    if (sscanf(line, "send %d %d %31s %d", &writer, &number, group, &id) == 4)
        q = queue_of(c, group, id);
    else if (sscanf(line, "pack %d %d", &writer, &number) == 2)
        q = &c->anywhere;
    if (q == NULL || writer < 0 || writer >= WRITERS_MAX || number < 0)
        return bad_line(c);
    struct writer *w = &c->writers[writer];
    if (!grow((void **)&w->sent, &w->room, number, sizeof *w->sent, 0))
        return err_set(c->err, ENOMEM, "out of memory");
    w->sent[number] = (struct sent){.queue = q, .offset = -1, .from = q->known};
    c->counts->sent++;
    return 0;
}

static int take_ack(struct check *c, const char *line)
{
    char group[GROUP_SIZE];
    int writer, number, id;
    int64_t offset;
    struct queue *q;
    if (sscanf(line, "ack %d %d %31s %d %" SCNd64, &writer, &number, group, &id, &offset) != 5 ||
        (q = queue_of(c, group, id)) == NULL)
        return bad_line(c);
    struct place *p = put(c, q, offset, writer, number);
    if (p == NULL)
        return -1;
    p->acknowledged = true;
    q->known = offset >= q->known ? offset + 1 : q->known;
    c->counts->acknowledged++;
    return 0;
}

/* A reader or a replica goes through a queue without leaving anything out. */
static int take_next(struct check *c, struct queue *q, int64_t *next, int64_t offset)
{
    if (offset != *next)
        return err_set(c->err, EILSEQ, "%s queue %d has a GAP: after offset %" PRId64 " comes %" PRId64, q->group,
                       q->id, *next - 1, offset);
    (*next)++;
    return 0;
}

static int take_message(struct check *c, const char *line, bool at_the_end)
{
    char group[GROUP_SIZE];
    int party, id, writer, number;
    int64_t offset;
    struct queue *q;
    if (sscanf(line, "%*s %d %31s %d %" SCNd64 " %d %d", &party, group, &id, &offset, &writer, &number) != 6 ||
        party < 0 || party >= PARTIES_MAX || (q = queue_of(c, group, id)) == NULL)
        return bad_line(c);
    if (take_next(c, q, at_the_end ? &q->stored[party] : &q->read[party], offset))
        return -1;
    struct place *p = put(c, q, offset, writer, number);
    if (p == NULL)
        return -1;
    if (at_the_end) {
        c->counts->stored++;
        return 0;
    }
    p->seen = true;
    q->known = offset >= q->known ? offset + 1 : q->known;
    c->counts->read++;
    return 0;
}

/* Nothing is deleted while the test runs: whoever is sent elsewhere missed something or gets it again. */
static int take_moved(struct check *c, const char *line)
{
    char group[GROUP_SIZE];
    int reader, id;
    int64_t offset;
    struct queue *q;
    if (sscanf(line, "moved %d %31s %d %" SCNd64, &reader, group, &id, &offset) != 4 || reader < 0 ||
        reader >= PARTIES_MAX || (q = queue_of(c, group, id)) == NULL)
        return bad_line(c);
    return err_set(c->err, EILSEQ, "%s queue %d: consumer %d was at %" PRId64 " and is SENT to %" PRId64, group, id,
                   reader, q->read[reader], offset);
}

static int take_end(struct check *c, const char *line)
{
    char group[GROUP_SIZE];
    int replica, id;
    int64_t end;
    struct queue *q;
    if (sscanf(line, "end %d %31s %d %" SCNd64, &replica, group, &id, &end) != 4 || replica < 0 ||
        replica >= PARTIES_MAX || (q = queue_of(c, group, id)) == NULL)
        return bad_line(c);
    if (q->stored[replica] != end)
        return err_set(c->err, ENODATA, "%s queue %d ends at %" PRId64 ", but only those below %" PRId64 " can be read",
                       group, id, end, q->stored[replica]);
    for (int64_t i = end; i < q->known; i++) {
        const struct place *p = &q->places[i];
        if (p->writer >= 0 && (p->acknowledged || p->seen))
            return err_set(
                c->err, ENODATA,
                "%s queue %d offset %" PRId64 ": message %d:%d was %s and is LOST; replica %d ends at %" PRId64, group,
                id, i, p->writer, p->number, p->acknowledged ? "acknowledged" : "given to a consumer", replica, end);
    }
    if (q->end >= 0 && q->end != end)
        return err_set(c->err, EILSEQ, "%s queue %d: one replica ends at %" PRId64 ", another at %" PRId64, group, id,
                       q->end, end);
    q->end = end;
    return 0;
}

static int take(struct check *c, const char *line)
{
    if (strchr(line, '\n') == NULL)
        return bad_line(c);
    if (strncmp(line, "send ", 5) == 0 || strncmp(line, "pack ", 5) == 0)
        return take_send(c, line);
    if (strncmp(line, "ack ", 4) == 0)
        return take_ack(c, line);
    if (strncmp(line, "read ", 5) == 0)
        return take_message(c, line, false);
    if (strncmp(line, "moved ", 6) == 0)
        return take_moved(c, line);
    if (strncmp(line, "stored ", 7) == 0)
        return take_message(c, line, true);
    return strncmp(line, "end ", 4) == 0 ? take_end(c, line) : bad_line(c);
}

int history_check(FILE *in, struct history_counts *counts, struct err *err)
{
    char line[LINE_SIZE];
    struct check *c = calloc(1, sizeof *c);
    int r = c ? 0 : err_set(err, ENOMEM, "out of memory");
    *counts = (struct history_counts){0};
    if (c) {
        c->counts = counts;
        c->err = err;
    }
    while (r == 0 && fgets(line, sizeof line, in)) {
        c->line++;
        r = take(c, line);
    }
    for (int i = 0; r == 0 && i < c->queue_count; i++)
        if (c->queues[i].end < 0)
            r = err_set(err, ENODATA, "%s queue %d was not read at the end", c->queues[i].group, c->queues[i].id);
    for (int i = 0; c && i < c->queue_count; i++)
        free(c->queues[i].places);
    for (int i = 0; c && i < WRITERS_MAX; i++)
        free(c->writers[i].sent);
    free(c);
    return r;
}
