// zlib's inflate as one call; its own interface consists of macros.
#ifndef CZLIB_H
#define CZLIB_H

#include <stddef.h>
#include <stdint.h>

enum { CZLIB_INVALID = -1, CZLIB_TOO_LARGE = -2 };

// Decompresses one or more gzip members. Returns the size of the result, or one of the codes above.
// With `out` NULL the data is only checked and measured; otherwise `out` has room for `limit` bytes.
int64_t czlib_gunzip(const uint8_t *in, uint32_t count, uint8_t *out, size_t limit);

#endif
