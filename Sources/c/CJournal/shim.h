// libsystemd, for reading the journal.
#include <systemd/sd-journal.h>
