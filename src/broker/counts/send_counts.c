#include "broker/counts/send_counts.h"

/* Returns the first line of a refusal; links to help pages follow on further lines. */
static struct str first_line(struct str text)
{
    struct str line = STR_LIT("");
    str_split(&text, '\n', &line);
    return line;
}

/* Cuts a long text behind a sentence if it can, since half a command could name another topic. */
static size_t fitting_length(struct str line)
{
    if (line.len < SEND_REASON)
        return line.len;
    for (size_t len = SEND_REASON - 1; len > 0; len--)
        if (line.ptr[len] == '.' && len + 1 < line.len && line.ptr[len + 1] == ' ')
            return len;
    return SEND_REASON - 1;
}

void send_counts_refuse(struct send_counts *c, enum refusal_code code, struct str text)
{
    send_counts_add(&c->refused[code]);
    if (text.len == 0 || atomic_load_explicit(&c->reasons[code].there, memory_order_acquire))
        return;
    struct str line = first_line(text);
    size_t len = fitting_length(line);
    memcpy(c->reasons[code].text, line.ptr, len);
    c->reasons[code].text[len] = '\0';
    atomic_store_explicit(&c->reasons[code].there, true, memory_order_release);
}

bool send_counts_reason(struct send_counts *c, enum refusal_code code, char out[SEND_REASON])
{
    if (!atomic_load_explicit(&c->reasons[code].there, memory_order_acquire))
        return false;
    memcpy(out, c->reasons[code].text, SEND_REASON);
    atomic_store_explicit(&c->reasons[code].there, false, memory_order_release);
    return true;
}

/* Returns the lowest time of a bucket. */
static int64_t begin_of(int i)
{
    return i < 2 ? i : (int64_t)(2 + i % 2) << (i / 2 - 1);
}

int64_t send_times_within(const int64_t times[SEND_TIMES], int percent)
{
    int64_t all = 0, wanted;
    int i = 0;
    for (int k = 0; k < SEND_TIMES; k++)
        all += times[k];
    if (all == 0)
        return 0;
    wanted = (all * percent + 99) / 100;
    while (wanted > times[i])
        wanted -= times[i++];
    return begin_of(i) + (begin_of(i + 1) - begin_of(i)) * wanted / times[i];
}
