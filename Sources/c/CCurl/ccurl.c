#define CURL_DISABLE_TYPECHECK
#include "ccurl.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CALLS(X)                                                                                   \
    X(global_init) X(easy_init) X(easy_setopt) X(easy_getinfo) X(easy_cleanup) X(easy_strerror)    \
    X(multi_init) X(multi_setopt) X(multi_add_handle) X(multi_remove_handle) X(multi_cleanup)      \
    X(multi_socket_action) X(multi_info_read) X(easy_perform) X(slist_append) X(slist_free_all)

#define DECLARE(name) __typeof__(&curl_##name) name;
static struct { CALLS(DECLARE) } curl;

static bool is_ready;

static void load(void) {
    void *library = dlopen("libcurl.so.4", RTLD_NOW);
    if (!library) return;
#define FIND(name)                                                                                 \
    curl.name = (__typeof__(&curl_##name))dlsym(library, "curl_" #name);                           \
    if (!curl.name) return;
    CALLS(FIND)
    is_ready = curl.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

// Loads and initializes libcurl on the first call, from whichever thread makes it.
static bool prepare(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return is_ready;
}

// The libcurl of a kit runs on systems that keep their CAs elsewhere than Debian does.
static CURL *new_transfer(void) {
    static const char *const bundles[] = {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
                                          "/etc/ssl/cert.pem"};
    CURL *easy = curl.easy_init();
    if (!easy || access("/etc/ssl/certs/ca-certificates.crt", F_OK) == 0) return easy;
    for (size_t i = 0; i < sizeof bundles / sizeof bundles[0]; i++) {
        if (access(bundles[i], R_OK) == 0) curl.easy_setopt(easy, CURLOPT_CAINFO, bundles[i]);
    }
    return easy;
}

static int ccurl_watch(CURL *easy, curl_socket_t socket, int what, void *epoll, void *known) {
    (void)easy;
    (void)known;
    struct epoll_event event = {0};
    event.data.fd = socket;
    if (what & CURL_POLL_IN) event.events |= EPOLLIN;
    if (what & CURL_POLL_OUT) event.events |= EPOLLOUT;
    int descriptor = (int)(long)epoll;
    if (what == CURL_POLL_REMOVE)
        epoll_ctl(descriptor, EPOLL_CTL_DEL, socket, &event);
    else if (epoll_ctl(descriptor, EPOLL_CTL_MOD, socket, &event) != 0)
        epoll_ctl(descriptor, EPOLL_CTL_ADD, socket, &event);
    return 0;
}

CURLM *ccurl_open(int epoll, int (*wake)(CURLM *, long, void *), void *context,
                  long connections) {
    if (!prepare()) return NULL;
    CURLM *multi = curl.multi_init();
    if (!multi) return NULL;
    curl.multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, ccurl_watch);
    curl.multi_setopt(multi, CURLMOPT_SOCKETDATA, (void *)(long)epoll);
    curl.multi_setopt(multi, CURLMOPT_TIMERFUNCTION, wake);
    curl.multi_setopt(multi, CURLMOPT_TIMERDATA, context);
    curl.multi_setopt(multi, CURLMOPT_MAX_TOTAL_CONNECTIONS, connections);
    return multi;
}

CURL *ccurl_get(const char *url, const char *agent, long milliseconds,
          size_t (*take)(char *, size_t, size_t, void *), void *context) {
    CURL *easy = new_transfer();
    if (!easy) return NULL;
    curl.easy_setopt(easy, CURLOPT_URL, url);
    curl.easy_setopt(easy, CURLOPT_USERAGENT, agent);
    curl.easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl.easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl.easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl.easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    curl.easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl.easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl.easy_setopt(easy, CURLOPT_TIMEOUT_MS, milliseconds);
    curl.easy_setopt(easy, CURLOPT_WRITEFUNCTION, take);
    curl.easy_setopt(easy, CURLOPT_WRITEDATA, context);
    curl.easy_setopt(easy, CURLOPT_PRIVATE, context);
    return easy;
}

void ccurl_run(CURLM *multi, int epoll) {
    struct epoll_event events[64];
    int running = 0, count = epoll_wait(epoll, events, 64, 0);
    for (int i = 0; i < count; i++) {
        int what = 0;
        if (events[i].events & (EPOLLIN | EPOLLHUP)) what |= CURL_CSELECT_IN;
        if (events[i].events & EPOLLOUT) what |= CURL_CSELECT_OUT;
        if (events[i].events & EPOLLERR) what |= CURL_CSELECT_ERR;
        curl.multi_socket_action(multi, events[i].data.fd, what, &running);
    }
    if (count <= 0) curl.multi_socket_action(multi, CURL_SOCKET_TIMEOUT, 0, &running);
}

CURL *ccurl_next(CURLM *multi, void **context, CURLcode *code, long *status) {
    int rest;
    CURLMsg *message = curl.multi_info_read(multi, &rest);
    if (!message || message->msg != CURLMSG_DONE) return NULL;
    CURL *easy = message->easy_handle;
    *code = message->data.result;
    curl.easy_getinfo(easy, CURLINFO_PRIVATE, context);
    curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, status);
    return easy;
}

void ccurl_close(CURLM *multi) { curl.multi_cleanup(multi); }

int ccurl_begin(CURLM *multi, CURL *easy) { return curl.multi_add_handle(multi, easy) == CURLM_OK; }

void ccurl_end(CURLM *multi, CURL *easy) {
    curl.multi_remove_handle(multi, easy);
    curl.easy_cleanup(easy);
}

const char *ccurl_words(CURLcode code) { return curl.easy_strerror(code); }

CURL *ccurl_session(const char *agent, long seconds) {
    if (!prepare()) return NULL;
    CURL *easy = new_transfer();
    if (!easy) return NULL;
    curl.easy_setopt(easy, CURLOPT_USERAGENT, agent);
    curl.easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl.easy_setopt(easy, CURLOPT_NOPROXY, "*");
    curl.easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl.easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl.easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 1L);
    curl.easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 2L);
    curl.easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, seconds);
    curl.easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl.easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, seconds);
    return easy;
}

