#include "base/codec/crc.h"

#include <libdeflate.h>

uint32_t crc32_ieee(const void *data, size_t len)
{
    /* For a null buffer libdeflate returns its initial value; "" gives the right result for an empty buffer. */
    return libdeflate_crc32(0, len ? data : "", len);
}

uint32_t crc32_ieee_continue(uint32_t crc, const void *data, size_t len)
{
    return len ? libdeflate_crc32(crc, data, len) : crc;
}

/* Multiplies two polynomials modulo that of the CRC. As in a CRC, the highest bit stands for x^0. */
static uint32_t multiply(uint32_t a, uint32_t b)
{
    uint32_t product = 0;
    for (; a; a <<= 1) {
        product ^= b & -(a >> 31);
        b = (b >> 1) ^ (0xEDB88320u & -(b & 1));
    }
    return product;
}

uint32_t crc32_ieee_joined(uint32_t first, uint32_t second, uint32_t second_len)
{
    /* Entry i is x^(8 * 2^i), which moves a CRC past 2^i bytes. */
    static const uint32_t shifts[32] = {
        0x00800000, 0x00008000, 0xEDB88320, 0xB1E6B092, 0xA06A2517, 0xED627DAE, 0x88D14467, 0xD7BBFE6A,
        0xEC447F11, 0x8E7EA170, 0x6427800E, 0x4D47BAE0, 0x09FE548F, 0x83852D0F, 0x30362F1A, 0x7B5A9CC3,
        0x31FEC169, 0x9FEC022A, 0x6C8DEDC4, 0x15D6874D, 0x5FDE7A4E, 0xBAD90E37, 0x2E4E5EEF, 0x4EABA214,
        0xA8A472C0, 0x429A969E, 0x148D302A, 0xC40BA6D0, 0xC4E22C3C, 0x40000000, 0x20000000, 0x08000000};
    for (int i = 0; second_len; i++, second_len >>= 1)
        if (second_len & 1)
            first = multiply(first, shifts[i]);
    return first ^ second;
}
