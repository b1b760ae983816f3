/* "crocket store check": checks a store directory and prints the problems. */
#include "store/offline/check.h"
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "tier/retained_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

enum { SHOW_MAX = 100, EXIT_PROBLEMS = 2 };

void store_tool_progress(void *arg, int64_t done, int64_t total)
{
    if (isatty(2))
        fprintf(stderr, "\r%" PRId64 " of %" PRId64 " MiB of the commit log", done >> 20, total >> 20);
}

void store_tool_progress_end(void)
{
    if (isatty(2))
        fputs("\r\033[K", stderr);
}

struct check_printer {
    bool all;
    int64_t shown;
    struct jw *json; /* JSON output; NULL: prints text */
};

static void print_text(const struct store_finding *f)
{
    store_tool_progress_end();
    printf("%-8s %s: %s", f->problem ? "PROBLEM" : "note", f->part, f->where);
    if (f->offset >= 0)
        printf(" at %" PRId64, f->offset);
    printf(": %s\n", f->text);
}

static void print_json(struct jw *w, const struct store_finding *f)
{
    jw_begin_object(w);
    jw_members(w, JW_BOOL("problem", f->problem), JW("part", f->part), JW("where", f->where));
    if (f->offset >= 0)
        jw_ki64(w, "offset", f->offset);
    jw_kstr(w, "text", str_from(f->text));
    jw_end_object(w);
}

static void finding(void *arg, const struct store_finding *f)
{
    struct check_printer *p = arg;
    if (!p->all && p->shown >= SHOW_MAX)
        return;
    p->shown++;
    if (p->json)
        print_json(p->json, f);
    else
        print_text(f);
}

static void print_summary(const struct store_report *r)
{
    printf("commit log      %" PRId64 " files, offsets %" PRId64 " to %" PRId64 ", %" PRId64 " messages\n",
           r->log_files, r->log_min, r->log_end, r->messages);
    printf("consume queues  %" PRId64 " queues, %" PRId64 " entries compared\n", r->queues, r->queue_entries);
    if (r->compacted_queues)
        printf("compaction logs %" PRId64 " queues, %" PRId64 " messages\n", r->compacted_queues,
               r->compacted_messages);
    if (r->retained_messages)
        printf("retained        %" PRId64 " messages\n", r->retained_messages);
    printf("index           %" PRId64 " files, %" PRId64 " entries compared\n", r->index_files, r->index_entries);
    printf("%" PRId64 " problems, %" PRId64 " notes\n", r->problems, r->notes);
}

static void json_summary(struct jw *w, const struct store_report *r, const char *dir)
{
    jw_members(w, JW("dir", dir), JW_BOOL("clean", r->problems == 0), JW_BOOL("live", r->live),
               JW_BOOL("abort", r->after_crash), JW("problems", r->problems), JW("notes", r->notes),
               JW("logFiles", r->log_files), JW("logMin", r->log_min), JW("logEnd", r->log_end),
               JW("messages", r->messages), JW("queues", r->queues), JW("queueEntries", r->queue_entries),
               JW("notQueuedYet", r->not_queued_yet), JW("compactedQueues", r->compacted_queues),
               JW("compactedMessages", r->compacted_messages), JW("indexFiles", r->index_files),
               JW("indexEntries", r->index_entries), JW("notIndexed", r->not_indexed));
    if (r->retained_messages)
        jw_ki64(w, "retainedMessages", r->retained_messages);
}

int store_tool_check(const struct args *a, const char *dir)
{
    struct err err = {0};
    struct buf out = {0};
    struct jw w;
    struct check_printer p = {.all = args_has(a, "all"), .json = args_has(a, "json") ? &w : NULL};
    struct store_check_options o = {
        .dir = dir,
        .commitlog = args_get(a, "commitlog"),
        .arg = &p,
        .finding = finding,
        .progress = store_tool_progress,
    };
    int64_t slots = 0, entries = 0;
    if (args_i64(a, "slots", 1, INT32_MAX, &slots, &err) || args_i64(a, "entries", 2, INT32_MAX, &entries, &err))
        return cmd_fail(&err);
    o.index_slots = (int32_t)slots;
    o.index_entries = (int32_t)entries;
    jw_init(&w, &out);
    jw_begin_object(&w);
    jw_karray(&w, "findings");
    struct store_report report;
    int r = store_check(fs_real(), &o, &report, &err);
    if (r == 0 && (report.retained_messages = retained_check(fs_real(), &o, &report, &err)) < 0)
        r = -1;
    store_tool_progress_end();
    if (r == 0 && report.log_files == 0 && report.problems == 0)
        r = err_set(&err, ENOENT, "there are no commit log files in %s: give the directory that has commitlog in it",
                    o.commitlog ? o.commitlog : dir);
    if (r) {
        buf_free(&out);
        return cmd_fail(&err);
    }
    jw_end_array(&w);
    if (p.json) {
        json_summary(&w, &report, dir);
        jw_end_object(&w);
        printf("%.*s\n", STR_ARG(buf_str(&out)));
    } else {
        if (report.problems + report.notes > p.shown)
            printf("... and %" PRId64 " more findings; --all shows them\n", report.problems + report.notes - p.shown);
        print_summary(&report);
    }
    buf_free(&out);
    return report.problems ? EXIT_PROBLEMS : 0;
}
