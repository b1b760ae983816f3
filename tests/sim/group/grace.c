/* Grace periods as they are; but each fibre enters and leaves them by itself. */
#include "os/grace.c"

#include "fibre.h"

void *fibre_grace(void *other)
{
    void *before = entered;
    entered = other;
    return before;
}
