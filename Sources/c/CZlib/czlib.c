#include "czlib.h"

#include <string.h>
#define ZLIB_CONST
#include <zlib.h>

static int64_t drain(z_stream *stream, uint8_t *out, size_t limit) {
    uint8_t block[16384];
    for (size_t total = 0;;) {
        stream->next_out = block;
        stream->avail_out = sizeof block;
        int status = inflate(stream, Z_NO_FLUSH);
        if (status != Z_OK && status != Z_STREAM_END) return CZLIB_INVALID;
        size_t count = sizeof block - stream->avail_out;
        if (count > limit - total) return CZLIB_TOO_LARGE;
        if (out != NULL) memcpy(out + total, block, count);
        total += count;
        if (status != Z_STREAM_END) continue;
        if (stream->avail_in == 0) return (int64_t)total;
        inflateReset(stream);
    }
}

int64_t czlib_gunzip(const uint8_t *in, uint32_t count, uint8_t *out, size_t limit) {
    z_stream stream = {.next_in = in, .avail_in = count};
    // 16 selects the gzip wrapper.
    if (inflateInit2(&stream, 16 + MAX_WBITS) != Z_OK) return CZLIB_INVALID;
    int64_t result = drain(&stream, out, limit);
    inflateEnd(&stream);
    return result;
}
