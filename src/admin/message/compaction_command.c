/* dumpCompactionLog: prints the messages in a file of a compaction topic, or in a commit log file. */
#include "admin/admin_int.h"
#include "admin/print/message_text.h"
#include "os/fs.h"

#include <errno.h>
#include <stdlib.h>

enum { FILE_MAX = 0x7fffffff };

static const struct arg_option options[] = {{"f", "file", "FILE", true, "file to read"}};

static void print(struct admin *a, struct jw *w, const struct msg_view *v)
{
    struct buf text = {0};
    if (a->out.json) {
        message_json(w, v, STR_NULL);
        return;
    }
    message_line_text(&text, v, STR_LIT("null"));
    buf_add_lit(&text, " BODY: ");
    message_body_text(&text, v);
    buf_add_lit(&text, "\n");
    output_lines(&a->out, buf_str(&text));
    buf_free(&text);
}

static int dump(struct admin *a, struct err *err)
{
    const char *path = args_get(&a->args, "file");
    struct buf json = {0};
    struct msg_view v;
    char *data;
    size_t n, at = 0;
    int rc = fs_load(fs_real(), path, FILE_MAX, &data, &n);
    if (rc)
        return err_sys(err, -rc, "cannot read %s", path);
    struct jw w = jw_to(&json);
    jw_begin_array(&w);
    enum msg_decode_status status = MSG_BLANK;
    for (; at < n && (status = msg_decode((const uint8_t *)data + at, n - at, &v)) == MSG_OK; at += v.size)
        print(a, &w, &v);
    jw_end_array(&w);
    bool zeros = at < n && data[at] == 0 && memcmp(data + at, data + at + 1, n - at - 1) == 0;
    if (at < n && status != MSG_BLANK && !zeros)
        rc = err_set(err, EBADMSG, "%s has no message at byte %zu", path, at);
    else if (a->out.json)
        output_raw(&a->out, "found", buf_str(&json));
    buf_free(&json);
    free(data);
    return rc;
}

static const struct admin_command commands[] = {
    {"dumpCompactionLog", "print the messages in a file of a compaction topic", OPTIONS(options), dump},
};
const struct admin_table admin_compaction_commands = ADMIN_TABLE(commands);
