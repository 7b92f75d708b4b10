/* Whether the locks of a file system are this kernel's own. On a network file system a server grants them,
 * and takes them back from a client that it does not hear. In user space any program decides. */
#ifndef IRX_OS_FILE_SYSTEM_H
#define IRX_OS_FILE_SYSTEM_H

enum { IRX__FILE_SYSTEM_NAME_MAX = 64 };

/* For a directory that os/file.h has opened. 0: they are; 1: they are not, and `name` says which file system
 * it is; -1 with errno. */
int irx__file_system_is_foreign(int directory, char name[IRX__FILE_SYSTEM_NAME_MAX]);

/* Linux only: the name of such a file system by statfs's f_type, or null. */
const char *irx__file_system_foreign_type(unsigned long type);

#endif
