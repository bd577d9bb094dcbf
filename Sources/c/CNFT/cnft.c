#include "cnft.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <linux/capability.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netlink.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

// As libnftables(3) declares them.
struct nft_ctx;
struct cnft {
    void *library;
    struct nft_ctx *context;
    struct nft_ctx *(*make)(uint32_t flags);
    int (*keep_errors)(struct nft_ctx *context);
    int (*run)(struct nft_ctx *context, const char *buffer);
    const char *(*errors)(struct nft_ctx *context);
    void (*free)(struct nft_ctx *context);
};

int cnft_may(void) {
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};
    return syscall(SYS_capget, &head, sets) == 0 && (sets[0].effective & 1u << CAP_NET_ADMIN) != 0;
}

struct cnft *cnft_open(void) {
    struct cnft *filter = calloc(1, sizeof *filter);
    if (!filter) return NULL;
    filter->library = dlopen("libnftables.so.1", RTLD_NOW | RTLD_LOCAL);
    if (filter->library) {
        *(void **)&filter->make = dlsym(filter->library, "nft_ctx_new");
        *(void **)&filter->keep_errors = dlsym(filter->library, "nft_ctx_buffer_error");
        *(void **)&filter->run = dlsym(filter->library, "nft_run_cmd_from_buffer");
        *(void **)&filter->errors = dlsym(filter->library, "nft_ctx_get_error_buffer");
        *(void **)&filter->free = dlsym(filter->library, "nft_ctx_free");
    }
    if (filter->make && filter->keep_errors && filter->run && filter->errors && filter->free)
        filter->context = filter->make(0);
    if (filter->context && filter->keep_errors(filter->context) == 0) return filter;
    cnft_close(filter);
    return NULL;
}

int cnft_run(struct cnft *filter, const char *commands) {
    return filter->run(filter->context, commands) == 0 ? 0 : -1;
}

const char *cnft_complaint(struct cnft *filter) { return filter->errors(filter->context); }

void cnft_close(struct cnft *filter) {
    if (filter->context) filter->free(filter->context);
    if (filter->library) dlclose(filter->library);
    free(filter);
}

// Connection tracking: linux/netfilter/nfnetlink_conntrack.h.

enum { dump_room = 1 << 16, tuple_room = 124 };

struct question {
    struct nlmsghdr head;
    struct nfgenmsg family;
    char tuple[tuple_room];
};

static int ask(int line, uint16_t type, uint16_t flags, const struct nlattr *tuple) {
    struct question question = {
        .head = {.nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | type, .nlmsg_flags = NLM_F_REQUEST | flags},
        .family = {.nfgen_family = AF_INET, .version = NFNETLINK_V0}};
    size_t size = tuple ? NLA_ALIGN(tuple->nla_len) : 0;
    if (size > sizeof question.tuple) return -1;
    if (tuple) memcpy(question.tuple, tuple, tuple->nla_len);
    question.head.nlmsg_len = (uint32_t)(offsetof(struct question, tuple) + size);
    return send(line, &question, question.head.nlmsg_len, 0) < 0 ? -1 : 0;
}

// The part of this type among those in `size` bytes.
static const struct nlattr *part(const void *start, size_t size, int type) {
    const char *place = start;
    while (size >= NLA_HDRLEN) {
        const struct nlattr *found = (const struct nlattr *)place;
        size_t step = NLA_ALIGN(found->nla_len);
        if (found->nla_len < NLA_HDRLEN || found->nla_len > size) return NULL;
        if ((found->nla_type & NLA_TYPE_MASK) == type) return found;
        if (step >= size) return NULL;
        place += step;
        size -= step;
    }
    return NULL;
}

static const struct nlattr *within(const struct nlattr *whole, int type) {
    return whole ? part((const char *)whole + NLA_HDRLEN, whole->nla_len - NLA_HDRLEN, type) : NULL;
}

static bool copy(const struct nlattr *attribute, void *value, size_t size) {
    if (!attribute || attribute->nla_len != NLA_HDRLEN + size) return false;
    memcpy(value, (const char *)attribute + NLA_HDRLEN, size);
    return true;
}

// Returns the tuple that identifies the entry, or NULL if that is no flow.
static const struct nlattr *read_flow(const struct nlmsghdr *message, struct cnft_flow *flow) {
    size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
    if (message->nlmsg_len < head) return NULL;
    const char *parts = (const char *)message + head;
    const struct nlattr *original = part(parts, message->nlmsg_len - head, CTA_TUPLE_ORIG);
    const struct nlattr *reply = part(parts, message->nlmsg_len - head, CTA_TUPLE_REPLY);
    uint8_t protocol;
    uint32_t status;
    struct cnft_flow raw;
    if (!copy(within(within(original, CTA_TUPLE_PROTO), CTA_PROTO_NUM), &protocol, 1) ||
        !copy(part(parts, message->nlmsg_len - head, CTA_STATUS), &status, 4) ||
        !(protocol == IPPROTO_UDP || protocol == IPPROTO_TCP) ||
        !copy(within(within(original, CTA_TUPLE_IP), CTA_IP_V4_DST), &raw.destination, 4) ||
        !copy(within(within(original, CTA_TUPLE_PROTO), CTA_PROTO_DST_PORT), &raw.destination_port, 2) ||
        !copy(within(within(reply, CTA_TUPLE_IP), CTA_IP_V4_SRC), &raw.target, 4) ||
        !copy(within(within(reply, CTA_TUPLE_PROTO), CTA_PROTO_SRC_PORT), &raw.target_port, 2))
        return NULL;
    *flow = (struct cnft_flow){
        ntohl(raw.destination), ntohl(raw.target), ntohs(raw.destination_port), ntohs(raw.target_port),
        protocol == IPPROTO_TCP && ntohl(status) & IPS_SEEN_REPLY};
    return original;
}

// Deletions have a socket of their own, so that their errors do not end the dump.
static int sweep(int dump, int deletions, char *bytes, bool (*is_stale)(struct cnft_flow, const void *),
                 const void *context) {
    int count = 0;
    for (ssize_t size; (size = recv(dump, bytes, dump_room, 0)) > 0;) {
        const struct nlmsghdr *message = (const struct nlmsghdr *)bytes;
        for (; NLMSG_OK(message, size); message = NLMSG_NEXT(message, size)) {
            if (message->nlmsg_type == NLMSG_DONE) return count;
            if (message->nlmsg_type == NLMSG_ERROR) return -1;
            struct cnft_flow flow;
            const struct nlattr *tuple = read_flow(message, &flow);
            if (tuple && is_stale(flow, context) && ask(deletions, IPCTNL_MSG_CT_DELETE, 0, tuple) == 0) count++;
        }
    }
    return -1;
}

int cnft_forget(bool (*is_stale)(struct cnft_flow flow, const void *context), const void *context) {
    int dump = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    int deletions = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    char *bytes = malloc(dump_room);
    int count = -1;
    if (dump >= 0 && deletions >= 0 && bytes && ask(dump, IPCTNL_MSG_CT_GET, NLM_F_DUMP, NULL) == 0)
        count = sweep(dump, deletions, bytes, is_stale, context);
    free(bytes);
    if (deletions >= 0) close(deletions);
    if (dump >= 0) close(dump);
    return count;
}
