// Finds partitions without udev.
#include "initrd.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool has_label(const char *name, const char *label, struct partition *partition) {
    char path[PATH_MAX], properties[1024], line[64];
    snprintf(path, sizeof path, "/sys/class/block/%s/uevent", name);
    snprintf(line, sizeof line, "\nPARTNAME=%s\n", label);
    read_file(path, properties, sizeof properties);
    if (!strstr(properties, line)) return false;
    snprintf(partition->device, sizeof partition->device, "/dev/%s", name);
    snprintf(path, sizeof path, "/sys/class/block/%s/..", name);
    return realpath(path, partition->disk) != NULL;
}

bool find_partition(const char *label, const char *disk, const struct verity *content,
                    struct partition *found) {
    DIR *devices = opendir("/sys/class/block");
    if (!devices) return false;
    bool matches = false;
    for (struct dirent *entry; !matches && (entry = readdir(devices));) {
        matches = has_label(entry->d_name, label, found) && (!disk || strcmp(disk, found->disk) == 0) &&
                  (!content || holds_hash_tree(found->device, content));
    }
    closedir(devices);
    return matches;
}

static char slot_from_grub(void) {
    static const char key[] = " martlet.slot=";
    char line[4096];
    read_file("/proc/cmdline", line, sizeof line);
    const char *argument = strstr(line, key);
    return argument ? argument[sizeof key - 1] : 0;
}

static char slot_from_systemd_boot(void) {
    // Four bytes of attributes, then the entry's name in UTF-16.
    char value[128], name[64] = {0}, slot = 0;
    size_t size = read_file("/sys/firmware/efi/efivars/LoaderEntrySelected-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f",
                            value, sizeof value);
    for (size_t i = 4; i < size; i += 2) name[i / 2 - 2] = value[i];
    sscanf(name, "martlet-%c", &slot);
    return slot;
}

char selected_slot(void) {
    char slot = slot_from_systemd_boot();
    if (!slot) slot = slot_from_grub();
    return slot == 'a' || slot == 'b' ? slot : 0;
}
