// The state partition is /var. It also holds the changes to /etc and the other writable folders.
#include "initrd.h"

#include <errno.h>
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

void mount_state(const char *device) {
    if (device) check_file_system("/usr/sbin/e2fsck", device);
    if (device) mount_or_fail(device, "/var", "ext4", MS_NOATIME, NULL);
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
