// A boot by PXE: the initrd holds the root file system, and the state is in memory.
#include "initrd.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <unistd.h>

bool is_live(void) { return access("/live/root", F_OK) == 0; }

const char *attach_live_root(void) {
    int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    int file = open("/live/root", O_RDONLY | O_CLOEXEC);
    int device = ioctl(control, LOOP_CTL_GET_FREE) == 0 ? open("/dev/loop0", O_RDONLY | O_CLOEXEC) : -1;
    if (device < 0 || ioctl(device, LOOP_SET_FD, file) != 0) fail("cannot attach '/live/root': %m");
    close(control);
    close(file);
    close(device);
    return "/dev/loop0";
}

int take_live_file(const char *path) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    unlink(path);
    return file;
}

void keep_live_file(int source, const char *path, mode_t mode) {
    int target = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, mode);
    ssize_t count;
    while ((count = sendfile(target, source, NULL, 1 << 24)) > 0) {}
    if (count < 0) fail("cannot write '%s': %m", path);
    close(target);
    close(source);
}
