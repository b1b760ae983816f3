/* Formats offset message ids (store host and offset) and the unique message ids that clients create. */
#include <arpa/inet.h>
#include <endian.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>

#include "base/bytes.h"
#include "base/codec/ipv4.h"
#include "message/message.h"
#include "os/clock.h"
#include "os/host.h"

/* Writes the 16 digits of a number. */
static inline void hex_of_64(char *out, uint64_t number)
{
    typedef int8_t digits __attribute__((vector_size(16)));
    typedef uint64_t words __attribute__((vector_size(16)));
    const words bytes = {htobe64(number)};
    const digits high = (digits)(bytes >> 4), low = (digits)bytes;
    digits text = __builtin_shufflevector(high, low, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23) & 15;
    text += '0' + ((text > 9) & ('A' - '9' - 1));
    memcpy(out, &text, sizeof text);
}

size_t msg_id_format(char out[MSG_ID_MAX], const struct msg_host *store_host, int64_t physical_offset)
{
    size_t n = store_host->addr_len == 16 ? 16 : 4;
    if (n == 16) {
        hex_of_64(out, get_be64(store_host->addr));
        hex_of_64(out + 16, get_be64(store_host->addr + 8));
    }
    uint64_t last_of_address = get_be32(store_host->addr + n - 4);
    hex_of_64(out + 2 * n - 8, last_of_address << 32 | (uint32_t)store_host->port);
    hex_of_64(out + 2 * n + 8, (uint64_t)physical_offset);
    return 2 * (n + 12);
}

void msg_id_set_offset(char *id, size_t len, int64_t physical_offset)
{
    hex_of_64(id + len - 16, (uint64_t)physical_offset);
}

bool msg_id_parse(struct str id, struct msg_host *host, int64_t *physical_offset)
{
    uint8_t bytes[28];
    if ((id.len != 32 && id.len != 56) || !str_unhex(id, bytes))
        return false;
    size_t n = id.len == 56 ? 16 : 4;
    memset(host, 0, sizeof *host);
    memcpy(host->addr, bytes, n);
    host->addr_len = (uint8_t)n;
    host->port = (int32_t)get_be32(bytes + n);
    *physical_offset = (int64_t)get_be64(bytes + n + 4);
    return true;
}

size_t msg_host_format(const struct msg_host *h, char out[64])
{
    char ip[INET6_ADDRSTRLEN] = "?";
    if (h->addr_len != 16)
        return ipv4_format(out, h->addr, h->port);
    inet_ntop(AF_INET6, h->addr, ip, sizeof ip);
    int n = snprintf(out, 64, "[%s]:%d", ip, h->port);
    return n > 0 ? (size_t)n : 0;
}

/* Constant part of this process's message ids: address, process id, random number. */
static uint8_t id_prefix[10];
static char id_digits[16]; /* of its first eight bytes */
static _Atomic uint32_t id_counter;
static _Atomic int64_t month_begin, month_end;

static void make_prefix(void)
{
    host_ipv4(id_prefix);
    put_be16(id_prefix + 4, (uint16_t)host_pid());
    host_random(id_prefix + 6, 4);
    hex_of_64(id_digits, get_be64(id_prefix));
    uint16_t first;
    host_random(&first, sizeof first);
    id_counter = first;
}

/* Returns the milliseconds since the start of the month, in local time. They fit into four bytes; decoders assume the
 * present month. */
static uint32_t in_month(int64_t now)
{
    int64_t begin = atomic_load(&month_begin);
    int64_t end = atomic_load(&month_end);
    if (now >= end) {
        time_t t = (time_t)(now / 1000);
        struct tm tm;
        localtime_r(&t, &tm);
        struct tm first = {.tm_year = tm.tm_year, .tm_mon = tm.tm_mon, .tm_mday = 1, .tm_isdst = -1};
        struct tm next = {.tm_year = tm.tm_year, .tm_mon = tm.tm_mon + 1, .tm_mday = 1, .tm_isdst = -1};
        begin = (int64_t)mktime(&first) * 1000;
        end = (int64_t)mktime(&next) * 1000;
        atomic_store(&month_begin, begin);
        atomic_store(&month_end, end);
    }
    return now > begin ? (uint32_t)(now - begin) : 0;
}

static pthread_once_t once = PTHREAD_ONCE_INIT;

void msg_unique_id_after_fork(void)
{
    static const pthread_once_t fresh = PTHREAD_ONCE_INIT;
    once = fresh;
}

size_t msg_unique_id(char out[32])
{
    pthread_once(&once, make_prefix);
    uint64_t time = in_month(clock_wall_ms()),
             count = (uint16_t)atomic_fetch_add_explicit(&id_counter, 1, memory_order_relaxed);
    memcpy(out, id_digits, sizeof id_digits);
    hex_of_64(out + sizeof id_digits, (uint64_t)get_be16(id_prefix + 8) << 48 | time << 16 | count);
    return 32;
}
