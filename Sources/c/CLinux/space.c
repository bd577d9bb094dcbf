// Disk space: project quotas, reserved blocks and holes.
#define _GNU_SOURCE
#include "linux.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/quota.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

int64_t martlet_project(int descriptor) {
    struct fsxattr facts;
    return ioctl(descriptor, FS_IOC_FSGETXATTR, &facts) < 0 ? -errno : (int64_t)facts.fsx_projid;
}

int martlet_set_project(int descriptor, uint32_t project, bool is_directory) {
    struct fsxattr facts;
    if (ioctl(descriptor, FS_IOC_FSGETXATTR, &facts) < 0) return -errno;
    facts.fsx_projid = project;
    facts.fsx_xflags &= ~FS_XFLAG_PROJINHERIT;
    if (is_directory && project != 0) facts.fsx_xflags |= FS_XFLAG_PROJINHERIT;
    return ioctl(descriptor, FS_IOC_FSSETXATTR, &facts) < 0 ? -errno : 0;
}

int martlet_make_mutable(int descriptor) {
    int flags;
    if (ioctl(descriptor, FS_IOC_GETFLAGS, &flags) < 0) return -errno;
    flags &= ~FS_IMMUTABLE_FL;
    return ioctl(descriptor, FS_IOC_SETFLAGS, &flags) < 0 ? -errno : 0;
}

static int control_quotas(unsigned command, const char *device, uint32_t id, const void *data) {
    return quotactl(QCMD(command, PRJQUOTA), device, id, (caddr_t)data) < 0 ? -errno : 0;
}

int martlet_has_project_quotas(const char *device) {
    uint32_t format = 0;
    int result = control_quotas(Q_GETFMT, device, 0, &format);
    return result == 0 ? 1 : result == -ESRCH ? 0 : result;
}

int martlet_start_project_quotas(const char *device, const char *file) {
    return control_quotas(Q_QUOTAON, device, QFMT_VFS_V1, file);
}

int martlet_set_project_quota(const char *device, uint32_t project, uint64_t bytes, uint64_t files,
                              bool is_usage) {
    struct dqblk quota = {
        .dqb_bhardlimit = bytes / QIF_DQBLKSIZE + (bytes % QIF_DQBLKSIZE != 0),
        .dqb_ihardlimit = files,
        .dqb_curspace = bytes,
        .dqb_curinodes = files,
        .dqb_valid = is_usage ? QIF_USAGE : QIF_LIMITS,
    };
    return control_quotas(Q_SETQUOTA, device, project, &quota);
}

static bool may_use_reserve(void) {
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    return syscall(SYS_capget, &header, sets) == 0 && sets[0].effective & CAP_TO_MASK(CAP_SYS_RESOURCE);
}

int64_t martlet_available_bytes(const char *path) {
    // ext4 counts up to this many blocks as free that only its own metadata may take.
    const uint64_t internal = 4096;
    struct statfs facts;
    if (statfs(path, &facts) < 0) return -errno;
    uint64_t blocks = facts.f_bavail;
    if (facts.f_type == EXT4_SUPER_MAGIC && facts.f_bfree > blocks + internal && may_use_reserve())
        blocks = facts.f_bfree - internal;
    return blocks * facts.f_frsize;
}

int martlet_free_tail(int descriptor, int64_t offset) {
    struct stat facts;
    if (fstat(descriptor, &facts) < 0) return -errno;
    if (offset >= facts.st_size) return 0;
    int mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    return fallocate(descriptor, mode, offset, facts.st_size - offset) < 0 ? -errno : 0;
}
