// Starts the kit's binary with the kit's own loader and libraries, so that it needs none of the system's.
// It sets no variable, because ssh and the builder must not get these libraries.
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **arguments) {
    char own[PATH_MAX] = {0}, libraries[PATH_MAX + 8], loader[PATH_MAX + 32], program[PATH_MAX + 32];
    if (count < 1 || readlink("/proc/self/exe", own, sizeof own - 1) < 0) {
        perror("martlet: cannot read /proc/self/exe");
        return 1;
    }
    snprintf(libraries, sizeof libraries, "%s/lib", dirname(own));
    snprintf(loader, sizeof loader, "%s/ld-linux-x86-64.so.2", libraries);
    snprintf(program, sizeof program, "%s/martlet.bin", libraries);
    char *start[] = {loader, "--inhibit-cache", "--library-path", libraries, "--argv0", arguments[0], program};
    const int extra = sizeof start / sizeof start[0];
    char *words[extra + count];
    memcpy(words, start, sizeof start);
    memcpy(words + extra, arguments + 1, count * sizeof *words);
    execv(loader, words);
    fprintf(stderr, "martlet: cannot run '%s': %m. Keep this file in its kit, and link to it\n", loader);
    return 1;
}
