// libuv, and the batched datagram calls that Swift cannot import.
#ifndef CUV_SHIM_H
#define CUV_SHIM_H

#include <uv.h>

// Many datagrams with one call: <sys/socket.h> keeps these for those who define _GNU_SOURCE.
struct cuv_datagram {
    struct msghdr header;
    unsigned int count;
};
int cuv_receive(int socket, struct cuv_datagram *datagrams, unsigned int count, int flags,
                struct timespec *limit) __asm__("recvmmsg");
int cuv_send(int socket, struct cuv_datagram *datagrams, unsigned int count,
             int flags) __asm__("sendmmsg");

#endif
