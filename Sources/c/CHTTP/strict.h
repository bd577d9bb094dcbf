// Requires CRLF line endings, as later versions of llhttp always do.
#define LLHTTP_STRICT_MODE 1
