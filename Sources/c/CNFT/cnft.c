#include "cnft.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <linux/capability.h>
#include <linux/netfilter/nfnetlink.h>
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

// What the kernel remembers of conversations: linux/netfilter/nfnetlink_conntrack.h.

enum { most_conversations = 16384, tuple_room = 124 };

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

static int is(const struct nlattr *value, const void *wanted, size_t size) {
    return value && value->nla_len == NLA_HDRLEN + size &&
           memcmp((const char *)value + NLA_HDRLEN, wanted, size) == 0;
}

// Notes the callers' side of each conversation with this address; 1 when the list is complete.
static int sift(const char *bytes, size_t size, const uint8_t address[4], uint16_t port,
                char (*tuples)[tuple_room], int *count) {
    const uint8_t datagrams = IPPROTO_UDP;
    const struct nlmsghdr *message = (const struct nlmsghdr *)bytes;
    for (; NLMSG_OK(message, size); message = NLMSG_NEXT(message, size)) {
        if (message->nlmsg_type == NLMSG_DONE || message->nlmsg_type == NLMSG_ERROR) return 1;
        size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
        if (message->nlmsg_len < head || *count == most_conversations) continue;
        const char *parts = (const char *)message + head;
        const struct nlattr *caller = part(parts, message->nlmsg_len - head, CTA_TUPLE_ORIG);
        const struct nlattr *served = part(parts, message->nlmsg_len - head, CTA_TUPLE_REPLY);
        const struct nlattr *way = within(served, CTA_TUPLE_PROTO);
        if (caller && caller->nla_len <= tuple_room && is(within(way, CTA_PROTO_NUM), &datagrams, 1) &&
            is(within(way, CTA_PROTO_SRC_PORT), &port, 2) &&
            is(within(within(served, CTA_TUPLE_IP), CTA_IP_V4_SRC), address, 4))
            memcpy(tuples[(*count)++], caller, caller->nla_len);
    }
    return 0;
}

int cnft_forget(const uint8_t address[4], uint16_t port) {
    int line = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    char(*tuples)[tuple_room] = calloc(most_conversations, tuple_room);
    char *bytes = malloc(1 << 16);
    int count = -1;
    if (line >= 0 && tuples && bytes && ask(line, IPCTNL_MSG_CT_GET, NLM_F_DUMP, NULL) == 0) {
        ssize_t size;
        count = 0;
        while ((size = recv(line, bytes, 1 << 16, 0)) > 0 &&
               !sift(bytes, (size_t)size, address, htons(port), tuples, &count)) {}
        for (int i = 0; i < count; i++)
            ask(line, IPCTNL_MSG_CT_DELETE, 0, (const struct nlattr *)tuples[i]);
    }
    free(bytes);
    free(tuples);
    if (line >= 0) close(line);
    return count;
}
