/* "crocket store convert": converts the store of a member of Java's DLedger group. */
#include "store/offline/convert.h"
#include "base/array.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "message/topic_names.h"
#include "store/offline/dledger.h"
#include "wheel/timers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { EXIT_DAMAGE = 2 };

/* New commit log offsets of messages that wait in the timer wheel. */
struct moved {
    const char *from;
    struct timer_place *places;
    size_t count, cap;
};

static void note_message(void *arg, const struct msg_view *v, int64_t offset)
{
    struct moved *m = arg;
    if (!str_eqz(v->m.topic, TIMER_TOPIC))
        return;
    need_ok(ARRAY_ROOM(m->places, &m->cap, m->count + 1));
    m->places[m->count++] = (struct timer_place){v->m.physical_offset, offset};
}

static int copy_timers(void *arg, const char *dir, struct err *err)
{
    struct moved *m = arg;
    return timers_copy(fs_real(), m->from, dir, m->places, m->count, err);
}

static void print_json(const struct convert_report *r)
{
    struct buf out = {0};
    struct jw w = jw_to(&out);
    jw_object(&w, JW("messages", r->messages), JW("damaged", r->damaged), JW("firstEntry", r->first),
              JW("lastEntry", r->last), JW("lastTerm", r->term), JW("committed", r->committed));
    printf("%.*s\n", STR_ARG(buf_str(&out)));
    buf_free(&out);
}

static void print_text(const struct convert_report *r, const char *to)
{
    printf("%" PRId64 " messages; the last entry is number %" PRId64 " of term %" PRId64 "\n", r->messages, r->last,
           r->term);
    if (r->committed >= 0 && r->committed < r->last)
        printf("most members had all entries up to number %" PRId64
               " when that was last recorded; later ones may or may not have been acknowledged\n",
               r->committed);
    if (r->damaged)
        printf("%" PRId64
               " messages do not match their CRC: convert the store of another member, or blank them out with: "
               "crocket store repair --skip %s\n",
               r->damaged, to ? to : "NEWDIR");
    if (to)
        printf("%s is ready; its first start builds the consume queues\n", to);
}

int store_tool_convert(const struct args *a, const char *dir)
{
    const char *log = args_get(a, "commitlog"), *to = a->plain_count > 2 ? a->plain[2] : NULL;
    struct moved moved = {.from = dir};
    struct convert_report report;
    struct err err = {0};
    char entries[FS_PATH_SIZE];
    if ((to == NULL) != args_has(a, "dry-run"))
        return cmd_failf("write crocket store convert DIR NEWDIR, or crocket store convert --dry-run DIR");
    if (!dledger_find(fs_real(), dir, log, entries))
        return cmd_failf("%s has no messages of a DLedger group: no folder dledger-ID/data with entries. Name "
                         "storePathRootDir, and storePathDLedgerCommitLog with --commitlog if it was set",
                         dir);
    const struct convert_options o = {.from = dir,
                                      .entries = entries,
                                      .to = to,
                                      .arg = &moved,
                                      .message = note_message,
                                      .finish = copy_timers,
                                      .progress = store_tool_progress};
    int r = store_convert(fs_real(), &o, &report, &err);
    store_tool_progress_end();
    free(moved.places);
    if (r)
        return cmd_fail(&err);
    if (args_has(a, "json"))
        print_json(&report);
    else
        print_text(&report, to);
    return report.damaged ? EXIT_DAMAGE : 0;
}
