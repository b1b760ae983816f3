#include "broker/saved/change_page.h"

#include "base/bytes.h"
#include <stdio.h>

enum {
    STEP = 64,    /* items written while a lock is held */
    LOOKS = 4096, /* places looked at while a lock is held; most can be empty */
};

void change_places_read(struct change_page *p, struct str text)
{
    uint8_t bytes[CHANGE_PARTS * 16] = {0};
    if (text.len > 2 * sizeof bytes || text.len % 32 || !str_unhex(text, bytes))
        memset(bytes, 0, sizeof bytes);
    for (size_t i = 0; i < CHANGE_PARTS; i++)
        p->at[i] = (struct change_place){get_be64(bytes + 16 * i), get_be64(bytes + 16 * i + 8)};
}

void change_places_write(const struct change_page *p, char out[CHANGE_PLACES_TEXT])
{
    out[0] = '\0';
    for (size_t i = 0; i < CHANGE_PARTS && p->at[i].next; i++)
        snprintf(out + 32 * i, 33, "%016llx%016llx", (unsigned long long)p->at[i].life,
                 (unsigned long long)p->at[i].next);
}

/* Returns whether a reader that has read up to here knows of all later deletions. The place may be one in the table of a
 * former master. */
static bool continues(const struct change_order *o, struct change_place *at)
{
    return (at->life == o->life || change_order_translate(o, at)) && at->next >= o->known && at->next <= o->next;
}

void change_deletion_write(struct jw *w, struct str name)
{
    jw_object(w, JW("deleted", name));
}

static void write_items(const struct change_source *s, size_t part, const struct change_order *o,
                        struct change_place *at, struct jw *w)
{
    size_t looks = LOOKS;
    for (int i = 0; i < STEP; i++) {
        const struct change_mark *m = change_order_next(o, &at->next, &looks);
        if (m == NULL)
            return;
        if (!m->is_deletion)
            s->write(s->arg, w, m);
        else if (s->write_deletion)
            s->write_deletion(s->arg, w, part, change_deleted(m));
        else
            change_deletion_write(w, change_deleted(m));
    }
}

/* Writes changes of one part until the page is full. Returns false if the reader has to begin from the start. */
static bool write_part(struct change_page *p, const struct change_source *s, size_t part, struct jw *w)
{
    for (bool more = true; more && !p->more;) {
        const struct change_order *o = s->lock(s->arg, part);
        bool known = continues(o, &p->at[part]);
        if (known)
            write_items(s, part, o, &p->at[part], w);
        more = p->at[part].next < o->next;
        s->unlock(s->arg, part);
        if (!known)
            return false;
        p->more = w->out->len >= p->max && more;
    }
    return true;
}

static void begin(struct change_page *p, const struct change_source *s)
{
    p->whole = true;
    for (size_t i = 0; i < s->parts; i++) {
        const struct change_order *o = s->lock(s->arg, i);
        p->at[i] = (struct change_place){o->life, o->first};
        s->unlock(s->arg, i);
    }
}

static bool write_page(struct change_page *p, const struct change_source *s, struct buf *out)
{
    struct jw w = jw_to(out);
    bool known = true;
    p->more = false;
    jw_begin_array(&w);
    for (size_t i = 0; i < s->parts && known; i++) {
        known = write_part(p, s, i, &w);
        if (out->len >= p->max && i + 1 < s->parts)
            p->more = true;
        if (p->more)
            break;
    }
    jw_end_array(&w);
    return known;
}

void change_page_write(struct change_page *p, const struct change_source *s, struct buf *out)
{
    size_t len = out->len;
    p->max += len;
    p->whole = false;
    while (!write_page(p, s, out)) {
        out->len = len;
        begin(p, s);
    }
}
