#define _GNU_SOURCE
#include "linux.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <link.h>
#include <sys/vfs.h>
#include <malloc.h>
#include <sched.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { most_events = 64, most_descriptors = 16 };

static int64_t told(int64_t result) { return result < 0 ? -errno : result; }

int martlet_epoll(void) { return (int)told(epoll_create1(EPOLL_CLOEXEC)); }

int martlet_epoll_add(int epoll, int descriptor, uint64_t token) {
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                                .data.u64 = token};
    return (int)told(epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event));
}

int martlet_epoll_take(int epoll, martlet_event *events, int count) {
    struct epoll_event found[most_events];
    int taken = epoll_wait(epoll, found, count < most_events ? count : most_events, 0);
    for (int i = 0; i < taken; i++) {
        uint32_t broken = found[i].events & (EPOLLERR | EPOLLHUP);
        events[i].token = found[i].data.u64;
        events[i].is_readable = (found[i].events & (EPOLLIN | EPOLLRDHUP)) || broken;
        events[i].is_writable = (found[i].events & EPOLLOUT) || broken;
        events[i].has_ended = (found[i].events & EPOLLRDHUP) || broken;
    }
    return (int)told(taken);
}

int martlet_pipe(int ends[2], int size) {
    if (pipe2(ends, O_NONBLOCK | O_CLOEXEC) != 0) return -errno;
    // A smaller one serves as well.
    (void)fcntl(ends[1], F_SETPIPE_SZ, size);
    return 0;
}

int64_t martlet_splice(int from, int to, size_t count) {
    return told(splice(from, NULL, to, NULL, count, SPLICE_F_MOVE | SPLICE_F_NONBLOCK));
}

int64_t martlet_hand_over(int socket, const void *bytes, size_t count, const int *descriptors,
                          int descriptor_count) {
    if (descriptor_count < 0 || descriptor_count > most_descriptors) return -EINVAL;
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(sizeof(int) * most_descriptors)];
    } control = {0};
    size_t size = sizeof(int) * (size_t)descriptor_count;
    struct iovec part = {.iov_base = (void *)bytes, .iov_len = count};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    if (descriptor_count > 0) {
        message.msg_control = control.room;
        message.msg_controllen = CMSG_SPACE(size);
        control.head.cmsg_level = SOL_SOCKET;
        control.head.cmsg_type = SCM_RIGHTS;
        control.head.cmsg_len = CMSG_LEN(size);
        memcpy(CMSG_DATA(&control.head), descriptors, size);
    }
    return told(sendmsg(socket, &message, MSG_NOSIGNAL));
}

int64_t martlet_take_over(int socket, void *bytes, size_t count, int *descriptors, int *room) {
    union {
        struct cmsghdr head;
        char room[CMSG_SPACE(sizeof(int) * most_descriptors)];
    } control = {0};
    struct iovec part = {.iov_base = bytes, .iov_len = count};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1,
                             .msg_control = control.room, .msg_controllen = sizeof control.room};
    int most = *room;
    *room = 0;
    ssize_t taken = recvmsg(socket, &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
    if (taken < 0) return -errno;
    for (struct cmsghdr *head = CMSG_FIRSTHDR(&message); head; head = CMSG_NXTHDR(&message, head)) {
        if (head->cmsg_level != SOL_SOCKET || head->cmsg_type != SCM_RIGHTS) continue;
        int found = (int)((head->cmsg_len - CMSG_LEN(0)) / sizeof(int));
        for (int i = 0; i < found; i++) {
            int descriptor;
            memcpy(&descriptor, CMSG_DATA(head) + sizeof(int) * (size_t)i, sizeof descriptor);
            if (*room < most) descriptors[(*room)++] = descriptor;
            else close(descriptor);
        }
    }
    return taken;
}

int martlet_enter_network(int descriptor) { return (int)told(setns(descriptor, CLONE_NEWNET)); }

int martlet_network_changes(bool is_for_rules) {
    int descriptor = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC,
                            is_for_rules ? NETLINK_NETFILTER : NETLINK_ROUTE);
    if (descriptor < 0) return -errno;
    struct sockaddr_nl address = {
        .nl_family = AF_NETLINK,
        .nl_groups = is_for_rules ? 1 << (NFNLGRP_NFTABLES - 1)
                                  : RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE |
                                        RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE,
    };
    if (bind(descriptor, (struct sockaddr *)&address, sizeof address) == 0) return descriptor;
    int failure = -errno;
    close(descriptor);
    return failure;
}

int martlet_process(int process) { return (int)told(syscall(SYS_pidfd_open, process, 0)); }

int martlet_join(int descriptor, int kinds) { return (int)told(setns(descriptor, kinds)); }

