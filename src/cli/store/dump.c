/* "crocket store dump": prints messages, queues, index files and checkpoint of a store directory as text or JSON. */
#include "store/offline/dump.h"
#include "admin/print/safe_text.h"
#include "admin/print/time_text.h"
#include "base/map.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "store/checkpoint.h"
#include "store/offline/files.h"
#include "tier/retained_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { PATH_SIZE = 4096 };

/* ---- formatting values ---- */

void store_tool_time(int64_t ms, char out[40])
{
    char second[TIME_TEXT];
    snprintf(out, 40, "%s.%03d", time_text(ms, second), (int)(ms % 1000));
}

/* Prints UTF-8 without control characters unchanged, and other bytes as \xNN. */
static void print_body(struct str body)
{
    struct buf text = {0};
    struct str piece;
    while (str_split(&body, '\\', &piece)) {
        safe_text(&text, piece, "");
        if (!str_is_null(body))
            buf_add_lit(&text, "\\\\");
    }
    cmd_print(&text);
}

static void json_bytes(struct jw *w, const char *text_name, const char *hex_name, struct str bytes)
{
    if (str_not_utf8(bytes) < 0) {
        jw_kstr(w, text_name, bytes);
        return;
    }
    struct buf hex = {0};
    for (size_t i = 0; i < bytes.len; i++)
        buf_printf(&hex, "%02x", (unsigned char)bytes.ptr[i]);
    jw_kstr(w, hex_name, buf_str(&hex));
    buf_free(&hex);
}

/* ---- printing messages ---- */

struct dump_printer {
    bool json, body;
    bool damaged;
    const int64_t *end; /* log offset at which to stop; NULL: none */
    struct buf line;
};

static void print_message(const struct dump_printer *p, const struct msg_view *v, int64_t offset, struct str id)
{
    char time[40];
    store_tool_time(v->m.store_time, time);
    safe_print(stdout, "%" PRId64 "  %.*s/%d @%" PRId64 "  %s  %.*s  %u bytes, body %zu", offset, STR_ARG(v->m.topic),
               v->m.queue_id, v->m.queue_offset, time, STR_ARG(id), v->size, v->m.body.len);
    struct str rest = v->m.properties, name, value;
    while (msg_property_next(&rest, &name, &value)) {
        fputs("  ", stdout);
        print_body(name);
        putchar('=');
        print_body(value);
    }
    if (!msg_body_crc_ok(v))
        printf("  BODY IS DAMAGED (CRC)");
    else if (!msg_crc_ok(v))
        printf("  RECORD IS DAMAGED (CRC)");
    putchar('\n');
    if (p->body) {
        print_body(v->m.body);
        putchar('\n');
    }
}

static void json_host(struct jw *w, const char *name, const struct msg_host *h)
{
    char text[64];
    jw_kstr(w, name, str_make(text, msg_host_format(h, text)));
}

static void json_message(struct dump_printer *p, const struct msg_view *v, int64_t offset, struct str id)
{
    buf_clear(&p->line);
    struct jw w = jw_to(&p->line);
    jw_begin_object(&w);
    jw_members(&w, JW("offset", offset), JW("size", v->size));
    json_bytes(&w, "topic", "topicHex", v->m.topic);
    jw_members(&w, JW("queueId", v->m.queue_id), JW("queueOffset", v->m.queue_offset), JW("msgId", id),
               JW("offsetMsgId", id));
    json_host(&w, "bornHost", &v->m.born_host);
    json_host(&w, "storeHost", &v->m.store_host);
    jw_members(&w, JW("flag", v->m.flag), JW("sysFlag", v->m.sys_flag), JW("bornTimestamp", v->m.born_time),
               JW("storeTimestamp", v->m.store_time), JW("reconsumeTimes", v->m.reconsume_times),
               JW("preparedTransactionOffset", v->m.prepared_transaction_offset), JW("bodySize", v->m.body.len),
               JW("bodyCRC", v->body_crc), JW_BOOL("bodyCRCMatches", msg_body_crc_ok(v)));
    if (msg_record_crc(v) == MSG_RECORD_CRC_WRONG)
        jw_members(&w, JW_BOOL("recordCRCMatches", false));
    if (str_not_utf8(v->m.properties) < 0) {
        struct str rest = v->m.properties, name, value;
        jw_kobject(&w, "properties");
        while (msg_property_next(&rest, &name, &value)) {
            jw_key(&w, name);
            jw_str(&w, value);
        }
        jw_end_object(&w);
    } else {
        json_bytes(&w, "properties", "propertiesHex", msg_properties_own(v->m.properties));
    }
    if (p->body)
        json_bytes(&w, "body", "bodyHex", v->m.body);
    jw_end_object(&w);
    printf("%.*s\n", STR_ARG(buf_str(&p->line)));
}

