// The entry point of the multi-call binary. compose/deb/link defines PROGRAMS as a list of
// PROGRAM(name, entry point).
#include <string.h>

#define PROGRAM(name, entry) int entry(int, char **);
PROGRAMS
#undef PROGRAM

static const struct {
    const char *name;
    int (*entry)(int, char **);
} programs[] = {
#define PROGRAM(name, entry) {name, entry},
    PROGRAMS
};

int main(int argc, char **argv) {
    const char *path = argc > 0 ? argv[0] : "";
    const char *slash = strrchr(path, '/');
    const char *name = slash ? slash + 1 : path;
    for (size_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
        if (strcmp(name, programs[i].name) == 0) return programs[i].entry(argc, argv);
    }
    return programs[0].entry(argc, argv);
}
