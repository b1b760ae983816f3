#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "base/secret_text.h"
#include "os/saved_text.h"
#include "os/whole_input.h"

#include "base/need.h"
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const char *admin_option(struct admin *a, const char *name)
{
    const char *value = args_get(&a->args, name);
    return value ? arena_strz(&a->client.arena, str_trim(str_from(value))) : NULL;
}

struct str admin_text(struct admin *a, const char *name)
{
    return str_from(admin_option(a, name));
}

int admin_file(struct admin *a, const char *path, struct str *text, struct err *err)
{
    struct buf utf8 = {0};
    int rc = saved_text_load(&utf8, path, err);
    *text = need_str(buf_keep(&utf8, &a->client.arena));
    return rc;
}

/* A person at a terminal ends the secret with the line. */
static int read_input(struct buf *bytes, struct err *err)
{
    if (!isatty(STDIN_FILENO))
        return whole_input_read(bytes, stdin, "standard input", err);
    for (int c; (c = getchar()) != EOF && c != '\n';)
        buf_add_byte(bytes, (uint8_t)c);
    return 0;
}

int admin_secret(struct admin *a, const char *path, struct str *secret, struct err *err)
{
    struct buf bytes = {0};
    int rc = path ? whole_input_load(&bytes, path, err) : read_input(&bytes, err);
    if (rc == 0)
        rc = secret_text(need_text(&bytes), path ? path : "standard input", secret, err);
    if (rc == 0)
        *secret = str_from(need(arena_strz(&a->client.arena, *secret)));
    buf_free(&bytes);
    return rc;
}

bool admin_is_one_line(struct str text)
{
    return text.len && str_find(text, STR_LIT("\n")) < 0 && str_find(text, STR_LIT("\r")) < 0;
}

bool admin_flag(struct admin *a, const char *name, bool otherwise)
{
    struct str value = admin_text(a, name);
    return str_is_null(value) ? otherwise : str_ieq(value, STR_LIT("true"));
}

int admin_i32(struct admin *a, const char *name, int32_t min, int32_t max, int32_t *out, struct err *err)
{
    int64_t value = *out;
    int rc = args_i64(&a->args, name, min, max, &value, err);
    *out = (int32_t)value;
    return rc;
}

int admin_time(struct admin *a, const char *name, int64_t *ms, struct err *err)
{
    const char *value = admin_option(a, name);
    return value ? time_parse(value, ms, err) : 0;
}

/* Formats Java's MQVersion. Versions are consecutive numbers, with a snapshot before each release. */
struct str admin_version(struct admin *a, int64_t version)
{
    enum { V4 = 212, V5 = 412, HIGHER = 612, MINOR = 20 };
    const char *text;
    if (version < V4 || version >= HIGHER) {
        text = arena_printf(&a->client.arena, version < V4 ? "V3 (%lld)" : "HIGHER_VERSION (%lld)", (long long)version);
    } else {
        int major = version >= V5 ? 5 : 4, at = (int)version - (version >= V5 ? V5 : V4);
        text =
            arena_printf(&a->client.arena, "V%d_%d_%d%s", major, at / MINOR, at % MINOR / 2, at % 2 ? "" : "_SNAPSHOT");
    }
    return str_from(text ? text : "?");
}
