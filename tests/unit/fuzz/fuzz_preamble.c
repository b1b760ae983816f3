/* The preamble of load balancers. Whoever sends it in pieces gets the same as who sends it at once. */
#include "net/preamble.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct preamble whole, part;
    enum preamble_state state = preamble_read(str_make(data, size), &whole);
    if (state != PREAMBLE_WHOLE)
        return 0;
    must(whole.size <= size && whole.size <= PREAMBLE_MAX);
    for (size_t len = 0; len < whole.size; len += 1 + len / 16)
        must(preamble_read(str_make(data, len), &part) == PREAMBLE_PART);
    return 0;
}
