/* A fixture holds each image several times, so the programs use no C library. They are for x86-64, like the OS. */
#include <sys/syscall.h>

static long call(long number, long first, long second, long third, long fourth) {
    register long r10 __asm__("r10") = fourth;
    __asm__ volatile("syscall" : "+a"(number) : "D"(first), "S"(second), "d"(third), "r"(r10) : "rcx", "r11", "memory");
    return number;
}
