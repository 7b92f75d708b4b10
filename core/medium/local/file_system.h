/* On which file systems a lock is this host's kernel's own. */
#ifndef IRX_LOCAL_FILE_SYSTEM_H
#define IRX_LOCAL_FILE_SYSTEM_H

#include "interrex_types.h"

/* 0, or IRX_ECONFIG where the open directory `path` is on another one. */
int irx__local_check_file_system(int fd, const char *path, irx_error *error);

#endif
