// Zstandard, the compression of release bundles.
#include <zstd.h>
