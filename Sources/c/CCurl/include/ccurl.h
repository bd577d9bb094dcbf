// Wrappers for libcurl's variadic functions, which Swift cannot call. All sockets of one client are
// in one epoll descriptor, so the event loop polls only that.
//
// The first `ccurl_open` loads the library, because with its dependencies it takes 4 MB and few
// machines need it.
#ifndef CCURL_H
#define CCURL_H

#include <curl/curl.h>
#include <stdbool.h>
#include <sys/epoll.h>

// `wake` hears how many milliseconds may pass until `ccurl_run`, or -1 for none. NULL without libcurl.
CURLM *ccurl_open(int epoll, int (*wake)(CURLM *, long, void *), void *context, long connections);
void ccurl_close(CURLM *multi);

// A GET without redirects, proxies or a name to check: it asks whether somebody answers there.
CURL *ccurl_get(const char *url, const char *agent, long milliseconds,
                size_t (*take)(char *, size_t, size_t, void *), void *context);
int ccurl_begin(CURLM *multi, CURL *easy);
void ccurl_end(CURLM *multi, CURL *easy);

// Does what can be done: what is ready, or, without anything, what was waited for.
void ccurl_run(CURLM *multi, int epoll);

// The next request that has ended, or NULL; its context, its code and the status that was answered.
CURL *ccurl_next(CURLM *multi, void **context, CURLcode *code, long *status);
const char *ccurl_words(CURLcode code);

// A handle for blocking requests that verifies TLS and keeps its connection. A request fails after
// `seconds` without progress. NULL without libcurl.
CURL *ccurl_session(const char *agent, long seconds);
void ccurl_session_close(CURL *easy);

// Sets one of the CURLOPT_*_BLOB options. With CURLOPT_CAINFO_BLOB, only those CAs are trusted.
void ccurl_session_pem(CURL *easy, CURLoption option, const void *pem, size_t size);

// Makes a session follow redirects and fail on an HTTP error. `ca_file` may be empty.
// `seconds` limits the whole request; 0 for no limit.
void ccurl_session_download(CURL *easy, const char *ca_file, bool is_https, long offset,
                            long seconds);

// Makes a session use `proxy` for all hosts but `exceptions`. For an empty string the environment applies.
void ccurl_session_proxy(CURL *easy, const char *proxy, const char *exceptions);

// Replaces GET and POST in the following requests; empty restores them.
void ccurl_session_method(CURL *easy, const char *method);

// A POST of `body`, or a GET if that is empty. `header` has one header a line, and may be empty.
// `error` has CURL_ERROR_SIZE bytes.
CURLcode ccurl_session_perform(CURL *easy, const char *url, const char *body, const char *header,
                               size_t (*take)(char *, size_t, size_t, void *), void *context,
                               long *status, void *error);

// A PUT of the next `size` bytes of `file`, and otherwise like `ccurl_session_perform`.
CURLcode ccurl_session_upload(CURL *easy, const char *url, int file, long size, const char *header,
                              size_t (*take)(char *, size_t, size_t, void *), void *context,
                              long *status, void *error);

// The status of the response whose body is being received.
long ccurl_session_status(CURL *easy);

#endif
