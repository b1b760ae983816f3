/*
 * All name servers have the same data, but not always at the same time: one that has just started knows no topics yet.
 * So a request goes to the one that answered last, then to the others in turn, until one gives an answer other than "no
 * such topic". If none does, that is the result, even if some did not answer. One that is cut off from its cluster counts
 * only if no other one answers.
 */
#include "sdk/core/core_int.h"

#include "base/log.h"
#include "client/admin/pinned.h"
#include "os/clock.h"
#include "wire/remoting/headers/headers_namesrv.h"
#include <errno.h>
#include <stdlib.h>

enum {
    TRY_MS = 1000,        /* timeout while there are other name servers to ask */
    LAST_MS = 3000,       /* timeout for the last name server, if no other has answered */
    LOST_MS = 1000,       /* time without an answer after which that is logged */
    TELL_EVERY_MS = 60000 /* how often it is logged again */
};

struct names_question {
    struct core *core;
    int32_t code;
    char *topic; /* topic of the request; NULL for a request without header fields */
    size_t at, tries;
    int64_t asked_ms;
    bool missing;      /* a name server has answered that there is no such topic */
    bool unknown;      /* a name server was not asked, as its address is still being looked up */
    size_t cut_off;    /* 1 + the index of a name server that is cut off; 0: none */
    crocket_error why; /* the last error, for the caller if no name server has an answer */
    names_fn *done;
    void *arg;
};

int names_set(struct core *c, const char *list, struct err *err)
{
    struct str rest = str_from(list), one;
    while (c->name_count < NAMES_MAX && str_item(&rest, ';', &one)) {
        struct server *s = server_at(c, one);
        if (s == NULL)
            return err_set(err, ENOMEM, "out of memory for a client");
        c->names[c->name_count++] = s;
    }
    return c->name_count ? 0 : err_set(err, EINVAL, "namesrvAddr names no server: write host:port;host:port");
}

const char *names_address(const struct core *c, size_t i)
{
    return i < c->name_count ? c->names[i]->address : NULL;
}

static void ask_next(struct names_question *q);

/* Logs that no name server answers: applications whose consumers get no messages see no error. */
static void tell_lost(const struct names_question *q)
{
    struct core *c = q->core;
    int64_t now = clock_mono_ms();
    if (c->lost_ms == 0)
        c->lost_ms = q->asked_ms;
    if (c->ending || now - c->lost_ms < LOST_MS || (c->told_ms && now - c->told_ms < TELL_EVERY_MS))
        return;
    c->told_ms = now;
    LOG(LOG_WARN, "client", "%s; trying again", q->why.text);
}

static void finish_question(struct names_question *q, const struct rem_command *answer)
{
    if (answer || q->missing)
        q->core->lost_ms = q->core->told_ms = 0;
    else
        tell_lost(q);
    q->done(q->arg, answer, answer ? NULL : &q->why);
    free(q->topic);
    free(q);
}

/* Closes the connection to a name server after some timeouts in a row: the machine may have failed, and its host name
 * may have a new address. For brokers, server.c does this by probes. */
static void judge(struct server *s, bool timed_out)
{
    enum { IN_VAIN_MOST = 2 };
    s->in_vain = timed_out ? s->in_vain + 1 : 0;
    if (s->in_vain < IN_VAIN_MOST || s->is_broker)
        return;
    s->in_vain = 0;
    rem_channel_reset(s->channel, "it has not answered for some time");
}

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct names_question *q = arg;
    struct core *c = q->core;
    judge(c->names[q->at], lost == REM_TIMED_OUT);
    bool is_found = answer && answer->code != RESP_TOPIC_NOT_EXIST;
    if (is_found && q->tries < c->name_count && rem_ext(answer, REM_CUT_OFF).len) {
        q->cut_off = q->at + 1;
        q->at = (q->at + 1) % c->name_count;
        ask_next(q);
        return;
    }
    if (is_found) {
        c->name_now = q->at;
        finish_question(q, answer);
        return;
    }
    q->unknown |= answer == NULL && c->names[q->at]->channel && rem_channel_seeks(c->names[q->at]->channel);
    if (answer)
        q->missing = true;
    else
        error_set(&q->why, CROCKET_UNREACHABLE, TEMPORARY, "name server %s does not answer: %s",
                  c->names[q->at]->address, why);
    bool goes_back = q->tries == c->name_count && q->cut_off;
    q->at = goes_back ? q->cut_off - 1 : (q->at + 1) % c->name_count;
    if (q->tries < c->name_count || goes_back)
        ask_next(q);
    else
        finish_question(q, q->missing && !q->unknown ? &(struct rem_command){.code = RESP_TOPIC_NOT_EXIST} : NULL);
}

static void ask_next(struct names_question *q)
{
    struct question ask = {q->code, NULL, NULL, STR_NULL};
    struct get_route_req header = {.topic = str_from(q->topic), .accept_standard_json_only = true};
    struct kv_config_req pins = {.kv_namespace = STR_LIT(ORDER_NAMESPACE), .key = header.topic};
    if (q->code == REQ_GET_KV_CONFIG) {
        ask.schema = &kv_config_req_schema;
        ask.header = &pins;
    } else if (q->topic) {
        ask.schema = &get_route_req_schema;
        ask.header = &header;
    }
    bool last = ++q->tries == q->core->name_count + (q->cut_off > 0);
    server_ask(q->core->names[q->at], &ask, last && !q->missing ? LAST_MS : TRY_MS, answered, q);
}

void names_ask(struct core *c, int32_t code, struct str topic, names_fn *done, void *arg)
{
    struct names_question *q = calloc(1, sizeof *q);
    if (q)
        *q = (struct names_question){
            .core = c, .code = code, .at = c->name_now, .asked_ms = clock_mono_ms(), .done = done, .arg = arg};
    if (q && !str_is_null(topic))
        q->topic = str_dupz(topic);
    if (q && (str_is_null(topic) || q->topic)) {
        ask_next(q);
        return;
    }
    free(q);
    crocket_error no_memory;
    error_set(&no_memory, CROCKET_NO_MEMORY, TEMPORARY, "out of memory");
    done(arg, NULL, &no_memory);
}
