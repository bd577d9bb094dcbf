/* The only program of the compatibility tests' image: it answers "GET /PATH" on port 8080 with that file. */
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/wait.h>

#include "system_call.h"

static void answer(long client) {
    static const char head[] = "HTTP/1.0 200 OK\r\n\r\n";
    static char request[4096];
    if (call(SYS_read, client, (long)request, sizeof request - 1, 0) <= 0) return;
    char *path = request + sizeof "GET", *end = path;
    while (*end > ' ') end++;
    *end = 0;
    long file = call(SYS_open, (long)path, O_RDONLY, 0, 0);
    if (file < 0) return;
    call(SYS_write, client, (long)head, sizeof head - 1, 0);
    call(SYS_sendfile, client, file, 0, 1 << 20);
}

void _start(void) {
    static const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = __builtin_bswap16(8080)};
    long listener = call(SYS_socket, AF_INET, SOCK_STREAM, 0, 0);
    call(SYS_bind, listener, (long)&address, sizeof address, 0);
    call(SYS_listen, listener, 64, 0, 0);
    for (long client; (client = call(SYS_accept, listener, 0, 0, 0)) >= 0;) {
        if (call(SYS_fork, 0, 0, 0, 0) == 0) {
            answer(client);
            call(SYS_exit, 0, 0, 0, 0);
        }
        call(SYS_close, client, 0, 0, 0);
        while (call(SYS_wait4, -1, 0, WNOHANG, 0) > 0) {}
    }
    call(SYS_exit, 1, 0, 0, 0);
}
