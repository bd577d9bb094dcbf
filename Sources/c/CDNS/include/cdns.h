// Wrappers for the C library's DNS message parser and writer, <arpa/nameser.h>.
#ifndef CDNS_H
#define CDNS_H

#include <arpa/nameser.h>
#include <stddef.h>
#include <stdint.h>

// A question or a record. Its name is in the wire's own form, uncompressed.
struct cdns_record {
    uint16_t type, class, count;
    uint32_t ttl;
    const uint8_t *data;
    uint8_t name[NS_MAXCDNAME];
};

int cdns_count(const ns_msg *message, ns_sect section);

// 0, or -1 when the message has no such record, or a broken one.
int cdns_read_record(ns_msg *message, ns_sect section, int index, struct cdns_record *record);

// The length of the name at `start`, whose uncompressed form goes to `name`; -1 when it is broken.
int cdns_name(const ns_msg *message, const uint8_t *start, uint8_t name[NS_MAXCDNAME]);

// Queries the name servers of resolv.conf, and blocks. The length of the response, or -1.
int cdns_search(const char *name, uint16_t type, uint8_t *answer, int limit);

// A message that is being written: names are shortened to where they stood before.
struct cdns_pen {
    uint8_t *base;
    size_t count, limit;
    const uint8_t *names[32];
};

void cdns_begin(struct cdns_pen *pen, uint8_t *base, size_t limit);
// Each is 0, or -1 when there is no room.
int cdns_put(struct cdns_pen *pen, const uint8_t *bytes, size_t count);
int cdns_put_name(struct cdns_pen *pen, const uint8_t *name, int is_shortened);
// Forgets all that was written from `count` on.
void cdns_take_back(struct cdns_pen *pen, size_t count);

#endif
