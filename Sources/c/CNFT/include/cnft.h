// Runs nft(8) commands through libnftables(3). The library is loaded on first use, so it is needed
// only where the packet filter is used.
#ifndef CNFT_H
#define CNFT_H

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

// The kernel forgets whose datagrams it sends to this address (four bytes) and port. Their number, or -1.
int cnft_forget(const uint8_t address[4], uint16_t port);

#endif
