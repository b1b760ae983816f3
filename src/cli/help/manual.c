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

struct manual_page {
    struct str name, other_names, part, text;
};

/* Takes the next page from the front of *rest. */
static bool next_page(struct str *rest, struct manual_page *page)
{
    struct str line;
    return str_split(rest, '\f', &page->text) && str_split(&page->text, '\n', &line) &&
           str_split(&line, ' ', &page->name) && str_split(&line, ':', &page->part) &&
           str_split(&page->text, '\n', &page->other_names);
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
    struct str rest = whole_manual(), before = STR_LIT("");
    for (struct manual_page page; next_page(&rest, &page); before = page.part) {
        if (!str_eq(page.part, before))
            buf_printf(out, " %.*s\n", STR_ARG(page.part));
        buf_printf(out, "  %-18.*s %.*s\n", STR_ARG(page.name), STR_ARG(title_of(page.text)));
    }
}

struct str manual_name(size_t number)
{
    struct str rest = whole_manual();
    for (struct manual_page page; next_page(&rest, &page);)
        if (number-- == 0)
            return page.name;
    return STR_NULL;
}

struct str manual_similar(const char *word)
{
    struct str rest = whole_manual(), best = STR_NULL;
    unsigned least = SIMILAR_NOT;
    for (struct manual_page page; next_page(&rest, &page);) {
        unsigned edits = str_edits(str_from(word), page.name);
        if (edits < least && edits * 2 <= strlen(word)) {
            least = edits;
            best = page.name;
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
    /* NOLINTNEXTLINE(cert-env33-c,clang-analyzer-optin.taint.GenericTaint): $PAGER is a command of the user's own shell */
    FILE *f = popen(pager && *pager ? pager : "command -v less >/dev/null || exit 127; exec less -FX", "w");
    if (f == NULL)
        return false;
    signal(SIGPIPE, SIG_IGN); /* the reader may leave before the end */
    fwrite(text.ptr, 1, text.len, f);
    return pclose(f) != 127 << 8;
}

static bool is_called(const struct manual_page *page, struct str wanted)
{
    for (struct str rest = page->other_names, other; str_item(&rest, ' ', &other);)
        if (str_ieq(other, wanted))
            return true;
    return str_ieq(page->name, wanted);
}

bool manual_show(const char *word)
{
    struct str wanted = str_from(word), rest = whole_manual();
    if (str_starts(wanted, STR_LIT("docs/")))
        wanted = str_skip(wanted, strlen("docs/"));
    if (str_ends(wanted, STR_LIT(".md")))
        wanted.len -= strlen(".md");
    for (struct manual_page page; next_page(&rest, &page);) {
        if (!is_called(&page, wanted))
            continue;
        struct buf text = {0};
        const size_t columns = (size_t)screen_columns();
        markdown_plain(&text, page.text, columns < COLUMNS_MAX ? columns : COLUMNS_MAX);
        if (!page_through(need_text(&text)))
            fwrite(text.data, 1, text.len, stdout);
        buf_free(&text);
        return true;
    }
    return false;
}
