// Runs nft(8) commands through libnftables(3). The library is loaded on first use, so it is needed
// only where the packet filter is used.
#ifndef CNFT_H
#define CNFT_H

#include <stdbool.h>
#include <stdint.h>

struct cnft;

// Whether this process may speak with the filter: it takes CAP_NET_ADMIN.
int cnft_may(void);

// NULL when the library is not here.
struct cnft *cnft_open(void);
// All of the commands or none of them: 0, or -1 and `cnft_complaint` says why.
int cnft_run(struct cnft *filter, const char *commands);
const char *cnft_complaint(struct cnft *filter);
void cnft_close(struct cnft *filter);

// A tracked UDP or TCP flow over IPv4, in host byte order: where its sender sends, and where the kernel delivers.
struct cnft_flow {
    uint32_t destination, target;
    uint16_t destination_port, target_port;
    // It is a TCP connection that has had an answer.
    bool is_established;
};

// Deletes the flows that `is_stale` chooses. Returns their number, or -1.
int cnft_forget(bool (*is_stale)(struct cnft_flow flow, const void *context), const void *context);

#endif
