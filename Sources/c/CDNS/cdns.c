#include "cdns.h"

#include <arpa/inet.h>
#include <resolv.h>
#include <string.h>

int cdns_count(const ns_msg *message, ns_sect section) { return ns_msg_count(*message, section); }

int cdns_read_record(ns_msg *message, ns_sect section, int index, struct cdns_record *record) {
    ns_rr found;
    if (ns_parserr(message, section, index, &found) != 0) return -1;
    if (ns_name_pton(found.name, record->name, sizeof record->name) < 0) return -1;
    record->type = found.type;
    record->class = found.rr_class;
    record->ttl = found.ttl;
    record->count = found.rdlength;
    record->data = found.rdata;
    return 0;
}

int cdns_name(const ns_msg *message, const uint8_t *start, uint8_t name[NS_MAXCDNAME]) {
    return ns_name_unpack(ns_msg_base(*message), ns_msg_end(*message), start, name, NS_MAXCDNAME);
}

void cdns_begin(struct cdns_pen *pen, uint8_t *base, size_t limit) {
    memset(pen, 0, sizeof *pen);
    pen->base = base;
    pen->limit = limit;
    pen->names[0] = base;
}

int cdns_put(struct cdns_pen *pen, const uint8_t *bytes, size_t count) {
    if (count > pen->limit - pen->count) return -1;
    if (count > 0) memcpy(pen->base + pen->count, bytes, count);
    pen->count += count;
    return 0;
}

int cdns_put_name(struct cdns_pen *pen, const uint8_t *name, int is_shortened) {
    const uint8_t **names = is_shortened ? pen->names : NULL;
    const uint8_t **end = is_shortened ? pen->names + 32 : NULL;
    int count = ns_name_pack(name, pen->base + pen->count, (int)(pen->limit - pen->count), names, end);
    if (count < 0) return -1;
    pen->count += (size_t)count;
    return 0;
}

void cdns_take_back(struct cdns_pen *pen, size_t count) {
    ns_name_rollback(pen->base + count, pen->names, pen->names + 32);
    pen->count = count;
}

int cdns_search(const char *name, uint16_t type, uint8_t *answer, int limit) {
    return res_search(name, ns_c_in, type, answer, limit);
}