int martlet_become(uint32_t user, uint32_t group, const uint32_t *groups, size_t count, uint64_t rights,
                   int is_bound) {
    for (unsigned long right = 0; right < 64; right++) {
        // One that this kernel does not know is refused, and is the last.
        if (!(rights >> right & 1) && prctl(PR_CAPBSET_DROP, right, 0, 0, 0) != 0 && errno == EINVAL) break;
    }
    if (setgroups(count, groups) != 0 && errno != EPERM) return -errno;
    if (setresgid(group, group, group) != 0 || setresuid(user, user, user) != 0) return -errno;
    if (is_bound && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -errno;
    return 0;
}

/// sock_diag(7): the kernel goes through its own tables and tells of those at this port alone.
static int64_t count_connections(int socket, int family, uint16_t port, int *is_heard) {
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        .head = {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                 .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        .body = {.sdiag_family = (uint8_t)family, .sdiag_protocol = IPPROTO_TCP,
                 .idiag_states = 1 << TCP_ESTABLISHED | 1 << TCP_CLOSE_WAIT | 1 << TCP_LISTEN,
                 .id = {.idiag_sport = htons(port)}},
    };
    if (send(socket, &request, sizeof request, 0) < 0) return -errno;
    int64_t count = 0;
    for (;;) {
        _Alignas(struct nlmsghdr) char room[16384];
        ssize_t size = recv(socket, room, sizeof room, 0);
        if (size < 0) return -errno;
        for (struct nlmsghdr *head = (struct nlmsghdr *)room; NLMSG_OK(head, size);
             head = NLMSG_NEXT(head, size)) {
            if (head->nlmsg_type == NLMSG_DONE) return count;
            if (head->nlmsg_type == NLMSG_ERROR) {
                return ((struct nlmsgerr *)NLMSG_DATA(head))->error;
            }
            if (((struct inet_diag_msg *)NLMSG_DATA(head))->idiag_state == TCP_LISTEN) {
                *is_heard = 1;
            } else {
                count++;
            }
        }
    }
}

int64_t martlet_connections(uint16_t port, int *is_heard) {
    *is_heard = 0;
    int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (diag < 0) return -errno;
    int64_t four = count_connections(diag, AF_INET, port, is_heard);
    int64_t six = four < 0 ? four : count_connections(diag, AF_INET6, port, is_heard);
    close(diag);
    return six < 0 ? six : four + six;
}

static int give_back(struct dl_phdr_info *object, size_t size, void *context) {
    (void)size;
    (void)context;
    const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &object->dlpi_phdr[i];
        if (part->p_type != PT_LOAD || part->p_flags & PF_W) continue;
        uintptr_t start = (object->dlpi_addr + part->p_vaddr + page - 1) & ~(page - 1);
        uintptr_t end = (object->dlpi_addr + part->p_vaddr + part->p_filesz) & ~(page - 1);
        if (start < end) madvise((void *)start, end - start, MADV_DONTNEED);
    }
    return 0;
}

void martlet_keep_memory(void) {
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    mallopt(M_TRIM_THRESHOLD, 1 << 30);
}

// The heap's end when huge pages were first asked for, and when last; the latter is 0 while it has none.
static atomic_uintptr_t huge_start, huge_end;

static void advise_heap(uintptr_t end, int advice) {
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE), start = (huge_start + page - 1) & ~(page - 1);
    if (end > start) madvise((void *)start, end - start, advice);
}

void martlet_huge_heap(void) {
    uintptr_t end = (uintptr_t)sbrk(0);
    if (huge_start == 0) huge_start = end;
    if (atomic_exchange(&huge_end, end) == end) return;
    // What the heap grows by has small pages until the next call, so it grows well ahead of its use.
    mallopt(M_TOP_PAD, 64 << 20);
    mallopt(M_MMAP_MAX, 0);
    advise_heap(end, MADV_HUGEPAGE);
}

// Else the kernel would fill up again each huge page of which a little is still in use.
static void small_heap(void) {
    uintptr_t end = atomic_exchange(&huge_end, 0);
    if (end == 0) return;
    // Their defaults: mallopt(3).
    mallopt(M_TOP_PAD, 128 << 10);
    mallopt(M_MMAP_MAX, 65536);
    advise_heap(end, MADV_NOHUGEPAGE);
}

void martlet_give_back(void) {
    small_heap();
    malloc_trim(0);
    dl_iterate_phdr(give_back, NULL);
}

int martlet_ticker(uint64_t period) {
    int descriptor = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (descriptor < 0) return -errno;
    struct timespec span = {.tv_sec = period / 1000000000, .tv_nsec = period % 1000000000};
    timerfd_settime(descriptor, 0, &(struct itimerspec){.it_interval = span, .it_value = span}, NULL);
    return descriptor;
}

int martlet_write_out(int descriptor, int64_t offset, int64_t count) {
    int how = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    return sync_file_range(descriptor, offset, count, how) == 0 ? 0 : -errno;
}

int martlet_map(int descriptor, size_t count, const void **start) {
    void *map = mmap(NULL, count, PROT_READ, MAP_SHARED, descriptor, 0);
    if (map == MAP_FAILED) return -errno;
    madvise(map, count, MADV_SEQUENTIAL);
    // Before Linux 5.14 there is no such advice, and pages are read when they are looked at.
    if (madvise(map, count, MADV_POPULATE_READ) != 0 && errno != EINVAL) {
        int code = errno == EFAULT ? EIO : errno;
        munmap(map, count);
        return -code;
    }
    *start = map;
    return 0;
}

void martlet_pass_cache(int descriptor, bool passes) {
    int flags = fcntl(descriptor, F_GETFL);
    if (flags >= 0) fcntl(descriptor, F_SETFL, passes ? flags | O_DIRECT : flags & ~O_DIRECT);
}

int martlet_sync_file_system(int descriptor) { return syncfs(descriptor) == 0 ? 0 : -errno; }

int64_t martlet_birth_time(const char *path) {
    struct statx facts;
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BTIME, &facts) != 0) return -errno;
    if (!(facts.stx_mask & STATX_BTIME)) return 0;
    return facts.stx_btime.tv_sec * 1000000000 + facts.stx_btime.tv_nsec;
}

int64_t martlet_file_system_type(int descriptor) {
    struct statfs facts;
    return fstatfs(descriptor, &facts) == 0 ? (int64_t)facts.f_type : -errno;
}
