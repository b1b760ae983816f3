/* CRC-32 (IEEE, as java.util.zip.CRC32). RocketMQ stores it masked to 31 bits. Thread-safe. */
#ifndef CROCKET_BASE_CRC_H
#define CROCKET_BASE_CRC_H

#include <stddef.h>
#include <stdint.h>

uint32_t crc32_ieee(const void *data, size_t len);
/* Returns the CRC of the data that has given `crc`, followed by this data. */
uint32_t crc32_ieee_continue(uint32_t crc, const void *data, size_t len);
/* Returns the CRC of two pieces of data together, from the CRC of each. */
uint32_t crc32_ieee_joined(uint32_t first, uint32_t second, uint32_t second_len);

static inline uint32_t crc32_masked(uint32_t crc)
{
    return crc & 0x7FFFFFFFu;
}

static inline uint32_t crc32_message(const void *data, size_t len)
{
    return crc32_masked(crc32_ieee(data, len));
}

#endif
