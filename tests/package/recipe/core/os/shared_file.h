/* What the `file:` medium needs beyond os/file.h. This example implements it for Linux alone.
 * A function that returns a number returns -1 with errno if it fails. */
#ifndef IRX_OS_SHARED_FILE_H
#define IRX_OS_SHARED_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

ptrdiff_t irx__shared_read(int fd, void *bytes, size_t length, int64_t at);
ptrdiff_t irx__shared_write(int fd, const void *bytes, size_t length, int64_t at);

/* Locks or unlocks one byte. The lock belongs to the open file, not to the process: a forked child's
 * close does not end it, and two media of one process exclude each other. */
int irx__shared_lock(int fd, int64_t at, bool locks);
/* Whether the kernel confirms that no other open file has the byte locked. */
bool irx__shared_is_free(int fd, int64_t at);

/* Like irx__notify_add, for writes to a file. */
int irx__shared_watch(int notify_fd, const char *path);

#endif
