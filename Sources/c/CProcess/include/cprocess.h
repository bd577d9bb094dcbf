#ifndef MARTLET_PROCESS_H
#define MARTLET_PROCESS_H

/// Makes this process the parent of its orphaned descendants; see PR_SET_CHILD_SUBREAPER(2const).
int martlet_become_subreaper(void);

#endif
