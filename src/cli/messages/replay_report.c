/* The summary of a replay, and the command that continues it. */
#include "admin/print/time_text.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/context/context.h"
#include "cli/messages/replay.h"
#include "os/saved_text.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { RANGES_INLINE = 2000 /* longer ones go to a file */ };

/* ---- continuing ---- */

int replay_read_ranges(const char *value, struct buf *content, struct str *out, struct err *err)
{
    *out = str_from(value);
    if (value && *value == '@') {
        if (saved_text_load(content, value + 1, err))
            return -1;
        *out = str_trim(need_text(content));
    }
    return value && str_blank(*out) ? err_set(err, ARGS_WRONG, "--resume needs the ranges that a replay has printed")
                                    : 0;
}

/* Adds a space and a word, quoted for a shell if necessary. */
static void add_word(struct buf *out, const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%+,-./:@_";
    bool quotes = *word == '\0' || word[strspn(word, plain)];
    buf_printf(out, " %s", quotes ? "'" : "");
    for (; *word; word++)
        buf_add_str(out, *word == '\'' ? STR_LIT("'\\''") : str_make(word, 1));
    buf_printf(out, "%s", quotes ? "'" : "");
}

/* Replaces the ranges by the name of a new file that has them. They stay if it cannot be written. */
static void move_to_file(struct buf *ranges)
{
    char path[] = "crocket-replay-XXXXXX";
    int fd = mkstemp(path);
    if (fd < 0)
        return;
    bool written = write(fd, ranges->data, ranges->len) == (ssize_t)ranges->len;
    if (close(fd) == 0 && written) {
        buf_clear(ranges);
        buf_printf(ranges, "@%s", path);
    } else {
        unlink(path);
    }
}

/* Adds the command line with absolute times, and with the ranges that are left. */
static void add_command(struct buf *out, const struct topic_replay *r)
{
    const struct args *a = r->args;
    struct buf ranges = {0};
    buf_add_lit(out, "crocket replay");
    add_word(out, a->plain[0]);
    if (context_entered()) {
        buf_add_lit(out, " --context");
        add_word(out, context_entered());
    }
    for (size_t i = 0; i < a->given_count; i++) {
        const struct arg_option *o = a->given[i].option;
        if (strcmp(o->name, "resume") == 0)
            continue;
        buf_printf(out, " --%s", o->name);
        if (strcmp(o->name, "from") == 0 || strcmp(o->name, "until") == 0)
            buf_printf(out, " %" PRId64, *o->name == 'f' ? r->reader.from_ms : r->reader.until_ms);
        else if (o->value)
            add_word(out, a->given[i].value);
    }
    reader_rest(&r->reader, &ranges);
    if (need_text(&ranges).len > RANGES_INLINE)
        move_to_file(&ranges);
    buf_add_byte(&ranges, 0);
    buf_add_lit(out, " --resume");
    add_word(out, need_text(&ranges).ptr);
    buf_free(&ranges);
}

/* ---- the summary ---- */

static void print_json(const struct topic_replay *r, bool complete, struct str command, const struct err *why)
{
    struct buf out = {0};
    struct jw w = jw_to(&out);
    jw_begin_object(&w);
    jw_members(&w, JW("source", r->reader.topic), JW("target", r->sender.topic), JW_BOOL("dryRun", r->dry_run),
               JW_BOOL("complete", complete), JW("selected", r->selected), JW("sent", (int64_t)r->sender.sent),
               JW("bytes", r->bytes), JW("filteredOut", r->filtered), JW("remaining", r->reader.total - r->reader.done),
               JW("possibleDuplicates", (int64_t)r->resender.duplicates), JW("lessSafe", (int64_t)r->sender.unsafe));
    jw_karray(&w, "gaps");
    for (size_t i = 0; i < r->reader.gap_count; i++)
        jw_str(&w, r->reader.gaps[i]);
    jw_end_array(&w);
    jw_kstr(&w, "resume", command.len ? command : STR_NULL);
    jw_kstr(&w, "error", why ? str_from(why->text) : STR_NULL);
    jw_end_object(&w);
    buf_add_lit(&out, "\n");
    cmd_print(&out);
}

static void print_text(const struct topic_replay *r)
{
    char oldest[TIME_TEXT], newest[TIME_TEXT];
    printf("%s %" PRId64 " message%s (%" PRId64 " bytes) from %.*s to %s", r->dry_run ? "would replay" : "replayed",
           r->selected, r->selected == 1 ? "" : "s", r->bytes, STR_ARG(r->reader.topic), r->sender.topic);
    if (r->selected)
        printf(", stored %s to %s", time_text(r->oldest_ms, oldest), time_text(r->newest_ms, newest));
    if (r->filtered)
        printf("; %" PRId64 " filtered out", r->filtered);
    putchar('\n');
    fflush(stdout);
}

int replay_report(const struct topic_replay *r, const struct err *why)
{
    int64_t left = r->reader.total - r->reader.done;
    bool complete = why == NULL && r->reader.gap_count == 0 && r->sender.unsafe == 0;
    struct buf command = {0};
    if (left && !r->dry_run)
        add_command(&command, r);
    if (args_has(r->args, "json"))
        print_json(r, complete, need_text(&command), why);
    else if (!r->quiet || !complete)
        print_text(r);
    if (r->resender.duplicates)
        fprintf(stderr, "crocket: up to %" PRIu64 " messages %s in %s twice, with the same message id\n",
                r->resender.duplicates, left ? "will be" : "are", r->sender.topic);
    sender_judge(&r->sender);
    if (r->reader.gap_count)
        cmd_failf("the replay is incomplete: %.*s%s", STR_ARG(r->reader.gaps[0]),
                  r->reader.gap_count > 1 ? "; more gaps are listed above" : "");
    if (why)
        cmd_failf("%s", why->text);
    if (command.len)
        cmd_failf("%" PRId64 " of %" PRId64 " messages in the range are left. To continue:\n%.*s", left,
                  r->reader.total, STR_ARG(need_text(&command)));
    buf_free(&command);
    return complete ? 0 : 1;
}
