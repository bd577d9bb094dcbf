#include "cprocess.h"

#include <sys/prctl.h>

int martlet_become_subreaper(void) { return prctl(PR_SET_CHILD_SUBREAPER, 1L, 0L, 0L, 0L); }
