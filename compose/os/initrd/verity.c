// Opens a slot with dm-verity, through the device mapper's ioctls. The slot is laid out as
// `veritysetup format --hash-offset` writes it: data, one block with the superblock, the hash tree.
#include "initrd.h"

#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum { block_size = 4096, sector_size = 512, superblock_uuid_offset = 16, uuid_size = 16 };

struct request {
    struct dm_ioctl header;
    struct dm_target_spec target;
    char parameters[1024];
};

struct verity verity_argument(const char *path) {
    char line[4096];
    read_file(path, line, sizeof line);
    const char *argument = strstr(line, "martlet.verity=");
    struct verity verity;
    if (!argument || sscanf(argument, "martlet.verity=%llu,%64[0-9a-f],%64[0-9a-f]", &verity.data_size,
                            verity.root_hash, verity.salt) != 3) {
        fail("the kernel command line has no valid 'martlet.verity'");
    }
    return verity;
}

// The superblock's UUID is the start of the root hash, so it names the release. It only selects the slot:
// the kernel checks every block against the root hash.
bool holds_hash_tree(const char *device, const struct verity *verity) {
    unsigned char uuid[uuid_size];
    int file = open(device, O_RDONLY | O_CLOEXEC);
    if (file < 0) return false;
    ssize_t count = pread(file, uuid, sizeof uuid, verity->data_size + superblock_uuid_offset);
    close(file);
    if (count != sizeof uuid) return false;
    char text[2 * uuid_size + 1];
    for (size_t i = 0; i < sizeof uuid; i++) sprintf(text + 2 * i, "%02x", uuid[i]);
    return strncmp(text, verity->root_hash, 2 * uuid_size) == 0;
}

static struct request new_request(unsigned flags) {
    return (struct request){.header = {
                                .version = {DM_VERSION_MAJOR, 0, 0},
                                .data_size = sizeof(struct request),
                                .data_start = offsetof(struct request, target),
                                .flags = flags,
                                .name = "martlet-root",
                            }};
}

const char *open_verity(const char *device, const struct verity *verity) {
    struct request create = new_request(0), load = new_request(DM_READONLY_FLAG), resume = new_request(0);
    unsigned long long blocks = verity->data_size / block_size;
    load.header.target_count = 1;
    load.target = (struct dm_target_spec){.length = verity->data_size / sector_size, .target_type = "verity"};
    snprintf(load.parameters, sizeof load.parameters, "1 %s %s %d %d %llu %llu sha256 %s %s 1 restart_on_corruption",
             device, device, block_size, block_size, blocks, blocks + 1, verity->root_hash, verity->salt);

    int control = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
    if (control < 0 || ioctl(control, DM_DEV_CREATE, &create) != 0 || ioctl(control, DM_TABLE_LOAD, &load) != 0 ||
        ioctl(control, DM_DEV_SUSPEND, &resume) != 0) {
        fail("cannot open '%s' with dm-verity: %m", device);
    }
    close(control);
    static char path[32];
    snprintf(path, sizeof path, "/dev/dm-%u", minor(create.header.dev));
    return path;
}
