// Wrappers for Linux system calls and glibc functions that Swift cannot call directly.
#ifndef MARTLET_LINUX_H
#define MARTLET_LINUX_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// What Linux offers beyond POSIX. All calls answer a negative errno when they fail.

/// What has happened to a socket since it was last told.
typedef struct {
    uint64_t token;
    uint32_t is_readable;
    uint32_t is_writable;
    /// The other side will not speak again.
    uint32_t has_ended;
} martlet_event;

/// A descriptor that is readable while one of many has news.
int martlet_epoll(void);
/// Tells of every change of `descriptor` once, under `token`, until it is closed.
int martlet_epoll_add(int epoll, int descriptor, uint64_t token);
/// News of up to 64, without waiting.
int martlet_epoll_take(int epoll, martlet_event *events, int count);

/// A pipe that holds `size` bytes and never waits.
int martlet_pipe(int ends[2], int size);
/// Moves up to `count` bytes without a copy; one side is a pipe. Never waits.
int64_t martlet_splice(int from, int to, size_t count);

/// Sends bytes, and with them descriptors.
int64_t martlet_hand_over(int socket, const void *bytes, size_t count, const int *descriptors,
                          int descriptor_count);
/// Takes up to `room` descriptors along with the bytes; their number comes back in it.
int64_t martlet_take_over(int socket, void *bytes, size_t count, int *descriptors, int *room);

/// The calling thread goes to the network namespace that `descriptor` is of.
int martlet_enter_network(int descriptor);
/// A socket that gets a message when a link, an address or a route changes, or with `is_for_rules` when
/// the rules of nftables do. It never waits.
int martlet_network_changes(bool is_for_rules);
/// A descriptor that is readable when the process has ended.
int martlet_process(int process);

/// Goes to those namespaces (CLONE_NEW…) of the process that `descriptor` is of.
int martlet_join(int descriptor, int kinds);
/// Gives up the rights that are not in `rights`, for good, and becomes this user. With `is_bound` no program
/// that is started gets more rights than this one.
int martlet_become(uint32_t user, uint32_t group, const uint32_t *groups, size_t count, uint64_t rights,
                   int is_bound);

/// How many connections there are at a TCP port of this machine, and whether it is listened there.
int64_t martlet_connections(uint16_t port, int *is_heard);

/// Writes what is dirty of a range of a file to the disk, and waits for it. Nothing is durable by that alone.
int martlet_write_out(int descriptor, int64_t offset, int64_t count);

/// Writes all of a file system to its disk; syncfs(2).
int martlet_sync_file_system(int descriptor);
/// The magic number of a file system; statfs(2).
int64_t martlet_file_system_type(int descriptor);
/// When a file was made, in nanoseconds since 1970; 0 if its file system does not say; statx(2).
int64_t martlet_birth_time(const char *path);
/// The project to which a file or directory belongs, for quotas.
int64_t martlet_project(int descriptor);
/// Gives it to a project, or with 0 to none. What is made in a directory later inherits that.
int martlet_set_project(int descriptor, uint32_t project, bool is_directory);
/// Lets a file be changed and deleted that the kernel has had as a quota file.
int martlet_make_mutable(int descriptor);
/// 1 if the mounted file system on `device` counts what projects use, and else 0.
int martlet_has_project_quotas(const char *device);
/// Makes it count and limit that, in a file of the format vfsv1.
int martlet_start_project_quotas(const char *device, const char *file);
/// Sets a project's hard limits, where 0 is none, or with `is_usage` what it uses.
int martlet_set_project_quota(const char *device, uint32_t project, uint64_t bytes, uint64_t files,
                              bool is_usage);
/// The bytes of a file system that this process can still fill, with ext4's reserved blocks if it
/// has CAP_SYS_RESOURCE.
int64_t martlet_available_bytes(const char *path);
/// Frees the blocks of a file from `offset` to its end, and keeps its size.
int martlet_free_tail(int descriptor, int64_t offset);
/// Sets or clears O_DIRECT, where the file system knows it.
void martlet_pass_cache(int descriptor, bool passes);

/// Keeps up to 1 GiB of freed memory for what comes next, where the kernel would clear each page anew.
void martlet_keep_memory(void);

/// Gives huge pages to what the main thread's heap has grown by since the first call, until `martlet_give_back`.
/// No system call unless it has grown since the last.
void martlet_huge_heap(void);

/// Gives back what of programs and libraries was only read so far, and freed memory. Whatever is used
/// again comes back by itself, from the page cache.
void martlet_give_back(void);

/// A descriptor that becomes readable every so many nanoseconds from now (timerfd_create(2)).
int martlet_ticker(uint64_t period);

/// Maps the first `count` bytes of a file and reads them in; 0, or minus the error number.
int martlet_map(int descriptor, size_t count, const void **start);

#endif
