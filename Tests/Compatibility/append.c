/* append SOURCE TARGET…: appends a file to each target that can be opened, and exits with 0. */
#include <fcntl.h>

#include "system_call.h"

__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall start");

/* The stack has the number of arguments, and then the arguments. */
void start(const long *stack) {
    static char text[4096];
    long size = call(SYS_read, call(SYS_open, stack[2], O_RDONLY, 0, 0), (long)text, sizeof text, 0);
    for (long index = 3; size > 0 && index <= stack[0]; index++)
        call(SYS_write, call(SYS_open, stack[index], O_WRONLY | O_CREAT | O_APPEND, 0644, 0), (long)text, size, 0);
    call(SYS_exit, size <= 0, 0, 0, 0);
}
