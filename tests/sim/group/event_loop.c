/* The event loop as it is; but which loop a thread runs has to be known for each fibre. */
#include "net/loop.c"

#include "fibre.h"

void *fibre_local(void *other)
{
    void *before = current;
    current = other;
    return before;
}
