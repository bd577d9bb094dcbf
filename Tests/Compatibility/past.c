/* Sets the wall clock back by AGE seconds, for Martlet and the tools that check its certificates.

   A rig node cannot set its clock. libfaketime is no help there: the daemons start their helpers with an empty
   environment, and in /etc/ld.so.preload it would also reach systemd, whose timers follow the kernel's clock. */
#define _GNU_SOURCE
#include <string.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const char *const programs[] = {"martlet", "curl", "openssl", "uacme"};
static time_t age;

__attribute__((constructor)) static void choose_age(void) {
    char path[4096] = "/";
    if (readlink("/proc/self/exe", path, sizeof path - 1) < 0) return;
    for (size_t index = 0; index < sizeof programs / sizeof *programs; index++)
        if (strcmp(strrchr(path, '/') + 1, programs[index]) == 0) age = AGE;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec -= age;
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    int result = syscall(SYS_gettimeofday, now, zone);
    if (result == 0) now->tv_sec -= age;
    return result;
}

time_t time(time_t *copy) {
    time_t now = syscall(SYS_time, NULL) - age;
    if (copy) *copy = now;
    return now;
}
