/* Formats a number of bytes for people, such as "1.5 GiB". Thread-safe. */
#ifndef CROCKET_BASE_SIZE_TEXT_H
#define CROCKET_BASE_SIZE_TEXT_H

#include <stdint.h>
#include <stdio.h>

enum { SIZE_TEXT = 32 };

static inline const char *size_text(int64_t bytes, char out[SIZE_TEXT])
{
    static const char units[] = "KMGTPE";
    double v = (double)bytes;
    int unit = -1;
    for (; v >= 1024 && unit < 5; unit++)
        v /= 1024;
    if (unit < 0)
        snprintf(out, SIZE_TEXT, "%lld B", (long long)bytes);
    else
        snprintf(out, SIZE_TEXT, "%.1f %ciB", v, units[unit]);
    return out;
}

#endif
