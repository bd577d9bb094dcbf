// With LD_PRELOAD, each step of a TLS handshake holds up its thread for a quarter of a second while the file
// /run/slow-handshakes exists. That is a slow processor which costs this host nothing, and is the same on every host.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unistd.h>

int SSL_do_handshake(void *session) {
    int (*real)(void *) = (int (*)(void *))dlsym(RTLD_NEXT, "SSL_do_handshake");
    if (access("/run/slow-handshakes", F_OK) == 0) usleep(250000);
    return real(session);
}
