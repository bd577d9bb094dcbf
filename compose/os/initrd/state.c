// The state partition is /var. It also holds the changes to /etc and the other writable folders.
#include "initrd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define STATE "/var/.state"

static void make_folder(const char *path, mode_t mode) {
    if (mkdir(path, mode) != 0 && errno != EEXIST) fail("cannot create '%s': %m", path);
}

static bool run(const char *const words[]) {
    int status = -1;
    pid_t child = fork();
    if (child == 0) {
        execv(words[0], (char *const *)words);
        _exit(127);
    }
    if (child > 0) waitpid(child, &status, 0);
    return status == 0;
}

// Nobody can answer questions here. What `-p` cannot repair, the mount gets to judge.
void check_file_system(const char *program, const char *device) {
    run((const char *[]){program, "-p", device, NULL});
}

static void unpack_kept_state(void) {
    const char *words[] = {"/usr/bin/tar", "-xpmf", KEPT_STATE, "--numeric-owner", "-C", "/var", NULL};
    if (access(KEPT_STATE, F_OK) == 0 && !run(words)) fail("cannot unpack '%s'", KEPT_STATE);
}

static void bind_folder(const char *target, mode_t mode) {
    char source[64];
    snprintf(source, sizeof source, STATE "%s", target);
    make_folder(source, mode);
    mount_or_fail(source, target, NULL, MS_BIND, NULL);
}

// Whether the file system has the feature "project", or with `is_possible` whether it can get it.
// The offsets are those of ext4's superblock.
static bool has_projects(const char *device, bool is_possible) {
    uint32_t words[256] = {0};
    int file = open(device, O_RDONLY | O_CLOEXEC);
    bool is_read = pread(file, words, sizeof words, 1024) == sizeof words;
    close(file);
    bool is_clean = (words[0x38 / 4] >> 16) == 1 && !(words[0x60 / 4] & 0x4);
    bool has_large_inodes = (words[0x58 / 4] & 0xFFFF) >= 256;
    return is_read && (is_possible ? is_clean && has_large_inodes : words[0x64 / 4] & 0x2000);
}

// Project quotas limit the space of confined namespaces. tune2fs would also set the feature "quota",
// and a release without the module quota_v2 could then not mount the partition.
static void add_projects(const char *device) {
    if (has_projects(device, false) || !has_projects(device, true)) return;
    run((const char *[]){"/usr/sbin/debugfs", "-w", "-R", "feature project", device, NULL});
}

// The reserved blocks are root's by default, and so every container's. With a user that does not
// exist, they are left to the processes with CAP_SYS_RESOURCE, which podman gives to no container.
#define RESERVE "resuid=4294967294"

static void mount_partition(const char *device) {
    check_file_system("/usr/sbin/e2fsck", device);
    add_projects(device);
    const char *options = has_projects(device, false) ? RESERVE ",prjquota" : RESERVE;
    mount_or_fail(device, "/var", "ext4", MS_NOATIME, options);
}

void mount_state(const char *device) {
    if (device) mount_partition(device);
    else mount_or_fail("tmpfs", "/var", "tmpfs", MS_NOATIME, "mode=755,size=75%");
    unpack_kept_state();
    make_folder(STATE, 0700);
    make_folder(STATE "/etc", 0755);
    make_folder(STATE "/etc.work", 0700);
    // With these features off, the lower folder may change between mounts, as it does in an update.
    mount_or_fail("overlay", "/etc", "overlay", MS_NOATIME,
                  "lowerdir=/etc,upperdir=" STATE "/etc,workdir=" STATE "/etc.work,"
                  "index=off,metacopy=off,redirect_dir=off,xino=off");
    bind_folder("/home", 0755);
    bind_folder("/media", 0755);
    bind_folder("/mnt", 0755);
    bind_folder("/opt", 0755);
    bind_folder("/srv", 0755);
    bind_folder("/root", 0700);
}
