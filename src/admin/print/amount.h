/*
 * Parses and formats amounts as people write them: "5M", "5,000,000", "1.4 trillion", "1KiB", "3 days", "10 Gbit/s",
 * "30 %". Thread-safe.
 */
#ifndef CROCKET_ADMIN_AMOUNT_H
#define CROCKET_ADMIN_AMOUNT_H

#include "base/err.h"
#include "base/str.h"

enum amount_kind {
    AMOUNT_COUNT,
    AMOUNT_BYTES,   /* K and KiB are 1024, KB is 1000 */
    AMOUNT_SECONDS, /* seconds; the text must have a unit */
    AMOUNT_BITS,    /* bits per second, for the speed of a network card; "10G" means bits, "1GB/s" means bytes */
    AMOUNT_PART,    /* fraction of 1, written in percent */
    AMOUNT_MICROSECONDS,
    AMOUNT_KINDS
};

/* Parses a number with any separators: 1,234,567.8 or 1.234.567,8 or 1 234 567,8. whole: the number has no fraction, so
 * 5,000 and 5.000 both mean 5000. Otherwise such a number is refused as ambiguous. */
int amount_number(struct str text, bool whole, double *out, struct err *err);

int amount_read(const char *text, enum amount_kind kind, double *out, struct err *err);

enum { AMOUNT_TEXT = 48 };
const char *amount_text(double value, enum amount_kind kind, char out[AMOUNT_TEXT]);

#endif
