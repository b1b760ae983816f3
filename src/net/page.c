#include "net/page.h"

#include "net/loop_internal.h"

#include <stdatomic.h>
#include <sys/mman.h>

enum {
    CACHE_LINE = 64,
    PAGES = 160,           /* 40 MiB: what a consumer of 32 queues fetches ahead, with bodies of 1 KiB */
    WASTE_BYTES = 2 << 20, /* may be unused in any case, and half of the used bytes in addition */
    REST_MS = 1000,
};

/* Whoever raises `used` from 0 owns the other members. */
static struct page {
    _Alignas(CACHE_LINE) atomic_size_t used;
    _Atomic(uint8_t *) data; /* NULL: it is not mapped */
    bool was_taken;          /* since the last look for pages at rest */
} pages[PAGES];

static atomic_int trimming_loops;

static bool claim(struct page *p)
{
    size_t none = 0;
    return atomic_compare_exchange_strong(&p->used, &none, PAGE_BYTES);
}

/* Unmaps the page if it is free, unless it has been taken recently and may stay. */
static void trim(struct page *p, bool may_stay)
{
    if (p->data == NULL || !claim(p))
        return;
    if (p->data && !(may_stay && p->was_taken)) {
        munmap(p->data, PAGE_BYTES);
        p->data = NULL;
    }
    p->was_taken = false;
    atomic_store(&p->used, 0);
}

size_t pages_mapped(void)
{
    size_t n = 0;
    for (struct page *p = pages; p < pages + PAGES; p++)
        n += p->data != NULL;
    return n;
}

static void trim_all(bool may_stay)
{
    for (struct page *p = pages; p < pages + PAGES; p++)
        trim(p, may_stay);
}

static void look_for_rest(struct net_loop *l, struct net_timer *t)
{
    trim_all(true);
    if (pages_mapped())
        net_timer_set(l, t, REST_MS);
    else
        trimming_loops--;
}

void pages_forget_loop(struct net_loop *l)
{
    if (l->page_rest.heap_index == 0)
        return;
    net_timer_cancel(l, &l->page_rest);
    trim_all(--trimming_loops > 0);
}

static bool waste_too_much(void)
{
    size_t used = 0, held = 0;
    for (struct page *p = pages; p < pages + PAGES; p++) {
        size_t bytes = atomic_load_explicit(&p->used, memory_order_relaxed);
        used += bytes;
        held += bytes ? PAGE_BYTES : 0;
    }
    return held > used + used / 2 + WASTE_BYTES;
}

struct page *page_take(struct net_loop *l)
{
    struct page *p = pages;
    if (waste_too_much())
        return NULL;
    while (p < pages + PAGES && (atomic_load_explicit(&p->used, memory_order_relaxed) || !claim(p)))
        p++;
    if (p == pages + PAGES)
        return NULL;
    if (p->data == NULL) {
        void *data = mmap(NULL, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
        if (data == MAP_FAILED) {
            atomic_store(&p->used, 0);
            return NULL;
        }
        p->data = data;
    }
    p->was_taken = true;
    if (l->page_rest.heap_index == 0) {
        trimming_loops++;
        l->page_rest.fn = look_for_rest;
        net_timer_set(l, &l->page_rest, REST_MS);
    }
    return p;
}

uint8_t *page_data(const struct page *p)
{
    return atomic_load_explicit(&p->data, memory_order_relaxed);
}

void page_keep(struct page *p, size_t bytes)
{
    size_t before = atomic_fetch_add_explicit(&p->used, bytes, memory_order_relaxed);
    assert(before > 0);
}

void page_release(struct page *p, size_t bytes)
{
    if (p == NULL)
        return;
    size_t before = atomic_fetch_sub(&p->used, bytes);
    assert(before >= bytes);
    if (before == bytes && trimming_loops == 0) /* no loop would look for it later */
        trim(p, false);
}

struct page *net_loop_page(const struct net_loop *l)
{
    return l->page;
}
