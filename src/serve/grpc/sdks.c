/*
 * How the SDKs differ: in the digests and the lists of addresses that they take, and in the queue that they choose for a message group. That choice
 * counts in topics without KEY_HASH, and has to be repeated where one server stands in the route for several brokers.
 */
#include "model/queue_places.h"
#include "serve/grpc/face_int.h"

#include <openssl/evp.h>

static uint64_t rotate(uint64_t x, int bits)
{
    return x << bits | x >> (64 - bits);
}

static void mix(uint64_t v[4], int rounds)
{
    while (rounds-- > 0) {
        v[0] += v[1];
        v[2] += v[3];
        v[1] = rotate(v[1], 13) ^ v[0];
        v[3] = rotate(v[3], 16) ^ v[2];
        v[0] = rotate(v[0], 32) + v[3];
        v[2] += v[1];
        v[1] = rotate(v[1], 17) ^ v[2];
        v[3] = rotate(v[3], 21) ^ v[0];
        v[2] = rotate(v[2], 32);
    }
}

/* Hashes a text with SipHash-2-4. */
static uint64_t sip_hash(struct str text, uint64_t k0, uint64_t k1)
{
    uint64_t v[4] = {k0 ^ 0x736f6d6570736575, k1 ^ 0x646f72616e646f6d, k0 ^ 0x6c7967656e657261,
                     k1 ^ 0x7465646279746573};
    for (size_t at = 0; at <= text.len; at += 8) {
        size_t n = text.len - at < 8 ? text.len - at : 8;
        uint64_t word = n < 8 ? (uint64_t)text.len << 56 : 0;
        for (size_t i = 0; i < n; i++)
            word |= (uint64_t)(uint8_t)text.ptr[at + i] << (8 * i);
        v[3] ^= word;
        mix(v, 2);
        v[0] ^= word;
    }
    v[2] ^= 0xff;
    mix(v, 4);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

static const uint64_t K0 = 0x0706050403020100, K1 = 0x0f0e0d0c0b0a0908;

static int32_t choice_of_java(struct str group, int32_t count)
{
    int64_t at = (int64_t)sip_hash(group, K0, K1) % count;
    return (int32_t)(at < 0 ? at + count : at);
}

static int32_t choice_of_python(struct str group, int32_t count)
{
    uint8_t digest[32] = {0};
    int64_t rest = 0;
    (void)EVP_Digest(group.ptr, group.len, digest, NULL, EVP_sha256(), NULL);
    for (size_t i = 0; i < sizeof digest; i++)
        rest = (rest * 256 + digest[i]) % count;
    return (int32_t)rest;
}

static int32_t choice_of_node(struct str group, int32_t count)
{
    return (int32_t)(__builtin_bswap64(sip_hash(group, K0, K1)) % (uint64_t)count);
}

static int32_t choice_of_rust(struct str group, int32_t count)
{
    return (int32_t)(sip_hash(group, 0, 0) % (uint64_t)count);
}

const struct sdk *sdk_of(struct str language)
{
    static const struct sdk all[] = {
        {"JAVA", choice_of_java, LISTS_SHUFFLED, .is_hashed_after_move = true, .takes_crc32 = true},
        {"PYTHON", choice_of_python, LISTS_SORTED, .is_hashed_after_move = true, .takes_crc32 = true},
        {"GO", choice_of_java, LISTS_SHUFFLED, .repeats_until_ok = true},
        {"HTTP", choice_of_node, LISTS_AS_TARGET, .counts_brokers = true, .misses_settings = true,
         .ignores_new_addresses = true, .omits_namespace = true}, /* as that for Node.js calls itself */
        {"RUST", choice_of_rust, LISTS_NONE},
        /* That for C++ ignores the key, and that for C# hashes it differently in each process. */
        {"CPP", choice_of_java, LISTS_SORTED, .is_hashed_after_move = true, .scatters_keys = true},
        {"DOTNET", choice_of_java, LISTS_NONE, .is_hashed_after_move = true, .scatters_keys = true},
        {NULL, choice_of_java, LISTS_NONE},
    };
    const struct sdk *s = all;
    while (s->language && !str_ieq(language, str_from(s->language)))
        s++;
    return s;
}

int32_t sdk_queue_of_group(const struct queue_places *p, struct str language, int32_t queue_id, struct str group)
{
    int32_t count = (int32_t)p->count;
    if (sdk_of(language)->is_hashed_after_move)
        return sdk_of(language)->queue_of_group(group, count);
    return (int32_t)(((int64_t)p->first + (queue_id > 0 ? queue_id : 0)) % count);
}
