#include "serve/console/pages.h"

#include "base/embed.h"
#include "serve/console/manual.h"

static void give(struct http_answer *out, const char *type, const char *from, const char *end)
{
    out->type = type;
    out->gzip = true;
    buf_add(&out->body, from, (size_t)(end - from));
}

void page_manual(void *role, const struct http_request *r, struct http_answer *out)
{
    const struct str packed = manual_packed();
    give(out, "text/plain; charset=utf-8", packed.ptr, packed.ptr + packed.len);
}

#ifdef CROCKET_PAGES
/* tools/web.sh writes the files to the folder CROCKET_PAGES. */
EMBED(crocket_page_html, CROCKET_PAGES "/index.html.gz");
EMBED(crocket_page_js, CROCKET_PAGES "/console.js.gz");
EMBED(crocket_page_css, CROCKET_PAGES "/console.css.gz");

void page_index(void *role, const struct http_request *r, struct http_answer *out)
{
    give(out, "text/html; charset=utf-8", crocket_page_html, crocket_page_html_end);
}

void page_script(void *role, const struct http_request *r, struct http_answer *out)
{
    give(out, "text/javascript; charset=utf-8", crocket_page_js, crocket_page_js_end);
}

void page_style(void *role, const struct http_request *r, struct http_answer *out)
{
    give(out, "text/css; charset=utf-8", crocket_page_css, crocket_page_css_end);
}

#else

void page_index(void *role, const struct http_request *r, struct http_answer *out)
{
    buf_add_lit(
        &out->body,
        "This build has no console pages, which need npm and its registry: rebuild it with ./dev build. The API "
        "works: /api/cluster, /api/topics, /api/groups, /api/messages?topic=NAME\n");
}

void page_script(void *role, const struct http_request *r, struct http_answer *out)
{
    out->status = 404;
}

void page_style(void *role, const struct http_request *r, struct http_answer *out)
{
    out->status = 404;
}
#endif
