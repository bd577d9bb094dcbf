// load-kernel KERNEL INITRD ARGUMENTS: loads a kernel for 'systemctl kexec', on a system without kexec-tools.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int main(int count, char **arguments) {
    if (count != 4) {
        fputs("usage: load-kernel KERNEL INITRD ARGUMENTS\n", stderr);
        return 2;
    }
    int kernel = open(arguments[1], O_RDONLY), initrd = open(arguments[2], O_RDONLY);
    if (kernel < 0 || initrd < 0 ||
        syscall(SYS_kexec_file_load, kernel, initrd, strlen(arguments[3]) + 1, arguments[3], 0UL) != 0) {
        perror("cannot load the kernel");
        return 1;
    }
    return 0;
}
