/*
 * The CRC of a whole record: Java's property __CRC32#, always the last one. 20 bytes:
 *    0  "__CRC32#" 0x01
 *    9  ten decimal digits of the CRC over everything before, lowest digit first
 *   19  0x02
 */
#include "base/bytes.h"
#include "base/codec/crc.h"
#include "message/message.h"

enum { NAME_SIZE = sizeof MSG_PROP_CRC32 - 1, DIGITS = 10, NAME_END = 1, PAIR_END = 2 };

enum {
    LIKE_ONE = MSG_RECORD_CRC_SIZE - 2,
    JOIN_FROM = 4096, /* reading a smaller body again is cheaper than joining CRCs */
};

/* Returns how many of the 20 bytes at p match the format of the property; *crc is its value if all do. */
static int parse(const char *p, uint64_t *crc)
{
    int good = (p[NAME_SIZE] == NAME_END) + (p[MSG_RECORD_CRC_SIZE - 1] == PAIR_END);
    for (int i = 0; i < NAME_SIZE; i++)
        good += p[i] == MSG_PROP_CRC32[i];
    *crc = 0;
    for (int i = DIGITS - 1; i >= 0; i--) {
        char c = p[NAME_SIZE + 1 + i];
        good += c >= '0' && c <= '9';
        *crc = *crc * 10 + (uint64_t)(c - '0');
    }
    return good;
}

/* The same as a full match in parse, eight digits at a time: each record that is read comes here. */
static bool is_crc_property(const char *p)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    const char *digits = p + NAME_SIZE + 1;
    uint64_t first = get_be64(digits) ^ '0' * ones, last = get_be64(digits + DIGITS - 8) ^ '0' * ones;
    bool are_digits = ((first | last | (first + 6 * ones) | (last + 6 * ones)) & 0xF0 * ones) == 0;
    return are_digits && memcmp(p, MSG_PROP_CRC32, NAME_SIZE) == 0 && p[NAME_SIZE] == NAME_END &&
           digits[DIGITS] == PAIR_END;
}

struct str msg_properties_own(struct str properties)
{
    if (properties.len < MSG_RECORD_CRC_SIZE)
        return properties;
    const char *last = properties.ptr + properties.len - MSG_RECORD_CRC_SIZE;
    if (is_crc_property(last))
        properties.len -= MSG_RECORD_CRC_SIZE;
    return properties;
}

bool msg_properties_have_stale_crc(struct str properties)
{
    struct str own = msg_properties_own(properties);
    /* Few messages have the name's last character, and that is found much faster. */
    return own.len && memchr(own.ptr, '#', own.len) && memmem(own.ptr, own.len, MSG_PROP_CRC32, NAME_SIZE);
}

static bool needs_end(struct str properties)
{
    return properties.len > 0 && properties.ptr[properties.len - 1] != PAIR_END;
}

size_t msg_record_crc_room(struct str properties)
{
    return MSG_RECORD_CRC_SIZE + needs_end(msg_properties_own(properties));
}

void msg_record_crc_append(uint8_t *record, struct str properties)
{
    struct str own = msg_properties_own(properties);
    uint32_t size = get_be32(record);
    size_t more = msg_record_crc_room(properties);
    uint8_t *end = record + size, *length = end - own.len - 2;
    if (needs_end(own))
        *end++ = PAIR_END;
    memset(end, 0, MSG_RECORD_CRC_SIZE);
    put_be16(length, (uint16_t)(own.len + more));
    put_be32(record, (uint32_t)(size + more));
}

static void write_property(uint8_t *p, uint32_t crc)
{
    memcpy(p, MSG_PROP_CRC32, NAME_SIZE);
    p += NAME_SIZE;
    *p++ = NAME_END;
    for (int i = 0; i < DIGITS; i++, crc /= 10)
        *p++ = (uint8_t)('0' + crc % 10);
    *p = PAIR_END;
}

void msg_record_crc_seal(uint8_t *record)
{
    uint32_t covered = get_be32(record) - MSG_RECORD_CRC_SIZE;
    write_property(record + covered, crc32_message(record, covered));
}

void msg_record_crc_seal_new(uint8_t *record, uint32_t body_crc)
{
    struct msg_view v;
    uint32_t size = get_be32(record);
    if (size < JOIN_FROM || msg_decode(record, size, &v) != MSG_OK) {
        msg_record_crc_seal(record);
        return;
    }
    uint32_t head = (uint32_t)((const uint8_t *)v.m.body.ptr - record), body = (uint32_t)v.m.body.len;
    uint32_t tail = size - MSG_RECORD_CRC_SIZE - head - body;
    uint32_t crc = crc32_ieee_joined(crc32_ieee(record, head), body_crc, body);
    crc = crc32_ieee_continue(crc, record + head + body, tail);
    write_property(record + head + body + tail, crc32_masked(crc));
}

/* Spares most records the parsing: two damaged bytes leave one of three parts of the name intact. */
static bool shares_a_part_of_the_name(const char *p)
{
    const char *name = MSG_PROP_CRC32;
    return memcmp(p, name, 2) == 0 || memcmp(p + 2, name + 2, 2) == 0 || memcmp(p + 4, name + 4, 4) == 0;
}

enum msg_record_crc msg_record_crc(const struct msg_view *v)
{
    uint64_t crc;
    struct str p = v->m.properties;
    if (p.len < MSG_RECORD_CRC_SIZE || !shares_a_part_of_the_name(p.ptr + p.len - MSG_RECORD_CRC_SIZE))
        return MSG_RECORD_CRC_NONE;
    int good = parse(p.ptr + p.len - MSG_RECORD_CRC_SIZE, &crc);
    if (good < LIKE_ONE)
        return MSG_RECORD_CRC_NONE;
    /* The record ends with the properties. If almost all bytes match, this is a damaged CRC, not another property. */
    const char *end = p.ptr + p.len;
    return good == MSG_RECORD_CRC_SIZE && crc32_message(end - v->size, v->size - MSG_RECORD_CRC_SIZE) == crc
               ? MSG_RECORD_CRC_OK
               : MSG_RECORD_CRC_WRONG;
}

bool msg_crc_ok(const struct msg_view *v)
{
    enum msg_record_crc crc = msg_record_crc(v);
    return crc == MSG_RECORD_CRC_NONE ? msg_body_crc_ok(v) : crc == MSG_RECORD_CRC_OK;
}
