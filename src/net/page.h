/*
 * A client's connection receives a long response into a page, so that message bodies can stay where they have arrived.
 * A page counts the bytes that are still in use, and is free again when there are none.
 *
 * One message that an application keeps would hold a whole page. So no page is given out while too much of the others is
 * unused, and bodies are copied instead. A free page goes back to the system after a second or two.
 *
 * Ownership: the process's. Threads: any. Nobody waits for a lock, so a child process can go on after fork.
 */
#ifndef CROCKET_NET_PAGE_H
#define CROCKET_NET_PAGE_H

#include "net/loop.h"

#include <stddef.h>
#include <stdint.h>

enum { PAGE_BYTES = 260 << 10 }; /* a response to a large pull, with its header */

struct page;

/* Returns a page of which all bytes are in use, or NULL if there is none. Call it on the loop. */
struct page *page_take(struct net_loop *l);
uint8_t *page_data(const struct page *p);
/* Counts more bytes as used. The caller has to use some already. */
void page_keep(struct page *p, size_t bytes);
void page_release(struct page *p, size_t bytes); /* accepts NULL */

/* Returns the page with the frame that a protocol is handling now, or NULL. The protocol may change that frame. */
struct page *net_loop_page(const struct net_loop *l);

void pages_forget_loop(struct net_loop *l); /* for a loop that ends */
size_t pages_mapped(void);                  /* for tests */

#endif