void ccurl_session_close(CURL *easy) {
    if (easy) curl.easy_cleanup(easy);
}

void ccurl_session_pem(CURL *easy, CURLoption option, const void *pem, size_t size) {
    struct curl_blob blob = {(void *)pem, size, CURL_BLOB_COPY};
    curl.easy_setopt(easy, option, &blob);
    if (option != CURLOPT_CAINFO_BLOB) return;
    curl.easy_setopt(easy, CURLOPT_CAINFO, NULL);
    curl.easy_setopt(easy, CURLOPT_CAPATH, NULL);
}

void ccurl_session_download(CURL *easy, const char *ca_file, bool is_https, long offset,
                            long seconds) {
    curl.easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https,file");
    curl.easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L);
    curl.easy_setopt(easy, CURLOPT_MAXREDIRS, 10L);
    curl.easy_setopt(easy, CURLOPT_POSTREDIR, (long)CURL_REDIR_POST_ALL);
    curl.easy_setopt(easy, CURLOPT_REDIR_PROTOCOLS_STR, is_https ? "https" : "http,https");
    curl.easy_setopt(easy, CURLOPT_FAILONERROR, 1L);
    curl.easy_setopt(easy, CURLOPT_RESUME_FROM_LARGE, (curl_off_t)offset);
    curl.easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, 100L);
    curl.easy_setopt(easy, CURLOPT_TIMEOUT, seconds);
    if (!*ca_file) return;
    curl.easy_setopt(easy, CURLOPT_CAINFO, ca_file);
    curl.easy_setopt(easy, CURLOPT_CAPATH, NULL);
}

void ccurl_session_proxy(CURL *easy, const char *proxy, const char *exceptions) {
    curl.easy_setopt(easy, CURLOPT_PROXY, *proxy ? proxy : NULL);
    curl.easy_setopt(easy, CURLOPT_NOPROXY, *exceptions ? exceptions : NULL);
}

void ccurl_session_method(CURL *easy, const char *method) {
    curl.easy_setopt(easy, CURLOPT_CUSTOMREQUEST, *method ? method : NULL);
}

static CURLcode perform(CURL *easy, const char *url, const char *header,
                        size_t (*take)(char *, size_t, size_t, void *), void *context, long *status,
                        void *error) {
    struct curl_slist *headers = NULL;
    char *lines = strdup(header), *rest = lines;
    if (!lines) return CURLE_OUT_OF_MEMORY;
    for (char *line; (line = strsep(&rest, "\n"));)
        if (*line) headers = curl.slist_append(headers, line);
    free(lines);
    curl.easy_setopt(easy, CURLOPT_URL, url);
    curl.easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    curl.easy_setopt(easy, CURLOPT_WRITEFUNCTION, take);
    curl.easy_setopt(easy, CURLOPT_WRITEDATA, context);
    curl.easy_setopt(easy, CURLOPT_ERRORBUFFER, error);
    CURLcode code = curl.easy_perform(easy);
    curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, status);
    curl.easy_setopt(easy, CURLOPT_ERRORBUFFER, NULL);
    curl.easy_setopt(easy, CURLOPT_HTTPHEADER, NULL);
    curl.slist_free_all(headers);
    return code;
}

CURLcode ccurl_session_perform(CURL *easy, const char *url, const char *body, const char *header,
                               size_t (*take)(char *, size_t, size_t, void *), void *context,
                               long *status, void *error) {
    if (*body)
        curl.easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, body);
    else
        curl.easy_setopt(easy, CURLOPT_HTTPGET, 1L);
    return perform(easy, url, header, take, context, status, error);
}

static size_t read_upload(char *bytes, size_t size, size_t count, void *file) {
    ssize_t done = read((int)(long)file, bytes, size * count);
    return done < 0 ? CURL_READFUNC_ABORT : (size_t)done;
}

// libcurl rewinds when it repeats a request on a new connection.
static int seek_upload(void *file, curl_off_t offset, int origin) {
    return lseek((int)(long)file, offset, origin) < 0 ? CURL_SEEKFUNC_FAIL : CURL_SEEKFUNC_OK;
}

CURLcode ccurl_session_upload(CURL *easy, const char *url, int file, long size, const char *header,
                              size_t (*take)(char *, size_t, size_t, void *), void *context,
                              long *status, void *error) {
    curl.easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl.easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)size);
    curl.easy_setopt(easy, CURLOPT_READFUNCTION, read_upload);
    curl.easy_setopt(easy, CURLOPT_READDATA, (void *)(long)file);
    curl.easy_setopt(easy, CURLOPT_SEEKFUNCTION, seek_upload);
    curl.easy_setopt(easy, CURLOPT_SEEKDATA, (void *)(long)file);
    CURLcode code = perform(easy, url, header, take, context, status, error);
    curl.easy_setopt(easy, CURLOPT_UPLOAD, 0L);
    return code;
}

long ccurl_session_status(CURL *easy) {
    long status = 0;
    curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    return status;
}
