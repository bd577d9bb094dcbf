// CRC-32C, a portable 64-bit hash, and small memory primitives.
#ifndef MARTLET_CHECKSUM_H
#define MARTLET_CHECKSUM_H
#include <stddef.h>
#include <stdint.h>

/// CRC-32C (Castagnoli) of `length` bytes, going on from `seed` (0 to begin).
uint32_t martlet_crc32c(uint32_t seed, const void *bytes, size_t length);

/// The same of two runs of bytes, one behind the other.
uint32_t martlet_crc32c_both(const void *first, size_t first_length, const void *second,
                             size_t second_length);

/// A 64-bit hash for tables and digests; equal on every machine and in every run.
uint64_t martlet_hash64(uint64_t seed, const void *bytes, size_t length);

/// memcmp, which Swift has no name for outside the C library.
int martlet_compare(const void *left, const void *right, size_t length);

/// Asks for memory that will soon be read, and does not wait for it: each line of the cache that has some of it.
static inline void martlet_prefetch(const void *bytes, size_t length) {
    const uintptr_t line = 64, start = (uintptr_t)bytes;
    for (uintptr_t at = start - start % line; at < start + length; at += line) __builtin_prefetch((const void *)at);
}

#endif
