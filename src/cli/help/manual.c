#include "cli/help/manual.h"

#include "admin/print/screen.h"
#include "base/codec/inflate.h"
#include "base/need.h"
#include "base/similar.h"
#include "serve/console/manual.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { MANUAL_MAX = 8 << 20, COLUMNS_MAX = 110 };

/* Returns all pages, with a form feed between them. The text is kept until the process ends. */
static struct str whole_manual(void)
{
    static struct buf text;
    if (text.len == 0)
        need_ok(inflate_gzip(manual_packed(), MANUAL_MAX, &text) == INFLATE_OK);
    return str_skip(buf_str(&text), 1);
}

/* Takes the next page from the front of *rest: its name, its part of the manual, and its text. */
static bool next_page_of_part(struct str *rest, struct str *name, struct str *part, struct str *page)
{
    struct str line;
    return str_split(rest, '\f', page) && str_split(page, '\n', &line) && str_split(&line, ' ', name) &&
           str_split(&line, ':', part);
}

static bool next_page(struct str *rest, struct str *name, struct str *page)
{
    struct str part;
    return next_page_of_part(rest, name, &part, page);
}

static struct str title_of(struct str page)
{
    struct str line;
    while (str_split(&page, '\n', &line))
        if (str_starts(line, STR_LIT("# ")))
            return str_skip(line, 2);
    return STR_LIT("");
}

void manual_list(struct buf *out)
{
    struct str rest = whole_manual(), name, part, page, before = STR_LIT("");
    for (; next_page_of_part(&rest, &name, &part, &page); before = part) {
        if (!str_eq(part, before))
            buf_printf(out, " %.*s\n", STR_ARG(part));
        buf_printf(out, "  %-18.*s %.*s\n", STR_ARG(name), STR_ARG(title_of(page)));
    }
}

struct str manual_name(size_t number)
{
    struct str rest = whole_manual(), name, page;
    while (next_page(&rest, &name, &page))
        if (number-- == 0)
            return name;
    return STR_NULL;
}

struct str manual_similar(const char *word)
{
    struct str rest = whole_manual(), name, page, best = STR_NULL;
    unsigned least = SIMILAR_NOT;
    while (next_page(&rest, &name, &page)) {
        unsigned edits = str_edits(str_from(word), name);
        if (edits < least && edits * 2 <= strlen(word)) {
            least = edits;
            best = name;
        }
    }
    return best;
}

/* Writes the text through $PAGER, or less. Returns false if there is no terminal or no pager. */
static bool page_through(struct str text)
{
    const char *pager = getenv("PAGER");
    if (!isatty(STDOUT_FILENO))
        return false;
    fflush(stdout);
    /* NOLINTNEXTLINE(cert-env33-c): $PAGER is a command of the user's own shell */
    FILE *f = popen(pager && *pager ? pager : "command -v less >/dev/null || exit 127; exec less -FX", "w");
    if (f == NULL)
        return false;
    signal(SIGPIPE, SIG_IGN); /* the reader may leave before the end */
    fwrite(text.ptr, 1, text.len, f);
    return pclose(f) != 127 << 8;
}

/* Returns the page for a subject that people look for, or for a former page, whose name scripts and older servers still use;
 * otherwise the name. */
static struct str present_name(struct str name)
{
    static const struct {
        const char *page, *others;
    } pages[] = {
        {"access", "acl,auth,permissions"},
        {"cluster", "failover,floating-addresses,peers,settings"},
        {"configuration", "config"},
        {"consumer-groups", "consume-rate,dead-letters,deployments,dlq,lanes,retries,retry"},
        {"grpc", "gateway"},
        {"migration", "librocketmq,programs"},
        {"monitoring", "alerts,lag,metrics,prometheus"},
        {"retention", "deleted-data,discards,trash"},
        {"security", "certificates,ssl,tls"},
    };
    for (size_t i = 0; i < sizeof pages / sizeof pages[0]; i++)
        for (struct str rest = str_from(pages[i].others), other; str_item(&rest, ',', &other);)
            if (str_ieq(name, other))
                return str_from(pages[i].page);
    return name;
}

bool manual_show(const char *word)
{
    struct str wanted = str_from(word), rest = whole_manual(), name, page;
    if (str_starts(wanted, STR_LIT("docs/")))
        wanted = str_skip(wanted, strlen("docs/"));
    if (str_ends(wanted, STR_LIT(".md")))
        wanted.len -= strlen(".md");
    wanted = present_name(wanted);
    while (next_page(&rest, &name, &page)) {
        if (!str_ieq(name, wanted))
            continue;
        struct buf text = {0};
        const size_t columns = (size_t)screen_columns();
        markdown_plain(&text, page, columns < COLUMNS_MAX ? columns : COLUMNS_MAX);
        if (!page_through(need_text(&text)))
            fwrite(text.data, 1, text.len, stdout);
        buf_free(&text);
        return true;
    }
    return false;
}