static void message(void *arg, const struct msg_view *v, int64_t offset)
{
    struct dump_printer *p = arg;
    char id[56];
    struct str text = str_make(id, msg_id_format(id, &v->m.store_host, offset));
    if (p->json)
        json_message(p, v, offset, text);
    else
        print_message(p, v, offset, text);
}

static void damage(void *arg, const char *file, int64_t offset, int64_t bytes)
{
    struct dump_printer *p = arg;
    p->damaged = true;
    fprintf(stderr, "crocket: %s: %" PRId64 " damaged bytes at commit log offset %" PRId64 "\n", file, bytes, offset);
}

int store_tool_filter(const struct args *a, struct store_dump_filter *f, struct err *err)
{
    *f = (struct store_dump_filter){.topic = args_get(a, "topic"),
                                    .queue_id = -1,
                                    .key = args_get(a, "key"),
                                    .to = INT64_MAX,
                                    .since = INT64_MIN,
                                    .until = INT64_MAX,
                                    .count = -1};
    const char *since = args_get(a, "since"), *until = args_get(a, "until");
    return args_i64(a, "queue", 0, INT32_MAX, &f->queue_id, err) || args_i64(a, "from", 0, INT64_MAX, &f->from, err) ||
                   args_i64(a, "to", 0, INT64_MAX, &f->to, err) || args_i64(a, "count", 0, INT64_MAX, &f->count, err) ||
                   (since && time_parse(since, &f->since, err)) || (until && time_parse(until, &f->until, err))
               ? -1
               : 0;
}

static int dump_messages(const struct args *a, const char *dir, struct dump_printer p, struct err *err)
{
    struct store_dump_filter f;
    struct store_dump_sink sink = {&p, message, damage, NULL, retained_dump};
    /* On a terminal, the progress would appear between the messages. */
    if (!isatty(1))
        sink.progress = store_tool_progress;
    if (store_tool_filter(a, &f, err))
        return -1;
    if (p.end && *p.end < f.to)
        f.to = *p.end;
    int64_t n = store_dump_messages(fs_real(), dir, args_get(a, "commitlog"), &f, &sink, err);
    store_tool_progress_end();
    buf_free(&p.line);
    return n < 0 ? -1 : p.damaged ? 2 : 0;
}

static struct map ends; /* store directory -> end of its log, from store_tool_fix_end until the export */

int store_tool_fix_end(const struct args *a, const char *dir)
{
    int64_t *end = need(malloc(sizeof *end));
    struct err err = {0};
    void *old = NULL;
    if (store_dump_end(fs_real(), dir, args_get(a, "commitlog"), end, &err)) {
        free(end);
        return cmd_fail(&err);
    }
    need_ok(map_put(&ends, str_from(dir), end, &old));
    free(old);
    return 0;
}

/* Prints the messages for "store import", one JSON object per line. */
int store_tool_export(const struct args *a, const char *dir)
{
    struct err err = {0};
    int64_t *end = map_del(&ends, str_from(dir));
    if (end == NULL) /* store_tool_fix_end has said why */
        return 1;
    int r = dump_messages(a, dir, (struct dump_printer){.json = true, .body = true, .end = end}, &err);
    free(end);
    return r < 0 ? cmd_fail(&err) : r;
}

/* ---- printing queues, index files and the checkpoint ---- */

static void print_object(struct jw *w, struct buf *line)
{
    jw_end_object(w);
    printf("%.*s\n", STR_ARG(buf_str(line)));
    buf_free(line);
}

static int print_queue(void *arg, struct queue_files *q)
{
    struct store_entry first = {.queue_offset = q->first}, last = {.physical_offset = -1};
    if (q->end > q->first) {
        queue_files_read(fs_real(), q, q->first, &first, 1);
        queue_files_read(fs_real(), q, q->end - 1, &last, 1);
    }
    bool batch = queue_files_batch(q);
    int64_t from = batch ? first.queue_offset : q->first, to = batch ? last.queue_offset + last.messages : q->end;
    if (*(bool *)arg) {
        struct buf line = {0};
        struct jw w = jw_to(&line);
        jw_begin_object(&w);
        jw_members(&w, JW("topic", q->topic), JW("queueId", q->id), JW("files", q->n), JW("firstOffset", from),
                   JW("maxOffset", to));
        if (batch)
            jw_ki64(&w, "batches", q->end - q->first);
        jw_ki64(&w, "lastLogOffset", last.physical_offset);
        print_object(&w, &line);
    } else {
        printf("%-40s %5d  %5zu files  %s %" PRId64 " to %" PRId64 "  last at commit log offset %" PRId64 "\n",
               q->topic, q->id, q->n, batch ? "batched messages" : "entries", from, to, last.physical_offset);
    }
    queue_files_free(q);
    return 0;
}

