/*
 * Runs the subcommand with --help, captures the output and splits its lines at the columns that args_help uses.
 */
#include "cli/completion/completion.h"

#include "admin/admin.h"
#include "admin/print/screen.h"
#include "base/need.h"

#include <ctype.h>

const struct arg_option client_options[CLIENT_OPTIONS] = {
    {NULL, "context", "NAME", false, "use the servers of this context; see crocket context"},
    {NULL, "yes", NULL, false, "change a protected context without asking"},
};

/* Layout of args_help: two spaces, 30 columns for names and value, a space, the text. */
enum { INDENT = 2, LEFT = 30 };

static struct str word(struct str *rest)
{
    struct str found = STR_LIT("");
    while (rest->len && found.len == 0 && str_split(rest, ' ', &found))
        continue;
    return found;
}

static const char *name_in(struct own_help *h, struct str w, const char *dashes)
{
    w = str_skip(w, strlen(dashes));
    if (w.len && w.ptr[w.len - 1] == ',')
        w.len--;
    return arena_strz(&h->arena, w);
}

static struct arg_option read_option(struct own_help *h, struct str line)
{
    struct arg_option o = {0};
    struct str left = str_skip(line, INDENT);
    bool fits = left.len > LEFT && left.ptr[LEFT] == ' ' && !str_blank(str_skip(left, LEFT));
    o.help = fits ? arena_strz(&h->arena, str_trim(str_skip(left, LEFT))) : "";
    if (fits)
        left.len = LEFT;
    struct str w = word(&left);
    if (!str_starts(w, STR_LIT("--"))) {
        o.brief = name_in(h, w, "-");
        if (w.len && w.ptr[w.len - 1] == ',')
            w = word(&left);
    }
    if (str_starts(w, STR_LIT("--")))
        o.name = name_in(h, w, "--");
    left = str_trim(left);
    o.value = left.len ? arena_strz(&h->arena, left) : NULL;
    return o;
}

static void read_line(struct own_help *h, struct str line, bool *commands)
{
    if (str_starts(line, STR_LIT("usage: ")) && h->usage.len == 0)
        h->usage = arena_str(&h->arena, str_skip(line, strlen("usage: ")));
    if (line.len && line.ptr[0] != ' ')
        *commands = str_eqz(line, "commands:");
    if (str_starts(line, STR_LIT("  -")) || str_starts(line, STR_LIT("      --"))) {
        h->options[h->option_count++] = read_option(h, line);
    } else if (*commands && str_starts(line, STR_LIT("  "))) {
        struct str name = word(&line);
        h->commands[h->command_count++] =
            (struct own_command){arena_strz(&h->arena, name), arena_strz(&h->arena, str_trim(line))};
    }
}

static void add_client_options(struct own_help *h)
{
    for (size_t i = 0; i < h->option_count; i++)
        if (h->options[i].name && strcmp(h->options[i].name, client_options[0].name) == 0)
            return;
    memcpy(h->options + h->option_count, client_options, sizeof client_options);
    h->option_count += CLIENT_OPTIONS;
}

/* A plain command that has only one kind lists no commands. Its usage names the kind: "crocket reset group NAME". */
static void add_only_kind(struct own_help *h, const struct subcommand *s)
{
    struct str rest = h->usage, kind = STR_LIT("");
    for (int i = 0; i < 3; i++)
        kind = word(&rest);
    if (kind.len && islower((unsigned char)kind.ptr[0]))
        h->commands[h->command_count++] = (struct own_command){arena_strz(&h->arena, kind), s->about};
}

static size_t count_lines(struct str text)
{
    size_t n = 1;
    for (size_t i = 0; i < text.len; i++)
        n += text.ptr[i] == '\n';
    return n;
}

bool own_help_read(struct own_help *h, const struct subcommand *s, const char *command)
{
    static char option[] = "--help", help_word[] = "help";
    struct capture capture;
    struct buf text = {0};
    bool commands = false;
    memset(h, 0, sizeof *h);
    char *name = arena_strz(&h->arena, str_from(s->name)), *of = arena_strz(&h->arena, str_from(command));
    if (name == NULL || capture_begin(&capture, NULL))
        return false;
    int rc = command ? s->run(3, (char *[]){name, help_word, of, NULL}) : s->run(2, (char *[]){name, option, NULL});
    capture_end(&capture, &text);
    struct str rest = buf_str(&text), line;
    size_t n = count_lines(rest);
    h->options = need(arena_calloc(&h->arena, (n + CLIENT_OPTIONS) * sizeof *h->options));
    h->commands = need(arena_calloc(&h->arena, n * sizeof *h->commands));
    while (rc == 0 && str_split(&rest, '\n', &line))
        read_line(h, line, &commands);
    if (s->run == admin_plain_main && command == NULL && h->command_count == 0)
        add_only_kind(h, s);
    if (s->is_client)
        add_client_options(h);
    buf_free(&text);
    return rc == 0 && h->usage.len;
}

void own_help_free(struct own_help *h)
{
    arena_free(&h->arena);
}
