// The order of the boot. See initrd.h.
#include "initrd.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    poll_interval_us = 50 * 1000,
    polls_before_storage_modules = 4,
    polls_per_second = 1000 * 1000 / poll_interval_us,
    seconds_before_notice = 5,
    seconds_for_disk = 300,
    // Once a disk with slots is there, the slot is more likely to be damaged than late.
    seconds_for_slot = 20,
    seconds_before_reboot = 3,
};

// The kernel log reaches every console; stderr reaches only the last.
static void announce(const char *problem, const char *reaction) {
    char line[600];
    int log = open("/dev/kmsg", O_WRONLY);
    int length = snprintf(line, sizeof line, "<2>martlet-initrd: %s; %s\n", problem, reaction);
    if (write(log, line, length) < 0) fputs(line, stderr);
    close(log);
}

void fail(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    char message[512];
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    announce(message, "rebooting");
    sync();
    sleep(seconds_before_reboot);
    reboot(RB_AUTOBOOT);
    _exit(1);
}

size_t read_file(const char *path, char *buffer, size_t size) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t count = file < 0 ? 0 : read(file, buffer, size - 1);
    if (file >= 0) close(file);
    if (count < 0) count = 0;
    buffer[count] = 0;
    return count;
}

void mount_or_fail(const char *source, const char *target, const char *type, unsigned long flags,
                   const char *options) {
    if (mount(source, target, type, flags, options) != 0) {
        fail("cannot mount '%s' on '%s': %m", source, target);
    }
}

// A module for absent hardware refuses to load; one that matters makes a later step fail.
static void load_modules(const char *pattern) {
    glob_t files;
    if (glob(pattern, 0, NULL, &files) != 0) return;
    for (size_t i = 0; i < files.gl_pathc; i++) {
        int file = open(files.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        syscall(SYS_finit_module, file, "", 0);
        close(file);
    }
    globfree(&files);
}

static void delete_files(const char *pattern) {
    glob_t files;
    if (glob(pattern, 0, NULL, &files) != 0) return;
    for (size_t i = 0; i < files.gl_pathc; i++) unlink(files.gl_pathv[i]);
    globfree(&files);
}

// Both slots may hold the same release, so the boot loader's entry decides when there is one.
static char find_slot(char selected, const struct verity *verity, struct partition *root) {
    for (char slot = 'a'; slot <= 'b'; slot++) {
        char label[32];
        snprintf(label, sizeof label, "martlet-root-%c", slot);
        if ((!selected || selected == slot) && find_partition(label, NULL, verity, root)) return slot;
    }
    return 0;
}

static char wait_for_slot(const struct verity *verity, struct partition *root) {
    char selected = selected_slot();
    for (int poll = 0, polls_with_disk = 0; polls_with_disk < seconds_for_slot * polls_per_second; poll++) {
        char slot = find_slot(selected, verity, root);
        if (slot) return slot;
        if (poll == polls_before_storage_modules) load_modules("/storage/*");
        if (find_slot(0, NULL, root)) {
            polls_with_disk++;
        } else if (poll == seconds_before_notice * polls_per_second) {
            announce("the boot disk has not appeared", "waiting up to 5 minutes");
        } else if (poll >= seconds_for_disk * polls_per_second) {
            fail("there is no boot disk, or the image has no driver for its controller");
        }
        usleep(poll_interval_us);
    }
    fail("no root slot holds the file system with the hash %s", verity->root_hash);
}

static void switch_root(void) {
    // The initrd's files stay in RAM unless they are deleted.
    delete_files("/boot/*");
    delete_files("/storage/*");
    delete_files("/watchdog/*");
    unlink("/init");
    mount_or_fail("/dev", "/sysroot/dev", NULL, MS_MOVE, NULL);
    mount_or_fail("/proc", "/sysroot/proc", NULL, MS_MOVE, NULL);
    mount_or_fail("/sys", "/sysroot/sys", NULL, MS_MOVE, NULL);
    if (chdir("/sysroot") != 0 || mount(".", "/", NULL, MS_MOVE, NULL) != 0 || chroot(".") != 0) {
        fail("cannot switch to the root file system: %m");
    }
}

// 'martlet install' copies the device that the link names.
static void record_root(const char *device) {
    mount_or_fail("tmpfs", "/run", "tmpfs", MS_NOSUID | MS_NODEV, "mode=755,size=20%,nr_inodes=800k");
    mkdir("/run/martlet-boot", 0755);
    if (symlink(device, "/run/martlet-boot/root") != 0) fail("cannot create '/run/martlet-boot/root': %m");
}

static void record_slot(char slot) {
    int file = open("/run/martlet-boot/slot", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0 || dprintf(file, "%c\n", slot) < 0) fail("cannot write '/run/martlet-boot/slot': %m");
    close(file);
}

static void enter_root(const char *device, const struct verity *verity) {
    mount_or_fail(open_verity(device, verity), "/sysroot", "erofs", MS_RDONLY, NULL);
    switch_root();
    record_root(device);
}

static void boot_from_memory(void) {
    struct verity verity = verity_argument("/live/arguments");
    int kernel = take_live_file("/live/kernel.efi"), state = take_live_file("/live/state.tar");
    enter_root(attach_live_root(), &verity);
    keep_live_file(kernel, "/run/martlet-boot/kernel.efi", 0644);
    if (state >= 0) keep_live_file(state, KEPT_STATE, 0600);
    mount_state(NULL);
}

static struct partition sibling(const struct partition *root, const char *label) {
    struct partition found;
    if (!find_partition(label, root->disk, NULL, &found)) {
        fail("the disk of '%s' has no partition '%s'", root->device, label);
    }
    return found;
}

// FAT has no journal, and the boot loader writes to it too, so it is checked at every boot.
static void mount_esp(const char *device, unsigned long flags) {
    check_file_system("/usr/sbin/fsck.fat", device);
    mount_or_fail(device, "/efi", "vfat", flags | MS_NOATIME, "umask=0077");
    // The check saves lost clusters in these files, which would take the room of the next kernel.
    delete_files("/efi/FSCK[0-9][0-9][0-9][0-9].REC");
}

static void boot_from_disk(unsigned long esp_flags) {
    struct verity verity = verity_argument("/proc/cmdline");
    struct partition root;
    char slot = wait_for_slot(&verity, &root);
    enter_root(root.device, &verity);
    record_slot(slot);
    mount_state(sibling(&root, "martlet-state").device);
    mount_esp(sibling(&root, "martlet-esp").device, esp_flags);
}

int main(int count, char **arguments) {
    const unsigned long no_programs = MS_NOSUID | MS_NODEV | MS_NOEXEC;
    mount_or_fail("devtmpfs", "/dev", "devtmpfs", MS_NOSUID, "mode=755");
    mount_or_fail("proc", "/proc", "proc", no_programs, NULL);
    mount_or_fail("sysfs", "/sys", "sysfs", no_programs, NULL);
    load_modules("/boot/*");
    if (access("/dev/watchdog0", F_OK) != 0) load_modules("/watchdog/*");
    mount("efivarfs", "/sys/firmware/efi/efivars", "efivarfs", no_programs, NULL);

    if (is_live()) boot_from_memory();
    else boot_from_disk(no_programs);

    (void)count;
    arguments[0] = "/usr/lib/systemd/systemd";
    execv(arguments[0], arguments);
    fail("cannot run '%s': %m", arguments[0]);
}