static int dump_queues(const char *dir, bool json, struct err *err)
{
    return queue_files_each(fs_real(), dir, print_queue, &json, err);
}

static int dump_index(const char *dir, bool json, struct err *err)
{
    char path[PATH_SIZE];
    struct index_info *files;
    size_t count;
    int n = snprintf(path, sizeof path, "%s/index", dir);
    if (n < 0 || n >= (int)sizeof path)
        return err_sys(err, ENAMETOOLONG, "cannot read %s", dir);
    if (index_infos(fs_real(), path, &files, &count, err))
        return -1;
    for (size_t i = 0; i < count; i++) {
        const struct index_header *h = &files[i].header;
        const char *name = strrchr(files[i].path, '/') + 1;
        char begin[40], end[40];
        store_tool_time(h->begin_time, begin);
        store_tool_time(h->end_time, end);
        if (json)
            printf("{\"file\":\"%s\",\"entries\":%d,\"usedSlots\":%d,\"beginTimestamp\":%" PRId64
                   ",\"endTimestamp\":%" PRId64 ",\"beginOffset\":%" PRId64 ",\"endOffset\":%" PRId64 "}\n",
                   name, h->count - 1, h->used_slots, h->begin_time, h->end_time, h->begin_offset, h->end_offset);
        else
            printf("%s  %d entries in %d slots, %s to %s, log offsets %" PRId64 " to %" PRId64 "\n", name, h->count - 1,
                   h->used_slots, begin, end, h->begin_offset, h->end_offset);
    }
    index_infos_free(files, count);
    return 0;
}

static int dump_checkpoint(const char *dir, bool json, struct err *err)
{
    char path[PATH_SIZE];
    struct checkpoint c;
    int n = snprintf(path, sizeof path, "%s/checkpoint", dir);
    if (n < 0 || n >= (int)sizeof path)
        return err_sys(err, ENAMETOOLONG, "cannot read %s", dir);
    if (checkpoint_read(&c, fs_real(), path, err))
        return -1;
    const struct {
        const char *name, *text;
        int64_t value;
        bool is_time, ours;
    } rows[] = {
        {"physicMsgTimestamp", "commit log flushed up to", c.log_time, true, false},
        {"logicsMsgTimestamp", "consume queues flushed up to", c.queues_time, true, false},
        {"indexMsgTimestamp", "index flushed up to", c.index_time, true, false},
        {"masterFlushedOffset", "master's flushed offset", c.master_flushed, false, false},
        {"confirmPhyOffset", "confirmed offset", c.confirm, false, false},
        {"logMark", "commit log flushed below offset", c.log_mark, false, true},
        {"queuesMark", "consume queues flushed below offset", c.queues_mark, false, true},
        {"indexMark", "index flushed below offset", c.index_mark, false, true},
        {"sharedMark", "shared queue files flushed below", c.shared_mark, false, true},
    };
    bool first = true;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char time[40];
        if (rows[i].ours && !c.have_marks)
            continue;
        store_tool_time(rows[i].value, time);
        if (json)
            printf("%s\"%s\":%" PRId64, first ? "{" : ",", rows[i].name, rows[i].value);
        else if (rows[i].is_time)
            printf("%-38s %s\n", rows[i].text, rows[i].value ? time : "never");
        else
            printf("%-38s %" PRId64 "\n", rows[i].text, rows[i].value);
        first = false;
    }
    if (json)
        puts("}");
    return 0;
}

int store_tool_dump(const struct args *a, const char *dir)
{
    struct err err = {0};
    bool json = args_has(a, "json");
    int r = args_has(a, "queues")  ? dump_queues(dir, json, &err)
            : args_has(a, "index") ? dump_index(dir, json, &err)
            : args_has(a, "checkpoint")
                ? dump_checkpoint(dir, json, &err)
                : dump_messages(a, dir, (struct dump_printer){.json = json, .body = args_has(a, "body")}, &err);
    return r < 0 ? cmd_fail(&err) : r;
}
