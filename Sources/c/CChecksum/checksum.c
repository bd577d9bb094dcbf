#include "checksum.h"

#include <string.h>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

static uint32_t table[8][256];

/// Words of one lane at most, and by how many words a sum is moved at most.
enum { LONGEST_LANE = 256, FARTHEST = 2 * LONGEST_LANE + 1 };

/// What a sum is multiplied with to go on past so many words of zeros: x^(64 words - 33) modulo the
/// polynomial. The other 33 are what a multiplication without carries and `crc32` add.
static uint32_t movers[FARTHEST + 1];

static uint64_t load64(const unsigned char *p) {
    uint64_t word;
    memcpy(&word, p, 8);
    return word;
}

static uint32_t portable(uint32_t crc, const unsigned char *p, size_t n) {
    for (; n >= 8; p += 8, n -= 8) {
        uint64_t word = load64(p) ^ crc;
        crc = table[7][word & 0xFF] ^ table[6][(word >> 8) & 0xFF] ^
              table[5][(word >> 16) & 0xFF] ^ table[4][(word >> 24) & 0xFF] ^
              table[3][(word >> 32) & 0xFF] ^ table[2][(word >> 40) & 0xFF] ^
              table[1][(word >> 48) & 0xFF] ^ table[0][word >> 56];
    }
    for (; n > 0; p++, n--)
        crc = (crc >> 8) ^ table[0][(crc ^ *p) & 0xFF];
    return crc;
}

__attribute__((constructor)) static void fill_table(void) {
    for (uint32_t n = 0; n < 256; n++) {
        uint32_t crc = n;
        for (int bit = 0; bit < 8; bit++)
            crc = crc & 1 ? (crc >> 1) ^ 0x82F63B78u : crc >> 1;
        table[0][n] = crc;
    }
    for (uint32_t n = 0; n < 256; n++)
        for (int k = 1; k < 8; k++)
            table[k][n] = (table[k - 1][n] >> 8) ^ table[0][table[k - 1][n] & 0xFF];
    static const unsigned char zeros[8];
    movers[1] = 1;
    for (int words = 1; words < FARTHEST; words++)
        movers[words + 1] = portable(movers[words], zeros, 8);
}

#if defined(__x86_64__)
/// As `crc` followed by so many words of zeros, but for a last step of `crc32`.
__attribute__((target("sse4.2,pclmul"))) static uint64_t moved(uint64_t crc, size_t words) {
    return (uint64_t)_mm_cvtsi128_si64(_mm_clmulepi64_si128(
        _mm_cvtsi64_si128((long long)crc), _mm_cvtsi64_si128(movers[words]), 0));
}

/// An instruction takes one cycle to begin and three to end, so three parts of the bytes are summed side
/// by side and the sums put together (Gopal et al., "Fast CRC Computation for iSCSI Polynomial", 2011).
__attribute__((target("sse4.2,pclmul"))) static uint32_t hardware(uint32_t crc,
                                                                  const unsigned char *p, size_t n) {
    uint64_t wide = crc;
    while (n >= 80) {
        size_t words = (n - 8) / 24;
        if (words > LONGEST_LANE)
            words = LONGEST_LANE;
        uint64_t second = 0, third = 0;
        for (size_t word = 0; word < words; word++, p += 8) {
            wide = __builtin_ia32_crc32di(wide, load64(p));
            second = __builtin_ia32_crc32di(second, load64(p + 8 * words));
            third = __builtin_ia32_crc32di(third, load64(p + 16 * words));
        }
        p += 16 * words;
        uint64_t both = moved(wide, 2 * words + 1) ^ moved(second, words + 1);
        wide = __builtin_ia32_crc32di(third, load64(p) ^ both);
        p += 8;
        n -= 24 * words + 8;
    }
    for (; n >= 8; p += 8, n -= 8)
        wide = __builtin_ia32_crc32di(wide, load64(p));
    crc = (uint32_t)wide;
    if (n >= 4) {
        uint32_t half;
        memcpy(&half, p, 4);
        crc = __builtin_ia32_crc32si(crc, half);
        p += 4;
        n -= 4;
    }
    for (; n > 0; p++, n--)
        crc = __builtin_ia32_crc32qi(crc, *p);
    return crc;
}
#endif

uint32_t martlet_crc32c(uint32_t seed, const void *bytes, size_t length) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("pclmul"))
        return ~hardware(~seed, bytes, length);
#endif
    return ~portable(~seed, bytes, length);
}

uint32_t martlet_crc32c_both(const void *first, size_t first_length, const void *second,
                             size_t second_length) {
    return martlet_crc32c(martlet_crc32c(0, first, first_length), second, second_length);
}

static uint64_t mix(uint64_t a, uint64_t b) {
    __uint128_t product = (__uint128_t)(a ^ 0x9E3779B97F4A7C15u) * (b ^ 0xD1B54A32D192ED03u);
    return (uint64_t)product ^ (uint64_t)(product >> 64);
}

/// Fewer than eight bytes, zeros behind them.
static uint64_t load_short(const unsigned char *p, size_t n) {
    uint64_t word = 0;
    while (n > 0)
        word = word << 8 | p[--n];
    return word;
}

uint64_t martlet_hash64(uint64_t seed, const void *bytes, size_t length) {
    const unsigned char *p = bytes;
    uint64_t hash = mix(seed, length);
    size_t left = length;
    for (; left >= 16; p += 16, left -= 16)
        hash = mix(hash ^ load64(p), load64(p + 8));
    uint64_t low = left >= 8 ? load64(p) : load_short(p, left);
    uint64_t high = left > 8 ? load64(p + left - 8) >> 8 * (16 - left) : 0;
    hash = mix(hash ^ low, high);
    return mix(hash, length);
}

int martlet_compare(const void *left, const void *right, size_t length) {
    return memcmp(left, right, length);
}
