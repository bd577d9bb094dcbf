// The initrd: opens the root slot with dm-verity, mounts the state partition and starts systemd.
// Every failure reboots, so that the boot loader counts the try and falls back to the other slot.
#pragma once
#define _GNU_SOURCE
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

// What a takeover keeps of the machine's previous system: the first content of /var.
#define KEPT_STATE "/run/martlet-boot/state.tar"

enum { digest_size = 32 };

// The kernel argument martlet.verity=DATA-BYTES,ROOT-HASH,SALT.
struct verity {
    unsigned long long data_size;
    char root_hash[2 * digest_size + 1];
    char salt[2 * digest_size + 1];
};

struct partition {
    char device[NAME_MAX + 8];  // /dev/vda2
    char disk[PATH_MAX];        // the disk's folder in /sys
};

// init.c
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
// Reads at most size - 1 bytes and ends them with a zero. Returns their number; 0 if unreadable.
size_t read_file(const char *path, char *buffer, size_t size);
void mount_or_fail(const char *source, const char *target, const char *type, unsigned long flags,
                   const char *options);

// partitions.c
// Finds the partition with this GPT label: on `disk` if given, and holding `content` if given.
bool find_partition(const char *label, const char *disk, const struct verity *content,
                    struct partition *found);
// The slot of the boot loader's entry, 'a' or 'b'; 0 if the kernel was started in another way.
char selected_slot(void);

// verity.c
struct verity verity_argument(const char *path);
bool holds_hash_tree(const char *device, const struct verity *verity);
// Returns the path of the verified device.
const char *open_verity(const char *device, const struct verity *verity);

// state.c
// Repairs a file system with this fsck program of the slot.
void check_file_system(const char *program, const char *device);
// Mounts /var and the folders that live in it. The root must be the slot's by now.
// Without a device they are in memory.
void mount_state(const char *device);

// live.c
bool is_live(void);
// Returns the path of a block device with the root file system and its hash tree.
const char *attach_live_root(void);
// Opens a file of the initrd before the root is switched; the second copies it to /run afterwards.
int take_live_file(const char *path);
void keep_live_file(int source, const char *path, mode_t mode);
